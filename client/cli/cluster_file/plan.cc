#include "client/cli/cluster_file/plan.h"

#include <algorithm>

#include "client/cli/report/setting_units.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {
namespace {

// An upgrade sets it to false, so older files lack it. Its default would give rights.
constexpr char kCopiesNetworkAcls[] = "mirrors.copy_network_acls";

void WarnOfKeptSetting(const Model& file, const Snapshot& now, Plan* plan) {
  if (!file.settings || !plan->deletes || file.owns) return;
  const std::string* const value = Lookup(now.model.settings->settings, kCopiesNetworkAcls);
  if (value == nullptr || *value != "false" || file.settings->settings.contains(kCopiesNetworkAcls))
    return;
  plan->warnings.push_back(Cat(kCopiesNetworkAcls,
                               " stays false, although the file doesn't say so. Only the value "
                               "true lets mirrors copy ACLs for networks."));
}

}  // namespace

std::string Change::What() const { return name.empty() ? kind : Cat(kind, " ", Printable(name)); }

void Plan::AddDeletion(Step step) {
  if (deletes) return steps.push_back(std::move(step));
  kept.insert(kept.end(), step.changes.begin(), step.changes.end());
}

Edit EditOf(const Settings& now, const Settings& wanted, const Settings& cluster) {
  const auto shown = [](const std::string& name, const std::string& value) -> std::string {
    if (value.empty()) return "\"\"";
    const std::string exact = WithUnit(name, value);
    return exact.empty() || exact.starts_with('~') ? value : exact;
  };
  Edit edit{.change = {.set = wanted}};
  for (const auto& [name, value] : wanted) {
    const std::string* const before = Lookup(now, name);
    if (before != nullptr && *before == value) continue;
    edit.details.push_back(
        Cat(name, ": ", before ? shown(name, *before) + " -> " : "", shown(name, value)));
  }
  for (const auto& [name, value] : now) {
    if (wanted.contains(name)) continue;
    edit.change.remove.push_back(name);
    const std::string* const usual = Lookup(cluster, Cat("topic.", name));
    edit.details.push_back(Cat(name, ": ", shown(name, value), " -> default",
                               usual ? Cat(" of ", shown(name, *usual)) : ""));
  }
  return edit;
}

Edit EditOfCluster(const Model& file, const Snapshot& now, bool deletes) {
  Settings before = now.model.settings->settings;
  const Settings& wanted = file.settings->settings;
  const bool resets = deletes && !file.owns.has_value();
  std::erase_if(before, [&](const auto& each) {
    return (!resets || each.first == kCopiesNetworkAcls) && !wanted.contains(each.first);
  });
  return EditOf(before, wanted);
}

Plan MakePlan(const Model& whole_file, const Snapshot& now, bool deletes) {
  Plan plan{.deletes = deletes};
  std::optional<Model> beside_mirrors;
  if (whole_file.mirrors) beside_mirrors = PlanMirrors(whole_file, now, &plan);
  const Model& file = beside_mirrors ? *beside_mirrors : whole_file;
  PlanSettingsAndTopics(file, now, &plan);
  WarnOfKeptSetting(file, now, &plan);
  if (file.schemas) PlanSchemas(file, *now.model.schemas, &plan);
  PlanQueuesAndGroups(file, now, &plan);
  if (file.offsets) PlanOffsets(file, now, &plan);
  PlanSecurity(file, now, &plan);
  std::stable_sort(plan.steps.begin(), plan.steps.end(), [](const Step& a, const Step& b) {
    return std::tie(a.stage, a.round) < std::tie(b.stage, b.round);
  });
  return plan;
}

}  // namespace catamaran::cli::cluster_file
