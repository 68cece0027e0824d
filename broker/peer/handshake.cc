#include "broker/peer/handshake.h"

#include <optional>
#include <variant>

#include "base/error.h"
#include "base/text.h"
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
std::optional<Message> ReadFrameAs(const Buffer& bytes) {
  const absl::StatusOr<raft::Frame> frame = raft::DecodeFrame(bytes);
  if (!frame.ok() || !std::holds_alternative<Message>(*frame)) return std::nullopt;
  return std::get<Message>(*frame);
}

}  // namespace

Buffer EncodeHello(const LinkIdentity& self, const metadata::BrokerInfo& leader) {
  return raft::EncodeFrame(raft::Hello{GreetingOf(self, {leader.id, leader.directory})});
}

absl::Status CheckAnswer(const Buffer& frame) {
  const auto welcome = ReadFrameAs<raft::Welcome>(frame);
  if (welcome && welcome->greeting.version == raft::kProtocolVersion) return absl::OkStatus();
  if (const auto refusal = ReadFrameAs<raft::Refusal>(frame)) return Refused(refusal->text);
  return Refused("Its answer isn't valid. Check that all brokers run compatible versions.");
}

absl::StatusOr<LinkIdentity> CheckHello(const Buffer& frame, const LinkIdentity& self,
                                        const metadata::MetadataImage& image) {
  const auto first = ReadFrameAs<raft::Hello>(frame);
  if (!first) return Refused("The first message on this port must be a follower's hello.");
  const raft::Greeting& hello = first->greeting;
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
  if (follower.epoch == known->second.epoch && follower.directory != known->second.directory) {
    return Refused(Cat(name, " is registered with another data directory."));
  }
  return follower;
}

Buffer EncodeAnswer(const LinkIdentity& self, const absl::StatusOr<LinkIdentity>& follower) {
  const std::string why(follower.status().message());
  if (follower.ok()) {
    return raft::EncodeFrame(
        raft::Welcome{GreetingOf(self, {follower->broker, follower->directory})});
  }
  return raft::EncodeFrame(raft::Refusal{
      raft::RefusalReason::kNotReady, self.cluster, {self.broker, self.directory}, 0, why});
}

}  // namespace catamaran::broker
