#include "client/cli/command/command.h"

namespace catamaran::cli {

class UserDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete a user and the ACLs that allow it something, and end its connections and tokens. "
        "Its denials and quotas stay",
        "  catamaran user delete ada --yes");
    flags.Argument("NAME", &name_);
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Delete user ", Printable(name_), " and its rights?"), "deleted"));
    CATAMARAN_RETURN_IF_ERROR(admin_->DeleteUser(name_));
    Report report{.document = Members({{"name", name_}, {"outcome", "deleted"}}),
                  .names = {name_},
                  .table = Cat("Deleted user ", Printable(name_), " and its rights.\n")};
    if (!HasRightsLeft()) return Show(report);
    report.table = Cat("Deleted user ", Printable(name_),
                       ", but its rights stay, since the controller isn't upgraded yet.\n");
    report.next = Cat("catamaran acl remove ", ShellWord("User:" + name_));
    return Show(report, ExitCode::kPartial);
  }

  // Only a cluster that isn't finalized can have a controller that leaves them.
  bool HasRightsLeft() {
    constexpr int32_t kFeatureLevelOfSafeDefaults = 25;
    const auto cluster = admin_->DescribeCluster();
    if (cluster.ok() && cluster->feature_level >= kFeatureLevelOfSafeDefaults) return false;
    const auto left =
        admin_->ListAcls({.principal = "User:" + name_, .effect = client::AclEffect::kAllow});
    return left.ok() && !left->empty();
  }

  std::string name_;
};

template std::unique_ptr<Command> New<UserDelete>();

}  // namespace catamaran::cli
