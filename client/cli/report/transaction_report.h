// Formats transactions for the output. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/cli/report/report.h"
#include "client/group.h"
#include "client/transaction.h"

namespace catamaran::cli {

std::string_view TransactionStateText(client::TransactionState state);

Report TransactionListReport(const std::vector<client::TransactionSummary>& transactions);
Report TransactionReport(const client::TransactionDescription& description);

// The open transactions whose ids are known.
using TransactionsByProducer = std::map<ProducerId, client::TransactionSummary>;
// Names of partitions, each with the transaction that holds back its readers.
using HeldPartitions = std::vector<std::pair<std::string, client::OpenTransaction>>;

Value OpenTransactionDocument(const std::optional<client::OpenTransaction>& open,
                              const TransactionsByProducer& known);
// Two lines for each transaction: where it holds back readers, and what to do.
std::string OpenTransactionsText(const HeldPartitions& held, const TransactionsByProducer& known);

}  // namespace catamaran::cli
