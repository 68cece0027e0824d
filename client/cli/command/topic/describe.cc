#include "absl/algorithm/container.h"
#include "client/cli/command/command.h"
#include "client/cli/command/session.h"
#include "client/cli/command/settings.h"
#include "client/cli/registry/schema_text.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Show the partitions, offsets and settings of topics",
               "  catamaran topic describe cars\n"
               "  catamaran topic describe cars -o wide");
    flags.Topic(&topics_);
  }

  Outcome Run() override {
    std::vector<TopicWithOffsets> found;
    std::vector<absl::Status> failures;
    for (const std::string& name : topics_) {
      const auto topic = admin_->DescribeTopic(name);
      if (topic.ok()) found.push_back({*topic, TryBounds(admin_.get(), *topic, console_)});
      if (!topic.ok()) failures.push_back(topic.status());
    }
    for (const TopicWithOffsets& each : found) {
      WarnOfSettings(admin_.get(), each.topic, console_);
      for (const char* side : {"key", "value"}) AdviseOnValidation(each.topic, side);
    }
    return ShowSeveral(DescribeReport(found), topics_.size(), failures);
  }

  // Of JSON, `full` checks only the syntax, and `strict` takes only schemas that it can validate.
  void AdviseOnValidation(const client::TopicDescription& topic, std::string_view side) {
    const std::string setting = Cat("schema.validation.", side);
    const auto has = [&](std::string_view value) {
      return absl::c_any_of(topic.configs, [&](const client::ConfigValue& each) {
        return each.name == setting && each.value == value;
      });
    };
    if (!has("full") && !has("strict")) return;
    const auto [subject, parsed] = JsonSchemaOf(topic, side);
    if (parsed == nullptr) return;
    const absl::Status status = parsed->CanValidate();
    if (has("full") && status.ok()) {
      console_->Note(
          Printable(Cat(topic.name, ": ", setting, "=full only checks that a ", side, " of ",
                        subject, " is JSON. To validate it, run 'catamaran topic alter ",
                        topic.name, " --config ", setting, "=strict'.")));
    } else if (has("strict") && !status.ok()) {
      console_->Warn(Printable(Cat(topic.name, ": ", setting, "=strict refuses all records with ",
                                   "the latest version of ", subject, ". ", status.message())));
    }
  }

  // The latest version of the topic's first subject with a JSON Schema. Null: none is known.
  std::pair<std::string, std::shared_ptr<const schema::Schema>> JsonSchemaOf(
      const client::TopicDescription& topic, std::string_view side) {
    constexpr std::string_view kName = "RECORD_NAME";
    const std::string pattern = SubjectFor(topic, side);
    const std::string prefix(
        pattern.substr(0, pattern.size() - (pattern.ends_with(kName) ? kName.size() : 0)));
    const auto registry = OpenRegistryForDecoding(global_);
    if (!registry.ok()) return {};
    const auto subjects = (*registry)->ListSubjects(prefix);
    if (!subjects.ok()) return {};
    for (const client::SubjectSummary& each : *subjects) {
      const std::string& subject = each.latest.subject;
      const bool is_of_record = !subject.ends_with("-key") && !subject.ends_with("-value");
      if (each.format != client::SchemaFormat::kJson) continue;
      if (prefix == pattern ? subject != pattern : !is_of_record) continue;
      const auto found = (*registry)->GetSchema({.subject = subject, .with_dependencies = true});
      return {subject, found.ok() ? ParseDescribed(*found).value_or(nullptr) : nullptr};
    }
    return {};
  }

  std::vector<std::string> topics_;
};

template std::unique_ptr<Command> New<TopicDescribe>();

}  // namespace catamaran::cli
