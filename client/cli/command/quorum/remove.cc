#include "client/cli/command/quorum/change.h"

namespace catamaran::cli {

class QuorumRemove : public QuorumCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Remove a member from the quorum. Its broker can join again only with an empty data "
        "directory",
        "  catamaran quorum remove 4\n"
        "  catamaran quorum remove 4 --directory 9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11 --yes");
    DefineMember(flags);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override { return Change(QuorumVerb::kRemove); }
};

template std::unique_ptr<Command> New<QuorumRemove>();

}  // namespace catamaran::cli
