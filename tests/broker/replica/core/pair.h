// Two replicas, each with its own log, connected directly.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "broker/replica/core/replica_core.h"
#include "gtest/gtest.h"
#include "tests/broker/replica/core/deliver.h"
#include "tests/broker/replica/core/last_values.h"
#include "tests/sim/sim_file_system.h"

namespace catamaran::broker {

using std::chrono::milliseconds;
using std::chrono::seconds;

inline constexpr BrokerId kFirst{1};
inline constexpr BrokerId kSecond{2};

inline ReplicaConfig Compacted() {
  ReplicaConfig config;
  config.log.compact = true;
  config.log.delete_old_segments = false;
  config.log.segment_bytes = 300;
  config.log.min_cleanable_dirty_ratio = 0;
  config.log.delete_retention_ms = 0;
  return config;
}

class Pair {
 public:
  Pair() {
    for (BrokerId id : {kFirst, kSecond}) Make(id);
    Lead(kFirst);
  }
  // Its process died and is back. Both are in sync.
  void Restart(BrokerId id) {
    Make(id);
    Admit();
  }

  // Both processes died, and are back without a leader. They remember what was committed.
  void RestartBoth(const ReplicaConfig& config, const std::function<void()>& meanwhile) {
    std::map<BrokerId, storage::CommittedMark> marks;
    for (auto& [id, node] : nodes_) marks[id] = std::exchange(node.core, nullptr)->committed();
    meanwhile();
    for (auto& [id, node] : nodes_) {
      Make(id);
      node.core->SetConfig(config, now_);
      if (remembers) node.core->Remember(marks[id]);
    }
  }

  // The other one follows; it isn't in sync unless `both` are.
  void Lead(BrokerId leader, bool both = false) {
    ++leader_epoch_;
    Tell(leader, both);
  }
  // The election was allowed to lose committed records.
  void LeadUncleanly(BrokerId leader) {
    unclean_epoch_ = leader_epoch_ + 1;
    Lead(leader);
  }
  LeaderEpoch PassUncleanEpoch() { return LeaderEpoch(unclean_epoch_ = ++leader_epoch_); }
  // Both are in sync, under the same leader.
  void Admit() { Tell(leader_, true); }
  void SetMinimum(int32_t in_sync) {
    ReplicaConfig config = Compacted();
    config.min_insync_replicas = in_sync;
    for (auto& [id, node] : nodes_) node.core->SetConfig(config, now_);
  }
  void Tell(BrokerId leader, bool both) {
    ++epoch_;
    for (auto& [id, node] : nodes_) {
      metadata::PartitionState state;
      state.leader = leader;
      state.leader_epoch = LeaderEpoch(leader_epoch_);
      state.unclean_epoch = LeaderEpoch(unclean_epoch_);
      state.partition_epoch = epoch_;
      state.committed = committed;
      state.feed = feed;
      if (move.has_value()) state.move = *move;
      state.replicas = {kFirst, kSecond};
      for (BrokerId other : absent) state.replicas.push_back(other);
      state.in_sync_replicas = {leader};
      if (both) state.in_sync_replicas = {kFirst, kSecond};
      if (!both && other_is_eligible)
        state.eligible_leader_replicas = {leader == kFirst ? kSecond : kFirst};
      for (BrokerId other : eligible_absent) state.eligible_leader_replicas.push_back(other);
      node.core->SetPartition(state, "leader:1", now_);
    }
    leader_ = leader;
    Run(10);
  }
  // The link breaks with the first message of batches.
  void ConnectForOneMessage() {
    on_copies = [this](size_t) { connected_ = false; };
    Connect(true);
    on_copies = [](size_t) {};
    Connect(false);
  }
  void Wipe(BrokerId id) {
    ASSERT_TRUE(storage::DestroyLogDirectory(disk(id), "t-0", storage::Cause::kUnassigned).ok());
    Make(id);
  }
  void Connect(bool connected) {
    connected_ = connected;
    for (auto& [id, node] : nodes_) {
      const BrokerId other = id == kFirst ? kSecond : kFirst;
      if (!connected) node.core->OnPeerLost(other, /*was_leader=*/id != leader_, now_);
      if (connected && id != leader_) node.core->OnPeerReady(other, now_);
    }
    Run(10);
  }

  void Write(const std::string& key, std::optional<std::string_view> value) {
    bool stored = false;
    Produce(key, value, [&stored](absl::StatusOr<ProduceOutcome> outcome) {
      stored = outcome.ok();
      EXPECT_TRUE(outcome.ok()) << outcome.status();
    });
    Run(1);
    EXPECT_TRUE(stored);
  }
  void Produce(const std::string& key, std::optional<std::string_view> value, ProduceReply reply,
               Acks acks = Acks::kAll) {
    BatchBuilder builder({});
    builder.Add(TimestampMs(1), key, value);
    ProduceCommand command;
    command.batch = *builder.Build();
    command.deadline = now_.mono + seconds(5);
    command.reply = std::move(reply);
    command.acks = acks;
    command.can_wait = can_wait;
    nodes_[leader_].core->Produce(std::move(command), now_);
  }

  void DeleteBefore(Offset before) {
    deletion = absl::UnknownError("not answered");
    DeleteRecordsCommand command;
    command.before = before;
    command.reply = [this](absl::StatusOr<Offset> start) { deletion = start.status(); };
    nodes_[leader_].core->DeleteRecords(std::move(command), now_);
    Run(3);
  }
  // The earliest offset, as the leader has it.
  absl::StatusOr<Offset> Earliest() {
    absl::StatusOr<Offset> earliest = absl::UnknownError("not answered");
    OffsetCommand command;
    command.reply = [&earliest](absl::StatusOr<OffsetAnswer> answer) {
      if (answer.ok()) {
        earliest = answer->view.log_start;
      } else {
        earliest = answer.status();
      }
    };
    nodes_[leader_].core->ListOffset(std::move(command));
    Settle();
    return earliest;
  }
  void Read(BrokerId from, Offset offset, MonotonicTime deadline = {}) {
    read = absl::UnknownError("not answered");
    ReadCommand command;
    command.offset = offset;
    command.bytes_max = 1000;
    command.deadline = deadline;
    command.from_follower = true;
    command.reply = [this](const absl::Status& answer, const ReadOutcome&) { read = answer; };
    nodes_[from].core->Read(std::move(command), now_);
    Settle();
  }
  // The other one says that a session is over which it had with the leader when that followed it.
  void EndFormerSession(uint64_t session) {
    nodes_[leader_].core->OnSessionEnd(leader_ == kFirst ? kSecond : kFirst, /*is_follower=*/false,
                                       session, now_);
  }

  // Does all that is due now.
  void Settle() {
    while (Drive()) {
    }
  }
  // Time goes by: steps, each with a turn of maintenance.
  void Run(int steps, Duration step = milliseconds(100)) {
    for (int i = 0; i < steps; ++i) {
      now_.mono = now_.mono + step;
      now_.wall = now_.wall + step / milliseconds(1);
      DeliverAll();
      for (auto& [id, node] : nodes_) {
        node.core->Tick(now_);
        node.core->Maintain(now_);
      }
      Settle();
    }
  }

  const Times& now() const { return now_; }
  void SetWallClockAhead(int64_t ms) { now_.wall = now_.wall + ms; }
  void ConfirmClock(bool confirmed) { now_.may_age = confirmed; }
  ReplicaCore& core(BrokerId id) { return *nodes_[id].core; }
  sim::SimFileSystem& disk(BrokerId id) { return nodes_[id].disk; }
  // Verifies all that is committed there.
  void Scrub(BrokerId id) {
    while (core(id).Scrub(now_)) Run(1);
  }
  // As if its log were damaged, and no batch of the other replica had fitted into it.
  void GiveUp(BrokerId id) {
    const_cast<storage::PartitionLog*>(core(id).log())
        ->damage()
        .ReportCorruption(MakeError(Reason::kCorruptLog, "damaged"));
  }
  bool other_is_eligible = false;         // while it isn't in sync
  std::vector<BrokerId> absent;           // further replicas, which never answer
  std::vector<BrokerId> eligible_absent;  // among them
  LogMark committed;                      // as the metadata has it
  bool remembers = true;                  // in RestartBoth()
  int64_t broker_epoch = 1;               // of both registrations
  bool can_wait = false;                  // of the next produces
  std::optional<metadata::PartitionMove> move;
  // Of a mirrored partition, as the metadata has it.
  metadata::SharedValue<metadata::FeedState> feed;
  // Messages arrive with the next step of Run().
  bool far_apart = false;
  // Followers go while batches are read from disk for them.
  bool loses_readers = false;
  int readers_lost = 0;
  int kept_in_doubt = 0;  // copies that were set aside
  int kept_as_lost = 0;
  int failures_expected = 0;  // of maintenance jobs
  int answers_lost = 0;       // so many of the next ones to followers that ask how to begin
  // The end of this replica's next maintenance job waits for FinishHeldJob().
  BrokerId holds_job = kNoBroker;
  bool has_held_job() const { return held_job_.has_value(); }
  void FinishHeldJob(bool holds_next = false) {
    ASSERT_TRUE(held_job_.has_value());
    const BrokerId id = std::exchange(holds_job, holds_next ? holds_job : kNoBroker);
    core(id).OnMaintenanceDone(*std::exchange(held_job_, std::nullopt), now_);
    Run(1);
  }
  ReadBudget& budget() { return *budget_; }  // of the link
  void MakeAsync(bool async) {
    ReplicaConfig config = Compacted();
    config.sync = !async;
    for (auto& [id, node] : nodes_) node.core->SetConfig(config, now_);
  }
  void Configure(const ReplicaConfig& config) {
    for (auto& [id, node] : nodes_) node.core->SetConfig(config, now_);
  }
  void CompactAll() { SetMinimum(1); }
  void StopCompacting(BrokerId id) {
    ReplicaConfig config = Compacted();
    config.log.compact = false;
    nodes_[id].core->SetConfig(config, now_);
  }
  // Called with the bytes of each message of batches before it's delivered.
  std::function<void(size_t bytes)> on_copies = [](size_t) {};
  int64_t TakeBudget() { return budget_->Take(kBudget); }
  static constexpr int64_t kBudget = 64 << 20;

  absl::Status leaders_sync;  // how each ends
  absl::Status deletion;      // the last one's answer
  absl::Status read;          // the same

  // What the controller says to whom the leader wants in sync.
  absl::Status refusal = MakeError(Reason::kNotEnoughReplicas, "not now");
  std::optional<InSyncProposal> proposal;  // the last one

  std::map<std::string, std::string> ValuesOf(BrokerId id) { return ValuesIn(*core(id).log()); }

 private:
  struct Sent {
    BrokerId from = kNoBroker;
    BrokerId to = kNoBroker;
    bool from_follower = false;
    PeerMessage message;
  };
  struct Node {
    sim::SimFileSystem disk{1};
    std::unique_ptr<ReplicaCore> core;
  };

  void Make(BrokerId id) {
    nodes_[id].core = std::make_unique<ReplicaCore>(
        id, storage::LogIdentity{"t-0", {TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(0)}},
        Compacted(), /*first_session=*/lives_++ * 1'000);
  }

  bool Drive() {
    bool busy = false;
    for (auto& [id, node] : nodes_) {
      if (!node.core->has_output()) continue;
      busy = true;
      CarryOut(id, node, node.core->TakeOutput());
      node.core->CheckInvariants();
    }
    return busy;
  }
  void CarryOut(BrokerId id, Node& node, ReplicaCore::Output out) {
    ReplicaCore& core = *node.core;
    if (out.kept_aside) ++(out.kept_in_doubt ? kept_in_doubt : kept_as_lost);
    if (out.write.has_value()) {
      out.write->Run();
      core.OnWriteDone(*std::move(out.write), now_);
    }
    if (out.sync.has_value()) {
      for (const auto& file : out.sync->files) EXPECT_TRUE(file->SyncData().ok());
      core.OnSyncDone(*out.sync, id == leader_ ? leaders_sync : absl::OkStatus(), now_);
    }
    if (out.maintenance.has_value()) {
      out.maintenance->Run();
      const absl::Status& status = out.maintenance->status();
      EXPECT_TRUE(status.ok() || failures_expected-- > 0) << status;
      if (id == holds_job) {
        held_job_.emplace(*std::move(out.maintenance));
      } else {
        core.OnMaintenanceDone(*std::move(out.maintenance), now_);
      }
    }
    for (auto& each : out.reads) {
      auto result = each.job.Run();
      core.OnReadDone(std::move(each), std::move(result), now_);
    }
    for (auto& task : out.read_tasks) {
      task.read();
      core.OnReadTaskDone(std::move(task), now_);
    }
    for (auto& copy : out.copy_reads) {
      auto result = copy.job.Run();
      if (loses_readers) core.OnPeerLost(copy.to, /*was_leader=*/false, now_);
      readers_lost += loses_readers ? 1 : 0;
      core.OnCopyRead(std::move(copy), std::move(result), now_);
    }
    for (auto& message : out.messages) {
      if (!connected_ || !nodes_.contains(message.to)) continue;
      on_their_way_.push_back({id, message.to, message.to_leader, std::move(message.message)});
    }
    if (!far_apart) DeliverAll();
    for (auto& answer : out.answers) answer();
    if (out.open) {
      core.OnOpened(
          storage::PartitionLog::Open(node.disk, core.identity(), core.config().log, now_.wall),
          now_);
    }
    if (out.proposal.has_value()) {
      proposal = *out.proposal;
      core.OnProposalAnswered(*out.proposal, refusal, now_);
    }
  }
  void DeliverAll() {
    for (Sent& each : std::exchange(on_their_way_, {})) {
      if (connected_) Deliver(each.from, each.to, each.from_follower, std::move(each.message));
    }
  }
  void Deliver(BrokerId from, BrokerId to, bool from_follower, PeerMessage message) {
    if (std::holds_alternative<FollowAnswer>(message.body) && answers_lost > 0) {
      --answers_lost;
      return;
    }
    if (const auto* copies = std::get_if<CopiedBatches>(&message.body)) {
      size_t bytes = 0;
      for (const Buffer& run : copies->runs) bytes += run.size();
      on_copies(bytes);
    }
    DeliverTo(*nodes_[to].core, from, from_follower, std::move(message), budget_, now_,
              broker_epoch);
  }

  std::map<BrokerId, Node> nodes_;
  uint64_t lives_ = 0;
  std::shared_ptr<ReadBudget> budget_ = std::make_shared<ReadBudget>(kBudget);
  Times now_{MonotonicTime{seconds(1)}, TimestampMs(1'000'000)};
  BrokerId leader_ = kFirst;
  int32_t epoch_ = 0;
  int32_t leader_epoch_ = 0;
  int32_t unclean_epoch_ = 0;
  bool connected_ = true;
  std::vector<Sent> on_their_way_;
  std::optional<storage::MaintenanceJob> held_job_;
};

}  // namespace catamaran::broker
