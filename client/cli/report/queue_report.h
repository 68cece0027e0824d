// Formats queues for the output. Pure.
#pragma once

#include <vector>

#include "client/cli/report/report.h"
#include "client/cli/report/transaction_report.h"
#include "client/queue_admin.h"

namespace catamaran::cli {

Report QueueListReport(const std::vector<client::QueueSummary>& queues);
// `settings` are those of the group with the queue's name. It shows those that apply to queues.
Report QueueReport(const client::QueueDescription& description,
                   std::vector<client::ConfigValue> settings,
                   const TransactionsByProducer& transactions = {});

}  // namespace catamaran::cli
