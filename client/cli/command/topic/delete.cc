#include "client/cli/command/command.h"
#include "client/cli/command/topic/readers.h"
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

  // The topics are looked up first, so that the question can say what would be lost, and for whom.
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
    CATAMARAN_ASSIGN_OR_RETURN(ReaderSearch search, ReaderSearch::Open(global_, console_));
    std::string readers;
    for (TopicOutcome& outcome : outcomes) {
      if (!outcome.topic.has_value()) continue;
      outcome.readers = search.ReadersOf(outcome.name);
      for (const std::string& sentence : ReaderSentences(outcome.name, *outcome.readers)) {
        readers += sentence + " ";
        if (yes_ && !dry_run_) console_->Note(sentence);
      }
    }
    if (!losses.empty()) {
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat(readers, "Delete permanently: ", Join(losses, ", "), "?"), "deleted"));
    }
    for (TopicOutcome& outcome : outcomes) {
      if (outcome.topic.has_value()) Delete(&outcome);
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
    return Cat(records > 0 ? "up to " : "", Plural(records, "record"));  // it counts offsets
  }

  void Delete(TopicOutcome* outcome) {
    const client::TopicDescription& topic = *outcome->topic;
    const absl::Status status = admin_->DeleteTopic(topic.name, topic.topic_id, dry_run_).status();
    if (!status.ok() && !IsExcused(status)) {
      outcome->outcome = "failed";
      outcome->status = status;
      return;
    }
    outcome->outcome = dry_run_ ? "would_be_deleted" : "deleted";
    outcome->sentence = Cat(dry_run_ ? "Would delete topic " : "Deleted topic ", topic.name, ".");
    if (!dry_run_) return;
    for (const std::string& sentence : ReaderSentences(topic.name, *outcome->readers))
      outcome->sentence += "\n  " + sentence;
  }

  std::vector<std::string> topics_;
  bool if_exists_ = false;
};

template std::unique_ptr<Command> New<TopicDelete>();

}  // namespace catamaran::cli
