// What a coordinator asks and tells the leaders of its queues' partitions.
#pragma once

#include <vector>

#include "broker/service/queues/admin.h"

namespace catamaran::broker {

// As in InspectedQueue, without reports, and without the topics that the caller can't describe.
std::vector<InspectedPartition> PartitionsToInspect(const ServiceContext& context,
                                                    const Caller& caller,
                                                    const QueueOutline& queue);

// Fills in the reports, with one call of Queues::Inspect. `model` says what to redrive.
void AskLeaders(const ServiceContext& context, std::vector<InspectedQueue> queues,
                QueueInspection model, absl::AnyInvocable<void(std::vector<InspectedQueue>)> done);

// Tells them that these partitions have another state, or none. Then replies with `queue`, even
// after errors: a leader that has missed it loses its lease.
void TellLeaders(const ServiceContext& context, QueueOutline queue, const PartitionSet& reset,
                 const PartitionSet& removed, Reply<QueueOutline> reply);

}  // namespace catamaran::broker
