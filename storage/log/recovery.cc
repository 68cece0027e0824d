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
#include "storage/log/salvage.h"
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
  Loader(FileSystem& fs, const LogIdentity& identity, const LogConfig& config, TimestampMs now,
         Offset synced_before)
      : fs_(fs), identity_(identity), config_(config), now_(now), synced_before_(synced_before) {}

  absl::StatusOr<LogState> Load();

 private:
  // The scan of one segment.
  struct Scan {
    size_t index = 0;  // in state_.segments
    uint64_t size = 0;
    uint64_t from_ordinal = 0;
    std::vector<BindEntry> old;  // of its bind file, from there on
    std::vector<BindEntry> scanned = {};
  };

  absl::Status ListDirectory();
  absl::Status CheckTopicId();
  absl::Status ReadLogStart();
  absl::StatusOr<std::optional<LogCheckpoint>> ReadCheckpoint(std::string_view name);
  absl::Status RemoveCheckpoint(std::string_view name);
  absl::Status CompleteLogStart(const std::optional<LogCheckpoint>& checkpoint);
  absl::StatusOr<std::optional<LogCheckpoint>> FindCheckpoint();
  absl::Status AdoptCheckpoint(LogCheckpoint checkpoint);
  absl::Status AdoptDamage(const Segment& segment);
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
  absl::Status ScanBatches(Scan& scan);
  bool HasRottenEpoch(const BatchHeader& header, const Scan& scan) const;
  absl::StatusOr<std::optional<TailDamage>> FindDamage(const Scan& scan);
  absl::Status AddHole(const TailDamage& damage, Scan& scan);
  absl::Status AddMissingSegment(size_t index, Offset base);
  absl::Status NoteCut();
  absl::Status NoteLostSegments();
  absl::Status CutAt(size_t index, uint64_t position);
  absl::Status RemoveSegmentFiles(const SegmentName& segment);
  absl::Status RepairBind(Segment& segment, uint64_t from_ordinal,
                          const std::vector<BindEntry>& scanned, std::vector<BindEntry> old);
  absl::Status WriteBind(Segment& segment, uint64_t from_ordinal, std::string_view bytes);
  absl::StatusOr<bool> RemoveIndexes();
  absl::StatusOr<std::vector<BindEntry>> ReadBindFrom(SegmentFiles& files, uint64_t ordinal);
  absl::Status Damage(std::string_view what) const;

  uint64_t FileSize(const SegmentName& segment, std::string_view suffix) const {
    return listed_.SizeOf(segment, suffix);
  }
  uint64_t FileSizeOf(std::string_view name) const { return files_.at(std::string(name)); }
  bool Has(std::string_view name) const { return listed_.Has(name); }
  std::string Path(std::string_view name) const { return Cat(identity_.directory, "/", name); }

  FileSystem& fs_;
  const LogIdentity& identity_;
  const LogConfig& config_;
  const TimestampMs now_;
  Offset synced_before_;
  LogFiles listed_;
  std::map<std::string, uint64_t>& files_ = listed_.sizes;
  std::vector<SegmentName>& names_ = listed_.segments;
  bool knows_log_start_ = false;         // from its file
  bool follows_hole_ = false;            // the next batch of the scan does
  std::vector<std::string> unfinished_;  // from an interrupted compaction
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
  if (!Has(kTopicIdFile) && names_.empty()) return absl::OkStatus();
  const auto file = ReadWholeFile(fs_, Path(kTopicIdFile), kSmallFileBytesMax);
  if (!absl::IsNotFound(file.status())) CATAMARAN_RETURN_IF_ERROR(file.status());
  absl::StatusOr<TopicPartitionId> found = DecodeTopicId(file.value_or(""));
  if (!found.ok() && config_.opens_damaged) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_ours, HasBoundBatch(fs_, identity_, listed_));
    if (is_ours) {
      CATAMARAN_RETURN_IF_ERROR(
          WriteFileAtomically(fs_, Path(kTopicIdFile), EncodeTopicId(identity_.partition)));
      found = identity_.partition;
    }
  }
  if (!found.ok()) {
    return Damage(file.ok() ? "its topic-id file can't be read."
                            : "it has segments, but no topic-id file.");
  }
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
  if (!Has(kLogStartFile)) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const std::string file,
                             ReadWholeFile(fs_, Path(kLogStartFile), kSmallFileBytesMax));
  const auto log_start = DecodeLogStart(file);
  if (!log_start.ok() && config_.opens_damaged) return absl::OkStatus();
  if (!log_start.ok()) return Damage("its log-start file can't be read.");
  state_.log_start = *log_start;
  knows_log_start_ = true;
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
  CATAMARAN_RETURN_IF_ERROR(RemoveCheckpoint(name));
  return std::nullopt;
}

absl::Status Loader::RemoveCheckpoint(std::string_view name) {
  CATAMARAN_RETURN_IF_ERROR(fs_.Remove(Path(name)));
  files_.erase(std::string(name));
  return fs_.SyncDirectory(identity_.directory);
}

// Only a deletion moves the log start, never a missing segment. If `log-start` is lost or older,
// the checkpoint says how far deletions had come.
absl::Status Loader::CompleteLogStart(const std::optional<LogCheckpoint>& checkpoint) {
  Offset start = state_.log_start;
  if (checkpoint.has_value()) {
    const auto& rows = checkpoint->segments;
    const auto& epochs = checkpoint->epochs.entries();
    start = std::max(start, rows.empty() ? checkpoint->end : rows.front().base);
    if (!knows_log_start_ && !epochs.empty()) start = std::max(start, epochs.front().start_offset);
  }
  if (start == state_.log_start) return absl::OkStatus();
  state_.log_start = start;
  knows_log_start_ = true;
  return WriteFileAtomically(fs_, Path(kLogStartFile), EncodeLogStart(start));
}

absl::StatusOr<std::optional<LogCheckpoint>> Loader::FindCheckpoint() {
  for (std::string_view name : {kCleanCheckpointFile, kCheckpointFile}) {
    CATAMARAN_ASSIGN_OR_RETURN(std::optional<LogCheckpoint> found, ReadCheckpoint(name));
    if (!found.has_value()) continue;
    CATAMARAN_RETURN_IF_ERROR(CompleteLogStart(found));
    const bool is_clean = name == kCleanCheckpointFile;
    CheckpointFit fit = CheckpointFit::kFits;
    if (config_.opens_damaged) {
      CATAMARAN_ASSIGN_OR_RETURN(fit,
                                 FitCheckpoint(fs_, identity_, listed_, *found, state_.log_start,
                                               is_clean && IsUntouchedSince(*found)));
    }
    if (fit == CheckpointFit::kFits) {
      state_.clean_on_disk = is_clean;
      return found;
    }
    if (fit == CheckpointFit::kEndIsGone) CATAMARAN_RETURN_IF_ERROR(NoteCut());
    const Offset committed = found->high_watermark;
    state_.once_committed =
        std::max(state_.once_committed, {found->epochs.At(committed - 1), committed});
    synced_before_ = std::max(synced_before_, found->end);
    CATAMARAN_RETURN_IF_ERROR(RemoveCheckpoint(name));
  }
  return std::nullopt;
}

// Call it before the evidence is removed. On a full disk, the sign lasts only until the next start.
absl::Status Loader::NoteCut() {
  if (std::exchange(state_.is_cut, true) || !config_.opens_damaged) return absl::OkStatus();
  const absl::Status made = fs_.Open(Path(kCutFile), OpenMode::kCreate).status();
  if (ReasonOf(made) == Reason::kStorageFull) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(made);
  return fs_.SyncDirectory(identity_.directory);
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
  for (const Segment& segment : state_.segments) CATAMARAN_RETURN_IF_ERROR(AdoptDamage(segment));
  state_.producers = std::move(checkpoint.producers);
  state_.transactions = std::move(checkpoint.transactions);
  state_.cleaned = std::move(checkpoint.cleaned);
  state_.end = checkpoint.end;
  state_.recovery_end = checkpoint.end;
  state_.high_watermark = checkpoint.high_watermark;
  return absl::OkStatus();
}

// The checkpoint has all that these batches did to the log's state, so they are repaired in place.
absl::Status Loader::AdoptDamage(const Segment& segment) {
  const SegmentName& name = segment.files->name;
  const bool is_short = FileSize(name, kLogSuffix) < segment.bytes;
  const uint64_t bind_size = FileSize(name, kBindSuffix);
  const bool lacks_bindings = bind_size < segment.batches * kBindEntryBytes;
  if (!is_short && !lacks_bindings) return absl::OkStatus();
  if (!config_.opens_damaged) {
    const int64_t base = segment.base.value();
    if (!is_short) return Damage(Cat("the bind file of segment ", base, " is incomplete."));
    return Damage(
        Cat("segment ", base,
            Has(SegmentFileName(name, kLogSuffix)) ? " is shorter than before." : " is missing."));
  }
  if (segment.end > state_.log_start) {
    state_.Suspect(std::max(segment.base, state_.log_start), segment.end);
  }
  if (!lacks_bindings) return absl::OkStatus();
  files_[SegmentFileName(name, kBindSuffix)] = segment.batches * kBindEntryBytes;
  return CompleteBindFile(identity_.partition, segment, bind_size, state_.epochs);
}

// A file in the place of missing batches. Its bytes are no batch, and don't look like lost sectors.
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
  return WriteFileAtomically(fs_, Path(name), std::string(kBatchHeaderBytes, '\xff'));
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
        CATAMARAN_RETURN_IF_ERROR(
            WriteFileAtomically(fs_, Path(kLogStartFile), EncodeLogStart(first)));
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

// The leader epoch is outside of the batch's checksum.
bool Loader::HasRottenEpoch(const BatchHeader& header, const Scan& scan) const {
  if (!config_.opens_damaged || scan.scanned.size() >= scan.old.size()) return false;
  const BindEntry& entry = scan.old[scan.scanned.size()];
  return entry.leader_epoch != header.leader_epoch &&
         entry.binding ==
             BindingOf(identity_.partition, header.base_offset, entry.leader_epoch, header.crc);
}

// As far as they are valid.
absl::Status Loader::ScanBatches(Scan& scan) {
  Segment& segment = state_.segments[scan.index];
  BatchScanner scanner(segment.files->log, segment.bytes, scan.size, BatchScanner::Check::kCrc);
  Rewriter rewriter(segment.files->log, segment.bytes);
  while (true) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto step, scanner.Next());
    if (step != BatchScanner::Step::kBatch) break;
    const BatchHeader& header = scanner.header();
    if (header.base_offset != state_.end || header.leader_epoch < state_.epochs.last_epoch() ||
        HasRottenEpoch(header, scan)) {
      break;
    }
    // Reads must find the batch behind a hole, and the next scan must know that it is one.
    const bool follows_hole = std::exchange(follows_hole_, false);
    scan.scanned.push_back(MakeBindEntry(identity_.partition, header,
                                         follows_hole ? state_.end : state_.recovery_end));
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

// The hole keeps the bind entries that it has, so that the later ones stay in their places.
absl::Status Loader::AddHole(const TailDamage& damage, Scan& scan) {
  const bool ends_segment = !damage.position.has_value();
  const bool is_known = damage.next.end > Offset(0);
  LogHole hole{.from = state_.end, .next = damage.next, .ends_segment = ends_segment};
  if (is_known) hole.to = ends_segment ? state_.segments[scan.index + 1].base : damage.next.end - 1;
  if (!config_.opens_damaged || hole.to <= hole.from || state_.holes.size() >= kLogHolesMax ||
      damage.next.epoch < state_.epochs.last_epoch()) {
    const Segment& segment = state_.segments[scan.index];
    return Damage(Cat("the batch at offset ", state_.end.value(), ", byte ", segment.bytes,
                      " of segment ", segment.base.value(),
                      ", is damaged, but valid batches follow it."));
  }
  if (hole.from < state_.log_start) ForgetProducers();
  if (ends_segment && hole.from < state_.log_start) {  // only its rest has to be filled
    before_gap_ = scan.index + 1;
    state_.end = std::min(state_.log_start, hole.to);
    return state_.end < hole.to ? AddMissingSegment(scan.index + 1, state_.end) : absl::OkStatus();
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
  hole.bytes = damage.position.value_or(scan.size) - segment.bytes;
  const size_t first = scan.scanned.size();
  size_t last = first;
  for (size_t i = first; i < scan.old.size() && scan.old[i].base_offset < hole.to; ++i) last = i;
  for (size_t i = first; i <= last; ++i) {
    scan.scanned.push_back(i < scan.old.size() ? scan.old[i] : BindEntry());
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
    } else if (zeroes && next == state_.end) {
      // The file was extended before its data was written, or has lost it.
      const bool had_more = scan.size > bytes || scan.old.size() > scan.scanned.size();
      if (last && had_more) CATAMARAN_RETURN_IF_ERROR(NoteCut());
      if (scan.size > bytes) CATAMARAN_RETURN_IF_ERROR(files->log.Truncate(bytes));
    } else {
      CATAMARAN_ASSIGN_OR_RETURN(const std::optional<TailDamage> damage, FindDamage(scan));
      cut = !damage.has_value();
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

absl::Status Loader::ScanTail(size_t first) {
  for (size_t i = first; i < state_.segments.size(); ++i) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool cut, ScanSegment(i));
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

absl::StatusOr<LogState> Loader::Load() {
  CATAMARAN_RETURN_IF_ERROR(ListDirectory());
  if (!exists_) return std::move(state_);
  CATAMARAN_RETURN_IF_ERROR(CheckTopicId());
  if (!state_.directory_ready) return std::move(state_);
  CATAMARAN_RETURN_IF_ERROR(ReadLogStart());
  CATAMARAN_RETURN_IF_ERROR(RemoveUnfinishedSegments());
  state_.is_cut = Has(kCutFile);
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<LogCheckpoint> checkpoint, FindCheckpoint());
  const bool clean = state_.clean_on_disk && IsUntouchedSince(*checkpoint);
  state_.end = state_.log_start;
  const Offset first =
      names_.empty() ? state_.log_start : std::min(names_.front().base, state_.log_start);
  state_.lacks_producers = !checkpoint.has_value() && first > Offset(0);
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
    CATAMARAN_RETURN_IF_ERROR(NoteLostSegments());
  }
  // All of it was deleted, or it began within a batch that wasn't written yet.
  if (state_.segments.empty()) state_.end = std::max(state_.end, state_.log_start);
  if (state_.end < state_.log_start) return Damage("it ends before its log start offset.");
  state_.epochs.TrimFront(state_.log_start);
  state_.cleaned.TrimBack(state_.end);
  if (!state_.holes.empty()) {
    state_.high_watermark = std::min(state_.high_watermark, state_.holes.front().from);
  }
  state_.high_watermark = std::clamp(state_.high_watermark, state_.log_start, state_.end);
  state_.transactions.SetHighWatermark(state_.high_watermark);
  state_.DropOldTransactions();
  state_.synced_end = state_.end;
  return std::move(state_);
}

}  // namespace

absl::StatusOr<LogState> LoadLog(FileSystem& fs, const LogIdentity& identity,
                                 const LogConfig& config, TimestampMs now, Offset synced_before) {
  return Loader(fs, identity, config, now, synced_before).Load();
}

}  // namespace catamaran::storage
