#include "tests/broker/replica/core/damage_explorer.h"

#include <array>
#include <map>
#include <optional>
#include <span>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "broker/replica/core/agreement.h"
#include "broker/replica/core/ruling.h"
#include "metadata/image/log_comparison.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::broker::explorer {
namespace {

using metadata::Holds;
using metadata::PartitionState;

constexpr int kBrokers = 3;

enum class Harm : uint8_t {
  kNone,
  kRot,    // a read or the scrub finds it
  kHole,   // a start has found it, so the replica only gives
  kBreak,  // the same, and it looks like a torn write
};

struct Batch {
  int8_t epoch = 0;
  int8_t record = 0;  // each has another number
  Harm harm = Harm::kNone;
};
using Batches = absl::InlinedVector<Batch, 4>;

struct Log {
  Batches batches;
  LogMark remembered;  // as committed
  bool is_up = true;
  bool is_cut = false;
  bool follows = false;                // it has agreed with this epoch's leader
  std::optional<Witness> answer = {};  // that the leader has for its first damaged batch

  int end() const { return static_cast<int>(batches.size()); }
  const Batch& At(int offset) const { return batches[static_cast<size_t>(offset)]; }
  Batch& At(int offset) { return batches[static_cast<size_t>(offset)]; }
  bool Has(int offset, const Batch& batch) const {
    return offset < end() && At(offset).record == batch.record;
  }
  int FirstFrom(Harm least) const {  // or the end
    const auto is_as_bad = [least](const Batch& batch) { return batch.harm >= least; };
    return static_cast<int>(absl::c_find_if(batches, is_as_bad) - batches.begin());
  }
  bool has_holes() const { return FirstFrom(Harm::kHole) < end(); }
  bool is_damaged() const { return FirstFrom(Harm::kRot) < end(); }
  int NextToRepair() const { return FirstFrom(has_holes() ? Harm::kHole : Harm::kRot); }

  LogOutline Outline() const {
    LogOutline outline{Offset(0), Offset(end()), {}};
    for (int at = 0; at < end(); ++at) {
      if (at == 0 || At(at).epoch != At(at - 1).epoch)
        outline.epochs.push_back({LeaderEpoch(At(at).epoch), Offset(at)});
    }
    return outline;
  }
  metadata::LogEnd Report(int id) const {
    metadata::LogEnd report{.broker = BrokerId(id), .end = Offset(end())};
    for (const storage::EpochStart& each : Outline().epochs) {
      report.earlier.push_back({std::exchange(report.last_epoch, each.epoch), each.start_offset});
    }
    report.is_cut = is_cut;
    report.is_damaged = has_holes();
    return report;
  }
};

struct DamagedWorld {
  PartitionState state;
  std::array<Log, kBrokers> logs;
  Batches acknowledged;
  uint8_t kept = 0;  // a bit for each record that is intact in a copy aside, or in a torn end
  bool must_be_compared = false;
  // A loss has left no sign. The promise then holds only if nobody gives up waiting for a broker.
  bool has_silent_loss = false;
  bool has_lost_last_copy = false;  // by a harm
  DamageBounds left;
  bool is_harmed = false;  // follows from `left`
  std::string violation;

  Log& Of(int id) { return logs[static_cast<size_t>(id)]; }
  const Log& Of(int id) const { return logs[static_cast<size_t>(id)]; }
  int leader() const { return state.leader.value(); }
  bool IsCandidate(int id) const {
    return Holds(state.in_sync_replicas, BrokerId(id)) ||
           Holds(state.eligible_leader_replicas, BrokerId(id));
  }
  int Holders(int offset, const Batch& batch, bool intact) const {
    return static_cast<int>(absl::c_count_if(logs, [&](const Log& log) {
      return log.Has(offset, batch) && (!intact || log.At(offset).harm == Harm::kNone);
    }));
  }
  bool IsAcknowledged(int offset, const Batch& batch) const {
    return offset < std::ssize(acknowledged) &&
           acknowledged[static_cast<size_t>(offset)].record == batch.record;
  }
  Offset KnownCommitted() const {
    return std::max(Of(leader()).remembered.end, state.committed.end);
  }
  bool LeaderMustStepDown() const {
    PartitionState known = state;
    metadata::ReportBounds(Of(leader()).remembered, Offset(0), known);
    return must_be_compared || metadata::LacksCommitted(Of(leader()).Report(leader()), known);
  }
  bool LeaderServes() const {
    return leader() >= 0 && !Of(leader()).has_holes() && !LeaderMustStepDown();
  }
  bool IsWhole() const {
    return LeaderServes() && state.in_sync_replicas.size() == kBrokers &&
           absl::c_none_of(logs, std::mem_fn(&Log::is_damaged));
  }
  std::string Key() const;
};

std::string DamagedWorld::Key() const {
  std::string key;
  const auto add = [&key](auto... values) { (key.push_back(static_cast<char>(values)), ...); };
  add(leader(), state.leader_epoch.value(), state.committed.epoch.value(),
      state.committed.end.value(), kept, must_be_compared, has_silent_loss, has_lost_last_copy,
      left.records, left.stops, left.tears, left.harms, acknowledged.size());
  for (const Batch& batch : acknowledged) add(batch.record);
  for (int id = 0; id < kBrokers; ++id) {
    const Log& log = Of(id);
    const auto is_its = [id](const metadata::LogEnd& end) { return end.broker == BrokerId(id); };
    add(Holds(state.in_sync_replicas, BrokerId(id)), IsCandidate(id),
        absl::c_any_of(state.log_ends, is_its), log.is_up, log.is_cut, log.follows,
        log.remembered.epoch.value(), log.remembered.end.value(), log.end());
    for (const Batch& batch : log.batches) add(batch.epoch, batch.record, batch.harm);
    add(log.answer.value_or(Witness()).copy, log.answer.value_or(Witness()).is_clean);
  }
  return key;
}

// One step under way.
class Change {
 public:
  explicit Change(const DamagedWorld& before) : world(before), before_(before) {}

  // ---- the controller ----

  void Elect(BrokerId has_waited = kNoBroker) {
    std::map<BrokerId, metadata::BrokerInfo> brokers;
    for (int id = 0; id < kBrokers; ++id) brokers[BrokerId(id)].fenced = !world.Of(id).is_up;
    metadata::Elect({brokers, world.left.min_in_sync, false, has_waited}, world.state);
    if (world.state.leader_epoch == before_.state.leader_epoch) return;
    world.must_be_compared = false;
    for (Log& log : world.logs) log.follows = false;
    ForgetAnswers();
  }
  void Report(int id, bool has_waited) {
    metadata::ReportBounds(world.Of(id).remembered, Offset(0), world.state);
    const metadata::LogEnd report = world.Of(id).Report(id);
    id == world.leader() ? metadata::StepDown(report, world.state)
                         : metadata::ReportLogEnd(report, world.state);
    Elect(has_waited ? BrokerId(id) : kNoBroker);
  }
  void SetInSync(int id, bool is_in_sync) {
    metadata::BrokerList members = world.state.in_sync_replicas;
    members.erase(std::remove(members.begin(), members.end(), BrokerId(id)), members.end());
    metadata::BrokerList lost;
    (is_in_sync ? members : lost).push_back(BrokerId(id));
    metadata::SetInSync(members, lost, world.left.min_in_sync, world.state);
  }

  // ---- replication ----

  void Write() {
    leader().batches.push_back({static_cast<int8_t>(world.state.leader_epoch.value()),
                                static_cast<int8_t>(--world.left.records)});
  }
  void Follow(int id) {
    Log& log = world.Of(id);
    const int next = static_cast<int>(Agree(leader().Outline(), log.Outline()).next.value());
    Cut(log, next, /*sets_aside=*/Offset(next) < log.remembered.end);
    log.follows = true;
  }
  void Copy(int id) {
    Log& log = world.Of(id);
    log.batches.push_back(leader().At(log.end()));
  }
  // Up to where all in-sync replicas have the leader's log. They sync it first.
  void Commit() {
    if (std::ssize(world.state.in_sync_replicas) < world.left.min_in_sync) return;
    int end = leader().end();
    for (BrokerId id : world.state.in_sync_replicas) {
      const Log& log = world.Of(id.value());
      if (&log != &leader()) end = log.follows ? std::min(end, log.end()) : 0;
      if (end == 0) return;
    }
    for (int at = static_cast<int>(world.acknowledged.size()); at < end; ++at) {
      world.acknowledged.push_back(leader().At(at));
      // A commit doesn't read the batch again.
      world.has_lost_last_copy |= world.Holders(at, leader().At(at), /*intact=*/true) == 0;
    }
    if (end == 0) return;
    const LogMark mark{LeaderEpoch(leader().At(end - 1).epoch), Offset(end)};
    for (BrokerId id : world.state.in_sync_replicas) world.Of(id.value()).remembered = mark;
  }

  // ---- repair ----

  // The replica answers the leader's request for its first damaged batch.
  void Answer(int id) {
    Log& log = world.Of(id);
    const int at = leader().NextToRepair();
    const bool has_had = log.Has(at, leader().At(at)) && !LooksTorn(log, at, /*only_gap=*/true);
    if (has_had && log.At(at).harm == Harm::kNone) {
      leader().At(at).harm = Harm::kNone;
      return ForgetAnswers();
    }
    const Offset committed = std::max(log.remembered.end, world.KnownCommitted());
    log.answer = {.copy = has_had ? Witness::Copy::kDamaged : Witness::Copy::kNone,
                  .is_clean = !log.is_cut && Offset(log.end()) >= committed};
  }
  void LeaderRules(bool has_waited) {
    absl::InlinedVector<Witness, kBrokers> witnesses;
    for (int id = 0; id < kBrokers; ++id) {
      if (id == world.leader()) continue;
      witnesses.push_back(world.Of(id).answer.value_or(Witness()));
      witnesses.back().is_candidate = world.IsCandidate(id);
    }
    DamageFacts facts = FactsOf(leader());
    facts.leads = true;
    facts.committed = world.KnownCommitted();
    facts.has_waited = has_waited;
    CarryOut(world.leader(), RuleOn(facts, witnesses));
  }
  // The leader answers only for a place that it can read, or doesn't have.
  void FollowerAsks(int id) {
    Log& log = world.Of(id);
    const int at = log.NextToRepair();
    if (!leader().Has(at, log.At(at))) {
      const Witness lacks{.copy = Witness::Copy::kNone};
      return CarryOut(id, RuleOn(FactsOf(log), {&lacks, 1}));
    }
    if (leader().At(at).harm == Harm::kNone) log.At(at).harm = Harm::kNone;
  }

  // ---- faults ----

  void Stop(int id, bool forgets) {
    --world.left.stops;
    world.Of(id).is_up = world.Of(id).follows = false;
    if (forgets) world.Of(id).remembered = {};
    std::erase_if(world.state.log_ends,
                  [id](const metadata::LogEnd& end) { return end.broker == BrokerId(id); });
    metadata::DemoteReplica(BrokerId(id), metadata::DemotionCause::kFenced, world.left.min_in_sync,
                            world.state);
    Elect();
  }
  // nullopt: the log ends there.
  void Spoil(int id, int at, std::optional<Harm> harm, bool leaves_sign = true) {
    Log& log = world.Of(id);
    log.is_cut |= leaves_sign && harm.value_or(Harm::kBreak) == Harm::kBreak;
    harm.has_value() ? void(log.At(at).harm = *harm) : log.batches.resize(static_cast<size_t>(at));
    if (!leaves_sign) log.remembered = {};
    world.has_silent_loss |= !leaves_sign;
    if (id == world.leader() && log.NextToRepair() == at) ForgetAnswers();
    // For all that the brokers can tell, a batch that two of them have was acknowledged.
    const Log& whole = before_.Of(id);
    for (int offset = at; offset < whole.end(); ++offset) {
      const Batch& batch = whole.At(offset);
      const bool counts = world.IsAcknowledged(offset, batch) ||
                          (world.is_harmed && world.Holders(offset, batch, /*intact=*/false) > 1);
      world.has_lost_last_copy |= counts && world.Holders(offset, batch, /*intact=*/true) == 0;
    }
  }
  void Hurt(int id, int at, std::optional<Harm> harm, bool leaves_sign) {
    --world.left.harms;
    world.is_harmed = true;
    Spoil(id, at, harm, leaves_sign);
  }

  // ---- after each step ----

  void Finish(bool is_fault) {
    if (world.LeaderServes()) {
      leader().is_cut = false;
      for (BrokerId id : world.state.in_sync_replicas)
        world.Of(id.value()).is_cut &= !world.Of(id.value()).follows;
    }
    for (int at = 0; at < std::ssize(world.acknowledged); ++at) {
      const Batch& batch = world.acknowledged[static_cast<size_t>(at)];
      const bool is_kept = (world.kept >> batch.record & 1) != 0;
      if (!is_fault && !is_kept && before_.Holders(at, batch, /*intact=*/true) > 0 &&
          world.Holders(at, batch, /*intact=*/true) == 0) {
        world.violation = absl::StrCat("the last intact copy of offset ", at, " is destroyed");
      }
      if (!world.has_lost_last_copy && world.LeaderServes() && !leader().Has(at, batch))
        world.violation = absl::StrCat("the partition resumes without offset ", at);
    }
  }

  DamagedWorld world;

 private:
  Log& leader() { return world.Of(world.leader()); }
  void ForgetAnswers() {
    for (Log& log : world.logs) log.answer.reset();
  }

  // A power failure can have left anything behind a break.
  static bool LooksTorn(const Log& log, int at, bool only_gap = false) {
    return log.FirstFrom(Harm::kBreak) <= at && (!only_gap || log.At(at).harm >= Harm::kHole);
  }
  static DamageFacts FactsOf(const Log& log) {
    const int at = log.NextToRepair();
    return {.from = Offset(at),
            .to = Offset(at + 1),
            .looks_torn = LooksTorn(log, at),
            .committed = log.remembered.end};
  }

  void Keep(const Log& log, int from) {
    for (int at = from; at < log.end(); ++at) {
      if (log.At(at).harm == Harm::kNone)
        world.kept = static_cast<uint8_t>(world.kept | 1 << log.At(at).record);
    }
  }
  void Cut(Log& log, int at, bool sets_aside) {
    if (at >= log.end()) return;
    if (sets_aside && !world.is_harmed) world.violation = "a false alarm: records are set aside";
    if (sets_aside) Keep(log, at);
    if (sets_aside && Offset(at) < log.remembered.end) log.remembered = {};
    log.batches.resize(static_cast<size_t>(at));
  }

  void CarryOut(int id, const Ruling& ruling) {
    Log& log = world.Of(id);
    const int at = log.NextToRepair();
    if (ruling.kind == Ruling::Kind::kWait) return;
    if (ruling.kind == Ruling::Kind::kGiveUpLog) {
      if (leader().is_damaged()) return;  // it gives no consent
      SetInSync(id, false);
      Cut(log, 0, ruling.sets_aside);
      log.remembered = {};
      log.is_cut = log.follows = false;
      return;
    }
    if (ruling.kind == Ruling::Kind::kLost) {
      if (log.At(at).harm == Harm::kRot) return;
      log.At(at).harm = Harm::kRot;
    } else {
      if (LooksTorn(log, at)) Keep(log, at);  // as a torn end
      log.is_cut |= ruling.sets_aside;
      Cut(log, at, ruling.sets_aside);
      world.must_be_compared |= id == world.leader();
    }
    if (id == world.leader()) ForgetAnswers();
  }

  const DamagedWorld& before_;
};

// Everything that may happen next.
class Steps {
 public:
  explicit Steps(const DamagedWorld& world) : world_(world) {}

  std::vector<StepTo<DamagedWorld>> List() {
    for (id_ = 0; id_ < kBrokers; ++id_) {
      AddFaults();
      if (!log().is_up) {
        Add("starts", [&](Change& change) { change.world.Of(id_).is_up = true; });
      } else if (world_.leader() < 0) {
        Add("reports", [&](Change& change) { change.Report(id_, false); });
        if (!world_.has_silent_loss && world_.IsCandidate(id_))
          Add("reports that it has waited", [&](Change& change) { change.Report(id_, true); });
      } else {
        id_ == world_.leader() ? AddOfLeader() : AddOfFollower();
      }
    }
    return std::move(steps_);
  }

 private:
  const Log& log() const { return world_.Of(id_); }

  template <class Action>
  void Add(std::string_view what, const Action& action, bool is_fault = false) {
    Change change(world_);
    action(change);
    change.Finish(is_fault);
    steps_.push_back(
        {absl::StrCat(id_, " ", std::string(what)), std::move(change.world), is_fault});
  }

  void AddOfLeader() {
    if (world_.LeaderMustStepDown())
      return Add("steps down", [&](Change& change) { change.Report(id_, false); });
    if (log().is_damaged()) {
      Add("rules", [](Change& change) { change.LeaderRules(false); });
      if (!world_.has_silent_loss)
        Add("rules after a wait", [](Change& change) { change.LeaderRules(true); });
    }
    if (log().has_holes()) return;
    Add("commits", [](Change& change) { change.Commit(); });
    if (world_.left.records > 0 &&
        std::ssize(world_.state.in_sync_replicas) >= world_.left.min_in_sync) {
      Add("writes", [](Change& change) { change.Write(); });
    }
  }

  void AddOfFollower() {
    if (world_.LeaderMustStepDown()) return;
    const Log& leader = world_.Of(world_.leader());
    if (leader.is_damaged()) Add("answers", [&](Change& change) { change.Answer(id_); });
    if (leader.has_holes()) return;
    if (log().is_damaged()) Add("asks", [&](Change& change) { change.FollowerAsks(id_); });
    if (log().has_holes()) return;
    if (!log().follows) return Add("follows", [&](Change& change) { change.Follow(id_); });
    if (log().end() == leader.end()) {
      Add("joins", [&](Change& change) { change.SetInSync(id_, true); });
    } else if (leader.At(log().end()).harm == Harm::kNone) {
      Add("copies", [&](Change& change) { change.Copy(id_); });
    }
  }

  void AddFaults() {
    if (log().is_up && world_.left.stops > 0) {
      Add(
          "stops", [&](Change& change) { change.Stop(id_, false); }, true);
      Add(
          "stops and forgets its mark", [&](Change& change) { change.Stop(id_, true); }, true);
    }
    for (int at = 0; at < log().end(); ++at) {
      if (log().At(at).harm != Harm::kNone) continue;
      const bool is_last = at + 1 == log().end();
      if (world_.left.harms > 0) {
        AddHarm("rots at ", at, Harm::kRot);
        if (!log().is_up && !is_last) AddHarm("has a hole at ", at, Harm::kHole);
        if (!log().is_up && !is_last) AddHarm("has zeros at ", at, Harm::kBreak);
        if (!log().is_up) AddHarm("is cut at ", at, std::nullopt);
        if (!log().is_up) AddHarm("is an older copy up to ", at, std::nullopt, false);
      }
      if (world_.left.tears == 0 || log().is_up || world_.IsAcknowledged(at, log().At(at)))
        continue;
      if (!is_last) AddTear("has a torn gap at ", at, Harm::kBreak);
      AddTear("has a torn end at ", at, std::nullopt);
    }
  }
  void AddHarm(const char* what, int at, std::optional<Harm> harm, bool leaves_sign = true) {
    Add(
        absl::StrCat(what, at), [&](Change& change) { change.Hurt(id_, at, harm, leaves_sign); },
        true);
  }
  void AddTear(const char* what, int at, std::optional<Harm> harm) {
    const auto tear = [&](Change& change) {
      --change.world.left.tears;
      change.Spoil(id_, at, harm);
    };
    Add(absl::StrCat(what, at), tear, true);
  }

  const DamagedWorld& world_;
  int id_ = 0;  // whose steps are being listed
  std::vector<StepTo<DamagedWorld>> steps_;
};

}  // namespace

Exploration ExploreDamage(const DamageBounds& bounds, size_t worlds_max) {
  DamagedWorld first;
  first.left = bounds;
  first.state.leader = BrokerId(0);
  first.state.replicas = first.state.in_sync_replicas = {BrokerId(0), BrokerId(1), BrokerId(2)};
  for (Log& log : first.logs) log.follows = &log != &first.logs.front();
  return Search<DamagedWorld>().Run(
      std::move(first), worlds_max, [](const DamagedWorld& world) { return Steps(world).List(); },
      [](const DamagedWorld& world) { return world.IsWhole() || world.has_lost_last_copy; });
}

}  // namespace catamaran::broker::explorer
