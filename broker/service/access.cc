#include "broker/service/access.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::broker {
namespace {

absl::StatusOr<CatalogTopicRef> Checked(const Caller& caller, Operation operation,
                                        absl::StatusOr<CatalogTopicRef> topic) {
  if (topic.ok()) {
    CATAMARAN_RETURN_IF_ERROR(CheckAccess(caller, operation, *(*topic)->topic));
  }
  return topic;
}

}  // namespace

absl::Status CheckAccess(const Caller&, Operation operation, const metadata::TopicState& topic) {
  return operation == Operation::kWrite ? CheckNotInternal(topic) : absl::OkStatus();
}

absl::Status CheckNotInternal(const metadata::TopicState& topic) {
  if (!topic.internal) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidTopicName,
      absl::StrCat(
          "Topic '", topic.name,
          "' is internal: clients can read it, but can't write to it or delete from it. To change "
          "the committed offsets of a consumer group, use 'catamaran group reset-offsets'."),
      {{"topic", topic.name}});
}

absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, std::string_view name,
                                          std::string_view id) {
  return Checked(caller, operation, context.catalog->FindByName(name, id));
}

absl::StatusOr<CatalogTopicRef> FindTopic(const ServiceContext& context, const Caller& caller,
                                          Operation operation, TopicId id) {
  return Checked(caller, operation, context.catalog->FindById(id));
}

metadata::TopicRef FindTopic(const metadata::MetadataImage& image, const Caller& caller,
                             Operation operation, std::string_view name) {
  metadata::TopicRef topic = image.FindTopic(name);
  const bool found = topic != nullptr && CheckAccess(caller, operation, *topic).ok();
  return found ? topic : nullptr;
}

metadata::TopicRef FindTopic(const metadata::MetadataImage& image, const Caller& caller,
                             Operation operation, TopicId id) {
  const metadata::TopicRef topic = image.FindTopic(id);
  return topic == nullptr ? nullptr : FindTopic(image, caller, operation, topic->name);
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

}  // namespace catamaran::broker
