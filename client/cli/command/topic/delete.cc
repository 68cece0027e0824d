#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"
#include "client/cli/command/deletion_preview.h"
#include "client/cli/command/table_warnings.h"
#include "client/cli/command/topic/trash.h"
#include "client/cli/report/deletion_report.h"
#include "client/cli/report/setting_units.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete topics with their records. The trash keeps them for the cluster's "
        "trash.retention.ms, and topic undelete brings them back. The objects of a tiered topic "
        "stay in the bucket",
        "  catamaran topic delete cars\n"
        "  catamaran topic delete cars bikes --if-exists --yes\n"
        "  catamaran topic delete cars --purge");
    flags.Topic(&topics_);
    flags.Switch("--if-exists", &if_exists_, "Succeed if the topic doesn't exist");
    flags.Switch("--purge", &purge_, "Erase the topics permanently, without the trash");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  // The topics are looked up first, so that the question can say what would be lost, and for whom.
  Outcome Run() override {
    std::vector<TopicOutcome> outcomes;
    for (const std::string& name : topics_) outcomes.push_back(LookUp(name));
    FindTierFolders(&outcomes);
    FindLosses(&outcomes);
    for (const TopicOutcome& outcome : outcomes) {
      if (IsPending(outcome) && IsTable(*outcome.topic))
        losses_[outcome.name].push_back(FallingVersions({outcome.name}, "if it's created again"));
    }
    if (asks()) CATAMARAN_RETURN_IF_ERROR(Ask(&outcomes));
    for (TopicOutcome& outcome : outcomes) {
      if (IsPending(outcome)) Delete(&outcome);
    }
    if (purge_) WarnOfEarlierDeletions();
    return ShowSeveral(OutcomeReport(outcomes, ""), outcomes.size(), FailuresOf(outcomes));
  }

  static bool IsPending(const TopicOutcome& outcome) { return outcome.outcome.empty(); }

  bool IsExcused(const absl::Status& status) const {
    return if_exists_ && ReasonOf(status) == Reason::kUnknownTopic;
  }

  TopicOutcome LookUp(const std::string& name) {
    const auto topic = admin_->DescribeTopic(name);
    if (topic.ok()) return {.name = name, .topic = *topic};
    if (!IsExcused(topic.status())) return {name, "failed", "", std::nullopt, topic.status()};
    return {name, "absent",
            Cat("Topic ", Printable(name), " doesn't exist, so there is nothing to delete.")};
  }

  // A failure doesn't prevent the deletion.
  void FindTierFolders(std::vector<TopicOutcome>* outcomes) {
    v1::DescribeTierRequest request;
    if (outcomes->size() == 1) {
      if (!outcomes->front().topic.has_value()) return;
      request.set_topic(outcomes->front().name);
    }
    const auto response = admin_->Call<v1::DescribeTierResponse>(request);
    if (!response.ok()) {
      for (const TopicOutcome& outcome : *outcomes) {
        if (!outcome.topic.has_value()) continue;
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

  static TopicReaders ReadersIn(const v1::TopicDeletionPreview& preview) {
    TopicReaders readers = {
        .is_complete = preview.incomplete().empty(),
        .dead_letters_of = {preview.dead_letters_of().begin(), preview.dead_letters_of().end()}};
    for (const v1::TopicDeletionPreview::Reader& each : preview.readers()) {
      readers.all.push_back({each.name(), each.is_queue(), each.member_count()});
      if (each.has_unread_records()) readers.all.back().unfinished = each.unread_records();
    }
    return readers;
  }

  // Sets losses_, and the readers.
  void FindLosses(std::vector<TopicOutcome>* outcomes) {
    std::set<std::string> names;
    for (const TopicOutcome& outcome : *outcomes) {
      if (IsPending(outcome)) names.insert(outcome.name);
    }
    const auto previews = PreviewDeletedTopics(global_, names, console_);
    for (TopicOutcome& outcome : *outcomes) {
      if (!IsPending(outcome)) continue;
      if (const auto preview = previews.find(outcome.name); preview != previews.end()) {
        outcome.readers = ReadersIn(preview->second);
        losses_[outcome.name] = DescribeDeletion(preview->second, Deleted::kWholeTopic);
      } else {
        outcome.readers = TopicReaders{.all = {}, .is_complete = false};
      }
    }
  }

  // A dry run tells which topics the trash would take. The question leaves out those that fail it.
  absl::Status Ask(std::vector<TopicOutcome>* outcomes) {
    std::vector<std::string> lines, trashed, erased;
    int64_t trash_ms = 0;
    for (TopicOutcome& outcome : *outcomes) {
      if (!IsPending(outcome)) continue;
      const auto response = Call(&outcome, /*validate_only=*/true);
      if (!response.has_value()) continue;
      lines.insert(lines.end(), losses_[outcome.name].begin(), losses_[outcome.name].end());
      if (!outcome.tier_folder.empty()) lines.push_back(TierSentence(outcome));
      if (!response->warning().empty()) lines.push_back(Printable(response->warning()));
      trash_ms = std::max(trash_ms, response->trash_retention_ms());
      (response->trash_retention_ms() > 0 ? trashed : erased)
          .push_back(Cat(outcome.name, " (",
                         Plural(std::ssize(outcome.topic->partitions), "partition"), ")"));
    }
    if (trashed.empty() && erased.empty()) return absl::OkStatus();
    if (!trashed.empty()) {
      lines.push_back(Cat("Delete, and keep in the trash for ", KeptFor(trash_ms), ": ",
                          Join(trashed, ", "), "?"));
    }
    if (!erased.empty()) lines.push_back(Cat("Delete permanently: ", Join(erased, ", "), "?"));
    return Confirm(Join(lines, "\n"), "deleted");
  }

  static std::string KeptFor(int64_t ms) { return WithUnit("trash.retention.ms", Cat(ms)); }

  // nullopt: `outcome` is now final.
  std::optional<v1::DeleteTopicResponse> Call(TopicOutcome* outcome, bool validate_only) {
    v1::DeleteTopicRequest request;
    request.set_name(outcome->name);
    request.set_topic_id(outcome->topic->topic_id.uuid.ToBytes());
    request.set_purge(purge_);
    request.set_validate_only(validate_only);
    const auto response = admin_->Call<v1::DeleteTopicResponse>(request);
    if (response.ok()) return *response;
    if (IsExcused(response.status())) return v1::DeleteTopicResponse();
    outcome->outcome = "failed";
    outcome->status = response.status();
    return std::nullopt;
  }

  void Delete(TopicOutcome* outcome) {
    const auto response = Call(outcome, dry_run_);
    if (!response.has_value()) return;
    const std::string& name = outcome->name;
    outcome->outcome = dry_run_ ? "would_be_deleted" : "deleted";
    outcome->fields.emplace_back("trash_retention_ms", response->trash_retention_ms());
    std::vector<std::string> lines = {
        Cat(dry_run_ ? "Would delete topic " : "Deleted topic ", name, ".")};
    for (const std::string& sentence : losses_[name]) {
      if (dry_run_) lines.push_back(sentence);
      if (yes_ && !dry_run_) console_->Note(sentence);
    }
    if (response->trash_retention_ms() > 0) {
      // Without the id, the purge would also erase earlier topics of this name.
      lines.push_back(Cat("The trash keeps it for ", KeptFor(response->trash_retention_ms()),
                          ": 'catamaran topic undelete ", name,
                          "' brings it back, and 'catamaran topic purge ", name, " --id ",
                          ShortId(outcome->topic->topic_id), "' frees its space."));
    }
    if (!outcome->tier_folder.empty()) lines.push_back(TierSentence(*outcome));
    outcome->sentence = Join(lines, "\n  ");
    if (!response->warning().empty()) console_->Warn(Printable(response->warning()));
  }

  // A user who passes --purge counts on the records being gone.
  void WarnOfEarlierDeletions() {
    const Trash trash = ListTrash(admin_.get()).value_or(Trash());
    for (const std::string& name : topics_) {
      if (!FindInTrash(trash, name, "").ok()) continue;
      console_->Warn(Cat("The trash still has an earlier topic ", name, ". 'catamaran topic purge ",
                         name, "' erases it."));
    }
  }

  std::vector<std::string> topics_;
  bool if_exists_ = false;
  bool purge_ = false;
  std::map<std::string, std::vector<std::string>> losses_;  // sentences, by topic
};

template std::unique_ptr<Command> New<TopicDelete>();

}  // namespace catamaran::cli
