#include "client/cli/command/user/user_command.h"

namespace catamaran::cli {

class UserAlter : public UserCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Change a user's password or groups. A new password ends the user's connections and tokens",
        "  catamaran user alter ada --ask-password\n"
        "  catamaran user alter ada --add-group ops --remove-group interns");
    flags.Argument("NAME", &change_.name);
    DefinePasswordFile(flags).Excludes(
        {flags.Switch("--ask-password", &ask_, "Ask for a new password on the terminal")});
    flags.Plain("--add-group", "GROUP", &change_.add_groups, "Add the user to this group");
    flags.Plain("--remove-group", "GROUP", &change_.remove_groups,
                "Remove the user from this group");
  }

  bool sets_password() const { return ask_ || !password_file_.empty(); }

  absl::Status Validate() override {
    if (sets_password() || !change_.add_groups.empty() || !change_.remove_groups.empty()) {
      return absl::OkStatus();
    }
    return WrongUsage("Pass --new-password-file, --ask-password, --add-group or --remove-group.");
  }

  Outcome Run() override {
    if (sets_password()) CATAMARAN_RETURN_IF_ERROR(TakePassword());
    CATAMARAN_ASSIGN_OR_RETURN(const client::User user, admin_->AlterUser(change_));
    return Show(UserReport(user, "Changed"));
  }

  bool ask_ = false;
};

template std::unique_ptr<Command> New<UserAlter>();

}  // namespace catamaran::cli
