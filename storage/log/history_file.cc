#include "storage/log/history_file.h"

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

constexpr size_t kHistoryEntryBytes = 16;

HistoryEnd EndOfFrame(std::string_view frame) {
  return {frame.size(), LoadBigEndian<uint32_t>(&frame[frame.size() - kFrameTrailerBytes])};
}

}  // namespace

std::string EncodeHistory(const LogHistory& history, HistoryEnd* end) {
  std::string body = history.key.partition.topic.uuid.ToBytes();
  AppendBigEndian<int32_t>(&body, history.key.partition.partition.value());
  AppendBigEndian<uint32_t>(&body, history.key.salt);
  AppendBigEndian<int64_t>(&body, history.key.sealed_from.value());
  AppendBigEndian<int64_t>(&body, history.plain_start.value());
  AppendBigEndian<int32_t>(&body, history.latest_epoch.value());
  history.epochs.EncodeTo(&body);
  std::string frame = EncodeFrame(FileKind::kHistory, body);
  *end = EndOfFrame(frame);
  return frame;
}

std::string EncodeHistoryEntry(const EpochStart& epoch, HistoryEnd* end) {
  std::string entry;
  AppendBigEndian<int32_t>(&entry, epoch.epoch.value());
  AppendBigEndian<int64_t>(&entry, epoch.start_offset.value());
  *end = {end->position + kHistoryEntryBytes, ExtendCrc32c(end->crc, entry), end->appended + 1};
  AppendBigEndian<uint32_t>(&entry, end->crc);
  return entry;
}

absl::StatusOr<LogHistory> DecodeHistory(std::string_view file, HistoryEnd* end) {
  const auto malformed = [] { return MakeError(Reason::kCorruptLog, "The history is malformed."); };
  if (file.size() < kFrameHeaderBytes) return malformed();
  const size_t length = LoadBigEndian<uint32_t>(&file[kFrameHeaderBytes - sizeof(uint32_t)]);
  const std::string_view frame = file.substr(0, kFrameHeaderBytes + length + kFrameTrailerBytes);
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view body, DecodeFrame(FileKind::kHistory, frame));
  ByteReader reader(body);
  LogHistory history;
  history.key.partition.topic = TopicId{Uuid::FromBytes(reader.ReadBytes(16)).value_or(Uuid())};
  history.key.partition.partition = PartitionIndex(reader.ReadBigEndian<int32_t>());
  history.key.salt = reader.ReadBigEndian<uint32_t>();
  history.key.sealed_from = Offset(reader.ReadBigEndian<int64_t>());
  history.plain_start = Offset(reader.ReadBigEndian<int64_t>());
  history.latest_epoch = LeaderEpoch(reader.ReadBigEndian<int32_t>());
  CATAMARAN_ASSIGN_OR_RETURN(history.epochs, EpochHistory::DecodeFrom(&reader));
  if (!reader.ok() || reader.remaining() != 0) return malformed();

  for (*end = EndOfFrame(frame); end->position + kHistoryEntryBytes <= file.size();) {
    const std::string_view entry = file.substr(end->position, kHistoryEntryBytes);
    const EpochStart epoch{LeaderEpoch(LoadBigEndian<int32_t>(&entry[0])),
                           Offset(LoadBigEndian<int64_t>(&entry[sizeof(int32_t)]))};
    HistoryEnd next = *end;
    if (EncodeHistoryEntry(epoch, &next) != entry) break;
    history.epochs.Assign(epoch.epoch, epoch.start_offset);
    history.latest_epoch = epoch.epoch;
    *end = next;
  }
  return history;
}

}  // namespace catamaran::storage
