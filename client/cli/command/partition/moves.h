// What the commands that show or move partitions share.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/report/partition_report.h"

namespace catamaran::cli {

using PartitionFilter =
    std::function<bool(const std::string& topic, const client::PartitionDescription& partition)>;

// The partitions that `wanted` accepts, with their sizes where known.
std::vector<PlacedPartition> Place(const std::vector<client::TopicDescription>& topics,
                                   const std::map<BrokerId, client::ReplicaSizes>& sizes,
                                   const PartitionFilter& wanted);

inline bool Moves(const client::PartitionDescription& partition) {
  return !partition.target_replicas.empty();
}

class MoveCommand : public AdminCommand {
 protected:
  // --wait, --yes and --dry-run.
  void DefineMove(Flags& flags);
  // Computes how much data each move would copy, from the sizes that the leaders report.
  absl::StatusOr<std::vector<PlannedMove>> Measure(
      std::vector<client::PartitionAssignment> assignments);
  // Starts the moves and shows the result. `replaces`: also replaces moves that are in progress.
  Outcome Carry(const std::vector<PlannedMove>& moves, bool replaces);
  // Says how many partitions are being moved, and waits for them with --wait. True: it has waited.
  absl::StatusOr<bool> AwaitEarlierMoves();
  // Cancels the moves of all partitions that `wanted` accepts.
  Outcome Cancel(const PartitionFilter& wanted);

  bool cancel_ = false;

 private:
  absl::StatusOr<std::vector<PlannedMove>> Running(const PartitionFilter& wanted);
  // Polls until none of the partitions is being moved, and returns the topics of that moment.
  absl::StatusOr<std::vector<client::TopicDescription>> AwaitEnd(
      const std::vector<PlannedMove>& moves);

  std::optional<Duration> wait_;
};

}  // namespace catamaran::cli
