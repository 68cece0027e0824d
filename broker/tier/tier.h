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

  // Call it when all brokers have passed the check of the bucket.
  virtual void Enable(tier::Done done) = 0;
  // False: the bucket wasn't contested.
  virtual void Confirm(tier::Result<bool> done) = 0;
  // For a partition that this broker leads. Repeat it until it's finished.
  virtual void Repair(TopicPartitionId partition, bool accepts_loss,
                      tier::Result<TierRepair> done) = 0;
  virtual std::shared_ptr<const TierStatus> status() const = 0;  // up to a second old
};

}  // namespace catamaran::broker
