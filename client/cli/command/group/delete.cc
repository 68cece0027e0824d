#include "client/cli/command/command.h"

namespace catamaran::cli {

class GroupDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Delete consumer groups without members, and their committed offsets",
               "  catamaran group delete billing --yes");
    flags.Argument("GROUP", &groups_).Completes(Names::kGroups);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(Confirm(
        Cat("Delete ", Printable(Join(groups_, ", ")), " and all committed offsets permanently?"),
        "deleted"));
    Report report;
    Value::Array outcomes;
    std::vector<absl::Status> failures;
    const char* done = dry_run_ ? "would_be_deleted" : "deleted";
    for (const std::string& group : groups_) {
      const absl::Status status = admin_->DeleteGroup(group, dry_run_);
      outcomes.push_back(Members({{"group", group}, {"outcome", status.ok() ? done : "failed"}}));
      if (!status.ok()) {
        failures.push_back(status);
        continue;
      }
      report.names.push_back(group);
      report.table +=
          Cat(dry_run_ ? "Would delete group " : "Deleted group ", Printable(group), ".\n");
    }
    report.document = Members({{"groups", std::move(outcomes)}});
    return ShowSeveral(report, groups_.size(), failures, Decides::kLast);
  }

  std::vector<std::string> groups_;
};

template std::unique_ptr<Command> New<GroupDelete>();

}  // namespace catamaran::cli
