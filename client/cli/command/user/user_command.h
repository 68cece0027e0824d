// What `user create` and `user alter` share.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/report/security_report.h"

namespace catamaran::cli {

// For a rule about the user `name`, which has no effect if the name is misspelled.
inline void WarnIfNotStored(client::Admin& admin, Console& console, const std::string& name) {
  if (name.empty() || name == "*" || name == "ANONYMOUS") return;
  const auto users = admin.ListUsers();
  const auto has_name = [&name](const client::User& user) { return user.name == name; };
  if (!users.ok() || std::any_of(users->begin(), users->end(), has_name)) return;
  console.Warn(Cat("There is no user \"", Printable(name),
                   "\". This applies only to a login that catamaran whoami shows with exactly this "
                   "name. No ACL limits an administrator."));
}

class UserCommand : public AdminCommand {
 protected:
  Flag DefinePasswordFile(Flags& flags) {
    return flags
        .Plain("--new-password-file", "FILE", &password_file_,
               "File with the new password, of 8 to 1,024 bytes. - is standard input")
        .Path();
  }

  // From the file, or else from the terminal.
  absl::Status TakePassword() {
    if (!client::UsesTls(MakeClientOptions(global_))) {
      console_->Warn("The password is sent to the broker without TLS.");
    }
    if (!password_file_.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(change_.password, ReadSecret(password_file_));
      return absl::OkStatus();
    }
    constexpr const char* kHint = "Pass --new-password-file.";
    CATAMARAN_ASSIGN_OR_RETURN(change_.password,
                               AskSecret(Cat("New password of ", change_.name), kHint));
    CATAMARAN_ASSIGN_OR_RETURN(const std::string again, AskSecret("The same again", kHint));
    if (again == change_.password) return absl::OkStatus();
    return WrongUsage("The two passwords differ. Nothing was changed.");
  }

  client::UserChange change_;
  std::string password_file_;
};

}  // namespace catamaran::cli
