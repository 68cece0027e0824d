#include "client/cli/command/quorum/change.h"

namespace catamaran::cli {

class QuorumAdd : public QuorumCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Make a learner a voter. If the quorum then has more than quorum.voters voters, the "
        "controller makes one of them a learner",
        "  catamaran quorum add 4              # broker 4 was started with --cluster.seeds\n"
        "  catamaran quorum add 4 --wait=10m   # also if it is still starting");
    DefineMember(flags);
    flags.Wait("--wait", &wait_, "5m", "Wait until the broker has joined and caught up");
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override { return Change(QuorumVerb::kAdd); }
};

template std::unique_ptr<Command> New<QuorumAdd>();

}  // namespace catamaran::cli
