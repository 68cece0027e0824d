#include "client/cli/command/settings.h"

namespace catamaran::cli {

class ConfigSet : public ConfigCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Change settings. They take effect immediately and survive restarts. If one value is "
        "invalid, nothing changes",
        "  catamaran config set cluster topic.retention.ms=86400000 limits.partitions=50000\n"
        "  catamaran config set group/billing consumer.session.timeout.ms=20000\n"
        "  catamaran config set topic/cars retention.ms=3600000 --dry-run");
    DefineScope(flags);
    flags.Argument("NAME=VALUE", &words_);
    DefineChange(flags);
  }

  absl::Status Validate() override { return ParseSettings(words_, &change_.set); }
  Outcome Run() override { return Change(); }

  std::vector<std::string> words_;
};

template std::unique_ptr<Command> New<ConfigSet>();

}  // namespace catamaran::cli
