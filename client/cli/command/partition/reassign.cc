#include <set>

#include "client/cli/command/partition/moves.h"
#include "client/cli/command/partition/replica_count.h"

namespace catamaran::cli {

class PartitionReassign : public MoveCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Move partitions of a topic to the given brokers, or change their replication factor. Asks "
        "for confirmation if a partition would have fewer replicas",
        "  catamaran partition reassign cars --replication-factor 3 --wait\n"
        "  catamaran partition reassign cars --replicas 2,3,4 --wait\n"
        "  catamaran partition reassign cars -p 0 -p 1 --replicas 1,2 --replicas 2,3\n"
        "  catamaran partition reassign cars --cancel");
    flags.Topic(&topic_);
    flags.Partitions(&partitions_);
    flags.Replicas("--replicas", &replicas_,
                   "New brokers for the replicas, the preferred leader first. Pass it once for all "
                   "partitions, or once for each partition");
    flags.Number("-r,--replication-factor", &count_, 1, 1'000,
                 "New number of replicas. Replicas stay where they are, and those that are added "
                 "or removed are chosen by rack and load");
    flags.Switch("--cancel", &cancel_,
                 "Cancel the moves of these partitions: they keep their previous replicas");
    DefineMove(flags);
  }

  absl::Status Validate() override {
    if (cancel_ + !replicas_.empty() + count_.has_value() == 1) return absl::OkStatus();
    return WrongUsage(
        "Pass --replicas to move partitions, --replication-factor to change their number of "
        "replicas, or --cancel to cancel their moves.");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto topic, admin_->DescribeTopic(topic_));
    // In the requested order, like the lists of replicas.
    CATAMARAN_ASSIGN_OR_RETURN(const auto selected, SelectPartitions(topic, partitions_));
    if (cancel_) {
      return Cancel([&](const std::string& name, const client::PartitionDescription& partition) {
        return name == topic_ && IsIn(selected, partition.partition);
      });
    }
    if (count_.has_value()) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto brokers, admin_->ListBrokers());
      CATAMARAN_ASSIGN_OR_RETURN(
          replicas_, PlanReplicaCount(topic, selected, brokers, static_cast<size_t>(*count_)));
    }
    if (replicas_.size() != 1 && replicas_.size() != selected.size()) {
      return WrongUsage(Cat("There are ", Plural(std::ssize(selected), "partition"),
                            " to move, but --replicas was passed ", replicas_.size(),
                            " times. Pass it once for all partitions, or once for each."));
    }
    std::vector<client::PartitionAssignment> assignments;
    int64_t fewer = 0;
    int64_t alone = 0;
    for (size_t i = 0; i < selected.size(); ++i) {
      const auto& now = topic.partitions[static_cast<size_t>(selected[i].value())];
      const std::vector<BrokerId>& wanted = replicas_[replicas_.size() == 1 ? 0 : i];
      if (std::set<BrokerId>(wanted.begin(), wanted.end()).size() < wanted.size()) {
        return WrongUsage(
            "--replicas has the same broker twice. A broker can have only one replica of a "
            "partition.");
      }
      if (wanted == (Moves(now) ? now.target_replicas : now.replicas)) continue;
      assignments.push_back({{topic_, selected[i]}, wanted, topic.topic_id, now.replicas});
      if (wanted.size() < now.replicas.size()) ++fewer;
      if (wanted.size() == 1 && now.replicas.size() > 1) ++alone;
    }
    if (alone > 0) {
      console_->Warn(Cat(Plural(alone, "partition"),
                         " would have only one replica, whatever min.insync.replicas says. One "
                         "lost disk then loses the records."));
    }
    // A broker id is easily mistaken for a number of replicas.
    if (fewer > 0) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(Cat(Plural(fewer, "partition"), " of '", topic_,
                                            "' would have fewer replicas than now. Continue?")));
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto moves, Measure(std::move(assignments)));
    return Carry(moves, /*replaces=*/true);
  }

  std::string topic_;
  std::vector<int32_t> partitions_;  // empty: all
  Assignments replicas_;             // one list for all of them, or one for each
  std::optional<int64_t> count_;     // of replicas
};

template std::unique_ptr<Command> New<PartitionReassign>();

}  // namespace catamaran::cli
