#include "client/cli/report/transaction_report.h"

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// A table has its headings in capitals.
Row TransactionRow(const client::TransactionSummary& transaction, bool in_table) {
  const auto heading = [in_table](const char* column, const char* item) {
    return in_table ? column : item;
  };
  const auto detail = [in_table](Cell cell) { return in_table ? std::move(cell).Wide() : cell; };
  const std::optional<ProducerPair>& producer = transaction.producer;
  return {Column(heading("ID", "Id"), "id", transaction.id),
          Column(heading("KIND", "Kind"), std::string(transaction.is_writer ? "writer" : "kafka")),
          Field("is_writer", transaction.is_writer),
          Column(heading("STATE", "State"), "state", TransactionStateText(transaction.state)),
          Column(heading("AGE", "Age"), "age_ms", InMilliseconds(transaction.age))
              .As(transaction.age.has_value() ? FormatDuration(*transaction.age) : ""),
          Column(heading("TIMEOUT", "Timeout"), "timeout_ms", InMilliseconds(transaction.timeout))
              .As(FormatDuration(transaction.timeout)),
          Column(heading("SEQUENCE", "Sequence"), "sequence",
                 transaction.is_writer ? Value(transaction.sequence) : Value())
              .Right(),
          detail(Column(heading("PRODUCER-ID", "Producer id"), "producer_id",
                        producer.has_value() ? producer->id : Value())
                     .Right()),
          detail(Column(heading("EPOCH", "Producer epoch"), "producer_epoch",
                        producer.has_value() ? producer->epoch : Value())
                     .Right()),
          detail(Column(heading("OWNER", "Owner"), "owner", transaction.owner)),
          detail(Column(heading("COORDINATOR", "Coordinator"), "coordinator_broker_id",
                        transaction.coordinator)
                     .As(Cat(in_table ? "" : "broker ", transaction.coordinator.value())))};
}

}  // namespace

std::string_view TransactionStateText(client::TransactionState state) {
  switch (state) {
    case client::TransactionState::kEmpty:
      return "empty";
    case client::TransactionState::kOpen:
      return "open";
    case client::TransactionState::kCommitting:
      return "committing";
    case client::TransactionState::kAborting:
      return "aborting";
    case client::TransactionState::kCommitted:
      return "committed";
    case client::TransactionState::kAborted:
      return "aborted";
    case client::TransactionState::kUnknown:
      return "unknown";
  }
  return "unknown";
}

Report TransactionListReport(const std::vector<client::TransactionSummary>& transactions) {
  return Within("transactions",
                Tabulate(transactions, [](const client::TransactionSummary& transaction) {
                  return TransactionRow(transaction, /*in_table=*/true);
                }));
}

Report TransactionReport(const client::TransactionDescription& description) {
  Value::Array partitions;
  std::vector<std::string> names;
  for (const auto& [topic, partition] : description.partitions) {
    partitions.push_back(Members({{"topic", topic}, {"partition", partition}}));
    names.push_back(Cat(topic, "-", partition.value()));
  }
  Row row = TransactionRow(description.transaction, /*in_table=*/false);
  row.push_back(Column("Partitions", "partitions", Value(partitions)).As(Join(names, ", ")));
  row.push_back(Column("Groups", "groups", description.groups).As(Join(description.groups, ", ")));
  for (Cell& cell : row) {
    if (cell.text.empty()) cell.heading.reset();
  }
  return Itemize(row);
}

}  // namespace catamaran::cli
