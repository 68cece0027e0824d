// Loader: the scan of the segments that no checkpoint vouches for.
#include <algorithm>
#include <bit>
#include <utility>

#include "base/error.h"
#include "storage/log/loader.h"
#include "storage/log/retention.h"
#include "storage/segment/batch_scanner.h"

namespace catamaran::storage {
namespace {

// Writes the scanned data again, in pieces of up to kScanWindowBytes. If a process died after a
// failed sync, the page cache might have bytes that never reached the disk. No later sync writes
// them, since the kernel considers them clean (S4 in docs/invariants.md). This can't damage bytes
// on the disk, since they are overwritten with the same ones.
class Rewriter {
 public:
  Rewriter(File& file, uint64_t position) : file_(file), position_(position) {}

  absl::Status Add(std::string_view bytes) {
    if (pending_.size() + bytes.size() > kScanWindowBytes) CATAMARAN_RETURN_IF_ERROR(Flush());
    pending_.append(bytes);
    return absl::OkStatus();
  }
  absl::Status Flush() {
    if (pending_.empty()) return absl::OkStatus();
    CATAMARAN_RETURN_IF_ERROR(file_.WriteAt(position_, pending_));
    position_ += pending_.size();
    pending_.clear();
    return absl::OkStatus();
  }

 private:
  File& file_;
  uint64_t position_;
  std::string pending_;
};

// Those of the batches with an offset in [from, to), as if the first one began at `from`. If no
// entry shows that it reaches there, it has no binding: its epoch is only the lowest possible one.
std::string BindEntriesWithin(const std::vector<BindEntry>& all, Offset from, Offset to) {
  std::string bytes;
  bool is_past_first = false;
  for (size_t i = 0; i < all.size(); ++i) {
    BindEntry entry = all[i];
    if (entry == BindEntry() || entry.base_offset >= to) continue;
    if (entry.base_offset > from) {
      is_past_first = true;
    } else if (!is_past_first) {
      bytes.clear();
      const bool is_followed =
          i + 1 < all.size() && all[i + 1].base_offset > from && all[i + 1].base_offset < to;
      if (entry.base_offset < from && !is_followed) entry.binding = 0;
      entry.base_offset = from;
    } else {
      continue;  // it's damaged
    }
    AppendBindEntry(entry, &bytes);
  }
  return bytes;
}

// Whether the two batches that follow `header`, from `position` on, have lower epochs. With only
// one, either of the two epochs might be the damaged one.
absl::StatusOr<bool> IsOutvoted(const BatchHeader& header, File& log, uint64_t position,
                                uint64_t size) {
  BatchScanner scanner(log, position, size, BatchScanner::Check::kCrc);
  Offset next = header.next_offset();
  for (int i = 0; i < 2; ++i) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto step, scanner.Next());
    if (step != BatchScanner::Step::kBatch || scanner.header().base_offset != next ||
        scanner.header().leader_epoch >= header.leader_epoch) {
      return false;
    }
    next = scanner.header().next_offset();
  }
  return true;
}

}  // namespace

// Also removes segments that were merged into others: their offsets are within the segment before
// them.
absl::Status Loader::RemoveReplacedAfter(size_t index) {
  if (state_.segments[index].files->name.generation == 0) return absl::OkStatus();
  const auto begin = state_.segments.begin() + static_cast<ptrdiff_t>(index) + 1;
  auto end = begin;
  for (; end != state_.segments.end() && end->base < state_.end; ++end) {
    CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(end->files->name));
  }
  state_.segments.erase(begin, end);
  return absl::OkStatus();
}

// A file in the place of missing batches. Its bytes are no batch. They look like lost sectors only
// if the log might end there.
absl::Status Loader::AddMissingSegment(size_t index, Offset base) {
  const bool exists = index < state_.segments.size() && state_.segments[index].base == base;
  if (!exists) {
    Segment segment;
    segment.base = segment.end = base;
    segment.created = segment.appended = now_;
    segment.files = std::make_shared<SegmentFiles>(fs_, identity_.directory, base);
    state_.segments.insert(state_.segments.begin() + static_cast<ptrdiff_t>(index),
                           std::move(segment));
  }
  const std::string name = SegmentFileName(state_.segments[index].files->name, kLogSuffix);
  files_[name] = kBatchHeaderBytes;
  const char filler = might_have_ended_ ? '\0' : '\xff';
  return WriteFileAtomically(fs_, Path(name), std::string(kBatchHeaderBytes, filler));
}

// Adds the segments that the checkpoint doesn't have.
absl::Status Loader::AddTail() {
  for (const SegmentName& name : names_) {
    const Offset base = name.base;
    if (!state_.segments.empty() && base <= state_.segments.back().base) continue;
    if (state_.segments.empty()) {
      const Offset first = std::min(base, state_.log_start);
      // The checkpoint is an older one, and the segments after it were deleted.
      if (first > state_.end) ForgetProducers();
      state_.end = first;
      state_.recovery_end = first;
      if (first < base) {
        if (!config_.opens_damaged) return Damage("its first segments are missing.");
        CATAMARAN_RETURN_IF_ERROR(PinLogStart());
        CATAMARAN_RETURN_IF_ERROR(AddMissingSegment(0, first));
      }
    }
    Segment segment;
    segment.base = base;
    segment.end = base;
    segment.created = now_;
    segment.appended = now_;
    segment.files = std::make_shared<SegmentFiles>(fs_, identity_.directory, name);
    state_.segments.push_back(std::move(segment));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<BindEntry>> Loader::ReadBindFrom(SegmentFiles& files, uint64_t ordinal) {
  std::vector<BindEntry> entries;
  const uint64_t size = FileSize(files.name, kBindSuffix);
  const uint64_t from = ordinal * kBindEntryBytes;
  if (size < from + kBindEntryBytes) return entries;
  std::string bytes(static_cast<size_t>(size - from), '\0');
  CATAMARAN_ASSIGN_OR_RETURN(const size_t got, files.bind.ReadAt(from, bytes.data(), bytes.size()));
  for (size_t at = 0; at + kBindEntryBytes <= got; at += kBindEntryBytes) {
    entries.push_back(ReadBindEntry(bytes.data() + at));
  }
  return entries;
}

// Makes the bind file match the scan. Writes it even if it already matches, for the same reason as
// Rewriter. An entry's information about syncs is kept if the entry is right. Otherwise it claims
// nothing beyond the recovery point. Not synced, as for an append.
absl::Status Loader::RepairBind(Segment& segment, uint64_t from_ordinal,
                                const std::vector<BindEntry>& scanned, std::vector<BindEntry> old) {
  std::string bytes;
  for (size_t i = 0; i < scanned.size(); ++i) {
    BindEntry entry = scanned[i];
    if (i < old.size() && old[i].base_offset == entry.base_offset &&
        old[i].leader_epoch == entry.leader_epoch && old[i].binding == entry.binding) {
      entry.synced_end =
          std::max(old[i].synced_end, state_.holes.empty() ? Offset(0) : entry.synced_end);
    }
    AppendBindEntry(entry, &bytes);
  }
  absl::Status written = WriteBind(segment, from_ordinal, bytes);
  if (ReasonOf(written) != Reason::kStorageFull) return written;
  // Consumers must be able to read on a full disk, too. Indexes can be rebuilt when they are
  // needed.
  CATAMARAN_ASSIGN_OR_RETURN(const bool has_room, RemoveIndexes());
  return has_room ? WriteBind(segment, from_ordinal, bytes) : written;
}

absl::StatusOr<bool> Loader::RemoveIndexes() {
  bool removed = false;
  for (const SegmentName& segment : names_) {
    for (std::string_view suffix : {kIndexSuffix, kTimeIndexSuffix}) {
      const std::string name = SegmentFileName(segment, suffix);
      if (!Has(name)) continue;
      CATAMARAN_RETURN_IF_ERROR(fs_.Remove(Path(name)));
      files_.erase(name);
      removed = true;
    }
  }
  return removed;
}

absl::Status Loader::WriteBind(Segment& segment, uint64_t from_ordinal, std::string_view bytes) {
  if (!Has(SegmentFileName(segment.files->name, kBindSuffix))) {
    if (bytes.empty()) return absl::OkStatus();
    CATAMARAN_RETURN_IF_ERROR(segment.files->bind.Create());
    CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
  }
  CATAMARAN_RETURN_IF_ERROR(segment.files->bind.WriteAt(from_ordinal * kBindEntryBytes, bytes));
  return segment.files->bind.Truncate(segment.batches * kBindEntryBytes);
}

// The leader epoch is outside of the batch's checksum. And an older copy of the file can have a
// batch that one of a later epoch has replaced.
bool Loader::HasWrongEpoch(const BatchHeader& header, const Scan& scan) const {
  if (!config_.opens_damaged || scan.scanned.size() >= scan.old.size()) return false;
  const BindEntry& entry = scan.old[scan.scanned.size()];
  // A binding with a wrong bit still tells the epoch. Another one is as close once in 10^8 times.
  const auto is_bound_with = [&](LeaderEpoch epoch) {
    const uint32_t binding = BindingOf(identity_.partition, header.base_offset, epoch, header.crc);
    return std::popcount(entry.binding ^ binding) <= 1;
  };
  if (entry.leader_epoch == header.leader_epoch || is_bound_with(header.leader_epoch)) return false;
  const bool is_plausible = entry.base_offset == header.base_offset &&
                            entry.synced_end >= Offset(0) && entry.synced_end <= entry.base_offset;
  return is_bound_with(entry.leader_epoch) ||
         (is_plausible && entry.leader_epoch > header.leader_epoch);
}

// Whatever follows in this file is no part of the log. Only compaction merges segments.
bool Loader::HasReachedNext(size_t index) const {
  return config_.opens_damaged && state_.segments[index].files->name.generation == 0 &&
         index + 1 < state_.segments.size() && state_.segments[index + 1].base == state_.end;
}

// As far as they are valid.
absl::Status Loader::ScanBatches(Scan& scan) {
  Segment& segment = state_.segments[scan.index];
  BatchScanner scanner(segment.files->log, segment.bytes, scan.size, BatchScanner::Check::kCrc);
  Rewriter rewriter(segment.files->log, segment.bytes);
  while (!HasReachedNext(scan.index)) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto step, scanner.Next());
    if (step != BatchScanner::Step::kBatch) break;
    const BatchHeader& header = scanner.header();
    if (header.base_offset != state_.end || header.leader_epoch < state_.epochs.last_epoch() ||
        HasWrongEpoch(header, scan)) {
      break;
    }
    const size_t ordinal = scan.scanned.size();
    if (config_.opens_damaged &&
        header.leader_epoch > std::max(state_.epochs.last_epoch(), LeaderEpoch(0)) &&
        (ordinal >= scan.old.size() ||
         !BindEntryMatches(scan.old[ordinal], identity_.partition, header))) {
      CATAMARAN_ASSIGN_OR_RETURN(
          const bool is_damaged,
          IsOutvoted(header, segment.files->log, segment.bytes + header.size_bytes(), scan.size));
      if (is_damaged) break;
    }
    // Reads must find the batch behind a hole, and the next scan must know that it is one.
    const bool follows_hole = std::exchange(follows_hole_, false);
    const Offset synced = follows_hole && !might_have_ended_ ? state_.end : state_.recovery_end;
    scan.scanned.push_back(MakeBindEntry(identity_.partition, header, synced));
    ApplyBatch(header, now_, follows_hole ? 1 : config_.index_interval_bytes, &segment,
               &state_.epochs);
    const TransactionStep transaction =
        ReplayProducerBatch(header, now_, &state_.producers, scanner.bytes());
    state_.transactions.Apply(transaction, header, &segment);
    NoteArrival(header, config_, now_, &segment);
    state_.end = segment.end;
    state_.cleaned.Note(header);
    state_.recovered_bytes += static_cast<int64_t>(header.size_bytes());
    CATAMARAN_RETURN_IF_ERROR(rewriter.Add(scanner.bytes()));
  }
  return rewriter.Flush();
}

absl::StatusOr<std::optional<TailDamage>> Loader::FindDamage(const Scan& scan) {
  const Segment& segment = state_.segments[scan.index];
  std::vector<TailSegment> tail;
  tail.push_back({segment.files.get(), scan.size, scan.old});
  for (size_t i = scan.index + 1; i < state_.segments.size(); ++i) {
    SegmentFiles& files = *state_.segments[i].files;
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<BindEntry> bind, ReadBindFrom(files, 0));
    tail.push_back({&files, FileSize(files.name, kLogSuffix), std::move(bind)});
  }
  return FindTailDamage(identity_.partition, tail, segment.bytes, state_.end,
                        state_.end < synced_before_);
}

// nullopt: the log can't go on behind this damage.
std::optional<LogHole> Loader::HoleOf(const TailDamage& damage, const Scan& scan) const {
  if (!config_.opens_damaged || (damage.might_be_end && !config_.keeps_behind_gaps) ||
      damage.next.end == Offset(0) || damage.next.epoch < state_.epochs.last_epoch() ||
      state_.holes.size() >= kLogHolesMax) {
    return std::nullopt;
  }
  const bool ends_segment = !damage.position.has_value();
  const Offset to = ends_segment ? state_.segments[scan.index + 1].base : damage.next.end - 1;
  if (to <= state_.end) return std::nullopt;
  return LogHole{.from = state_.end,
                 .to = to,
                 .next = damage.next,
                 .ends_segment = ends_segment,
                 .might_be_end = damage.might_be_end || might_have_ended_};
}

// The hole keeps the bind entries that it has, so that the later ones stay in their places.
absl::Status Loader::AddHole(const TailDamage& damage, Scan& scan) {
  const std::optional<LogHole> found = HoleOf(damage, scan);
  if (!found.has_value()) {
    const Segment& segment = state_.segments[scan.index];
    return Damage(Cat("the batch at offset ", state_.end.value(), ", byte ", segment.bytes,
                      " of segment ", segment.base.value(),
                      ", is damaged, but valid batches follow it."));
  }
  LogHole hole = *found;
  might_have_ended_ = hole.might_be_end;
  if (might_have_ended_) CATAMARAN_RETURN_IF_ERROR(NoteCut());
  CATAMARAN_RETURN_IF_ERROR(PinLogStart());
  if (hole.from < state_.log_start) ForgetProducers();
  if (hole.ends_segment && hole.from < state_.log_start) {  // only its rest has to be filled
    before_gap_ = scan.index + 1;
    state_.end = std::min(state_.log_start, hole.to);
    if (state_.end == hole.to) return absl::OkStatus();
    // The segment goes, and its bind entries are all that tells the epochs of its rest.
    const std::string name = SegmentFileName(state_.end, kBindSuffix);
    const std::string entries = BindEntriesWithin(scan.old, state_.end, hole.to);
    files_[name] = entries.size();
    CATAMARAN_RETURN_IF_ERROR(WriteFileAtomically(fs_, Path(name), entries));
    return AddMissingSegment(scan.index + 1, state_.end);
  }
  if (scan.size == state_.segments[scan.index].bytes) {
    const bool is_empty = scan.size == 0;
    CATAMARAN_RETURN_IF_ERROR(AddMissingSegment(scan.index + (is_empty ? 0 : 1), hole.from));
    if (!is_empty) return absl::OkStatus();  // its scan finds the hole
    state_.segments[scan.index].files->log.CloseWhenIdle();
    scan.size = kBatchHeaderBytes;
  }
  Segment& segment = state_.segments[scan.index];
  hole.position = segment.bytes;
  hole.ordinal = segment.batches;
  hole.bytes = damage.position.value_or(scan.size) - segment.bytes;
  const size_t first = scan.scanned.size();
  size_t last = first;
  for (size_t i = first; i < scan.old.size() && scan.old[i].base_offset < hole.to; ++i) last = i;
  for (size_t i = first; i <= last; ++i) {
    const BindEntry entry = i < scan.old.size() ? scan.old[i] : BindEntry();
    scan.scanned.push_back(entry);
    // Otherwise, a replica with a batch of an earlier epoch here would seem to agree.
    const bool is_within = entry.base_offset >= hole.from && entry.base_offset < hole.to;
    const bool is_blank = entry.binding == 0 && entry.leader_epoch <= LeaderEpoch(0);
    if (is_within && !is_blank && entry.leader_epoch <= hole.next.epoch) {
      state_.epochs.Assign(entry.leader_epoch, entry.base_offset);
      if (entry.binding != 0) hole.bound_before = entry.base_offset + 1;
    }
  }
  segment.batches += last - first + 1;
  segment.bytes += hole.bytes;
  segment.end = state_.end = hole.to;
  follows_hole_ = true;
  if (hole.to > state_.log_start) state_.holes.push_back(hole);
  return absl::OkStatus();
}

// Returns true if the segment was truncated here and nothing follows.
absl::StatusOr<bool> Loader::ScanSegment(size_t index) {
  const std::shared_ptr<SegmentFiles> files = state_.segments[index].files;
  Scan scan{index, FileSize(files->name, kLogSuffix), state_.segments[index].batches};
  CATAMARAN_ASSIGN_OR_RETURN(scan.old, ReadBindFrom(*files, scan.from_ordinal));
  bool cut = false;
  for (bool goes_on = true; std::exchange(goes_on, false);) {
    CATAMARAN_RETURN_IF_ERROR(ScanBatches(scan));
    CATAMARAN_RETURN_IF_ERROR(RemoveReplacedAfter(index));
    const uint64_t bytes = state_.segments[index].bytes;
    const bool last = index + 1 == state_.segments.size();
    const Offset next = last ? state_.end : state_.segments[index + 1].base;
    CATAMARAN_ASSIGN_OR_RETURN(const bool zeroes, IsZeroToEnd(files->log, bytes, scan.size));
    if (zeroes && next > state_.end && next <= state_.log_start) {
      // A crash brought back this deleted segment, but not the next one.
      ForgetProducers();
      state_.end = next;
      before_gap_ = index + 1;
    } else if ((zeroes && next == state_.end) || HasReachedNext(index)) {
      // The file was extended before its data was written, or has lost it. A part of a bind
      // entry counts, too: if it came back, it would refute the same batch of a later epoch.
      const uint64_t bound = (scan.from_ordinal + scan.scanned.size()) * kBindEntryBytes;
      const bool had_more = scan.size > bytes || FileSize(files->name, kBindSuffix) > bound;
      if (last && had_more) CATAMARAN_RETURN_IF_ERROR(NoteCut());
      if (scan.size > bytes) CATAMARAN_RETURN_IF_ERROR(files->log.Truncate(bytes));
    } else {
      CATAMARAN_ASSIGN_OR_RETURN(const std::optional<TailDamage> damage, FindDamage(scan));
      cut = !damage.has_value() || (ends_there_ && state_.end >= synced_before_) ||
            ((damage->might_be_end || might_have_ended_) && !HoleOf(*damage, scan).has_value());
      CATAMARAN_RETURN_IF_ERROR(cut ? CutAt(index, bytes) : AddHole(*damage, scan));
      goes_on = !cut && damage->position.has_value();
    }
  }
  CATAMARAN_RETURN_IF_ERROR(
      RepairBind(state_.segments[index], scan.from_ordinal, scan.scanned, std::move(scan.old)));
  // No entry of a removed batch must come back, and the proof of a hole must last.
  const bool has_bind =
      state_.segments[index].batches > 0 || Has(SegmentFileName(files->name, kBindSuffix));
  if (config_.opens_damaged && has_bind && (state_.is_cut || !state_.holes.empty())) {
    CATAMARAN_RETURN_IF_ERROR(files->bind.SyncData());
  }
  return cut;
}

// A bind file behind the log's end has outlived its segment.
absl::Status Loader::NoteLostSegments() {
  if (!config_.opens_damaged) return absl::OkStatus();
  std::vector<SegmentName> lost;
  for (const auto& [file, size] : files_) {
    const std::optional<SegmentName> name = ParseSegmentFileName(file, kBindSuffix);
    if (name.has_value() && name->base >= state_.end && size > 0) lost.push_back(*name);
  }
  if (lost.empty()) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(NoteCut());
  for (const SegmentName& name : lost) CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(name));
  return fs_.SyncDirectory(identity_.directory);
}

// Removes later segments first, so that a crash in between leaves no additional gap.
absl::Status Loader::CutAt(size_t index, uint64_t position) {
  CATAMARAN_RETURN_IF_ERROR(NoteCut());
  bool removed = false;
  for (size_t i = state_.segments.size(); i-- > index + 1;) {
    const SegmentName& name = state_.segments[i].files->name;
    state_.truncated_bytes += static_cast<int64_t>(FileSize(name, kLogSuffix));
    CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(name));
    state_.segments.pop_back();
    removed = true;
  }
  if (removed) CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
  Segment& segment = state_.segments[index];
  state_.truncated_bytes += static_cast<int64_t>(FileSize(segment.files->name, kLogSuffix)) -
                            static_cast<int64_t>(position);
  return segment.files->log.Truncate(position);
}

// Whether the log ends in this segment, and its scan has found nothing to cut or to mend.
bool Loader::IsPlainEnd(size_t index) const {
  const Segment& segment = state_.segments[index];
  return index + 1 == state_.segments.size() && !state_.is_cut && state_.holes.empty() &&
         before_gap_ == 0 && state_.end >= state_.log_start && segment.batches > 0 &&
         segment.bytes == FileSize(segment.files->name, kLogSuffix);
}

absl::Status Loader::ScanTail(size_t first) {
  for (size_t i = first; i < state_.segments.size(); ++i) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool cut, ScanSegment(i));
    if (between_syncs_ && IsPlainEnd(i)) break;
    // Also makes the truncation durable: removed data must not come back below later appends.
    CATAMARAN_RETURN_IF_ERROR(state_.segments[i].files->log.SyncData());
    if (cut) break;
  }
  if (config_.opens_damaged && !state_.segments.empty() && state_.end < state_.log_start) {
    CATAMARAN_RETURN_IF_ERROR(NoteCut());  // what is left was deleted
    before_gap_ = state_.segments.size();
    ForgetProducers();
  }
  CATAMARAN_RETURN_IF_ERROR(DropBeforeGap());
  // An empty segment that a crash left is created again when it's needed.
  if (!state_.segments.empty() && state_.segments.back().batches == 0) {
    CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(state_.segments.back().files->name));
    state_.segments.pop_back();
    CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
  }
  return absl::OkStatus();
}

absl::Status Loader::DropBeforeGap() {
  if (before_gap_ == 0) return absl::OkStatus();
  const auto gap = state_.segments.begin() + static_cast<ptrdiff_t>(before_gap_);
  for (auto it = state_.segments.begin(); it != gap; ++it) {
    CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(it->files->name));
  }
  state_.segments.erase(state_.segments.begin(), gap);
  return fs_.SyncDirectory(identity_.directory);
}

}  // namespace catamaran::storage
