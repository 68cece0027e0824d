// The broker's counters. Hot paths add to plain atomics, sharded by thread so that cores don't
// share cache lines; a scrape merges them (served by broker/http). Every name is in
// docs/metrics.md.
//
// Classes that count get a `Counters&` at construction. Cores don't count: their drivers do.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "base/clock.h"
#include "broker/methods/methods.h"

namespace catamaran::broker {

// X(enumerator, metric name without prefix and label, label or "", help)
#define CATAMARAN_BROKER_COUNTERS(X)                                                               \
  X(kProduceBytes, "produce_bytes_total", "", "Bytes of record batches that producers wrote")      \
  X(kProduceBatches, "produce_batches_total", "", "Record batches that producers wrote")           \
  X(kProduceRecords, "produce_records_total", "", "Records that producers wrote")                  \
  X(kProduceDuplicates, "produce_duplicate_batches_total", "",                                     \
    "Batches that producers sent again after they were stored, and that weren't stored twice")     \
  X(kProduceErrors, "produce_errors_total", "",                                                    \
    "Record batches of producers that were rejected or failed")                                    \
  X(kFetchBytes, "fetch_bytes_total", "", "Bytes of record batches that clients read")             \
  X(kFetchRequests, "fetch_requests_total", "",                                                    \
    "Reads of partitions by clients. A Kafka fetch reads only the partitions that have changed")   \
  X(kFetchErrors, "fetch_errors_total", "", "Reads of partitions by clients that failed")          \
  X(kFetchFromMemory, "fetch_memory_total", "",                                                    \
    "Reads of partitions that were served from memory")                                            \
  X(kFetchFromDisk, "fetch_disk_total", "", "Reads of partitions that were served from disk")      \
  X(kFetchDelayed, "fetch_delayed_total", "",                                                      \
    "Reads of old data that waited, so that writes stay quick (storage.old_reads_percent)")        \
  X(kTierUploads, "tier_uploads_total", "",                                                        \
    "Objects with records that were uploaded and committed")                                       \
  X(kTierUploadedBytes, "tier_uploaded_bytes_total", "", "Bytes that were written to the bucket")  \
  X(kTierDownloadedBytes, "tier_downloaded_bytes_total", "",                                       \
    "Bytes that were read from the bucket, also to verify uploads")                                \
  X(kTierDeletions, "tier_deleted_objects_total", "", "Objects that were deleted from the bucket") \
  X(kTierRequests, "tier_requests_total", "", "Requests to the bucket, without their retries")     \
  X(kTierErrors, "tier_errors_total", "", "Requests to the bucket that failed after all retries")  \
  X(kMirrorBytes, "mirror_fetched_bytes_total", "",                                                \
    "Bytes of record batches that mirrors fetched")                                                \
  X(kLogAppends, "log_appends_total", "",                                                          \
    "Writes to partition logs. One write can contain several batches")                             \
  X(kLogAppendErrors, "log_append_errors_total", "", "Writes to partition logs that failed")       \
  X(kLogAppendsBlocked, "log_appends_blocked_total", "",                                           \
    "Small writes that kept a shard busy for 10 ms or more. If one waited for the disk, other "    \
    "threads do such writes for 10 s")                                                             \
  X(kLogSyncs, "log_syncs_total", "", "Syncs to disk. One sync can cover several partitions")      \
  X(kLogSyncErrors, "log_sync_errors_total", "",                                                   \
    "Failed syncs to disk. Stays at 1 after the first failure, since the partition logs then "     \
    "reject appends until the broker restarts")                                                    \
  X(kJournalBytes, "journal_bytes_total", "",                                                      \
    "Bytes written to the journal, which makes small writes to many partitions durable together")  \
  X(kJournalRetirements, "journal_retirements_total", "",                                          \
    "Journal files that became free again, since their records are synced in the logs")            \
  X(kLogsOpened, "log_opens_total", "", "Partition logs that were opened")                         \
  X(kLogRecoveries, "log_recoveries_total", "",                                                    \
    "Partition logs that needed a recovery scan when they were opened")                            \
  X(kLogTailsCut, "log_tails_cut_total", "",                                                       \
    "Incomplete batches at the end of a log that recovery removed")                                \
  X(kLogCutsBelowHighWatermark, "log_cuts_below_high_watermark_total", "",                         \
    "Truncations that removed records which all in-sync replicas had. Acknowledged records might " \
    "be lost")                                                                                     \
  X(kLogRebuilds, "log_rebuilds_total", "",                                                        \
    "Damaged partition logs that were replaced with a new copy from the leader")                   \
  X(kScrubbedBytes, "scrub_bytes_total", "",                                                       \
    "Bytes of stored records that the daily check verified")                                       \
  X(kScrubFindings, "scrub_findings_total", "",                                                    \
    "Damaged places that the daily check or a read found in partition logs")                       \
  X(kScrubRepairs, "scrub_repairs_total", "",                                                      \
    "Damaged places in partition logs that were repaired from another replica")                    \
  X(kGroupRebalances, "group_rebalances_total", "",                                                \
    "Rebalances of consumer groups: changes of the members' partitions")                           \
  X(kTransactionsCommitted, "transactions_committed_total", "",                                    \
    "Transactions that were committed")                                                            \
  X(kTransactionsAborted, "transactions_aborted_total", "",                                        \
    "Transactions that were aborted, for any reason")                                              \
  X(kTransactionsTimedOut, "transactions_timed_out_total", "",                                     \
    "Transactions that were aborted because of their timeout")                                     \
  X(kTransactionsOrphaned, "transactions_orphaned_total", "",                                      \
    "Parts of transactions that a partition or group aborted, since their coordinator didn't "     \
    "know them")                                                                                   \
  X(kQueueDeliveries, "queue_deliveries_total", "", "Records that queues locked for a worker")     \
  X(kQueueAccepted, "queue_accepted_total", "", "Records of queues that workers accepted")         \
  X(kQueueReleased, "queue_released_total", "",                                                    \
    "Attempts that failed because a worker released its record or left")                           \
  X(kQueueExpired, "queue_locks_expired_total", "",                                                \
    "Attempts that failed because the lock expired")                                               \
  X(kQueueDeadLetters, "queue_dead_letters_total", "", "Dead letters that queues wrote")           \
  X(kQueueDeadLetterErrors, "queue_dead_letter_errors_total", "",                                  \
    "Writes of dead letters that failed, and are tried again")                                     \
  X(kQueueDropped, "queue_dropped_total", "",                                                      \
    "Dead records that queues without a topic for dead letters dropped")                           \
  X(kQueueDeleted, "queue_deleted_total", "",                                                      \
    "Records that were deleted before a queue had finished them")                                  \
  X(kQueueJobsExpired, "queue_expired_records_total", "",                                          \
    "Records of queues that expired before a worker finished them")                                \
  X(kQueueInvalidTimes, "queue_invalid_times_total", "",                                           \
    "Records of queues that died because a header had an invalid time")                            \
  X(kQueueFiltered, "queue_filtered_total", "", "Records that the filters of queues left out")     \
  X(kTableWrites, "table_writes_total", "", "Requests whose changes tables have stored")           \
  X(kTableConflicts, "table_conflicts_total", "",                                                  \
    "Writes to tables that were rejected because a condition didn't hold")                         \
  X(kTableRefusals, "table_refusals_total", "",                                                    \
    "Calls that tables refused because of a limit of their memory")                                \
  X(kTableLeasesExpired, "table_leases_expired_total", "",                                         \
    "Leases that tables deleted because nobody had renewed them")                                  \
  X(kSegmentsDeleted, "log_segments_deleted_total", "",                                            \
    "Segments that were deleted by retention or by delete-records")                                \
  X(kCompactionRuns, "compaction_runs_total", "", "Finished compactions of partition logs")        \
  X(kCompactionBytesRead, "compaction_read_bytes_total", "", "Bytes that compaction read")         \
  X(kCompactionBytesFreed, "compaction_freed_bytes_total", "",                                     \
    "Disk space in bytes that compaction freed")                                                   \
  X(kRpcRefusedOverload, "rpc_refused_overload_total", "",                                         \
    "Requests and stream messages that were rejected because a limit was reached")                 \
  X(kConnections, "rpc_connections_total", "", "Streams that clients opened")                      \
  X(kKafkaRequests, "kafka_requests_total", "", "Requests of clients that use Kafka's protocol")   \
  X(kKafkaDisconnects, "kafka_disconnects_total", "",                                              \
    "Connections of Kafka clients that the broker closed because of an error or a limit")          \
  X(kConsoleRequests, "console_requests_total", "", "Requests to the API on listen.console")       \
  X(kConsoleRefusals, "console_foreign_requests_total", "",                                        \
    "Requests on listen.console that were refused because of their origin or host name")           \
  X(kRegistryRequests, "schema_requests_total", "", "Requests on listen.schemas")                  \
  X(kSchemaRefusals, "schema_rejected_batches_total", "",                                          \
    "Record batches that were rejected because of a topic's schema.validation settings")           \
  X(kQuorumLeaderChanges, "quorum_leader_changes_total", "",                                       \
    "Changes of the metadata quorum's leader that this broker noticed")                            \
  X(kTlsFailures, "tls_handshake_failures_total", "",                                              \
    "TLS handshakes that failed or took too long")                                                 \
  X(kCertificatesRefused, "tls_certificates_refused_total", "",                                    \
    "Replaced certificate files that were refused, so that the old ones stay in use")              \
  X(kConnectionsRefused, "connections_refused_total", "",                                          \
    "Connections that were closed because of a limit on their address or on the time to log in")   \
  X(kLogins, "logins_total", "", "Logins that succeeded")                                          \
  X(kLoginFailures, "login_failures_total", "", "Logins that failed")                              \
  X(kDenials, "permission_denials_total", "",                                                      \
    "Requests that the ACLs deny, whether that is enforced or only logged")                        \
  X(kThrottled, "quota_throttled_total", "",                                                       \
    "Requests after which a client had to pause because of its quota")                             \
  X(kAuditDropped, "audit_dropped_total", "",                                                      \
    "Events that are missing in the audit log, because they came too fast or the file failed")

enum class Counter : uint8_t {
#define X(enumerator, name, label, help) enumerator,
  CATAMARAN_BROKER_COUNTERS(X)
#undef X
};
inline constexpr size_t kCounterCount = 0
#define X(enumerator, name, label, help) +1
    CATAMARAN_BROKER_COUNTERS(X)
#undef X
    ;

// X(enumerator, metric name, help): a value that goes up and down.
#define CATAMARAN_BROKER_GAUGES(X)                                                                \
  X(kInflightBytes, "rpc_inflight_bytes", "Bytes of requests in progress")                        \
  X(kAwaitingAdmission, "rpc_waiting", "Requests and streams that wait for room in the limits")   \
  X(kInflight, "rpc_inflight", "Requests and stream messages in progress")                        \
  X(kKafkaConnections, "kafka_connections", "Open connections of Kafka clients")                  \
  X(kConsoleStreams, "console_streams",                                                           \
    "Reads of records and watches that are open on listen.console")                               \
  X(kOpenStreams, "rpc_open_streams", "Open streams of clients")                                  \
  X(kParkedFetches, "fetch_parked", "Reads that are waiting for new records")                     \
  X(kPartitions, "partitions", "Partitions that this broker leads")                               \
  X(kLogsOpen, "logs_open", "Open partition logs")                                                \
  X(kLogsFailed, "logs_failed",                                                                   \
    "Partition logs that reject writes after a disk failure, until the broker restarts")          \
  X(kPartitionsUnreadable, "partitions_unreadable",                                               \
    "Partitions that this broker leads with records that are damaged on every replica")           \
  X(kDataAside, "committed_data_aside",                                                           \
    "1 while this broker keeps data aside that the cluster might lack, until it is confirmed")    \
  X(kLogBytes, "log_size_bytes", "Size of all open partition logs in bytes")                      \
  X(kReplicationLag, "replication_lag_records",                                                   \
    "Records by which followers lag behind this broker, for all partitions that it leads")        \
  X(kTierBytes, "tier_bucket_bytes",                                                              \
    "Bytes of readable records in the bucket, for all partitions that this broker leads")         \
  X(kTierPendingBytes, "tier_pending_bytes",                                                      \
    "Bytes that wait for their upload, for all partitions that this broker leads")                \
  X(kTierLag, "tier_upload_lag_seconds",                                                          \
    "The longest time that a record has waited for its upload, where uploads aren't paused")      \
  X(kTierStalled, "tier_partitions_stalled",                                                      \
    "Tiered partitions that this broker leads, and for which it can't use the bucket")            \
  X(kTierDamaged, "tier_partitions_damaged",                                                      \
    "Tiered partitions that this broker leads with missing or damaged objects")                   \
  X(kTierContested, "tier_bucket_contested",                                                      \
    "1 if a copy of this cluster has used the bucket, or this cluster was rolled back, until it " \
    "is confirmed")                                                                               \
  X(kMirrorLagRecords, "mirror_lag_records",                                                      \
    "Offsets by which the mirrored partitions that this broker leads are behind their sources")   \
  X(kMirrorLag, "mirror_lag_seconds",                                                             \
    "The longest time since a mirrored partition that this broker leads was complete")            \
  X(kMirrorStopped, "mirror_partitions_stopped",                                                  \
    "Mirrored partitions that this broker leads, and that wait for a person")                     \
  X(kMirrorsDiffering, "mirrors_differing",                                                       \
    "On the controller: mirrors whose topics, offsets, ACLs or schemas don't follow")             \
  X(kCompactionLogBytes, "compaction_log_bytes",                                                  \
    "Size of the compacted topics' logs in bytes, without the parts that can't be compacted yet") \
  X(kCompactionDirtyBytes, "compaction_dirty_bytes",                                              \
    "Bytes of the compacted topics' logs that are waiting for compaction")

enum class Gauge : uint8_t {
#define X(enumerator, name, help) enumerator,
  CATAMARAN_BROKER_GAUGES(X)
#undef X
};
inline constexpr size_t kGaugeCount = 0
#define X(enumerator, name, help) +1
    CATAMARAN_BROKER_GAUGES(X)
#undef X
    ;

// X(enumerator, metric name, help): a distribution of durations, in seconds.
#define CATAMARAN_BROKER_HISTOGRAMS(X)                                                       \
  X(kLogAppend, "log_append_duration_seconds", "Time of one write to a partition log")       \
  X(kLogSync, "log_fsync_duration_seconds", "Time of one sync to disk")                      \
  X(kProduce, "produce_duration_seconds",                                                    \
    "Time from the arrival of a producer's batch to its answer")                             \
  X(kFetchDisk, "fetch_disk_duration_seconds", "Time of one read from disk")                 \
  X(kQuorumLeaderless, "quorum_leaderless_duration_seconds",                                 \
    "Length of each period without a known leader of the metadata quorum")                   \
  X(kQueueStore, "queue_store_duration_seconds", "Time to store the settlements of a queue") \
  X(kGroupCommit, "group_commit_duration_seconds", "Time to commit the offsets of a consumer group")

enum class Histogram : uint8_t {
#define X(enumerator, name, help) enumerator,
  CATAMARAN_BROKER_HISTOGRAMS(X)
#undef X
};
inline constexpr size_t kHistogramCount = 0
#define X(enumerator, name, help) +1
    CATAMARAN_BROKER_HISTOGRAMS(X)
#undef X
    ;
// Upper bounds in microseconds (0.1 ms to 10 s); one more bucket has the longer ones.
inline constexpr std::array<int64_t, 16> kHistogramBoundsMicros = {
    100,    250,     500,     1'000,   2'500,     5'000,     10'000,    25'000,
    50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};

// Methods with one label (broker/methods/methods.h) are counted together, as the first of them.
inline constexpr std::array<Method, kMethods.size()> kCountedAs = [] {
  std::array<Method, kMethods.size()> first{};
  for (const MethodInfo& info : kMethods) {
    size_t i = 0;
    while (kMethods[i].label != info.label) ++i;
    first[static_cast<size_t>(info.method)] = kMethods[i].method;
  }
  return first;
}();
inline constexpr size_t kStatusCodes = 17;  // canonical codes 0 to 16

// All counters of the process. Thread-safe, wait-free; an addition takes about 3 ns.
class Counters {
 public:
  Counters();
  Counters(const Counters&) = delete;
  Counters& operator=(const Counters&) = delete;

  void Add(Counter counter, int64_t by = 1) {
    Mine().counters[static_cast<size_t>(counter)].fetch_add(by, std::memory_order_relaxed);
  }
  // A gauge is the sum of all threads' changes, so one thread can subtract what another has added.
  void Change(Gauge gauge, int64_t by) {
    Mine().gauges[static_cast<size_t>(gauge)].fetch_add(by, std::memory_order_relaxed);
  }
  void Observe(Histogram histogram, Duration value);
  // Call it when a call has ended, or for an answer on a stream. `code`: canonical, 0 to 16.
  void CountCall(Method method, int code, Duration took);

  // Merged over all shards. Each value is exact, but they aren't from the same moment.
  int64_t Get(Counter counter) const;
  int64_t Get(Gauge gauge) const;
  struct HistogramValue {
    std::array<uint64_t, kHistogramBoundsMicros.size() + 1> buckets{};  // not cumulative
    uint64_t sum_nanos = 0;
    uint64_t count() const;
  };
  HistogramValue Get(Histogram histogram) const;
  int64_t GetCalls(Method method, int code) const;
  HistogramValue GetCallDurations(Method method) const;

 private:
  static constexpr size_t kShards = 8;
  struct AtomicHistogram {
    std::array<std::atomic<uint64_t>, kHistogramBoundsMicros.size() + 1> buckets{};
    std::atomic<uint64_t> sum_nanos{0};
    void Observe(Duration value);
    void AddTo(HistogramValue& total) const;
  };
  struct alignas(64) Shard {
    std::array<std::atomic<int64_t>, kCounterCount> counters{};
    std::array<std::atomic<int64_t>, kGaugeCount> gauges{};
    std::array<AtomicHistogram, kHistogramCount> histograms{};
    std::array<std::array<std::atomic<int64_t>, kStatusCodes>, kMethods.size()> calls{};
    std::array<AtomicHistogram, kMethods.size()> call_durations{};
  };
  static size_t ThreadIndex();
  Shard& Mine() { return shards_[ThreadIndex() % kShards]; }

  std::array<Shard, kShards> shards_;
};

}  // namespace catamaran::broker
