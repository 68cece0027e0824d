#include "client/cli/command/settings.h"

namespace catamaran::cli {

class ConfigGet : public ConfigCommand {
  void Define(Flags& flags) override {
    flags.Help("Print settings. For a single setting, print only its value",
               "  catamaran config get broker/2 log.level\n"
               "  catamaran config get topic/cars retention.ms retention.bytes");
    DefineScope(flags);
    flags.Argument("NAME", &names_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(client::ConfigDescription config, Describe());
    CATAMARAN_ASSIGN_OR_RETURN(const Report report, ConfigGetReport({scope_, names_}, config));
    Show(report);
    std::erase_if(config.settings, [this](const client::ConfigValue& setting) {
      return !IsIn(names_, setting.name);
    });
    WarnOfNotes(config.settings, "", console_);
    return ExitCode::kOk;
  }

  std::vector<std::string> names_;
};

template std::unique_ptr<Command> New<ConfigGet>();

}  // namespace catamaran::cli
