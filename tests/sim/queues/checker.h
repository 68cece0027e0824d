// Judges a chronicle by Q1 to Q6, Q8 and Q10 to Q12 of docs/invariants.md. A moment is known only
// as a span, and something is a violation only if it's one for all moments of the spans.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/queues/chronicle.h"

namespace catamaran::sim::queues {

// All but Q3, Q11 and Q12, at any time.
void CheckDeliveries(Chronicle* chronicle);

// Q11, by the partitions' reports, once all brokers have these rules and their clocks show `now`.
// Empty: only far jobs and later records of their keys are left, and the far jobs are counted.
std::string WhatIsHeldUp(Chronicle* chronicle, const Rules& rules, int64_t now);

struct DeadLetter {
  int32_t partition = 0;
  v1::StoredRecord record;
};
// Q3 and Q12, once the queue has reported that nothing is left, and the logs were read.
void CheckEnds(Chronicle* chronicle, const std::vector<DeadLetter>& letters);

}  // namespace catamaran::sim::queues
