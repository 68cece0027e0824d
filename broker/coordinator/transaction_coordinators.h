// The transaction coordinators of this broker: one for each partition of __transaction_state that
// it leads. topic_coordinators.h runs their cores (transaction/).
#pragma once

#include <cstdint>

#include "broker/coordinator/topic_coordinators.h"
#include "broker/coordinator/transaction/coordinator.h"
#include "metadata/image/transactions_topic.h"

namespace catamaran::broker {

using metadata::kTransactionsTopic;
inline constexpr char kTransactionSubject[] = "transaction";
// Part of the format: the remainder of a producer id names its coordinator.
inline constexpr int32_t kTransactionPartitions = 16;

inline PartitionIndex CoordinatorOf(ProducerId producer) {
  return PartitionIndex(static_cast<int32_t>(producer.value() % kTransactionPartitions));
}

inline CoordinatedTopic TransactionsTopic() {
  return {.name = kTransactionsTopic,
          .partition_count = kTransactionPartitions,
          .configs = {{"cleanup.policy", "compact"},
                      {"durability", "sync"},
                      {"segment.bytes", "33554432"},
                      {"unclean.leader.election.enable", "false"}},
          .subject = kTransactionSubject,
          .content = "transactions"};
}

// The key of a command is its transactional id.
using TransactionCoordinators = TopicCoordinators<TransactionCoordinator>;

}  // namespace catamaran::broker
