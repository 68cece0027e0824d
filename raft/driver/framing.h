// The protocol between drivers: the messages of a connection (base/transport.h), one frame each.
// The first frame in either direction is a Hello, answered by a Welcome or a Refusal. Only then do
// other frames count. framing.cc has the grammar, tests/raft/driver the golden bytes.
//
// Thread-safe (pure). Decoding allocates no more than a constant factor of the input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/ids.h"
#include "raft/core/types.h"

namespace catamaran::raft {

inline constexpr uint32_t kProtocolVersion = 1;

// The purpose of a connection. The side that connects sends, and the other side only answers, so
// two nodes have one connection in each direction. Sent, never renumber.
enum class Lane : uint8_t {
  kControl = 1,    // votes, heartbeats, answers: never behind bulk data
  kBulk = 2,       // appends
  kSnapshot = 3,   // chunks
  kDiscovery = 4,  // to any node at an endpoint: finds the cluster, asks to join
  kBatches = 5,    // the application's, on a port of its own: only the handshake is as here
};

// Why a connection was refused. Sent, never renumber.
enum class RefusalReason : uint8_t {
  kUnsupportedVersion = 1,
  kWrongCluster = 2,
  kWrongAddressee = 3,  // this endpoint belongs to another replica
  kWrongSender = 4,     // claims to be the node that it's connecting to
  kOldStart = 5,        // a later start is known: this is a restored copy or a clone
  kMalformed = 6,
  kNotReady = 7,  // belongs to no cluster yet, or its disk fails; retry later
  kTwin = 8,      // another process runs in the same start: a clone
};
const char* RefusalName(RefusalReason reason);

// Sender, addressee, the sender's current start, and the sender's endpoints.
struct Greeting {
  uint32_t version = kProtocolVersion;
  Lane lane = Lane::kControl;
  ClusterId cluster;  // nil: none yet
  ReplicaId from;
  // kNoBroker and nil: whichever node it is. A node without a directory id: whatever directory it
  // has.
  ReplicaId to;
  uint64_t start_counter = 0;
  // Identifies the process, and so tells apart two processes with the same start number. The upper
  // half says which features the process supports.
  uint64_t run = 0;
  std::vector<std::string> endpoints;  // that the sender advertises
};

// The upper half of Greeting::run if the process answers AskStart. Processes of version 0.1.0
// don't, and use random bits for all of it. A node must still reach those, to learn from
// their metadata that it has to wait for their upgrade.
inline constexpr uint64_t kAnswersAskStart = uint64_t{0xca7a'57a7} << 32;
inline uint64_t RunOf(uint64_t random) { return kAnswersAskStart | (random & UINT32_MAX); }
inline bool AnswersAskStart(const Greeting& greeting) {
  return (greeting.run & ~uint64_t{UINT32_MAX}) == kAnswersAskStart;
}

struct Hello {
  Greeting greeting;
};
struct Welcome {
  Greeting greeting;
};
struct Refusal {
  RefusalReason reason = RefusalReason::kMalformed;
  ClusterId cluster;  // of the rejecting side, as is `from`
  ReplicaId from;
  uint64_t start_counter_seen = 0;  // kOldStart: the later one
  std::string text;                 // for people
};

struct RaftFrame {
  Buffer message;  // raft/core/encoding.h
};

// A message from the application that uses the node, to another member. Opaque here.
struct UserFrame {
  Buffer message;
};

// The side that connected checks that the other one is alive.
struct Ping {
  uint64_t number = 0;
};
struct Pong {
  uint64_t number = 0;
};

// A node's progress into a cluster (founding.h).
enum class FoundingState : uint8_t {
  kFresh = 1,    // in no cluster
  kPledged = 2,  // has adopted the cluster's id permanently, but hasn't started
  kStarted = 3,
};

// A replica's endpoints in one of its starts. Those of a later start are better.
struct PeerHint {
  ReplicaId id;
  uint64_t start_counter = 0;
  std::vector<std::string> endpoints;
};

// Discovery: asks what the other node knows.
struct Ask {};
struct Report {
  FoundingState state = FoundingState::kFresh;
  ClusterId cluster;
  std::vector<BrokerId> founders;  // node ids of the founders that it was started with; sorted
  // kStarted: the membership in force there. Empty: not known yet.
  Membership membership;
  std::optional<ReplicaId> leader;
  std::vector<PeerHint> hints;
};

// From the founder of a cluster to the nodes that it names: adopt its id.
struct Pledge {
  ClusterId cluster;
  Membership membership;
};

// Asks to add this replica as a learner. Forwarded to the leader, without an answer: the joiner
// finds its membership in its own log, and repeats the request until then.
struct Join {
  ClusterId cluster;
  Member member;
  uint8_t hops = 0;  // how often it was forwarded
};

// Asks a replica, whose start number is new here, whether its directory took part in this earlier
// start. An older copy of the directory didn't. Sent instead of a Welcome, or as the first frame
// after one.
struct AskStart {
  uint64_t start = 0;
};
struct TellStart {
  uint64_t start = 0;
  bool was_in_it = false;
};

// The order is the frame's number on the wire, from 1: append only.
using Frame = std::variant<Hello, Welcome, Refusal, RaftFrame, Ping, Pong, Ask, Report, Pledge,
                           Join, UserFrame, AskStart, TellStart>;

// Limits of a frame, in addition to those in raft/core/config.h. A larger frame is malformed.
inline constexpr size_t kHintsMax = 2'048;
inline constexpr size_t kUserMessageBytesMax = size_t{4} << 20;
inline constexpr size_t kRefusalTextBytesMax = 1'024;
inline constexpr size_t kFoundersMax = 7;

Buffer EncodeFrame(const Frame& frame);
// INVALID_ARGUMENT, with the reason. If a greeting has another protocol version, only the version
// is read. The message of a RaftFrame or UserFrame shares `bytes`.
absl::StatusOr<Frame> DecodeFrame(const Buffer& bytes);

}  // namespace catamaran::raft
