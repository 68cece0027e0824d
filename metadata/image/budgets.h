// The budgets of what is in the metadata.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/budget.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

inline constexpr char kUserPercentName[] = "limits.user_percent";
inline constexpr char kProducersLimitName[] = "limits.producers";
inline constexpr int64_t kProducersLimitDefault = 2'000'000;

int32_t BudgetPercent(const MetadataImage& image);
// As BudgetUse::Check.
absl::Status CheckBudget(const MetadataImage& image, const std::string& owner, BudgetKind kind,
                         int64_t growth);
std::vector<BudgetUse> BudgetUses(const MetadataImage& image);

}  // namespace catamaran::metadata
