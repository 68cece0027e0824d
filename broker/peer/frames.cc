#include "broker/peer/frames.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"

namespace catamaran::broker {
namespace {

// Never renumbered. 1 to 3, 12 and 13 are reserved.
enum class Kind : uint8_t {
  kHeartbeat = 4,
  kFollowRequest = 5,
  kFollowAnswer = 6,
  kFollowerPosition = 7,
  kCopiedBatches = 8,
  kSessionEnd = 9,
  kProducersRequest = 10,
  kProducersAnswer = 11,
  kLogDigest = 14,
  kRebuildRequest = 15,
  kRebuildAnswer = 16,
  kBatchRequest = 17,
  kBatchAnswer = 18,
  kPiece = 19,
  kPieceTaken = 20,
  kBatchesAsFed = 21,
  kDatedBatches = 22,
};

// In place of BatchAnswer::Verdict::kDamaged, if `damaged_to` follows.
constexpr uint8_t kDamagedUpTo = 6;
constexpr size_t kEpochBytes = 12;
// To copy fewer bytes costs less than a part of their own.
constexpr size_t kSharedBytesMin = 1 << 10;

class Writer {
 public:
  explicit Writer(OutgoingFrame* frame) : frame_(frame), out_(frame->tail()) {}

  Writer& Byte(uint8_t value) {
    out_->push_back(static_cast<char>(value));
    return *this;
  }
  template <class T>
  Writer& Number(T value) {
    AppendBigEndian<T>(out_, value);
    return *this;
  }
  Writer& At(Offset offset) { return Number<int64_t>(offset.value()); }
  Writer& Id(const Uuid& id) {
    out_->append(id.ToBytes());
    return *this;
  }
  void Bytes(std::string_view bytes) { out_->append(bytes); }
  void Share(const Buffer& bytes) { frame_->Add(bytes); }
  void Begin(Kind kind, const TopicPartitionId& partition, uint64_t session) {
    Byte(static_cast<uint8_t>(kind)).Id(partition.topic.uuid);
    Number<int32_t>(partition.partition.value()).Number<uint64_t>(session);
  }

 private:
  OutgoingFrame* const frame_;
  std::string* const out_;
};

void Write(const Heartbeat&, Writer& out) { out.Byte(static_cast<uint8_t>(Kind::kHeartbeat)); }

void Write(const PieceTaken&, Writer& out) { out.Byte(static_cast<uint8_t>(Kind::kPieceTaken)); }

void Write(const Piece& piece, Writer& out) {
  out.Byte(static_cast<uint8_t>(Kind::kPiece)).Number<uint32_t>(piece.whole_bytes);
  out.Number<uint32_t>(static_cast<uint32_t>(piece.bytes.size())).Share(piece.bytes);
}

void WriteBody(const TopicPartitionId& at, const FollowRequest& body, Writer& out) {
  out.Begin(Kind::kFollowRequest, at, body.session);
  out.Number<int32_t>(body.leader_epoch.value()).Number<int32_t>(body.partition_epoch);
  out.At(body.log.start).At(body.log.end);
  out.Number<uint32_t>(static_cast<uint32_t>(body.log.epochs.size()));
  for (const storage::EpochStart& epoch : body.log.epochs) {
    out.Number<int32_t>(epoch.epoch.value()).At(epoch.start_offset);
  }
}
void WriteBody(const TopicPartitionId& at, const FollowAnswer& body, Writer& out) {
  out.Begin(Kind::kFollowAnswer, at, body.session);
  out.At(body.agreement.next).Byte(body.agreement.reset ? 1 : 0);
}
void WriteBody(const TopicPartitionId& at, const ProducersRequest& body, Writer& out) {
  out.Begin(Kind::kProducersRequest, at, body.session);
  out.Number<int64_t>(body.after.value());
}
void WriteBody(const TopicPartitionId& at, const ProducersAnswer& body, Writer& out) {
  out.Begin(Kind::kProducersAnswer, at, body.session);
  out.Number<int64_t>(body.next.value()).Number<uint32_t>(Crc32c(body.producers.view()));
  out.Number<uint32_t>(static_cast<uint32_t>(body.producers.size()));
  out.Share(body.producers);
}
void WriteBody(const TopicPartitionId& at, const FollowerPosition& body, Writer& out) {
  out.Begin(Kind::kFollowerPosition, at, body.session);
  out.At(body.written_end).At(body.synced_end).At(body.log_start);
}
void WriteRuns(uint32_t binding, const std::vector<Buffer>& runs, Writer& out) {
  size_t bytes = 0;
  for (const Buffer& run : runs) bytes += run.size();
  out.Number<uint32_t>(binding).Number<uint32_t>(static_cast<uint32_t>(bytes));
  for (const Buffer& run : runs) out.Share(run);
}
void WriteBody(const TopicPartitionId& at, const CopiedBatches& body, Writer& out) {
  if (body.dates.has_value()) {
    out.Begin(Kind::kDatedBatches, at, body.session);
    out.Byte(body.as_fed).Number<int64_t>(body.dates->first.value());
    out.Number<int64_t>(body.dates->last.value());
  } else {
    out.Begin(body.as_fed ? Kind::kBatchesAsFed : Kind::kCopiedBatches, at, body.session);
  }
  out.At(body.high_watermark).At(body.log_start).At(body.sync_before);
  WriteRuns(body.binding, body.runs, out);
}
void WriteBody(const TopicPartitionId& at, const BatchRequest& body, Writer& out) {
  out.Begin(Kind::kBatchRequest, at, body.session);
  out.At(body.from).Number<int32_t>(body.mark.epoch.value()).At(body.mark.end);
  out.Byte(static_cast<uint8_t>(body.need)).Number<int32_t>(body.epoch_before.value());
}
void WriteBody(const TopicPartitionId& at, const BatchAnswer& body, Writer& out) {
  out.Begin(Kind::kBatchAnswer, at, body.session);
  if (body.damaged_to > Offset(0)) {
    out.Byte(kDamagedUpTo).At(body.damaged_to);
  } else {
    out.Byte(static_cast<uint8_t>(body.verdict));
  }
  out.At(body.log_start);
  out.Number<int32_t>(body.mark.epoch.value()).At(body.mark.end);
  out.Number<int32_t>(body.end.epoch.value()).At(body.end.end).Byte(body.is_sound);
  WriteRuns(body.binding, body.runs, out);
}
void WriteBody(const TopicPartitionId& at, const LogDigest& body, Writer& out) {
  out.Begin(Kind::kLogDigest, at, body.session);
  out.At(body.from).At(body.to).Number<uint32_t>(body.digest);
}
void WriteBody(const TopicPartitionId& at, const RebuildRequest& body, Writer& out) {
  out.Begin(Kind::kRebuildRequest, at, body.session);
  out.Number<int32_t>(body.leader_epoch.value());
}
void WriteBody(const TopicPartitionId& at, const RebuildAnswer& body, Writer& out) {
  out.Begin(Kind::kRebuildAnswer, at, body.session);
}
void WriteBody(const TopicPartitionId& at, const SessionEnd& body, Writer& out) {
  out.Begin(Kind::kSessionEnd, at, body.session);
}
void Write(const PeerMessage& message, Writer& out) {
  std::visit([&](const auto& body) { WriteBody(message.partition, body, out); }, message.body);
}

Offset ReadOffset(ByteReader& in) { return Offset(in.ReadBigEndian<int64_t>()); }
Uuid ReadUuid(ByteReader& in) { return Uuid::FromBytes(in.ReadBytes(16)).value_or(Uuid()); }

FollowRequest ReadFollowRequest(uint64_t session, ByteReader& in) {
  FollowRequest request;
  request.session = session;
  request.leader_epoch = LeaderEpoch(in.ReadBigEndian<int32_t>());
  request.partition_epoch = in.ReadBigEndian<int32_t>();
  request.log.start = ReadOffset(in);
  request.log.end = ReadOffset(in);
  const auto count = in.ReadBigEndian<uint32_t>();
  if (count > kOutlineEpochsMax || count > in.remaining() / kEpochBytes ||
      request.log.start < Offset(0) || request.log.end < request.log.start) {
    in.Fail();
    return request;
  }
  for (uint32_t i = 0; i < count; ++i) {
    const LeaderEpoch epoch(in.ReadBigEndian<int32_t>());
    const storage::EpochStart start{epoch, ReadOffset(in)};
    const auto& before = request.log.epochs;
    if (!before.empty() &&
        (start.epoch <= before.back().epoch || start.start_offset <= before.back().start_offset)) {
      in.Fail();
    }
    request.log.epochs.push_back(start);
  }
  return request;
}

std::vector<Buffer> ReadRuns(const Buffer& frame, ByteReader& in) {
  const std::string_view bytes = in.ReadBytes(in.ReadBigEndian<uint32_t>());
  if (bytes.empty()) return {};
  return {frame.Sub(static_cast<size_t>(bytes.data() - frame.data()), bytes.size())};
}

CopiedBatches ReadCopies(Kind kind, uint64_t session, const Buffer& frame, ByteReader& in) {
  CopiedBatches copies;
  copies.session = session;
  copies.as_fed = kind == Kind::kBatchesAsFed;
  if (kind == Kind::kDatedBatches) {
    copies.as_fed = in.ReadBigEndian<uint8_t>() != 0;
    const TimestampMs first(in.ReadBigEndian<int64_t>());
    const TimestampMs last(in.ReadBigEndian<int64_t>());
    if (first < TimestampMs(0) || last < first) in.Fail();
    copies.dates = {first, last};
  }
  copies.high_watermark = ReadOffset(in);
  copies.log_start = ReadOffset(in);
  copies.sync_before = ReadOffset(in);
  copies.binding = in.ReadBigEndian<uint32_t>();
  copies.runs = ReadRuns(frame, in);
  return copies;
}

ProducersAnswer ReadProducers(uint64_t session, const Buffer& frame, ByteReader& in) {
  ProducersAnswer answer;
  answer.session = session;
  answer.next = ProducerId(in.ReadBigEndian<int64_t>());
  const auto checksum = in.ReadBigEndian<uint32_t>();
  const std::string_view bytes = in.ReadBytes(in.ReadBigEndian<uint32_t>());
  if (Crc32c(bytes) != checksum) in.Fail();
  if (!bytes.empty()) {
    answer.producers = frame.Sub(static_cast<size_t>(bytes.data() - frame.data()), bytes.size());
  }
  return answer;
}

template <class Enum>
Enum ReadUpTo(Enum last, ByteReader& in) {
  const auto value = static_cast<Enum>(in.ReadBigEndian<uint8_t>());
  if (value > last) in.Fail();
  return value;
}

LogMark ReadMark(ByteReader& in) {
  return {LeaderEpoch(in.ReadBigEndian<int32_t>()), ReadOffset(in)};
}

BatchRequest ReadBatchRequest(uint64_t session, ByteReader& in) {
  BatchRequest request{session, ReadOffset(in), ReadMark(in)};
  request.need = ReadUpTo(BatchRequest::Need::kUnproven, in);
  request.epoch_before = LeaderEpoch(in.ReadBigEndian<int32_t>());
  if (request.from < Offset(0) || request.mark.end <= request.from) in.Fail();
  return request;
}

BatchAnswer ReadBatchAnswer(uint64_t session, const Buffer& frame, ByteReader& in) {
  BatchAnswer answer{session, ReadUpTo(BatchAnswer::Verdict{kDamagedUpTo}, in)};
  if (answer.verdict == BatchAnswer::Verdict{kDamagedUpTo}) {
    answer.verdict = BatchAnswer::Verdict::kDamaged;
    answer.damaged_to = ReadOffset(in);
    if (answer.damaged_to == Offset(0)) in.Fail();
  }
  answer.log_start = ReadOffset(in);
  answer.mark = ReadMark(in);
  answer.end = ReadMark(in);
  answer.is_sound = in.ReadBigEndian<uint8_t>() != 0;
  answer.binding = in.ReadBigEndian<uint32_t>();
  answer.runs = ReadRuns(frame, in);
  return answer;
}

PeerMessage ReadPeerMessage(Kind kind, const Buffer& frame, ByteReader& in) {
  PeerMessage message;
  message.partition.topic = TopicId{ReadUuid(in)};
  message.partition.partition = PartitionIndex(in.ReadBigEndian<int32_t>());
  const auto session = in.ReadBigEndian<uint64_t>();
  switch (kind) {
    case Kind::kFollowRequest:
      message.body = ReadFollowRequest(session, in);
      return message;
    case Kind::kFollowAnswer: {
      const Offset next = ReadOffset(in);
      message.body = FollowAnswer{session, {next, in.ReadBigEndian<uint8_t>() != 0}};
      return message;
    }
    case Kind::kProducersRequest:
      message.body = ProducersRequest{session, ProducerId(in.ReadBigEndian<int64_t>())};
      return message;
    case Kind::kProducersAnswer:
      message.body = ReadProducers(session, frame, in);
      return message;
    case Kind::kFollowerPosition: {
      FollowerPosition position;
      position.session = session;
      position.written_end = ReadOffset(in);
      position.synced_end = ReadOffset(in);
      position.log_start = ReadOffset(in);
      message.body = position;
      return message;
    }
    case Kind::kCopiedBatches:
    case Kind::kBatchesAsFed:
    case Kind::kDatedBatches:
      message.body = ReadCopies(kind, session, frame, in);
      return message;
    case Kind::kBatchRequest:
      message.body = ReadBatchRequest(session, in);
      return message;
    case Kind::kBatchAnswer:
      message.body = ReadBatchAnswer(session, frame, in);
      return message;
    case Kind::kLogDigest: {
      const Offset from = ReadOffset(in);
      const Offset to = ReadOffset(in);
      message.body = LogDigest{session, from, to, in.ReadBigEndian<uint32_t>()};
      return message;
    }
    case Kind::kRebuildRequest:
      message.body = RebuildRequest{session, LeaderEpoch(in.ReadBigEndian<int32_t>())};
      return message;
    case Kind::kRebuildAnswer:
      message.body = RebuildAnswer{session};
      return message;
    case Kind::kSessionEnd:
      message.body = SessionEnd{session};
      return message;
    default:
      in.Fail();
      return message;
  }
}

LinkMessage ReadMessage(const Buffer& frame, ByteReader& in) {
  const auto kind = static_cast<Kind>(in.ReadBigEndian<uint8_t>());
  if (kind == Kind::kHeartbeat) return Heartbeat{};
  if (kind == Kind::kPieceTaken) return PieceTaken{};
  if (kind != Kind::kPiece) return ReadPeerMessage(kind, frame, in);
  const auto whole_bytes = in.ReadBigEndian<uint32_t>();
  const std::string_view bytes = in.ReadBytes(in.ReadBigEndian<uint32_t>());
  return Piece{whole_bytes, Buffer::Wrap(bytes, frame.owner())};
}

}  // namespace

void OutgoingFrame::EndTail() {
  if (tail_.empty()) return;
  parts_bytes_ += tail_.size();
  parts_.push_back(Buffer::FromString(std::exchange(tail_, {})));
}

void OutgoingFrame::Add(const Buffer& bytes) {
  if (bytes.size() < kSharedBytesMin) {
    tail_.append(bytes.view());
    return;
  }
  EndTail();
  parts_bytes_ += bytes.size();
  parts_.push_back(bytes);
}

std::vector<Buffer> OutgoingFrame::Take() {
  EndTail();
  parts_bytes_ = 0;
  return std::exchange(parts_, {});
}

void AppendMessage(const LinkMessage& message, OutgoingFrame* frame) {
  Writer out(frame);
  std::visit([&](const auto& each) { Write(each, out); }, message);
}

absl::StatusOr<std::vector<LinkMessage>> ParseFrame(const Buffer& frame) {
  std::vector<LinkMessage> messages;
  ByteReader in(frame.view());
  while (in.ok() && in.remaining() > 0) messages.push_back(ReadMessage(frame, in));
  if (in.ok()) return messages;
  return MakeError(Reason::kInvalidArgument,
                   "Another broker sent an invalid replication message. Check that all brokers run "
                   "compatible versions.");
}

}  // namespace catamaran::broker
