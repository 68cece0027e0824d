#include "client/cli/command/command.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Delete topics and all their records permanently",
               "  catamaran topic delete cars\n"
               "  catamaran topic delete cars bikes --if-exists --yes");
    flags.Topic(&topics_);
    flags.Switch("--if-exists", &if_exists_, "Succeed if the topic doesn't exist");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  // The topics are looked up first, so that the question can say how many records would be lost.
  Outcome Run() override {
    std::vector<TopicOutcome> outcomes;
    std::vector<std::string> losses;
    for (const std::string& name : topics_) {
      outcomes.push_back(LookUp(name));
      const auto& topic = outcomes.back().topic;
      if (!topic.has_value() || !asks()) continue;
      losses.push_back(Cat(name, " (", Plural(std::ssize(topic->partitions), "partition"), ", ",
                           CountRecords(*topic), ")"));
    }
    if (!losses.empty()) {
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat("Delete permanently: ", Join(losses, ", "), "?"), "deleted"));
    }
    for (TopicOutcome& outcome : outcomes) {
      if (outcome.topic.has_value()) outcome = Delete(*outcome.topic);
    }
    return ShowSeveral(OutcomeReport(outcomes, ""), outcomes.size(), FailuresOf(outcomes));
  }

  bool IsExcused(const absl::Status& status) const {
    return if_exists_ && ReasonOf(status) == Reason::kUnknownTopic;
  }

  // The outcome is final if it has no topic.
  TopicOutcome LookUp(const std::string& name) {
    const auto topic = admin_->DescribeTopic(name);
    if (topic.ok()) return {.name = name, .topic = *topic};
    if (!IsExcused(topic.status())) return {name, "failed", "", std::nullopt, topic.status()};
    return {name, "absent",
            Cat("Topic ", Printable(name), " doesn't exist, so there is nothing to delete.")};
  }

  // Only if every partition has a leader: otherwise this would wait for a failed broker.
  std::string CountRecords(const client::TopicDescription& topic) {
    constexpr const char* kUnknown = "an unknown number of records";
    for (const client::PartitionDescription& partition : topic.partitions) {
      if (partition.leader == kNoBroker) return kUnknown;
    }
    int64_t records = 0;
    for (const auto& bounds : TryBounds(admin_.get(), topic, console_)) {
      if (!bounds.has_value()) return kUnknown;
      records += bounds->end - bounds->start;
    }
    return Plural(records, "record");
  }

  TopicOutcome Delete(const client::TopicDescription& topic) {
    const absl::Status status = admin_->DeleteTopic(topic.name, topic.topic_id, dry_run_).status();
    if (!status.ok() && !IsExcused(status)) return {topic.name, "failed", "", topic, status};
    return {topic.name, dry_run_ ? "would_be_deleted" : "deleted",
            Cat(dry_run_ ? "Would delete topic " : "Deleted topic ", topic.name, "."), topic};
  }

  std::vector<std::string> topics_;
  bool if_exists_ = false;
};

template std::unique_ptr<Command> New<TopicDelete>();

}  // namespace catamaran::cli
