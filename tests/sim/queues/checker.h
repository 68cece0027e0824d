// Judges a chronicle by Q1 to Q6 of docs/invariants.md. A moment is known only as a span, and
// something is a violation only if it's one for all moments of the spans.
#pragma once

#include <vector>

#include "tests/sim/queues/chronicle.h"

namespace catamaran::sim::queues {

// All but Q3, at any time.
void CheckDeliveries(Chronicle* chronicle);

struct DeadLetter {
  int32_t partition = 0;
  v1::StoredRecord record;
};
// Q3, once the queue has reported that nothing is left, and the logs were read.
void CheckEnds(Chronicle* chronicle, const std::vector<DeadLetter>& letters);

}  // namespace catamaran::sim::queues
