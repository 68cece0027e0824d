#include "raft/driver/greeting.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace catamaran::raft {

std::string NameOfPeer(const ReplicaId& id) {
  return absl::StrCat("node ", id.node.value(), " with directory ", id.directory.uuid.ToString());
}

std::optional<Refusal> CheckGreeting(const Greeting& hello, ClusterId cluster,
                                     const ReplicaId& self) {
  const auto refuse = [&](RefusalReason reason, std::string text) {
    return Refusal{reason, cluster, self, 0, std::move(text)};
  };
  if (hello.version != kProtocolVersion) {
    return refuse(RefusalReason::kUnsupportedVersion,
                  absl::StrCat("This node speaks version ", kProtocolVersion, ", not ",
                               hello.version, ". Upgrade the older one."));
  }
  if (hello.from.node == self.node) {
    return refuse(
        RefusalReason::kWrongSender,
        absl::StrCat(
            "Both sides are node ", self.node.value(),
            ". Set a different node id for each node, and don't copy directories between them."));
  }
  const bool discovery = hello.lane == Lane::kDiscovery;
  const bool open = discovery && (hello.cluster.uuid.is_nil() || cluster.uuid.is_nil());
  if (hello.cluster != cluster && !open) {
    return refuse(RefusalReason::kWrongCluster,
                  absl::StrCat("This node is in cluster ", cluster.uuid.ToString(), ", not in ",
                               hello.cluster.uuid.ToString(),
                               ". Check the seeds of the node that connected."));
  }
  const bool other_node = hello.to.node != kNoBroker && hello.to.node != self.node;
  const bool other_directory =
      !hello.to.directory.uuid.is_nil() && hello.to.directory != self.directory;
  if (other_node || other_directory) {
    return refuse(RefusalReason::kWrongAddressee,
                  absl::StrCat("This is ", NameOfPeer(self), ", not ", NameOfPeer(hello.to), "."));
  }
  return std::nullopt;
}

}  // namespace catamaran::raft
