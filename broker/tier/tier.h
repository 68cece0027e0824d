// Tiered storage on one broker. README.md has its invariants and failures.
#pragma once

#include <memory>

#include "broker/replica/core/tier_messages.h"
#include "broker/tier/context.h"
#include "broker/tier/status.h"

namespace catamaran::broker {

// Thread-safe. Each `done` runs once, on the executor. Destroy it when that runs nothing any more.
class Tier : public TierSink {
 public:
  static std::shared_ptr<Tier> Create(TierSeams seams, TierOptions options, Random random);

  // For the restores, before Start(). `on_stop` runs on the executor when the context's tasks end.
  virtual tier::TierContext* ShareContext(Task on_stop) = 0;
  virtual void Start() = 0;
  // Answers the waiting reads, and begins nothing more.
  virtual void Stop() = 0;

  // Call it when all brokers have passed the check of the bucket. Unless it `is_forced`, it refuses
  // a bucket without any of this cluster's objects.
  virtual void Enable(bool is_forced, tier::Done done) = 0;
  // False: the bucket wasn't contested.
  virtual void Confirm(tier::Result<bool> done) = 0;
  // For a partition that this broker leads. Repeat it until it's finished.
  virtual void Repair(TopicPartitionId partition, TierRepairOrder order,
                      tier::Result<TierRepair> done) = 0;
  // For a partition that this broker leads. Repeat it from the result's `next`.
  virtual void Verify(TopicPartitionId partition, Offset from,
                      tier::Result<TierVerification> done) = 0;
  virtual std::shared_ptr<const TierStatus> status() const = 0;  // up to a second old

  virtual void CheckInvariants() const = 0;  // for simulations, between the executor's tasks
};

}  // namespace catamaran::broker
