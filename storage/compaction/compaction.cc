#include "storage/compaction/compaction.h"

#include <algorithm>
#include <utility>

#include "base/batch/marker.h"
#include "base/error.h"
#include "base/random.h"
#include "base/text.h"

namespace catamaran::storage {
namespace {

// The keys of one batch, 24 MB. A run that finds a batch with more ends before it, and the next run
// continues there.
constexpr size_t kBatchKeysMax = 1'000'000;

// A bad sector is damage to repair. Any other error of a job would latch the log.
absl::StatusOr<bool> NextOrDamage(SegmentCursor& cursor) {
  const absl::StatusOr<bool> more = cursor.NextIntact();
  if (more.ok() || cursor.read_error().ok()) return more;
  return DamagedSegment(*cursor.view().files, cursor.place().position,
                        Cat(more.status().message()));
}

}  // namespace

// The hash secret is random even if everything else comes from a seed. The result of a run doesn't
// depend on it, as long as no two keys have the same hash.
Compaction::Compaction(CompactionPlan plan, std::unique_ptr<OffsetMap> map)
    : plan_(std::move(plan)),
      secret_{RandomSeedFromSystem(), RandomSeedFromSystem()},
      map_(std::move(map)),
      filter_(kBatchBytesLimit) {}

absl::Status Compaction::Step(uint64_t bytes) {
  if (bytes_read_ == 0) std::sort(plan_.remembered.begin(), plan_.remembered.end());
  for (const auto& files : std::exchange(plan_.unfinished, {})) RemoveUnfinished(*files);
  const uint64_t until = bytes_read_ + bytes;
  absl::Status status;
  while (status.ok() && !abandoned_ && !swap_.has_value() && phase_ != Phase::kDone &&
         bytes_read_ < until) {
    status = StepOnce();
  }
  if (!status.ok() || abandoned_) {
    if (const auto files = unfinished()) RemoveUnfinished(*files);
    writer_.reset();
    swap_.reset();
    phase_ = Phase::kDone;
  }
  return status;
}

std::shared_ptr<SegmentFiles> Compaction::unfinished() const {
  if (writer_ != nullptr) return writer_->segment().files;
  return swap_.has_value() ? swap_->made.files : nullptr;
}

absl::Status Compaction::StepOnce() {
  switch (phase_) {
    case Phase::kReading:
      return ReadOne();
    case Phase::kFindingEnds:
      return FindEndOnce();
    case Phase::kWriting:
      return WriteOne();
    case Phase::kDone:
      break;
  }
  return absl::OkStatus();
}

bool Compaction::GoOnFrom(const Segment& front) {
  const auto gone = static_cast<size_t>(
      std::find_if(plan_.segments.begin(), plan_.segments.end(),
                   [&front](const Segment& segment) { return segment.base >= front.base; }) -
      plan_.segments.begin());
  if (writer_ != nullptr || swap_.has_value()) return gone <= group_;
  if (walk_ != nullptr && gone > next_) return false;
  group_ = std::max(group_, gone);
  next_ = std::max(next_, gone);
  return gone < plan_.segments.size();
}

SegmentView Compaction::ViewOf(const Segment& segment) const {
  return {segment.files, plan_.key, segment.end, segment.bytes,
          plan_.epochs.Within(segment.base, segment.end)};
}

// Reads the next batch of segments[next_]. Returns false at the end of that segment, when the next
// one is due. Damage ends the run: a new checksum would hide it for good.
absl::StatusOr<bool> Compaction::NextBatch(const std::vector<Segment>& segments) {
  if (walk_ == nullptr) {
    walk_ = std::make_unique<SegmentCursor>(ViewOf(segments[next_]), segments[next_].Begin());
  }
  CATAMARAN_ASSIGN_OR_RETURN(const bool more, NextOrDamage(*walk_));
  if (more) {
    bytes_read_ += walk_->batch().header().size_bytes();
    return true;
  }
  walk_.reset();
  ++next_;
  return false;
}

// ---- finding the last record of each key ----

absl::Status Compaction::ReadOne() {
  if (std::exchange(read_again_, false)) {
    ReadKeys();
    return absl::OkStatus();
  }
  while (walk_ == nullptr && next_ < plan_.segments.size() &&
         plan_.segments[next_].end <= plan_.dirty_from) {
    ++next_;
  }
  if (next_ == plan_.segments.size()) {
    EndReading(plan_.segments.back().end);
    return absl::OkStatus();
  }
  CATAMARAN_ASSIGN_OR_RETURN(const bool more, NextBatch(plan_.segments));
  if (more) ReadKeys();
  return absl::OkStatus();
}

void Compaction::ReadKeys() {
  const BatchHeader& header = walk_->batch().header();
  if (header.next_offset() <= plan_.dirty_from || header.is_control()) return;
  if (header.is_transactional()) {
    if (!ends_found_) {
      phase_ = Phase::kFindingEnds;
      ends_next_ = next_;
      read_again_ = true;
      return;
    }
    const TransactionOutcome outcome = outcomes_.Of(header.producer_id, header.base_offset);
    if (outcome == TransactionOutcome::kOpen) return EndReading(header.base_offset);
    if (outcome == TransactionOutcome::kAborted) return NoteWriter(header);
  }
  NoteWriter(header);
  keys_.clear();
  std::optional<Offset> full_at;
  const auto read = filter_.Run(walk_->batch().bytes(), [&](const FilteredRecord& record) {
    if (full_at.has_value() || !record.key.has_value() || record.offset < plan_.dirty_from) {
      return true;
    }
    if (keys_.size() < kBatchKeysMax) {
      keys_.emplace_back(HashKey(secret_, *record.key), record.offset);
    } else {
      full_at = record.offset;
    }
    return true;
  });
  // A batch that can't be read completely stays unchanged, and none of its records replaces an
  // older one.
  if (!read.ok()) return;
  for (const auto& [key, offset] : keys_) {
    if (!map_->Put(key, offset)) return EndReading(offset);
  }
  if (full_at.has_value()) EndReading(*full_at);
}

void Compaction::NoteWriter(const BatchHeader& header) {
  if (plan_.went_on.contains(header.producer_id)) {
    last_written_[header.producer_id] = header.base_offset;
  }
}

void Compaction::EndReading(Offset covered) {
  covered_ = covered;
  map_->EndPuts();
  walk_.reset();
  next_ = group_;
  phase_ = covered_ > plan_.dirty_from || plan_.only_tombstones ? Phase::kWriting : Phase::kDone;
}

// Searches the batches from the first transaction on, up to the high watermark. A transaction that
// began before the log's last stable offset has ended below the high watermark.
absl::Status Compaction::FindEndOnce() {
  const size_t count = plan_.segments.size() + plan_.later.size();
  const auto end_search = [this] {
    ends_scan_.reset();
    ends_found_ = true;
    phase_ = Phase::kReading;
    return absl::OkStatus();
  };
  if (ends_next_ == count) return end_search();
  const Segment& segment = ends_next_ < plan_.segments.size()
                               ? plan_.segments[ends_next_]
                               : plan_.later[ends_next_ - plan_.segments.size()];
  if (ends_scan_ == nullptr) {
    ends_scan_ = std::make_unique<SegmentCursor>(ViewOf(segment), segment.Begin());
  }
  // Any damaged batch might be a marker, and the next one would then decide its transaction.
  CATAMARAN_ASSIGN_OR_RETURN(const bool more, NextOrDamage(*ends_scan_));
  if (!more) {
    ends_scan_.reset();
    ++ends_next_;
    return absl::OkStatus();
  }
  const BatchHeader& header = ends_scan_->batch().header();
  bytes_read_ += header.size_bytes();
  if (header.next_offset() > plan_.high_watermark) return end_search();
  if (!header.is_control() || !header.is_transactional()) return absl::OkStatus();
  const std::optional<Marker> marker = ParseMarker(ends_scan_->batch().bytes());
  if (!marker.has_value()) return absl::OkStatus();
  const bool fits = outcomes_.Add(header.producer_id, header.base_offset, marker->commits);
  return fits ? absl::OkStatus() : end_search();
}

// ---- writing ----

absl::Status Compaction::WriteOne() {
  if (writer_ == nullptr) CATAMARAN_RETURN_IF_ERROR(BeginGroup());
  if (next_ == group_end_) return EndGroup();
  CATAMARAN_ASSIGN_OR_RETURN(const bool more, NextBatch(plan_.segments));
  return more ? Rewrite(walk_->batch().bytes(), walk_->batch().header()) : absl::OkStatus();
}

absl::Status Compaction::BeginGroup() {
  // Their files might still be open, and use disk space until they are closed.
  for (size_t i = 0; i < next_; ++i) plan_.segments[i].files = nullptr;
  group_ = next_;
  group_end_ = next_ + 1;
  uint64_t bytes = plan_.segments[group_].bytes;
  while (group_end_ < plan_.segments.size() && group_end_ - group_ < kJoinedSegmentsMax &&
         plan_.segments[group_end_].base < covered_) {
    const uint64_t joined = bytes + plan_.segments[group_end_].bytes;
    if (joined > static_cast<uint64_t>(plan_.segment_bytes)) break;
    bytes = joined;
    ++group_end_;
  }
  // Uses at most half of the free space, because appends are more important.
  CATAMARAN_ASSIGN_OR_RETURN(const FreeSpace space, plan_.fs->GetFreeSpace());
  if (bytes > space.free_bytes / 2) {
    return MakeError(Reason::kStorageFull,
                     "The log can't be compacted, because twice the size of a segment must be free "
                     "on the disk. Free disk space. Compaction is retried automatically.");
  }
  const Segment& first = plan_.segments[group_];
  writer_ = std::make_unique<SegmentWriter>(
      *plan_.fs, plan_.directory, plan_.key, SegmentName{first.base, plan_.generation},
      plan_.index_interval_bytes,
      group_end_ == group_ + 1 ? std::optional(ViewOf(first)) : std::nullopt);
  return absl::OkStatus();
}

absl::Status Compaction::EndGroup() {
  CATAMARAN_RETURN_IF_ERROR(EndFiller());
  CATAMARAN_RETURN_IF_ERROR(writer_->Finish());
  const bool last = next_ == plan_.segments.size() || plan_.segments[next_].base >= covered_;
  if (writer_->wrote() || last) swap_.emplace();
  if (writer_->wrote()) {
    swap_->made = std::move(writer_->segment());
    swap_->index = std::exchange(swap_->made.index, SparseIndex());
    swap_->made.finished = true;
    for (size_t i = group_; i < group_end_; ++i) swap_->old.push_back(plan_.segments[i].files);
    swap_->missing_before = std::exchange(missing_before_, Offset(0));
  }
  if (last) {
    swap_->clean_end = covered_;
    phase_ = Phase::kDone;
  }
  writer_.reset();
  return absl::OkStatus();
}

absl::Status Compaction::Rewrite(std::string_view batch, const BatchHeader& header) {
  if (header.base_offset >= covered_) return Keep(batch, header);  // handled by the next run
  if (header.is_control()) return KeepsMarker(header) ? Keep(batch, header) : Drop(batch, header);
  if (header.record_count == 0) {
    return IsRemembered(header) ? Keep(batch, header) : Drop(batch, header);
  }
  return RewriteRecords(batch, header);
}

absl::Status Compaction::RewriteRecords(std::string_view batch, const BatchHeader& header) {
  auto kept = absl::StatusOr<BatchFilter::Kept>(BatchFilter::Kept::kNone);
  if (!IsAborted(header)) {
    kept = filter_.Run(batch, [this](const FilteredRecord& r) { return KeepsRecord(r); });
    unreadable_ = unreadable_ || !kept.ok();
  }
  if (kept.ok() && *kept == BatchFilter::Kept::kNone) {
    return IsRemembered(header) ? Replace(MakeEmptiedBatch(header)) : Drop(batch, header);
  }
  if (header.is_transactional()) in_transaction_.insert(header.producer_id);
  const bool changed = kept.ok() && *kept == BatchFilter::Kept::kSome;
  return changed ? Replace(filter_.batch()) : Keep(batch, header);
}

bool Compaction::KeepsRecord(const FilteredRecord& record) {
  if (record.offset >= covered_) return true;
  if (record.offset < plan_.log_start) return false;
  // Written before the topic was compacted: no later record can replace it.
  if (!record.key.has_value()) return true;
  if (map_->Find(HashKey(secret_, *record.key)) > record.offset) return false;
  if (record.has_value) return true;
  const bool waits = record.offset >= plan_.tombstones_before;
  if (waits) first_waiting_ = std::min(first_waiting_, record.offset);
  if (waits || unreadable_) return true;
  missing_before_ = std::max(missing_before_, record.offset + 1);
  return false;
}

// The end of a transaction is kept while any of its records is. Otherwise readers would take the
// transaction for open. A replica that copies the log learns a producer's last transaction number
// and its epoch from the remembered markers.
bool Compaction::KeepsMarker(const BatchHeader& header) {
  if (!header.is_transactional()) return true;
  const bool has_records = in_transaction_.erase(header.producer_id) > 0;
  if (has_records || header.base_offset >= plan_.markers_before) return true;
  if (std::binary_search(plan_.remembered.begin(), plan_.remembered.end(), header.base_offset))
    return true;
  missing_before_ = std::max(missing_before_, header.next_offset());
  return false;
}

bool Compaction::IsRemembered(const BatchHeader& header) const {
  if (!header.has_producer()) return false;
  if (std::binary_search(plan_.remembered.begin(), plan_.remembered.end(), header.base_offset)) {
    return true;
  }
  if (!plan_.went_on.contains(header.producer_id)) return false;
  const auto last = last_written_.find(header.producer_id);
  return last == last_written_.end() || last->second == header.base_offset;
}

// Batches below `dirty_from` were compacted before: only committed records are left there.
bool Compaction::IsAborted(const BatchHeader& header) const {
  return header.is_transactional() && header.next_offset() > plan_.dirty_from &&
         outcomes_.Of(header.producer_id, header.base_offset) == TransactionOutcome::kAborted;
}

absl::Status Compaction::Keep(std::string_view batch, const BatchHeader& header) {
  CATAMARAN_RETURN_IF_ERROR(EndFiller());
  return writer_->Add(batch, header, /*same=*/true);
}

absl::Status Compaction::Replace(std::string_view batch) {
  CATAMARAN_RETURN_IF_ERROR(EndFiller());
  CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(batch));
  return writer_->Add(batch, header, /*same=*/false);
}

absl::Status Compaction::Drop(std::string_view batch, const BatchHeader& header) {
  if (filler_.has_value() && filler_->epoch == header.leader_epoch &&
      header.next_offset() - filler_->from <= kFillerOffsetsMax) {
    filler_->next = header.next_offset();
    filler_->same = false;
    return absl::OkStatus();
  }
  CATAMARAN_RETURN_IF_ERROR(EndFiller());
  filler_ = Filler{header.base_offset, header.next_offset(), header.leader_epoch, false};
  filler_->same = batch == MakeFillerBatch(filler_->from, filler_->next, filler_->epoch);
  return absl::OkStatus();
}

absl::Status Compaction::EndFiller() {
  if (!filler_.has_value()) return absl::OkStatus();
  const Filler filler = *std::exchange(filler_, std::nullopt);
  const std::string batch = MakeFillerBatch(filler.from, filler.next, filler.epoch);
  CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(batch));
  return writer_->Add(batch, header, filler.same);
}

}  // namespace catamaran::storage
