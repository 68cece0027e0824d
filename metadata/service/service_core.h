// Internal parts of MetadataService. service_core.cc has its start and stop, messages and images,
// service_commands.cc the processing of commands, service_sessions.cc the broker sessions,
// service_disks.cc the slow disks, service_trash.cc the trash, service_moves.cc moves of partitions
// and removals of brokers, service_roll_call.cc the upgrade of an older cluster, and
// service_refresh.cc the check that this node's image is up to date.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/latest.h"
#include "base/mutex.h"
#include "catamaran/internal/v1/metadata_calls.pb.h"
#include "metadata/controller/controller.h"
#include "metadata/controller/rebalance.h"
#include "metadata/controller/roll_call.h"
#include "metadata/service/broker_sessions.h"
#include "metadata/service/member_calls.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/replicated_image.h"
#include "metadata/service/service_options.h"

namespace catamaran::metadata {

absl::Status ShuttingDown();
absl::Status OutcomeUnknown();

// How often deadlines are looked at while something waits.
inline constexpr Duration kPendingTick = std::chrono::milliseconds(50);
// Between two attempts to learn what is committed.
inline constexpr Duration kCatchUpRetry = std::chrono::milliseconds(20);
// How long Stop() waits for another voter to take over.
inline constexpr Duration kHandOverMax = std::chrono::milliseconds(1'000);

class MetadataService::Impl : public std::enable_shared_from_this<MetadataService::Impl> {
 public:
  Impl(Random random, MetadataServiceOptions options);

  void MakeNode();
  void DestroyNode();
  void Start(absl::AnyInvocable<void(absl::Status)> caught_up);
  void Stop(absl::AnyInvocable<void()> done);
  void Submit(PendingCommand pending);
  void Subscribe(Executor* executor, std::shared_ptr<DeltaCallback> callback);
  void Refresh(Refreshed done);
  void BeginSession(BrokerId broker, int64_t epoch);
  void EndSession();
  void ReplyTo(PendingCommand& pending, absl::StatusOr<Answer> answer);

  Executor* executor() const { return options_.quorum.executor; }
  const MetadataServiceOptions& options() const { return options_; }
  raft::RaftNode* node() { return node_.get(); }
  std::vector<BrokerId> GoneBrokers(const MetadataImage& working) const;

  // ---- any thread ----
  WatchHub hub;
  std::atomic<size_t> pending_count{0};
  std::atomic<int64_t> done_count{0};
  std::atomic<int64_t> refused_count{0};
  std::atomic<int64_t> failed_count{0};
  std::atomic<bool> stopping{false};
  Latest<MetadataImage> image{std::make_shared<const MetadataImage>()};  // committed
  mutable Mutex mu;
  absl::Status health ABSL_GUARDED_BY(mu);
  raft::Leadership shown_leadership ABSL_GUARDED_BY(mu);
  std::optional<MetadataRevision> differs_at ABSL_GUARDED_BY(mu);
  Imbalance imbalance ABSL_GUARDED_BY(mu);

 private:
  // A command that was decided, and whose records are being proposed.
  struct Decided {
    PendingCommand pending;
    absl::StatusOr<Answer> answer;
    size_t entries = 0;    // that it proposed
    absl::Status outcome;  // of the first of them that failed
    std::vector<UnaskedPurge> purges = {};
  };
  struct Subscriber {
    Executor* executor;
    std::shared_ptr<DeltaCallback> callback;
  };
  // Done by the leader, and not shown by the own image yet.
  struct AwaitingImage {
    MetadataRevision revision{0};
    PendingCommand pending;
    absl::StatusOr<Answer> answer;
  };

  // ---- service_core.cc ----
  void AskWhatIsCommitted();
  void TellCaughtUp(absl::Status status);
  void OnFailed(const absl::Status& why);
  void OnLeadership(const raft::Leadership& leadership);
  void OnMessage(const raft::ReplicaId& from, const Buffer& bytes);
  void OnCall(const raft::ReplicaId& from, const internal::v1::MetadataCall& call);
  void OnReply(const internal::v1::MetadataReply& reply);
  void OnImage(const ImageBuilder::Built& built);
  void OnApplied();
  void MaybeLead();
  void QueueClaim();
  void MaybeFinishStop();
  void StopNode();
  MonotonicTime Now() const { return options_.quorum.clock->Now(); }

  // ---- service_refresh.cc ----
  void AskIfCurrent();
  void FinishRefresh(uint64_t question, bool current);

  // ---- service_roll_call.cc ----
  void GiveWayTo(const raft::ReplicaId& older);
  absl::Status RefuseInRollCall(const raft::ReplicaId& from, const Command& command);
  void AdvanceRollCall();
  void ProposeRaise();

  // ---- service_sessions.cc ----
  void ArmSessionTick();
  void OnSessionTick();
  void Beat();
  bool OwesSettings(const BrokerInfo& self) const;
  void ReportSettings();
  void MaybeUnfence();
  void FenceEnded();
  void FenceAfterShortSession();
  Duration RebalanceInterval() const;
  void MaybeRebalance();
  void MaybePublishHash();
  void SubmitOwn(Command command);

  // ---- service_disks.cc ----
  void LookAtDisks();
  void LeaveLeadTo(const std::map<BrokerId, DiskReport>& reports);

  // ---- service_trash.cc ----
  void UpdateTimeAndDisks();
  void MaybeTendTrash();

  // ---- service_balance.cc ----
  using SizesRef = std::shared_ptr<const ClusterSizes>;
  void LookAtBalance();
  void Measure(void (Impl::*then)(SizesRef));
  void OnSizesForLeaving(SizesRef sizes);
  void MaybeLevel(bool is_skewed);
  void PlanLeveling(SizesRef sizes);
  void BeginLeveling(const std::vector<PlannedMove>& plan);

  // ---- service_moves.cc ----
  void AdvanceReassignments();
  std::vector<BrokerId> DeadBrokers();
  void MaybeRemoveBroker(const std::vector<BrokerId>& dead);
  std::optional<raft::MemberView> FindOther(const raft::ReplicaId& replica) const;
  bool IsMember(const raft::ReplicaId& replica) const;
  bool WillBeMember(const raft::ReplicaId& replica) const;  // after a change that is under way
  absl::Status CheckMayStay(const DecommissionBrokerCommand& command,
                            const MetadataImage& working) const;
  bool MayChangeQuorum() const;
  void LeaveQuorum(const raft::ReplicaId& replica);

  // ---- service_commands.cc ----
  void Count(const absl::Status& status);
  void Pump();
  void FailAll(const absl::Status& why);
  void CallLeader();
  void ProposeQueued();
  void ConfirmLeadership();
  Decided Decide(PendingCommand pending, ImageRef* working, std::vector<Buffer>* entries);
  absl::Status CheckLoss(const RegisterBrokerCommand& command, const MetadataImage& working) const;
  absl::Status CheckDirectory(const RegisterBrokerCommand& command, const MetadataImage& working);
  void OnProposed(size_t index, const absl::Status& status);
  void FinishProposed();
  void ArmTick();
  void ExpirePending();
  bool idle() const {
    return queue_.empty() && proposed_.empty() && outgoing_.size() == 0 && awaiting_image_.empty();
  }

  const MetadataServiceOptions options_;
  ControllerLimits limits_ = options_.limits;  // and what only this controller knows
  Random random_;
  Random reigns_{~Random(random_).Next()};
  ReplicatedImage machine_;
  std::unique_ptr<raft::RaftNode> node_;
  absl::AnyInvocable<void(absl::Status)> caught_up_;

  raft::Leadership leadership_;
  // This node leads and its image holds everything before its term, so it may decide.
  bool leading_ = false;
  MonotonicTime leading_since_;
  // Set in place of `leading_` while the image is that of an older cluster.
  std::optional<RollCall> roll_call_;
  MonotonicTime raise_at_;  // the earliest time for the next proposal of its raise
  // For each broker, the last start that was refused for its directory, and when that was first.
  std::map<BrokerId, std::pair<IncarnationId, MonotonicTime>> first_refusals_;
  uint64_t reign_ = 0;  // of this node's latest leadership
  raft::Term abort_proposed_in_;

  std::deque<PendingCommand> queue_;
  std::vector<Decided> proposed_;  // empty: none
  size_t proposed_entries_ = 0;    // without an outcome
  OutgoingCalls outgoing_;
  IncomingCalls incoming_;
  std::vector<AwaitingImage> awaiting_image_;
  bool tick_armed_ = false;

  // Refreshes: those that wait for the current question to the controller, and those that came
  // after it was sent and need the next one.
  std::vector<Refreshed> refreshing_, refreshes_;
  uint64_t refresh_question_ = 0;
  TimerId refresh_timer_ = kNoTimer;  // the question's time limit

  // Sessions: this node's own, and, as the controller, everybody's.
  struct OwnSession {
    BrokerId broker = kNoBroker;
    int64_t epoch = 0;
    bool unfencing = false;  // asked for, and not answered yet
    bool reporting = false;  // its settings, likewise
  };
  std::optional<OwnSession> own_session_;
  BrokerSessions sessions_;
  std::set<int64_t> fencing_;  // broker epochs: asked for, and not answered yet
  bool session_tick_armed_ = false;
  std::map<BrokerId, MonotonicTime> fenced_since_;  // as this controller has seen it
  bool advancing_moves_ = false;                    // asked for, and not answered yet
  BrokerId asked_to_leave_ = kNoBroker;             // the quorum: the last one
  MonotonicTime internal_looked_at_;                // for replicas that the cluster's topics lack
  bool marking_disks_ = false;                      // asked for, and not answered yet
  MonotonicTime left_lead_at_;                      // since this node's disk is slow
  MonotonicTime spared_at_;      // looked for partitions that wait for slow disks
  MonotonicTime rebalanced_at_;  // or when this node began to lead
  bool tending_trash_ = false;   // asked for, and not answered yet
  MonotonicTime tend_trash_at_;  // the next look at the trash
  size_t purged_for_room_ = 0;   // for each filling disk, in the last round; 0: none is filling
  MetadataRevision hashed_{0};   // the last one that was published
  MonotonicTime hashed_at_;
  struct Balance {
    MonotonicTime look_at;
    MonotonicTime measure_at;
    bool is_busy = false;  // it measures or plans
    int64_t stranded = 0;
    std::vector<BrokerId> brokers;     // when all were last running
    MonotonicTime calm_from = kNever;  // since then they have run, and nothing has moved
    MonotonicTime pauses_until;
    bool has_more = false;  // the last plan was cut at its limit
  };
  Balance balance_;

  std::vector<Subscriber> subscribers_;
  absl::AnyInvocable<void()> stop_done_;
  bool node_stopping_ = false;
};

}  // namespace catamaran::metadata
