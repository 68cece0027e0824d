#include "client/cli/command/acl/acl_command.h"

namespace catamaran::cli {

class AclCheck : public AclCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show whether a user can do something, and why. Without PRINCIPAL, that is you. Exit code "
        "10 unless everything is allowed",
        "  catamaran acl check --producer-of cars\n"
        "  catamaran acl check billing --consumer-of orders-eu --group billing");
    DefineAcls(flags).Required(false);
    flags.Plain("--member-of", "GROUP", &member_of_,
                "Assume that the user is also in this group, as a token can say");
  }

  absl::Status Validate() override {
    for (const client::Acl& acl : Acls()) {
      if (acl.pattern != client::AclPattern::kPrefixed) continue;
      return WrongUsage("acl check takes whole names, not prefixes.");
    }
    return CheckComplete();
  }

  Outcome Run() override {
    for (std::string& group : member_of_) {
      if (!group.starts_with("Group:")) group.insert(0, "Group:");
    }
    std::vector<std::pair<client::AccessQuestion, client::AccessAnswer>> checks;
    bool all = true;
    for (const client::Acl& acl : Acls()) {
      const client::AccessQuestion question = {acl.principal, acl.operation, acl.resource,
                                               acl.name,      member_of_,    acl.host};
      CATAMARAN_ASSIGN_OR_RETURN(const client::AccessAnswer answer, admin_->CheckAccess(question));
      checks.emplace_back(question, answer);
      all &= answer.allowed;
    }
    if (!checks.front().second.enforced) {
      console_->Warn("This broker doesn't enforce permissions, so it lets every request through.");
    }
    return Show(AccessReport(checks), all ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  std::vector<std::string> member_of_;
};

template std::unique_ptr<Command> New<AclCheck>();

}  // namespace catamaran::cli
