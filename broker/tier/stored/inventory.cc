#include "broker/tier/stored/inventory.h"

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/tier_records.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kNameSamplesMax = 3;

struct ParsedCatalog {
  TimestampMs time = kNoTimestamp;  // kNoTimestamp: it's damaged
  std::string content;
  std::vector<StoredTopic> topics;
  int32_t last_schema_id = 0;
  std::optional<metadata::BucketState> fork;  // none: it knows of no other history
};

void AddTopicRecord(const internal::v1::MetadataRecord& record, StoredTopic* topic) {
  topic->partition_count += record.has_partition();
  if (record.has_topic_config())
    topic->configs[record.topic_config().name()] = record.topic_config().value();
  topic->was_unfinished |= record.has_topic_mirror();
  if (!record.has_tier()) return;
  const auto& state = topic->tiers[record.tier().partition()] =
      metadata::ReadTier(record.tier().state());
  topic->revision = std::max(topic->revision, state.revision);
  topic->newest_record =
      std::max(topic->newest_record, DecodeRow(state.manifest).value_or(Row()).max_timestamp);
}

// The cluster's settings come first, and each topic's records follow each other.
ParsedCatalog ParseCatalog(TimestampMs time, std::string content) {
  internal::v1::MetadataSnapshotPart part;
  if (!part.ParseFromString(content)) return {};
  ParsedCatalog catalog{time, std::move(content)};
  metadata::DynamicConfigs settings;
  for (const internal::v1::MetadataRecord& record : part.records()) {
    catalog.last_schema_id = std::max({catalog.last_schema_id, record.schema().id(),
                                       record.schema_settings().last_reserved_id()});
    if (record.has_cluster_config()) {
      settings.cluster.values[record.cluster_config().name()] = record.cluster_config().value();
    } else if (record.has_bucket()) {
      catalog.fork = metadata::ReadBucket(record.bucket());
    } else if (record.has_topic()) {
      const TopicId id{Uuid::FromBytes(record.topic().topic_id()).value_or(Uuid())};
      catalog.topics.push_back({.name = record.topic().name(),
                                .folder = {.topic = id},
                                .catalog_at = time,
                                .configs = ClusterTopicDefaults(settings)});
    } else if (!catalog.topics.empty()) {
      AddTopicRecord(record, &catalog.topics.back());
    }
  }
  return catalog;
}

ParsedCatalog OpenCatalog(const Buffer& bytes) {
  ByteReader in(storage::DecodeFrame(storage::FileKind::kTierCatalog, bytes.view()).value_or(""));
  const TimestampMs time(in.ReadBigEndian<int64_t>());
  return in.ok() ? ParseCatalog(time, std::string(in.ReadBytes(in.remaining()))) : ParsedCatalog();
}

// Lists a cluster's folder, and reads its catalogs one by one to learn each topic's last state. A
// topic that none has is named by the trailers of its objects. If the newest catalog says that
// others are abandoned, it reads all once more with that knowledge. Its requests own it.
class BucketLister : public Steps<BucketLister> {
 public:
  BucketLister(TierContext* context, const Folder& folder, std::string name, Result<Inventory> done)
      : context_(context), folder_(folder), name_(std::move(name)), done_(std::move(done)) {}

  void Start() { bucket_.CheckMarker(Step(&BucketLister::ListTopics)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  enum class Source : uint8_t { kAbandoned, kCatalog, kImage };
  struct Found {
    StoredTopic topic;
    std::map<int32_t, std::map<uint32_t, Offset>> abandoned;  // as in StoredTopic
    // From the listing.
    int32_t partition_count = 0;
    int64_t bytes = 0;
    std::vector<std::pair<PartitionIndex, StoredObject>> samples;
    std::map<int32_t, StoredObject> newest;  // by partition, for a list of all topics
  };

  void ListTopics() {
    const std::string prefix =
        folder_.topic.uuid.is_nil() ? "" : folder_.topic.uuid.ToString() + "/";
    bucket_.List(
        prefix,
        [this, prefix](const ListedObject& each) { AddObject(prefix + each.key, each.size); },
        Step(&BucketLister::FindCatalogs));
  }

  void AddObject(const std::string& key, uint64_t size) {
    const std::vector<std::string_view> parts = Split(key, '/');
    if (parts.size() != 3) return;
    const std::optional<Uuid> id = Uuid::FromString(parts[0]);
    const int32_t index = ParseNumber<int32_t>(parts[1]).value_or(-1);
    const std::optional<ObjectName> name = ObjectName::Parse(parts[2]);
    if (!id || !name || index < 0 || index >= metadata::kPartitionsPerTopicMax) return;
    Found& found = found_[TopicId{*id}];
    found.partition_count = std::max(found.partition_count, index + 1);
    found.bytes += static_cast<int64_t>(std::min(size, kObjectBytesMax));
    if (name_.empty() && name->end > found.newest[index].name.end)
      found.newest[index] = {*name, size};
    if (found.samples.size() == kNameSamplesMax) found.samples.erase(found.samples.begin());
    found.samples.push_back({PartitionIndex(index), {*name, size}});
  }

  void FindCatalogs() {
    const auto add = [this](const ListedObject& each) {
      if (each.key.size() == 16 && each.key.find_first_not_of("0123456789abcdef") == each.key.npos)
        catalogs_.push_back(
            {"catalog/" + each.key, std::clamp<uint64_t>(each.size, 1, kObjectBytesMax)});
    };
    bucket_.List("catalog/", add, Step(&BucketLister::ReadCatalog));
  }

  void ReadCatalog() {
    if (catalogs_.empty()) return OnAllRead();
    bucket_.Get(catalogs_.back().key, ObjectRange{0, catalogs_.back().size},
                [this, self = shared_from_this()](const absl::StatusOr<Buffer>& bytes) {
                  if (bytes.ok() || ReasonOf(bytes.status()) == Reason::kCorruptLog)
                    return context_->Compute(std::bind_front(OpenCatalog, bytes.value_or(Buffer())),
                                             Step(&BucketLister::OnCatalog));
                  if (!absl::IsNotFound(bytes.status())) return Fail(bytes.status());
                  catalogs_.pop_back();  // a running cluster deletes its oldest
                  bucket_.CheckMarker(Step(&BucketLister::ReadCatalog));
                });
  }

  void OnCatalog(ParsedCatalog catalog) {
    if (catalog.time == kNoTimestamp)
      result_.notes.push_back(Cat("The object ", catalogs_.back().key,
                                  " is damaged, or of a later version. It was left out."));
    uint64_t name = 0;
    const bool is_abandoned =
        absl::SimpleHexAtoi(catalogs_.back().key.substr(sizeof("catalog/") - 1), &name) &&
        absl::c_linear_search(abandoned_, name);
    catalogs_.pop_back();
    if (catalog.fork && catalog.time > fork_time_) {
      fork_ = *catalog.fork;
      fork_time_ = catalog.time;
    }
    Merge(std::move(catalog), is_abandoned ? Source::kAbandoned : Source::kCatalog);
    ReadCatalog();
  }

  void OnAllRead() {
    const metadata::ImageRef image = context_->metadata->image();
    const bool is_own = image->cluster_id().uuid == folder_.cluster;
    if (is_own) fork_ = *image->bucket();
    if (abandoned_.empty() && !fork_.abandoned.empty()) {
      abandoned_ = fork_.abandoned;
      for (auto& [id, found] : found_) found.topic = {};
      rank_ = {};
      latest_ = kNoTimestamp;
      return FindCatalogs();
    }
    result_.is_contested = fork_.is_contested;
    result_.has_fork = fork_.is_contested || !fork_.abandoned.empty();
    is_own ? ReadImage(image) : NameTopics();
  }

  // This cluster's metadata counts as its last catalog.
  void ReadImage(const metadata::ImageRef& image) {
    const TimestampMs now = std::max(context_->clock->WallNow(), latest_ + 1);
    context_->Compute([=] { return ParseCatalog(now, EncodeCatalog(*image)); },
                      Step(&BucketLister::OnImage));
  }
  void OnImage(ParsedCatalog catalog) {
    Merge(std::move(catalog), Source::kImage);
    NameTopics();
  }

  // Revisions count only within one history: the abandoned one can have come further.
  void Merge(ParsedCatalog catalog, Source source) {
    const auto rank_of = [](const StoredTopic& topic) {
      return std::tuple(topic.is_here, topic.catalog_at != kNoTimestamp && !topic.is_abandoned,
                        topic.revision, topic.catalog_at);
    };
    bool has_topic = false;
    for (StoredTopic& topic : catalog.topics) {
      const auto found = found_.find(topic.folder.topic);
      if (found == found_.end()) continue;
      has_topic |= topic.name == name_;
      if (!name_.empty() && topic.name != name_) topic.tiers.clear();
      topic.is_here = source == Source::kImage;
      topic.is_abandoned = source == Source::kAbandoned;
      if (topic.is_abandoned) NoteAbandoned(topic, &found->second);
      if (rank_of(found->second.topic) < rank_of(topic)) found->second.topic = std::move(topic);
    }
    if (const std::tuple rank(has_topic, source != Source::kAbandoned, catalog.time);
        rank > rank_) {
      result_.catalog = std::move(catalog.content);
      rank_ = rank;
    }
    if (source != Source::kAbandoned) latest_ = std::max(latest_, catalog.time);
    result_.last_schema_id = std::max(result_.last_schema_id, catalog.last_schema_id);
  }

  static void NoteAbandoned(const StoredTopic& topic, Found* found) {
    for (const auto& [index, state] : topic.tiers) {
      std::vector<metadata::TierRun> runs = state.runs;
      if (const std::optional<Row> head = DecodeRow(state.manifest))
        runs.push_back({.history = head->object.history(), .to = head->end});
      for (const metadata::TierRun& run : runs) {
        Offset& to = found->abandoned[index][run.history];
        to = std::max(to, run.to);
      }
    }
  }

  void NameTopics() {
    for (; !found_.empty(); found_.erase(found_.begin())) {
      auto& [id, found] = *found_.begin();
      if (found.topic.name.empty() && !found.samples.empty()) {
        const auto& [index, object] = found.samples.back();
        return bucket_.LoadTrailer({id, index}, object, Step(&BucketLister::OnTrailer));
      }
      while (!found.newest.empty()) {  // it can be younger than the catalogs
        const auto last = found.newest.extract(found.newest.begin());
        if (last.mapped().name.end > found.topic.tiers[last.key()].end())
          return bucket_.LoadTrailer({id, PartitionIndex(last.key())}, last.mapped(),
                                     Step(&BucketLister::OnNewest));
      }
      AddTopic(id, std::move(found));
    }
    absl::c_stable_sort(result_.topics, [](const StoredTopic& a, const StoredTopic& b) {
      return std::tie(a.name, b.newest_record) < std::tie(b.name, a.newest_record);
    });
    done_(std::move(result_));
  }

  void OnTrailer(std::optional<Trailer> trailer) {
    Found& found = found_.begin()->second;
    found.samples.pop_back();
    if (trailer)
      found.topic = {.name = trailer->topic, .newest_record = trailer->head.max_timestamp};
    NameTopics();
  }

  void OnNewest(std::optional<Trailer> trailer) {
    TimestampMs& newest = found_.begin()->second.topic.newest_record;
    if (trailer) newest = std::max(newest, trailer->head.max_timestamp);
    NameTopics();
  }

  void AddTopic(TopicId id, Found found) {
    StoredTopic& topic = found.topic;
    topic.folder = {folder_.cluster, id};
    topic.partition_count = std::max(topic.partition_count, found.partition_count);
    topic.bytes = found.bytes;
    if (!topic.is_abandoned) topic.abandoned = std::move(found.abandoned);
    const metadata::ImageRef image = context_->metadata->image();
    // Another cluster's topic can also be younger than all catalogs.
    topic.is_deleted = image->cluster_id().uuid == folder_.cluster
                           ? image->FindNamedTopic(id) == nullptr
                           : topic.catalog_at != kNoTimestamp && topic.catalog_at < latest_;
    if (topic.name.empty()) {
      result_.notes.push_back(
          Cat("The name of the topic in ", topic.folder.ToString(), " can't be read."));
      if (topic.folder == folder_) topic.name = name_;
    }
    if (name_.empty() || topic.name == name_) result_.topics.push_back(std::move(topic));
  }

  TierContext* const context_;
  const Folder folder_;
  const std::string name_;
  const Bucket bucket_{context_, folder_.cluster};
  Result<Inventory> done_;
  std::map<TopicId, Found> found_;
  std::vector<ListedObject> catalogs_;  // unread
  TimestampMs latest_ = kNoTimestamp;
  // Of the result's catalog: whether it has the topic, isn't abandoned, and its time.
  std::optional<std::tuple<bool, bool, TimestampMs>> rank_;
  metadata::BucketState fork_;  // from the newest catalog that knows of one
  TimestampMs fork_time_ = kNoTimestamp;
  std::vector<uint64_t> abandoned_;  // catalogs, in the second pass
  Inventory result_;
};

}  // namespace

absl::StatusOr<Folder> Folder::Parse(std::string_view text, Uuid own) {
  if (text.empty()) return Folder{own};
  if (text.ends_with('/')) text.remove_suffix(1);
  const size_t slash = text.find('/');
  Folder folder{Uuid::FromString(text.substr(0, slash)).value_or(Uuid())};
  if (slash != text.npos)
    folder.topic.uuid = Uuid::FromString(text.substr(slash + 1)).value_or(Uuid());
  if (!folder.cluster.is_nil() && (slash == text.npos || !folder.topic.uuid.is_nil()))
    return folder;
  return MakeError(Reason::kInvalidArgument,
                   "A folder is CLUSTER_ID or CLUSTER_ID/TOPIC_ID, and each id has 36 characters. "
                   "The folders directly below tier.url have the clusters' ids as their names.");
}

std::string Folder::ToString() const {
  return Cat(cluster.ToString(), "/", topic.uuid.is_nil() ? "" : topic.uuid.ToString() + "/");
}

void TakeInventory(TierContext* context, const Folder& folder, const std::string& name,
                   Result<Inventory> done) {
  std::make_shared<BucketLister>(context, folder, name, std::move(done))->Start();
}

std::shared_ptr<const metadata::SchemaState> SchemasOf(const std::string& catalog) {
  internal::v1::MetadataSnapshotPart part;
  if (!part.ParseFromString(catalog)) return nullptr;
  auto state = std::make_shared<const metadata::SchemaState>();
  metadata::SchemaEdit edit(&state);
  for (const internal::v1::MetadataRecord& record : part.records()) {
    const bool is_of_registry =
        record.has_schema() || record.has_schema_version() || record.has_schema_settings();
    if (is_of_registry && !edit.Replay(record)) return nullptr;
  }
  return state;
}

}  // namespace catamaran::broker::tier
