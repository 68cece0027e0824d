// Verifies replicas of this broker now, for `catamaran topic verify` and `catamaran broker verify`.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/executor.h"
#include "broker/replica/driver/replica_check.h"

namespace catamaran::broker {

class ReplicaShard;

// A call begins no step after the first of these times. At the second, it answers without the
// result of a step that still runs.
inline constexpr Duration kVerifyCallTime = std::chrono::seconds(1);
inline constexpr Duration kVerifyCallTimeMax = std::chrono::seconds(10);
// A replica without progress for this long is given up. After so many of them in a row, the whole
// verification is, or a disk that hangs would cost that time for each replica.
inline constexpr Duration kVerifyStallMax = std::chrono::seconds(60);
inline constexpr int64_t kVerifyStallsMax = 3;
inline constexpr int64_t kVerifyPassesMax = 3;  // over one replica

// One call's part of a verification. It reads one replica after the other, in steps of
// kScrubStepBytes, on the shard that owns the replica. It has damage repaired as a reader does, and
// counts a place as repaired only when it has read the place again.
//
// The broker keeps nothing between two calls, and shares nothing with the daily scrub. So a
// verification ends when its caller leaves, continues after a restart, and disturbs no other one.
//
// Runs on `Order::executor`. Its timer for kVerifyCallTimeMax owns it.
// Invariant: one step is under way at most, and works on a copy of the place. So the place in an
// answer is never ahead of what was read.
class ReplicaVerifier : public std::enable_shared_from_this<ReplicaVerifier> {
 public:
  struct Target {
    TopicPartitionId partition;
    uint32_t key = 0;  // ShardKey()
  };
  struct Order {
    Executor* executor = nullptr;
    Clock* clock = nullptr;
    std::vector<std::shared_ptr<ReplicaShard>> shards;
    std::vector<Target> targets;
    // Whether more replicas follow. The last target then only names the place for the next call.
    bool has_more = false;
    std::optional<VerifyPlace> place;  // of the first target. None: it hasn't begun
    int64_t bytes_per_second = 0;      // above 0
    MonotonicTime deadline = kNever;   // the caller's
  };
  struct Result {
    std::vector<ReplicaCheck> ended;
    std::optional<VerifyPlace> next;  // none: no replica is left
  };
  using Done = absl::AnyInvocable<void(absl::StatusOr<Result>)>;

  // What a step on a shard has led to.
  enum class Step : uint8_t {
    kAdvanced,
    kWaits,     // ReplicaCheck::problem says for what
    kEnded,     // the check is complete, or has a problem that no wait ends
    kGone,      // the replica has left this broker
    kStopping,  // the broker is
  };

  // Any thread. Calls `done` once, on the executor. Errors: kShuttingDown, kLimitExceeded (see
  // kVerifyStallsMax).
  static void Run(Order order, Done done);

  ReplicaVerifier(Order order, Done done) : order_(std::move(order)), done_(std::move(done)) {}

 private:
  void Begin();
  void StartStep();
  void OnStep(Step step, ReplicaCheck check);
  void Continue();
  void EndReplica(bool is_reported);
  void EndReplicaIfStalled();
  void Answer();
  void Finish(absl::StatusOr<Result> result);
  MonotonicTime Now() const { return order_.clock->Now(); }

  const Order order_;
  Done done_;  // null once it was called
  TimerId timer_ = kNoTimer;
  MonotonicTime steps_until_;
  MonotonicTime step_began_;
  MonotonicTime stalled_since_;
  int waits_ = 0;      // steps in a row without progress
  size_t target_ = 0;  // the one that `place_` belongs to
  VerifyPlace place_;
  std::vector<ReplicaCheck> ended_;
};

}  // namespace catamaran::broker
