#include "tests/sim/storage/player.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "storage/segment/segment.h"
#include "tests/sim/storage/checks.h"
#include "tests/sim/storage/copies.h"

namespace catamaran::storage_sim {
namespace {

const std::vector<Files>& FormerTopic(Setting setting);

std::string Named(Brokers brokers) {
  if (brokers.all()) return "all brokers";
  std::string text;
  for (int id = 0; id < kBrokers; ++id) {
    if (brokers[id]) text += Cat(text.empty() ? "broker " : " and ", id);
  }
  return text;
}

// Mostly one of a segment, and then near the log's end. The choice counts from there, so that it
// stays when earlier writes are dropped.
std::optional<Harm> Choose(std::vector<Harm> harms, const step::Damage& damage) {
  if (!damage.kind.has_value()) return harms[damage.choice % harms.size()];
  Random random(damage.choice);
  const bool of_segment = !random.OneIn(3) && damage.kind != HarmKind::kJournal;
  const bool of_place = random.OneIn(2) && of_segment && damage.kind == HarmKind::kWrongBit;
  std::erase_if(harms, [&](const Harm& harm) {
    const std::string_view aim = harm.aim;
    return harm.group() != damage.kind || IsSegment(harm.path) != of_segment ||
           (of_place && aim != "epoch" && aim != "base offset" && aim != "length" &&
            !aim.ends_with(" bit"));
  });
  if (harms.empty()) return std::nullopt;
  const uint64_t reach = (damage.kind == HarmKind::kWrongBit ? 32 : 4)
                         << (of_segment ? random.Below(3) : 6);
  return harms[harms.size() - 1 - random.Below(reach) % harms.size()];
}

class Player {
 public:
  Player(const Setting& setting, const PlayOptions& options)
      : setting_(setting), cluster_(setting, options), world_(cluster_.world()) {
    for (auto& backup : backups_) backup.resize(setting.partitions);
    ForgetHarms();
  }

  void PlayAll(const std::vector<Step>& steps) {
    for (size_t i = 0; i < steps.size() && !outcome().failed(); ++i) {
      ++outcome().steps_played;
      std::visit(*this, steps[i]);
    }
  }
  Outcome& outcome() { return world_.outcome; }
  Files FilesOf(int id, int partition) {
    return ReadFiles(cluster_.disk(id), DirectoryOf(partition));
  }
  Target TargetOf(int id, int partition) {
    return {DirectoryOf(partition), world_.histories[partition], FilesOf(id, partition),
            backups_[id][partition], FormerTopic(setting_)[id * setting_.partitions + partition]};
  }

  void operator()(const step::Write& write) {
    const broker::ReplicaCore* const leader = cluster_.leader(write.partition);
    if (leader == nullptr) return;
    const broker::PartitionView view = leader->view();
    const auto is_acknowledged = cluster_.Produce(write);
    cluster_.Settle();
    Tell(Cat("t-", write.partition, " gets ", kContentNames[static_cast<int>(write.content)],
             " at offset ", view.log_end.value(), " in epoch ", view.leader_epoch.value(),
             *is_acknowledged ? "" : ", unacknowledged"));
  }

  void operator()(const step::DeleteRecords& deletion) {
    broker::ReplicaCore* const leader = cluster_.leader(deletion.partition);
    History& history = world_.histories[deletion.partition];
    const Offset before = history.deletion_asked +
                          (history.stable_end() - history.deletion_asked) * deletion.percent / 100;
    if (leader == nullptr || before <= history.deletion_asked) return;
    Tell(Cat("t-", deletion.partition, " deletes the records before offset ", before.value()));
    history.deletion_asked = before;
    const auto reply = [&history, before](const absl::StatusOr<Offset>& start) {
      if (start.ok())
        history.deletion_acknowledged = std::max(history.deletion_acknowledged, before);
    };
    leader->DeleteRecords({before, kNever, reply}, world_.now);
    cluster_.Run(kMoment);
  }

  void operator()(const step::Wait& wait) {
    Tell(Cat(wait.milliseconds, " ms pass"));
    cluster_.Run(std::chrono::milliseconds(wait.milliseconds));
  }

  void operator()(const step::FailOver& failover) {
    if (cluster_.leader(failover.partition) == nullptr) return;
    const int id = world_.controller.state(failover.partition).leader.value();
    if (IsException(cluster_.running().reset(id))) return;
    Tell(Cat("broker ", id, " is fenced for a moment"));
    cluster_.FenceBriefly(id);
  }

  void operator()(const step::Stop& stop) {
    const Brokers brokers = stop.brokers & cluster_.running();
    if (brokers.none() || IsException(cluster_.running() & ~brokers)) return;
    const bool in_sync = stop.last_write == LastWrite::kDuringSync && stop.kind != StopKind::kClean;
    if ((in_sync || stop.kind == StopKind::kPowerLoss) && !AllowTornWrite()) return;
    const char* const name = kStopNames[static_cast<int>(stop.kind)];
    Tell(Cat(Named(brokers), ": ", name,
             in_sync                               ? ", during the sync of a write"
             : stop.last_write != LastWrite::kNone ? ", after a write that it can't pass on"
                                                   : ""));
    ++outcome().coverage[Cat("stop: ", name)];
    if (stop.last_write != LastWrite::kNone) {
      Random random(stop.seed);
      if (!in_sync) cluster_.Mute(brokers);
      for (int id = 0; id < kBrokers && in_sync; ++id) {
        if (brokers[id]) cluster_.process(id)->FailInNextSync(random.Between(1, 3));
      }
      for (int partition = 0; partition < setting_.partitions; ++partition) {
        for (int64_t left = 1 + stop.seed % 3; left > 0; --left) cluster_.Produce({partition});
      }
      cluster_.Settle();
    }
    cluster_.Stop(brokers, stop.kind);
  }

  void operator()(const step::Start& start) {
    Brokers brokers = IsException(cluster_.running() | start.brokers) ? kAllBrokers : start.brokers;
    brokers &= ~cluster_.running();
    if (brokers.none()) return;
    Tell(Cat(Named(brokers), ": start"));
    cluster_.Start(brokers);
    if (IsException(cluster_.running())) cluster_.Start(kAllBrokers);  // one has refused to start
    if (!cluster_.running().all()) ++outcome().coverage["start: a replica is absent"];
    cluster_.Run(kMoment);
  }

  void operator()(const step::InterruptedStart& start) {
    const Brokers brokers = Brokers().set(start.broker);
    if (cluster_.running()[start.broker] || IsException(cluster_.running() | brokers)) return;
    if (!AllowTornWrite()) return;
    Tell(Cat(Named(brokers), ": start, and power failure at disk operation ", start.operation));
    cluster_.disk(start.broker).SetCrashAfter(start.operation);
    cluster_.Start(brokers);
    cluster_.Run(kMoment);
    cluster_.disk(start.broker).SetCrashAfter(0);
    cluster_.Stop(brokers, StopKind::kPowerLoss);
  }

  void operator()(const step::Damage& damage) {
    const Target target = TargetOf(damage.broker, damage.partition);
    const std::optional<Harm> harm = Choose(ListHarms(target), damage);
    const bool is_running = cluster_.running()[damage.broker];
    // Nothing reads the journal of a running broker.
    if (!harm.has_value() || (is_running && IsJournal(harm->path))) return;
    const Files after = Preview(target, *harm);
    const Blow blow{target, *harm, after, is_running,
                    copies_[damage.partition].harms(damage.broker)};
    std::vector<Copies> left = copies_;
    for (Copies& copies : left) copies.Note(damage.broker, blow);
    if (const char* const why = FindObjection(blow, left)) {
      ++outcome().coverage[Cat("left out: ", why)];
      return;
    }
    Tell(Cat("HARM on broker ", damage.broker, ", ", harm->Describe()));
    Inflict(target, *harm, after, cluster_.disk(damage.broker));
    DropCaches();
    copies_ = std::move(left);
    world_.was_harmed = true;
    has_unread_harm_ |= is_running;
    might_not_open_ |= MightKeepLogFromOpening(blow);
    seeks_first_ = (damage.choice + setting_.seed) % 2 == 0;
    outcome().harms.push_back(harm->Sort());
    ++outcome().coverage[Cat("harm: ", kHarmNames[static_cast<int>(harm->group())])];
    if (is_running) ++outcome().coverage["harm: under a running broker"];
  }

  void operator()(const step::NamedDamage& named) {
    const std::vector<Harm> harms = ListHarms(TargetOf(named.broker, 0));
    std::vector<uint64_t> choices;
    for (size_t i = 0; i < harms.size(); ++i) {
      if (harms[i].Sort() == named.sort) choices.push_back(i);
    }
    const size_t before = outcome().harms.size();
    const size_t index = named.index < 0 ? choices.size() + named.index : named.index;
    if (index < choices.size())
      (*this)(step::Damage{named.broker, 0, std::nullopt, choices[index]});
    if (outcome().harms.size() == before) outcome().Fail("a script's harm is left out", named.sort);
  }

  // Only of unharmed files, so that an older copy brings no other harm with it.
  void operator()(const step::Backup&) {
    if (!outcome().harms.empty()) return;
    Tell("all files are copied");
    for (int id = 0; id < kBrokers; ++id) {
      for (int partition = 0; partition < setting_.partitions; ++partition) {
        backups_[id][partition] = FilesOf(id, partition);
      }
    }
  }

  void operator()(const step::Compact&) {
    Tell("compaction runs");
    cluster_.Compact();
  }

  void operator()(const step::Verify&) {
    (*this)(step::Start{kAllBrokers});
    if (outcome().failed()) return;
    Tell("the checks read, write and scrub");
    CheckCluster(cluster_, seeks_first_);
    if (outcome().failed()) return;
    if (!std::exchange(has_unread_harm_, false)) return ForgetHarms();
    (*this)(step::Stop{kAllBrokers, StopKind::kKill});
    (*this)(step::Verify{});
  }

 private:
  static constexpr Duration kMoment = std::chrono::milliseconds(100);

  void Tell(std::string line) {
    world_.Trace(line);
    outcome().lines.push_back(std::move(line));
  }

  void ForgetHarms() {
    outcome().harms.clear();
    might_not_open_ = might_be_torn_ = false;
    copies_.clear();
    for (int partition = 0; partition < setting_.partitions; ++partition)
      copies_.emplace_back(&cluster_, partition);
  }

  bool IsException(Brokers running) {
    if (world_.options.beyond_limits || running.all()) return false;
    const bool is_exception = absl::c_any_of(
        copies_, [running](const Copies& each) { return each.MightResumeWithoutSign(running); });
    if (is_exception)
      ++outcome().coverage["left out: limit 1: an absence after a loss without a sign"];
    return is_exception;
  }

  // Such a log counts as absent, so the partition needs a candidate without a sign of loss.
  bool MightAwaitLogThatDoesNotOpen(const Blow& blow) {
    if (!MightKeepLogFromOpening(blow)) return might_not_open_;
    for (int id = 0; id < kBrokers; ++id) {
      if (cluster_.disk(id).Stat(Cat(blow.target.directory, "/", storage::kCutFile)).ok())
        return true;
    }
    return might_be_torn_ || !outcome().harms.empty();
  }
  bool AllowTornWrite() {
    might_be_torn_ = true;
    return !might_not_open_ || world_.options.beyond_limits;
  }

  const char* FindObjection(const Blow& blow, const std::vector<Copies>& left) {
    if (!absl::c_all_of(left, std::mem_fn(&Copies::HasIntactCopies))) return "the last intact copy";
    if (world_.options.beyond_limits) return nullptr;
    for (const Copies& copies : left) {
      if (setting_.compacts && !copies.HasWholeCandidate())
        return "limit 4: the last whole compacted log";
      if (copies.MightNotJoinEpochs())
        return "limit 3: the erased end of an epoch without a history";
      if (copies.MightResumeWithoutSign(cluster_.running()))
        return "limit 1: a loss without a sign during an absence";
    }
    if (MightAwaitLogThatDoesNotOpen(blow))
      return "limit 5: a sign of loss beside a log that doesn't open";
    return FindLimit(blow);
  }

  const Setting setting_;
  Cluster cluster_;
  World& world_;
  std::vector<Copies> copies_;                        // by partition
  std::array<std::vector<Files>, kBrokers> backups_;  // by partition
  bool has_unread_harm_ = false;                      // some files are read only at a start
  bool might_not_open_ = false;                       // a log, since the last checks
  bool might_be_torn_ = false;                        // a write, likewise
  bool seeks_first_ = false;
};

// All files that a deleted topic with the same name and settings has had, by broker and partition.
const std::vector<Files>& FormerTopic(Setting setting) {
  static auto* const made = new std::map<std::tuple<int, int, int>, std::vector<Files>>();
  std::vector<Files>& all =
      (*made)[{setting.partitions, setting.value_bytes, setting.batches_per_segment}];
  if (!all.empty()) return all;
  all.resize(kBrokers * setting.partitions);
  setting.is_former_topic = true;
  setting.compacts = setting.uses_journal = false;
  Player player(setting, {});
  const auto collect = [&] {
    for (int i = 0; i < std::ssize(all); ++i)
      all[i].merge(player.FilesOf(i / setting.partitions, i % setting.partitions));
  };
  for (int batch = 0; batch < 16; ++batch) {
    if (batch == 2 || batch == 4) player(step::FailOver{});
    for (int partition = 0; partition < setting.partitions; ++partition)
      player(step::Write{partition});
  }
  player(step::Wait{4'000});
  collect();
  for (int partition = 0; partition < setting.partitions; ++partition)
    player(step::DeleteRecords{partition, 25});
  player(step::Stop{kAllBrokers, StopKind::kClean});
  collect();
  return all;
}

}  // namespace

Outcome Play(const Story& story, const PlayOptions& options) {
  FormerTopic(story.setting);  // not in the middle of the story, since all logs share the caches
  Player player(story.setting, options);
  player.PlayAll(story.steps);
  if (!player.outcome().failed()) player(step::Verify{});
  return player.outcome();
}

std::vector<std::vector<HarmKind>> SurveyHarms(const Story& story) {
  Player player(story.setting, {});
  player.PlayAll(story.steps);
  std::vector<std::vector<HarmKind>> kinds(kBrokers);
  for (int id = 0; id < kBrokers; ++id) {
    for (const Harm& harm : ListHarms(player.TargetOf(id, 0))) kinds[id].push_back(harm.group());
  }
  return kinds;
}

}  // namespace catamaran::storage_sim
