// The pause between retries.
#pragma once

#include <algorithm>

#include "base/clock.h"

namespace catamaran {

// `first`, doubled so many times, but at most 20 times. The caller adds its own limit.
constexpr Duration DoublingPause(Duration first, int doublings) {
  return first * (int64_t{1} << std::clamp(doublings, 0, 20));
}

}  // namespace catamaran
