#include "storage/log/recovery.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "storage/log/retention.h"
#include "storage/log/tail_damage.h"
#include "storage/segment/batch_scanner.h"

namespace catamaran::storage {
namespace {

constexpr size_t kSmallFileBytesMax = 4096;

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

class Loader {
 public:
  Loader(FileSystem& fs, const LogIdentity& identity, const LogConfig& config, TimestampMs now)
      : fs_(fs), identity_(identity), config_(config), now_(now) {}

  absl::StatusOr<LogState> Load();

 private:
  absl::Status ListDirectory();
  absl::Status CheckTopicId();
  absl::Status ReadLogStart();
  absl::StatusOr<std::optional<LogCheckpoint>> ReadCheckpoint(std::string_view name);
  absl::Status AdoptCheckpoint(LogCheckpoint checkpoint);
  absl::Status RemoveUnfinishedSegments();
  absl::Status RemoveDeletedSegments(const LogCheckpoint& checkpoint);
  absl::Status RemoveOlderGenerations();
  absl::Status RemoveReplacedAfter(size_t index);
  absl::Status DropBeforeGap();
  bool IsUntouchedSince(const LogCheckpoint& checkpoint) const;
  // The producers' writes in between are unknown, so any sequence number can follow.
  void ForgetProducers() {
    state_.producers.clear();
    state_.transactions = TransactionState();
    state_.lacks_producers = true;
  }
  absl::Status AddTail();
  absl::Status ScanTail(size_t first);
  absl::StatusOr<bool> ScanSegment(size_t index);
  absl::Status CutAt(size_t index, uint64_t position);
  absl::Status RemoveSegmentFiles(const SegmentName& segment);
  absl::Status RepairBind(Segment& segment, uint64_t from_ordinal,
                          const std::vector<BindEntry>& scanned, std::vector<BindEntry> old);
  absl::Status WriteBind(Segment& segment, uint64_t from_ordinal, std::string_view bytes);
  absl::StatusOr<bool> RemoveIndexes();
  absl::StatusOr<std::vector<BindEntry>> ReadBindFrom(SegmentFiles& files, uint64_t ordinal);
  absl::Status Damage(std::string_view what) const;

  uint64_t FileSize(const SegmentName& segment, std::string_view suffix) const {
    auto it = files_.find(SegmentFileName(segment, suffix));
    return it == files_.end() ? 0 : it->second;
  }
  uint64_t FileSizeOf(std::string_view name) const { return files_.at(std::string(name)); }
  bool Has(std::string_view name) const { return files_.contains(std::string(name)); }
  std::string Path(std::string_view name) const { return Cat(identity_.directory, "/", name); }

  FileSystem& fs_;
  const LogIdentity& identity_;
  const LogConfig& config_;
  const TimestampMs now_;
  std::map<std::string, uint64_t> files_;  // name -> size
  std::vector<SegmentName> names_;         // of the existing log files, ascending
  std::vector<std::string> unfinished_;    // from an interrupted compaction
  bool exists_ = false;
  size_t before_gap_ = 0;  // number of segments before a gap below the log start
  bool names_synced_ = false;
  LogState state_;
};

absl::Status Loader::Damage(std::string_view what) const {
  return MakeError(Reason::kCorruptLog,
                   Cat("The log in ", identity_.directory, " is damaged: ", what,
                       " Nothing was changed. Copy the replica again from another broker, or "
                       "restore the directory."),
                   {{"directory", identity_.directory}});
}

absl::Status Loader::ListDirectory() {
  auto listing = fs_.List(identity_.directory);
  if (absl::IsNotFound(listing.status())) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(listing.status());
  exists_ = true;
  for (const FileInfo& info : *listing) {
    if (info.is_directory) continue;
    files_[info.name] = info.size;
    if (auto name = ParseSegmentFileName(info.name, kLogSuffix)) names_.push_back(*name);
    for (std::string_view suffix : {kLogSuffix, kBindSuffix}) {
      if (ParseSegmentFileName(info.name, Cat(suffix, kUnfinishedSuffix)).has_value()) {
        unfinished_.push_back(info.name);
      }
    }
  }
  std::sort(names_.begin(), names_.end());
  return absl::OkStatus();
}

absl::Status Loader::RemoveUnfinishedSegments() {
  for (const std::string& name : unfinished_) {
    const absl::Status removed = fs_.Remove(Path(name));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  }
  return absl::OkStatus();
}

absl::Status Loader::CheckTopicId() {
  if (!Has(kTopicIdFile)) {
    if (!names_.empty()) return Damage("it has segments, but no topic-id file.");
    return absl::OkStatus();
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string file,
                             ReadWholeFile(fs_, Path(kTopicIdFile), kSmallFileBytesMax));
  const auto found = DecodeTopicId(file);
  if (!found.ok()) return Damage("its topic-id file can't be read.");
  if (*found != identity_.partition) {
    return MakeError(
        Reason::kTopicIdMismatch,
        Cat("The directory ", identity_.directory, " belongs to topic id ",
            found->topic.uuid.ToString(), ", partition ", found->partition.value(),
            ". It might be left over from a deleted topic. Remove it, or correct the topic's id."),
        {{"directory", identity_.directory},
         {"found_topic_id", found->topic.uuid.ToString()},
         {"expected_topic_id", identity_.partition.topic.uuid.ToString()}});
  }
  state_.directory_ready = true;
  return absl::OkStatus();
}

absl::Status Loader::ReadLogStart() {
  if (!Has(kLogStartFile)) {
    if (!names_.empty()) state_.log_start = names_.front().base;
    return absl::OkStatus();
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string file,
                             ReadWholeFile(fs_, Path(kLogStartFile), kSmallFileBytesMax));
  const auto log_start = DecodeLogStart(file);
  if (!log_start.ok()) return Damage("its log-start file can't be read.");
  state_.log_start = *log_start;
  // The file might have been left by a process that died before it synced the name. Data that is
  // shown to readers or removed because of this file must not depend on a name that a power failure
  // can undo.
  return fs_.SyncDirectory(identity_.directory);
}

absl::StatusOr<std::optional<LogCheckpoint>> Loader::ReadCheckpoint(std::string_view name) {
  if (!Has(name)) return std::nullopt;
  auto file = ReadWholeFile(fs_, Path(name), kCheckpointBytesMax);
  // There is no file descriptor left: that's temporary.
  const bool is_large = FileSizeOf(name) > kCheckpointBytesMax;
  if (ReasonOf(file.status()) == Reason::kLimitExceeded && !is_large) return file.status();
  if (file.ok()) {
    if (auto checkpoint = DecodeLogCheckpoint(*file); checkpoint.ok()) {
      return *std::move(checkpoint);
    }
  }
  // A damaged checkpoint only makes the scan longer. It's removed before anything depends on that.
  // If it became readable again at the next start, it would name data that this start removes.
  CATAMARAN_RETURN_IF_ERROR(fs_.Remove(Path(name)));
  files_.erase(std::string(name));
  CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
  return std::nullopt;
}

bool Loader::IsUntouchedSince(const LogCheckpoint& checkpoint) const {
  if (names_.empty()) return checkpoint.segments.empty();
  if (checkpoint.segments.empty()) return false;
  const CheckpointSegment& last = checkpoint.segments.back();
  return names_.back() == last.name() && FileSize(last.name(), kLogSuffix) == last.bytes;
}

// Removes segments that were being deleted before the crash, or that the crash brought back. The
// checkpoint already includes their producers and epochs. These are the checkpoint's segments that
// end at or below the log start, and all segments up to its last one that it doesn't have. They
// include segments that compaction has replaced, or hadn't put in place yet.
absl::Status Loader::RemoveDeletedSegments(const LogCheckpoint& checkpoint) {
  if (checkpoint.segments.empty()) return absl::OkStatus();
  const CheckpointSegment& last = checkpoint.segments.back();
  std::vector<SegmentName> kept;
  for (const SegmentName& name : names_) {
    bool deleted = name.base <= last.base && name != last.name();
    for (const CheckpointSegment& row : checkpoint.segments) {
      if (row.name() == name && row.end > state_.log_start) deleted = false;
    }
    if (deleted) {
      CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(name));
    } else {
      kept.push_back(name);
    }
  }
  if (kept.size() == names_.size()) return absl::OkStatus();
  names_ = std::move(kept);
  return fs_.SyncDirectory(identity_.directory);
}

// Without a checkpoint: a segment with its final name is complete. So for each base offset, the
// newest generation is as good as the segments that it was made from, and records deletions at
// least as well.
absl::Status Loader::RemoveOlderGenerations() {
  std::vector<SegmentName> kept;
  for (const SegmentName& name : names_) {
    if (!kept.empty() && kept.back().base == name.base) {
      CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(kept.back()));
      kept.pop_back();
    }
    kept.push_back(name);
  }
  names_ = std::move(kept);
  return absl::OkStatus();
}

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

absl::Status Loader::AdoptCheckpoint(LogCheckpoint checkpoint) {
  CATAMARAN_RETURN_IF_ERROR(RemoveDeletedSegments(checkpoint));
  for (size_t i = 0; i < checkpoint.segments.size(); ++i) {
    const CheckpointSegment& row = checkpoint.segments[i];
    const bool last = i + 1 == checkpoint.segments.size();
    const bool there = std::binary_search(names_.begin(), names_.end(), row.name());
    if ((!last || !there) && row.end <= state_.log_start) {
      continue;  // deleted after the checkpoint
    }
    if (!there) return Damage(Cat("segment ", row.base.value(), " is missing."));
    if (FileSize(row.name(), kLogSuffix) < row.bytes) {
      return Damage(Cat("segment ", row.base.value(), " is shorter than before."));
    }
    if (FileSize(row.name(), kBindSuffix) < row.batches * kBindEntryBytes) {
      return Damage(Cat("the bind file of segment ", row.base.value(), " is incomplete."));
    }
    Segment segment;
    segment.base = row.base;
    segment.end = row.end;
    segment.bytes = row.bytes;
    segment.batches = row.batches;
    segment.max_timestamp = row.max_timestamp;
    segment.created = row.created;
    segment.appended = row.appended;
    segment.aborted_count = row.aborted_count;
    segment.finished = !last;
    segment.files = std::make_shared<SegmentFiles>(fs_, identity_.directory, row.name());
    state_.segments.push_back(std::move(segment));
  }
  if (!state_.segments.empty()) {
    state_.segments.back().index = std::move(checkpoint.last_index);
    state_.segments.back().aborted = std::move(checkpoint.last_aborted);
  }
  state_.epochs = std::move(checkpoint.epochs);
  state_.producers = std::move(checkpoint.producers);
  state_.transactions = std::move(checkpoint.transactions);
  state_.cleaned = std::move(checkpoint.cleaned);
  state_.end = checkpoint.end;
  state_.recovery_end = checkpoint.end;
  state_.high_watermark = checkpoint.high_watermark;
  return absl::OkStatus();
}

// Adds the segments that the checkpoint doesn't have.
absl::Status Loader::AddTail() {
  for (const SegmentName& name : names_) {
    const Offset base = name.base;
    if (!state_.segments.empty() && base <= state_.segments.back().base) continue;
    if (state_.segments.empty()) {
      if (base > state_.log_start) return Damage("its first segments are missing.");
      // The checkpoint is an older one, and the segments after it were deleted.
      if (base > state_.end) ForgetProducers();
      state_.end = base;
      state_.recovery_end = base;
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
      entry.synced_end = old[i].synced_end;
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

absl::Status Loader::RemoveSegmentFiles(const SegmentName& segment) {
  // The segment that replaced this one might have a name that a power failure would undo.
  if (!names_synced_) CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
  names_synced_ = true;
  for (std::string_view suffix : kSegmentSuffixes) {
    const std::string name = SegmentFileName(segment, suffix);
    if (!Has(name)) continue;
    absl::Status removed = fs_.Remove(Path(name));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
    files_.erase(name);
  }
  return absl::OkStatus();
}

// Returns true if the segment was truncated here and nothing follows.
absl::StatusOr<bool> Loader::ScanSegment(size_t index) {
  Segment& segment = state_.segments[index];
  const uint64_t size = FileSize(segment.files->name, kLogSuffix);
  const uint64_t from_ordinal = segment.batches;
  CATAMARAN_ASSIGN_OR_RETURN(std::vector<BindEntry> old,
                             ReadBindFrom(*segment.files, from_ordinal));
  std::vector<BindEntry> scanned;
  BatchScanner scanner(segment.files->log, segment.bytes, size, BatchScanner::Check::kCrc);
  Rewriter rewriter(segment.files->log, segment.bytes);
  while (true) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto step, scanner.Next());
    if (step != BatchScanner::Step::kBatch) break;
    const BatchHeader& header = scanner.header();
    if (header.base_offset != state_.end || header.leader_epoch < state_.epochs.last_epoch()) {
      break;
    }
    scanned.push_back(MakeBindEntry(identity_.partition, header, state_.recovery_end));
    ApplyBatch(header, now_, config_.index_interval_bytes, &segment, &state_.epochs);
    const TransactionStep transaction =
        ReplayProducerBatch(header, now_, &state_.producers, scanner.bytes());
    state_.transactions.Apply(transaction, header, &segment);
    NoteArrival(header, config_, now_, &segment);
    state_.end = segment.end;
    state_.cleaned.Note(header);
    state_.recovered_bytes += static_cast<int64_t>(header.size_bytes());
    CATAMARAN_RETURN_IF_ERROR(rewriter.Add(scanner.bytes()));
  }
  CATAMARAN_RETURN_IF_ERROR(rewriter.Flush());
  CATAMARAN_RETURN_IF_ERROR(RemoveReplacedAfter(index));
  const bool last = index + 1 == state_.segments.size();
  CATAMARAN_ASSIGN_OR_RETURN(const bool zeroes,
                             IsZeroToEnd(segment.files->log, segment.bytes, size));
  bool cut = false;
  const bool deleted_gap = zeroes && !last && state_.segments[index + 1].base > state_.end &&
                           state_.segments[index + 1].base <= state_.log_start;
  if (deleted_gap) {
    // A crash brought back this deleted segment, but not the next one.
    ForgetProducers();
    state_.end = state_.segments[index + 1].base;
    before_gap_ = index + 1;
  } else if (zeroes && (last || state_.segments[index + 1].base == state_.end)) {
    // The file was extended before its data was written.
    if (size > segment.bytes) {
      CATAMARAN_RETURN_IF_ERROR(segment.files->log.Truncate(segment.bytes));
    }
  } else {
    std::vector<TailSegment> tail;
    tail.push_back({segment.files.get(), size, old});
    for (size_t i = index + 1; i < state_.segments.size(); ++i) {
      SegmentFiles& files = *state_.segments[i].files;
      CATAMARAN_ASSIGN_OR_RETURN(std::vector<BindEntry> bind, ReadBindFrom(files, 0));
      tail.push_back({&files, FileSize(files.name, kLogSuffix), std::move(bind)});
    }
    CATAMARAN_ASSIGN_OR_RETURN(const bool damaged,
                               IsTailDamaged(identity_.partition, tail, segment.bytes, state_.end));
    if (damaged) {
      return Damage(Cat("the batch at offset ", state_.end.value(), ", byte ", segment.bytes,
                        " of segment ", segment.base.value(),
                        ", is damaged, but valid batches follow it."));
    }
    CATAMARAN_RETURN_IF_ERROR(CutAt(index, segment.bytes));
    cut = true;
  }
  CATAMARAN_RETURN_IF_ERROR(RepairBind(segment, from_ordinal, scanned, std::move(old)));
  return cut;
}

// Removes later segments first, so that a crash in between leaves no additional gap.
absl::Status Loader::CutAt(size_t index, uint64_t position) {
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

absl::Status Loader::ScanTail(size_t first) {
  for (size_t i = first; i < state_.segments.size(); ++i) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool cut, ScanSegment(i));
    // Also makes the truncation durable: removed data must not come back below later appends.
    CATAMARAN_RETURN_IF_ERROR(state_.segments[i].files->log.SyncData());
    if (cut) break;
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

absl::StatusOr<LogState> Loader::Load() {
  CATAMARAN_RETURN_IF_ERROR(ListDirectory());
  if (!exists_) return std::move(state_);
  CATAMARAN_RETURN_IF_ERROR(CheckTopicId());
  if (!state_.directory_ready) return std::move(state_);
  CATAMARAN_RETURN_IF_ERROR(ReadLogStart());
  CATAMARAN_RETURN_IF_ERROR(RemoveUnfinishedSegments());
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<LogCheckpoint> checkpoint,
                             ReadCheckpoint(kCleanCheckpointFile));
  state_.clean_on_disk = checkpoint.has_value();
  const bool clean = checkpoint.has_value() && IsUntouchedSince(*checkpoint);
  if (!checkpoint.has_value()) {
    CATAMARAN_ASSIGN_OR_RETURN(checkpoint, ReadCheckpoint(kCheckpointFile));
  }
  state_.end = state_.log_start;
  state_.lacks_producers = !checkpoint.has_value() &&
                           (names_.empty() ? state_.log_start : names_.front().base) > Offset(0);
  if (checkpoint.has_value()) {
    CATAMARAN_RETURN_IF_ERROR(AdoptCheckpoint(*std::move(checkpoint)));
  } else {
    CATAMARAN_RETURN_IF_ERROR(RemoveOlderGenerations());
  }
  if (!clean) {
    const size_t known = state_.segments.size();
    CATAMARAN_RETURN_IF_ERROR(AddTail());
    // The directory names that an unfinished append created.
    CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(ParentDirectory(identity_.directory)));
    CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
    CATAMARAN_RETURN_IF_ERROR(ScanTail(known == 0 ? 0 : known - 1));
  }
  // All of it was deleted, or it began within a batch that wasn't written yet.
  if (state_.segments.empty()) state_.end = std::max(state_.end, state_.log_start);
  if (state_.end < state_.log_start) return Damage("it ends before its log start offset.");
  state_.epochs.TrimFront(state_.log_start);
  state_.cleaned.TrimBack(state_.end);
  state_.high_watermark = std::clamp(state_.high_watermark, state_.log_start, state_.end);
  state_.transactions.SetHighWatermark(state_.high_watermark);
  state_.DropOldTransactions();
  state_.synced_end = state_.end;
  return std::move(state_);
}

}  // namespace

absl::StatusOr<LogState> LoadLog(FileSystem& fs, const LogIdentity& identity,
                                 const LogConfig& config, TimestampMs now) {
  return Loader(fs, identity, config, now).Load();
}

}  // namespace catamaran::storage
