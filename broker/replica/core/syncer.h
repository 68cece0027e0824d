// Starts a replica's syncs, in any role: when the role wants one, and when an async topic reaches
// flush.messages or flush.ms.
#pragma once

#include <algorithm>

#include "base/check.h"
#include "broker/replica/core/replica_limits.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Syncer {
 public:
  explicit Syncer(ReplicaState& replica) : replica_(replica) {}

  void OnSyncDone(const storage::SyncTarget& target, const absl::Status& status) {
    CATAMARAN_CHECK(replica_.syncs_in_flight > 0, replica_.name());
    --replica_.syncs_in_flight;
    replica_.log->FinishSync(target, status);
  }
  void OnConfigChanged() { flush_at_ = kNever; }
  void SyncBefore(Offset end) { flush_before_ = std::max(flush_before_, end); }
  void OnTruncated() { flush_before_ = std::min(flush_before_, replica_.log->end()); }

  void Advance(bool role_wants_sync) {
    storage::PartitionLog& log = *replica_.log;
    const Offset synced = log.synced_end();
    const Offset end = log.end();
    BoundUnsynced(synced, end);
    if (synced >= end || !(role_wants_sync || flush_before_ > synced)) return;
    if (replica_.syncs_in_flight >= kSyncsInFlightMax || !log.health().ok()) return;
    if (replica_.syncs_in_flight > 0 && requested_ >= end) return;
    if (replica_.output != nullptr && replica_.output->sync.has_value()) return;  // not taken yet
    replica_.Out().sync = log.TakeSync();
    requested_ = end;
    ++replica_.syncs_in_flight;
  }

 private:
  void BoundUnsynced(Offset synced, Offset end) {
    const ReplicaConfig& config = replica_.config;
    const MonotonicTime now = replica_.now.mono;
    const int64_t unsynced = end - std::max(synced, flush_before_);
    if (config.sync || unsynced <= 0) {
      flush_at_ = kNever;
      return;
    }
    if (flush_at_ == kNever && config.flush_after) flush_at_ = now + *config.flush_after;
    if (unsynced < config.flush_records && now < flush_at_) return replica_.WakeBy(flush_at_);
    flush_before_ = end;
    flush_at_ = kNever;
  }

  ReplicaState& replica_;
  Offset requested_{0};     // the end of the newest sync in flight, if there is one
  Offset flush_before_{0};  // what the bounds of an async topic want to be synced
  MonotonicTime flush_at_ = kNever;
};

}  // namespace catamaran::broker
