// The configuration of a partition's log: its identity, and the settings of its topic.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "base/batch/batch.h"
#include "base/ids.h"

namespace catamaran::storage {

class CachePool;
class RecoveryBudget;

// Settings that can change while the log is open (the topic's settings, with Kafka's names).
struct LogConfig {
  int64_t segment_bytes = 1 << 30;            // segment.bytes; at least the largest batch
  int64_t segment_ms = 604'800'000;           // segment.ms: a segment older than this is rolled
  int64_t retention_bytes = -1;               // retention.bytes: -1 keeps any size
  int64_t retention_ms = 604'800'000;         // retention.ms: -1 keeps any age
  bool delete_old_segments = true;            // cleanup.policy has "delete"
  bool compact = false;                       // cleanup.policy has "compact"
  double min_cleanable_dirty_ratio = 0.5;     // min.cleanable.dirty.ratio
  int64_t delete_retention_ms = 86'400'000;   // delete.retention.ms
  int64_t min_compaction_lag_ms = 0;          // min.compaction.lag.ms
  int64_t max_compaction_lag_ms = INT64_MAX;  // max.compaction.lag.ms
  int64_t index_interval_bytes = 16 << 10;    // index.interval.bytes: one index entry per this much
  int64_t producer_expiry_ms = 86'400'000;    // the state of idle producers expires after this
  TimestampType timestamp_type = TimestampType::kCreateTime;
  // No client writes, so the log needs only the producers with an open transaction.
  bool is_read_only_copy = false;
  // A record's age counts from its arrival. False is for rules whose deletions lose nothing.
  bool spares_old_arrivals = true;
  // Retention has paused for so long, until that time. The pause adds nothing to an age.
  int64_t paused_ms = 0;
  TimestampMs paused_until{0};
  bool uses_journal = false;  // keeps small appends for SyncTarget::entries
  // What might be a break in an incomplete end becomes a hole, for other replicas to judge.
  bool keeps_behind_breaks = false;
  bool keeps_torn_ends = true;  // in files of their own (torn_ends.h)
  bool is_aside = false;  // the log was set aside. It doesn't open if a part would have to be again
  uint32_t salt = 0;      // of the data directory (salt.h)
  std::shared_ptr<RecoveryBudget> recovery_budget = nullptr;  // of all logs of the broker, or none
  // For the latest batches; null: TailPool(). It doesn't change while the log is open.
  std::shared_ptr<CachePool> tail_cache = nullptr;

  // retention_ms, with the pause while records from before its end can be left.
  int64_t AgeLimitMs(TimestampMs now) const {
    if (retention_ms < 0 || now - paused_until > retention_ms) return retention_ms;
    return retention_ms + std::min(paused_ms, INT64_MAX - retention_ms);
  }
};

struct LogIdentity {
  std::string directory;       // "<topic>-<partition>" under the data directory
  TopicPartitionId partition;  // checked against the directory's topic-id file
};

}  // namespace catamaran::storage
