#include "broker/observe/quorum_state.h"

#include "base/text.h"

namespace catamaran::broker {

std::string QuorumWaitsFor(const raft::RaftNodeStatus& status) {
  const std::string refusal =
      status.last_refusal.empty() ? "" : Cat(" (last refusal: ", status.last_refusal, ")");
  switch (status.state) {
    case raft::NodeState::kOpening:
      return "the metadata store is being opened";
    case raft::NodeState::kFounding:
      return Cat(status.founding.empty() ? "it isn't in a cluster yet" : status.founding, refusal);
    case raft::NodeState::kRunning:
      break;
    case raft::NodeState::kFailed:
    case raft::NodeState::kStopped:
      return "";
  }
  if (status.members.empty()) return Cat("it is waiting to be added to the cluster", refusal);
  if (!status.leader) {
    return Cat(
        "the metadata quorum has no leader. Check that a majority of its voters is running and "
        "reachable",
        refusal);
  }
  return Cat("it is loading the latest cluster metadata", refusal);
}

std::vector<BrokerId> VotersOf(const raft::RaftNodeStatus& status) {
  std::vector<BrokerId> voters;
  for (const raft::MemberView& member : status.members) {
    if (member.voter) voters.push_back(member.member.id.node);
  }
  return voters;
}

std::set<BrokerId> OutdatedOf(const raft::RaftNodeStatus& status) {
  std::set<BrokerId> outdated;
  for (const raft::MemberView& member : status.members) {
    if (member.shut_out) outdated.insert(member.member.id.node);
  }
  return outdated;
}

}  // namespace catamaran::broker
