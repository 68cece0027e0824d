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

Value OpenTransactionDocument(const std::optional<client::OpenTransaction>& open,
                              const TransactionsByProducer& known) {
  if (!open.has_value()) return Value();
  const auto it = known.find(open->producer_id);
  return Members({{"producer_id", open->producer_id == kNoProducerId ? Value() : open->producer_id},
                  {"first_offset", open->first_offset},
                  {"id", it == known.end() ? Value() : it->second.id},
                  {"age_ms", it == known.end() ? Value() : InMilliseconds(it->second.age)}});
}

std::string OpenTransactionsText(const HeldPartitions& held, const TransactionsByProducer& known) {
  std::map<ProducerId, std::vector<std::string>> places;
  for (const auto& [name, open] : held) {
    places[open.producer_id].push_back(Cat(name, " at offset ", open.first_offset.value()));
  }
  std::string text;
  for (const auto& [producer_id, names] : places) {
    const std::string effect = Cat(" holds back readers of ", Printable(Join(names, ", ")), ".\n");
    const auto it = known.find(producer_id);
    if (it == known.end()) {
      text += Cat("A transaction",
                  producer_id == kNoProducerId ? std::string()
                                               : Cat(" of producer id ", producer_id.value()),
                  effect,
                  "  It ends at its timeout at the latest. catamaran transaction list -o wide "
                  "shows its id, if its coordinator answers and you can describe the id.\n");
      continue;
    }
    const client::TransactionSummary& transaction = it->second;
    text += Cat("The transaction of ", Printable(transaction.id), ", begun ",
                FormatDuration(transaction.age.value_or(Duration(0))), " ago,", effect);
    text += transaction.state == client::TransactionState::kOpen
                ? Cat("  It is aborted at its timeout of ", FormatDuration(transaction.timeout),
                      transaction.age > transaction.timeout
                          ? ", which a new coordinator can begin again"
                          : "",
                      ". If its producer has failed, end it now: catamaran transaction abort ",
                      transaction.id.starts_with('-') ? "-- " : "", ShellWord(transaction.id), "\n")
                : "  It is decided, and readers continue when its partitions have the result. If "
                  "that takes long, see catamaran cluster health.\n";
  }
  return text;
}

}  // namespace catamaran::cli
