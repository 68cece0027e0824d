#include "metadata/image/log_comparison.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "metadata/image/partition_rules.h"

namespace catamaran::metadata {
namespace {

LogMark EndOf(const LogEnd& log) { return {log.last_epoch, log.end}; }

// Whether the log has the records before `mark`, or has deleted them. nullopt: its report doesn't
// go back that far.
std::optional<bool> Reaches(const LogEnd& log, const LogMark& mark) {
  if (log.end < mark.end) return false;
  if (mark.end <= log.start || mark.epoch == log.last_epoch) return true;
  if (mark.epoch > log.last_epoch) return false;
  for (const LogMark& earlier : log.earlier) {
    if (earlier.epoch == mark.epoch && earlier.end >= mark.end) return true;
  }
  // The epochs within a hole are unknown.
  if (log.is_damaged || log.earlier.empty() || mark.end <= log.earlier.front().end) {
    return std::nullopt;
  }
  return false;
}

// A replica that isn't a candidate can have records of a later epoch that the partition has given
// up, in the place of committed ones. So it counts only if it has all of the best candidate's.
// One that has neither batches nor an epoch can have lost them, and refutes no log.
bool Continues(const LogEnd& log, const LogEnd& candidate, const PartitionState& state) {
  return log.end > candidate.end && log.last_epoch >= state.unclean_epoch &&
         (candidate.last_epoch == kNoLeaderEpoch || Reaches(log, EndOf(candidate)).value_or(false));
}

// The logs with the latest end, and among them those without damage, if there are any.
std::vector<const LogEnd*> Longest(std::vector<const LogEnd*> logs) {
  const auto rank = [](const LogEnd* log) { return std::pair(EndOf(*log), !log->is_damaged); };
  std::stable_sort(logs.begin(), logs.end(),
                   [&](const LogEnd* a, const LogEnd* b) { return rank(a) > rank(b); });
  while (!logs.empty() && rank(logs.back()) < rank(logs.front())) logs.pop_back();
  return logs;
}

}  // namespace

const LogEnd* FindLogEnd(const std::map<BrokerId, BrokerInfo>& brokers, BrokerId broker,
                         const PartitionState& state) {
  const auto registered = brokers.find(broker);
  if (registered == brokers.end()) return nullptr;
  for (const LogEnd& log : state.log_ends) {
    if (log.broker == broker && log.broker_epoch == registered->second.epoch) return &log;
  }
  return nullptr;
}

bool LacksCommitted(const LogEnd& log, const PartitionState& state) {
  return log.end != kUnreadableLogEnd &&
         (log.end < state.log_start || !Reaches(log, state.committed).value_or(true));
}

LogComparison CompareLogs(const std::map<BrokerId, BrokerInfo>& brokers,
                          const PartitionState& state, bool candidates_stay) {
  LogComparison result;
  std::vector<const LogEnd*> candidates;
  std::vector<const LogEnd*> others;
  for (BrokerId id : state.replicas) {
    if (!Counts(id, state)) continue;
    const auto broker = brokers.find(id);
    const LogEnd* log = FindLogEnd(brokers, id, state);
    if (broker == brokers.end() || broker->second.fenced ||
        (log != nullptr && log->end == kUnreadableLogEnd)) {
      result.absent.push_back(id);
    } else if (log == nullptr) {
      result.is_pending = true;
    } else if (!LacksCommitted(*log, state)) {
      const bool is_candidate = Holds(state.eligible_leader_replicas, id);
      (is_candidate ? candidates : others).push_back(log);
      if (is_candidate && !log->is_cut) result.sound.push_back(id);
    }
  }
  candidates = Longest(std::move(candidates));
  if (!candidates.empty()) {
    // A damaged log might be longer only by a torn end. Once it leads, it can find that out from a
    // replica that is still a candidate, or from all others. Otherwise the partition would wait.
    const bool tries_damaged = result.sound.empty() || candidates_stay || result.absent.empty();
    std::erase_if(others, [&](const LogEnd* log) {
      return !Continues(*log, *candidates.front(), state) || log->has_made_way ||
             (log->is_damaged && !tries_damaged);
    });
  }
  for (const LogEnd* log : others.empty() ? candidates : Longest(std::move(others))) {
    result.best.push_back(log->broker);
  }
  return result;
}

}  // namespace catamaran::metadata
