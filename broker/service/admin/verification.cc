#include "broker/service/admin/verification.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/replica/core/shard_slot.h"
#include "broker/replica/driver/replica_verifier.h"
#include "broker/service/access.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {
namespace {

// A request that was found valid.
struct VerificationScope {
  metadata::ImageRef image;
  metadata::TopicRef topic;  // null: all
  std::optional<PartitionIndex> partition;
  std::optional<VerifyPlace> place;
};

absl::StatusOr<VerificationScope> FindVerificationScope(const ServiceContext& context,
                                                        const Caller& caller,
                                                        const VerificationRequest& request) {
  VerificationScope scope;
  CATAMARAN_ASSIGN_OR_RETURN(scope.image, ImageFor(context, caller, Operation::kAlter));
  if (request.bytes_per_second != 0 && request.bytes_per_second < kVerifyBytesPerSecondMin) {
    return InvalidField("bytes_per_second",
                        Cat("is ", request.bytes_per_second, ". Use at least ",
                            kVerifyBytesPerSecondMin, ", or 0 for the default."));
  }
  if (!request.resume_token.empty()) {
    scope.place = DecodeVerifyPlace(request.resume_token);
    if (!scope.place.has_value()) {
      return InvalidField("resume_token",
                          "isn't valid. Pass that of the previous answer, or none to begin.");
    }
  }
  if (request.topic.empty()) {
    if (request.partition.has_value()) return InvalidField("partition", "needs a `topic`.");
    return scope;
  }
  CATAMARAN_ASSIGN_OR_RETURN(scope.topic, FindValidTopic(context, *scope.image, caller,
                                                         Operation::kDescribe, request.topic));
  scope.partition = request.partition;
  if (scope.partition.has_value() &&
      scope.image->FindPartition({scope.topic->id, *scope.partition}) == nullptr) {
    return MakeError(
        Reason::kUnknownPartition,
        Cat("Topic '", request.topic, "' has ", scope.topic->partitions.size(),
            " partitions, numbered from 0. It has no partition ", scope.partition->value(), "."),
        {{"topic", request.topic}, {"partition", Cat(scope.partition->value())}});
  }
  if (scope.place.has_value() && scope.place->check.partition.topic != scope.topic->id) {
    return MakeError(Reason::kTopicIdMismatch,
                     Cat("Topic '", request.topic,
                         "' was recreated during its verification. Begin a new verification."),
                     {{"topic", request.topic}});
  }
  return scope;
}

// The next replicas of `self`, by topic id and partition, and one more than a call verifies. The
// replica of the place comes first, even if it has left, since the place might have its damage.
std::vector<ReplicaVerifier::Target> ListVerifyTargets(const VerificationScope& scope,
                                                       BrokerId self) {
  std::vector<ReplicaVerifier::Target> targets;
  const TopicPartitionId* after = scope.place ? &scope.place->check.partition : nullptr;
  if (after != nullptr) {
    const metadata::TopicRef topic = scope.image->FindTopic(after->topic);
    const uint32_t key = topic == nullptr ? 0 : ShardKey(topic->directory(), after->partition);
    targets.push_back({*after, key});
  }
  std::vector<const metadata::TopicState*> topics;
  if (scope.topic != nullptr) {
    topics.push_back(scope.topic.get());
  } else {
    for (const metadata::TopicRef& topic : scope.image->stored_topics()) {
      if (after == nullptr || topic->id >= after->topic) topics.push_back(topic.get());
    }
  }
  std::sort(topics.begin(), topics.end(), [](auto* a, auto* b) { return a->id < b->id; });
  for (const metadata::TopicState* topic : topics) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<int32_t>(i))};
      if (after != nullptr && id <= *after) continue;
      if (scope.partition.has_value() && id.partition != *scope.partition) continue;
      if (!metadata::Holds(topic->partitions[i].replicas, self)) continue;
      targets.push_back({id, ShardKey(topic->directory(), id.partition)});
      if (targets.size() > kVerifyReplicasPerCallMax) return targets;
    }
  }
  return targets;
}

// A topic that the caller can't describe is verified, too, or the result would be incomplete. Its
// name is left out, and so is the problem, which can have the name of its directory.
NamedCheck NameCheck(const ServiceContext& context, const metadata::MetadataImage& image,
                     const Caller& caller, const ReplicaCheck& check) {
  NamedCheck named;
  named.check = check.Concluded();
  const metadata::TopicRef topic = image.FindTopic(check.partition.topic);
  if (topic == nullptr) return named;
  if (context.authorizer->May(caller, Operation::kDescribe, TopicNamed(topic->name))) {
    named.topic = topic->name;
    named.is_deleted = static_cast<bool>(topic->deletion);
  } else if (!check.problem.empty()) {
    named.check.problem = "Only a user who can describe the topic sees the reason.";
  }
  return named;
}

}  // namespace

void VerifyOwnReplicas(const ServiceContext& context, const Caller& caller,
                       const VerificationRequest& request, Reply<VerificationPart> reply) {
  absl::StatusOr<VerificationScope> found = FindVerificationScope(context, caller, request);
  if (!found.ok()) return reply(found.status());
  if (context.activity->stopping) {
    return reply(MakeError(Reason::kShuttingDown,
                           "The broker is shutting down. Repeat the request when it is back."));
  }
  ReplicaVerifier::Done answer = [&context, caller, image = found->image, then = std::move(reply)](
                                     absl::StatusOr<ReplicaVerifier::Result> result) mutable {
    if (!result.ok()) return then(result.status());
    VerificationPart part;
    for (const ReplicaCheck& check : result->ended) {
      part.ended.push_back(NameCheck(context, *image, caller, check));
    }
    if (result->next.has_value()) {
      part.current = NameCheck(context, *image, caller, result->next->check);
      part.resume_token = EncodeVerifyPlace(*result->next);
    }
    then(std::move(part));
  };
  // Listing the replicas of many topics takes a while.
  context.RunOnPool(
      [&context, request, scope = *std::move(found), done = std::move(answer)]() mutable {
        ReplicaVerifier::Order order;
        order.executor = context.executor;
        order.clock = context.clock;
        order.shards = context.replicas->shards();
        order.targets = ListVerifyTargets(scope, context.self);
        order.has_more = order.targets.size() > kVerifyReplicasPerCallMax;
        order.place = scope.place;
        order.bytes_per_second =
            request.bytes_per_second == 0 ? kVerifyBytesPerSecondDefault : request.bytes_per_second;
        order.deadline = request.deadline;
        ReplicaVerifier::Run(std::move(order), std::move(done));
      });
}

}  // namespace catamaran::broker
