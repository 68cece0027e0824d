// Drives the replicas that one shard owns: carries out the decisions of their cores, using the
// seams.
#pragma once

#include <cstdint>
#include <deque>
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
#include "broker/replica/driver/losses.h"
#include "broker/replica/driver/maintenance_rounds.h"
#include "broker/replica/driver/node_seams.h"
#include "broker/replica/driver/old_read_pace.h"
#include "broker/replica/driver/read_window.h"
#include "broker/replica/driver/space_budget.h"
#include "broker/replica/driver/topic_catalog.h"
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

// Owned by shared_ptr: submitted tasks have a reference. Methods marked "any thread" post to the
// executor; all others run on it.
class ReplicaShard final : public PeerSink, public std::enable_shared_from_this<ReplicaShard> {
 public:
  ReplicaShard(Executor* executor, NodeSeams seams, std::shared_ptr<TopicCatalog> catalog,
               ShardSlot slot, std::shared_ptr<SpaceBudget> space, std::shared_ptr<Losses> losses,
               std::shared_ptr<storage::CommittedMarks> marks,
               std::shared_ptr<storage::DiskScheduler> disk, std::shared_ptr<CopyThrottle> throttle,
               std::shared_ptr<OldReadPace> old_reads, int64_t read_bytes_max,
               Duration replica_lag_max, ScrubPace scrub);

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
  // No replica starts a step of compaction before then. It can be kNever.
  void DelayCompaction(MonotonicTime until);
  // Rejects new requests, ends the running ones, closes all logs, then calls `done` on the
  // executor. True means that no log was closed uncleanly, now or earlier in this run
  // (ReplicaCore).
  void Stop(absl::AnyInvocable<void(bool clean)> done);

  // Messages from other brokers' replicas (PeerSink), for partitions that this shard owns.
  void OnPeerMessages(PeerOrigin from, std::vector<PeerMessage> messages) override;
  void OnPeerReady(PeerOrigin leader) override;
  void OnPeerLost(PeerOrigin peer) override;

  // On the executor: for tests, the simulation and metrics.
  void ForEachReplica(const std::function<void(const ReplicaCore&)>& visit) const;
  void CheckInvariants() const;
  Executor* executor() const { return executor_; }
  // Any thread. How long the oldest records of this shard have waited for compaction.
  int64_t compaction_lag_ms() const { return compaction_lag_ms_; }

 private:
  struct Replica;
  using ReplicaRef = std::shared_ptr<Replica>;
  // Replicas with equal deadlines keep the order in which they were added.
  using Deadlines = std::multimap<MonotonicTime, ReplicaRef>;
  struct Replica {
    Replica(BrokerId self, storage::LogIdentity identity, ReplicaConfig config,
            uint64_t first_session)
        : core(self, std::move(identity), config, first_session) {}
    ReplicaCore core;
    std::optional<size_t> turn;       // in maintenance_; none once it is closing
    uint32_t key = 0;                 // ShardKey()
    bool is_internal = false;         // its topic is
    MonotonicTime old_turn = kNever;  // of its old reads; it stays if they are cancelled
    MonotonicTime wake_at = kNever;   // its key in deadlines_; kNever: it isn't there
    Deadlines::iterator deadline;     // its entry there
    bool opening_at_start = false;    // counted in opening_at_start_
    bool discard_local_log = false;   // its directory is damaged and is deleted first
    bool sets_aside = false;          // instead of deleting it
    bool is_rival = false;            // see storage::MarkAsRival()
    bool given_up = false;            // a new replica replaces it and copies everything again
    bool awaits_report = false;       // it's in reporting_
    bool awaits_mark = false;         // it's in marking_
    std::pair<Offset, Offset> marked{0, 0};  // core.committed_offsets() when it was last there
    std::optional<storage::DiskScheduler::Ticket> job;  // until it has ended or was hurried
    size_t cold_requests = 0;                           // that the tier has
    size_t deletions = 0;                               // of records, without an answer yet
    Offset logged_start{0};                             // LogStartMove() has reported up to here
    MonotonicTime starts_routine_until;
    // The replica's current part of the gauges.
    int64_t parked_reads = 0;
    bool open = false;
    bool failed = false;                   // until a restart, or until it is deleted or recreated
    std::optional<Unreadable> unreadable;  // as in losses_
    int64_t log_bytes = 0;
    int64_t lag_records = 0;  // of its followers
    int64_t cleanable_bytes = 0;
    int64_t dirty_bytes = 0;
  };

  Times Now() const;
  // For a batch that finds no other space.
  bool TakeReserve(TopicPartitionId partition, std::string_view batch);
  void ProduceHere(TopicPartitionId partition, ProduceCommand command);
  absl::StatusOr<ReplicaRef> FindOrCreate(TopicPartitionId partition);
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

  // Carries out the core's decisions until there are no more.
  void Drain(const ReplicaRef& replica);
  void StartOpen(const ReplicaRef& replica);
  void NoteTailAside(const storage::PartitionLog& log);
  void OnOpened(const ReplicaRef& replica, storage::OpenJob job, const Times& as_of);
  void StartWrite(const ReplicaRef& replica, storage::WriteJob job);
  void StartSync(const ReplicaRef& replica, storage::SyncTarget target);
  void StartMaintenance(const ReplicaRef& replica, storage::MaintenanceJob job);
  void MaybeHurry(Replica& replica);
  void OnMaintenanceDone(const ReplicaRef& replica, storage::MaintenanceJob job);
  bool IsOld(const Replica& replica, const storage::ReadJob& job) const;
  void StartRead(const ReplicaRef& replica, ReplicaCore::Output::Read read);
  void StartWaitingReads();
  void HurryOldReads(const ReplicaRef& replica);
  void CancelWaitingReads(const ReplicaRef& replica, uint64_t token);
  void RefuseWaitingReads(const ReplicaRef& replica, const absl::Status& reason);
  void SubmitRead(const ReplicaRef& replica, ReplicaCore::Output::Read read,
                  ReadWindow::Credit credit);
  void StartLookup(const ReplicaRef& replica, ReplicaCore::Output::Lookup lookup);
  void AskTier(const ReplicaRef& replica, ReplicaCore::Output& out);
  void StartReadTask(const ReplicaRef& replica, ReplicaCore::Output::ReadTask task);
  void CountScrub(const ReplicaCore& core, const ReplicaCore::Output& output) const;
  void StartCopyRead(const ReplicaRef& replica, ReplicaCore::Output::CopyRead read);
  void StartProposal(const ReplicaRef& replica, InSyncProposal proposal);
  void StartWaitingProposals();
  // Any thread.
  void AnswerProposal(const ReplicaRef& replica, const InSyncProposal& proposal,
                      const absl::Status& status);
  void MaybeReport(const ReplicaRef& replica);
  void SendReports();
  void OnBrokersChanged(const metadata::MetadataImage& image);
  void RepeatReports();
  void MaybeMark(const ReplicaRef& replica);
  void ScheduleMarks();
  void SaveMarks();
  void OnClosed(const ReplicaRef& replica);
  void EndClosing(const std::string& directory);
  void Warn(const std::string& text) const;

  void Arm(const ReplicaRef& replica);
  void ArmTimer(MonotonicTime when);
  void OnDeadlines();
  void ScheduleMaintenance(int steps);
  void ScheduleScrub(Duration after);
  void OnScrubStep();
  void OnMaintenanceStep();
  void Maintain(const ReplicaRef& replica, const Times& now);
  void MaybeFinishStopping();

  Executor* const executor_;
  const NodeSeams seams_;
  const std::shared_ptr<TopicCatalog> catalog_;
  const ShardSlot slot_;
  const std::shared_ptr<SpaceBudget> space_;
  const std::shared_ptr<Losses> losses_;
  const std::shared_ptr<storage::CommittedMarks> marks_;
  // Its waiting tasks must not own this shard.
  const std::shared_ptr<storage::DiskScheduler> disk_;
  const std::shared_ptr<CopyThrottle> throttle_;
  const std::shared_ptr<OldReadPace> old_reads_;
  const Duration replica_lag_max_;
  const ScrubPace scrub_;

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
  struct WaitingRead {
    ReplicaRef replica;
    ReplicaCore::Output::Read read;
    MonotonicTime from;  // it doesn't begin earlier
  };
  // Topics as of the last delta that was applied here.
  std::map<TopicId, metadata::TopicRef> applied_;
  uint64_t cores_made_ = 0;
  std::deque<std::pair<ReplicaRef, InSyncProposal>> waiting_proposals_;
  size_t proposals_in_flight_ = 0;
  std::deque<ReplicaRef> reporting_;      // might have a report for the controller
  bool sends_reports_ = false;            // a task or command for them is running
  MonotonicTime has_waited_at_ = kNever;  // see ReplicaCore::TakeReport()
  std::vector<ReplicaRef> marking_;       // know of newly committed records
  TimerId marks_timer_ = kNoTimer;
  bool saves_marks_ = false;   // a job is running
  bool marks_failed_ = false;  // the next job writes all of them
  bool has_unsynced_marks_ = false;
  MonotonicTime save_marks_again_;
  MonotonicTime sync_marks_again_;
  ReadWindow read_window_;
  std::deque<WaitingRead> waiting_reads_;  // for their time, and space in the window; by `from`
  Deadlines deadlines_;
  MonotonicTime timer_at_ = kNever;
  TimerId timer_ = kNoTimer;
  MaintenanceRounds<Replica> maintenance_;  // has those of replicas_
  TopicPartitionId scrub_after_;            // the last verified one
  std::optional<MonotonicTime> scrub_round_begun_;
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
