#include "client/cli/command/user/user_command.h"

namespace catamaran::cli {

class UserCreate : public UserCommand {
  void Define(Flags& flags) override {
    flags.Help("Create a user, who has no permissions yet. Asks for the password on the terminal",
               "  catamaran user create ada --group ops\n"
               "  catamaran user create billing --new-password-file billing.password\n"
               "  catamaran user create CN=sensor-7 --no-password --group sensors");
    flags.Argument("NAME", &change_.name);
    flags.Plain("--group", "GROUP", &change_.add_groups,
                "Make the user a member of this group of users");
    DefinePasswordFile(flags).Excludes({flags.Switch(
        "--no-password", &no_password_,
        "Only store the groups of a user who logs in with a certificate or a token")});
  }

  absl::Status Validate() override {
    if (!change_.name.starts_with("User:")) return absl::OkStatus();
    return WrongUsage("Pass the name without \"User:\".");
  }

  Outcome Run() override {
    if (!no_password_) CATAMARAN_RETURN_IF_ERROR(TakePassword());
    CATAMARAN_ASSIGN_OR_RETURN(const client::User user, admin_->CreateUser(change_));
    Report report = UserReport(user, "Created");
    report.next = Cat("catamaran acl allow ", ShellWord(user.name), " --producer-of TOPIC");
    return Show(report);
  }

  bool no_password_ = false;
};

template std::unique_ptr<Command> New<UserCreate>();

}  // namespace catamaran::cli
