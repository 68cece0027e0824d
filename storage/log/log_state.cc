#include "storage/log/log_state.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

constexpr size_t kSegmentRowBytes = 56;

absl::Status Malformed() { return MakeError(Reason::kCorruptLog, "The checkpoint is malformed."); }

void AppendBytes(std::string_view bytes, std::string* out) {
  AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(bytes.size()));
  out->append(bytes);
}

void EncodeCompaction(const LogState& state, std::string* out) {
  std::vector<std::pair<uint32_t, int32_t>> generations;  // of the rows with one
  for (size_t i = 0; i < state.segments.size(); ++i) {
    const auto& files = state.segments[i].files;
    const int32_t generation = files == nullptr ? 0 : files->name.generation;
    if (generation != 0) generations.emplace_back(static_cast<uint32_t>(i), generation);
  }
  state.cleaned.EncodeTo(out);
  AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(generations.size()));
  for (const auto& [row, generation] : generations) {
    AppendBigEndian<uint32_t>(out, row);
    AppendBigEndian<int32_t>(out, generation);
  }
}

absl::Status DecodeCompaction(ByteReader* reader, LogCheckpoint* checkpoint) {
  if (reader->remaining() == 0) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(checkpoint->cleaned, CleanHistory::DecodeFrom(reader));
  const auto count = reader->ReadBigEndian<uint32_t>();
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    const auto row = reader->ReadBigEndian<uint32_t>();
    const auto generation = reader->ReadBigEndian<int32_t>();
    if (row >= checkpoint->segments.size() || generation < 1) return Malformed();
    checkpoint->segments[row].generation = generation;
  }
  return reader->ok() ? absl::OkStatus() : Malformed();
}

void EncodeTransactions(const LogState& state, std::string* out) {
  state.transactions.EncodeTo(out);
  for (const Segment& segment : state.segments) {
    AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(segment.aborted_count));
  }
  if (!state.segments.empty()) state.segments.back().aborted.EncodeTo(out);
}

absl::Status DecodeTransactions(ByteReader* reader, LogCheckpoint* checkpoint) {
  if (reader->remaining() == 0) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(checkpoint->transactions, TransactionState::DecodeFrom(reader));
  if (checkpoint->segments.empty()) return absl::OkStatus();
  for (CheckpointSegment& row : checkpoint->segments) {
    row.aborted_count = reader->ReadBigEndian<uint32_t>();
  }
  CATAMARAN_ASSIGN_OR_RETURN(checkpoint->last_aborted, AbortedIndex::DecodeFrom(reader));
  const bool is_whole =
      checkpoint->last_aborted.size() == checkpoint->segments.back().aborted_count;
  return is_whole ? absl::OkStatus() : Malformed();
}

void EncodeRanges(const std::vector<DamagedRange>& ranges, std::string* out) {
  AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(ranges.size()));
  for (const DamagedRange& range : ranges) {
    AppendBigEndian<int64_t>(out, range.from.value());
    AppendBigEndian<int64_t>(out, range.to.value());
  }
}

std::vector<DamagedRange> DecodeRanges(ByteReader* reader) {
  std::vector<DamagedRange> ranges;
  const auto count = reader->ReadBigEndian<uint32_t>();
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    const Offset from(reader->ReadBigEndian<int64_t>());
    ranges.push_back({from, Offset(reader->ReadBigEndian<int64_t>())});
  }
  return ranges;
}

void EncodeSealing(const LogState& state, std::string* out) {
  AppendBigEndian<uint32_t>(out, state.key.salt);
  AppendBigEndian<int64_t>(out, state.key.sealed_from.value());
  EncodeRanges(state.undecided, out);
  if (!state.unseen.empty()) EncodeRanges(state.unseen, out);
}

void DecodeSealing(ByteReader* reader, LogCheckpoint* checkpoint) {
  if (reader->remaining() == 0) return;
  checkpoint->key.salt = reader->ReadBigEndian<uint32_t>();
  checkpoint->key.sealed_from = Offset(reader->ReadBigEndian<int64_t>());
  checkpoint->undecided = DecodeRanges(reader);
  if (reader->remaining() > 0) checkpoint->unseen = DecodeRanges(reader);
}

// Whether the rows are contiguous, in ascending order, and end at `end`.
bool RowsHold(const LogCheckpoint& checkpoint) {
  for (size_t i = 0; i < checkpoint.segments.size(); ++i) {
    const CheckpointSegment& row = checkpoint.segments[i];
    if (row.base.value() < 0 || row.end < row.base || (row.bytes == 0) != (row.batches == 0) ||
        (row.bytes == 0) != (row.end == row.base)) {
      return false;
    }
    const Offset next =
        i + 1 < checkpoint.segments.size() ? checkpoint.segments[i + 1].base : checkpoint.end;
    if (row.end != next) return false;
  }
  return checkpoint.end.value() >= 0 && checkpoint.high_watermark.value() >= 0 &&
         checkpoint.high_watermark <= checkpoint.end;
}

}  // namespace

Segment CheckpointSegment::ToSegment(FileSystem& fs, const std::string& directory) const {
  Segment segment;
  segment.base = base;
  segment.end = end;
  segment.bytes = bytes;
  segment.batches = batches;
  segment.max_timestamp = max_timestamp;
  segment.created = created;
  segment.appended = appended;
  segment.aborted_count = aborted_count;
  segment.files = std::make_shared<SegmentFiles>(fs, directory, name());
  return segment;
}

std::string EncodeLogCheckpoint(const LogState& state) {
  std::string body;
  AppendBigEndian<int64_t>(&body, state.end.value());
  AppendBigEndian<int64_t>(&body, state.high_watermark.value());
  AppendBigEndian<uint32_t>(&body, static_cast<uint32_t>(state.segments.size()));
  for (const Segment& segment : state.segments) {
    AppendBigEndian<int64_t>(&body, segment.base.value());
    AppendBigEndian<int64_t>(&body, segment.end.value());
    AppendBigEndian<uint64_t>(&body, segment.bytes);
    AppendBigEndian<uint64_t>(&body, segment.batches);
    AppendBigEndian<int64_t>(&body, segment.max_timestamp.value());
    AppendBigEndian<int64_t>(&body, segment.created.value());
    AppendBigEndian<int64_t>(&body, segment.appended.value());
  }
  const SparseIndex no_index;
  const SparseIndex& index = state.segments.empty() ? no_index : state.segments.back().index;
  AppendBytes(index.EncodeOffsets(), &body);
  AppendBytes(index.EncodeTimes(), &body);
  state.epochs.EncodeTo(&body);
  EncodeProducers(state.producers, &body);
  EncodeCompaction(state, &body);
  EncodeTransactions(state, &body);
  EncodeSealing(state, &body);
  return SealFrame(state.key, EncodeFrame(FileKind::kLogCheckpoint, body));
}

absl::StatusOr<LogCheckpoint> DecodeLogCheckpoint(std::string_view file) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view body,
                             DecodeFrame(FileKind::kLogCheckpoint, file));
  ByteReader reader(body);
  LogCheckpoint checkpoint;
  checkpoint.end = Offset(reader.ReadBigEndian<int64_t>());
  checkpoint.high_watermark = Offset(reader.ReadBigEndian<int64_t>());
  const auto count = reader.ReadBigEndian<uint32_t>();
  if (!reader.ok() || count > reader.remaining() / kSegmentRowBytes) return Malformed();
  for (uint32_t i = 0; i < count; ++i) {
    CheckpointSegment row;
    row.base = Offset(reader.ReadBigEndian<int64_t>());
    row.end = Offset(reader.ReadBigEndian<int64_t>());
    row.bytes = reader.ReadBigEndian<uint64_t>();
    row.batches = reader.ReadBigEndian<uint64_t>();
    row.max_timestamp = TimestampMs(reader.ReadBigEndian<int64_t>());
    row.created = TimestampMs(reader.ReadBigEndian<int64_t>());
    row.appended = TimestampMs(reader.ReadBigEndian<int64_t>());
    checkpoint.segments.push_back(row);
  }
  const std::string_view offsets = reader.ReadBytes(reader.ReadBigEndian<uint32_t>());
  const std::string_view times = reader.ReadBytes(reader.ReadBigEndian<uint32_t>());
  if (!reader.ok() || !RowsHold(checkpoint)) return Malformed();
  if (!checkpoint.segments.empty()) {
    const CheckpointSegment& last = checkpoint.segments.back();
    CATAMARAN_ASSIGN_OR_RETURN(checkpoint.last_index,
                               SparseIndex::Decode(offsets, times, last.base, last.bytes));
  }
  CATAMARAN_ASSIGN_OR_RETURN(checkpoint.epochs, EpochHistory::DecodeFrom(&reader));
  CATAMARAN_ASSIGN_OR_RETURN(checkpoint.producers, DecodeProducers(&reader));
  if (!reader.ok()) return Malformed();
  CATAMARAN_RETURN_IF_ERROR(DecodeCompaction(&reader, &checkpoint));
  CATAMARAN_RETURN_IF_ERROR(DecodeTransactions(&reader, &checkpoint));
  DecodeSealing(&reader, &checkpoint);
  if (!reader.ok() || reader.remaining() != 0) return Malformed();
  checkpoint.transactions.FindOpen(checkpoint.producers);
  const auto& open = checkpoint.transactions.open();
  if (!open.empty() && open.rbegin()->first >= checkpoint.end) return Malformed();
  return checkpoint;
}

std::string EncodeTopicId(const TopicPartitionId& partition) {
  std::string body = partition.topic.uuid.ToBytes();
  AppendBigEndian<int32_t>(&body, partition.partition.value());
  return EncodeFrame(FileKind::kTopicId, body);
}

absl::StatusOr<TopicPartitionId> DecodeTopicId(std::string_view file) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view body, DecodeFrame(FileKind::kTopicId, file));
  if (body.size() != 20) return MakeError(Reason::kCorruptLog, "The topic id is malformed.");
  return TopicPartitionId{TopicId{*Uuid::FromBytes(body.substr(0, 16))},
                          PartitionIndex(LoadBigEndian<int32_t>(body.data() + 16))};
}

std::string EncodeLogStart(Offset log_start) {
  std::string body;
  AppendBigEndian<int64_t>(&body, log_start.value());
  return EncodeFrame(FileKind::kLogStart, body);
}

absl::StatusOr<Offset> DecodeLogStart(std::string_view file) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view body, DecodeFrame(FileKind::kLogStart, file));
  if (body.size() != 8 || LoadBigEndian<int64_t>(body.data()) < 0) {
    return MakeError(Reason::kCorruptLog, "The log start offset is malformed.");
  }
  return Offset(LoadBigEndian<int64_t>(body.data()));
}

absl::Status WriteLogStart(FileSystem& fs, const LogIdentity& identity, const LogKey& key,
                           Offset log_start) {
  return WriteFileAtomically(fs, Cat(identity.directory, "/", kLogStartFile),
                             SealFrame(key, EncodeLogStart(log_start)));
}

void ApplyBatch(const BatchHeader& header, TimestampMs now, int64_t index_interval,
                Segment* segment, EpochHistory* epochs) {
  if (segment->batches == 0) segment->created = now;
  segment->index.MaybeAdd(
      {header.base_offset, segment->bytes, segment->batches, segment->max_timestamp},
      index_interval);
  segment->end = header.next_offset();
  segment->bytes += header.size_bytes();
  ++segment->batches;
  segment->max_timestamp = std::max(segment->max_timestamp, header.max_timestamp);
  segment->appended = now;
  epochs->Assign(header.leader_epoch, header.base_offset);
}

}  // namespace catamaran::storage
