// Compares the logs of a partition without an in-sync replica, by their brokers' reports. Pure.
//
// An eligible replica, a *candidate*, had all committed records when it left the in-sync set. Its
// disk might have lost some since, even without a trace. So the longest log leads, and no replica
// truncates what another one has lost. metadata/README.md has the failure table.
#pragma once

#include <map>

#include "metadata/image/image.h"

namespace catamaran::metadata {

struct LogComparison {
  // The running replicas that could lead with the least loss. Empty: none has all that is known to
  // be committed.
  BrokerList best;
  // The running candidates that show no sign of loss. One of them makes `absent` dispensable.
  BrokerList sound;
  // The replicas whose broker is fenced, or whose log can't be read.
  BrokerList absent;
  bool is_pending = false;  // a running replica hasn't reported yet
};

// `candidates_stay`: they remain eligible if another replica is elected, which can then make way
// for them. That takes a min.insync.replicas above 1.
LogComparison CompareLogs(const std::map<BrokerId, BrokerInfo>& brokers,
                          const PartitionState& state, bool candidates_stay = true);

// A sole replica checks its own log, and steps down if necessary.
inline bool LeadsUncompared(const PartitionState& state) {
  return state.replicas.size() == 1 && state.log_ends.empty();
}

// The report of `broker` since its last start, or null.
const LogEnd* FindLogEnd(const std::map<BrokerId, BrokerInfo>& brokers, BrokerId broker,
                         const PartitionState& state);

// Whether the log is known to lack committed records.
bool LacksCommitted(const LogEnd& log, const PartitionState& state);

}  // namespace catamaran::metadata
