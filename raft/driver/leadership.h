// Who leads a group, as one of its nodes sees it.
#pragma once

#include <optional>

#include "raft/core/types.h"

namespace catamaran::raft {

struct Leadership {
  Term term;
  bool leads = false;               // this node is the leader
  std::optional<ReplicaId> leader;  // this node's own id if it leads
  bool operator==(const Leadership&) const = default;
};

}  // namespace catamaran::raft
