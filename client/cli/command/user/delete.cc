#include "client/cli/command/command.h"

namespace catamaran::cli {

class UserDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Delete a user, and end its connections and tokens. Its ACLs and quotas stay",
               "  catamaran user delete ada --yes");
    flags.Argument("NAME", &name_);
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Delete user ", Printable(name_), "?"), "deleted"));
    CATAMARAN_RETURN_IF_ERROR(admin_->DeleteUser(name_));
    return Show({.document = Members({{"name", name_}, {"outcome", "deleted"}}),
                 .names = {name_},
                 .table = Cat("Deleted user ", Printable(name_), ".\n"),
                 .next = Cat("catamaran acl remove ", ShellWord("User:" + name_))});
  }

  std::string name_;
};

template std::unique_ptr<Command> New<UserDelete>();

}  // namespace catamaran::cli
