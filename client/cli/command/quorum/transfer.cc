#include "client/cli/command/quorum/change.h"

namespace catamaran::cli {

class QuorumTransfer : public QuorumCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Make another voter the leader (the controller). Default: the voter with the most recent "
        "log",
        "  catamaran quorum transfer\n"
        "  catamaran quorum transfer 2");
    DefineMember(flags).Required(false);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    if (member_.node_id != kNoBroker || !member_.directory_id.has_value()) return absl::OkStatus();
    return WrongUsage("--directory needs the id of its broker: pass BROKER, too.");
  }

  Outcome Run() override { return Change(QuorumVerb::kTransfer); }
};

template std::unique_ptr<Command> New<QuorumTransfer>();

}  // namespace catamaran::cli
