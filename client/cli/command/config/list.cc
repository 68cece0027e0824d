#include "client/cli/command/settings.h"

namespace catamaran::cli {

class ConfigList : public ConfigCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "List all settings that can be changed at run time, and where each value comes "
        "from. SCOPE is cluster, broker/ID, topic/NAME or group/NAME",
        "  catamaran config list cluster -o wide\n"
        "  catamaran config list broker/2");
    DefineScope(flags);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::ConfigDescription config, Describe());
    Show(ConfigListReport(scope_, config));
    WarnOfNotes(config.settings, "", console_);
    return ExitCode::kOk;
  }
};

template std::unique_ptr<Command> New<ConfigList>();

}  // namespace catamaran::cli
