#include "catamaran/v1/topic_service.pb.h"
#include "client/cli/command/topic/trash.h"

namespace catamaran::cli {

class TopicPurge : public TrashCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Erase deleted topics from the trash permanently, which frees their disk space. A name "
        "stands for all deleted topics that had it. Objects in the bucket stay",
        "  catamaran topic purge cars\n"
        "  catamaran topic purge cars --id baaa0700\n"
        "  catamaran topic purge --all --yes");
    DefineChoice(flags, "Empty the trash");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Choice> choices, Choose());
    std::vector<TopicOutcome> outcomes;
    Trash chosen;
    for (const Choice& choice : choices) {
      if (choice.topics.ok()) {
        chosen.insert(chosen.end(), choice.topics->begin(), choice.topics->end());
      } else {
        outcomes.push_back({choice.name, "failed", "", std::nullopt, choice.topics.status()});
      }
    }
    if (!chosen.empty()) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(
          Cat("Erase permanently: ", NameDeletedTopics(chosen, SystemClock().WallNow()), "?"),
          "purged"));
    }
    for (const DeletedTopic& topic : chosen) {
      console_->Progress(Cat("Purging ", topic.name, " ..."));
      outcomes.push_back(OutcomeOf(topic, Purge(topic), dry_run_ ? "would_be_purged" : "purged",
                                   Cat(dry_run_ ? "Would purge topic " : "Purged topic ",
                                       topic.name, " with the id ", ShortId(topic.id), ".")));
    }
    return ShowOutcomes(outcomes);
  }

  // With the revision, an answer to an old question erases nothing that was deleted later.
  absl::Status Purge(const DeletedTopic& topic) {
    v1::PurgeTopicRequest request;
    request.set_name(topic.name);
    request.set_topic_id(topic.id.uuid.ToBytes());
    request.set_deletion_revision(topic.revision);
    request.set_validate_only(dry_run_);
    const absl::Status status = admin_->Call<v1::PurgeTopicResponse>(request).status();
    const Reason reason = ReasonOf(status);
    if (reason != Reason::kVersionMismatch && reason != Reason::kUnknownTopic) return status;
    return WithHint(status, "The trash has changed. catamaran topic list --deleted shows it.");
  }
};

template std::unique_ptr<Command> New<TopicPurge>();

}  // namespace catamaran::cli
