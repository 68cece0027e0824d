// A replica as its shard and the shard's parts keep it: its core, and their notes about it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/replica/core/replica_core.h"
#include "broker/replica/driver/losses.h"
#include "broker/replica/driver/old_read_pace.h"
#include "storage/disk_scheduler.h"

namespace catamaran::broker {

struct ShardReplica;
using ShardReplicaRef = std::shared_ptr<ShardReplica>;
// Replicas with equal deadlines keep the order in which they were added.
using ReplicaDeadlines = std::multimap<MonotonicTime, ShardReplicaRef>;

// Only its shard's thread uses it. Running jobs keep it alive.
struct ShardReplica {
  ShardReplica(BrokerId self, storage::LogIdentity identity, ReplicaConfig config,
               uint64_t first_session)
      : core(self, std::move(identity), config, first_session) {}

  ReplicaCore core;
  uint32_t key = 0;          // ShardKey()
  bool is_internal = false;  // its topic is

  // ReplicaShard's.
  std::optional<size_t> turn;           // in its MaintenanceRounds; none once it is closing
  MonotonicTime wake_at = kNever;       // its key in the deadlines; kNever: it isn't there
  ReplicaDeadlines::iterator deadline;  // its entry there
  bool opening_at_start = false;        // the start waits for it
  bool discard_local_log = false;       // its directory is damaged and is deleted first
  bool sets_aside = false;              // instead of deleting it
  bool is_rival = false;                // see storage::MarkAsRival()
  bool given_up = false;                // a new replica replaces it and copies everything again
  std::optional<storage::DiskScheduler::Ticket> job;  // until it has ended or was hurried
  size_t cold_requests = 0;                           // that the tier has
  size_t deletions = 0;                               // of records, without an answer yet
  Offset logged_start{0};                             // LogStartMove() has reported up to here
  MonotonicTime starts_routine_until;

  // WaitingReads'.
  MonotonicTime old_turn = kNever;  // of its old reads; it stays if they are cancelled
  LaggingReaders lagging;
  int64_t first_due = INT64_MAX;  // no waiting read is due at a smaller growth of the log

  // ControllerReports' and SavedMarks'.
  bool awaits_report = false;
  bool awaits_mark = false;
  std::pair<Offset, Offset> marked{0, 0};  // core.committed_offsets() when it last awaited one

  // ReplicaVerifier's.
  // Set while the job of ReplicaCore::Verify() is in flight, and called after the core has taken
  // its end. It must own neither the replica nor the shard.
  absl::AnyInvocable<void(const ShardReplicaRef&, const absl::StatusOr<storage::ScrubResult>&)>
      on_verified;
  int64_t verified_log_id = 0;  // see ReplicaCheck::log_id. 0: no verification has come here yet

  // Its current part of the gauges.
  int64_t parked_reads = 0;
  bool open = false;
  bool failed = false;                   // until a restart, or until it is deleted or recreated
  std::optional<Unreadable> unreadable;  // as in Losses
  int64_t log_bytes = 0;
  int64_t lag_records = 0;  // of its followers
  int64_t cleanable_bytes = 0;
  int64_t dirty_bytes = 0;
};

}  // namespace catamaran::broker
