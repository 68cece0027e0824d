// Findings about the partitions of tables that a broker leads, for the cluster's health. Pure.
#pragma once

#include <vector>

#include "broker/service/admin/findings.h"
#include "broker/table/service/queries.h"

namespace catamaran::broker {

void AddTableFindings(const std::vector<TableSample>& tables, BrokerId self,
                      StorageTrouble* trouble);

}  // namespace catamaran::broker
