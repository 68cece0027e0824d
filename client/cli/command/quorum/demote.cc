#include "client/cli/command/quorum/change.h"

namespace catamaran::cli {

class QuorumDemote : public QuorumCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Make a voter a learner. If the quorum then has fewer than quorum.voters voters, the "
        "controller makes a learner a voter",
        "  catamaran quorum demote 4");
    DefineMember(flags);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override { return Change(QuorumVerb::kDemote); }
};

template std::unique_ptr<Command> New<QuorumDemote>();

}  // namespace catamaran::cli
