#include "broker/peer/handshake.h"

#include <optional>
#include <variant>

#include "base/error.h"
#include "base/text.h"
#include "base/transport.h"
#include "broker/peer/frames.h"
#include "raft/driver/greeting.h"

namespace catamaran::broker {
namespace {

absl::Status Refused(const std::string& why) { return absl::FailedPreconditionError(why); }

raft::Greeting GreetingOf(const LinkIdentity& self, raft::ReplicaId to) {
  return {.lane = raft::Lane::kBatches,
          .cluster = self.cluster,
          .from = {self.broker, self.directory},
          .to = to,
          .start_counter = static_cast<uint64_t>(self.epoch)};
}

template <class Message>
std::optional<Message> ReadToShard(const Buffer& bytes) {
  const absl::StatusOr<raft::Frame> frame = raft::DecodeFrame(bytes);
  if (!frame.ok() || !std::holds_alternative<Message>(*frame)) return std::nullopt;
  return std::get<Message>(*frame);
}

// Nothing that matters can follow in the same frame: no replica has a session on the link yet.
template <class Message>
std::optional<Message> ReadToBroker(const Buffer& bytes) {
  const absl::StatusOr<std::vector<LinkMessage>> all = ParseFrame(bytes);
  if (!all.ok() || all->empty() || !std::holds_alternative<Message>(all->front())) return {};
  return std::get<Message>(all->front());
}

Buffer EncodeToBroker(const LinkMessage& message) {
  OutgoingFrame frame;
  AppendMessage(message, &frame);
  return JoinParts(frame.Take());
}

absl::StatusOr<raft::Greeting> ReadHello(LinkKind kind, const Buffer& frame) {
  if (kind == LinkKind::kToShard) {
    if (const auto hello = ReadToShard<raft::Hello>(frame)) return hello->greeting;
  } else if (const auto hello = ReadToBroker<Hello>(frame)) {
    if (hello->version != kReplicationVersion) {
      return Refused(Cat("This broker supports version ", kReplicationVersion,
                         " of the replication protocol, not ", hello->version, "."));
    }
    return GreetingOf({hello->cluster, hello->from, {}, hello->from_epoch}, {hello->to, {}});
  }
  return Refused("The first message on this port must be a follower's hello.");
}

}  // namespace

Buffer EncodeHello(LinkKind kind, const LinkIdentity& self, const metadata::BrokerInfo& leader) {
  if (kind == LinkKind::kToShard) {
    return raft::EncodeFrame(raft::Hello{GreetingOf(self, {leader.id, leader.directory})});
  }
  return EncodeToBroker(
      Hello{kReplicationVersion, self.cluster, self.broker, self.epoch, leader.id});
}

absl::Status CheckAnswer(LinkKind kind, const Buffer& frame) {
  if (kind == LinkKind::kToShard) {
    const auto welcome = ReadToShard<raft::Welcome>(frame);
    if (welcome && welcome->greeting.version == raft::kProtocolVersion) return absl::OkStatus();
    if (const auto refusal = ReadToShard<raft::Refusal>(frame)) return Refused(refusal->text);
  } else {
    if (ReadToBroker<Welcome>(frame) == Welcome{}) return absl::OkStatus();
    if (const auto refusal = ReadToBroker<Refusal>(frame)) return Refused(refusal->why);
  }
  return Refused("Its answer isn't valid. Check that all brokers run compatible versions.");
}

absl::StatusOr<LinkIdentity> CheckHello(LinkKind kind, const Buffer& frame,
                                        const LinkIdentity& self,
                                        const metadata::MetadataImage& image) {
  CATAMARAN_ASSIGN_OR_RETURN(const raft::Greeting hello, ReadHello(kind, frame));
  if (self.epoch == 0) return Refused("This broker isn't registered yet.");
  if (const auto refusal =
          raft::CheckGreeting(hello, self.cluster, {self.broker, self.directory})) {
    return Refused(refusal->text);
  }
  if (hello.lane != raft::Lane::kBatches) return Refused("This port is for replication.");
  const LinkIdentity follower = {hello.cluster, hello.from.node, hello.from.directory,
                                 static_cast<int64_t>(hello.start_counter)};
  const std::string name = Cat("Broker ", follower.broker.value());
  const auto known = image.brokers().find(follower.broker);
  if (known == image.brokers().end()) {
    return Refused(Cat(name, " isn't in this broker's metadata yet."));
  }
  if (follower.epoch < known->second.epoch) return Refused(Cat(name, " was restarted since."));
  if (kind == LinkKind::kToShard && follower.epoch == known->second.epoch &&
      follower.directory != known->second.directory) {
    return Refused(Cat(name, " is registered with another data directory."));
  }
  return follower;
}

Buffer EncodeAnswer(LinkKind kind, const LinkIdentity& self,
                    const absl::StatusOr<LinkIdentity>& follower) {
  const std::string why(follower.status().message());
  if (kind == LinkKind::kToBroker) {
    return follower.ok() ? EncodeToBroker(Welcome{}) : EncodeToBroker(Refusal{why});
  }
  if (follower.ok()) {
    return raft::EncodeFrame(
        raft::Welcome{GreetingOf(self, {follower->broker, follower->directory})});
  }
  return raft::EncodeFrame(raft::Refusal{
      raft::RefusalReason::kNotReady, self.cluster, {self.broker, self.directory}, 0, why});
}

}  // namespace catamaran::broker
