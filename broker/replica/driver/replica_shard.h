// Drives the replicas that one shard owns: carries out the decisions of their cores, using the
// seams. Its parts keep what waits for the disk or the controller.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/executor.h"
#include "base/ids.h"
#include "broker/peer/peer_sink.h"
#include "broker/replica/core/replica_core.h"
#include "broker/replica/driver/controller_reports.h"
#include "broker/replica/driver/losses.h"
#include "broker/replica/driver/maintenance_rounds.h"
#include "broker/replica/driver/node_seams.h"
#include "broker/replica/driver/saved_marks.h"
#include "broker/replica/driver/shard_replica.h"
#include "broker/replica/driver/space_budget.h"
#include "broker/replica/driver/topic_catalog.h"
#include "broker/replica/driver/waiting_reads.h"
#include "metadata/image/commands.h"
#include "metadata/image/image.h"
#include "storage/committed_marks.h"
#include "storage/disk_scheduler.h"

namespace catamaran::broker {

// Whether the metadata shows that this broker must have no replica of the partition any more: its
// topic was deleted, or its replicas are on other brokers. False if the metadata doesn't say (M5 in
// docs/invariants.md). `image` must include this broker's registration, so that it has all earlier
// decisions.
bool IsNoLongerAssigned(const TopicPartitionId& partition, const metadata::MetadataImage& image,
                        BrokerId self);

// Renames a partition's directory to the first free "stray.<n>", a name that no partition can have.
// Blocking.
absl::Status MoveAside(FileSystem& fs, const std::string& directory);

// Deadlines are checked no more often than this.
inline constexpr Duration kDeadlineResolution = std::chrono::milliseconds(1);

// What the shards of a broker have in common, and each one's part of its limits.
struct ShardCommons {
  NodeSeams seams;
  std::shared_ptr<TopicCatalog> catalog;
  std::shared_ptr<SpaceBudget> space;
  std::shared_ptr<Losses> losses;
  std::shared_ptr<storage::CommittedMarks> marks;
  std::shared_ptr<storage::DiskScheduler> disk;
  std::shared_ptr<CopyThrottle> throttle;
  std::shared_ptr<OldReadPace> old_reads;
  int64_t read_bytes_max = 0;
  size_t tail_cache_bytes = 0;  // 0: the shard uses storage::TailPool()
  Duration replica_lag_max{0};
};

// Owned by shared_ptr: submitted tasks have a reference. Methods marked "any thread" post to the
// executor; all others run on it.
class ReplicaShard final : public PeerSink, public std::enable_shared_from_this<ReplicaShard> {
 public:
  ReplicaShard(Executor* executor, ShardSlot slot, const ShardCommons& commons);

  // Any thread.
  void Produce(TopicPartitionId partition, ProduceCommand command);
  // In their order, in one task.
  void Produce(std::vector<std::pair<TopicPartitionId, ProduceCommand>> commands);
  void Read(TopicPartitionId partition, ReadCommand command);
  // In one task, which calls `started` at its end.
  void Read(std::vector<std::pair<TopicPartitionId, ReadCommand>> reads, Task started);
  void CancelReads(TopicPartitionId partition, uint64_t token);
  void ListOffset(TopicPartitionId partition, OffsetCommand command);
  void DeleteRecords(TopicPartitionId partition, DeleteRecordsCommand command);
  void ListOpenTransactions(absl::AnyInvocable<void(std::vector<LedTransaction>)> reply);
  // Subscribes to metadata, opens the logs of the existing directories and calls `ready` on the
  // executor when all of them are open or have failed to open.
  void Start(std::shared_ptr<const std::vector<std::string>> directories,
             absl::AnyInvocable<void()> ready);
  // One step of the daily scrub, which begins at `from` if that is set. `reply` gets how far the
  // replica has come, or nullopt if it has nothing more to verify. It isn't called during a stop.
  void Scrub(TopicPartitionId partition, std::optional<Offset> from,
             absl::AnyInvocable<void(std::optional<Offset>)> reply);
  // No replica starts a step of compaction before then. It can be kNever.
  void DelayCompaction(MonotonicTime until);
  // Rejects new requests, ends the running ones, closes all logs, then calls `done` on the
  // executor. True means that no log was closed uncleanly, now or earlier in this run
  // (ReplicaCore).
  void Stop(absl::AnyInvocable<void(bool clean)> done);

  // Messages from other brokers' replicas (PeerSink), for partitions that this shard owns.
  void OnPeerMessages(PeerOrigin from, std::vector<PeerMessage> messages) override;
  void OnPeerSending(const PeerOrigin& peer) override {
    (*arrivals_)[{peer.broker, peer.is_follower}] = seams_.clock->Now();
  }
  void OnPeerReady(PeerOrigin leader) override;
  void OnPeerLost(PeerOrigin peer) override;

  // On the executor: for tests, the simulation and metrics.
  void ForEachReplica(const std::function<void(const ReplicaCore&)>& visit) const;
  void ForEachClosing(const std::function<void(const ReplicaCore&)>& visit) const;
  void CheckInvariants() const;
  Executor* executor() const { return executor_; }
  // Any thread. How long the oldest records of this shard have waited for compaction.
  int64_t compaction_lag_ms() const { return compaction_lag_ms_; }

  // On the executor: for its parts.
  const NodeSeams& seams() const { return seams_; }
  BrokerId self() const { return catalog_->self(); }
  const std::map<TopicPartitionId, ShardReplicaRef>& replicas() const { return replicas_; }
  bool stopping() const { return stopping_; }
  Times Now() const;
  // A replica that doesn't exist yet is created only if this broker leads the partition.
  absl::StatusOr<ShardReplicaRef> FindOrCreate(TopicPartitionId partition);
  // Carries out the core's decisions until there are no more.
  void Drain(const ShardReplicaRef& replica);
  // Deadlines and waiting reads are looked at by then.
  void ArmTimer(MonotonicTime when);
  void Warn(const std::string& text) const;
  void MaybeFinishStopping();

 private:
  using Replica = ShardReplica;
  using ReplicaRef = ShardReplicaRef;

  // For a batch that finds no other space.
  bool TakeReserve(TopicPartitionId partition, std::string_view batch);
  void ProduceHere(TopicPartitionId partition, ProduceCommand command);
  void ReadHere(TopicPartitionId partition, ReadCommand command);
  void CloseFormer(const CatalogTopic& topic, TopicPartitionId partition);
  ReplicaRef Create(const CatalogTopic& topic, PartitionIndex partition);
  void ApplyDelta(const metadata::ImageRef& image, const metadata::MetadataDelta& delta);
  void ReapplyTopics();
  void ApplyTopic(const CatalogTopic& topic);
  void MaybeOpen(const CatalogTopic& topic, PartitionIndex index);
  void SweepDirectories(const metadata::ImageRef& image);
  void Sweep(const std::string& directory, const metadata::ImageRef& image);
  // These update the replica's configuration from the current metadata.
  ReplicaConfig ConfigOf(const CatalogTopic& topic, PartitionIndex partition) const;
  absl::StatusOr<ReplicaRef> UnlessDeleted(ReplicaRef replica);
  void LogStartMove(Replica& replica, Offset from, Offset to, std::string cause);
  void LogOutcome(const ReplicaRef& replica, DeleteRecordsCommand* command);
  void MaybeLogTierStart(Replica& replica, const metadata::PartitionState& next,
                         const ReplicaConfig& config);
  void Refresh(const ReplicaRef& replica);
  void Update(const ReplicaRef& replica, const CatalogTopic& topic);
  struct PeerMessageHandler;
  void Deliver(const PeerOrigin& from, PeerMessage message);
  void Rebuild(const ReplicaRef& replica);
  void CountOpenedAtStart(const ReplicaRef& replica);
  // By value: the call removes the replica from replicas_, which might have the caller's reference.
  void CloseReplica(ReplicaRef replica, bool remove, const absl::Status& reason);
  void CountLevels(Replica& replica);
  // Counts what needs an iteration over segments and followers. Called only in maintenance rounds.
  void CountSizes(Replica& replica);

  // These carry out a core's decisions.
  void StartOpen(const ReplicaRef& replica);
  void NoteTailAside(const storage::PartitionLog& log);
  void OnOpened(const ReplicaRef& replica, storage::OpenJob job, const Times& as_of);
  void StartWrite(const ReplicaRef& replica, storage::WriteJob job);
  void StartSync(const ReplicaRef& replica, storage::SyncTarget target);
  void StartMaintenance(const ReplicaRef& replica, storage::MaintenanceJob job);
  void MaybeHurry(Replica& replica);
  void OnMaintenanceDone(const ReplicaRef& replica, storage::MaintenanceJob job);
  void StartLookup(const ReplicaRef& replica, ReplicaCore::Output::Lookup lookup);
  void AskTier(const ReplicaRef& replica, ReplicaCore::Output& out);
  void StartReadTask(const ReplicaRef& replica, ReplicaCore::Output::ReadTask task);
  void CountScrub(const ReplicaCore& core, const ReplicaCore::Output& output) const;
  void StartCopyRead(const ReplicaRef& replica, ReplicaCore::Output::CopyRead read);
  void OnClosed(const ReplicaRef& replica);
  void EndClosing(const std::string& directory);

  void Arm(const ReplicaRef& replica);
  void OnDeadlines();
  void ScheduleMaintenance(int steps);
  void OnMaintenanceStep();
  void Maintain(const ReplicaRef& replica, const Times& now);

  Executor* const executor_;
  const NodeSeams seams_;
  const std::shared_ptr<TopicCatalog> catalog_;
  const ShardSlot slot_;
  const std::shared_ptr<SpaceBudget> space_;
  const std::shared_ptr<Losses> losses_;
  // Its waiting tasks must not own this shard.
  const std::shared_ptr<storage::DiskScheduler> disk_;
  const std::shared_ptr<CopyThrottle> throttle_;
  const std::shared_ptr<Arrivals> arrivals_ = std::make_shared<Arrivals>();
  const std::shared_ptr<storage::CachePool> tail_cache_;  // can be null
  const Duration replica_lag_max_;

  WaitingReads reads_;
  SavedMarks marks_;
  ControllerReports reports_{this};

  // The current and future replicas. Ordered, so that the simulation is deterministic.
  std::map<TopicPartitionId, ReplicaRef> replicas_;
  std::map<std::string, ReplicaRef> by_directory_;  // Invariant: the same replicas
  // The same, for the look-up of each request and message. Never iterated.
  absl::flat_hash_map<TopicPartitionId, ReplicaRef> by_id_;
  // Those with an open transaction, and those that had one since the last listing.
  std::set<TopicPartitionId> with_transactions_;
  // Directories whose log is being closed or deleted: by which replica (null: it was never opened),
  // and which replica opens it next. Invariant: no directory's log is open twice.
  struct Closing {
    ReplicaRef owner;
    ReplicaRef next;  // can be null
    std::optional<storage::DiskScheduler::Ticket> sweep = std::nullopt;
  };
  std::map<std::string, Closing> closing_;
  // Topics as of the last delta that was applied here.
  std::map<TopicId, metadata::TopicRef> applied_;
  uint64_t cores_made_ = 0;
  ReplicaDeadlines deadlines_;
  MonotonicTime timer_at_ = kNever;
  TimerId timer_ = kNoTimer;
  MaintenanceRounds<Replica> maintenance_;  // has those of replicas_
  // The lag of the last round, and the current round's so far.
  std::atomic<int64_t> compaction_lag_ms_{0};
  int64_t compaction_lag_next_ms_ = 0;
  size_t opening_at_start_ = 0;
  int32_t feature_level_ = 0;  // that the replicas are configured for
  bool started_ = false;
  std::shared_ptr<const std::vector<std::string>> directories_;  // until the first delta
  absl::AnyInvocable<void()> ready_;
  MonotonicTime compaction_from_;
  bool stopping_ = false;
  absl::AnyInvocable<void(bool clean)> stopped_;
  bool closed_uncleanly_ = false;  // some log
};

}  // namespace catamaran::broker
