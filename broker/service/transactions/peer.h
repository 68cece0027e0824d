// What one broker asks another about transactions. It asks itself in the same way.
#pragma once

#include <set>
#include <vector>

#include "broker/service/transactions/transactions.h"

namespace catamaran::broker {

// Thread-safe. Each method replies exactly once, on any thread, perhaps after this object's end.
// The callers have checked all rights.
class TransactionPeer {
 public:
  virtual ~TransactionPeer() = default;

  // ---- of a coordinator ----
  virtual void Permit(PermitCommand command) = 0;
  virtual void Inquire(PartitionIndex coordinator, InquireCommand command) = 0;
  virtual void AbortProducer(ProducerPair producer, Reply<bool> reply) = 0;

  // ---- of the leader of some participants ----
  // Replies with the base offset of each batch, once everything is stored.
  virtual void WritePart(TransactionPart part, Reply<std::vector<Offset>> reply) = 0;
  // Replies with the participants that have their marker, within kMarkerAttemptMax.
  virtual void WriteMarkers(MarkerOrder order, Reply<std::set<Participant>> reply) = 0;
};

// How long a participant has for its part of a writer's transaction.
inline constexpr Duration kWritePartTimeMax = std::chrono::seconds(10);
static_assert(kWritePartTimeMax < kWriteTimeout);

}  // namespace catamaran::broker
