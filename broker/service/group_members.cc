#include "broker/service/group_members.h"

#include "base/error.h"
#include "broker/service/access.h"

namespace catamaran::broker {

std::string MemberHostOf(const Caller& caller) {
  const std::string& address = caller.address;
  const size_t family = address.find(':');
  const size_t port = address.rfind(':');
  return family == std::string::npos || port <= family
             ? address
             : address.substr(family + 1, port - family - 1);
}

std::string AuditedPartition(const TopicPartitionId& id, const metadata::MetadataImage& image) {
  const metadata::TopicRef topic = image.FindTopic(id.topic);
  return PartitionName(topic ? topic->name : id.topic.uuid.ToString(), id.partition);
}

absl::Status AuthorizeSubscription(const ServiceContext& context, const Caller& caller,
                                   const std::vector<std::string>& topics) {
  absl::Status allowed;
  for (const std::string& topic : topics) {
    allowed.Update(context.authorizer->Authorize(caller, Operation::kDescribe, TopicNamed(topic)));
  }
  return allowed;
}

absl::Status AuthorizeTopics(const ServiceContext& context, const Caller& caller,
                             Operation operation, const PartitionSet& partitions) {
  const metadata::ImageRef image = context.metadata->image();
  for (size_t i = 0; i < partitions.size(); ++i) {
    if (i > 0 && partitions[i].topic == partitions[i - 1].topic) continue;
    CATAMARAN_RETURN_IF_ERROR(
        AuthorizeTopic(context, *image, caller, operation, partitions[i].topic));
  }
  return absl::OkStatus();
}

std::function<bool(const std::string&)> ListedGroupsOf(const ServiceContext& context,
                                                       const Caller& caller) {
  const Authorizer* const authorizer = context.authorizer;
  const bool sees_all = authorizer->May(caller, Operation::kDescribe, kTheCluster);
  return [authorizer, caller, sees_all](const std::string& group) {
    return sees_all || authorizer->May(caller, Operation::kDescribe, GroupNamed(group));
  };
}

}  // namespace catamaran::broker
