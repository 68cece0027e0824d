#include "client/cli/command/settings.h"

namespace catamaran::cli {

class ConfigUnset : public ConfigCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Reset settings. A topic or broker then uses the cluster's value, and the cluster uses the "
        "value in the brokers' configuration",
        "  catamaran config unset broker/2 log.level");
    DefineScope(flags);
    flags.Argument("NAME", &change_.remove);
    DefineChange(flags);
  }

  Outcome Run() override { return Change(); }
};

template std::unique_ptr<Command> New<ConfigUnset>();

}  // namespace catamaran::cli
