#include "broker/observe/budget_state.h"

#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr size_t kNamedBudgetsMax = 3;
// A refusal can come before the last unit is used.
constexpr double kBudgetReachedFrom = 0.95;

}  // namespace

// Without principals, which can be any number.
std::vector<MetricTable> BudgetMetrics(std::vector<BudgetUse> uses) {
  MetricTable used = {
      "budget_used",
      "Use of a budget at this broker, by the principal that is nearest to its limit"};
  MetricTable limit = {"budget_limit", "Each principal's budget at this broker"};
  KeepFullest(uses.size(), &uses);
  std::set<BudgetKind> kinds;
  for (const BudgetUse& use : uses) {
    if (!kinds.insert(use.kind).second) continue;
    const std::string name(BudgetName(use.kind));
    used.series.push_back({{{"budget", name}}, static_cast<double>(use.used)});
    limit.series.push_back({{{"budget", name}}, static_cast<double>(use.budget)});
  }
  return {std::move(used), std::move(limit)};
}

void AddBudgetFinding(std::vector<BudgetUse> uses, BrokerId self, StorageTrouble* trouble) {
  std::erase_if(uses, [](const BudgetUse& use) { return use.part() < kBudgetReachedFrom; });
  if (uses.empty()) return;
  KeepFullest(kNamedBudgetsMax, &uses);
  std::vector<std::string> items;
  for (const BudgetUse& use : uses)
    items.push_back(Cat(BudgetName(use.kind), " of ", Shown(use.owner)));
  trouble->losses[HealthKind::kBudgetReached][self] = {
      .severity = HealthSeverity::kInfo,
      .message = Cat("Budgets are used up at broker ", self.value(), ": ",
                     absl::StrJoin(items, ", "), "."),
      .action =
          "'catamaran quota usage' lists the budgets. Delete what isn't needed, or raise "
          "limits.user_percent.",
      .count = std::ssize(uses)};
}

}  // namespace catamaran::broker
