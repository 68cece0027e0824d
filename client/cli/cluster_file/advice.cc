#include "client/cli/cluster_file/advice.h"

#include "client/cli/report/config_report.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {
namespace {

class AdviceList {
 public:
  void AddDoubts(const std::string& owner, const Settings& settings,
                 const std::vector<client::ConfigValue>& effective = {}) {
    for (const auto& doubt : DoubtsOfSettings(settings, effective)) owners_[doubt].insert(owner);
  }

  void AddNotes(const std::string& owner, const std::vector<client::ConfigValue>& settings) {
    constexpr size_t kValueShownMax = 40;
    for (const client::ConfigValue& each : settings) {
      if (each.note.empty()) continue;
      const bool is_long = each.value.size() > kValueShownMax;
      owners_[Cat(each.name, is_long ? "" : "=" + each.value, ": ", each.note)].insert(owner);
    }
  }

  std::vector<std::string> Warnings() const {
    constexpr size_t kOwnersShownMax = 3;
    std::vector<std::string> warnings;
    for (const auto& [advice, owners] : owners_) {
      warnings.push_back(Printable(
          Cat(SomeOf({owners.begin(), owners.end()}, kOwnersShownMax, ", "), ": ", advice)));
    }
    return warnings;
  }

 private:
  std::map<std::string, std::set<std::string>> owners_;  // by advice
};

// Null: it sets none.
const Settings* SettingsSetBy(const Action& action) {
  if (const auto* set = std::get_if<SetSettings>(&action)) return &set->change.set;
  if (const auto* topic = std::get_if<client::NewTopic>(&action)) return &topic->configs;
  if (const auto* set = std::get_if<SetQueue>(&action)) return &set->queue.configs;
  return nullptr;
}

}  // namespace

std::string SomeOf(std::vector<std::string> names, size_t shown_max, std::string_view separator) {
  if (const size_t count = names.size(); count > shown_max) {
    names.resize(shown_max);
    names.push_back(Cat(count - shown_max, " more"));
  }
  return Join(names, separator);
}

std::vector<std::string> DoubtsOfFile(const Model& file) {
  AdviceList list;
  const auto add = [&list](const char* kind, const auto& section) {
    if (!section.has_value()) return;
    for (const auto& [name, each] : *section) list.AddDoubts(Cat(kind, name), each.settings);
  };
  if (file.settings) list.AddDoubts("settings", file.settings->settings);
  add("topic ", file.topics);
  add("queue ", file.queues);
  add("settings of group ", file.groups);
  if (file.brokers) {
    for (const auto& [id, broker] : *file.brokers) {
      list.AddDoubts(Cat("settings of broker ", id.value()), broker.settings);
    }
  }
  return list.Warnings();
}

std::vector<std::string> AdviceOnSteps(const std::vector<Step>& steps,
                                       const std::vector<StepResult>& results) {
  AdviceList list;
  for (size_t i = 0; i < steps.size(); ++i) {
    const std::string owner = steps[i].changes[0].What();
    const auto& effective = results[i].topic ? results[i].topic->configs : results[i].settings;
    if (const Settings* set = SettingsSetBy(steps[i].action))
      list.AddDoubts(owner, *set, effective);
    list.AddNotes(owner, effective);
  }
  return list.Warnings();
}

}  // namespace catamaran::cli::cluster_file
