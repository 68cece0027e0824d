#include "broker/mirror/verify/verifications.h"

namespace catamaran::broker::mirror {

Verifications::Verifications(const Lifeline& life)
    : Polled(life, {.name = "comparisons of a mirror", .runs_max = 4}) {}

}  // namespace catamaran::broker::mirror
