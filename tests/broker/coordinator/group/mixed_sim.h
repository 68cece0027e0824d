// A group whose members change between Kafka's two protocols, in virtual time: README.md.
#pragma once

#include <cstdint>

#include "tests/sim/harness/campaign.h"

namespace catamaran::broker {

campaign::SeedResult RunMixedSim(uint64_t seed);

}  // namespace catamaran::broker
