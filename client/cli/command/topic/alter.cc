#include "client/cli/command/command.h"
#include "client/cli/command/settings.h"
#include "client/cli/command/validation_advice.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicAlter : public ConfigCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Change the settings of a topic. If it would keep fewer records, says which, and asks "
        "for confirmation",
        "  catamaran topic alter cars --set retention.ms=7d --set retention.bytes=10GB\n"
        "  catamaran topic alter cars --set protected=true\n"
        "  catamaran topic alter cars --unset retention.ms --dry-run");
    flags.Topic(&scope_.topic);
    flags.Plain("-c,--set,--config", "NAME=VALUE", &settings_,
                "New value of a setting. Times and sizes can have a unit: ms, s, m, h, d; kB to TB "
                "(powers of 1000), KiB to TiB (powers of 1024)");
    flags.Plain("--unset", "NAME", &change_.remove, "Reset a setting to its default");
    flags.Plain("--expected-version", "N", &change_.expected_version,
                "Change the topic only if it still has this version (see topic describe -o json)");
    DefineReview(flags);
  }

  absl::Status Validate() override {
    if (settings_.empty() && change_.remove.empty()) {
      return WrongUsage("There is nothing to change. Pass --set or --unset.");
    }
    if (scope_.topic.empty()) {  // which would stand for the cluster
      return MakeError(Reason::kInvalidTopicName, "The name of the topic is empty.");
    }
    return ParseSettings(settings_, &change_.set);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(Review());
    CATAMARAN_ASSIGN_OR_RETURN(const auto topic,
                               admin_->AlterTopicConfig(scope_.topic, change_, dry_run_));
    WarnOfSettings(admin_.get(), topic, console_);
    AdviseOnValidation(global_, topic, console_);
    std::vector<std::string> changes;
    for (const auto& [name, value] : change_.set) changes.push_back(Cat(name, "=", value));
    for (const std::string& name : change_.remove)
      changes.push_back(name + " reset to its default");
    return Show(ChangeReport(topic, Cat(dry_run_ ? "Would change topic " : "Changed topic ",
                                        topic.name, ": ", Printable(Join(changes, ", ")), ".")));
  }

  std::vector<std::string> settings_;
};

template std::unique_ptr<Command> New<TopicAlter>();

}  // namespace catamaran::cli
