#include "client/cli/acl_check.h"
#include "client/cli/command/acl/acl_command.h"

namespace catamaran::cli {

class AclList : public AclCommand {
  void Define(Flags& flags) override {
    flags.Help("List ACLs. For a whole name, this includes the prefixes and * that apply to it",
               "  catamaran acl list\n"
               "  catamaran acl list ada\n"
               "  catamaran acl list --topic orders-eu");
    DefineAcls(flags).Required(false);
  }

  Outcome Run() override {
    std::vector<client::Acl> filters = Filters();
    for (client::Acl& filter : filters) {
      if (filter.pattern == client::AclPattern::kLiteral && !EndsInStar(filter.name))
        filter.pattern = client::AclPattern::kMatch;
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto acls, Find(filters));
    return Show(AclsReport(acls));
  }
};

template std::unique_ptr<Command> New<AclList>();

}  // namespace catamaran::cli
