#include "broker/service/produce/leader_pipes.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/routing/router.h"
#include "broker/service/produce/produce_terms.h"

namespace catamaran::broker {
namespace {

// Limits a call that has more than one batch.
constexpr size_t kCallBytesMax = 4 << 20;

absl::Status NotSent() {
  return MakeError(Reason::kLeaderUnknown,
                   "The records weren't sent to their leader, because earlier ones have failed, "
                   "the leader has changed, or "
                   "the stream has ended. Resume the session, and send them again.");
}

}  // namespace

void LeaderPipes::Send(CatalogTopicRef topic, std::vector<OutgoingBatch> batches) {
  {
    MutexLock lock(&mu_);
    topic_ = std::move(topic);
    for (OutgoingBatch& batch : batches) {
      Lane& lane = lanes_[batch.partition];
      if (lane.waiting++ == 0) lane.epoch = EpochOf(batch.partition);
      waiting_.push_back(std::move(batch));
    }
  }
  Pump();
}

void LeaderPipes::Close() {
  MutexLock lock(&mu_);
  closed_ = true;
}

std::vector<BrokerId> LeaderPipes::AwaitedLeaders() const {
  MutexLock lock(&mu_);
  std::vector<BrokerId> leaders;
  for (const auto& [leader, calls] : calls_) leaders.push_back(leader);
  return leaders;
}

// A thread that finds another one at work leaves its batches to that one's next pass.
void LeaderPipes::Pump() {
  for (bool is_pumper = false;; is_pumper = true) {
    Taken taken;
    CatalogTopicRef topic;
    {
      MutexLock lock(&mu_);
      if (pumping_ && !is_pumper) return;
      taken = Take();
      pumping_ = !taken.loads.empty() || !taken.rejected.empty();
      if (!pumping_) return;
      topic = topic_;
    }
    for (auto& [leader, load] : taken.loads) Start(topic, leader, std::move(load.batches));
    for (OutgoingBatch& batch : taken.rejected) batch.reply(NotSent());
  }
}

LeaderEpoch LeaderPipes::EpochOf(PartitionIndex partition) const {
  return topic_->topic->partitions[static_cast<size_t>(partition.value())].leader_epoch;
}

LeaderPipes::Taken LeaderPipes::Take() {
  Taken taken;
  if (waiting_.empty()) return taken;
  const int64_t pass = ++passes_;
  const BrokerId self = context_->catalog->self();
  for (OutgoingBatch& batch : std::exchange(waiting_, {})) {
    Lane& lane = lanes_.at(batch.partition);
    lane.has_failed |= policy_.acks != Acks::kAll && lane.epoch != EpochOf(batch.partition);
    if (lane.has_failed || closed_) {
      --lane.waiting;
      taken.rejected.push_back(std::move(batch));
      continue;
    }
    // Without a leader, this broker rejects the batch at once.
    const BrokerId leader =
        context_->router.FindLeader(call_, *topic_, batch.partition).value_or(self);
    const bool keeps_order =  // invariant 1
        lane.under_way == 0 || lane.sent_in == pass || (leader == self && lane.at == self);
    Load& load = taken.loads[leader];
    if (lane.held_in == pass || !keeps_order || (leader != self && !Fits(leader, load, batch))) {
      lane.held_in = pass;
      waiting_.push_back(std::move(batch));
      continue;
    }
    --lane.waiting;
    ++lane.under_way;
    lane.at = leader;
    lane.sent_in = pass;
    load.bytes += batch.batch.size();
    load.batches.push_back(std::move(batch));
  }
  std::erase_if(taken.loads, [](const auto& each) { return each.second.batches.empty(); });
  for (const auto& [leader, load] : taken.loads) {
    if (leader != self) ++calls_[leader];
  }
  return taken;
}

// AppendAtLeaders must not have to split a load.
bool LeaderPipes::Fits(BrokerId leader, const Load& load, const OutgoingBatch& batch) const {
  const auto calls = calls_.find(leader);
  if (calls != calls_.end() && calls->second >= kCallsPerLeaderMax) return false;
  const size_t bytes_max = std::min(kCallBytesMax, context_->limits.request_bytes_max / 2);
  return load.batches.empty() || (load.batches.size() < kPartitionsPerRequestMax &&
                                  load.bytes + batch.batch.size() <= bytes_max);
}

void LeaderPipes::Start(const CatalogTopicRef& topic, BrokerId leader,
                        std::vector<OutgoingBatch> batches) {
  std::shared_ptr<Trip> trip;
  for (OutgoingBatch& batch : batches) {
    if (trip == nullptr || leader == context_->catalog->self()) {
      trip = std::make_shared<Trip>(Trip{.leader = leader});
    }
    trip->partitions.push_back(batch.partition);
    batch.reply = [self = shared_from_this(), trip, partition = batch.partition,
                   records = ParseBatchHeader(batch.batch)->record_count,
                   reply = std::move(batch.reply)](absl::StatusOr<ProduceOutcome> outcome) mutable {
      const bool is_stored = outcome.ok() || WasStoredBefore(outcome.status(), records);
      const bool frees = self->OnOutcome(trip.get(), partition, is_stored);
      reply(std::move(outcome));
      if (frees) self->Pump();
    };
  }
  AckPolicy policy = policy_;
  policy.deadline = context_->clock->Now() + timeout_;
  AppendAtLeaders(*context_, call_, topic, policy, std::move(batches));
}

bool LeaderPipes::OnOutcome(Trip* trip, PartitionIndex partition, bool is_stored) {
  MutexLock lock(&mu_);
  lanes_.at(partition).has_failed |= !is_stored;
  if (++trip->outcomes < trip->partitions.size()) return false;
  for (const PartitionIndex each : trip->partitions) --lanes_.at(each).under_way;
  const auto calls = calls_.find(trip->leader);
  if (calls == calls_.end()) return lanes_.at(partition).waiting > 0;
  if (--calls->second == 0) calls_.erase(calls);
  return !waiting_.empty();
}

}  // namespace catamaran::broker
