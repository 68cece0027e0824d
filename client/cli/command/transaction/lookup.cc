#include "client/cli/command/transaction/lookup.h"

namespace catamaran::cli {

TransactionsByProducer TryTransactions(const GlobalOptions& global,
                                       const std::set<ProducerId>& producers) {
  constexpr size_t kProducerIdsMax = 10'000;  // of ListTransactions
  client::TransactionFilter filter;
  for (const ProducerId id : producers) {
    if (id != kNoProducerId && filter.producer_ids.size() < kProducerIdsMax)
      filter.producer_ids.push_back(id);
  }
  if (filter.producer_ids.empty()) return {};
  const auto admin = OpenImpatientAdmin(global, std::chrono::seconds(3));
  if (!admin.ok()) return {};
  const auto list = (*admin)->ListTransactions(filter);
  if (!list.ok()) return {};
  TransactionsByProducer found;
  for (const client::TransactionSummary& each : list->transactions) {
    if (each.producer.has_value()) found[each.producer->id] = each;
  }
  return found;
}

}  // namespace catamaran::cli
