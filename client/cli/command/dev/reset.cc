#include "client/cli/command/dev/dev_command.h"

namespace catamaran::cli {

class DevReset : public DevCommand {
  void Define(Flags& flags) override {
    flags.Help("Delete a stopped cluster and all its records", "  catamaran dev reset --yes");
    DefineData(flags);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(CheckExists());
    CATAMARAN_ASSIGN_OR_RETURN(const Descriptor lock, LockDevDirectory(directory_));
    const std::string what = Cat(" the cluster in ", Printable(directory_));
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Delete", what, " and all its records permanently?"), "deleted"));
    const std::string tier = LoadDevCluster(directory_).value_or(DevCluster()).tier;
    if (!tier.empty()) console_->Note(Cat("The cluster's objects stay in ", Printable(tier), "."));
    if (!dry_run_) CATAMARAN_RETURN_IF_ERROR(DeleteDevCluster(directory_));
    return Show({.document = Members({{"directory", directory_},
                                      {"outcome", dry_run_ ? "would_be_deleted" : "deleted"}}),
                 .names = {directory_},
                 .table = Cat(dry_run_ ? "Would delete" : "Deleted", what, ".\n"),
                 .next = dry_run_ ? kRepeatForReal : StartCommand()});
  }
};

template std::unique_ptr<Command> New<DevReset>();

}  // namespace catamaran::cli
