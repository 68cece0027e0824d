#include <algorithm>

#include "client/cli/acl_check.h"
#include "client/cli/command/acl/acl_command.h"
#include "client/cli/command/user/user_command.h"
#include "client/cli/open_names.h"

namespace catamaran::cli {

class AclAdd : public AclCommand {
  absl::Status Validate() override {
    for (const client::Acl& acl : Acls()) {
      if (const std::string why = WhyAclCantMatch(acl); !why.empty()) return WrongUsage(why);
    }
    return CheckComplete();
  }

  Outcome Run() override {
    std::vector<client::Acl> acls = Acls();
    for (client::Acl& acl : acls) {
      if (acl.host.empty()) acl.host = "*";
    }
    const std::string warning = WarningOfClosing(acls);
    CATAMARAN_ASSIGN_OR_RETURN(const int32_t created, admin_->CreateAcls(acls));
    if (!warning.empty()) console_->Warn(warning);
    if (const std::string& who = acls.front().principal; who.starts_with("User:")) {
      WarnIfNotStored(*admin_, *console_, who.substr(who.find(':') + 1));
    }
    Report report = AclsReport(acls);
    report.document.Add("created", created);
    const int64_t old = std::ssize(acls) - created;
    report.Append({.table = Cat("Added ", Plural(created, "ACL"),
                                old > 0 ? Cat("; ", old, " existed already") : "", ".\n")});
    return Show(report);
  }

  // Empty also if the caller can't read the settings or the ACLs.
  std::string WarningOfClosing(const std::vector<client::Acl>& added) {
    const auto config = admin_->DescribeClusterConfig();
    const auto opens = [](const client::ConfigValue& each) {
      return each.name == kOpenNamesSetting && each.value == "true";
    };
    if (!config.ok() || std::none_of(config->settings.begin(), config->settings.end(), opens))
      return "";
    const auto all = admin_->ListAcls();
    if (!all.ok()) return "";
    CoveredNames before;
    before.AddAll(*all);
    return WarningOfFirstAcls(added, before);
  }
};

class AclAllow : public AclAdd {
  void Define(Flags& flags) override {
    flags.Help(
        "Allow a principal something. PRINCIPAL is a user's name, User:NAME, Group:NAME, or '*' "
        "for everybody",
        "  catamaran acl allow sensors --producer-of cars\n"
        "  catamaran acl allow billing --consumer-of 'orders-*' --group billing\n"
        "  catamaran acl allow billing --producer-of invoices --transactional-id 'billing.*'\n"
        "  catamaran acl allow team --consumer-of 'shop.*' --queue 'shop.*'\n"
        "  catamaran acl allow Group:ops --operation describe --cluster --topic '*'");
    DefineAcls(flags);
    effect_ = client::AclEffect::kAllow;
  }
};

class AclDeny : public AclAdd {
  void Define(Flags& flags) override {
    flags.Help("Deny a principal something, whatever other ACLs allow",
               "  catamaran acl deny Group:interns --operation all --topic salaries");
    DefineAcls(flags);
    effect_ = client::AclEffect::kDeny;
  }
};

template std::unique_ptr<Command> New<AclAllow>();
template std::unique_ptr<Command> New<AclDeny>();

}  // namespace catamaran::cli
