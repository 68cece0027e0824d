#include "client/cli/command/command.h"

namespace catamaran::cli {

class Whoami : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Show who you are for the cluster", "  catamaran whoami --context production");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::Identity me, admin_->Login());
    return Show(Itemize({Column("Principal", "principal", me.principal),
                         Column("Groups", "groups", me.groups)
                             .As(me.groups.empty() ? "none" : Join(me.groups, ", ")),
                         Column("Brokers", "brokers", global_.brokers),
                         Column("TLS", "tls", client::UsesTls(MakeClientOptions(global_)))}));
  }
};

template std::unique_ptr<Command> New<Whoami>();

}  // namespace catamaran::cli
