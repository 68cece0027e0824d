// The bytes that members of classic groups of the type "consumer" exchange. Later versions only
// append fields, so the start of every version reads the same.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/group/types.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

inline constexpr char kConsumerProtocolType[] = "consumer";

// Sorted, and without names that no topic can have. nullopt: the bytes aren't a subscription.
std::optional<std::vector<std::string>> ParseConsumerTopics(std::string_view metadata);
// The partitions that exist. Empty if the bytes aren't an assignment.
PartitionSet ParseConsumerAssignment(std::string_view assignment,
                                     const metadata::MetadataImage& image);

// In version 0.
std::string EncodeConsumerTopics(const std::vector<std::string>& topics);
std::string EncodeConsumerAssignment(const PartitionSet& partitions,
                                     const metadata::MetadataImage& image);

}  // namespace catamaran::broker
