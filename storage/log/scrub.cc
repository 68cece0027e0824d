#include "storage/log/scrub.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/batch/filter.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "storage/log/log_impl.h"
#include "storage/segment/binding.h"

namespace catamaran::storage {
namespace {

// Somebody can have renamed another file over the open one, and the next start would get that. To
// close a file with unsynced writes costs a sync of all files, so the last segment stays open while
// its name has all its bytes.
void ReopenByName(const SegmentView& segment, bool is_finished) {
  PooledFile& file = segment.files->log;
  const absl::StatusOr<FileInfo> named = segment.files->fs.Stat(file.path());
  if (named.ok() && (is_finished || named->size < segment.bytes)) file.CloseWhenIdle();
}

}  // namespace
namespace {

uint32_t ExtendDigest(uint32_t digest, uint32_t binding) {
  char bytes[4];
  StoreBigEndian<uint32_t>(bytes, binding);
  return ExtendCrc32c(digest, std::string_view(bytes, sizeof(bytes)));
}

}  // namespace

absl::Status ScrubWork::Run() {
  if (mends()) return Mend();
  const absl::Status verified_all = Verify();
  if (absl::IsNotFound(verified_all)) {  // removed by retention
    result.damaged = false;
    result.next = to;
    return absl::OkStatus();
  }
  CATAMARAN_RETURN_IF_ERROR(verified_all);
  return result.damaged ? absl::OkStatus() : CheckName();
}

absl::Status ScrubWork::CheckName() const {
  const SegmentFiles& files = *segment.files;
  const bool is_gone =
      absl::IsNotFound(files.fs.Stat(files.log.path()).status()) && !files.log.retired();
  return is_gone ? DamagedSegment(files, 0, "one of its files was removed.") : absl::OkStatus();
}

IndexEntry ScrubWork::FindBegin() const {
  if (!use_segment_index) return begin;
  const auto index = LoadSegmentIndex(segment);
  return index.ok() ? (*index)->FloorOffset(from, begin) : begin;
}

absl::Status ScrubWork::Verify() {
  using Step = SegmentCursor::Step;
  if (begins_segment) ReopenByName(segment, /*is_finished=*/use_segment_index);
  // Otherwise the page cache would answer for a disk that has lost the bytes.
  if (begins_segment) segment.files->log.Uncache(segment.bytes);
  IndexEntry& scrubbed = segment.files->scrubbed;
  IndexEntry at = FindBegin();
  if (scrubbed.offset > at.offset && scrubbed.offset <= from) at = scrubbed;
  SegmentCursor cursor(segment, at);
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const Step step, cursor.SeekTo(from));
    at = step == Step::kBatch ? cursor.next_place() : cursor.place();
    result.next = at.offset;
    result.position = at.position;
    if (step != Step::kBatch) return NoteDamage(cursor);
    const BatchHeader& header = cursor.batch().header();
    if (header.base_offset >= from) {
      result.digest = ExtendDigest(
          result.digest,
          BindingOf(segment.key.partition, header.base_offset, header.leader_epoch, header.crc));
    }
    scrubbed = verified = cursor.place();
    result.bytes += header.size_bytes();
  } while (result.next < to && result.bytes < bytes_max);
  return absl::OkStatus();
}

absl::Status ScrubWork::NoteDamage(SegmentCursor& cursor) {
  if (result.next >= from && result.next < damaged_to) {
    result.damaged = true;
    result.following = damaged_to;
    return absl::OkStatus();
  }
  CATAMARAN_RETURN_IF_ERROR(cursor.Next().status());
  const IndexEntry intact = cursor.place();
  if (skips && result.next < from) {
    if (intact.offset <= from) {  // it's further than a seek reaches
      segment.files->scrubbed = intact;
      result.next = from;
      return absl::OkStatus();
    }
    result.next = from;
    result.hidden = {from, intact.offset, static_cast<int64_t>(intact.position - result.position)};
  }
  result.damaged = true;
  result.following = intact.offset;
  return absl::OkStatus();
}

// ---- on the shard ----

std::optional<std::pair<Offset, Offset>> LogDamage::NextFinished(Offset from, Offset limit) const {
  const LogState& state = impl_->state;
  from = std::max(from, state.log_start);
  const auto next = std::partition_point(state.segments.begin(), state.segments.end(),
                                         [from](const Segment& each) { return each.end <= from; });
  if (next == state.segments.end() || !next->finished || next->end > limit) return std::nullopt;
  return std::pair(std::max(next->base, state.log_start), next->end);
}

std::unique_ptr<ScrubWork> LogImpl::PlanScrub(Offset from, Offset to, size_t bytes_max) const {
  const Segment& segment = state.segments[SegmentOf(from)];
  auto work = std::make_unique<ScrubWork>();
  work->segment = ViewOf(segment);
  work->use_segment_index = segment.finished;
  work->begin =
      segment.finished ? segment.Begin() : segment.index.FloorOffset(from, segment.Begin());
  work->from = from;
  work->to = std::min(to, segment.end);
  work->bytes_max = bytes_max;
  work->result.segment = segment.files;
  return work;
}

std::optional<MaintenanceJob> LogDamage::TakeScrub(Offset from, Offset to, size_t bytes_max,
                                                   uint32_t digest, bool skips, Offset damaged_to) {
  LogImpl& impl = *impl_;
  const LogState& state = impl.state;
  if (impl.maintenance_in_flight || impl.closed || !impl.health.ok()) return std::nullopt;
  from = std::max(from, state.log_start);
  to = std::min(to, state.end);
  if (from >= to) return std::nullopt;
  std::unique_ptr<ScrubWork> work = impl.PlanScrub(from, to, bytes_max);
  work->result.digest = digest;
  work->skips = skips;
  work->damaged_to = damaged_to;
  work->begins_segment = from == std::max(work->segment.base(), state.log_start);
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kScrub);
  job.state_->scrub = std::move(work);
  return job;
}

const ScrubResult* MaintenanceJob::scrubbed() const {
  const ScrubWork* work = state_->scrub.get();
  return state_->kind != State::Kind::kScrub || work->mends() ? nullptr : &work->result;
}

absl::AnyInvocable<std::optional<DamagedRange>()> LogDamage::PlanDamageSurvey(Offset from) const {
  using Step = SegmentCursor::Step;
  const Offset at = UndecidedAt(from).value_or(DamagedRange{from, from}).to;
  if (at >= impl_->state.end || from < impl_->state.log_start) return [] { return std::nullopt; };
  return [from, work = impl_->PlanScrub(at, impl_->state.end, 0)]() -> std::optional<DamagedRange> {
    SegmentCursor cursor(work->segment, work->FindBegin());
    const bool is_damaged = cursor.SeekTo(work->from).value_or(Step::kEnd) == Step::kDamage;
    const Offset to = is_damaged && cursor.Next().ok() ? cursor.place().offset : work->from;
    return to > from ? std::optional(DamagedRange{from, to}) : std::nullopt;
  };
}

}  // namespace catamaran::storage
