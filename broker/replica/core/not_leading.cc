#include "broker/replica/core/not_leading.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "metadata/image/log_comparison.h"

namespace catamaran::broker {

absl::Status NotLeadingError(BrokerId self, const std::string& name,
                             const metadata::PartitionState& state,
                             const std::string& leader_address) {
  if (state.leader != kNoBroker) {
    return MakeError(Reason::kNotLeader,
                     absl::StrCat("Broker ", state.leader.value(), " leads ", name,
                                  ", not this one (", self.value(), "). Send the request there."),
                     {{"partition", name},
                      {"leader", absl::StrCat(state.leader.value())},
                      {"leader_address", leader_address},
                      {"leader_epoch", absl::StrCat(state.leader_epoch.value())}});
  }
  const auto is_short = [&state](const metadata::LogEnd& log) {
    return metadata::LacksCommitted(log, state);
  };
  if (state.log_ends.size() == state.replicas.size() && !state.log_ends.empty() &&
      std::all_of(state.log_ends.begin(), state.log_ends.end(), is_short)) {
    return MakeError(
        Reason::kLeaderUnknown,
        absl::StrCat(name,
                     " has no leader: all its replicas have lost acknowledged records. "
                     "The request was rejected. 'catamaran cluster health' says what to do."),
        {{"partition", name}});
  }
  const bool lost = !state.replicas.empty() && state.in_sync_replicas.empty() &&
                    state.eligible_leader_replicas.empty() && state.last_known_eligible.empty();
  return MakeError(
      Reason::kLeaderUnknown,
      lost
          ? absl::StrCat(
                name,
                " was lost: the data directories of all its brokers were replaced with "
                "empty ones. The request was rejected. 'catamaran cluster health' says what to do.")
          : absl::StrCat(name,
                         " has no leader at the moment. The request was rejected. Retry after a "
                         "short pause."),
      {{"partition", name}});
}

absl::Status ReadOnlyError(const std::string& subject, bool follows_mirror) {
  return MakeError(
      Reason::kPermissionDenied,
      subject + " is read-only, so the records were rejected. " +
          (follows_mirror
               ? "It follows a mirror. Write to the source, or run 'catamaran mirror promote'. "
                 "If it's being restored, wait for 'catamaran tier restore' or 'backup restore'."
               : "Its topic has the setting writes=off."),
      {{"resource", "topic"}, {"read_only", "true"}});
}

absl::Status WriteTableError(const std::string& subject) {
  return MakeError(Reason::kPermissionDenied,
                   subject +
                       " belongs to a table with the setting table=write, so the records were "
                       "rejected. Write with 'catamaran table put' or WriteKeys.",
                   {{"resource", "topic"}, {"read_only", "true"}});
}

}  // namespace catamaran::broker
