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
  return !knows_salt_ && (names_.empty() || !EndsSealed(ViewOf(names_.back())));
}

// A broker converts all logs at its start, but a command can meet others. To recovery, their
// batches would be damage.
absl::Status Loader::CheckConverted() const {
  bool is_converted = !history_.has_value() || history_->is_converted();
  if (!history_.has_value() && !names_.empty()) {
    const SegmentView first = ViewOf(names_.front());
    FileWindow window(first.files->log, first.bytes, kDiskBlockBytes, kReadTriesBeforeChange);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head, window.At(0, kBatchHeaderBytes));
    if (const auto header = ParseBatchHeader(head); header.ok()) {  // it has Kafka's magic
      CATAMARAN_ASSIGN_OR_RETURN(const std::string_view batch, window.At(0, header->size_bytes()));
      is_converted = batch.size() < header->size_bytes() || !BatchCrcMatches(batch);
    }
  }
  for (const auto& [name, size] : files_)
    is_converted &= history_.has_value() || !name.ends_with(".bind");
  if (is_converted) return absl::OkStatus();
  return MakeError(Reason::kCorruptLog,
                   Cat("The log in ", identity_.directory,
                       " has an earlier version's format. The broker's next start converts it, and "
                       "'catamarand inspect-log' reads it."),
                   {{"directory", identity_.directory}});
}

// Unless the file says just what the log now has, the next append replaces it.
absl::Status Loader::FinishHistory() {
  LogKey& key = state_.key;
  key.sealed_from = std::min(key.sealed_from, state_.end);
  HistoryState& stored = state_.history;
  stored.latest_epoch = state_.epochs.last_epoch();
  if (!history_.has_value()) {
    // Otherwise only the checkpoint has this salt, and a truncation can remove that.
    if (key.salt != config_.salt) {
      const std::string file = EncodeHistory({key}, &stored.end);
      WriteFileAtomically(fs_, Path(kHistoryFile), file).IgnoreError();  // it opens on a full disk
    }
    return absl::OkStatus();
  }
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
  if (!Has(kTopicIdFile) && names_.empty() && !was_used) return absl::OkStatus();
  const auto file = ReadSmallFile(kTopicIdFile);
  CATAMARAN_RETURN_IF_ERROR(IfThere(file.status()));
  const std::string own = EncodeTopicId(identity_.partition);
  state_.directory_ready = file.ok() && *file == own;
  if (state_.directory_ready) return absl::OkStatus();

  const absl::StatusOr<TopicPartitionId> other = DecodeTopicId(file.value_or(""));
  bool is_own = history_.has_value();
  if (!is_own) {
    CATAMARAN_ASSIGN_OR_RETURN(is_own, DoRemainsNamePartition());
  }
  if (!other.ok()) {
    is_own |= options_.synced_before > Offset(0) || DiffersInOneByte(file.value_or(""), own);
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_blank, AreAllBlank());
    // It has no batch to lose. But a log whose records were all deleted has its start.
    if (is_blank && !(was_used && is_own)) {
      state_.is_cut = true;
      return RemoveLogDirectory(fs_, identity_.directory);
    }
  }
  if (!is_own) {  // a deleted topic's log isn't worth reading whole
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
    SegmentCursor cursor(segment, segment.Begin());
    for (Step last = Step::kBatch; last != Step::kEnd && cursor.place().position <= reach;) {
      CATAMARAN_ASSIGN_OR_RETURN(const Step step, cursor.Next(reach));
      if (step == Step::kDamage && last == Step::kDamage) break;
      if (step == Step::kBatch) return true;
      last = step;
    }
  }
  return false;
}

// ---- a checkpoint ----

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

// Whether its last batch might have been replaced. The history tells, or else the batch itself.
// If neither is left, nothing vouches for the checkpoint.
absl::StatusOr<bool> Loader::EndsOtherwise(const LogCheckpoint& checkpoint) const {
  const LeaderEpoch epoch = checkpoint.epochs.last_epoch();
  const CheckpointSegment& last = checkpoint.segments.back();
  if (history_.has_value() && epoch <= history_->latest_epoch) {
    return history_->epochs.At(checkpoint.end - 1) != epoch;
  }
  const SegmentView segment = ViewOf(last.name());
  SegmentCursor cursor(segment, checkpoint.last_index.FloorOffset(last.end, segment.Begin()));
  CATAMARAN_ASSIGN_OR_RETURN(const SegmentCursor::Step step, cursor.SeekTo(last.end - 1));
  return step != SegmentCursor::Step::kBatch || cursor.header().leader_epoch != epoch;
}

}  // namespace catamaran::storage
