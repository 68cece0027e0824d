// ReplicaShard: verifies its replicas' sealed segments, one after another, at a steady pace.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// Maximum number of replicas without anything to verify that one step skips.
constexpr int kReplicasPerScrubStep = 100;

}  // namespace

void ReplicaShard::ScheduleScrub(Duration after) {
  if (scrub_.bytes_per_second <= 0) return;
  executor_->PostAt(seams_.clock->Now() + after, [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->OnScrubStep();
  });
}

void ReplicaShard::OnScrubStep() {
  if (stopping_) return;
  const Times now = Now();
  const Duration pause = std::chrono::nanoseconds(
      static_cast<int64_t>(1e9 * kScrubStepBytes / static_cast<double>(scrub_.bytes_per_second)));
  if (!scrub_round_begun_.has_value()) scrub_round_begun_ = now.mono;
  for (int i = 0; i < kReplicasPerScrubStep; ++i) {
    const auto next = replicas_.upper_bound(scrub_after_);
    if (next == replicas_.end()) {
      scrub_after_ = TopicPartitionId();
      const MonotonicTime begun = *std::exchange(scrub_round_begun_, std::nullopt);
      return ScheduleScrub(std::max<Duration>(pause, begun + scrub_.round_min - now.mono));
    }
    const auto [partition, replica] = *next;
    const bool more = replica->core.Scrub(now);
    Drain(replica);
    if (more) break;
    scrub_after_ = partition;
  }
  ScheduleScrub(pause);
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
