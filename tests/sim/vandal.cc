#include "tests/sim/vandal.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "broker/replica/driver/replica_shard.h"
#include "metadata/image/log_comparison.h"
#include "metadata/image/partition_rules.h"
#include "storage/committed_marks.h"
#include "storage/journal/journal_file.h"
#include "storage/log/history_file.h"
#include "storage/segment/segment.h"

namespace catamaran::sim {
namespace {

constexpr const char* kHarmNames[] = {"a wrong bit", "zeros", "shortened", "missing", "older"};
constexpr Duration kBlackoutLook = std::chrono::milliseconds(50);

void VisitReplica(SimBroker& broker, const TopicPartitionId& id,
                  const std::function<void(const broker::ReplicaCore&)>& visit) {
  if (broker.broker_node() == nullptr) return;
  for (const auto& shard : broker.broker_node()->replicas().shards()) {
    shard->ForEachReplica([&](const broker::ReplicaCore& core) {
      if (core.identity().partition == id) visit(core);
    });
  }
}

Offset EndOfBatches(const std::set<StoredBatch>& batches) {
  return batches.empty() ? Offset(0) : batches.rbegin()->next;
}

// An older copy can be long enough, but with a tail that a later leader has replaced.
bool HasReplacedTail(const std::set<StoredBatch>& batches, const std::set<StoredBatch>& wanted) {
  if (wanted.empty()) return false;
  const StoredBatch& last = *wanted.rbegin();
  return absl::c_any_of(batches, [&last](const StoredBatch& batch) {
    return batch.next >= last.next && batch.epoch < last.epoch;
  });
}

// The broker can't open its log, and all candidates show a sign of loss.
bool IsAwaited(BrokerId id, const metadata::PartitionState& state,
               const metadata::MetadataImage& image) {
  const metadata::LogEnd* log = metadata::FindLogEnd(image.brokers(), id, state);
  if (state.leader != kNoBroker || log == nullptr || log->end != metadata::kUnreadableLogEnd)
    return false;
  const metadata::LogComparison logs = metadata::CompareLogs(image.brokers(), state);
  return !logs.is_pending && logs.sound.empty();
}

}  // namespace

Vandal::Vandal(World* world, const Brokers* brokers, const Drivers* drivers, Coverage* coverage,
               const Plan& plan)
    : world_(world),
      brokers_(*brokers),
      drivers_(*drivers),
      coverage_(coverage),
      plan_(plan),
      random_(plan.seed ^ 0x7a4da1) {}

void Vandal::Begin() {
  Repeat(plan_.faults.damage, [this] { HarmSome(2, /*may_leave_no_sign=*/false); });
  Repeat(plan_.faults.blackout, [this] { Blackout(/*may_leave_no_sign=*/false); });
}

void Vandal::Repeat(Duration mean, std::function<void()> what) {
  if (mean == Duration(0)) return;
  const Duration wait(random_.Between(mean.count() / 2, mean.count() * 3 / 2));
  world_->Schedule(world_->Now() + wait, "vandal", [this, mean, what = std::move(what)] {
    if (ended_) return;
    if (!in_blackout_) what();
    Repeat(mean, what);
  });
}

// ---- blackouts ----

void Vandal::LastBlackout() {
  const bool is_punctual = plan_.broker_node.io.spike < std::chrono::milliseconds(400) &&
                           plan_.links.spike_probability == 0 && plan_.links.reset_probability == 0;
  Blackout(/*may_leave_no_sign=*/is_punctual);
}

void Vandal::Blackout(bool may_leave_no_sign) {
  in_blackout_ = true;
  const uint64_t way = random_.Below(3);
  std::optional<SimBroker::Death> death;
  if (way > 0) death = way == 1 ? SimBroker::Death::kProcessOnly : SimBroker::Death::kPowerLoss;
  ++(*coverage_)[death.has_value() ? "fault blackout by a crash" : "fault blackout by clean stops"];
  for (const auto& driver : drivers_) driver->TakeDown(death);
  ContinueBlackout(may_leave_no_sign);
}

void Vandal::ContinueBlackout(bool may_leave_no_sign) {
  const auto is_down = [](const auto& each) { return each->state() == SimBroker::State::kDown; };
  if (!std::all_of(brokers_.begin(), brokers_.end(), is_down)) {
    world_->Schedule(world_->Now() + kBlackoutLook, "blackout",
                     [this, may_leave_no_sign] { ContinueBlackout(may_leave_no_sign); });
    return;
  }
  HarmSome(static_cast<size_t>(random_.Between(1, 20)), may_leave_no_sign);
  for (const auto& broker : brokers_) {
    if (!may_leave_no_sign || !random_.OneIn(2) || !Settle(*broker)) continue;
    if (!MayLoseMarks(*broker)) continue;
    world_->Trace(absl::StrCat("! ", broker->host(), " loses its committed marks"));
    broker->disk().Remove(storage::kCommittedMarksFile).IgnoreError();
  }
  for (const auto& driver : drivers_) driver->Release();
  in_blackout_ = false;
}

// ---- choosing ----

std::vector<Vandal::Victim> Vandal::FindVictims(const metadata::MetadataImage& image) const {
  std::vector<Victim> victims;
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    if (topic->was_async) continue;
    const auto policy = topic->configs.find("cleanup.policy");
    const bool is_compacted = policy != topic->configs.end() && policy->second != "delete";
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionState& state = topic->partitions[i];
      const PartitionIndex index(static_cast<int32_t>(i));
      for (BrokerId id : state.replicas) {
        victims.push_back({brokers_[static_cast<size_t>(id.value() - 1)].get(),
                           {topic->id, index},
                           broker::PartitionDirectory(*topic, index),
                           &state,
                           is_compacted,
                           metadata::MinInSync(*topic, {}, state.replicas.size()) > 1});
      }
    }
  }
  return victims;
}

metadata::ImageRef Vandal::NewestImage() const {
  metadata::ImageRef image = brokers_.front()->newest_image();
  for (const auto& broker : brokers_) {
    if (broker->newest_image()->revision() > image->revision()) image = broker->newest_image();
  }
  return image;
}

void Vandal::HarmSome(size_t attempts, bool may_leave_no_sign) {
  const metadata::ImageRef image = NewestImage();
  std::vector<Victim> victims = FindVictims(*image);
  std::erase_if(victims, [](const Victim& victim) {
    return victim.broker->disk().crashed() || !victim.broker->disk().Stat(victim.directory).ok();
  });
  for (size_t i = 0, at = 0; i < attempts && !victims.empty(); ++i) {
    // Often another replica of the same partition.
    at = (i > 0 && random_.OneIn(2) ? at + 1 : random_.Below(victims.size())) % victims.size();
    MaybeHarm(victims[at], may_leave_no_sign);
  }
}

// Makes what the broker's files show final. False: they can't be relied on or changed now.
bool Vandal::Settle(SimBroker& broker) const {
  const bool is_down = broker.state() == SimBroker::State::kDown;
  if (!is_down && broker.state() != SimBroker::State::kUp) return false;
  if (!drivers_[static_cast<size_t>(broker.id().value() - 1)]->is_disk_reliable()) return false;
  broker.disk().SetCrashAfter(0);
  if (is_down && !storage::ReplayJournal(broker.disk(), UINT64_MAX).ok()) return false;
  return broker.disk().SyncAll().ok();
}

std::optional<Vandal::Blow> Vandal::ChooseBlow(const Victim& victim, const StoredLog& before) {
  Blow blow{static_cast<Harm>(random_.Below(std::size(kHarmNames))), "", before};
  const auto older = older_.find({victim.broker->id(), victim.id});
  if (blow.harm == Harm::kOlder && older == older_.end()) return std::nullopt;
  if (blow.harm >= Harm::kMissing && random_.OneIn(3)) {
    blow.after = blow.harm == Harm::kOlder ? older->second : StoredLog();
    return blow;
  }
  // Half of the time a segment's batches, and then often the last ones.
  std::vector<std::string> names;
  const bool of_batches = random_.OneIn(2);
  for (const auto& [name, bytes] : before.files) {
    if (!of_batches || name.ends_with(storage::kLogSuffix)) names.push_back(name);
  }
  if (names.empty()) return std::nullopt;
  blow.file = of_batches && random_.OneIn(2) ? names.back() : names[random_.Below(names.size())];
  std::string& bytes = blow.after.files[blow.file];
  if (bytes.empty()) return std::nullopt;
  const size_t reach = random_.OneIn(3) ? std::min<size_t>(bytes.size(), 200) : bytes.size();
  const size_t at =
      random_.OneIn(8) ? random_.Below(reach) : bytes.size() - 1 - random_.Below(reach);
  if (blow.harm == Harm::kWrongBit) {
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << random_.Below(8)));
  } else if (blow.harm == Harm::kZeros) {
    const size_t count = std::min<size_t>(bytes.size() - at / 512 * 512, 512u << random_.Below(8));
    bytes.replace(at / 512 * 512, count, count, '\0');
  } else if (blow.harm == Harm::kShortened) {
    bytes.resize(random_.OneIn(5) ? 0 : at);
  } else if (blow.harm == Harm::kMissing) {
    blow.after.files.erase(blow.file);
  } else if (older->second.files.contains(blow.file)) {
    bytes = older->second.files.at(blow.file);
  }
  return blow;
}

// Those that the blow puts under a running broker, with names that its log doesn't have.
std::set<std::string> Vandal::UnknownSegments(const Victim& victim, const StoredLog& before,
                                              const Blow& blow) {
  std::set<std::string> names;
  if (victim.broker->state() == SimBroker::State::kDown) return names;
  for (const auto& [name, bytes] : blow.after.files) {
    if (name.ends_with(storage::kLogSuffix) && !before.files.contains(name)) names.insert(name);
  }
  return names;
}

bool Vandal::HasStray(const ReplicaKey& replica, const StoredLog& log) const {
  const auto unknown = unknown_.find(replica);
  const auto is_there = [&log](const std::string& name) { return log.files.contains(name); };
  return (unknown != unknown_.end() && absl::c_any_of(unknown->second, is_there)) ||
         log.HasOverlap();
}

// A replica that is about to be given up or to move away keeps nothing. Compaction changes batches,
// so there a replica that can be elected must be whole, as far as any has been compacted. A shorter
// one has no copy of a compacted batch: nothing says which of its values were deleted since.
bool Vandal::IsKeptElsewhere(const Victim& victim, std::set<StoredBatch> lost) const {
  const metadata::PartitionState& state = *victim.state;
  bool has_keeper = false;
  for (BrokerId id : metadata::SettledReplicas(state)) {
    SimBroker& other = *brokers_[static_cast<size_t>(id.value() - 1)];
    if (&other == victim.broker || (state.move && !metadata::Holds(state.move->target, id)))
      continue;
    bool stays = other.state() == SimBroker::State::kDown;
    Offset end(INT64_MAX);
    VisitReplica(other, victim.id, [&](const broker::ReplicaCore& core) {
      stays = core.phase() == broker::ReplicaPhase::kServing && core.log()->health().ok();
      if (stays && got_older_.contains({id, victim.id})) end = core.log()->end();
    });
    if (!stays || !Settle(other)) continue;
    const StoredLog log = StoredLog::Read(other.disk(), victim.directory, victim.id);
    if (HasStray({id, victim.id}, log)) continue;
    std::set<StoredBatch> intact = log.IntactBatches();
    // An older file can bring batches back behind the end of an open log, which never looks there.
    std::erase_if(intact, [&](const StoredBatch& batch) {
      if (batch.next > end && lost.contains(batch)) {
        world_->Trace(absl::StrCat("! ", other.host(), " doesn't know that it has offset ",
                                   batch.next.value() - 1, " of ", victim.directory));
      }
      return batch.next > end;
    });
    if (victim.is_compacted) {
      const bool can_lead = metadata::Holds(state.in_sync_replicas, id) ||
                            metadata::Holds(state.eligible_leader_replicas, id);
      if (can_lead && !HasReplacedTail(intact, lost) &&
          FirstLacking(intact, log.start()) >=
              std::max({EndOfBatches(lost), EndOfBatches(intact), compacted_to_.at(victim.id)}))
        return true;
      continue;
    }
    has_keeper = true;
    std::erase_if(lost, [&](const StoredBatch& batch) { return intact.contains(batch); });
  }
  return has_keeper && lost.empty();
}

// Whether the file of another replica says that the records before `start` are deleted.
bool Vandal::IsStartKeptElsewhere(const Victim& victim, Offset start) const {
  return absl::c_any_of(metadata::SettledReplicas(*victim.state), [&](BrokerId id) {
    SimBroker& other = *brokers_[static_cast<size_t>(id.value() - 1)];
    return &other != victim.broker && Settle(other) &&
           StoredLog::Read(other.disk(), victim.directory, victim.id).start() >= start;
  });
}

// They can be all that is left of a log's start.
bool Vandal::MayLoseMarks(SimBroker& broker) const {
  storage::CommittedMarks marks;
  marks.Load(broker.disk());
  const metadata::ImageRef image = NewestImage();
  return absl::c_all_of(FindVictims(*image), [&](const Victim& victim) {
    if (victim.broker != &broker) return true;
    const Offset start = marks.Find(victim.id).log_start;
    return StoredLog::Read(broker.disk(), victim.directory, victim.id).start() >= start ||
           IsStartKeptElsewhere(victim, start);
  });
}

void Vandal::NoteCompaction(const Victim& victim) {
  Offset& end = compacted_to_[victim.id];
  if (!victim.is_compacted) return;
  for (BrokerId id : victim.state->replicas) {
    SimBroker& broker = *brokers_[static_cast<size_t>(id.value() - 1)];
    if (!Settle(broker)) continue;
    const StoredLog log = StoredLog::Read(broker.disk(), victim.directory, victim.id);
    for (const StoredBatch& batch : log.IntactBatches()) {
      if (batch.lacks_records) end = std::max(end, batch.next);
    }
  }
}

// A running broker goes on writing to a file that has lost its name. Another must have a copy.
bool Vandal::MayUnlink(const Victim& victim) {
  if (victim.broker->state() == SimBroker::State::kDown) return true;
  auto& [broker, life] = unlinked_[victim.id];
  const bool is_alone = broker == nullptr || broker == victim.broker || broker->starts() != life;
  if (!is_alone || !victim.has_spare_writer || plan_.moves) return false;
  broker = victim.broker;
  life = broker->starts();
  return true;
}

void Vandal::MaybeHarm(const Victim& victim, bool may_leave_no_sign) {
  SimBroker& broker = *victim.broker;
  if (!Settle(broker)) return;
  const StoredLog before = StoredLog::Read(broker.disk(), victim.directory, victim.id);
  const std::set<StoredBatch> had = before.IntactBatches();
  if (had.empty()) return;  // or it's another topic's directory
  const std::optional<Blow> blow = ChooseBlow(victim, before);
  if (!older_.contains({broker.id(), victim.id}) || random_.OneIn(3)) {
    older_[{broker.id(), victim.id}] = before;
  }
  if (!blow.has_value() || blow->after.files == before.files) return;
  const std::set<StoredBatch> has = blow->after.IntactBatches();
  const std::set<std::string> unknown = UnknownSegments(victim, before, *blow);
  const bool has_stray = !unknown.empty() || HasStray({broker.id(), victim.id}, blow->after);
  std::set<StoredBatch> lost;
  for (const StoredBatch& batch : had) {
    if (batch.next > before.start() && (has_stray || !has.contains(batch))) lost.insert(batch);
  }
  storage::CommittedMarks marks;
  marks.Load(broker.disk());
  const storage::CommittedMark mark = marks.Find(victim.id);
  // A segment that is cut between two batches looks whole.
  const bool leaves_rest = !blow->file.empty() && !(blow->harm >= Harm::kShortened &&
                                                    blow->file.ends_with(storage::kLogSuffix) &&
                                                    blow->after.EndsBetweenBatches(blow->file));
  const bool is_cut_visibly =
      EndOfBatches(has) >= EndOfBatches(had) || leaves_rest || mark.end.end > EndOfBatches(has);
  const bool remembers_start = std::max(blow->after.start(), mark.log_start) >= before.start();
  if (!may_leave_no_sign && !(is_cut_visibly && remembers_start)) return;
  const bool loses_start = blow->after.start() < before.start();
  if (may_leave_no_sign && loses_start && !IsStartKeptElsewhere(victim, before.start())) return;
  NoteCompaction(victim);
  if (!IsKeptElsewhere(victim, std::move(lost))) return;
  if ((blow->file.empty() || blow->harm == Harm::kMissing) && !MayUnlink(victim)) return;
  unknown_[{broker.id(), victim.id}].insert(unknown.begin(), unknown.end());
  Strike(victim, before, *blow);
}

// ---- striking ----

void Vandal::Strike(const Victim& victim, const StoredLog& before, const Blow& blow) {
  SimFileSystem& disk = victim.broker->disk();
  const auto path = [&victim](const std::string& name) { return victim.directory + "/" + name; };
  absl::Status status;
  for (const auto& [name, bytes] : before.files) {
    if (blow.file.empty() || !blow.after.files.contains(name))
      status.Update(disk.Remove(path(name)));
  }
  if (blow.after.files.empty()) status.Update(disk.RemoveDirectory(victim.directory));
  for (const auto& [name, bytes] : blow.after.files) {
    if (!blow.file.empty() && name != blow.file) continue;
    const std::shared_ptr<File> file = *disk.Open(path(name), OpenMode::kCreate);
    status.Update(file->WriteAt(0, bytes));
    status.Update(file->Truncate(bytes.size()));
  }
  status.Update(disk.SyncAll());
  CATAMARAN_CHECK(status.ok(), status.ToString());
  harmed_.insert({victim.broker->id(), victim.id});
  if (const auto id = before.files.find(std::string(storage::kTopicIdFile));
      id != before.files.end())
    ids_.try_emplace({victim.broker->id(), victim.id}, id->second);
  if (blow.harm == Harm::kOlder) got_older_.insert({victim.broker->id(), victim.id});
  const char* const harm = kHarmNames[static_cast<size_t>(blow.harm)];
  const bool is_down = victim.broker->state() == SimBroker::State::kDown;
  ++(*coverage_)[absl::StrCat("fault damage to a ",
                              blow.file.empty() ? "directory: " : "file: ", harm)];
  ++(*coverage_)[is_down ? "fault damage while down" : "fault damage while running"];
  world_->Trace(
      absl::StrCat("! ", victim.broker->host(), " has damage in ", path(blow.file), ": ", harm));
}

bool Vandal::RestoreAwaitedIds() {
  const metadata::ImageRef image = NewestImage();
  std::set<BrokerId> restored;
  for (const Victim& victim : FindVictims(*image)) {
    SimBroker& broker = *victim.broker;
    const auto id = ids_.find({broker.id(), victim.id});
    if (id == ids_.end() || broker.state() != SimBroker::State::kUp ||
        !IsAwaited(broker.id(), *victim.state, *image))
      continue;
    StoredLog log = StoredLog::Read(broker.disk(), victim.directory, victim.id);
    const std::string name(storage::kTopicIdFile);
    // A log with any proof must open without help.
    storage::HistoryEnd end;
    if (log.files[name] == id->second || !log.IntactBatches().empty() ||
        storage::DecodeHistory(log.files[std::string(storage::kHistoryFile)], &end).ok())
      continue;
    const std::string path = absl::StrCat(victim.directory, "/", name);
    if (!WriteFileAtomically(broker.disk(), path, id->second).ok()) continue;
    world_->Trace(absl::StrCat("! ", broker.host(), " gets ", path, " back"));
    restored.insert(broker.id());
  }
  for (BrokerId id : restored) drivers_[static_cast<size_t>(id.value() - 1)]->RestartCleanly([] {});
  return !restored.empty();
}

std::string Vandal::FindIncomplete() const {
  std::string found;
  for (const auto& [id, partition] : harmed_) {
    SimBroker& broker = *brokers_[static_cast<size_t>(id.value() - 1)];
    VisitReplica(broker, partition, [&](const broker::ReplicaCore& core) {
      if (core.log() == nullptr) return;
      const std::string& directory = core.identity().directory;
      const Offset lacking = FirstLacking(
          StoredLog::Read(broker.disk(), directory, core.identity().partition).IntactBatches(),
          core.log()->log_start());
      if (lacking >= core.log()->end()) return;
      found = absl::StrCat(directory, " of ", broker.host(), " at offset ", lacking.value());
    });
  }
  return found;
}

}  // namespace catamaran::sim
