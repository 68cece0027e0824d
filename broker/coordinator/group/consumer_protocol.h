// The bytes that members of classic groups of the type "consumer" exchange. Later versions only
// append fields, so the start of every version reads the same.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/types.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

inline constexpr char kConsumerProtocolType[] = "consumer";

// Returns a subscription's topics, sorted and without invalid names, or nullopt if the bytes aren't
// a subscription.
std::optional<std::vector<std::string>> ParseConsumerTopics(std::string_view metadata);
// Returns the assigned partitions that exist. The set is empty if the bytes aren't an assignment.
PartitionSet ParseConsumerAssignment(std::string_view assignment,
                                     const metadata::MetadataImage& image);
// Whether the bytes are empty, or an assignment without user data.
bool IsPlainAssignment(std::string_view assignment);

// The subscription of a classic member in a ConsumerGroup, without the topics that it must not know
// about. Returns nullopt unless the member is a plain consumer.
std::optional<Subscription> ConsumerSubscriptionOf(const ClassicProfile& profile,
                                                   const TopicFilter& may_describe);
// The existing partitions that a member kept while it joined. An eager member keeps none.
PartitionSet ConsumerOwnedOf(const ClassicProfile& profile, const metadata::MetadataImage& image);

// Both functions write version 0.
std::string EncodeConsumerTopics(const std::vector<std::string>& topics);
std::string EncodeConsumerAssignment(const PartitionSet& partitions,
                                     const metadata::MetadataImage& image);

}  // namespace catamaran::broker
