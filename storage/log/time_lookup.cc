// Finds the first record of a log that has a timestamp or a later one.
#include "storage/log/time_lookup.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_impl.h"

namespace catamaran::storage {
namespace {

// A segment to search for a timestamp.
struct LookupPart {
  SegmentView segment;
  bool use_segment_index = false;
  IndexEntry begin;
};

struct Lookup {
  std::vector<LookupPart> parts;
  TimestampMs timestamp;
  Offset log_start;
  Offset limit;

  // Not before the place where reads begin: no repair reaches damage among deleted records.
  IndexEntry FindBegin(const SparseIndex& index, const IndexEntry& first) const {
    const IndexEntry by_time = index.FloorTimestamp(timestamp, first);
    return by_time.offset >= log_start ? by_time : index.FloorOffset(log_start, first);
  }
  absl::StatusOr<std::optional<OffsetAndTimestamp>> Run() const;
  absl::StatusOr<std::optional<OffsetAndTimestamp>> SearchSegment(const LookupPart& part) const;
};

absl::StatusOr<std::optional<OffsetAndTimestamp>> Lookup::SearchSegment(
    const LookupPart& part) const {
  IndexEntry begin = part.begin;
  if (part.use_segment_index) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto index, LoadSegmentIndex(part.segment));
    begin = FindBegin(*index, part.begin);
  }
  using Step = SegmentCursor::Step;
  for (SegmentCursor cursor(part.segment, begin);;) {
    CATAMARAN_ASSIGN_OR_RETURN(const Step step, cursor.SeekTo(log_start));
    if (step == Step::kEnd || cursor.place().offset >= limit) return std::nullopt;
    if (step == Step::kDamage) return cursor.DamageError();
    const BatchHeader& header = cursor.batch().header();
    if (header.max_timestamp < timestamp || header.is_control()) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const auto found,
                               SearchBatch(cursor.batch().bytes(), timestamp, log_start, limit));
    if (found.has_value()) return found;
  }
}

absl::StatusOr<std::optional<OffsetAndTimestamp>> Lookup::Run() const {
  for (const LookupPart& part : parts) {
    auto found = SearchSegment(part);
    if (!found.ok()) return ReadError(*part.segment.files, found.status());
    if (found->has_value()) return found;
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<std::optional<OffsetAndTimestamp>> SearchBatch(std::string_view bytes,
                                                              TimestampMs timestamp, Offset from,
                                                              Offset limit) {
  CATAMARAN_ASSIGN_OR_RETURN(const BatchRecords records,
                             BatchRecords::Open(bytes, kBatchBytesLimit));
  const BatchHeader& header = records.header();
  RecordIterator iterator = records.begin_reading();
  Record record;
  while (iterator.NextWithoutHeaders(&record)) {
    const TimestampMs when = header.timestamp_type() == TimestampType::kLogAppendTime
                                 ? header.max_timestamp
                                 : record.timestamp;
    if (when >= timestamp && record.offset >= from && record.offset < limit) {
      return OffsetAndTimestamp{record.offset, when, header.leader_epoch};
    }
  }
  CATAMARAN_RETURN_IF_ERROR(iterator.status());
  return std::nullopt;
}

absl::AnyInvocable<absl::StatusOr<std::optional<OffsetAndTimestamp>>()>
PartitionLog::PlanTimestampLookup(TimestampMs timestamp, Offset limit, Offset from) {
  const LogImpl& impl = *impl_;
  Lookup lookup;
  lookup.timestamp = timestamp;
  lookup.log_start = std::max(impl.state.log_start, from);
  lookup.limit = std::min(limit, impl.state.end);
  for (const Segment& segment : impl.state.segments) {
    if (segment.max_timestamp < timestamp || segment.end <= lookup.log_start) continue;
    if (segment.base >= lookup.limit) break;
    lookup.parts.push_back(
        {impl.ViewOf(segment), segment.finished,
         segment.finished ? segment.Begin() : lookup.FindBegin(segment.index, segment.Begin())});
  }
  // Neither the index nor the segment knows the times within an accepted hole.
  std::map<Offset, absl::AnyInvocable<std::optional<DamagedRange>()>> holes;  // by their ends
  for (const DamagedRange& hole : impl.state.unseen) {
    if (hole.to > lookup.log_start) holes[hole.to] = damage().PlanDamageSurvey(hole.to - 1);
  }
  return
      [lookup = std::move(lookup), holes = std::move(holes),
       directory =
           impl.identity.directory]() mutable -> absl::StatusOr<std::optional<OffsetAndTimestamp>> {
        CATAMARAN_ASSIGN_OR_RETURN(const auto found, lookup.Run());
        const auto hole = found.has_value() ? holes.find(found->offset) : holes.end();
        if (hole == holes.end() || !hole->second().has_value()) return found;
        return MakeError(
            Reason::kCorruptLog,
            Cat("The log in ", directory, " is damaged before offset ", found->offset.value(),
                ", where an earlier record might have that time. 'catamaran cluster health' says "
                "what to do."),
            {{"directory", directory}});
      };
}

}  // namespace catamaran::storage
