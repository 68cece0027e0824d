#include "client/cli/command/table_warnings.h"

#include "absl/algorithm/container.h"
#include "client/cli/text.h"

namespace catamaran::cli {

std::string TableSettingOf(const client::TopicDescription& topic) {
  for (const client::ConfigValue& setting : topic.configs) {
    if (setting.name == "table") return setting.value;
  }
  return "off";
}

bool EndsWriteTableForGood(client::Admin* admin, const std::string& topic,
                           const client::ConfigChange& change) {
  const auto set = change.set.find("table");
  const bool gets_other_kind = set != change.set.end()
                                   ? set->second != "write"
                                   : absl::c_linear_search(change.remove, "table");
  if (topic.empty() || !gets_other_kind) return false;
  const absl::StatusOr<client::TopicDescription> now = admin->DescribeTopic(topic);
  return now.ok() && TableSettingOf(*now) == "write" && now->partitions.size() > 1;
}

std::vector<std::string> TablesAmong(client::Admin* admin, const std::vector<std::string>& topics) {
  std::vector<std::string> tables;
  for (const std::string& name : topics) {
    const absl::StatusOr<client::TopicDescription> topic = admin->DescribeTopic(name);
    if (topic.ok() && IsTable(*topic)) tables.push_back(name);
  }
  return tables;
}

std::string FallingVersions(const std::vector<std::string>& tables, std::string_view cause) {
  constexpr size_t kNamedMax = 10;
  std::vector<std::string> named = tables;
  if (named.size() > kNamedMax) {
    named.resize(kNamedMax);
    named.back() += Cat(" and ", tables.size() - kNamedMax, " more");
  }
  return Cat("Versions and tokens of ", tables.size() == 1 ? "table " : "tables ",
             Printable(Join(named, ", ")), " can fall or repeat, ", cause,
             ". Stop the programs that hold leases, and reset the tokens that other systems "
             "remember.");
}

}  // namespace catamaran::cli
