// From the name or id in a request to the topic, for a caller and an operation. A denial comes
// first, whether the topic exists or not. tests/tidy leaves the fronts no other way.
//
// An id that no topic has, and the id of a topic that the caller can't even describe, get the same
// answer: a denial if the caller has that right on no topic at all, and otherwise kUnknownTopic.
// Clients give up at a denial, so it must not hit one whose topic was just created or recreated.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/methods/methods.h"
#include "broker/service/service_context.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// kInvalidTopicName: a change of its records would change what groups have committed.
absl::Status CheckNotInternal(const metadata::TopicState& topic);

// Errors: a denial, those of TopicCatalog::FindByName, and for a write those of CheckNotInternal.
// `id` is optional.
absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, std::string_view name,
                                          std::string_view id = {});
absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, TopicId id);

// For requests about the metadata itself. Errors: a denial, kUnknownTopic.
absl::StatusOr<metadata::TopicRef> FindTopic(const ServiceContext& context,
                                             const metadata::MetadataImage& image,
                                             const Caller& caller, Operation operation,
                                             std::string_view name);
absl::StatusOr<metadata::TopicRef> FindTopic(const ServiceContext& context,
                                             const metadata::MetadataImage& image,
                                             const Caller& caller, Operation operation, TopicId id);
// The same, but kInvalidTopicName for a name that no topic can have.
absl::StatusOr<metadata::TopicRef> FindValidTopic(const ServiceContext& context,
                                                  const metadata::MetadataImage& image,
                                                  const Caller& caller, Operation operation,
                                                  std::string_view name);

// The topics that the caller can describe, by name. Call CheckAdmitted (rights.h) first.
std::vector<metadata::TopicRef> TopicsFor(const ServiceContext& context,
                                          const metadata::MetadataImage& image,
                                          const Caller& caller);
// For an id that is stored or assigned, so that its topic might be gone.
absl::Status AuthorizeTopic(const ServiceContext& context, const metadata::MetadataImage& image,
                            const Caller& caller, Operation operation, TopicId id);
// The same for lists: it counts and audits nothing.
bool MayDescribe(const ServiceContext& context, const metadata::MetadataImage& image,
                 const Caller& caller, TopicId id);

// The metadata, for a caller that can do that to the cluster.
absl::StatusOr<metadata::ImageRef> ImageFor(const ServiceContext& context, const Caller& caller,
                                            Operation operation);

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
