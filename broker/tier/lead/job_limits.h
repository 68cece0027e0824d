// How many jobs of each kind the leaders of one broker run at a time.
#pragma once

#include "base/semaphore.h"

namespace catamaran::broker::tier {

// A full object has this weight, and the smallest 1.
inline constexpr int64_t kObjectWeight = 8;

struct JobLimits {
  explicit JobLimits(const Lifeline* life)
      : uploads(life, 2 * kObjectWeight), checks(life, 8), audits(life, 2), repairs(life, 2) {}
  Semaphore uploads;
  Semaphore checks;
  Semaphore audits;
  Semaphore repairs;
};

}  // namespace catamaran::broker::tier
