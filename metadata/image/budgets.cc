#include "metadata/image/budgets.h"

#include <map>
#include <utility>

#include "metadata/image/dynamic_config.h"
#include "metadata/image/group_config.h"

namespace catamaran::metadata {
namespace {

int64_t SharedLimitOf(BudgetKind kind) {
  if (kind == BudgetKind::kGroupSettings) return kGroupsWithConfigsMax;
  if (kind == BudgetKind::kLogouts) return kLogoutsMax;
  return kind == BudgetKind::kSchemaBytes ? kSchemaBytesMax : kSchemaEntriesMax;
}

int64_t UsedBy(const MetadataImage& image, const std::string& owner, BudgetKind kind) {
  int64_t count = 0;
  if (kind == BudgetKind::kGroupSettings) {
    for (const auto& [group, scope] : image.configs().groups) count += scope.owner == owner;
  } else if (kind == BudgetKind::kLogouts) {
    for (const Logout& logout : *image.security()->logouts) count += logout.principal == owner;
  } else if (const auto it = image.schemas().used.find({owner, kind});
             it != image.schemas().used.end()) {
    count = it->second;
  }
  return count;
}

}  // namespace

int32_t BudgetPercent(const MetadataImage& image) {
  return static_cast<int32_t>(
      DynamicNumber(image.configs(), kNoBroker, kUserPercentName).value_or(kBudgetPercentDefault));
}

absl::Status CheckBudget(const MetadataImage& image, const std::string& owner, BudgetKind kind,
                         int64_t growth) {
  if (owner.empty() || growth <= 0) return absl::OkStatus();
  const int64_t budget = BudgetOf(SharedLimitOf(kind), BudgetPercent(image));
  return BudgetUse{owner, kind, UsedBy(image, owner, kind), budget}.Check(growth);
}

std::vector<BudgetUse> BudgetUses(const MetadataImage& image) {
  auto used = image.schemas().used;
  for (const auto& [group, scope] : image.configs().groups) {
    if (!scope.owner.empty()) ++used[{scope.owner, BudgetKind::kGroupSettings}];
  }
  for (const Logout& logout : *image.security()->logouts) {
    ++used[{logout.principal, BudgetKind::kLogouts}];
  }
  const int32_t percent = BudgetPercent(image);
  std::vector<BudgetUse> uses;
  for (const auto& [key, count] : used) {
    uses.push_back({key.first, key.second, count, BudgetOf(SharedLimitOf(key.second), percent)});
  }
  return uses;
}

}  // namespace catamaran::metadata
