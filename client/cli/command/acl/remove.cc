#include <algorithm>

#include "client/cli/cluster_file/model.h"
#include "client/cli/command/acl/acl_command.h"
#include "client/cli/failure.h"
#include "client/cli/open_names.h"

namespace catamaran::cli {

class AclRemove : public AclCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Remove the ACLs that have exactly this principal, and these names and operations as far "
        "as you pass any. Shows them and asks for confirmation. Exits with 3 if none matches",
        "  catamaran acl remove sensors --producer-of cars\n"
        "  catamaran acl remove ada --yes                 # all that ada is allowed\n"
        "  catamaran acl remove Group:interns --deny --topic salaries");
    DefineAcls(flags);
    flags.Switch("--deny", &deny_, "Remove ACLs that deny, instead of those that allow");
    flags.Switch("--literal", &only_literal_,
                 "For a name with a * at the end, keep the prefix. Only remove ACLs whose literal "
                 "name has that *");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  // An empty one would match every principal.
  absl::Status Validate() override {
    return Acls().front().principal.empty() ? WrongUsage("PRINCIPAL is empty.") : absl::OkStatus();
  }

  Outcome Run() override {
    effect_ = deny_ ? client::AclEffect::kDeny : client::AclEffect::kAllow;
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<client::Acl> acls, Find(Filters(only_literal_)));
    if (acls.empty()) {
      return MakeFailure(absl::StatusCode::kNotFound, "UNKNOWN_ACL",
                         "No ACL matches, so nothing was removed.",
                         "catamaran acl list shows all ACLs.");
    }
    CATAMARAN_RETURN_IF_ERROR(WarnOfLastAcls(acls));
    if (!dry_run_) {
      if (asks() && IsForPeople(global_.output)) console_->WriteError(AclsReport(acls).table);
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat("Remove ", Plural(std::ssize(acls), "ACL"), "?"), "removed"));
      CATAMARAN_ASSIGN_OR_RETURN(acls, admin_->DeleteAcls(acls));
    }
    Report report = AclsReport(acls);
    report.document.Add("outcome", dry_run_ ? "would_be_removed" : "removed");
    report.Append({.table = Cat(dry_run_ ? "Would remove " : "Removed ",
                                Plural(std::ssize(acls), "ACL"), ".\n")});
    if (dry_run_) report.next = kRepeatForReal;
    return Show(report);
  }

  absl::Status WarnOfLastAcls(const std::vector<client::Acl>& removed) {
    // The right to change ACLs doesn't include the right to read the cluster's settings.
    const auto config = admin_->DescribeClusterConfig();
    const auto opens = [](const client::ConfigValue& each) {
      return each.name == kOpenNamesSetting && each.value == "true";
    };
    if (config.ok() && std::none_of(config->settings.begin(), config->settings.end(), opens))
      return absl::OkStatus();
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<client::Acl> all, admin_->ListAcls());
    const cluster_file::Acls gone(removed.begin(), removed.end());
    CoveredNames left;
    for (const client::Acl& acl : all) {
      if (!gone.contains(acl)) left.Add(acl);
    }
    const std::string warning = WarningOfLastAcls(removed, left, /*is_known=*/config.ok());
    if (!warning.empty()) console_->Warn(warning);
    return absl::OkStatus();
  }

  bool deny_ = false;
  bool only_literal_ = false;
};

template std::unique_ptr<Command> New<AclRemove>();

}  // namespace catamaran::cli
