#include "client/cli/command/command.h"
#include "client/cli/report/security_report.h"

namespace catamaran::cli {

class UserList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("List the users, without the administrator from the brokers' configuration",
               "  catamaran user list");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto users, admin_->ListUsers());
    return Show(UsersReport(users));
  }
};

template std::unique_ptr<Command> New<UserList>();

}  // namespace catamaran::cli
