// The partitions in a classic consumer's join, as it names them. consumer_protocol.cc reads them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/coordinator/group/types.h"

namespace catamaran::broker {

// The partitions that a member kept while it joined, by the topic's name, whether they exist or
// not.
std::map<std::string, std::vector<int32_t>> ReportedPartitions(const ClassicProfile& profile);

}  // namespace catamaran::broker
