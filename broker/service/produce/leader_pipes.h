// Carries the batches of one ProduceSession to their leaders, in the order of each partition. No
// leader waits for another one, and several calls to one leader can be under way.
//
// Two calls can overtake each other, and a replica of this broker takes batches in order. So:
//
// Invariants:
// 1. A partition's batches without an outcome are all in one call, or all at this broker's replica.
//    Later ones wait here, and then go together.
// 2. No batch goes after an earlier one of its partition has failed. It's rejected instead. So when
//    the client gives its sequences to other records, no call is under way that has them.
// 3. If only the leader acknowledges, a batch goes in the leader epoch that its Send has seen, or
// is
//    rejected. A later leader might not know the producer, and would accept any sequence.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "broker/service/produce/leader_append.h"

namespace catamaran::broker {

// The calls that a session has under way to one leader. More batches gather for the next one.
inline constexpr int kCallsPerLeaderMax = 5;

// Thread-safe. One thread at a time starts calls, and never under the lock. `context` must outlive
// it. Its owner limits what waits.
class LeaderPipes : public std::enable_shared_from_this<LeaderPipes> {
 public:
  // Each call has `policy`, with `timeout` from its start.
  LeaderPipes(const ServiceContext* context, CallContext call, const AckPolicy& policy,
              Duration timeout)
      : context_(context), call_(std::move(call)), policy_(policy), timeout_(timeout) {}

  // `topic` is the newest state of the session's topic. Replies can come before this returns.
  void Send(CatalogTopicRef topic, std::vector<OutgoingBatch> batches);
  // What waits, or is sent later, will be rejected. Calls no reply itself.
  void Close();
  // The other brokers that calls are under way to.
  std::vector<BrokerId> AwaitedLeaders() const;

 private:
  // The session's use of one partition.
  struct Lane {
    int waiting = 0;
    int under_way = 0;
    BrokerId at = kNoBroker;  // where they went
    bool has_failed = false;
    LeaderEpoch epoch = kNoLeaderEpoch;  // when the first of the waiting batches came
    int64_t sent_in = 0;  // the last pass in which batches went, and in which one stayed
    int64_t held_in = 0;
  };
  // Batches that go to one broker together.
  struct Load {
    size_t bytes = 0;
    std::vector<OutgoingBatch> batches;
  };
  // What one pass over the waiting batches has taken.
  struct Taken {
    std::map<BrokerId, Load> loads;
    std::vector<OutgoingBatch> rejected;
  };
  // Batches whose lanes are freed together: those of a call, or one at this broker.
  struct Trip {
    BrokerId leader = kNoBroker;
    std::vector<PartitionIndex> partitions;  // of each batch
    size_t outcomes = 0;
  };

  void Pump() ABSL_LOCKS_EXCLUDED(mu_);
  LeaderEpoch EpochOf(PartitionIndex partition) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Taken Take() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool Fits(BrokerId leader, const Load& load, const OutgoingBatch& batch) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Start(const CatalogTopicRef& topic, BrokerId leader, std::vector<OutgoingBatch> batches);
  // Returns whether waiting batches might go now.
  bool OnOutcome(Trip* trip, PartitionIndex partition, bool is_stored) ABSL_LOCKS_EXCLUDED(mu_);

  const ServiceContext* const context_;
  const CallContext call_;
  const AckPolicy policy_;
  const Duration timeout_;

  mutable Mutex mu_;
  CatalogTopicRef topic_ ABSL_GUARDED_BY(mu_);
  std::deque<OutgoingBatch> waiting_ ABSL_GUARDED_BY(mu_);  // in the order of Send
  std::map<PartitionIndex, Lane> lanes_ ABSL_GUARDED_BY(mu_);
  std::map<BrokerId, int> calls_ ABSL_GUARDED_BY(mu_);  // under way to other brokers; none is 0
  int64_t passes_ ABSL_GUARDED_BY(mu_) = 0;
  bool pumping_ ABSL_GUARDED_BY(mu_) = false;
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace catamaran::broker
