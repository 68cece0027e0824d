// What the status of this broker's quorum node means for operators and for other parts.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "raft/driver/raft_node.h"

namespace catamaran::broker {

// What a node that can't take part yet is waiting for, for the log and the probes. Empty: nothing.
std::string QuorumWaitsFor(const raft::RaftNodeStatus& status);

std::vector<BrokerId> VotersOf(const raft::RaftNodeStatus& status);
// Members whose directories this broker rejects permanently.
std::set<BrokerId> OutdatedOf(const raft::RaftNodeStatus& status);

}  // namespace catamaran::broker
