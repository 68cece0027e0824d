#include "metadata/image/partition_rules.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <string>
#include <tuple>
#include <utility>

#include "metadata/image/log_comparison.h"

namespace catamaran::metadata {
namespace {

constexpr std::string_view kMinInSyncName = "min.insync.replicas";

void Drop(BrokerId broker, BrokerList& ids) {
  ids.erase(std::remove(ids.begin(), ids.end(), broker), ids.end());
}

size_t SizeOf(int32_t min_in_sync) { return static_cast<size_t>(min_in_sync); }

// If at least min.insync.replicas are in sync, no other replica has to be eligible (M3 in
// docs/invariants.md).
void ForgetTheRest(int32_t min_in_sync, PartitionState& state) {
  if (state.in_sync_replicas.size() < SizeOf(min_in_sync)) return;
  state.eligible_leader_replicas.clear();
  state.last_known_eligible.clear();
}

bool IsActive(const Electorate& electorate, BrokerId id) {
  const auto it = electorate.brokers.find(id);
  return it != electorate.brokers.end() && !it->second.fenced;
}

bool IsStaying(const Electorate& electorate, BrokerId id) {
  const auto it = electorate.brokers.find(id);
  return it != electorate.brokers.end() && !it->second.fenced && !it->second.draining &&
         !it->second.decommissioning;
}

bool HasRoom(const Electorate& electorate, BrokerId id) {
  return IsStaying(electorate, id) && !electorate.brokers.at(id).full_disk;
}

bool IsQuick(const Electorate& electorate, BrokerId id) {
  return HasRoom(electorate, id) && !electorate.brokers.at(id).slow_disk;
}

bool ServesAll(const Electorate& electorate, BrokerId id) {
  return HasRoom(electorate, id) && !LacksCommonListener(electorate.brokers, id);
}

bool ServesAllQuickly(const Electorate& electorate, BrokerId id) {
  return IsQuick(electorate, id) && ServesAll(electorate, id);
}

// The first of `state`'s replicas that is in `among` and can serve. Prefers brokers that are
// neither draining nor being decommissioned, and above all brokers without a full or slow disk, and
// with the usual listeners.
BrokerId FirstOf(const BrokerList& among, const Electorate& electorate,
                 const PartitionState& state) {
  for (const auto& may :
       {&ServesAllQuickly, &ServesAll, &IsQuick, &HasRoom, &IsStaying, &IsActive}) {
    for (BrokerId id : state.replicas) {
      if (Holds(among, id) && may(electorate, id)) return id;
    }
  }
  return kNoBroker;
}

bool HasTold(const Electorate& electorate, BrokerId id, const PartitionState& state) {
  return FindLogEnd(electorate.brokers, id, state) != nullptr;
}

// Among the running replicas that count, those that have reported the longest logs: first by last
// leader epoch, then by log end (P11 in docs/invariants.md). Other replicas than the last-known
// ones count only if their log continues those logs. A replica with a later epoch might have
// diverged from them earlier, and the records that it lacks might have been acknowledged since.
BrokerList LongestTold(const Electorate& electorate, const PartitionState& state) {
  BrokerList longest;
  std::pair<LeaderEpoch, Offset> most{LeaderEpoch(-1), Offset(-1)};
  Offset known_end(-1);
  std::optional<LeaderEpoch> known_epoch;
  for (BrokerId id : state.last_known_eligible) {
    if (!IsActive(electorate, id) || !HasTold(electorate, id, state)) continue;
    const LogEnd* told = FindLogEnd(electorate.brokers, id, state);
    known_end = std::max(known_end, told->end);
    known_epoch = std::max(known_epoch.value_or(told->last_epoch), told->last_epoch);
  }
  for (BrokerId id : state.replicas) {
    if (!Counts(id, state) || !IsActive(electorate, id)) continue;
    const LogEnd* told = FindLogEnd(electorate.brokers, id, state);
    if (told == nullptr) continue;
    const bool goes_on = told->end >= known_end &&
                         (told->last_epoch == known_epoch || known_epoch == kNoLeaderEpoch);
    if (known_epoch && !goes_on && !Holds(state.last_known_eligible, id)) continue;
    const std::pair<LeaderEpoch, Offset> end{told->last_epoch, told->end};
    if (end < most) continue;
    if (end > most) longest.clear();
    most = end;
    longest.push_back(id);
  }
  return longest;
}

// For when all last-known replicas are back: those with the longest log. Other replicas count, too:
// they left the set earlier, but might have kept records that the last-known ones lost in a power
// failure. Empty if there are several last-known replicas and one hasn't reported yet.
BrokerList LongestOf(const Electorate& electorate, const PartitionState& state) {
  const BrokerList& known = state.last_known_eligible;
  const BrokerList longest = LongestTold(electorate, state);
  const bool alone = std::all_of(longest.begin(), longest.end(),
                                 [&known](BrokerId id) { return Holds(known, id); });
  if (known.size() < 2 && alone) return known;
  const bool all_told = std::all_of(known.begin(), known.end(), [&](BrokerId id) {
    const LogEnd* told = FindLogEnd(electorate.brokers, id, state);
    return told != nullptr && told->end != kUnreadableLogEnd;
  });
  return all_told ? longest : BrokerList();
}

// For when an operator accepts the loss of the missing replicas: the one with the longest reported
// log. But if last-known replicas are back and none has reported yet, one of them: it can only have
// lost its unsynced end, while others might lack much more. If no replica has reported any records,
// prefers one without a report, and last one that is known to be empty, as after a change of its
// disk.
BrokerList BestOf(const Electorate& electorate, const PartitionState& state) {
  BrokerList known;
  BrokerList silent;
  bool known_told = false;
  for (BrokerId id : state.replicas) {
    if (!Counts(id, state) || !IsActive(electorate, id)) continue;
    const bool told = HasTold(electorate, id, state);
    if (!told) silent.push_back(id);
    if (!Holds(state.last_known_eligible, id)) continue;
    known.push_back(id);
    known_told = known_told || told;
  }
  if (!known.empty() && !known_told) return known;
  const BrokerList longest = LongestTold(electorate, state);
  const bool has_records =
      !longest.empty() && FindLogEnd(electorate.brokers, longest.front(), state)->end > Offset(0);
  return has_records || silent.empty() ? longest : silent;
}

// Makes new replicas of a move that were in sync count like the old ones: an operator might need
// their copy.
void Settle(const BrokerList& ids, PartitionState& state) {
  if (!state.move) return;
  PartitionMove move = *state.move;
  for (BrokerId id : ids) {
    if (!Holds(move.origin, id)) move.origin.push_back(id);
  }
  state.move = std::move(move);
}

// For a partition with a running eligible replica. kNoBroker: it has to wait.
std::pair<BrokerId, Election> ChooseByLogs(const Electorate& electorate, PartitionState& state) {
  const LogComparison logs = CompareLogs(electorate.brokers, state, electorate.min_in_sync > 1);
  if (logs.is_pending && !electorate.is_forced) return {kNoBroker, Election::kChanged};
  const bool is_vouched_for =
      Holds(logs.sound, electorate.has_waited) || (electorate.is_forced && !logs.sound.empty());
  if (!logs.best.empty() && ((logs.absent.empty() && !logs.is_pending) || is_vouched_for)) {
    for (const LogEnd& log : state.log_ends) {
      const bool is_current = FindLogEnd(electorate.brokers, log.broker, state) == &log;
      if (is_current && LacksCommitted(log, state))
        Drop(log.broker, state.eligible_leader_replicas);
    }
    return {FirstOf(logs.best, electorate, state), Election::kChanged};
  }
  const bool has_waited = electorate.is_forced || electorate.has_waited != kNoBroker;
  if (!electorate.unclean || !has_waited || !logs.sound.empty()) {
    return {kNoBroker, Election::kChanged};
  }
  const BrokerList best = logs.best.empty() ? BestOf(electorate, state) : logs.best;
  return {FirstOf(best, electorate, state), Election::kMayHaveLost};
}

// For a partition without a running in-sync replica.
std::pair<BrokerId, Election> ChooseOutOfSync(const Electorate& electorate, PartitionState& state) {
  const BrokerId eligible = FirstOf(state.eligible_leader_replicas, electorate, state);
  if (eligible != kNoBroker) {
    return LeadsUncompared(state) ? std::pair(eligible, Election::kChanged)
                                  : ChooseByLogs(electorate, state);
  }
  const auto& known = state.last_known_eligible;
  const auto is_back = [&electorate](BrokerId id) { return IsActive(electorate, id); };
  if (state.eligible_leader_replicas.empty() && !known.empty() &&
      std::all_of(known.begin(), known.end(), is_back)) {
    const BrokerId longest = FirstOf(LongestOf(electorate, state), electorate, state);
    // The only replica lacks no records that another one has.
    if (longest != kNoBroker) {
      return {longest, state.replicas.size() > 1 ? Election::kMayHaveLost : Election::kChanged};
    }
  }
  if (!electorate.unclean) return {kNoBroker, Election::kChanged};
  return {FirstOf(BestOf(electorate, state), electorate, state), Election::kMayHaveLost};
}

// Makes `leader` the leader. If it wasn't in sync, it becomes the only in-sync replica.
void Enthrone(BrokerId leader, int32_t min_in_sync, PartitionState& state) {
  state.leader = leader;
  state.leader_epoch = LeaderEpoch(state.leader_epoch.value() + 1);
  if (leader != kNoBroker) state.log_ends.clear();
  if (leader == kNoBroker || Holds(state.in_sync_replicas, leader)) return;
  Drop(leader, state.eligible_leader_replicas);
  Drop(leader, state.last_known_eligible);
  state.in_sync_replicas = {leader};
  ForgetTheRest(min_in_sync, state);
}

}  // namespace

bool OnlyRemovesReplicas(const PartitionState& state) {
  if (!state.move || state.move->target.size() >= state.move->origin.size()) return false;
  return std::all_of(state.move->target.begin(), state.move->target.end(),
                     [&state](BrokerId id) { return Holds(state.move->origin, id); });
}

bool LeavesOneCopy(const PartitionState& state) {
  if (!state.move) return false;
  int copies = 0;
  for (BrokerId id : state.move->target) {
    const bool is_in_sync = Holds(state.in_sync_replicas, id);
    if (!is_in_sync && !Holds(state.move->origin, id)) return false;
    if (is_in_sync) ++copies;
  }
  const auto is_given_up = [&state](BrokerId id) { return !Holds(state.move->target, id); };
  return copies == 1 && std::any_of(state.replicas.begin(), state.replicas.end(), is_given_up);
}

bool MustVerifyForMove(BrokerId broker, const PartitionState& state) {
  return state.move && Holds(state.move->target, broker) && Holds(state.in_sync_replicas, broker) &&
         (OnlyRemovesReplicas(state) || LeavesOneCopy(state));
}

size_t FewestReplicas(const TopicState& topic) {
  size_t fewest = SIZE_MAX;
  for (const PartitionState& state : topic.partitions) {
    fewest = std::min(fewest, SettledReplicas(state).size());
  }
  return fewest;
}

int32_t MinInSync(const TopicState& topic, const TopicDefaults& defaults, size_t replicas) {
  return MinInSync(ConfiguredMinInSync(topic, defaults), replicas);
}

std::optional<int32_t> ConfiguredMinInSync(const TopicState& topic, const TopicDefaults& defaults) {
  const std::string* text = nullptr;
  if (auto it = defaults.find(std::string(kMinInSyncName)); it != defaults.end()) {
    text = &it->second;
  }
  if (auto it = topic.configs.find(std::string(kMinInSyncName)); it != topic.configs.end()) {
    text = &it->second;
  }
  if (text == nullptr) return std::nullopt;
  int32_t value = 1;
  std::from_chars(text->data(), text->data() + text->size(), value);
  return value;
}

int32_t MinInSync(std::optional<int32_t> configured, size_t replicas) {
  const int32_t value = configured.value_or(DefaultMinInSync(replicas));
  return std::clamp<int32_t>(value, 1, std::max<int32_t>(1, static_cast<int32_t>(replicas)));
}

bool LacksCommonListener(const std::map<BrokerId, BrokerInfo>& brokers, BrokerId broker) {
  const auto own = brokers.find(broker);
  if (own == brokers.end()) return false;
  std::map<std::string_view, size_t> others;  // how many have each listener that it lacks
  for (const auto& [id, other] : brokers) {
    for (const auto& [name, address] : other.endpoints) {
      const bool is_for_clients = name.starts_with("kafka") || name.starts_with("client/");
      if (!is_for_clients || own->second.endpoints.contains(name)) continue;
      if (2 * ++others[name] > brokers.size()) return true;
    }
  }
  return false;
}

void DemoteReplica(BrokerId broker, DemotionCause why, int32_t min_in_sync, PartitionState& state) {
  const bool was_in_sync = Holds(state.in_sync_replicas, broker);
  const bool was_eligible = Holds(state.eligible_leader_replicas, broker);
  const bool was_known = Holds(state.last_known_eligible, broker);
  Drop(broker, state.in_sync_replicas);
  const bool below = state.in_sync_replicas.size() < SizeOf(min_in_sync);
  switch (why) {
    case DemotionCause::kFenced:
      if (was_in_sync && below) state.eligible_leader_replicas.push_back(broker);
      return;
    case DemotionCause::kUnproven:
      Drop(broker, state.eligible_leader_replicas);
      if ((was_in_sync || was_eligible) && below) state.last_known_eligible.push_back(broker);
      return;
    case DemotionCause::kDirectoryLost:
      Drop(broker, state.eligible_leader_replicas);
      Drop(broker, state.last_known_eligible);
      // A replica that might have had more records is lost permanently. So only an operator can
      // decide which one leads.
      if ((was_in_sync || was_eligible || was_known) && state.in_sync_replicas.empty() &&
          state.eligible_leader_replicas.empty()) {
        Settle(state.last_known_eligible, state);
        state.last_known_eligible.clear();
      }
      return;
  }
}

Election Elect(const Electorate& electorate, PartitionState& state) {
  const bool may_stay =
      Holds(state.in_sync_replicas, state.leader) && IsActive(electorate, state.leader);
  const bool stays = may_stay && IsStaying(electorate, state.leader);
  if (stays && !LacksCommonListener(electorate.brokers, state.leader)) return Election::kUnchanged;

  BrokerId leader = FirstOf(state.in_sync_replicas, electorate, state);
  if (stays && !ServesAll(electorate, leader)) return Election::kUnchanged;
  Election outcome = Election::kChanged;
  if (leader != kNoBroker && may_stay && !IsStaying(electorate, leader)) {
    return Election::kUnchanged;  // all replicas that could lead are on draining brokers
  }
  if (leader == kNoBroker) std::tie(leader, outcome) = ChooseOutOfSync(electorate, state);
  if (leader != kNoBroker && outcome == Election::kMayHaveLost) {
    state.eligible_leader_replicas.clear();
    state.last_known_eligible.clear();
    state.committed = {};
    state.log_start = Offset(0);
  }
  if (leader == state.leader) return Election::kUnchanged;
  Enthrone(leader, electorate.min_in_sync, state);
  return leader == kNoBroker ? Election::kChanged : outcome;
}

void ReportLogEnd(const LogEnd& log, PartitionState& state) {
  if (state.leader != kNoBroker || !Counts(log.broker, state)) return;
  std::erase_if(state.log_ends, [&log](const LogEnd& old) { return old.broker == log.broker; });
  state.log_ends.push_back(log);
  std::sort(state.log_ends.begin(), state.log_ends.end(),
            [](const LogEnd& a, const LogEnd& b) { return a.broker < b.broker; });
  // A candidate has deleted only committed records, even if damage has taken its mark of them. But
  // a start that no other log's batches reach might be from a former topic's file.
  for (const LogEnd& each : state.log_ends) {
    const auto reaches = [&each](const LogEnd& other) {
      return other.broker != each.broker && other.end >= each.start && other.start < other.end;
    };
    if (std::max(each.last_epoch, LeaderEpoch(0)) >= state.unclean_epoch &&
        Holds(state.eligible_leader_replicas, each.broker) &&
        std::any_of(state.log_ends.begin(), state.log_ends.end(), reaches)) {
      state.log_start = std::max(state.log_start, each.start);
    }
  }
}

void ReportBounds(const LogMark& committed, Offset log_start, PartitionState& state) {
  const bool is_current = committed.epoch >= state.unclean_epoch;
  if (!is_current || committed.epoch > state.leader_epoch) return;
  state.committed = std::max(state.committed, committed);
  state.log_start = std::max(state.log_start, std::min(log_start, committed.end));
}

void StepDown(const LogEnd& log, PartitionState& state) {
  Drop(log.broker, state.in_sync_replicas);
  if (!state.in_sync_replicas.empty()) return;
  state.eligible_leader_replicas.push_back(log.broker);
  Enthrone(kNoBroker, /*min_in_sync=*/1, state);
  ReportLogEnd(log, state);
}

bool ElectPreferred(const Electorate& electorate, PartitionState& state) {
  if (state.replicas.empty()) return false;
  BrokerId preferred = state.replicas.front();
  if (LacksCommonListener(electorate.brokers, state.leader)) {
    const BrokerId better = FirstOf(state.in_sync_replicas, electorate, state);
    if (ServesAllQuickly(electorate, better)) preferred = better;
  } else if (preferred == state.leader || LacksCommonListener(electorate.brokers, preferred)) {
    return false;
  }
  if (preferred == state.leader || !Holds(state.in_sync_replicas, preferred) ||
      !IsQuick(electorate, preferred)) {
    return false;
  }
  Enthrone(preferred, electorate.min_in_sync, state);
  return true;
}

bool ElectQuicker(const Electorate& electorate, PartitionState& state) {
  const bool in_sync = Holds(state.in_sync_replicas, state.leader);
  if (in_sync && !electorate.brokers.at(state.leader).slow_disk) return false;
  const BrokerId leader = FirstOf(state.in_sync_replicas, electorate, state);
  if (leader == kNoBroker || (in_sync && !IsQuick(electorate, leader))) return false;
  Enthrone(leader, electorate.min_in_sync, state);
  return true;
}

void SetInSync(BrokerList in_sync, const BrokerList& lost, int32_t min_in_sync,
               PartitionState& state) {
  const BrokerList before = std::exchange(state.in_sync_replicas, std::move(in_sync));
  for (BrokerId id : state.in_sync_replicas) {
    Drop(id, state.eligible_leader_replicas);
    Drop(id, state.last_known_eligible);
  }
  for (BrokerId id : before) {
    if (!Holds(state.in_sync_replicas, id)) state.eligible_leader_replicas.push_back(id);
  }
  for (BrokerId id : lost) {
    if (!Holds(state.in_sync_replicas, id)) {
      DemoteReplica(id, DemotionCause::kDirectoryLost, min_in_sync, state);
    }
  }
  ForgetTheRest(min_in_sync, state);
}

}  // namespace catamaran::metadata
