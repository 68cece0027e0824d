// The Raft core of one replica. Inputs are method calls. Their results are collected, and the
// driver takes them with TakeOutput() (output.h explains in which order to execute them). It is
// deterministic: equal inputs and an equal random generator give equal outputs.
//
// Requirements for the driver:
//   - `from` in Step must be authenticated. The handshake of the stream compares the cluster id,
//     node id, directory id and start counter. A lower start counter than the highest seen means a
//     restored copy or a clone. The core rejects only messages that contradict `from`, Config::self
//     or its members.
//   - Time must not go back. Call Tick at NextDeadline() at the latest, which changes with every
//     input.
//   - Messages can be lost, duplicated, delayed and reordered, but not changed.
//   - After a failed write of `persist`, the node must stop. The core can't continue without it.
//
// Owner: one executor. Not thread-safe. It calls no callbacks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/random.h"
#include "raft/core/config.h"
#include "raft/core/log.h"
#include "raft/core/membership.h"
#include "raft/core/message.h"
#include "raft/core/output.h"
#include "raft/core/role.h"
#include "raft/core/types.h"

namespace catamaran::raft {

// The first voters of a new group all begin with an empty snapshot at this position, which lists
// them (SnapshotMeta{kFoundation, first members}). It is written once, before the first start. The
// initial membership is in no log entry, so a replica that joins later can't start from the
// beginning of the log: it gets a snapshot, which includes the membership.
inline constexpr LogPosition kFoundation{kNoTerm, LogIndex(1)};

// The content of the store at a start.
struct Recovered {
  HardState hard_state;
  SnapshotMeta snapshot;
  std::vector<Entry> entries;  // consecutive; the snapshot can cover some of them
  LogIndex applied;  // by the state machine; not above the log. If it is below the snapshot, the
                     // snapshot is restored
  // An entry that was known to be committed. It's ignored if the log doesn't have it.
  LogPosition committed;
  // A partially received snapshot, and how many of its bytes are on disk. The transfer resumes
  // there.
  std::optional<SnapshotMeta> unfinished_snapshot;
  uint64_t unfinished_bytes = 0;
};

enum class StepResult : uint8_t {
  kTaken,           // accepted, possibly without effect
  kWrongCluster,    // for this and the next three: close the stream, and report it to the operator
  kWrongAddressee,  // for another replica: this directory might have been wiped since
  kWrongSender,     // the message contradicts the handshake, or claims to come from this node
  kMalformed,       // violates a rule that correct peers follow
  kNotMember,       // the leader ignores nonmembers (R16 in docs/invariants.md)
  // The sender leads a log that lacks committed entries: a majority has lost data. Nothing was
  // changed. This replica must stop, since it can't follow that leader without discarding them.
  kForked,
};

struct MemberStatus {
  ReplicaId id;
  bool voter = false;
  LogIndex match;
  LogIndex next;
  std::optional<Duration> silent_for;  // since its last message during this leadership
  bool caught_up = false;
  // How long it has lagged behind the leader's log. Zero: it has all entries.
  Duration behind_for{0};
  const char* phase = "";
};

class Raft {
 public:
  // CORRUPT_LOG if `recovered` is inconsistent: the node must not start.
  static absl::StatusOr<std::unique_ptr<Raft>> Create(const Config& config, Recovered recovered,
                                                      Random random, MonotonicTime now);

  // ---- inputs ----
  StepResult Step(MonotonicTime now, const ReplicaId& from, Message message);
  void Tick(MonotonicTime now);
  // The batch with this handle is durable.
  void PersistDone(MonotonicTime now, uint64_t handle);
  // Everything up to `index` is applied (or restored).
  void Applied(LogIndex index);
  // A hint that the peer's process has ended: the stream from it was closed by its side.
  void StreamClosed(MonotonicTime now, const ReplicaId& peer);

  // Returns exactly one ProposalResult with this id in an Output, unless the process ends before.
  void Propose(MonotonicTime now, RequestId id, Buffer payload);
  // kCommitted means that the change is final. The core leaves the joint configuration
  // automatically. A change of the voters first waits until they have stored a no-op.
  void ProposeMembership(MonotonicTime now, RequestId id, const MembershipChange& change);
  // Call it when `id` asks to join. A leader then informs it if its removal is committed.
  void TellIfRemoved(const ReplicaId& id);
  // Returns exactly one ReadResult in an Output. A follower asks the leader.
  void ReadIndex(MonotonicTime now, RequestId id);
  // Transfers the leadership to `target`, or to the voter with the most recent log. Rejected if
  // this isn't the leader, or the target isn't a voter other than this. role() shows the result.
  // The transfer is cancelled after one election timeout.
  RejectReason TransferLeadership(MonotonicTime now, std::optional<ReplicaId> target);
  // For a follower in Output::forgetful: its confirmations no longer count.
  void Disregard(const ReplicaId& id);

  // The metadata of a snapshot of the state machine at `index`. The caller fills in size and
  // checksum. nullopt unless the last snapshot < index <= applied.
  std::optional<SnapshotMeta> DescribeSnapshot(LogIndex index) const;
  // Call it when the snapshot's data is durable. The log before it can then be removed.
  void SnapshotTaken(SnapshotMeta meta);
  // snapshot_write `id` is done. `good`: it succeeded, and if it was the last one, the file is
  // synced and has the right size and checksum.
  void SnapshotWritten(MonotonicTime now, uint64_t id, bool good);
  // A chunk for `to` couldn't be read, because its snapshot no longer exists. Starts over with the
  // latest snapshot.
  void SnapshotUnreadable(MonotonicTime now, const ReplicaId& to);
  // Snapshots that are being sent, besides the latest one. Their data must be kept.
  std::vector<LogPosition> SnapshotsInUse() const;

  // ---- outputs ----
  Output TakeOutput();
  MonotonicTime NextDeadline() const;

  // ---- state ----
  RoleName role() const { return static_cast<RoleName>(role_.index()); }
  std::optional<ReplicaId> leader() const;
  Term term() const { return hard_state_.term; }
  const HardState& hard_state() const { return hard_state_; }
  LogIndex commit() const { return commit_; }
  // The last entry that this run or an earlier one knew to be committed.
  LogPosition known_committed() const;
  LogIndex applied() const { return applied_; }
  LogIndex durable() const { return durable_; }
  const Log& log() const { return log_; }
  const SnapshotMeta& snapshot() const { return snapshot_; }
  const Membership& membership() const { return memberships_.latest(); }
  // The latest configuration that is known to be committed, also after a restart (R13 in
  // docs/invariants.md).
  const Membership& CommittedMembership() const;
  // The membership, or the one of a leader's change that isn't in the log yet.
  const Membership& ProposedMembership() const;
  // Whether a change of the members is waiting, uncommitted or joint.
  bool changing() const;
  LogIndex membership_index() const { return memberships_.latest_index(); }
  bool removed() const { return removed_; }  // reported by a leader; a newer membership resets it
  const Config& config() const { return config_; }
  bool transferring() const;
  // The status of the other members. Empty unless this is the leader.
  std::vector<MemberStatus> MemberStatuses() const;
  // When this replica became the leader. nullopt: it isn't the leader.
  std::optional<MonotonicTime> leader_since() const;

  // CHECKs the invariants that hold between any two inputs. Walks the members, not the log.
  void CheckInvariants() const;

 private:
  Raft(const Config& config, Random random, MonotonicTime now, Recovered recovered);
  absl::Status RecoverLog(std::vector<Entry> entries, LogIndex applied);

  // ---- raft.cc: inputs, outputs, durability ----
  void Advance(MonotonicTime now);
  StepResult CheckEnvelope(const ReplicaId& from, const Message& message) const;
  bool AdoptTerm(const Message& message);
  void Send(const ReplicaId& to, Term term, MessageBody body);
  void SendTo(const ReplicaId& to, MessageBody body) { Send(to, term(), std::move(body)); }
  bool AttestsState(const MessageBody& body) const;
  void DropSupersededMessages(const Message& newer, uint64_t handle);
  void ReleaseWithheld();
  void SetHardState(Term term, std::optional<ReplicaId> vote);
  void AppendToLog(Entry entry);
  void TruncateLog(LogIndex from);
  bool HasUnpersisted() const;
  void CollectPersist(Output* output);
  void CollectApply(Output* output);
  void CommitTo(LogIndex index);
  void GiveUpWaiting();
  void ResolveProposals(LogIndex through);

  // ---- election.cc ----
  void BecomeFollower(Term term, std::optional<ReplicaId> leader);
  void BecomePreCandidate();
  void BecomeCandidate(bool transfer);
  void BecomeLeader();
  void HearLeader(const ReplicaId& leader);
  bool HearsLeader() const;
  bool IsFork(const Message& message) const;
  bool IsVoterNowOrBefore() const;
  bool MayCampaign() const { return !removed_ && IsVoterNowOrBefore(); }
  void Campaign();
  MonotonicTime RandomElectionDeadline();
  MonotonicTime RandomRetryDeadline();
  void CountPreVotes();
  void CountVotes();
  void OnOwnVoteDurable();
  bool LogIsAtLeast(LogPosition candidate) const { return candidate >= log_.end(); }
  void TickElection();
  StepResult Handle(const ReplicaId& from, Term term, const PreVoteRequest& request);
  StepResult Handle(const ReplicaId& from, Term term, const PreVoteReply& reply);
  StepResult Handle(const ReplicaId& from, Term term, const VoteRequest& request);
  StepResult Handle(const ReplicaId& from, Term term, const VoteReply& reply);
  StepResult Handle(const ReplicaId& from, Term term, const TimeoutNow& request);
  StepResult Handle(const ReplicaId& from, Term term, const NotMember& notice);

  // ---- replication.cc: the leader ----
  StepResult Handle(const ReplicaId& from, Term term, const AppendReply& reply);
  StepResult Handle(const ReplicaId& from, Term term, const HeartbeatReply& reply);
  Progress* Peer(const ReplicaId& id);
  LogIndex MatchOf(const Leader& leader, const ReplicaId& id) const;
  void OnMatchRaised(const ReplicaId& id);
  void MaybeCommit();
  void SendAppends(Leader* leader);
  void SendAppend(const ReplicaId& to, Progress* progress);
  void BeginRound(Leader* leader);
  void TickLeader();
  bool HeardQuorum(const Leader& leader, Duration within) const;
  std::optional<ReplicaId> ChooseSuccessor(const Leader& leader) const;
  void MaybeFinishTransfer(Leader* leader);
  void RejectProposal(RequestId id, RejectReason reason);

  // ---- follower.cc ----
  StepResult Handle(const ReplicaId& from, Term term, const AppendRequest& request);
  StepResult Handle(const ReplicaId& from, Term term, const Heartbeat& request);

  // ---- reconfiguration.cc ----
  RejectReason CheckChange(const Leader& leader) const;
  bool Answers(const Leader& leader, const ReplicaId& id) const;
  RejectReason CheckNewVoters(const Leader& leader, const Membership& to) const;
  void MaybeEndWaitingChange();
  void AppendMembership(Leader* leader, const Membership& membership);
  void AdoptPeers(Leader* leader);
  void OnMembershipCommitted();

  // ---- snapshot.cc ----
  StepResult Handle(const ReplicaId& from, Term term, const SnapshotChunk& chunk);
  StepResult Handle(const ReplicaId& from, Term term, const SnapshotReply& reply);
  void SendChunk(const ReplicaId& to, Progress* progress);
  void ReplyToChunk(SnapshotStatus status);
  void InstallSnapshot(SnapshotMeta meta);

  // ---- read_index.cc ----
  StepResult Handle(const ReplicaId& from, Term term, const ReadIndexRequest& request);
  StepResult Handle(const ReplicaId& from, Term term, const ReadIndexReply& reply);
  void AddRead(Leader* leader, WaitingRead read);
  void BeginReads(Leader* leader);
  void ReleaseReads(Leader* leader);
  void AnswerRead(const WaitingRead& read, bool granted);
  void RefuseReads(Leader* leader);

  struct InFlightPersist {
    uint64_t handle = 0;
    // The log's last index when it's done. Lowered if the log is truncated meanwhile.
    LogIndex last;
  };
  struct WithheldMessage {
    uint64_t handle = 0;  // can be sent when this batch is durable
    Message message;
  };
  struct PendingProposal {
    RequestId id = 0;
    LogPosition position;
    std::optional<MonotonicTime> give_up;  // set if leadership has ended: outcome unknown
  };
  struct IncomingSnapshot {
    SnapshotMeta meta;
    ReplicaId from;
    uint64_t sequence = 0;
    uint64_t received = 0;  // written bytes
    uint64_t write_id = 0;  // 0: none is being written
    uint64_t write_bytes = 0;
    bool write_is_last = false;
  };
  struct AskedRead {
    RequestId id = 0;
    MonotonicTime give_up;
  };

  // Constant.
  const Config config_;
  const uint64_t nonce_;  // of this run, so that answers to reads of an earlier run are ignored

  Random random_;
  MonotonicTime now_;
  Role role_;

  // Persistent.
  HardState hard_state_;
  Log log_;
  SnapshotMeta snapshot_;  // Invariant: log_.base() <= snapshot_.last
  MembershipHistory memberships_;

  // Durability. Changes that aren't in a batch yet:
  bool hard_state_dirty_ = false;
  bool snapshot_dirty_ = false;
  std::optional<LogIndex> truncate_from_;
  std::optional<LogIndex> compact_through_;
  LogIndex unpersisted_from_;  // entries from here on were never in a batch
  std::optional<InFlightPersist> in_flight_;
  uint64_t last_handle_ = 0;        // of the last batch that was returned
  uint64_t done_handle_ = 0;        // durable; Invariant: <= last_handle_
  uint64_t hard_state_handle_ = 0;  // the batch that has the current hard state
  uint64_t vote_handle_ = 0;        // a candidate: its own vote counts when this is durable
  LogIndex durable_;                // Invariant: <= log_.last(); entries up to here are durable
  std::vector<WithheldMessage> withheld_;

  // Volatile.
  LogIndex committed_before_;  // by Recovered::committed
  bool has_deferred_ = false;  // its candidacy, to a leader that it made step down
  LogIndex commit_;            // Invariant: never falls, <= log_.last()
  LogIndex handed_;   // returned for application. Invariant: applied_ <= handed_ <= commit_
  LogIndex applied_;  // confirmed
  std::optional<uint64_t> restore_after_;  // the batch after which snapshot_ is to be restored
  std::optional<MonotonicTime> leader_heard_at_;  // cleared when its stream was closed (R11)
  int failed_elections_ = 0;                      // consecutive ones; the wait grows with each
  bool was_member_ = false;  // of a committed configuration; false while joining
  bool removed_ = false;     // reported by a leader; reset by a newer membership
  std::optional<IncomingSnapshot> incoming_;
  uint64_t last_write_id_ = 0;
  std::vector<PendingProposal> proposals_;  // in the order proposed
  std::vector<AskedRead> asked_reads_;      // reads that this follower sent to the leader
  Output output_;
};

}  // namespace catamaran::raft
