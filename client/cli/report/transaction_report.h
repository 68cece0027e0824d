// Formats transactions for the output. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "client/cli/report/report.h"
#include "client/transaction.h"

namespace catamaran::cli {

std::string_view TransactionStateText(client::TransactionState state);

Report TransactionListReport(const std::vector<client::TransactionSummary>& transactions);
Report TransactionReport(const client::TransactionDescription& description);

}  // namespace catamaran::cli
