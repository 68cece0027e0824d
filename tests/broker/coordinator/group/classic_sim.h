// A group of Kafka's classic protocol in virtual time: README.md.
#pragma once

#include <cstdint>
#include <string>

namespace catamaran::broker {

// Returns the first invariant that didn't hold, or an empty string.
std::string RunClassicSim(uint64_t seed);

}  // namespace catamaran::broker
