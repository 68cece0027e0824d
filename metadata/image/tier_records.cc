#include "metadata/image/tier_records.h"

#include "absl/algorithm/container.h"
#include "base/field_map.h"
#include "metadata/image/replay_state.h"
#include "metadata/image/stored_levels.h"

namespace catamaran::metadata {
namespace {

void MapTierRun(FieldMap<internal::v1::TierRunRecord> map, TierRun& run) {
  map(run.history, CATAMARAN_FIELD(history));
  map(run.epoch, CATAMARAN_FIELD(leader_epoch));
  map(run.from, CATAMARAN_FIELD(from_offset));
  map(run.to, CATAMARAN_FIELD(to_offset));
}

void MapTierState(FieldMap<internal::v1::TierStateRecord> map, TierState& state) {
  map(state.revision, CATAMARAN_FIELD(revision));
  map(state.has_begun, CATAMARAN_FIELD(has_begun));
  map(state.origin, CATAMARAN_FIELD(origin_offset));
  map(state.start, CATAMARAN_FIELD(start_offset));
  map(state.released, CATAMARAN_FIELD(released_offset));
  map(state.uploaded.end, CATAMARAN_FIELD(end_offset));
  map(state.uploaded.epoch, CATAMARAN_FIELD(last_epoch));
  map(state.manifest, CATAMARAN_FIELD(manifest));
  map(state.bytes, CATAMARAN_FIELD(size_bytes));
  map(state.dated_at, CATAMARAN_FIELD(dated_at_ms));
  map(state.audited_at, CATAMARAN_FIELD(audited_at_ms));
  map(state.audited_start, CATAMARAN_FIELD(audited_start_offset));
  map(state.audited_end, CATAMARAN_FIELD(audited_end_offset));
  map(state.damaged_from, CATAMARAN_FIELD(damaged_from_offset));
  map(state.damaged_to, CATAMARAN_FIELD(damaged_to_offset));
  map(state.released_times.end, CATAMARAN_FIELD(released_times_end_offset));
  map(state.released_times.latest, CATAMARAN_FIELD(released_latest_ms));
  map(state.runs, CATAMARAN_FIELD(runs), MapTierRun);
}

void MapBucketState(FieldMap<internal::v1::BucketRecord> map, BucketState& state) {
  map(state.revision, CATAMARAN_FIELD(revision));
  map(state.marker, CATAMARAN_FIELD(marker));
  map(state.catalogs, CATAMARAN_FIELD(catalogs));
  map(state.is_contested, CATAMARAN_FIELD(is_contested));
  map(state.abandoned, CATAMARAN_FIELD(abandoned));
}

}  // namespace

void WriteTier(const TierState& state, internal::v1::TierStateRecord* record) {
  *record = ToMessage(MapTierState, state);
}

TierState ReadTier(const internal::v1::TierStateRecord& record) {
  return FromMessage(MapTierState, record).value_or(TierState());
}

void WriteBucket(const BucketState& state, internal::v1::BucketRecord* record) {
  *record = ToMessage(MapBucketState, state);
}

BucketState ReadBucket(const internal::v1::BucketRecord& record) {
  return FromMessage(MapBucketState, record).value_or(BucketState());
}

bool CanFollow(const TierRef& before, const TierRef& after) {
  if (!after) return before && before->is_empty();
  const TierState old = before ? *before : TierState();
  return after->revision > old.revision && after->has_begun >= old.has_begun &&
         old.start <= after->start && after->start <= after->released &&
         old.released <= after->released && after->released <= after->end() &&
         after->manifest.empty() == after->is_empty() &&
         after->manifest.size() <= kTierManifestBytesMax && after->runs.size() <= kTierRunsMax &&
         (after->runs.empty() || after->runs.back().to <= after->end());
}

bool IsTiered(const TopicState& topic) {
  return absl::c_any_of(topic.partitions,
                        [](const PartitionState& each) { return static_cast<bool>(each.tier); });
}

std::string EncodeCatalog(const MetadataImage& image, bool becomes_contested) {
  internal::v1::MetadataSnapshotPart catalog;
  Record record;
  bool is_tiered = false;  // the topic whose records these are
  VisitSnapshotRecords(image, &record, [&] {
    if (record.has_topic())
      is_tiered = IsTiered(*image.FindTopic(*ReadTopicId(record.topic().topic_id())));
    const bool is_being_restored =
        !record.topic_mirror().stored_name().empty() && record.topic_mirror().phase() == 0;
    const bool of_topic = is_being_restored || record.has_topic() || record.has_partition() ||
                          record.has_topic_config() || record.has_tier();
    if ((of_topic && is_tiered) || record.has_cluster() || record.has_feature_level() ||
        record.has_cluster_config() || record.has_schema() || record.has_schema_version() ||
        record.has_schema_settings()) {
      *catalog.add_records() = record;
    }
  });
  if (image.bucket()) {
    const BucketState fork{.is_contested = image.bucket()->is_contested || becomes_contested,
                           .abandoned = image.bucket()->abandoned};
    if (fork != BucketState()) WriteBucket(fork, catalog.add_records()->mutable_bucket());
  }
  return catalog.SerializeAsString();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::TierRecord& record) {
  TopicEdit* edit = Touch(record.topic_id());
  const auto index = static_cast<size_t>(record.partition());
  if (edit == nullptr || index >= edit->topic->partitions.size()) {
    return Corrupt("the tier of a partition that isn't there");
  }
  TierRef& tier = edit->partitions.Mutable(index).tier;
  const TierRef after = record.has_state() ? ReadTier(record.state()) : TierRef();
  if (!CanFollow(tier, after)) return Corrupt("a tier doesn't follow from its state");
  tier = after;
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::BucketRecord& record) {
  if (next.feature_level_ < kStoredLevelOfTiers) return Corrupt("its feature level isn't set");
  next.bucket_ = ReadBucket(record);
  return absl::OkStatus();
}

}  // namespace catamaran::metadata
