// Finds the names of open transactions, for the reports of what they hold up.
#pragma once

#include <set>

#include "client/cli/command/session.h"
#include "client/cli/report/transaction_report.h"

namespace catamaran::cli {

// Leaves out the ids that the user can't describe, or that aren't found within 3 s. Asks for at
// most 10,000.
TransactionsByProducer TryTransactions(const GlobalOptions& global,
                                       const std::set<ProducerId>& producers);

}  // namespace catamaran::cli
