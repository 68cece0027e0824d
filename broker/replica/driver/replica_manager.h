// Manages all partition replicas of a broker: finds the shard that owns a partition, and monitors
// free disk space.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/replica/driver/node_seams.h"
#include "broker/replica/driver/old_read_pace.h"
#include "broker/replica/driver/space_budget.h"
#include "broker/replica/driver/space_forecast.h"
#include "broker/replica/driver/topic_catalog.h"

namespace catamaran::storage {
class CommittedMarks;
}

namespace catamaran::broker {

class Losses;
class ReplicaShard;
class ScrubRounds;

struct ReplicaManagerOptions {
  // Produce requests are rejected (STORAGE_FULL) while the data directory's file system has less
  // free space than this, so that deletion, metadata and checkpoints still work.
  uint64_t free_bytes_min = 64u << 20;
  Duration free_space_interval = std::chrono::seconds(1);
  // Limits the memory for log data that reads return, until it's sent. For all shards together;
  // each has an equal part (ReadWindow). Further reads wait.
  int64_t read_bytes_max = 256 << 20;
  // A follower that hasn't caught up for this long leaves the in-sync set
  // (replica.lag.time.max.ms).
  Duration replica_lag_max = std::chrono::seconds(10);
  int io_threads = 2;  // threads.io
  ScrubPace scrub;
  // For the latest batches. Each shard has an equal part. 0: all use storage::TailPool().
  int64_t tail_cache_bytes = 0;
  OldReadOptions old_reads;
  // Of the copies for moves, unless the cluster has a limit. 0: none.
  int64_t move_bytes_per_second = 0;
};

// Thread-safe.
class ReplicaManager {
 public:
  ReplicaManager(std::vector<Executor*> shards, NodeSeams seams,
                 std::shared_ptr<TopicCatalog> catalog, ReplicaManagerOptions options);
  // Destroy it only after Stop() has ended, or when the executors no longer run anything.
  ~ReplicaManager();

  // Lists the data directory on the pool, opens the existing logs, then calls `ready` once, on some
  // shard. Requests can arrive earlier: they wait for their log.
  void Start(absl::AnyInvocable<void(absl::Status)> ready);
  // Rejects new requests, answers the running ones, closes every log, then calls `done`. True means
  // that all logs were closed cleanly, so the stop can be recorded as clean.
  void Stop(absl::AnyInvocable<void(bool clean)> done);

  // The caller must have found the topic and checked that this broker leads the partition.
  void Produce(const CatalogTopic& topic, PartitionIndex partition, ProduceCommand command);
  // Each shard gets its commands in one task, in their order. So it wakes up once, and sends their
  // copies together.
  struct PartitionProduce {
    const CatalogTopic* topic = nullptr;
    PartitionIndex partition{0};
    ProduceCommand command;
  };
  void Produce(std::vector<PartitionProduce> produces);
  void Read(const CatalogTopic& topic, PartitionIndex partition, ReadCommand command);
  struct PartitionCommand {
    const CatalogTopic* topic = nullptr;
    PartitionIndex partition{0};
    ReadCommand command;
  };
  // With one task for each shard. Calls `started` once, on any thread, when each read is answered
  // or waits.
  void Read(std::vector<PartitionCommand> reads, Task started);
  void CancelReads(const CatalogTopic& topic, PartitionIndex partition, uint64_t token);
  void ListOffset(const CatalogTopic& topic, PartitionIndex partition, OffsetCommand command);
  void DeleteRecords(const CatalogTopic& topic, PartitionIndex partition,
                     DeleteRecordsCommand command);
  // Calls `reply` once, on any thread, with the open transactions of all partitions that this
  // broker leads. Partitions without one cost nothing.
  void ListOpenTransactions(absl::AnyInvocable<void(std::vector<LedTransaction>)> reply);

  // The shard that runs the partition's replica, as an index into the constructor's list.
  size_t ShardIndexOf(const CatalogTopic& topic, PartitionIndex partition) const {
    return ShardKey(topic.topic->directory(), partition) % shards_.size();
  }
  // Identifies a read for CancelReads; never 0.
  uint64_t NextReadToken() { return next_token_.fetch_add(1, std::memory_order_relaxed); }
  // Whether produce requests are rejected because only the reserved disk space is left.
  bool storage_full() const { return space_->full(); }
  bool TakeMaintenanceRefused() { return space_->TakeMaintenanceRefused(); }
  // See ReplicaManagerOptions::free_bytes_min. Takes effect within `free_space_interval`.
  void SetFreeBytesMin(uint64_t bytes) { space_->SetReserve(bytes); }
  void SetOldReadsPercent(int64_t percent) { old_reads_->SetPercent(percent); }
  const OldReadPace& old_reads() const { return *old_reads_; }
  // See ScrubRounds.
  Duration OldestCheckAge() const;
  // Measured within the last `free_space_interval`; zeros before Start().
  FreeSpace free_space() const { return space_->space(); }
  // The time until produce requests will be rejected for that reason, at the current rate. nullopt:
  // not soon.
  std::optional<Duration> disk_full_in() const { return forecast_->FullIn(); }
  std::shared_ptr<const Losses> losses() const { return losses_; }
  const std::vector<std::shared_ptr<ReplicaShard>>& shards() const { return shards_; }

 private:
  struct SpaceWatch;
  ReplicaShard& ShardOf(const CatalogTopic& topic, PartitionIndex partition) {
    return *shards_[ShardIndexOf(topic, partition)];
  }

  const NodeSeams seams_;
  const ReplicaManagerOptions options_;
  const std::shared_ptr<SpaceBudget> space_;
  const std::shared_ptr<Losses> losses_;
  const std::shared_ptr<storage::CommittedMarks> marks_;
  const std::shared_ptr<OldReadPace> old_reads_;
  const std::shared_ptr<SpaceForecast> forecast_ = std::make_shared<SpaceForecast>();
  std::vector<std::shared_ptr<ReplicaShard>> shards_;
  std::shared_ptr<SpaceWatch> space_watch_;
  std::shared_ptr<ScrubRounds> scrub_;
  std::atomic<uint64_t> next_token_{1};
};

}  // namespace catamaran::broker
