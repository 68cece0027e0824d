#include "client/cli/command/command.h"
#include "client/cli/command/partition/moves.h"

namespace catamaran::cli {

class PartitionDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Show the replicas and size of partitions, and where partitions are moving to",
               "  catamaran partition describe cars\n"
               "  catamaran partition describe --moving");
    flags.Topic(&topics_).Required(false);
    flags.Switch("--moving", &moving_, "Only partitions that are being moved");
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
    const auto wanted = [this](const auto&, const auto& each) { return !moving_ || Moves(each); };
    return Show(PartitionReport(Place(topics, sizes, wanted)));
  }

  std::vector<std::string> topics_;  // empty: all
  bool moving_ = false;
};

template std::unique_ptr<Command> New<PartitionDescribe>();

}  // namespace catamaran::cli
