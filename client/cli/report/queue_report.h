// Formats queues for the output. Pure.
#pragma once

#include <vector>

#include "client/cli/report/report.h"
#include "client/cli/report/transaction_report.h"
#include "client/queue_admin.h"

namespace catamaran::cli {

// Tables have the columns SCHEDULED and NEXT if they are wide, or if a row has scheduled records.
Report QueueListReport(const std::vector<client::QueueSummary>& queues, TimestampMs now);
// `settings` are those of the group with the queue's name. It shows those that apply to queues.
Report QueueReport(const client::QueueDescription& description,
                   std::vector<client::ConfigValue> settings, TimestampMs now,
                   const TransactionsByProducer& transactions = {});

}  // namespace catamaran::cli
