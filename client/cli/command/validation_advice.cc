#include "client/cli/command/validation_advice.h"

#include "client/cli/registry/schema_text.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {
namespace {

constexpr int kAdvisedVersionsMax = 50;

struct JsonVersions {
  int count = 0;
  std::string obstacle;  // a version that can't be validated, and why
};

// Those that the topic's records can have, the newest of a subject first.
absl::StatusOr<JsonVersions> FindJsonVersions(const GlobalOptions& global,
                                              const std::string& pattern) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto registry, OpenRegistryForDecoding(global));
  constexpr std::string_view kName = "RECORD_NAME";
  const bool is_by_record = pattern.ends_with(kName);
  const std::string prefix = pattern.substr(0, pattern.size() - (is_by_record ? kName.size() : 0));
  const auto subjects = registry->ListSubjects(prefix);
  if (!subjects.ok()) return subjects.status();
  JsonVersions found;
  for (const client::SubjectSummary& each : *subjects) {
    const std::string& subject = each.latest.subject;
    const bool is_by_topic = subject.ends_with("-key") || subject.ends_with("-value");
    if (each.format != client::SchemaFormat::kJson) continue;
    if (is_by_record ? is_by_topic : subject != pattern) continue;
    const auto described = registry->DescribeSubject(subject);
    if (!described.ok()) return described.status();
    for (auto it = described->versions.rbegin(); it != described->versions.rend(); ++it) {
      if (++found.count > kAdvisedVersionsMax) return found;
      const auto stored = registry->GetSchema({.id = it->id, .with_dependencies = true});
      if (!stored.ok()) return stored.status();
      const auto parsed = ParseDescribed(*stored);
      const absl::Status status = parsed.ok() ? (*parsed)->CanValidate() : parsed.status();
      if (status.ok()) continue;
      found.obstacle = Cat("version ", it->version, " of ", subject, ". ", status.message());
      return found;
    }
  }
  return found;
}

}  // namespace

std::string ValidationOf(const client::TopicDescription& topic, std::string_view side) {
  for (const client::ConfigValue& each : topic.configs) {
    if (each.name == Cat("schema.validation.", side)) return each.value;
  }
  return "off";
}

void AdviseOnValidation(const GlobalOptions& global, const client::TopicDescription& topic,
                        Console* console) {
  for (const char* side : {"key", "value"}) {
    const std::string level = ValidationOf(topic, side), name = Cat("schema.validation.", side);
    if (level != "full" && level != "strict") continue;
    const std::string setting = Cat(topic.name, ": ", name, "=", level);
    const absl::StatusOr<JsonVersions> found = FindJsonVersions(global, SubjectFor(topic, side));
    if (!found.ok()) {
      console->Warn(Printable(Cat(setting, " wasn't compared with the topic's schemas, since they ",
                                  "can't be read: ", found.status().message())));
      return;  // the other side might take as long to fail
    }
    const auto& [count, obstacle] = *found;
    if (level == "strict" && !obstacle.empty()) {
      console->Warn(Printable(Cat(setting, " refuses all records with ", obstacle)));
    } else if (level == "full" && count > 0) {
      console->Note(Printable(
          Cat(setting, " only checks that a ", side, " with a JSON Schema is JSON. ",
              obstacle.empty() ? Cat("To validate it, run 'catamaran topic alter ", topic.name,
                                     " --config ", name, "=strict'.")
                               : Cat("strict would refuse all records with ", obstacle))));
    }
    if (count > kAdvisedVersionsMax) {
      console->Note(Printable(Cat(topic.name, ": only ", kAdvisedVersionsMax, " versions of the ",
                                  side, "'s JSON Schemas were checked. With another one, ",
                                  "strict might refuse all records.")));
    }
  }
}

}  // namespace catamaran::cli
