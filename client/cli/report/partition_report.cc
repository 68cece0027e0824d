#include "client/cli/report/partition_report.h"

#include <algorithm>
#include <utility>

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using Brokers = std::vector<BrokerId>;

std::string NameOf(const std::string& topic, PartitionIndex partition) {
  return Cat(topic, "/", partition.value());
}

std::optional<int64_t> BytesAtLeader(const PlacedPartition& placed) {
  const auto it = placed.bytes.find(placed.partition.leader);
  return it == placed.bytes.end() ? std::nullopt : std::optional(it->second);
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
      return Cat("Moved ", Plural(std::ssize(moves), "partition"), ".\n");
    case MoveOutcome::kCancelled:
      return Cat("Canceled the moves of ", Plural(std::ssize(moves), "partition"),
                 ". They keep their previous replicas.\n");
    case MoveOutcome::kWouldCancel:
      return Cat("Would cancel the moves of ", Plural(std::ssize(moves), "partition"), ".\n");
  }
  return "";
}

}  // namespace

std::optional<int64_t> BytesToCopy(const PlacedPartition& placed) {
  const std::optional<int64_t> whole = BytesAtLeader(placed);
  if (placed.partition.target_replicas.empty() || !whole.has_value()) return std::nullopt;
  int64_t missing = 0;
  for (BrokerId broker : placed.partition.target_replicas) {
    if (IsIn(placed.partition.in_sync_replicas, broker)) continue;
    const auto held = placed.bytes.find(broker);
    missing += std::max<int64_t>(0, *whole - (held == placed.bytes.end() ? 0 : held->second));
  }
  return missing;
}

Report PartitionReport(const std::vector<PlacedPartition>& partitions) {
  Report report = Tabulate(partitions, [](const PlacedPartition& placed) {
    const client::PartitionDescription& partition = placed.partition;
    return Row{Field("", NameOf(placed.topic, partition.partition)),
               Column("TOPIC", "topic", placed.topic),
               Column("PARTITION", "partition", partition.partition),
               Leader(partition.leader),
               Column("REPLICAS", "replicas", partition.replicas),
               Column("IN-SYNC", "in_sync_replicas", partition.in_sync_replicas),
               Bytes("SIZE", "size_bytes", BytesAtLeader(placed)),
               Column("MOVES TO", "target_replicas", partition.target_replicas),
               Bytes("TO COPY", "bytes_to_copy", BytesToCopy(placed))};
  });
  if (partitions.empty()) report.table = report.wide = "No partition is being moved.\n";
  return Within("partitions", report);
}

std::vector<BrokerId> AddedBy(const client::PartitionAssignment& assignment) {
  Brokers added;
  for (BrokerId broker : assignment.replicas) {
    if (!IsIn(assignment.expected_replicas, broker)) added.push_back(broker);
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
  const int64_t others = std::ssize(moves) - copied;
  if (copied == 0) return Cat(Plural(others, "partition"), ", nothing to copy");
  std::string text = Cat(Plural(copied, "partition"), ", ", whole ? "" : "at least ",
                         FormatBytes(static_cast<double>(bytes)), " to copy");
  if (others > 0) text += Cat(", and ", FormatCount(others), " without copying");
  return text;
}

Report MoveReport(MoveOutcome outcome, const std::vector<PlannedMove>& moves) {
  const bool cancels = outcome == MoveOutcome::kCancelled || outcome == MoveOutcome::kWouldCancel;
  Report report = Tabulate(moves, [cancels](const PlannedMove& move) {
    const client::TopicPartition& partition = move.assignment.partition;
    return Row{Field("", NameOf(partition.topic, partition.partition)),
               Column("TOPIC", "topic", partition.topic),
               Column("PARTITION", "partition", partition.partition),
               Column("FROM", "replicas_before", move.assignment.expected_replicas),
               Column(cancels ? "NO LONGER TO" : "TO", "replicas", move.assignment.replicas),
               Bytes("TO COPY", "bytes_to_copy", move.bytes)};
  });
  report.document = Members({{"outcome", moves.empty() ? "unchanged" : NameOf(outcome)},
                             {"partitions", report.document}});
  report.table = report.wide = (moves.empty() ? "" : report.table) + SentenceOf(outcome, moves);
  if (moves.empty()) return report;
  if (outcome == MoveOutcome::kWould) report.next = kRepeatForReal;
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
