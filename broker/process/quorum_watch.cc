#include "broker/process/quorum_watch.h"

#include <chrono>
#include <utility>

#include "base/error.h"
#include "base/periodic.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr Duration kLookInterval = std::chrono::milliseconds(400);

}  // namespace

void QuorumWatch::Start() {
  if (options_.metadata->node() == nullptr) return;
  Look();
  options_.executor->PostAt(NextPeriod(options_.clock->Now(), kLookInterval), [this] { Start(); });
}

void QuorumWatch::Look() {
  raft::RaftNodeStatus status = options_.metadata->node()->status();
  const bool must_rejoin =
      status.outdated || (status.ahead && status.state == raft::NodeState::kFailed);
  if (must_rejoin && !options_.state->stopping && !std::exchange(outdated_, true)) {
    options_.on_outdated(status);
  }
  if (status.state != raft::NodeState::kOpening) options_.state->store_open = true;
  const bool registered = options_.registration->epoch() != 0;
  if (registered && ReasonOf(status.failure) == Reason::kDirectoryMismatch && !outdated_) {
    options_.on_displaced(FromAbsl(status.failure.message()));
  }
  if (status.removed && !std::exchange(removed_, true)) OnRemoved();
  if (registered && status.state == raft::NodeState::kFailed && !std::exchange(failed_, true)) {
    OnFailed(status.failure);
  }
  if (status.leader.has_value() && status.failure.ok()) led_at_ = options_.clock->Now();
  TendSpare(options_.logs_lacked_room() || status.storage_full);
  MutexLock lock(&mu_);
  latest_ = std::move(status);
}

// The disk space reserved for a start also helps now: a deletion must be recorded before it frees
// space.
void QuorumWatch::TendSpare(bool full) {
  if (!full && options_.directory->has_spare()) return;
  auto tend = [directory = options_.directory, full] {
    full ? (void)directory->DropSpare() : directory->RestoreSpare();
  };
  options_.pool->Submit(IoLane::kBackground, std::move(tend), options_.executor, [] {});
}

// This broker's metadata is no longer updated, so clients must use other brokers.
void QuorumWatch::OnRemoved() {
  options_.log(LogLevel::kWarning, "broker_removed",
               "This broker was removed from the cluster. Stop it.", {});
  options_.front->Leave();
  options_.metadata->watch_hub().Close(
      MakeError(Reason::kShuttingDown, "This broker was removed. Use another one."));
}

// As above, except that the only broker of a cluster continues to answer clients.
void QuorumWatch::OnFailed(const absl::Status& failure) {
  options_.log(
      LogLevel::kError, "metadata_stopped",
      Cat("The metadata store of this broker failed. The broker leads no partitions until it is "
          "restarted. Check the disk, then restart it. Cause: ",
          FromAbsl(failure.message())),
      {});
  if (options_.metadata->image()->brokers().size() < 2) return;
  options_.front->Leave();
  options_.metadata->watch_hub().Close(
      MakeError(Reason::kShuttingDown, "This broker's metadata store failed. Use another one."));
}

bool QuorumWatch::HasLackedLeaderFor(Duration time) const {
  return options_.clock->Now() - led_at_.load() > time + kLookInterval;
}

raft::RaftNodeStatus QuorumWatch::Latest() const {
  MutexLock lock(&mu_);
  return latest_;
}

}  // namespace catamaran::broker
