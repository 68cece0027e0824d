#include <filesystem>

#include "client/cli/command/context/context_command.h"

namespace catamaran::cli {

class ContextSet : public ContextCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Create a context, or change the values that you pass. The first context becomes the "
        "current one. The file has paths, but no passwords or tokens",
        "  catamaran context set production --brokers log-1:7400 --tls-ca ca.pem --user ada\n"
        "  catamaran context set production --unset user --token-file /run/token");
    flags.Argument("NAME", &name_);
    std::vector<std::string> keys;
    for (const ContextKey& key : kContextKeys) {
      flags.Key(key, &values_, key.about);
      keys.push_back(key.name);
    }
    flags.Plain("--unset", "KEY", &unset_, "Remove a value, such as tls_ca").OneOf(keys);
  }

  absl::Status Validate() override {
    const std::string& brokers = values_["brokers"];
    if (brokers.empty() || ParseBrokers(brokers).has_value()) return absl::OkStatus();
    return WrongUsage(Cat("\"", brokers, "\" isn't a valid ", kBrokersExpected, "."));
  }

  Outcome Run() override {
    if (file_.contexts.empty()) file_.current = name_;
    Context& context = file_.contexts[name_];
    for (const std::string& key : unset_) context.erase(key);
    for (const ContextKey& key : kContextKeys) {
      // Before the command's name, the same flags are global ones.
      const std::string& value =
          values_[key.name].empty() ? global_.typed[key.name] : values_[key.name];
      if (value.empty()) continue;
      std::error_code error;
      const bool is_path = std::string_view(key.type) == "FILE";
      context[key.name] = is_path ? std::filesystem::absolute(value, error).string() : value;
    }
    return Save("saved", "Saved");
  }

  Context values_;
  std::vector<std::string> unset_;
};

template std::unique_ptr<Command> New<ContextSet>();

}  // namespace catamaran::cli
