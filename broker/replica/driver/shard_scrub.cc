// ReplicaShard: takes the steps of the daily scrub (scrub_rounds.h), and reports what they find.
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {

void ReplicaShard::Scrub(TopicPartitionId partition, std::optional<Offset> from,
                         absl::AnyInvocable<void(std::optional<Offset>)> reply) {
  executor_->Post([self = shared_from_this(), partition, from, reply = std::move(reply)]() mutable {
    if (self->stopping_) return;
    const auto it = self->by_id_.find(partition);
    if (it == self->by_id_.end()) return reply(std::nullopt);
    const ReplicaRef replica = it->second;
    if (from.has_value()) replica->core.ContinueScrubAt(*from);
    const bool has_more = replica->core.Scrub(self->Now());
    self->Drain(replica);
    reply(has_more ? std::optional(replica->core.scrubbed_to()) : std::nullopt);
  });
}

void ReplicaShard::CountScrub(const ReplicaCore& core, const ReplicaCore::Output& output) const {
  seams_.counters->Add(Counter::kScrubbedBytes, output.scrubbed_bytes);
  seams_.counters->Add(Counter::kScrubFindings, output.damages_found);
  seams_.counters->Add(Counter::kScrubRepairs, output.damages_repaired);
  if (output.damages_found > 0) {
    Warn(absl::StrCat("the log of ", core.identity().directory,
                      " is damaged on this disk. It is repaired from another replica, if there is "
                      "one. Check whether the disk is failing."));
  }
  if (output.damages_repaired > 0) {
    Warn(absl::StrCat("damage in the log of ", core.identity().directory,
                      " was repaired from another replica."));
  }
}

void ReplicaShard::StartReadTask(const ReplicaRef& replica, ReplicaCore::Output::ReadTask task) {
  auto running = std::make_shared<ReplicaCore::Output::ReadTask>(std::move(task));
  seams_.pool->Submit(
      IoLane::kRead, [running] { running->read(); }, executor_,
      [self = shared_from_this(), replica, running] {
        replica->core.OnReadTaskDone(std::move(*running), self->Now());
        self->Drain(replica);
      });
}

}  // namespace catamaran::broker
