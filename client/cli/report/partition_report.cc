#include "client/cli/report/partition_report.h"

#include <algorithm>
#include <utility>

#include "client/cli/report/table.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using Brokers = std::vector<BrokerId>;

Value BrokerArray(const Brokers& brokers) {
  Value::Array array;
  for (BrokerId broker : brokers) array.push_back(broker.value());
  return array;
}

std::string BrokerText(const Brokers& brokers) {
  std::vector<std::string> parts;
  for (BrokerId broker : brokers) parts.push_back(std::to_string(broker.value()));
  return Join(parts, ",");
}

bool Holds(const Brokers& brokers, BrokerId broker) {
  return std::find(brokers.begin(), brokers.end(), broker) != brokers.end();
}

std::string NameOf(const std::string& topic, PartitionIndex partition) {
  return Cat(topic, "/", std::to_string(partition.value()));
}

std::optional<int64_t> BytesAtLeader(const PlacedPartition& placed) {
  const auto it = placed.bytes.find(placed.partition.leader);
  return it == placed.bytes.end() ? std::nullopt : std::optional(it->second);
}

std::string BytesText(std::optional<int64_t> bytes) {
  return bytes.has_value() ? FormatBytes(static_cast<double>(*bytes)) : "";
}

Value BytesValue(std::optional<int64_t> bytes) {
  return bytes.has_value() ? Value(*bytes) : Value();
}

const char* NameOf(MoveOutcome outcome) {
  switch (outcome) {
    case MoveOutcome::kWould:
      return "would_move";
    case MoveOutcome::kBegun:
      return "moving";
    case MoveOutcome::kArrived:
      return "moved";
    case MoveOutcome::kCancelled:
      return "cancelled";
    case MoveOutcome::kWouldCancel:
      return "would_cancel";
  }
  return "unknown";
}

std::string SentenceOf(MoveOutcome outcome, const std::vector<PlannedMove>& moves) {
  if (moves.empty()) return "Nothing to move.\n";
  switch (outcome) {
    case MoveOutcome::kWould:
      return Cat("Would move ", DescribeMoves(moves), ".\n");
    case MoveOutcome::kBegun:
      return Cat("Moving ", DescribeMoves(moves), ".\n");
    case MoveOutcome::kArrived:
      return Cat("Moved ", Plural(static_cast<int64_t>(moves.size()), "partition"), ".\n");
    case MoveOutcome::kCancelled:
      return Cat("Canceled the moves of ", Plural(static_cast<int64_t>(moves.size()), "partition"),
                 ". They keep their previous replicas.\n");
    case MoveOutcome::kWouldCancel:
      return Cat("Would cancel the moves of ",
                 Plural(static_cast<int64_t>(moves.size()), "partition"), ".\n");
  }
  return "";
}

}  // namespace

std::optional<int64_t> BytesToCopy(const PlacedPartition& placed) {
  const std::optional<int64_t> whole = BytesAtLeader(placed);
  if (placed.partition.target_replicas.empty() || !whole.has_value()) return std::nullopt;
  int64_t missing = 0;
  for (BrokerId broker : placed.partition.target_replicas) {
    if (Holds(placed.partition.in_sync_replicas, broker)) continue;
    const auto held = placed.bytes.find(broker);
    missing += std::max<int64_t>(0, *whole - (held == placed.bytes.end() ? 0 : held->second));
  }
  return missing;
}

Report PartitionReport(const std::vector<PlacedPartition>& partitions) {
  Table table({{"TOPIC"},
               {"PARTITION", kRight},
               {"LEADER", kRight},
               {"REPLICAS"},
               {"IN-SYNC"},
               {"SIZE", kRight},
               {"MOVES TO"},
               {"TO COPY", kRight}});
  Report report;
  Value::Array documents;
  for (const PlacedPartition& placed : partitions) {
    const client::PartitionDescription& partition = placed.partition;
    const std::optional<int64_t> left = BytesToCopy(placed);
    table.AddRow({placed.topic, std::to_string(partition.partition.value()),
                  partition.leader == kNoBroker ? "none" : std::to_string(partition.leader.value()),
                  BrokerText(partition.replicas), BrokerText(partition.in_sync_replicas),
                  BytesText(BytesAtLeader(placed)), BrokerText(partition.target_replicas),
                  BytesText(left)});
    documents.push_back(Members({{"topic", placed.topic},
                                 {"partition", partition.partition.value()},
                                 {"leader", partition.leader.value()},
                                 {"replicas", BrokerArray(partition.replicas)},
                                 {"in_sync_replicas", BrokerArray(partition.in_sync_replicas)},
                                 {"size_bytes", BytesValue(BytesAtLeader(placed))},
                                 {"target_replicas", BrokerArray(partition.target_replicas)},
                                 {"bytes_to_copy", BytesValue(left)}}));
    report.names.push_back(NameOf(placed.topic, partition.partition));
  }
  report.document = Members({{"partitions", std::move(documents)}});
  report.table = partitions.empty() ? "No partition is being moved.\n" : table.Render();
  return report;
}

std::vector<BrokerId> AddedBy(const client::PartitionAssignment& assignment) {
  Brokers added;
  for (BrokerId broker : assignment.replicas) {
    if (!Holds(assignment.expected_replicas, broker)) added.push_back(broker);
  }
  return added;
}

std::string DescribeMoves(const std::vector<PlannedMove>& moves) {
  int64_t copied = 0;
  int64_t bytes = 0;
  bool whole = true;
  for (const PlannedMove& move : moves) {
    if (AddedBy(move.assignment).empty()) continue;
    ++copied;
    bytes += move.bytes.value_or(0);
    whole = whole && move.bytes.has_value();
  }
  const int64_t others = static_cast<int64_t>(moves.size()) - copied;
  if (copied == 0) return Cat(Plural(others, "partition"), ", nothing to copy");
  std::string text = Cat(Plural(copied, "partition"), ", ", whole ? "" : "at least ",
                         FormatBytes(static_cast<double>(bytes)), " to copy");
  if (others > 0) text += Cat(", and ", FormatCount(others), " that need no copying");
  return text;
}

Report MoveReport(MoveOutcome outcome, const std::vector<PlannedMove>& moves) {
  Table table({{"TOPIC"}, {"PARTITION", kRight}, {"FROM"}, {"TO"}, {"TO COPY", kRight}});
  Report report;
  Value::Array documents;
  for (const PlannedMove& move : moves) {
    const client::PartitionAssignment& assignment = move.assignment;
    const std::string& topic = assignment.partition.topic;
    const PartitionIndex index = assignment.partition.partition;
    table.AddRow({topic, std::to_string(index.value()), BrokerText(assignment.expected_replicas),
                  BrokerText(assignment.replicas), BytesText(move.bytes)});
    documents.push_back(Members({{"topic", topic},
                                 {"partition", index.value()},
                                 {"replicas_before", BrokerArray(assignment.expected_replicas)},
                                 {"replicas", BrokerArray(assignment.replicas)},
                                 {"bytes_to_copy", BytesValue(move.bytes)}}));
    report.names.push_back(NameOf(topic, index));
  }
  report.document = Members({{"outcome", moves.empty() ? "unchanged" : NameOf(outcome)},
                             {"partitions", std::move(documents)}});
  if (!moves.empty()) report.table = table.Render();
  report.table += SentenceOf(outcome, moves);
  if (moves.empty()) return report;
  if (outcome == MoveOutcome::kWould) report.next = "repeat the command without --dry-run";
  if (outcome == MoveOutcome::kBegun) report.next = "catamaran partition describe --moving";
  return report;
}

std::string MoveProgress(const std::vector<PlacedPartition>& moving, size_t all) {
  int64_t left = 0;
  for (const PlacedPartition& placed : moving) left += BytesToCopy(placed).value_or(0);
  const auto arrived = static_cast<int64_t>(all - std::min(all, moving.size()));
  return Cat(FormatCount(arrived), " of ", Plural(static_cast<int64_t>(all), "partition"),
             " moved, ", FormatBytes(static_cast<double>(left)), " left to copy");
}

}  // namespace catamaran::cli
