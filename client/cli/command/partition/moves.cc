#include "client/cli/command/partition/moves.h"

#include <set>

namespace catamaran::cli {
namespace {

using client::PartitionAssignment;
using client::PartitionDescription;
using client::TopicDescription;

// A move also ends if it was canceled, replaced, or if its topic was deleted.
absl::Status CheckArrived(const std::vector<TopicDescription>& topics, const PlannedMove& move) {
  const auto sorted = [](std::vector<BrokerId> brokers) {
    std::sort(brokers.begin(), brokers.end());
    return brokers;
  };
  const client::TopicPartition& name = move.assignment.partition;
  for (const TopicDescription& topic : topics) {
    if (topic.name != name.topic) continue;
    for (const PartitionDescription& partition : topic.partitions) {
      if (partition.partition != name.partition) continue;
      if (sorted(partition.replicas) == sorted(move.assignment.replicas)) return absl::OkStatus();
    }
  }
  return MakeFailure(absl::StatusCode::kAborted, "MOVE_ENDED",
                     Cat(Printable(name.topic), "-", name.partition.value(),
                         " wasn't moved to the requested brokers."),
                     "The move was canceled or replaced, or the topic was deleted. 'catamaran "
                     "partition describe' shows the current replicas.");
}

}  // namespace

std::vector<PlacedPartition> Place(const std::vector<TopicDescription>& topics,
                                   const std::map<BrokerId, client::ReplicaSizes>& sizes,
                                   const PartitionFilter& wanted) {
  std::vector<PlacedPartition> placed;
  for (const TopicDescription& topic : topics) {
    for (const PartitionDescription& partition : topic.partitions) {
      if (!wanted(topic.name, partition)) continue;
      placed.push_back({topic.name, partition, {}});
      for (const auto& [broker, held] : sizes) {
        if (!IsIn(partition.replicas, broker)) continue;
        const auto it = held.find({topic.name, partition.partition});
        placed.back().bytes[broker] = it == held.end() ? 0 : it->second;
      }
    }
  }
  return placed;
}

void MoveCommand::DefineMove(Flags& flags) {
  flags.Wait("--wait", &wait_, "1h", "Wait until the partitions have moved");
  flags.Yes(&yes_);
  flags.DryRun(&dry_run_);
}

absl::StatusOr<std::vector<PlannedMove>> MoveCommand::Measure(
    std::vector<PartitionAssignment> assignments) {
  std::vector<PlannedMove> moves;
  if (assignments.empty()) return moves;
  CATAMARAN_ASSIGN_OR_RETURN(const auto sizes, admin_->ListReplicaSizes());
  for (PartitionAssignment& assignment : assignments) {
    PlannedMove move{std::move(assignment), std::nullopt};
    const auto added = static_cast<int64_t>(AddedBy(move.assignment).size());
    // The largest replica: a follower's might lack the leader's latest records.
    for (BrokerId broker : move.assignment.expected_replicas) {
      const auto held = sizes.find(broker);
      if (held == sizes.end()) continue;
      const auto& partition = move.assignment.partition;
      const auto size = held->second.find({partition.topic, partition.partition});
      const int64_t bytes = size == held->second.end() ? 0 : size->second;
      move.bytes = std::max(move.bytes.value_or(0), bytes * added);
    }
    moves.push_back(std::move(move));
  }
  return moves;
}

absl::StatusOr<std::vector<TopicDescription>> MoveCommand::AwaitEnd(
    const std::vector<PlannedMove>& moves) {
  std::set<client::TopicPartition> names;
  for (const PlannedMove& move : moves) names.insert(move.assignment.partition);
  const MonotonicTime deadline = DeadlineIn(wait_);
  while (true) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto topics, admin_->ListTopics(/*include_internal=*/true));
    CATAMARAN_ASSIGN_OR_RETURN(const auto sizes, admin_->ListReplicaSizes());
    const auto moving = Place(topics, sizes, [&](const auto& topic, const auto& partition) {
      return Moves(partition) && names.contains({topic, partition.partition});
    });
    if (moving.empty()) return topics;
    const std::string progress = MoveProgress(moving, names.size());
    if (Pause(deadline, progress)) continue;
    return NotFinished("MOVE_NOT_DONE", *wait_, Cat(": ", progress, "."),
                       "The moves continue in the background. 'catamaran partition describe "
                       "--moving' shows their progress.");
  }
}

Outcome MoveCommand::Carry(const std::vector<PlannedMove>& moves, bool replaces) {
  std::vector<PartitionAssignment> assignments;
  for (const PlannedMove& move : moves) {
    assignments.push_back(move.assignment);
    if (replaces) assignments.back().expected_replicas.clear();
  }
  if (!moves.empty())
    CATAMARAN_RETURN_IF_ERROR(admin_->ReassignPartitions(assignments, dry_run_).status());
  if (dry_run_) return Show(MoveReport(MoveOutcome::kWould, moves));
  if (!wait_.has_value() || moves.empty()) return Show(MoveReport(MoveOutcome::kBegun, moves));
  CATAMARAN_ASSIGN_OR_RETURN(const auto topics, AwaitEnd(moves));
  for (const PlannedMove& move : moves) CATAMARAN_RETURN_IF_ERROR(CheckArrived(topics, move));
  return Show(MoveReport(MoveOutcome::kArrived, moves));
}

absl::StatusOr<std::vector<PlannedMove>> MoveCommand::Running(const PartitionFilter& wanted) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto topics, admin_->ListTopics(/*include_internal=*/true));
  std::vector<PlannedMove> moves;
  for (const auto& [topic, partition, bytes] : Place(topics, {}, wanted)) {
    if (!Moves(partition)) continue;
    const client::TopicPartition name{topic, partition.partition};
    moves.push_back({{name, partition.target_replicas, std::nullopt, partition.replicas}});
  }
  return moves;
}

absl::StatusOr<bool> MoveCommand::AwaitEarlierMoves() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto moves,
                             Running([](const auto&, const auto&) { return true; }));
  if (moves.empty()) return false;
  console_->Note(Cat("Still being moved: ", Plural(std::ssize(moves), "partition"), "."));
  if (!wait_.has_value() || dry_run_) return false;
  CATAMARAN_RETURN_IF_ERROR(AwaitEnd(moves).status());
  return true;
}

Outcome MoveCommand::Cancel(const PartitionFilter& wanted) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto moves, Running(wanted));
  std::vector<PartitionAssignment> assignments;
  for (const PlannedMove& move : moves) assignments.push_back({move.assignment.partition, {}});
  if (!moves.empty())
    CATAMARAN_RETURN_IF_ERROR(admin_->ReassignPartitions(assignments, dry_run_).status());
  if (wait_.has_value() && !dry_run_) CATAMARAN_RETURN_IF_ERROR(AwaitEnd(moves).status());
  return Show(MoveReport(dry_run_ ? MoveOutcome::kWouldCancel : MoveOutcome::kCancelled, moves));
}

}  // namespace catamaran::cli
