// What a broker reports about the budgets that it keeps: metrics and a health finding.
#pragma once

#include <vector>

#include "base/budget.h"
#include "broker/observe/metrics_export.h"
#include "broker/service/admin/findings.h"

namespace catamaran::broker {

std::vector<MetricTable> BudgetMetrics(std::vector<BudgetUse> uses);
void AddBudgetFinding(std::vector<BudgetUse> uses, BrokerId self, StorageTrouble* trouble);

}  // namespace catamaran::broker
