// What every connection between two nodes checks first, whatever its lane.
#pragma once

#include <optional>
#include <string>

#include "raft/driver/framing.h"

namespace catamaran::raft {

// Checks the version, the cluster, and that `self` is the node and directory that the sender wants.
std::optional<Refusal> CheckGreeting(const Greeting& hello, ClusterId cluster,
                                     const ReplicaId& self);

// For the text of a refusal.
std::string NameOfPeer(const ReplicaId& id);

}  // namespace catamaran::raft
