// What a coordinator asks and tells the leaders of its queues' partitions.
#pragma once

#include <vector>

#include "broker/queue/service/admin.h"

namespace catamaran::broker {

// Returns InspectedQueue::partitions without reports, except topics that the caller can't describe.
std::vector<InspectedPartition> PartitionsToInspect(const ServiceContext& context,
                                                    const Caller& caller,
                                                    const QueueOutline& queue);

// Fills in the workers, and the reports with one call of Queues::Inspect. `model` says what to
// redrive.
void AskLeaders(const ServiceContext& context, std::vector<InspectedQueue> queues,
                QueueInspection model, absl::AnyInvocable<void(std::vector<InspectedQueue>)> done);

// Notifies the leaders that these partitions were reset or removed. Then replies with `queue`, even
// after errors: a leader that misses the notice loses its lease.
void TellLeaders(const ServiceContext& context, QueueOutline queue, const PartitionSet& reset,
                 const PartitionSet& removed, Reply<QueueOutline> reply);

}  // namespace catamaran::broker
