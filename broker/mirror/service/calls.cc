#include "broker/mirror/service/calls.h"

#include "base/utf8.h"

namespace catamaran::broker::mirror {
namespace {

void MapMirrorName(FieldMap<internal::v1::ReportMirrorRequest> map, std::string& name) {
  map(name, CATAMARAN_FIELD(mirror));
}

void MapFeedReport(FieldMap<internal::v1::FeedProgress> map, FeedReport& feed) {
  map(feed.partition.topic, CATAMARAN_FIELD(topic_id));
  map(feed.partition.partition, CATAMARAN_FIELD(partition));
  map(feed.leader_epoch, CATAMARAN_FIELD(leader_epoch));
  map(feed.source_epoch, CATAMARAN_FIELD(source_epoch));
  map(feed.start, CATAMARAN_FIELD(start_offset));
  map(feed.stable, CATAMARAN_FIELD(stable_offset));
  map(feed.end, CATAMARAN_FIELD(end_offset));
  map(feed.source_start, CATAMARAN_FIELD(source_start_offset));
  map(feed.source_end, CATAMARAN_FIELD(source_end_offset));
  map(feed.complete_at, CATAMARAN_FIELD(complete_at_ms));
  map(feed.trouble, CATAMARAN_FIELD(trouble));
}

void MapMirrorReport(FieldMap<internal::v1::ReportMirrorResponse> map, MirrorReport& report) {
  map(report.feeds, CATAMARAN_FIELD(feeds), MapFeedReport);
  map(report.problems, CATAMARAN_FIELD(problems));
  map(report.offsets_at, CATAMARAN_FIELD(offsets_at_ms));
  map(report.groups, CATAMARAN_FIELD(group_count));
}

void MapCopiedOffset(FieldMap<internal::v1::SourceOffset> map, CopiedOffset& copy) {
  map(copy.group, CATAMARAN_FIELD(group));
  map(copy.partition.topic, CATAMARAN_FIELD(topic_id));
  map(copy.partition.partition, CATAMARAN_FIELD(partition));
  map(copy.offset, CATAMARAN_FIELD(offset));
  map(copy.metadata, CATAMARAN_FIELD(metadata));
  map(copy.is_queue, CATAMARAN_FIELD(is_queue));
  map(copy.finished.below, CATAMARAN_FIELD(finished_below_offset));
  map(copy.finished.before, CATAMARAN_FIELD(finished_before_ms));
  map.Require(copy.finished.below >= Offset(0) && copy.finished.before >= TimestampMs(0));
  map.Require(copy.offset >= Offset(0) && copy.metadata.size() <= kOffsetMetadataBytesMax &&
              IsUtf8(copy.metadata));
}

void MapOffsetCopies(FieldMap<internal::v1::CopyOffsetsRequest> map, OffsetCopies& copies) {
  map(copies.coordinator, CATAMARAN_FIELD(coordinator));
  map(copies.stamp, CATAMARAN_FIELD(stamp));
  map(copies.offsets, CATAMARAN_FIELD(offsets), MapCopiedOffset);
  map(copies.is_last, CATAMARAN_FIELD(is_last));
  map(copies.starts, CATAMARAN_FIELD(starts), MapCopiedOffset);
  map(copies.listed, CATAMARAN_FIELD(listed_topic_ids));
  map(copies.only_compares, CATAMARAN_FIELD(only_compares));
  map.Require(copies.stamp > 0);
  for (const CopiedOffset& copy : copies.offsets) map.Require(IsPrintableName(copy.group));
}

void MapCopiedGroups(FieldMap<internal::v1::CopyOffsetsResponse> map, CopiedGroups& groups) {
  map(groups.listed, CATAMARAN_FIELD(listed));
  map(groups.kept, CATAMARAN_FIELD(kept));
  map(groups.problems, CATAMARAN_FIELD(problems));
  map(groups.own, CATAMARAN_FIELD(own), MapCopiedOffset);
  map(groups.before_adoption, CATAMARAN_FIELD(before_adoption), MapCopiedOffset);
  map(groups.last_copied_at, CATAMARAN_FIELD(last_copied_at_ms));
}

void MapPartitionOrder(FieldMap<internal::v1::ReturnRecordsRequest> map, PartitionOrder& order) {
  map(order.mirror, CATAMARAN_FIELD(mirror));
  map(order.partition.topic, CATAMARAN_FIELD(topic_id));
  map(order.partition.partition, CATAMARAN_FIELD(partition));
  map(order.only_checks, CATAMARAN_FIELD(only_checks));
  map(order.offsets, CATAMARAN_FIELD(offsets));
  map(order.attempt, CATAMARAN_FIELD(attempt));
  map.Require(absl::c_is_sorted(order.offsets));
}

void MapPartitionOutcome(FieldMap<internal::v1::ReturnRecordsResponse> map,
                         PartitionOutcome& outcome) {
  map(outcome.is_finished, CATAMARAN_FIELD(finished));
  map(outcome.obstacles, CATAMARAN_FIELD(obstacles));
  map(outcome.records, CATAMARAN_FIELD(record_count));
  map(outcome.offsets, CATAMARAN_FIELD(offsets));
  map(outcome.notes, CATAMARAN_FIELD(notes));
}

}  // namespace

constinit decltype(kReportMirrorCall) kReportMirrorCall = {Method::kReportMirror, MapMirrorName,
                                                           MapMirrorReport};
constinit decltype(kCopyOffsetsCall) kCopyOffsetsCall = {Method::kCopyOffsets, MapOffsetCopies,
                                                         MapCopiedGroups};
constinit decltype(kReturnRecordsCall) kReturnRecordsCall = {
    Method::kReturnRecords, MapPartitionOrder, MapPartitionOutcome};

const FeedReport& MirrorReport::Of(const metadata::TopicState& topic, size_t partition) const {
  static const auto* const kAbsent = new FeedReport{
      .trouble = "It has no leader here that answers. See 'catamaran cluster health'."};
  const std::pair wanted(
      TopicPartitionId{topic.id, PartitionIndex(static_cast<int32_t>(partition))},
      topic.partitions[partition].leader_epoch);
  const auto key = [](const FeedReport& feed) {
    return std::pair(feed.partition, feed.leader_epoch);
  };
  const auto found = std::partition_point(
      feeds.begin(), feeds.end(), [&](const FeedReport& feed) { return key(feed) < wanted; });
  return found != feeds.end() && key(*found) == wanted ? *found : *kAbsent;
}

}  // namespace catamaran::broker::mirror
