// A place in a partition's history. Only one leader writes each epoch, so two logs that have the
// same mark have the same records before it.
#pragma once

#include <compare>

#include "base/ids.h"

namespace catamaran {

struct LogMark {
  LeaderEpoch epoch = kNoLeaderEpoch;  // of the record before `end`
  Offset end{0};
  auto operator<=>(const LogMark&) const = default;
};

}  // namespace catamaran
