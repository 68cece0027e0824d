#include "client/cli/command/command.h"
#include "client/cli/command/partition/moves.h"

namespace catamaran::cli {

class PartitionDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Show the replicas and size of partitions, and where partitions are moving to",
               "  catamaran partition describe cars\n"
               "  catamaran partition describe --moving\n"
               "  catamaran partition describe --under-replicated");
    flags.Topic(&topics_).Required(false);
    flags.Switch("--moving", &moving_, "Only partitions that are being moved");
    flags.Switch("--under-replicated", &under_replicated_,
                 "Only partitions with a replica that isn't in sync. Internal topics come last");
    flags.Switch("--leaderless", &leaderless_,
                 "Only partitions without a leader. Internal topics come last");
  }

  Outcome Run() override {
    std::vector<client::TopicDescription> topics;
    for (const std::string& name : topics_) {
      CATAMARAN_ASSIGN_OR_RETURN(topics.emplace_back(), admin_->DescribeTopic(name));
    }
    if (topics_.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(topics, admin_->ListTopics(/*include_internal=*/true));
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto sizes, admin_->ListReplicaSizes());
    const bool troubled = under_replicated_ || leaderless_;
    if (troubled)
      std::stable_partition(topics.begin(), topics.end(),
                            [](const auto& topic) { return !topic.internal; });
    const auto placed = Place(topics, sizes, [this](const auto&, const auto& each) {
      return (!moving_ || Moves(each)) && (!leaderless_ || each.leader == kNoBroker) &&
             (!under_replicated_ || each.in_sync_replicas.size() < each.replicas.size());
    });
    Report report = PartitionReport(placed);
    if (troubled && placed.empty()) report.table = report.wide = "No partition matches.\n";
    return Show(report);
  }

  std::vector<std::string> topics_;  // empty: all
  bool moving_ = false;
  bool under_replicated_ = false;
  bool leaderless_ = false;
};

template std::unique_ptr<Command> New<PartitionDescribe>();

}  // namespace catamaran::cli
