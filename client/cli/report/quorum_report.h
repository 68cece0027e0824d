// Formats the metadata quorum for the output, and validates changes of it. Pure.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/cli/report/report.h"
#include "client/quorum.h"

namespace catamaran::cli {

// `stale`: the quorum is one node's local view, and the report says so.
Report QuorumStatusReport(const client::QuorumDescription& quorum, bool stale);

enum class QuorumVerb : uint8_t { kAdd, kDemote, kRemove, kTransfer };

// A change of a member. Without a member: transfer leadership to the voter with the most recent
// log.
struct QuorumRequest {
  QuorumVerb verb = QuorumVerb::kAdd;
  std::optional<client::QuorumMember> member;
  bool dry_run = false;
};
// The result of the change. `before`: the quorum before it.
Report QuorumChangeReport(const QuorumRequest& request, const client::QuorumChange& change);

// The member with this name. UNKNOWN_MEMBER (NotFound), AMBIGUOUS_MEMBER (InvalidArgument).
absl::StatusOr<client::QuorumMember> FindQuorumMember(const client::QuorumDescription& quorum,
                                                      const client::QuorumMemberName& name);

// OK if `request` is allowed, or would change nothing. FailedPrecondition: NOT_CAUGHT_UP,
// LAST_VOTER, NOT_A_VOTER.
absl::Status CheckQuorumRequest(const client::QuorumDescription& quorum,
                                const QuorumRequest& request);

// "Remove node 3 (voter, directory 9f1c2f4e-...) from the quorum? ..."
std::string RemoveQuestion(const client::QuorumDescription& quorum,
                           const client::QuorumMember& member);

// Adds a hint to an error of a quorum command.
absl::Status WithQuorumHint(const absl::Status& status);

}  // namespace catamaran::cli
