#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"
#include "client/cli/command/topic/readers.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete topics and all their records permanently. The objects of a tiered topic stay in "
        "the bucket",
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
    FindTierFolders(&outcomes);
    CATAMARAN_ASSIGN_OR_RETURN(ReaderSearch search, ReaderSearch::Open(global_, console_));
    std::string notes;
    for (TopicOutcome& outcome : outcomes) {
      if (!outcome.topic.has_value()) continue;
      outcome.readers = search.ReadersOf(outcome.name);
      for (const std::string& sentence : ReaderSentences(outcome.name, *outcome.readers)) {
        notes += sentence + " ";
        if (yes_ && !dry_run_) console_->Note(sentence);
      }
      if (!outcome.tier_folder.empty()) notes += TierSentence(outcome) + " ";
    }
    if (!losses.empty()) {
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat(notes, "Delete permanently: ", Join(losses, ", "), "?"), "deleted"));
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

  // A failure doesn't prevent the deletion: an older broker lacks the call.
  void FindTierFolders(std::vector<TopicOutcome>* outcomes) {
    v1::DescribeTierRequest request;
    if (outcomes->size() == 1) {
      if (!outcomes->front().topic.has_value()) return;
      request.set_topic(outcomes->front().name);
    }
    const auto response = admin_->Call<v1::DescribeTierResponse>(request);
    if (!response.ok()) {
      for (const TopicOutcome& outcome : *outcomes) {
        if (!outcome.topic.has_value() || absl::IsUnimplemented(response.status())) continue;
        console_->Warn(Cat("If ", outcome.name,
                           " is tiered, its objects stay in the bucket, in CLUSTER_ID/",
                           outcome.topic->topic_id.uuid.ToString(), "/."));
      }
      return;
    }
    for (const v1::TieredTopic& tiered : response->topics()) {
      for (TopicOutcome& outcome : *outcomes) {
        if (outcome.name == tiered.topic()) outcome.tier_folder = tiered.folder();
      }
    }
  }

  static std::string TierSentence(const TopicOutcome& outcome) {
    return Cat(
        "The objects of ", outcome.name, " stay in the bucket until you delete the folder ",
        Printable(outcome.tier_folder),
        " below tier.url. 'catamaran tier restore' brings back the records that were uploaded.");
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
    if (!outcome->tier_folder.empty()) outcome->sentence += "\n  " + TierSentence(*outcome);
    if (!dry_run_) return;
    for (const std::string& sentence : ReaderSentences(topic.name, *outcome->readers))
      outcome->sentence += "\n  " + sentence;
  }

  std::vector<std::string> topics_;
  bool if_exists_ = false;
};

template std::unique_ptr<Command> New<TopicDelete>();

}  // namespace catamaran::cli
