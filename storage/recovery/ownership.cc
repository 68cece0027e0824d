#include "storage/recovery/ownership.h"

#include <algorithm>

#include "base/error.h"
#include "storage/log/log_state.h"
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

// `topic-id` and `history` both begin with the partition. A topic's id is random, so it's a proof
// even in a file whose checksum is wrong.
absl::StatusOr<bool> DoRemainsNamePartition(const LogDirectory& directory) {
  const std::string own = EncodeTopicId(directory.identity().partition);
  const std::string_view id = *DecodeFrame(FileKind::kTopicId, own);
  for (std::string_view name : {kTopicIdFile, kHistoryFile}) {
    if (!directory.Has(name)) continue;
    PooledFile file(directory.fs(), directory.PathOf(name));
    FileWindow window(file, directory.SizeOf(name), own.size(), kReadTriesBeforeChange);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view there,
                               window.At(kFrameHeaderBytes, id.size()));
    if (there == id) return true;
  }
  return false;
}

// Whether each segment has only zeros, or less than a batch's header.
absl::StatusOr<bool> AreAllBlank(const LogDirectory& directory) {
  for (const SegmentName& name : directory.segments()) {
    if (directory.SizeOf(name) < kBatchHeaderBytes) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_blank, HasOnlyZeros(directory.FilesOf(name)->log, 0));
    if (!is_blank) return false;
  }
  return true;
}

// Whether a batch within `reach` bytes of a segment's beginning has a seal of this key.
absl::StatusOr<bool> HasSealedBatch(const LogDirectory& directory, const LogKey& key,
                                    uint64_t reach) {
  using Step = SegmentCursor::Step;
  for (const SegmentName& name : directory.segments()) {
    const SegmentView segment = directory.ViewOf(name, key);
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

// Whether the first batch is as Kafka stores it.
absl::StatusOr<bool> BeginsUnsealed(const LogDirectory& directory) {
  if (directory.segments().empty()) return false;
  const SegmentView first = directory.ViewOf(directory.segments().front(), {});
  FileWindow window(first.files->log, first.bytes, kDiskBlockBytes, kReadTriesBeforeChange);
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head, window.At(0, kBatchHeaderBytes));
  const auto header = ParseBatchHeader(head);
  if (!header.ok()) return false;
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view batch, window.At(0, header->size_bytes()));
  return batch.size() >= header->size_bytes() && BatchCrcMatches(batch);
}

}  // namespace

absl::StatusOr<Ownership> FindOwnership(const LogDirectory& directory,
                                        const OwnershipHints& hints) {
  const bool was_used = directory.Has(kLogStartFile) || directory.Has(kCheckpointFile) ||
                        directory.Has(kCleanCheckpointFile);
  if (!directory.Has(kTopicIdFile) && directory.segments().empty() && !was_used)
    return Ownership::kUnused;
  const auto file = directory.ReadSmallFile(kTopicIdFile);
  CATAMARAN_RETURN_IF_ERROR(IfThere(file.status()));
  const std::string own = EncodeTopicId(directory.identity().partition);
  if (file.ok() && *file == own) return Ownership::kNamed;

  const absl::StatusOr<TopicPartitionId> other = DecodeTopicId(file.value_or(""));
  bool is_own = hints.has_history;
  if (!is_own) {
    CATAMARAN_ASSIGN_OR_RETURN(is_own, DoRemainsNamePartition(directory));
  }
  if (!other.ok()) {
    is_own |= hints.was_stored_here || DiffersInOneByte(file.value_or(""), own);
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_blank, AreAllBlank(directory));
    // It has no batch to lose. But a log whose records were all deleted has its start.
    if (is_blank && !(was_used && is_own)) return Ownership::kBlank;
  }
  if (!is_own) {
    const uint64_t reach = other.ok() ? kScanWindowBytes : UINT64_MAX;  // a former log can be large
    CATAMARAN_ASSIGN_OR_RETURN(is_own, HasSealedBatch(directory, hints.key, reach));
  }
  if (is_own) return Ownership::kProven;
  if (other.ok()) return OfAnotherTopic(directory.identity(), *other);
  return directory.Refusal(file.ok() ? "its topic-id file can't be read."
                                     : "it has segments, but no topic-id file.");
}

absl::Status CheckConverted(const LogDirectory& directory, const LogHistory* history) {
  bool is_plain = history != nullptr && !history->is_converted();
  if (history == nullptr) {
    CATAMARAN_ASSIGN_OR_RETURN(is_plain, BeginsUnsealed(directory));
    for (const auto& [name, size] : directory.sizes()) is_plain |= name.ends_with(".bind");
  }
  if (!is_plain) return absl::OkStatus();
  const std::string& name = directory.identity().directory;
  return MakeError(Reason::kCorruptLog,
                   Cat("The log in ", name,
                       " has an earlier version's format. The broker's next start converts it, and "
                       "'catamarand inspect-log' reads it."),
                   {{"directory", name}});
}

}  // namespace catamaran::storage
