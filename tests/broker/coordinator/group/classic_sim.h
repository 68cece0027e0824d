// A group of Kafka's classic protocol in virtual time: README.md.
#pragma once

#include <cstdint>

#include "tests/sim/harness/campaign.h"

namespace catamaran::broker {

campaign::SeedResult RunClassicSim(uint64_t seed);

}  // namespace catamaran::broker
