#include "client/cli/command/command.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicAddPartitions : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Increase the number of partitions of a topic. That is permanent, and new records with an "
        "existing key might go to a different partition. Asks for confirmation",
        "  catamaran topic add-partitions cars --partitions 6");
    flags.Topic(&topic_);
    flags
        .Number("-p,--partitions", &partitions_, 1, kPartitionsMax,
                "New total number of partitions")
        .Required();
    flags.Replicas("--assignment", &assignments_);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    if (asks()) {
      CATAMARAN_RETURN_IF_ERROR(
          admin_->CreatePartitions(topic_, partitions_, /*validate_only=*/true, assignments_)
              .status());
    }
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Partitions can't be removed, and keys might go to other ones. In a compacted "
                    "topic, their old values then stay, also after a tombstone. Give ",
                    Printable(topic_), " ", Plural(partitions_, "partition"), "?")));
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto topic, admin_->CreatePartitions(topic_, partitions_, dry_run_, assignments_));
    std::string sentence = Cat("Topic ", topic.name, dry_run_ ? " would have " : " now has ",
                               Plural(std::ssize(topic.partitions), "partition"), ".");
    if (!dry_run_)
      sentence += " New records with an existing key might go to a different partition.";
    return Show(ChangeReport(topic, sentence));
  }

  std::string topic_;
  int32_t partitions_ = 0;
  Assignments assignments_;
};

template std::unique_ptr<Command> New<TopicAddPartitions>();

}  // namespace catamaran::cli
