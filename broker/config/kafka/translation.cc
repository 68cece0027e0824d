#include "broker/config/kafka/translation.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/text.h"
#include "broker/config/config.h"
#include "broker/config/config_keys.h"
#include "broker/config/kafka/rules.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

// A value as TOML and YAML both read it.
std::string WrittenValue(const std::string& value) {
  const std::optional<int64_t> number = ParseNumber<int64_t>(value);
  const bool is_plain = value == "true" || value == "false" || (number && Cat(*number) == value);
  return is_plain ? value : QuoteToml(value);
}

std::string BrokerToml(const TranslationDraft::Values& keys) {
  std::map<std::string, std::string> sections;
  for (const auto& [key, value] : keys) {
    const size_t dot = key.starts_with(kListenersSection) ? key.rfind('.') : key.find('.');
    const std::string name = key.substr(dot + 1);
    sections[key.substr(0, dot)] +=
        Cat(name.find('.') == name.npos ? name : QuoteToml(name), " = ", WrittenValue(value), "\n");
  }
  std::string out =
      "# Written by catamarand from-kafka. [groups] and [topic] repeat the retention from\n"
      "# cluster.yaml. Once that file is applied, its values count.\n";
  for (const auto& [section, lines] : sections) out += Cat("\n[", section, "]\n", lines);
  return out;
}

std::string ClusterYaml(const TranslationDraft::Values& settings) {
  std::string out = "# Written by catamarand from-kafka, for catamaran cluster apply.\nsettings:\n";
  for (const auto& [name, value] : settings)
    out += Cat("  ", name, ": ", WrittenValue(value), "\n");
  return out;
}

// The checks of a broker that starts with these keys.
absl::Status CheckTranslatedKeys(TranslationDraft::Values keys, const std::string& profile) {
  keys["security.profile"] = profile;
  ConfigSources sources;
  sources.file_name = "broker.toml";
  sources.file_text = BrokerToml(keys);
  return LoadConfig(sources).status();
}

// The same, and those of a controller that gets these settings. Only a person opens a broker, so an
// open result is valid, and its file lacks the profile.
absl::Status CheckTranslated(const TranslationDraft& draft) {
  absl::Status status = CheckTranslatedKeys(draft.keys(), "open");
  metadata::DynamicConfigs configs;
  configs.cluster.values = draft.settings();
  for (const auto& [name, value] : draft.settings()) {
    status.Update(metadata::ValidateDynamicConfig(kNoBroker, name, value));
  }
  status.Update(metadata::ValidateTopicConfigs(metadata::ClusterTopicDefaults(configs)));
  return status;
}

}  // namespace

Translation TranslateProperties(const std::vector<Property>& properties,
                                const std::vector<std::string>& ignored) {
  TranslationDraft draft(properties, ignored);
  if (std::none_of(properties.begin(), properties.end(), [](const Property& each) {
        return each.line != 0 && FindKafkaKey(each.key).has_value();
      })) {
    draft.RefuseFile("The file has no key of a Kafka broker. Name a server.properties.");
  }
  TranslateRetention(&draft);
  TranslateSettings(&draft);
  const std::vector<PropertiesListener> listeners = ReadListeners(&draft);
  TranslateListeners(listeners, &draft);
  TranslateSecurity(listeners, &draft);

  std::string broker_toml = BrokerToml(draft.keys());
  std::string cluster_yaml = ClusterYaml(draft.settings());
  const absl::Status checked = CheckTranslated(draft);
  const bool is_open = !CheckTranslatedKeys(draft.keys(), "production").ok();
  if (is_open) {
    draft.Note(
        "As in Kafka, a listener beyond loopback lacks TLS, a login or ACLs. Such a broker starts "
        "only with security.profile=open, which is profile = \"open\" under [security] in "
        "broker.toml. To close it instead, set what 'catamarand --check-config' names.");
  }
  Translation translation = std::move(draft).Finish();
  translation.is_open = is_open;
  std::vector<KeyOutcome>& outcomes = translation.outcomes;
  if (std::any_of(outcomes.begin(), outcomes.end(),
                  [](const KeyOutcome& each) { return each.fate == KeyFate::kRefused; })) {
    return translation;
  }
  if (!checked.ok()) {
    outcomes.push_back(
        {0, "", KeyFate::kRefused,
         Cat("A broker would refuse the result: ", Shown(FromAbsl(checked.message())))});
    return translation;
  }
  translation.broker_toml = std::move(broker_toml);
  translation.cluster_yaml = std::move(cluster_yaml);
  return translation;
}

std::string TranslationReport(const Translation& translation) {
  constexpr std::pair<KeyFate, std::string_view> kHeadings[] = {
      {KeyFate::kTaken, "Taken"},
      {KeyFate::kNotNeeded, "Not needed"},
      {KeyFate::kNoEqual, "Without an equal"},
      {KeyFate::kUnknown, "Unknown"},
      {KeyFate::kRefused, "Errors"}};
  std::string out;
  for (const auto& [fate, heading] : kHeadings) {
    std::string lines;
    for (const KeyOutcome& outcome : translation.outcomes) {
      if (outcome.fate != fate) continue;
      std::string place = outcome.key;
      if (outcome.line != 0) {
        place =
            place.empty() ? Cat("line ", outcome.line) : Cat(place, " (line ", outcome.line, ")");
      }
      lines += Cat("  ", place, place.empty() ? "" : ": ", outcome.text, "\n");
    }
    if (!lines.empty()) out += Cat(heading, ":\n", lines, "\n");
  }
  if (translation.has_failed()) return out;  // the notes would be about values that are missing
  out += "Notes:\n";
  for (const std::string& note : translation.notes) out += Cat("  - ", note, "\n");
  return out + "\n";
}

}  // namespace catamaran::broker
