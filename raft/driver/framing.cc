// The grammar of each frame stands above its functions. "v" is a zigzag varint, "u8" a byte, x* a
// list preceded by its length as v; uuid is 16 bytes; id = node v, directory uuid.
//
//   frame = type u8 (from 1, the order of Frame), body
#include "raft/driver/framing.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "raft/core/config.h"
#include "raft/core/encoding.h"
#include "raft/core/wire.h"

namespace catamaran::raft {
namespace {

constexpr size_t kMembershipBytesMax =
    (3 * kVotersMax + kLearnersMax) * (64 + kEndpointsMax * (kEndpointBytesMax + 4));

// membership = bytes* (raft/core/encoding.h)
void PutMembership(WireWriter* out, const Membership& membership) {
  out->Bytes(EncodeMembership(membership));
}
Membership ReadMembership(WireReader* in) {
  absl::StatusOr<Membership> membership = DecodeMembership(in->Bytes(kMembershipBytesMax));
  if (membership.ok()) return *std::move(membership);
  in->Fail();
  return {};
}

// hello, welcome = version v, lane u8, cluster uuid, from id, to id, start counter v, run v,
//                  endpoint*
// The version comes first in every version of the protocol.
void WriteGreeting(WireWriter* out, const Greeting& greeting) {
  out->Unsigned(greeting.version);
  out->Byte(static_cast<uint8_t>(greeting.lane));
  out->Uuid16(greeting.cluster.uuid);
  out->Id(greeting.from);
  out->Id(greeting.to);
  out->Unsigned(greeting.start_counter);
  out->Unsigned(greeting.run);
  out->Endpoints(greeting.endpoints);
}
// Returns false for another version, whose remaining format is unknown.
bool ReadGreeting(WireReader* in, Greeting* greeting) {
  greeting->version = static_cast<uint32_t>(in->Within(0, UINT32_MAX));
  if (in->ok() && greeting->version != kProtocolVersion) return false;
  const uint8_t lane = in->Byte();
  if (lane < static_cast<uint8_t>(Lane::kControl) || lane > static_cast<uint8_t>(Lane::kBatches)) {
    in->Fail();
  }
  greeting->lane = static_cast<Lane>(lane);
  greeting->cluster = ClusterId{in->Uuid16()};
  greeting->from = in->Id();
  greeting->to = in->Id();
  greeting->start_counter = in->Unsigned();
  greeting->run = in->Unsigned();
  greeting->endpoints = in->Endpoints();
  return true;
}

void Write(WireWriter* out, const Hello& body) { WriteGreeting(out, body.greeting); }
bool Read(WireReader* in, const Buffer&, Hello* body) { return ReadGreeting(in, &body->greeting); }
void Write(WireWriter* out, const Welcome& body) { WriteGreeting(out, body.greeting); }
bool Read(WireReader* in, const Buffer&, Welcome* body) {
  return ReadGreeting(in, &body->greeting);
}

// refusal = reason u8, cluster uuid, from id, start counter seen v, text bytes*
void Write(WireWriter* out, const Refusal& body) {
  out->Byte(static_cast<uint8_t>(body.reason));
  out->Uuid16(body.cluster.uuid);
  out->Id(body.from);
  out->Unsigned(body.start_counter_seen);
  out->Bytes(std::string_view(body.text).substr(0, kRefusalTextBytesMax));
}
bool Read(WireReader* in, const Buffer&, Refusal* body) {
  const uint8_t reason = in->Byte();
  if (reason < static_cast<uint8_t>(RefusalReason::kUnsupportedVersion) ||
      reason > static_cast<uint8_t>(RefusalReason::kTwin)) {
    in->Fail();
  }
  body->reason = static_cast<RefusalReason>(reason);
  body->cluster = ClusterId{in->Uuid16()};
  body->from = in->Id();
  body->start_counter_seen = in->Unsigned();
  body->text = in->Bytes(kRefusalTextBytesMax);
  return true;
}

// raft = the rest
void Write(WireWriter* out, const RaftFrame& body) { out->Raw(body.message.view()); }
bool Read(WireReader*, const Buffer& bytes, RaftFrame* body) {
  body->message = bytes.Sub(1);
  return false;  // the reader's position isn't checked
}

// user = the rest
void Write(WireWriter* out, const UserFrame& body) { out->Raw(body.message.view()); }
bool Read(WireReader* in, const Buffer& bytes, UserFrame* body) {
  if (bytes.size() > kUserMessageBytesMax + 1) in->Fail();
  body->message = bytes.Sub(1);
  return false;
}

// ping, pong = number v
void Write(WireWriter* out, const Ping& body) { out->Unsigned(body.number); }
bool Read(WireReader* in, const Buffer&, Ping* body) {
  body->number = in->Unsigned();
  return true;
}
void Write(WireWriter* out, const Pong& body) { out->Unsigned(body.number); }
bool Read(WireReader* in, const Buffer&, Pong* body) {
  body->number = in->Unsigned();
  return true;
}

void Write(WireWriter*, const Ask&) {}
bool Read(WireReader*, const Buffer&, Ask*) { return true; }

// report = state u8, cluster uuid, founder v*, membership, has leader u8, [leader id], hint*
// hint   = id, start counter v, endpoint*
void Write(WireWriter* out, const Report& body) {
  out->Byte(static_cast<uint8_t>(body.state));
  out->Uuid16(body.cluster.uuid);
  out->Unsigned(body.founders.size());
  for (BrokerId founder : body.founders) out->Number(founder.value());
  PutMembership(out, body.membership);
  out->Byte(body.leader ? 1 : 0);
  if (body.leader) out->Id(*body.leader);
  out->Unsigned(body.hints.size());
  for (const PeerHint& hint : body.hints) {
    out->Id(hint.id);
    out->Unsigned(hint.start_counter);
    out->Endpoints(hint.endpoints);
  }
}
bool Read(WireReader* in, const Buffer&, Report* body) {
  const uint8_t state = in->Byte();
  if (state < static_cast<uint8_t>(FoundingState::kFresh) ||
      state > static_cast<uint8_t>(FoundingState::kStarted)) {
    in->Fail();
  }
  body->state = static_cast<FoundingState>(state);
  body->cluster = ClusterId{in->Uuid16()};
  const size_t founders = in->Count(kFoundersMax);
  for (size_t i = 0; i < founders && in->ok(); ++i) {
    body->founders.emplace_back(static_cast<int32_t>(in->Within(INT32_MIN, INT32_MAX)));
  }
  body->membership = ReadMembership(in);
  const uint8_t has_leader = in->Byte();
  if (has_leader > 1) in->Fail();
  if (has_leader == 1) body->leader = in->Id();
  const size_t hints = in->Count(kHintsMax);
  for (size_t i = 0; i < hints && in->ok(); ++i) {
    PeerHint hint;
    hint.id = in->Id();
    hint.start_counter = in->Unsigned();
    hint.endpoints = in->Endpoints();
    body->hints.push_back(std::move(hint));
  }
  return true;
}

// pledge = cluster uuid, membership
void Write(WireWriter* out, const Pledge& body) {
  out->Uuid16(body.cluster.uuid);
  PutMembership(out, body.membership);
}
bool Read(WireReader* in, const Buffer&, Pledge* body) {
  body->cluster = ClusterId{in->Uuid16()};
  body->membership = ReadMembership(in);
  return true;
}

// join = cluster uuid, member id, endpoint*, hops u8
void Write(WireWriter* out, const Join& body) {
  out->Uuid16(body.cluster.uuid);
  out->Id(body.member.id);
  out->Endpoints(body.member.endpoints);
  out->Byte(body.hops);
}
bool Read(WireReader* in, const Buffer&, Join* body) {
  body->cluster = ClusterId{in->Uuid16()};
  body->member.id = in->Id();
  body->member.endpoints = in->Endpoints();
  body->hops = in->Byte();
  return true;
}

// ask start = start v; tell start = start v, was in it u8
void Write(WireWriter* out, const AskStart& body) { out->Unsigned(body.start); }
bool Read(WireReader* in, const Buffer&, AskStart* body) {
  body->start = in->Unsigned();
  return true;
}
void Write(WireWriter* out, const TellStart& body) {
  out->Unsigned(body.start);
  out->Byte(body.was_in_it ? 1 : 0);
}
bool Read(WireReader* in, const Buffer&, TellStart* body) {
  body->start = in->Unsigned();
  const uint8_t was_in_it = in->Byte();
  if (was_in_it > 1) in->Fail();
  body->was_in_it = was_in_it == 1;
  return true;
}

absl::Status Malformed() {
  return MakeError(Reason::kInvalidArgument,
                   "A message from a peer can't be read. Check that only nodes of this cluster "
                   "connect to this port, and that their versions are compatible.");
}

// Reads the alternative with the number `wanted`.
template <size_t kNumber = 0>
absl::StatusOr<Frame> ReadFrame(const Buffer& bytes, size_t wanted) {
  if constexpr (kNumber == std::variant_size_v<Frame>) {
    return Malformed();
  } else {
    if (wanted != kNumber) return ReadFrame<kNumber + 1>(bytes, wanted);
    WireReader in(bytes.view().substr(1));
    std::variant_alternative_t<kNumber, Frame> body;
    const bool whole = Read(&in, bytes, &body);
    if (whole ? !in.AtEnd() : !in.ok()) return Malformed();
    return Frame(std::move(body));
  }
}

}  // namespace

const char* RefusalName(RefusalReason reason) {
  switch (reason) {
    case RefusalReason::kUnsupportedVersion:
      return "unsupported version";
    case RefusalReason::kWrongCluster:
      return "wrong cluster";
    case RefusalReason::kWrongAddressee:
      return "wrong receiver";
    case RefusalReason::kWrongSender:
      return "wrong sender";
    case RefusalReason::kOldStart:
      return "old start";
    case RefusalReason::kMalformed:
      return "malformed";
    case RefusalReason::kNotReady:
      return "not ready";
    case RefusalReason::kTwin:
      return "twin";
  }
  return "?";
}

Buffer EncodeFrame(const Frame& frame) {
  std::string bytes;
  if (const auto* raft = std::get_if<RaftFrame>(&frame)) bytes.reserve(raft->message.size() + 1);
  bytes.push_back(static_cast<char>(frame.index() + 1));
  WireWriter out(&bytes);
  std::visit([&](const auto& body) { Write(&out, body); }, frame);
  return Buffer::FromString(std::move(bytes));
}

absl::StatusOr<Frame> DecodeFrame(const Buffer& bytes) {
  if (bytes.empty()) return Malformed();
  const auto type = static_cast<uint8_t>(bytes.view()[0]);
  if (type == 0) return Malformed();
  return ReadFrame(bytes, type - size_t{1});
}

}  // namespace catamaran::raft
