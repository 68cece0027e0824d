#include "broker/service/access.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/replica/core/not_leading.h"
#include "broker/service/invalid_field.h"
#include "broker/service/rights.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker {
namespace {

// `topic`: null if none has the id. The denial doesn't tell the name, which the request lacks.
absl::Status AuthorizeById(const ServiceContext& context, const Caller& caller, Operation operation,
                           const metadata::TopicState* topic) {
  const absl::Status status = context.authorizer->Authorize(
      caller, operation, topic == nullptr ? kAnyTopic : TopicNamed(topic->name));
  return absl::IsPermissionDenied(status) ? Denial(caller, operation, kAnyTopic) : status;
}

absl::Status NoTopicWithId(TopicId id) {
  return MakeError(Reason::kUnknownTopic,
                   Cat("There is no topic with the id ", id.uuid.ToString(),
                       ": it was deleted, this broker doesn't know it yet, or the caller isn't "
                       "allowed to see it. Refresh the metadata."),
                   {{"topic_id", id.uuid.ToString()}});
}

absl::Status CheckFoundById(const ServiceContext& context, const Caller& caller,
                            Operation operation, TopicId id, const metadata::TopicState* topic) {
  if (topic != nullptr && topic->deletion) topic = nullptr;  // E2 in docs/invariants.md
  const absl::Status status = AuthorizeById(context, caller, operation, topic);
  if (topic == nullptr) return status.ok() ? NoTopicWithId(id) : status;
  const bool is_hidden =
      absl::IsPermissionDenied(status) && context.authorizer->May(caller, operation, kAnyTopic) &&
      !context.authorizer->May(caller, Operation::kDescribe, TopicNamed(topic->name));
  // With open names, everybody has the right on some topic. A consumer that a topic's first ACL
  // locks out must get the denial, since librdkafka waits for an unknown id in silence.
  return is_hidden && !HasOpenNames(*context.metadata->image()) ? NoTopicWithId(id) : status;
}

absl::StatusOr<CatalogTopicRef> Checked(Operation operation,
                                        absl::StatusOr<CatalogTopicRef> topic) {
  if (topic.ok() && operation == Operation::kWrite) {
    CATAMARAN_RETURN_IF_ERROR(CheckTakesRecords(*(*topic)->topic));
  }
  return topic;
}

absl::Status NoTopicInImage(std::string_view name) {
  const std::string what = Shown(name.substr(0, metadata::kTopicNameBytesMax));
  return MakeError(Reason::kUnknownTopic,
                   Cat("There is no topic '", what, "'. List the topics, or create it first."),
                   {{"topic", what}});
}

}  // namespace

absl::Status CheckTakesRecords(const metadata::TopicState& topic) {
  if (!topic.mirror || !topic.mirror->follows()) return CheckNotInternal(topic);
  return ReadOnlyError(absl::StrCat("Topic '", topic.name, "'"), /*follows_mirror=*/true);
}

absl::Status CheckNotInternal(const metadata::TopicState& topic) {
  if (!topic.internal) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidTopicName,
      absl::StrCat(
          "Topic '", topic.name,
          "' is internal: clients can read it, but can't write to it or delete from it. To change "
          "the committed offsets of a consumer group, use 'catamaran group reset-offsets'. To end "
          "a transaction, use 'catamaran transaction abort'."),
      {{"topic", topic.name}});
}

absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, std::string_view name,
                                          std::string_view id) {
  CATAMARAN_RETURN_IF_ERROR(context.authorizer->Authorize(caller, operation, TopicNamed(name)));
  return Checked(operation, context.catalog->FindByName(name, id));
}

absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, TopicId id) {
  absl::StatusOr<CatalogTopicRef> topic = context.catalog->FindById(id);
  CATAMARAN_RETURN_IF_ERROR(
      CheckFoundById(context, caller, operation, id, topic.ok() ? (*topic)->topic.get() : nullptr));
  return Checked(operation, std::move(topic));
}

absl::StatusOr<metadata::TopicRef> FindTopic(const ServiceContext& context,
                                             const metadata::MetadataImage& image,
                                             const Caller& caller, Operation operation,
                                             std::string_view name) {
  CATAMARAN_RETURN_IF_ERROR(context.authorizer->Authorize(caller, operation, TopicNamed(name)));
  metadata::TopicRef topic = image.FindTopic(name);
  if (topic == nullptr) return NoTopicInImage(name);
  return topic;
}

absl::StatusOr<metadata::TopicRef> FindTopic(const ServiceContext& context,
                                             const metadata::MetadataImage& image,
                                             const Caller& caller, Operation operation,
                                             TopicId id) {
  metadata::TopicRef topic = image.FindTopic(id);
  CATAMARAN_RETURN_IF_ERROR(CheckFoundById(context, caller, operation, id, topic.get()));
  return topic;
}

absl::StatusOr<metadata::TopicRef> FindValidTopic(const ServiceContext& context,
                                                  const metadata::MetadataImage& image,
                                                  const Caller& caller, Operation operation,
                                                  std::string_view name) {
  absl::StatusOr<metadata::TopicRef> topic = FindTopic(context, image, caller, operation, name);
  if (absl::IsNotFound(topic.status())) {
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(name, /*internal=*/true));
  }
  return topic;
}

std::vector<metadata::TopicRef> TopicsFor(const ServiceContext& context,
                                          const metadata::MetadataImage& image,
                                          const Caller& caller) {
  std::vector<metadata::TopicRef> topics;
  for (const auto& [name, topic] : image.topics()) {
    if (context.authorizer->May(caller, Operation::kDescribe, TopicNamed(name)))
      topics.push_back(topic);
  }
  return topics;
}

absl::Status AuthorizeTopic(const ServiceContext& context, const metadata::MetadataImage& image,
                            const Caller& caller, Operation operation, TopicId id) {
  return AuthorizeById(context, caller, operation, image.FindNamedTopic(id).get());
}

bool MayDescribe(const ServiceContext& context, const metadata::MetadataImage& image,
                 const Caller& caller, TopicId id) {
  const metadata::TopicRef topic = image.FindTopic(id);
  if (topic != nullptr && topic->deletion) return false;
  return context.authorizer->May(caller, Operation::kDescribe,
                                 topic == nullptr ? kAnyTopic : TopicNamed(topic->name));
}

absl::StatusOr<metadata::ImageRef> ImageFor(const ServiceContext& context, const Caller& caller,
                                            Operation operation) {
  CATAMARAN_RETURN_IF_ERROR(context.authorizer->Authorize(caller, operation, kTheCluster));
  return context.metadata->image();
}

absl::StatusOr<FoundPartition> FindLedPartition(const ServiceContext& context, const Caller& caller,
                                                Operation operation,
                                                const PartitionAddress& address) {
  CATAMARAN_RETURN_IF_ERROR(address.topic.status());
  FoundPartition found;
  CATAMARAN_ASSIGN_OR_RETURN(found.topic, FindTopic(context, caller, operation, *address.topic));
  CATAMARAN_RETURN_IF_ERROR(context.catalog->CheckLeader(*found.topic, address.partition));
  found.partition = address.partition;
  found.expected_epoch = address.leader_epoch;
  return found;
}

absl::StatusOr<FoundPartition> FindReadablePartition(const ServiceContext& context,
                                                     const Caller& caller,
                                                     const PartitionAddress& address,
                                                     std::string_view rack) {
  CATAMARAN_RETURN_IF_ERROR(address.topic.status());
  FoundPartition found;
  CATAMARAN_ASSIGN_OR_RETURN(found.topic,
                             FindTopic(context, caller, Operation::kRead, *address.topic));
  found.partition = address.partition;
  found.expected_epoch = address.leader_epoch;
  const TopicCatalog& catalog = *context.catalog;
  const absl::Status leads = catalog.CheckLeader(*found.topic, found.partition);
  if (!leads.ok() && ReasonOf(leads) != Reason::kNotLeader) return leads;
  const BrokerId near = catalog.FindNear(*found.topic, found.partition, rack);
  found.follows = !leads.ok();
  if (found.follows && near != catalog.self()) return leads;
  if (near != catalog.self()) found.preferred = near;
  return found;
}

absl::StatusOr<TopicPartitionId> FindPartition(const ServiceContext& context,
                                               const metadata::MetadataImage& image,
                                               const Caller& caller, const std::string& topic,
                                               const std::string& topic_id, int32_t partition) {
  absl::StatusOr<metadata::TopicRef> asked;
  if (topic_id.empty()) {
    asked = FindTopic(context, image, caller, Operation::kRead, topic);
  } else if (const std::optional<Uuid> id = Uuid::FromBytes(topic_id); id.has_value()) {
    asked = FindTopic(context, image, caller, Operation::kRead, TopicId{*id});
    if (asked.ok() && !topic.empty() && (*asked)->name != topic) {
      return MakeError(
          Reason::kTopicIdMismatch,
          absl::StrCat("Topic '", topic,
                       "' has another id: it was deleted and recreated. Refresh the metadata."),
          {{"topic", topic}, {"topic_id", id->ToString()}});
    }
  } else {
    return InvalidField("topic_id", "must have 16 bytes.");
  }
  if (!asked.ok() && !absl::IsNotFound(asked.status())) return asked.status();
  const metadata::TopicRef found = asked.value_or(nullptr);
  if (found == nullptr) {
    return MakeError(
        Reason::kUnknownTopic,
        absl::StrCat("There is no topic '", topic,
                     topic_id.empty() ? "'." : "' with this id. It might have been deleted."),
        {{"topic", topic}});
  }
  if (partition < 0 || partition >= static_cast<int64_t>(found->partitions.size())) {
    return MakeError(
        Reason::kUnknownPartition,
        absl::StrCat("Topic '", found->name, "' has ", found->partitions.size(),
                     " partitions, numbered from 0. It has no partition ", partition, "."),
        {{"topic", found->name}, {"partition", absl::StrCat(partition)}});
  }
  return TopicPartitionId{found->id, PartitionIndex(partition)};
}

}  // namespace catamaran::broker
