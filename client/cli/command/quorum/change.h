// What the commands that change the metadata quorum share.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/report/quorum_report.h"

namespace catamaran::cli {

class QuorumCommand : public AdminCommand {
 protected:
  // The argument BROKER, and the flag for its directory.
  Flag DefineMember(Flags& flags);
  // Polls for at most wait_ until the member exists and is ready, then makes the change.
  Outcome Change(QuorumVerb verb);

  client::QuorumMemberName member_;
  std::optional<Duration> wait_;

 private:
  // Finds the request's member, and checks the request.
  absl::StatusOr<client::QuorumDescription> Look(QuorumRequest* request);
};

}  // namespace catamaran::cli
