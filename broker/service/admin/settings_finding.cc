#include "broker/service/admin/settings_finding.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "broker/service/admin/partition_findings.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

constexpr size_t kDifferencesNamedMax = 10;
constexpr size_t kDifferingValuesNamedMax = 5;
constexpr size_t kDifferingValueBytesMax = 60;

std::string DifferingValue(const std::string& value) {
  return value.empty() ? "unset or empty" : Shown(value.substr(0, kDifferingValueBytesMax));
}

std::string SentencesAbout(const metadata::SettingDifference& difference) {
  std::vector<std::string> parts;
  for (const auto& [value, brokers] : difference.brokers) {
    if (parts.size() == kDifferingValuesNamedMax) break;
    parts.push_back(Cat(DifferingValue(value), " on ", NamesOf(brokers)));
  }
  const std::string values = Cat(difference.name, " is ", absl::StrJoin(parts, ", but "), ". ");
  if (!difference.in_force.has_value()) return Cat(values, "Each broker uses its own value.");
  return Cat(values,
             difference.is_disputed ? "The brokers have never agreed, so a cautious value counts: "
                                    : "The last agreed value counts: ",
             DifferingValue(*difference.in_force), ".");
}

// Those that lack the value that counts, or else the most common one.
void AddDeviants(const metadata::SettingDifference& difference, std::set<BrokerId>* deviants) {
  const auto common = std::max_element(
      difference.brokers.begin(), difference.brokers.end(),
      [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
  const bool was_agreed = difference.in_force.has_value() && !difference.is_disputed;
  for (const auto& [value, brokers] : difference.brokers) {
    if (value != (was_agreed ? *difference.in_force : common->first))
      deviants->insert(brokers.begin(), brokers.end());
  }
}

}  // namespace

void AddSettingsFinding(const metadata::MetadataImage& image,
                        std::vector<HealthFinding>* findings) {
  const std::vector<metadata::SettingDifference> differences = metadata::FindDifferences(image);
  if (differences.empty()) return;
  std::vector<std::string> sentences;
  std::set<BrokerId> deviants;
  std::string governed;
  bool is_of_topics = false;
  for (const metadata::SettingDifference& difference : differences) {
    if (sentences.size() < kDifferencesNamedMax) sentences.push_back(SentencesAbout(difference));
    AddDeviants(difference, &deviants);
    is_of_topics |= difference.name.starts_with(metadata::kTopicDefaultPrefix);
    if (difference.in_force.has_value() && governed.empty()) governed = difference.name;
  }
  if (differences.size() > sentences.size())
    sentences.push_back(Cat(differences.size() - sentences.size(), " more settings differ."));
  HealthFinding& finding = findings->emplace_back(HealthFinding{
      HealthKind::kSettingsDiffer, HealthSeverity::kWarning, absl::StrJoin(sentences, " "),
      "This is normal during a rolling restart that changes a setting. Otherwise give all brokers "
      "the same value, and restart the changed ones."});
  if (!governed.empty()) {
    finding.action +=
        Cat(" Or set it for all with 'catamaran config set cluster ", governed,
            "=VALUE', which also works if the brokers with the other value are gone.");
  }
  if (is_of_topics) {
    finding.action +=
        " A default of topics can delete records, also in the bucket. Before you choose a value in "
        "either way, 'catamaran config set cluster KEY=VALUE --dry-run' says how many.";
  }
  finding.count = std::ssize(differences);
  NameBrokers(deviants, &finding);
}

}  // namespace catamaran::broker
