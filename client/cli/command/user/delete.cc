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
    return Show({.document = Members({{"name", name_}, {"outcome", "deleted"}}),
                 .names = {name_},
                 .table = Cat("Deleted user ", Printable(name_), " and its rights.\n")});
  }

  std::string name_;
};

template std::unique_ptr<Command> New<UserDelete>();

}  // namespace catamaran::cli
