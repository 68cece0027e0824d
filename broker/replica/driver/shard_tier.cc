// ReplicaShard: carries the replicas' requests to broker/tier, and their results back.
#include <utility>

#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {

void ReplicaShard::AskTier(const ReplicaRef& replica, ReplicaCore::Output& out) {
  if (out.led_log == nullptr && out.cold_reads.empty() && out.cold_lookups.empty()) return;
  const TopicPartitionId& partition = replica->core.identity().partition;
  const auto back = [&](auto event) {
    return [weak = weak_from_this(), replica, event](auto asked, auto found) {
      const auto self = weak.lock();
      if (self == nullptr) return;
      self->executor_->Post(
          [self, replica, event, request = std::move(asked), result = std::move(found)]() mutable {
            --replica->cold_requests;
            (replica->core.*event)(std::move(request), std::move(result));
            self->Drain(replica);
          });
    };
  };
  if (out.led_log != nullptr) seams_.tier->Report(std::move(*out.led_log));
  replica->cold_requests += out.cold_reads.size() + out.cold_lookups.size();
  for (ColdRead& read : out.cold_reads) {
    seams_.tier->Read(partition, std::move(read), back(&ReplicaCore::OnColdRead));
  }
  for (ColdLookup& lookup : out.cold_lookups) {
    seams_.tier->Lookup(partition, std::move(lookup), back(&ReplicaCore::OnColdLookup));
  }
}

}  // namespace catamaran::broker
