// Resolves the topic name or id in a request, and authorizes the caller's operation. A denial comes
// first, whether the topic exists or not. tests/tidy makes the fronts use these functions.
//
// An id that no topic has, and the id of a topic that the caller can't even describe, get the same
// answer: a denial if the caller has that right on no topic at all, and otherwise kUnknownTopic.
// Clients give up at a denial, so a client must not get one because its topic was just created or
// recreated. With open names, an existing topic gets the denial instead. No function here finds a
// topic in the trash, not even for the broker itself.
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

// Returns kInvalidTopicName for an internal topic, whose records clients must not change.
absl::Status CheckNotInternal(const metadata::TopicState& topic);
// The same, and kPermissionDenied while it follows a mirror.
absl::Status CheckTakesRecords(const metadata::TopicState& topic);

// Errors: a denial, those of TopicCatalog::FindByName, and for a write those of CheckTakesRecords.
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
// Like FindTopic, but returns kInvalidTopicName for a name that no topic can have.
absl::StatusOr<metadata::TopicRef> FindValidTopic(const ServiceContext& context,
                                                  const metadata::MetadataImage& image,
                                                  const Caller& caller, Operation operation,
                                                  std::string_view name);

// Finds a partition that the caller can read, by the topic's id, or by its name if the id is empty.
// Errors: a denial, kUnknownTopic, kTopicIdMismatch, kUnknownPartition.
absl::StatusOr<TopicPartitionId> FindPartition(const ServiceContext& context,
                                               const metadata::MetadataImage& image,
                                               const Caller& caller, const std::string& topic,
                                               const std::string& topic_id, int32_t partition);
// The topics that the caller can describe, by name. Call CheckAdmitted (rights.h) first.
std::vector<metadata::TopicRef> TopicsFor(const ServiceContext& context,
                                          const metadata::MetadataImage& image,
                                          const Caller& caller);
// Authorizes by a stored or assigned topic id, whose topic might have been deleted.
absl::Status AuthorizeTopic(const ServiceContext& context, const metadata::MetadataImage& image,
                            const Caller& caller, Operation operation, TopicId id);
// Like AuthorizeTopic with kDescribe, for lists: a denial isn't counted or audited. False for the
// trash.
bool MayDescribe(const ServiceContext& context, const metadata::MetadataImage& image,
                 const Caller& caller, TopicId id);

// Returns the metadata if the caller has the right to `operation` on the cluster.
absl::StatusOr<metadata::ImageRef> ImageFor(const ServiceContext& context, const Caller& caller,
                                            Operation operation);

// A partition as a request names it.
struct PartitionAddress {
  // An error means that the front found no id in the request, and becomes this partition's answer.
  absl::StatusOr<TopicId> topic;
  PartitionIndex partition{0};
  std::optional<LeaderEpoch> leader_epoch;  // the epoch that the caller knows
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
// Like FindLedPartition, for a reader in `rack`, which can be empty. An in-sync follower in that
// rack serves reads, too (KIP-392).
absl::StatusOr<FoundPartition> FindReadablePartition(const ServiceContext& context,
                                                     const Caller& caller,
                                                     const PartitionAddress& address,
                                                     std::string_view rack);

}  // namespace catamaran::broker
