#include "tests/broker/replica/core/explorer.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/core/agreement.h"

namespace catamaran::broker::explorer {
namespace {

using metadata::BrokerInfo;
using metadata::DemotionCause;
using metadata::Holds;
using metadata::PartitionState;

constexpr MonotonicTime kNow{std::chrono::seconds(1)};
constexpr size_t kProposalsMax = 2;
constexpr Duration kLagMax = std::chrono::seconds(10);
constexpr Duration kForever = std::chrono::hours(100'000);

Offset End(const std::vector<Entry>& log) { return Offset(static_cast<int64_t>(log.size())); }

std::vector<storage::EpochStart> EpochsOf(const std::vector<Entry>& log) {
  std::vector<storage::EpochStart> epochs;
  for (size_t i = 0; i < log.size(); ++i) {
    if (!epochs.empty() && epochs.back().epoch.value() == log[i].epoch) continue;
    epochs.push_back({LeaderEpoch(log[i].epoch), Offset(static_cast<int64_t>(i))});
  }
  return epochs;
}

std::map<BrokerId, BrokerInfo> BrokersOf(const World& world) {
  std::map<BrokerId, BrokerInfo> brokers;
  for (int i = 0; i < kReplicas; ++i) {
    BrokerInfo info;
    info.id = BrokerId(i);
    info.epoch = world.broker_epochs[static_cast<size_t>(i)];
    info.fenced = world.fenced[static_cast<size_t>(i)];
    brokers.emplace(info.id, info);
  }
  return brokers;
}

// One step under way.
class Mover {
 public:
  Mover(const World& before, const Bounds& bounds) : world(before), bounds_(bounds) {}

  Replica& At(int id) { return world.replicas[static_cast<size_t>(id)]; }

  void Fail(const std::string& what) {
    if (world.violation.empty()) world.violation = what;
  }

  // ---- the controller ----

  void Decide(const std::function<void(PartitionState&)>& change) {
    PartitionState after = world.truth;
    change(after);
    if (after == world.truth) return;
    ++after.partition_epoch;
    world.truth = after;
  }
  void Leave(int id, DemotionCause why) {
    Decide([&](PartitionState& state) {
      metadata::DemoteReplica(BrokerId(id), why, bounds_.min_in_sync, state);
      const auto brokers = BrokersOf(world);
      metadata::Elect({brokers, bounds_.min_in_sync, false}, state);
    });
    if (!world.truth.eligible_leader_replicas.empty()) ElectAnew();
  }
  void ElectAnew() {
    Decide([&](PartitionState& state) {
      if (state.leader != kNoBroker) return;
      const auto brokers = BrokersOf(world);
      for (int id = 0; id < kReplicas; ++id) {
        const std::vector<Entry>& log = At(id).log;
        if (!At(id).up) continue;
        metadata::LogEnd end{BrokerId(id), brokers.at(BrokerId(id)).epoch};
        for (const Entry& entry : log) {
          if (LeaderEpoch(entry.epoch) != end.last_epoch)
            end.earlier.push_back({end.last_epoch, end.end});
          end.last_epoch = LeaderEpoch(entry.epoch);
          end.end = end.end + 1;
        }
        metadata::ReportLogEnd(end, state);
      }
      for (int waited = 0; waited < kReplicas && state.leader == kNoBroker; ++waited) {
        metadata::Elect({brokers, bounds_.min_in_sync, false, BrokerId(waited)}, state);
      }
    });
  }

  // ---- replicas ----

  void Learn(int id) {
    Replica& replica = At(id);
    const bool new_epoch = replica.view.leader_epoch != world.truth.leader_epoch;
    replica.view = world.truth;
    if (new_epoch) {
      replica.leader.reset();
      replica.session = 0;
      replica.may_rebuild = false;
    }
    if (replica.view.leader != BrokerId(id)) return;
    if (!replica.leader.has_value()) replica.leader.emplace(BrokerId(id));
    replica.leader->Commit(replica.view, End(replica.log), kNow);
    Advance(id);
  }

  void Advance(int id) {
    Replica& leader = At(id);
    if (!leader.leader->MayCommit(bounds_.min_in_sync)) return;
    const Offset own = bounds_.sync ? Offset(static_cast<int64_t>(leader.synced)) : End(leader.log);
    const Offset all =
        bounds_.sync ? leader.leader->SyncedByAll(own) : leader.leader->WrittenByAll(own);
    const auto high_watermark = static_cast<size_t>(std::max<int64_t>(all.value(), 0));
    leader.high_watermark = std::max(leader.high_watermark, high_watermark);
    // From here on it's acknowledged, and readers see it.
    for (size_t at = 0; at < leader.high_watermark; ++at) {
      if (at == world.committed.size()) world.committed.push_back(leader.log[at]);
      if (world.committed[at] == leader.log[at]) continue;
      Fail(absl::StrCat("offset ", at, " held record ", world.committed[at].record,
                        " and is shown with record ", leader.log[at].record));
    }
  }

  // The follower asks where the logs part, and cuts its own there.
  void Follow(int id) {
    Replica& follower = At(id);
    const int leader_id = follower.view.leader.value();
    Replica& leader = At(leader_id);
    const Agreement agreement = Agree({Offset(0), End(leader.log), EpochsOf(leader.log)},
                                      {Offset(0), End(follower.log), EpochsOf(follower.log)});
    const auto keep = agreement.reset ? 0 : static_cast<size_t>(agreement.next.value());
    follower.log.resize(std::min(follower.log.size(), keep));
    follower.synced = std::min(follower.synced, follower.log.size());
    follower.high_watermark = std::min(follower.high_watermark, follower.log.size());
    follower.session = ++world.last_session;
    leader.leader->BeginSession(BrokerId(id), world.broker_epochs[static_cast<size_t>(id)],
                                follower.session, End(leader.log), kNow);
  }

  // The follower asks whether it may give up its log. The answer counts until it hears of another
  // epoch.
  void AskForRebuild(int id) {
    Replica& follower = At(id);
    InSync& leader = *At(follower.view.leader.value()).leader;
    follower.session = 0;
    leader.BeginRemoval(BrokerId(id), world.broker_epochs[static_cast<size_t>(id)],
                        ++world.last_session, End(At(follower.view.leader.value()).log), kNow);
    follower.may_rebuild = leader.IsRemoved(BrokerId(id));
  }

  void Rebuild(int id) {
    Replica& follower = At(id);
    follower.log.clear();
    follower.synced = follower.high_watermark = 0;
    follower.session = 0;
    follower.damaged = follower.may_rebuild = false;
  }

  void Copy(int id) {
    Replica& follower = At(id);
    const Replica& leader = At(follower.view.leader.value());
    follower.log.push_back(leader.log[follower.log.size()]);
    follower.high_watermark =
        std::max(follower.high_watermark, std::min(leader.high_watermark, follower.log.size()));
  }

  void SendPosition(int id) {
    const Replica& follower = At(id);
    const int leader_id = follower.view.leader.value();
    Replica& leader = At(leader_id);
    leader.leader->Acknowledge(BrokerId(id), follower.session, End(follower.log),
                               Offset(static_cast<int64_t>(follower.synced)), Offset(0),
                               End(leader.log), bounds_.sync, kNow);
    Advance(leader_id);
  }

  // Time goes on only where it drops who lags: what caught up before lags then.
  void Propose(int id, bool drops_who_lags) {
    Replica& leader = At(id);
    if (drops_who_lags) world.later = world.later + std::chrono::hours(1);
    const auto proposal = leader.leader->Propose(
        Offset(0), Offset(static_cast<int64_t>(leader.high_watermark)), End(leader.log),
        bounds_.sync, bounds_.min_in_sync, drops_who_lags ? kLagMax : kForever,
        drops_who_lags ? world.later : kNow);
    if (proposal.has_value()) world.proposals.push_back({*proposal});
  }

  // The answer gets to the leader, or is lost and counts as one that nobody knows.
  void DecideProposal(size_t index, bool answered) {
    const auto [proposal, awaited] = world.proposals[index];
    world.proposals.erase(world.proposals.begin() + static_cast<ptrdiff_t>(index));
    const bool current = proposal.partition_epoch == world.truth.partition_epoch &&
                         proposal.leader_epoch == world.truth.leader_epoch;
    const bool allowed =
        std::all_of(proposal.members.begin(), proposal.members.end(), [this](const auto& member) {
          const auto at = static_cast<size_t>(member.broker.value());
          return !world.fenced[at] &&
                 (member.broker_epoch == 0 || member.broker_epoch == world.broker_epochs[at]);
        });
    if (current && allowed) {
      metadata::BrokerList members;
      for (const auto& member : proposal.members) members.push_back(member.broker);
      metadata::SetInSync(members, proposal.lost, bounds_.min_in_sync, world.truth);
      ++world.truth.partition_epoch;
      return;  // the leader learns of it by the metadata
    }
    for (Replica& replica : world.replicas) {
      if (!answered || !awaited || !replica.leader.has_value() || !replica.leader->proposing())
        continue;
      if (replica.view.leader_epoch == proposal.leader_epoch) replica.leader->OnRefused(proposal);
    }
  }

  void Die(int id, bool power) {
    Replica& replica = At(id);
    ++world.crashes;
    if (power) {
      ++world.power_cuts;
      replica.log.resize(replica.synced);
    }
    replica.up = false;
    replica.leader.reset();
    replica.session = 0;
    replica.high_watermark = 0;
    for (Replica& other : world.replicas) {
      if (other.leader.has_value()) other.leader->EndSession(BrokerId(id));
      if (other.view.leader == BrokerId(id)) other.session = 0;
    }
  }

  void Restart(int id) {
    const auto at = static_cast<size_t>(id);
    At(id).up = true;
    At(id).synced = At(id).log.size();  // recovery
    ++world.broker_epochs[at];
    world.fenced[at] = true;
    if (!bounds_.sync) ++world.unproven;
    Leave(id, bounds_.sync ? DemotionCause::kFenced : DemotionCause::kUnproven);
    world.fenced[at] = false;
    ElectAnew();
    At(id).view = PartitionState();
    Learn(id);
  }

  // P5: whoever may be made the leader without loss has everything that was promised.
  void Check() {
    if (world.unproven > bounds_.unproven_max) return;
    for (int id = 0; id < kReplicas; ++id) {
      const Replica& replica = At(id);
      const bool counts = Holds(world.truth.in_sync_replicas, BrokerId(id)) ||
                          Holds(world.truth.eligible_leader_replicas, BrokerId(id));
      if (!counts || !replica.up) continue;
      for (size_t at = 0; at < world.committed.size(); ++at) {
        if (at < replica.log.size() && replica.log[at] == world.committed[at]) continue;
        Fail(absl::StrCat("replica ", id, " counts as one that holds all, and lacks offset ", at));
      }
    }
  }

  const Bounds& bounds() const { return bounds_; }

  World world;

 private:
  const Bounds& bounds_;
};

void Append(std::string* key, int64_t value) { absl::StrAppend(key, value, ","); }

void AppendState(std::string* key, const PartitionState& state) {
  Append(key, state.leader.value());
  Append(key, state.leader_epoch.value());
  Append(key, state.partition_epoch);
  for (const auto* set :
       {&state.in_sync_replicas, &state.eligible_leader_replicas, &state.last_known_eligible}) {
    int64_t bits = 0;
    for (BrokerId id : *set) bits |= int64_t{1} << id.value();
    Append(key, bits);
  }
}

}  // namespace

// Sessions are told apart only as far as their leader knows them.
std::string World::Key() const {
  std::string key;
  AppendState(&key, truth);
  for (int i = 0; i < kReplicas; ++i) {
    const Replica& replica = replicas[static_cast<size_t>(i)];
    Append(&key, replica.up + 2 * replica.damaged + 4 * replica.may_rebuild);
    Append(&key, fenced[static_cast<size_t>(i)]);
    for (const Entry& entry : replica.log) Append(&key, entry.epoch * 100 + entry.record);
    Append(&key, -static_cast<int64_t>(replica.synced) - 1);
    Append(&key, static_cast<int64_t>(replica.high_watermark));
    AppendState(&key, replica.view);
    const int leader = replica.view.leader.value();
    const auto& tracker =
        leader < 0 ? replica.leader : replicas[static_cast<size_t>(leader)].leader;
    const FollowerState* known = tracker.has_value() ? tracker->Find(BrokerId(i)) : nullptr;
    Append(&key, known != nullptr && replica.session != 0 && known->session == replica.session);
    if (!replica.leader.has_value()) continue;
    Append(&key, replica.leader->proposing());
    for (BrokerId id : replica.leader->unresolved()) Append(&key, id.value());
    Append(&key, replica.leader->epoch_start().value());
    for (const FollowerState& follower : replica.leader->followers()) {
      Append(&key, (follower.session != 0) + 2 * follower.leaves);
      Append(&key, follower.written_end.value());
      Append(&key, follower.synced_end.value());
    }
  }
  for (const auto& [proposal, awaited] : proposals) {
    Append(&key, -proposal.partition_epoch - 1);
    Append(&key, awaited);
    for (const auto& member : proposal.members) {
      Append(&key, member.broker.value());
      Append(&key, member.broker_epoch);
    }
    for (BrokerId id : proposal.lost) Append(&key, -id.value() - 1);
  }
  for (const Entry& entry : committed) Append(&key, entry.epoch * 100 + entry.record);
  for (int count : {records, crashes, power_cuts, unproven, damages}) Append(&key, count);
  return key;
}

World Begin(const Bounds& bounds) {
  World world;
  world.broker_epochs = {1, 1, 1};
  world.truth.leader = BrokerId(0);
  world.truth.replicas = {BrokerId(0), BrokerId(1), BrokerId(2)};
  world.truth.in_sync_replicas = world.truth.replicas;
  if (bounds.one_outside) world.truth.in_sync_replicas = {BrokerId(0), BrokerId(1)};
  for (int i = 0; i < kReplicas; ++i) {
    Replica& replica = world.replicas[static_cast<size_t>(i)];
    replica.view = world.truth;
    for (int record = 1; record <= bounds.held; ++record) replica.log.push_back({0, record});
    replica.synced = replica.high_watermark = replica.log.size();
  }
  world.records = bounds.held;
  world.committed = world.replicas[0].log;
  world.replicas[0].leader.emplace(BrokerId(0));
  world.replicas[0].leader->Commit(world.truth, End(world.replicas[0].log), kNow);
  return world;
}

std::vector<Step> Next(const World& world, const Bounds& bounds) {
  std::vector<Step> steps;
  const auto add = [&](const std::string& what, const std::function<void(Mover&)>& move) {
    Mover mover(world, bounds);
    move(mover);
    mover.Check();
    steps.push_back({what, std::move(mover.world)});
  };
  for (size_t i = 0; i < world.proposals.size(); ++i) {
    add("the controller decides on a proposal",
        [i](Mover& mover) { mover.DecideProposal(i, true); });
    add("the controller decides on a proposal, and its answer is lost",
        [i](Mover& mover) { mover.DecideProposal(i, false); });
  }
  for (int id = 0; id < kReplicas; ++id) {
    const Replica& replica = world.replicas[static_cast<size_t>(id)];
    const std::string name = absl::StrCat("replica ", id);
    if (!replica.up) {
      if (!world.fenced[static_cast<size_t>(id)] &&
          world.truth.leader_epoch.value() < bounds.epochs) {
        add("the controller gives up " + name, [id](Mover& mover) {
          mover.world.fenced[static_cast<size_t>(id)] = true;
          mover.Leave(id, DemotionCause::kFenced);
        });
      }
      add(name + " starts", [id](Mover& mover) { mover.Restart(id); });
      continue;
    }
    if (!(replica.view == world.truth)) {
      add(name + " learns of the metadata", [id](Mover& mover) { mover.Learn(id); });
    }
    if (replica.synced < replica.log.size()) {
      add(name + " syncs", [id](Mover& mover) { mover.At(id).synced = mover.At(id).log.size(); });
    }
    if (world.crashes < bounds.crashes) {
      add(name + " is killed", [id](Mover& mover) { mover.Die(id, false); });
      if (world.power_cuts < bounds.power_cuts && replica.synced < replica.log.size()) {
        add(name + " loses power", [id](Mover& mover) { mover.Die(id, true); });
      }
    }
    if (replica.damaged && replica.Leads(id)) continue;  // it resigns
    if (replica.Leads(id)) {
      if (world.records < bounds.records) {
        add(name + " appends a record", [id](Mover& mover) {
          Replica& leader = mover.At(id);
          leader.log.push_back({leader.view.leader_epoch.value(), ++mover.world.records});
          mover.Advance(id);
        });
      }
      if (replica.leader->proposing()) {
        add(name + " waits no longer for the controller", [id](Mover& mover) {
          mover.At(id).leader->OnUnknown();
          for (Asked& asked : mover.world.proposals) asked.awaited = false;
        });
      }
      add(name + " looks at its synced end", [id](Mover& mover) { mover.Advance(id); });
      if (world.proposals.size() >= kProposalsMax) continue;
      add(name + " proposes who caught up", [id](Mover& mover) { mover.Propose(id, false); });
      add(name + " proposes without who lags", [id](Mover& mover) { mover.Propose(id, true); });
      continue;
    }
    const int leader_id = replica.view.leader.value();
    if (leader_id < 0 || leader_id == id) continue;
    if (!replica.damaged && world.damages < bounds.damages) {
      add("the log of " + name + " is damaged", [id](Mover& mover) {
        ++mover.world.damages;
        // What is only in the page cache of the others is as good as lost with them.
        if (!mover.bounds().sync) ++mover.world.unproven;
        mover.At(id).damaged = true;
      });
    }
    const auto& view = replica.view;
    if (replica.damaged && replica.may_rebuild && !Holds(view.in_sync_replicas, BrokerId(id)) &&
        !Holds(view.eligible_leader_replicas, BrokerId(id)) &&
        !Holds(view.last_known_eligible, BrokerId(id))) {
      add(name + " gives up its log", [id](Mover& mover) { mover.Rebuild(id); });
    }
    const Replica& leader = world.replicas[static_cast<size_t>(leader_id)];
    if (!leader.Leads(leader_id) || leader.view.leader_epoch != replica.view.leader_epoch) continue;
    if (replica.damaged) {
      add(name + " asks whether it may give up its log",
          [id](Mover& mover) { mover.AskForRebuild(id); });
      continue;
    }
    const FollowerState* known = leader.leader->Find(BrokerId(id));
    if (replica.session == 0 || known == nullptr || known->session != replica.session) {
      add(name + " follows", [id](Mover& mover) { mover.Follow(id); });
      continue;
    }
    if (replica.log.size() < leader.log.size()) {
      add(name + " copies a record", [id](Mover& mover) { mover.Copy(id); });
    }
    add(name + " tells its position", [id](Mover& mover) { mover.SendPosition(id); });
  }
  return steps;
}

Exploration Explore(const Bounds& bounds, size_t worlds_max) {
  return Search<World>().Run(
      Begin(bounds), worlds_max, [&bounds](const World& world) { return Next(world, bounds); },
      /*is_goal=*/[](const World&) { return true; });
}

}  // namespace catamaran::broker::explorer
