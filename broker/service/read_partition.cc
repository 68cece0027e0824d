// ReadPartition: reads, checks the caller's right again, and confirms the leadership before it
// reports an offset past the end.
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/service/read.h"

namespace catamaran::broker {

absl::Status CheckStillLeads(TopicCatalog& catalog, TopicId topic, PartitionIndex partition,
                             LeaderEpoch epoch) {
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef now, catalog.FindById(topic));
  CATAMARAN_RETURN_IF_ERROR(catalog.CheckLeader(*now, partition));
  const auto index = static_cast<size_t>(partition.value());
  if (now->topic->partitions[index].leader_epoch == epoch) return absl::OkStatus();
  return MakeError(Reason::kLeaderUnknown,
                   absl::StrCat("The leader of ", PartitionName(now->topic->name, partition),
                                " is changing. The request was rejected. Retry after a short "
                                "pause."));
}

absl::Status CheckStillMayRead(const Authorizer& authorizer, const Caller& caller,
                               const CatalogTopic& topic) {
  const NamedResource resource = TopicNamed(topic.topic->name);
  // A denial that is only logged was logged when the read began.
  if (authorizer.May(caller, Operation::kRead, resource)) return absl::OkStatus();
  const absl::Status refusal = authorizer.Authorize(caller, Operation::kRead, resource);
  // Without the name, since the request might have had only the id.
  return absl::IsPermissionDenied(refusal) ? Denial(caller, Operation::kRead, {Resource::kTopic})
                                           : refusal;
}

ReadReply CheckedReply(const ServiceContext& context, std::shared_ptr<const Caller> caller,
                       const CatalogTopicRef& topic, PartitionIndex partition,
                       ReadReply unchecked) {
  return [&context, caller = std::move(caller), topic, partition, reply = std::move(unchecked)](
             absl::Status status, ReadOutcome outcome) mutable {
    if (absl::Status lost = CheckStillMayRead(*context.authorizer, *caller, *topic); !lost.ok()) {
      ReadOutcome withheld;
      withheld.data.bytes = outcome.data.bytes;
      return reply(std::move(lost), std::move(withheld));
    }
    if (!outcome.past_end) return reply(std::move(status), std::move(outcome));
    TopicCatalog* const catalog = context.catalog;
    catalog->service()->Refresh([catalog, id = topic->topic->id, partition,
                                 reply = std::move(reply), status = std::move(status),
                                 outcome = std::move(outcome)](bool current) mutable {
      if (!current) {
        status = MakeError(Reason::kLeaderUnknown,
                           "This broker can't reach the controller, so the partition might have a "
                           "new leader. Refresh the metadata from another broker, then retry.");
      } else if (absl::Status leads =
                     CheckStillLeads(*catalog, id, partition, outcome.view.leader_epoch);
                 !leads.ok()) {
        status = std::move(leads);
      }
      reply(std::move(status), std::move(outcome));
    });
  };
}

void ReadPartition(const ServiceContext& context, std::shared_ptr<const Caller> caller,
                   const CatalogTopicRef& topic, PartitionIndex partition, ReadCommand command) {
  command.reply =
      CheckedReply(context, std::move(caller), topic, partition, std::move(command.reply));
  context.replicas->Read(*topic, partition, std::move(command));
}

}  // namespace catamaran::broker
