// Loader: whether a directory is this partition's, and whether its small files belong to its
// segments. Any of them can be lost, an older copy, or from a former topic of the same name.
#include <algorithm>

#include "base/error.h"
#include "storage/log/generation.h"
#include "storage/log/loader.h"
#include "storage/salt.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

bool DiffersInOneByte(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  const auto [in_a, in_b] = std::mismatch(a.begin(), a.end(), b.begin());
  return in_a != a.end() && std::equal(in_a + 1, a.end(), in_b + 1);
}

absl::Status OfAnotherTopic(const LogIdentity& identity, const TopicPartitionId& found) {
  return MakeError(Reason::kTopicIdMismatch,
                   Cat("The directory ", identity.directory, " belongs to topic id ",
                       found.topic.uuid.ToString(), ", partition ", found.partition.value(),
                       ". It might be left over from a deleted topic. Move it out of the data "
                       "directory, or correct the topic's id."),
                   {{"directory", identity.directory},
                    {"found_topic_id", found.topic.uuid.ToString()},
                    {"expected_topic_id", identity.partition.topic.uuid.ToString()}});
}

}  // namespace

// ---- the history ----

absl::Status Loader::ReadHistory() {
  if (config_.is_aside) state_.key.salt = ReadSalt(fs_).value_or(0);
  const uint64_t size = std::min<uint64_t>(FileSizeOf(kHistoryFile), kFramedFileBytesMax);
  if (size == 0) return absl::OkStatus();
  PooledFile file(fs_, Path(kHistoryFile));
  FileWindow window(file, size, size, kReadTriesBeforeChange);
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window.At(0, size));
  absl::StatusOr<LogHistory> found = DecodeHistory(bytes, &state_.history.end);
  if (!found.ok() || found->key.partition != identity_.partition) return absl::OkStatus();
  if (IsOwnSalt(found->key.salt)) history_ = *std::move(found);
  return absl::OkStatus();
}

// A log has another salt than its data directory if it was moved here. But if the directory's salt
// proves a batch, only the file with that other salt is from another replica or a former disk.
bool Loader::IsOwnSalt(uint32_t salt) const {
  if (salt == state_.key.salt) return true;
  return !state_.key.seals() && !EndsSealed();
}

// Whether the salt that the log has so far proves one of its last batches.
bool Loader::EndsSealed() const {
  if (names_.empty()) return false;
  const SegmentView last = ViewOf(names_.back());
  // The first batch can be plain, and the last one torn.
  const uint64_t near_end = last.bytes - std::min<uint64_t>(last.bytes, 2 * kScanWindowBytes);
  for (SegmentCursor cursor(last, {names_.back().base, near_end});;) {
    const auto step = cursor.Next().value_or(SegmentCursor::Step::kEnd);
    if (step == SegmentCursor::Step::kEnd) return false;
    if (step == SegmentCursor::Step::kBatch && cursor.proof() == SegmentCursor::Proof::kSeal)
      return true;
  }
}

// Then nothing says up to where its plain files count. It reads batches, so ask only in doubt.
bool Loader::HasLostHistory() const {
  return config_.seals && !history_.has_value() && (state_.key.seals() || EndsSealed());
}

// Unless the file says just what the log now has, the next append replaces it.
absl::Status Loader::FinishHistory() {
  LogKey& key = state_.key;
  if (key.seals()) key.sealed_from = std::min(key.sealed_from, state_.end);
  HistoryState& stored = state_.history;
  stored.plain_start = state_.log_start;
  stored.latest_epoch = state_.epochs.last_epoch();
  if (!history_.has_value()) {
    // Otherwise only the checkpoint has this salt, and a truncation can remove that.
    if (key.seals() && key.salt != config_.salt) {
      const std::string file = EncodeHistory({key, stored.plain_start}, &stored.end);
      WriteFileAtomically(fs_, Path(kHistoryFile), file).IgnoreError();  // it opens on a full disk
    }
    return absl::OkStatus();
  }
  stored.plain_start = history_->plain_start;
  stored.latest_epoch = std::max(stored.latest_epoch, history_->latest_epoch);
  history_->epochs.TrimFront(state_.log_start);
  const std::vector<EpochStart>& epochs = history_->epochs.entries();
  stored.is_current = epochs == state_.epochs.entries() &&
                      key.sealed_from == history_->key.sealed_from &&
                      stored.end.position == FileSizeOf(kHistoryFile);
  // Its last epoch must be as durable as the batches are by now.
  const Offset durable = std::max(state_.recovery_end, options_.durable_before);
  if (options_.between_syncs || stored.end.appended == 0 || epochs.empty() ||
      epochs.back().start_offset < durable) {
    return absl::OkStatus();
  }
  return PooledFile(fs_, Path(kHistoryFile)).SyncData();
}

// ---- the directory ----

absl::Status Loader::CheckTopicId() {
  const bool was_used = Has(kLogStartFile) || Has(kCheckpointFile) || Has(kCleanCheckpointFile);
  if (!Has(kTopicIdFile) && names_.empty() && !(was_used && config_.opens_damaged)) {
    return absl::OkStatus();
  }
  const auto file = ReadSmallFile(kTopicIdFile);
  CATAMARAN_RETURN_IF_ERROR(IfThere(file.status()));
  const std::string own = EncodeTopicId(identity_.partition);
  state_.directory_ready = file.ok() && *file == own;
  if (state_.directory_ready) return absl::OkStatus();

  const absl::StatusOr<TopicPartitionId> other = DecodeTopicId(file.value_or(""));
  bool is_own = history_.has_value();
  if (!is_own && config_.opens_damaged) {
    CATAMARAN_ASSIGN_OR_RETURN(is_own, DoRemainsNamePartition());
  }
  if (!other.ok() && config_.opens_damaged) {
    is_own |= options_.synced_before > Offset(0) || DiffersInOneByte(file.value_or(""), own);
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_blank, AreAllBlank());
    // It has no batch to lose. But a log whose records were all deleted has its start.
    if (is_blank && !(was_used && is_own)) {
      state_.is_cut = true;
      return RemoveLogDirectory(fs_, identity_.directory);
    }
  }
  if (!is_own && config_.opens_damaged) {  // a deleted topic's log isn't worth reading whole
    CATAMARAN_ASSIGN_OR_RETURN(is_own, HasProvenBatch(other.ok() ? kScanWindowBytes : UINT64_MAX));
  }
  state_.directory_ready = is_own;
  if (is_own) return WriteFileAtomically(fs_, Path(kTopicIdFile), own);
  if (other.ok()) return OfAnotherTopic(identity_, *other);
  return Damage(file.ok() ? "its topic-id file can't be read."
                          : "it has segments, but no topic-id file.");
}

// Both files begin with the partition. A topic's id is random, so it needs no checksum as a proof.
absl::StatusOr<bool> Loader::DoRemainsNamePartition() const {
  const std::string own = EncodeTopicId(identity_.partition);
  const std::string_view id = *DecodeFrame(FileKind::kTopicId, own);
  for (std::string_view name : {kTopicIdFile, kHistoryFile}) {
    if (!Has(name)) continue;
    PooledFile file(fs_, Path(name));
    FileWindow window(file, FileSizeOf(name), own.size(), kReadTriesBeforeChange);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view there,
                               window.At(kFrameHeaderBytes, id.size()));
    if (there == id) return true;
  }
  return false;
}

// Whether each segment has only zeros, or less than a batch's header.
absl::StatusOr<bool> Loader::AreAllBlank() const {
  for (const SegmentName& name : names_) {
    const SegmentView segment = ViewOf(name);
    if (segment.bytes < kBatchHeaderBytes) continue;
    FileWindow window(segment.files->log, segment.bytes);
    for (uint64_t at = 0; at < segment.bytes; at += kScanWindowBytes) {
      CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window.At(at, kScanWindowBytes));
      if (bytes.find_first_not_of('\0') != bytes.npos || !window.read_error().ok()) return false;
    }
  }
  return true;
}

// Whether a batch within `reach` bytes of a segment's beginning proves to be this partition's.
absl::StatusOr<bool> Loader::HasProvenBatch(uint64_t reach) const {
  using Step = SegmentCursor::Step;
  for (const SegmentName& name : names_) {
    const SegmentView segment = ViewOf(name);
    // A bind entry needs only the header, whose batch can be cut.
    FileWindow window(segment.files->log, kBatchHeaderBytes);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head, window.At(0, kBatchHeaderBytes));
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry entry, BindReader(segment.files->bind).At(0));
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(head);
    if (header.ok() && BindEntryMatches(entry, identity_.partition, *header)) return true;

    SegmentCursor cursor(segment, segment.Begin());
    for (Step last = Step::kBatch; last != Step::kEnd && cursor.place().position <= reach;) {
      CATAMARAN_ASSIGN_OR_RETURN(const Step step, cursor.Next(reach));
      if (step == Step::kDamage && last == Step::kDamage) break;
      last = step;
      if (step == Step::kBatch &&
          (cursor.proof() == SegmentCursor::Proof::kSeal ||
           BindEntryMatches(cursor.entry(), identity_.partition, cursor.header()))) {
        return true;
      }
    }
  }
  return false;
}

// ---- a checkpoint ----

// A plain one doesn't say whose it is, but must be from before the log began to seal.
bool Loader::MightBeOwn(const LogCheckpoint& checkpoint) const {
  if (checkpoint.key.seals()) return IsOwnSalt(checkpoint.key.salt);
  const auto& epochs = checkpoint.epochs.entries();
  const Offset start = epochs.empty() ? checkpoint.end : epochs.front().start_offset;
  if (!history_.has_value()) {
    const auto& rows = checkpoint.segments;
    const bool is_bound = !rows.empty() && FileSize(rows.back().name(), kBindSuffix) >=
                                               rows.back().batches * kBindEntryBytes;
    return (is_bound && start <= state_.log_start) || !HasLostHistory();
  }
  return checkpoint.end <= history_->key.sealed_from && start <= history_->plain_start;
}

// `is_untouched`: the log's size is as after a clean stop, so no file is read.
absl::StatusOr<Loader::CheckpointFit> Loader::FitOf(const LogCheckpoint& checkpoint,
                                                    bool is_untouched) const {
  if (checkpoint.segments.empty()) return CheckpointFit::kFits;
  int32_t listed_generation = 0;
  for (const CheckpointSegment& row : checkpoint.segments) {
    if (!IsAppended(row.name())) listed_generation = std::max(listed_generation, row.generation);
  }
  const bool was_compacted_since =
      std::any_of(names_.begin(), names_.end(), [&](const SegmentName& name) {
        return !IsAppended(name) && name.generation > listed_generation;
      });
  const CheckpointSegment& last = checkpoint.segments.back();
  if (checkpoint.end <= state_.log_start) {
    const bool is_older = Has(SegmentFileName(last.name(), kLogSuffix)) &&
                          FileSize(last.name(), kLogSuffix) < last.bytes;
    return was_compacted_since || is_older ? CheckpointFit::kOfOtherFiles : CheckpointFit::kFits;
  }
  for (const CheckpointSegment& row : checkpoint.segments) {
    if (row.end <= state_.log_start) continue;
    const uint64_t size = FileSize(row.name(), kLogSuffix);
    if (&row == &last && size < row.bytes) return CheckpointFit::kEndIsGone;
    if ((size < row.bytes && was_compacted_since) || (size > row.bytes && &row != &last)) {
      return CheckpointFit::kOfOtherFiles;
    }
  }
  if (is_untouched || last.batches == 0) return CheckpointFit::kFits;
  CATAMARAN_ASSIGN_OR_RETURN(const bool differs, EndsOtherwise(checkpoint));
  return differs ? CheckpointFit::kOfOtherFiles : CheckpointFit::kFits;
}

// Whether its last batch might have been replaced. The history tells, or else the batch's bind
// entry, or else the batch itself. If none of them is left, nothing vouches for the checkpoint.
absl::StatusOr<bool> Loader::EndsOtherwise(const LogCheckpoint& checkpoint) const {
  const LeaderEpoch epoch = checkpoint.epochs.last_epoch();
  const CheckpointSegment& last = checkpoint.segments.back();
  if (history_.has_value() && epoch <= history_->latest_epoch) {
    return history_->epochs.At(checkpoint.end - 1) != epoch;
  }
  const SegmentView segment = ViewOf(last.name());
  if (!checkpoint.key.seals()) {
    BindReader bindings(segment.files->bind);
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry entry, bindings.At(last.batches - 1));
    if (!IsBlank(entry)) return entry.base_offset >= checkpoint.end || entry.leader_epoch != epoch;
  }
  SegmentCursor cursor(segment, checkpoint.last_index.FloorOffset(last.end, segment.Begin()));
  CATAMARAN_ASSIGN_OR_RETURN(const SegmentCursor::Step step, cursor.SeekTo(last.end - 1));
  return step != SegmentCursor::Step::kBatch || cursor.header().leader_epoch != epoch;
}

}  // namespace catamaran::storage
