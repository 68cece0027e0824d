#include "broker/process/displaced.h"

#include <cstdlib>
#include <string>

#include "base/text.h"
#include "broker/process/restart.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {

namespace {

// A majority of the other voters. They can add this node again.
bool OthersCanTakeItIn(const raft::RaftNodeStatus& status) {
  size_t voters = 0;
  size_t others = 0;
  for (const raft::MemberView& member : status.members) {
    if (!member.voter) continue;
    ++voters;
    others += member.member.id.node == status.self.node ? 0 : 1;
  }
  return 2 * others > voters;
}

bool OnlyFoundsItself(const BrokerConfig& config) {
  const auto founders = ParseFounders(config.cluster_founders);
  return !founders.ok() || founders->size() < 2;
}

}  // namespace

void EndDisplaced(std::string_view why) {
  constexpr int kConflict = 4;  // docs/configuration.md, "Exit codes"
  Log(LogLevel::kError, "broker_displaced", why);
  StopLogging();
  std::_Exit(kConflict);
}

void RejoinIfOutdated(storage::DataDirectory* directory, const raft::RaftNodeStatus& status,
                      const BrokerConfig& config) {
  if (!status.outdated && !status.ahead) return;
  const std::string why = Cat(
      status.ahead ? "This data directory is ahead of the cluster: "
                   : "The other brokers reject this data directory: ",
      FromAbsl(status.failure.message()),
      status.ahead ? " The broker has to set its data aside and join again as a new replica." : "");
  if (!OthersCanTakeItIn(status) || (config.cluster_seeds.empty() && OnlyFoundsItself(config))) {
    EndDisplaced(Cat(why,
                     " This broker can't do that by itself, because too few other voters are left, "
                     "or because neither cluster.seeds nor cluster.founders names another broker. "
                     "The directory is unchanged. See 'Copies of data directories' in the manual's "
                     "page on backups."));
  }
  Log(LogLevel::kError, status.ahead ? "directory_ahead" : "directory_refused",
      Cat(why,
          " This broker now restarts to do that. It copies the records that it lacks from the "
          "other brokers."));
  const absl::Status given_up = directory->GiveUp(status.ahead);
  if (!given_up.ok()) EndDisplaced(FromAbsl(given_up.message()));
  StopLogging();
  RestartProcess();
  std::_Exit(1);  // a supervisor restarts it
}

}  // namespace catamaran::broker
