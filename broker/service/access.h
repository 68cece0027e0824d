// From the name or id in a request to the topic: the only way, so that a caller's permissions are
// checked in one place (tests/tidy rejects other uses of TopicCatalog's finders).
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/methods/methods.h"
#include "broker/service/service_context.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Whether the caller can do that to the topic. No caller can write to internal topics.
absl::Status CheckAccess(const Caller& caller, Operation operation,
                         const metadata::TopicState& topic);
// kInvalidTopicName: a change of its records would change what groups have committed.
absl::Status CheckNotInternal(const metadata::TopicState& topic);

// Errors: those of TopicCatalog::FindByName and CheckAccess. `id` is optional.
absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, std::string_view name,
                                          std::string_view id = {});
absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, TopicId id);

// For requests about the metadata itself. Null: there is no such topic for this caller.
metadata::TopicRef FindTopic(const metadata::MetadataImage& image, const Caller& caller,
                             Operation operation, std::string_view name);
metadata::TopicRef FindTopic(const metadata::MetadataImage& image, const Caller& caller,
                             Operation operation, TopicId id);

// A partition as a request names it.
struct PartitionAddress {
  // Or why the front found no id in the request: the answer for this partition.
  absl::StatusOr<TopicId> topic;
  PartitionIndex partition{0};
  std::optional<LeaderEpoch> leader_epoch;  // the one that the caller knows
};

struct FoundPartition {
  CatalogTopicRef topic;
  PartitionIndex partition{0};
  std::optional<LeaderEpoch> expected_epoch;
  bool follows = false;            // another broker leads; this one has a replica near the reader
  BrokerId preferred = kNoBroker;  // a broker that is nearer to the reader than this leader
};

// A partition that this broker leads. Errors: those of FindTopic and TopicCatalog::CheckLeader.
absl::StatusOr<FoundPartition> FindLedPartition(const ServiceContext& context, const Caller& caller,
                                                Operation operation,
                                                const PartitionAddress& address);
// For a reader in `rack`, which can be empty: an in-sync follower there serves reads, too
// (KIP-392).
absl::StatusOr<FoundPartition> FindReadablePartition(const ServiceContext& context,
                                                     const Caller& caller,
                                                     const PartitionAddress& address,
                                                     std::string_view rack);

}  // namespace catamaran::broker
