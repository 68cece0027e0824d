#include "client/cli/command/quorum/change.h"

namespace catamaran::cli {
namespace {

std::optional<DirectoryId> ParseDirectory(std::string_view word) {
  std::optional<Uuid> uuid = Uuid::FromString(word);
  return uuid.has_value() ? std::optional<DirectoryId>(DirectoryId{*uuid}) : std::nullopt;
}

// Problems that waiting can solve: the member doesn't exist yet, it lags, or there is currently no
// leader.
bool MayMend(const absl::Status& status) {
  return status.code() == absl::StatusCode::kNotFound ||
         status.code() == absl::StatusCode::kFailedPrecondition ||
         status.code() == absl::StatusCode::kUnavailable || IsRetriable(ReasonOf(status));
}

absl::StatusOr<client::QuorumChange> Ask(client::Admin* admin, const QuorumRequest& request) {
  if (!request.member.has_value()) return admin->TransferLeadership(std::nullopt, request.dry_run);
  const client::QuorumMemberName name{request.member->node_id, request.member->directory_id};
  switch (request.verb) {
    case QuorumVerb::kAdd:
      return admin->PromoteMember(name, request.dry_run);
    case QuorumVerb::kDemote:
      return admin->DemoteMember(name, request.dry_run);
    case QuorumVerb::kRemove:
      return admin->RemoveMember(name, request.dry_run);
    case QuorumVerb::kTransfer:
      break;
  }
  return admin->TransferLeadership(name, request.dry_run);
}

}  // namespace

Flag QuorumCommand::DefineMember(Flags& flags) {
  const Flag broker = flags.Broker(&member_.node_id);
  flags.Parsed("--directory", "UUID", &member_.directory_id, ParseDirectory,
               "Id of the member's data directory. Required if the broker is a member with several "
               "directories",
               "directory id: use a UUID from quorum status -o wide");
  return broker;
}

absl::StatusOr<client::QuorumDescription> QuorumCommand::Look(QuorumRequest* request) {
  CATAMARAN_ASSIGN_OR_RETURN(client::QuorumDescription quorum, admin_->DescribeQuorum());
  if (member_.node_id != kNoBroker) {
    CATAMARAN_ASSIGN_OR_RETURN(request->member, FindQuorumMember(quorum, member_));
  }
  CATAMARAN_RETURN_IF_ERROR(CheckQuorumRequest(quorum, *request));
  return quorum;
}

Outcome QuorumCommand::Change(QuorumVerb verb) {
  QuorumRequest request{verb, std::nullopt, dry_run_};
  const MonotonicTime deadline = DeadlineIn(wait_);
  auto quorum = Look(&request);
  while (!quorum.ok()) {
    if (wait_ <= Duration(0) || !MayMend(quorum.status())) return WithQuorumHint(quorum.status());
    const Failure last = DescribeFailure(quorum.status());
    if (!Pause(deadline, last.message)) {
      return NotFinished(
          last.reason, *wait_, ". " + last.message,
          "catamaran quorum status shows the progress. --wait=DURATION waits longer.");
    }
    quorum = Look(&request);
  }
  if (verb == QuorumVerb::kRemove) {
    CATAMARAN_RETURN_IF_ERROR(Confirm(RemoveQuestion(*quorum, *request.member), "removed"));
  }
  const auto change = Ask(admin_.get(), request);
  if (!change.ok()) return WithQuorumHint(change.status());
  return Show(QuorumChangeReport(request, *change));
}

}  // namespace catamaran::cli
