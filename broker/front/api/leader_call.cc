#include "broker/front/api/leader_call.h"

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::broker {

bool SendsOn(const ApiContext& context, const CallContext& call) {
  return context.remote_calls != nullptr && !call.forwarded;
}

absl::StatusOr<BrokerId> FindServer(const ApiContext& context, const CallContext& call,
                                    const CatalogTopic& topic, PartitionIndex partition) {
  const auto& partitions = topic.topic->partitions;
  const bool exists =
      partition.value() >= 0 && static_cast<size_t>(partition.value()) < partitions.size();
  if (exists && SendsOn(context, call)) {
    const BrokerId leader = partitions[static_cast<size_t>(partition.value())].leader;
    if (leader != kNoBroker) return leader;
  }
  CATAMARAN_RETURN_IF_ERROR(context.catalog->CheckLeader(topic, partition));
  return context.catalog->self();
}

bool IsMisrouted(const absl::Status& status) {
  switch (ReasonOf(status)) {
    case Reason::kNotLeader:
    case Reason::kLeaderUnknown:
    // This broker's metadata has it, so the metadata of one of the two brokers is stale.
    case Reason::kUnknownTopic:
    case Reason::kUnknownPartition:
    // The broker's partitions are getting new leaders.
    case Reason::kShuttingDown:
      return true;
    default:
      return false;
  }
}

absl::Status MisroutedTwice(const absl::Status& status) {
  return MakeError(
      Reason::kLeaderUnknown,
      absl::StrCat("The partition's leader is changing, or this broker doesn't know the new leader "
                   "yet. The request was rejected. Retry after a short pause. Last error: ",
                   std::string(status.message())));
}

}  // namespace catamaran::broker
