#include "tests/sim/storage/process.h"

#include <algorithm>
#include <cstdio>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/partition_rules.h"
#include "storage/recovery/rules.h"
#include "tests/broker/replica/core/deliver.h"
#include "tests/sim/storage/causes.h"

namespace catamaran::storage_sim {
namespace {

// Small, so that a story retires some files.
constexpr uint64_t kJournalBytes = 16 * storage::kJournalBlockBytes;

constexpr int kRefused = static_cast<int>(storage::RecoveryRule::kRefused);
static_assert(std::size(kRuleNames) == kRefused + 1);

std::string DescribeLog(const storage::PartitionLog& log) {
  std::string text = Cat("offsets ", log.log_start().value(), " to ", log.end().value());
  for (const storage::EpochStart& each : log.epochs()) {
    text += Cat(", epoch ", each.epoch.value(), " from ", each.start_offset.value());
  }
  for (const storage::LogHole& hole : log.damage().holes()) {
    text += Cat(", hole ", hole.from.value(), " to ", hole.to.value());
  }
  return Cat(text, log.damage().is_cut() ? ", cut " : " ", log.health().message());
}

std::string DescribeState(const metadata::PartitionState& state) {
  std::string text =
      Cat("leader ", state.leader.value(), " in epoch ", state.leader_epoch.value(), ", in sync");
  for (BrokerId id : state.in_sync_replicas) text += Cat(" ", id.value());
  for (BrokerId id : state.eligible_leader_replicas) text += Cat(", eligible ", id.value());
  return text;
}

}  // namespace

std::string DirectoryOf(int partition) { return Cat("t-", partition); }

uint32_t SaltOf(int broker) { return 0x9e3779b9u * (broker + 1); }

void World::Trace(const std::string& line) const {
  if (!options.verbose) return;
  std::printf("%8.3f %s\n", std::chrono::duration<double>(now.mono - MonotonicTime()).count(),
              line.c_str());
}

void Process::Trace(int partition, const std::string& line) const {
  world_.Trace(Cat("  broker ", id_, " t-", partition, ": ", line));
}

Process::Process(World* world, int id, sim::SimFileSystem* disk)
    : world_(*world),
      id_(id),
      disk_(*disk),
      watched_(disk, [world, id](const std::string& path,
                                 uint64_t from) { CheckDestruction(*world, id, path, from); }),
      journal_(watched_, Random(++world->starts), {.file_bytes = kJournalBytes}),
      replicas_(partitions()),
      has_waited_at_(world->now.mono + broker::kAbsentAfter),
      maintain_at_(world->now.mono + kMaintenanceEvery) {
  marks_.Load(journal_);
  for (int partition = 0; partition < partitions(); ++partition) Create(partition);
}

broker::ReplicaConfig Process::Config() const {
  const Setting& setting = world_.setting;
  broker::ReplicaConfig config;
  config.min_insync_replicas = 2;
  config.log.keeps_behind_breaks = true;
  config.log.uses_journal = setting.uses_journal;
  config.log.salt = SaltOf(id_);
  config.log.compact = setting.compacts;
  config.log.delete_old_segments = !setting.compacts;
  config.log.min_cleanable_dirty_ratio = 0;
  config.log.min_compaction_lag_ms = world_.compacts_now ? 0 : INT32_MAX;
  config.log.index_interval_bytes = 4096;
  constexpr int kRecordOverheadBytes = 12;
  config.log.segment_bytes = setting.batches_per_segment *
                             (kBatchHeaderBytes + 2 * (setting.value_bytes + kRecordOverheadBytes));
  return config;
}

void Process::ApplySetting() {
  for (Replica& replica : replicas_) replica.core->SetConfig(Config(), world_.now);
}

storage::PartitionLog* Process::log(int partition) {
  if (core(partition).phase() != broker::ReplicaPhase::kServing) return nullptr;
  return const_cast<storage::PartitionLog*>(core(partition).log());
}

// ---- events ----

bool Process::Drive() {
  bool is_busy = false;
  for (int partition = 0; partition < partitions() && !disk_.crashed(); ++partition) {
    Replica& replica = replicas_[partition];
    const metadata::PartitionState& state = world_.controller.state(partition);
    if (std::exchange(replica.partition_epoch, state.partition_epoch) != state.partition_epoch) {
      if (world_.options.verbose) Trace(partition, DescribeState(state));
      replica.core->SetPartition(state, "leader:1", world_.now);
    }
    if (replica.core->leading() && log(partition) != nullptr) {
      world_.histories[partition].OnHighWatermark(*log(partition),
                                                  replica.core->committed_offsets().second);
    }
    if (!replica.core->has_output()) continue;
    is_busy = true;
    CarryOut(partition, replica.core->TakeOutput());
  }
  SyncRound();
  return is_busy || disk_.crashed() || Report();
}

void Process::Receive(int from, broker::OutgoingMessage sent) {
  broker::ReplicaCore& to = core(sent.message.partition.partition.value());
  if (const auto* digest = std::get_if<broker::LogDigest>(&sent.message.body)) {
    return to.OnLogDigest(BrokerId(from), *digest);
  }
  if (const auto* answer = std::get_if<broker::BatchAnswer>(&sent.message.body);
      answer != nullptr && world_.options.verbose) {
    Trace(sent.message.partition.partition.value(),
          Cat("broker ", from, " answers its request for batches with verdict ",
              static_cast<int>(answer->verdict)));
  }
  broker::DeliverTo(to, BrokerId(from), sent.to_leader, std::move(sent.message), budget_,
                    world_.now, world_.controller.broker(from).epoch);
}

void Process::OnPeerLost(int peer) {
  for (Replica& replica : replicas_) {
    for (bool led : {false, true}) replica.core->OnPeerLost(BrokerId(peer), led, world_.now);
  }
}

void Process::OnBrokersChanged(Brokers started) {
  for (Replica& replica : replicas_) {
    for (int peer = 0; peer < kBrokers; ++peer) {
      if (started[peer]) replica.core->OnPeerReady(BrokerId(peer), world_.now);
    }
    replica.core->ReconsiderInSync(world_.now);
    replica.core->RepeatReport();
  }
}

MonotonicTime Process::next_deadline() const {
  MonotonicTime next = std::min(maintain_at_, has_waited_ ? kNever : has_waited_at_);
  for (const Replica& replica : replicas_) next = std::min(next, replica.core->next_deadline());
  return next;
}

// Marks are saved only here. So they lag behind the writes since the last wait.
void Process::OnTimePassed() {
  const Times& now = world_.now;
  SaveMarks();
  if (now.mono >= has_waited_at_ && !std::exchange(has_waited_, true)) {
    for (Replica& replica : replicas_) replica.core->RepeatReport();
  }
  for (Replica& replica : replicas_) replica.core->Tick(now);
  if (now.mono < maintain_at_) return;
  maintain_at_ = now.mono + kMaintenanceEvery;
  marks_.Sync(journal_).IgnoreError();
  for (int partition = 0; partition < partitions(); ++partition) {
    core(partition).needs_rebuild() ? Rebuild(partition) : core(partition).Maintain(now);
  }
}

// ---- effects ----

void Process::CarryOut(int partition, broker::ReplicaOutput out) {
  broker::ReplicaCore& replica = core(partition);
  if (out.write.has_value()) {
    const Offset end = replica.log()->end();
    out.write->Run();
    if (!out.write->status().ok()) Trace(partition, Cat("write: ", out.write->status().message()));
    replica.OnWriteDone(*std::move(out.write), world_.now);
    storage::PartitionLog* const now = log(partition);
    if (now != nullptr && now->end() > end && replica.leading() &&
        now->last_epoch() == replica.view().leader_epoch) {
      world_.histories[partition].OnAppended(*now, end);
    }
  }
  if (out.sync.has_value()) syncs_.emplace_back(partition, *std::move(out.sync));
  if (out.maintenance.has_value()) {
    out.maintenance->Run();
    const absl::Status status = out.maintenance->status();
    if (out.maintenance->compaction().run_ended) ++world_.outcome.coverage["path: compaction"];
    const bool loads = replica.truncating() && status.ok();
    replica.OnMaintenanceDone(*std::move(out.maintenance), world_.now);
    if (loads) CountRules(partition, replica.log()->stats().recovery_rules);
    if (world_.options.verbose && log(partition) != nullptr) {
      Trace(partition, Cat("after a job: ", DescribeLog(*log(partition)), status.message()));
    }
    replica.CheckInvariants();
  }
  RunReads(partition, out);
  if (disk_.crashed()) return;
  for (auto& message : out.messages) world_.messages.emplace_back(id_, std::move(message));
  if (out.proposal.has_value()) {
    replica.OnProposalAnswered(*out.proposal, Propose(partition, *out.proposal), world_.now);
  }
  for (auto& answer : out.answers) answer();
  if (out.open) Open(partition);
  if (out.damages_found > 0) Trace(partition, "finds damage");
  if (out.damages_repaired > 0) ++world_.outcome.coverage["path: repair"];
  if (out.kept_aside) Trace(partition, "sets records aside");
}

void Process::RunReads(int partition, broker::ReplicaOutput& out) {
  broker::ReplicaCore& replica = core(partition);
  for (auto& read : out.reads) {
    auto result = read.job.Run();
    if (!result.ok()) Trace(partition, Cat("read: ", result.status().message()));
    replica.OnReadDone(std::move(read), std::move(result), world_.now);
  }
  for (auto& lookup : out.lookups) {
    auto result = lookup.job();
    replica.OnLookupDone(std::move(lookup), std::move(result), world_.now);
  }
  for (auto& copy : out.copy_reads) {
    auto result = copy.job.Run();
    if (!result.ok()) Trace(partition, Cat("read for a follower: ", result.status().message()));
    replica.OnCopyRead(std::move(copy), std::move(result), world_.now);
  }
  for (auto& task : out.read_tasks) {
    task.read();
    replica.OnReadTaskDone(std::move(task), world_.now);
  }
}

// As the sync service of a broker that has begun to use its journal.
void Process::SyncRound() {
  if (syncs_.empty()) return;
  if (fails_in_sync_ > 0) disk_.SetCrashAfter(fails_in_sync_);
  const auto round = std::exchange(syncs_, {});
  std::vector<storage::JournalEntry> entries;
  for (const auto& [partition, target] : round) {
    entries.insert(entries.end(), target.entries.begin(), target.entries.end());
  }
  const bool is_journaled = !entries.empty() && journal_.Append(entries).value_or(false);
  for (const auto& [partition, target] : round) {
    absl::Status status;
    if (!is_journaled || target.entries.empty()) {
      for (const auto& file : target.files) status.Update(file->SyncData());
    }
    if (!disk_.crashed()) core(partition).OnSyncDone(target, status, world_.now);
  }
  if (journal_.has_chores()) journal_.DoChores().IgnoreError();
  if (fails_in_sync_ > 0) disk_.Crash();
}

// ---- opening and closing ----

void Process::Create(int partition) {
  const TopicPartitionId id = world_.controller.id(partition);
  const metadata::PartitionState& state = world_.controller.state(partition);
  replicas_[partition] = {std::make_unique<broker::ReplicaCore>(
                              BrokerId(id_), storage::LogIdentity{DirectoryOf(partition), id},
                              Config(), ++cores_made_ << 32),
                          state.partition_epoch};
  core(partition).Remember(marks_.Find(id));
  core(partition).SetPartition(state, "leader:1", world_.now);
  core(partition).Open();
}

absl::Status Process::DiscardLog(int partition) {
  const Discard discard = std::exchange(replicas_[partition].discard, Discard::kNothing);
  const std::string directory = DirectoryOf(partition);
  if (discard == Discard::kNothing || !core(partition).is_dispensable()) return absl::OkStatus();
  if (discard == Discard::kDelete || !journal_.Stat(directory).ok()) {
    return storage::DestroyLogDirectory(journal_, directory, storage::Cause::kElsewhere);
  }
  if (discard == Discard::kSetAsideAsRival) {
    CATAMARAN_RETURN_IF_ERROR(storage::MarkAsRival(journal_, directory));
  }
  return storage::MoveLogAside(journal_, directory);
}

void Process::Open(int partition) {
  broker::ReplicaCore& replica = core(partition);
  const metadata::PartitionState& state = world_.controller.state(partition);
  const bool is_candidate = metadata::Holds(state.in_sync_replicas, BrokerId(id_)) ||
                            metadata::Holds(state.eligible_leader_replicas, BrokerId(id_));
  const Offset synced_before =
      std::max(replica.committed().end.end, is_candidate ? state.committed.end : Offset(0));
  const auto open_after = [&](const absl::Status& cleared) {
    return cleared.ok()
               ? storage::PartitionLog::Open(journal_, replica.identity(), replica.config().log,
                                             world_.now.wall, synced_before)
               : cleared;
  };
  auto opened = open_after(DiscardLog(partition));
  if (ReasonOf(opened.status()) == Reason::kTopicIdMismatch) {
    Trace(partition, "removes the directory of a deleted topic");
    opened = open_after(storage::DestroyLogDirectory(journal_, DirectoryOf(partition),
                                                     storage::Cause::kUnassigned));
  }
  if (world_.options.verbose) {
    Trace(partition, opened.ok() ? Cat("opens ", DescribeLog(**opened))
                                 : Cat("doesn't open: ", opened.status().message()));
  }
  if (!disk_.crashed())
    CountRules(partition, opened.ok() ? (*opened)->stats().recovery_rules : 1u << kRefused);
  replica.OnOpened(std::move(opened), world_.now);
  replica.CheckInvariants();
}

void Process::CountRules(int partition, uint32_t rules) {
  std::string names;
  for (int rule = 0; rule <= kRefused; ++rule) {
    if ((rules >> rule & 1) == 0) continue;
    ++world_.outcome.coverage[Cat("rule: ", kRuleNames[rule])];
    if (world_.options.verbose) names += Cat(names.empty() ? "rules: " : ", ", kRuleNames[rule]);
  }
  if (!names.empty()) Trace(partition, names);
}

void Process::CloseReplica(int partition) {
  core(partition).Close(/*remove=*/false, MakeError(Reason::kShuttingDown, "The replica closes."));
  while (core(partition).has_output()) {
    CarryOut(partition, core(partition).TakeOutput());
    SyncRound();
  }
}

void Process::Rebuild(int partition) {
  const Discard discard = core(partition).is_rival()             ? Discard::kSetAsideAsRival
                          : core(partition).might_be_last_copy() ? Discard::kSetAside
                                                                 : Discard::kDelete;
  Trace(partition, discard == Discard::kDelete ? "deletes its log" : "sets its log aside");
  ++world_.outcome.coverage["path: log copied again"];
  if (!world_.was_harmed)
    world_.outcome.Fail("a log is given up without any harm", Cat("broker ", id_));
  CloseReplica(partition);
  Create(partition);
  replicas_[partition].discard = discard;
}

bool Process::Close() {
  bool is_clean = true;
  for (int partition = 0; partition < partitions(); ++partition) {
    CloseReplica(partition);
    is_clean &= !core(partition).closed_uncleanly();
  }
  SaveMarks();
  return journal_.Clear().ok() && is_clean;
}

// ---- what others learn ----

absl::Status Process::Propose(int partition, const broker::InSyncProposal& proposal) {
  Controller& controller = world_.controller;
  metadata::AlterPartitionCommand command{
      BrokerId(id_),         controller.broker(id_).epoch, controller.id(partition),
      proposal.leader_epoch, proposal.partition_epoch,     {},
      proposal.lost};
  for (const auto& [member, epoch] : proposal.members) {
    command.in_sync.push_back(
        {member, epoch != 0 ? epoch : controller.broker(member.value()).epoch});
  }
  return controller.Submit(command);
}

bool Process::Report() {
  metadata::ReportLogEndsCommand command{BrokerId(id_), world_.controller.broker(id_).epoch, {}};
  for (int partition = 0; partition < partitions(); ++partition) {
    auto report = core(partition).TakeReport(command.epoch, has_waited_, world_.now);
    if (!report.has_value()) continue;
    if (world_.options.verbose) {
      Trace(partition,
            Cat("reports epoch ", report->last_epoch.value(), " to ", report->end.value(),
                ", committed ", report->committed.end.value(), report->is_cut ? ", cut" : "",
                report->is_damaged ? ", damaged" : "", report->steps_down ? ", steps down" : ""));
    }
    world_.histories[partition].CheckReport(id_, *report);
    command.logs.push_back(*std::move(report));
  }
  return !command.logs.empty() && world_.controller.Submit(command).ok();
}

void Process::SaveMarks() {
  storage::CommittedMarks::Changes changes;
  for (Replica& replica : replicas_) {
    const auto offsets = replica.core->committed_offsets();
    if (std::exchange(replica.marked, offsets) == offsets) continue;
    const TopicPartitionId& id = replica.core->identity().partition;
    const storage::CommittedMark mark = replica.core->committed();
    const bool is_news = mark.end != LogMark() || offsets.second == Offset(0);
    if (is_news && mark != marks_.Find(id)) changes.emplace_back(id, mark);
  }
  const auto is_needed = [](const TopicPartitionId&) { return true; };
  if (changes.empty() || marks_.Save(journal_, changes, is_needed).ok()) return;
  marks_.Save(journal_, {}, is_needed).IgnoreError();  // writes the file again
}

std::vector<broker::Losses::Kept> Process::LookAtAside() {
  broker::Losses losses;
  losses.LookAtAside(journal_);
  if (losses.has_aside() && !world_.was_harmed) {
    world_.outcome.Fail("records are set aside without any harm", Cat("broker ", id_));
  }
  for (Replica& replica : replicas_) losses.Compare(*replica.core->log(), true);
  losses.LookAtAside(journal_);
  for (Replica& replica : replicas_) losses.Compare(*replica.core->log(), true);
  std::vector<broker::Losses::Kept> all;
  for (const auto& [partition, kept] : losses.view().aside) all.push_back(kept);
  if (!all.empty()) storage::ConfirmAside(journal_).IgnoreError();
  return all;
}

}  // namespace catamaran::storage_sim
