#include "client/cli/command/command.h"
#include "client/cli/report/group_report.h"

namespace catamaran::cli {

class GroupList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("List consumer groups", "  catamaran group list");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::GroupList list, admin_->ListGroups());
    Show(GroupListReport(list));
    if (list.incomplete.ok()) return ExitCode::kOk;
    console_->ShowFailure(list.incomplete);
    return ExitCode::kPartial;
  }
};

template std::unique_ptr<Command> New<GroupList>();

}  // namespace catamaran::cli
