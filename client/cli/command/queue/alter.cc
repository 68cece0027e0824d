#include "base/batch/batch.h"
#include "client/cli/command/queue/queue_command.h"
#include "client/cli/command/settings.h"
#include "client/cli/report/config_report.h"

namespace catamaran::cli {

class QueueAlter : public QueueCommand<> {
  static constexpr char kTakesDeadLetters[] = "errors.deadletterqueue.group.enable";
  static constexpr char kCopiesRecords[] = "errors.deadletterqueue.copy.record.enable";

  void Define(Flags& flags) override {
    flags.Help(
        "Change the settings of a queue. Asks for confirmation if that delivers jobs earlier, "
        "lets them expire at once, or filters them",
        "  catamaran queue alter mails --attempts 10 --backoff 10s,1m,1h\n"
        "  catamaran queue alter mails --dead-letters failed-mails --dry-run\n"
        "  catamaran queue alter mails --times headers --expiry 1d\n"
        "  catamaran queue alter mails --delay none --filter none\n"
        "  catamaran queue alter mails --unset share.record.lock.duration.ms");
    DefineQueue(flags);
    flags
        .Plain("-t,--topic", "TOPIC", &topics_,
               "A topic for workers that name none. These replace the present ones")
        .Completes(Names::kTopics);
    setting_flags_.Define(flags, /*is_new=*/false);
    flags.Plain("--unset", "NAME", &change_.remove,
                "Reset a setting to Kafka's default, which can differ from that of 'queue create'");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    if (!topics_.empty()) change_.set[kQueueTopicsSetting] = Join(topics_, ",");
    CATAMARAN_RETURN_IF_ERROR(setting_flags_.Read(&change_.set));
    if (!change_.set.empty() || !change_.remove.empty()) return absl::OkStatus();
    return WrongUsage("There is nothing to change. Pass a setting, such as --attempts 10.");
  }

  Outcome Run() override {
    // The broker would also store settings for a queue or a topic that doesn't exist.
    CATAMARAN_ASSIGN_OR_RETURN(const auto description, queues_->DescribeQueue(queue_));
    for (const std::string& topic : topics_) {
      CATAMARAN_RETURN_IF_ERROR(admin_->DescribeTopic(topic).status());
    }
    CATAMARAN_RETURN_IF_ERROR(CheckDelayFitsRetention(
        admin_.get(), topics_.empty() ? description.queue.topics : topics_, change_.set));
    CATAMARAN_RETURN_IF_ERROR(ReviewJobs(description.queue));
    CATAMARAN_RETURN_IF_ERROR(PrepareDeadLetters(description.queue));
    CATAMARAN_ASSIGN_OR_RETURN(const auto config,
                               admin_->AlterGroupConfig(queue_, change_, dry_run_));
    WarnOfRemovedJobs(admin_.get(), topics_, console_);
    return Show(ConfigSetReport({{.group = queue_}, change_, dry_run_}, config));
  }

  absl::Status ReviewJobs(const client::QueueSummary& queue) {
    if (change_.set.contains(kQueueFilterSetting) ||
        IsIn<std::string>(change_.remove, kQueueFilterSetting)) {
      NoteFormerFilter();
    }
    CATAMARAN_ASSIGN_OR_RETURN(const bool affects_jobs,
                               WarnOfJobs(admin_.get(), queue, change_, console_));
    return affects_jobs ? Confirm("Change the settings?") : absl::OkStatus();
  }

  void NoteFormerFilter() {
    const auto before = admin_->DescribeGroupConfig(queue_).value_or(client::ConfigDescription());
    for (const client::ConfigValue& each : before.settings) {
      if (each.name != kQueueFilterSetting || each.value.empty()) continue;
      console_->Note(
          "Records that the former filter has left out stay finished. 'catamaran queue reset' "
          "brings them back, with all other records after the new start.");
    }
  }

  absl::Status PrepareDeadLetters(const client::QueueSummary& queue) {
    const auto given = change_.set.find(kDeadLetterTopicSetting);
    const bool is_new = given != change_.set.end();
    const std::string name = is_new ? given->second : queue.dead_letter_topic;
    if (IsIn(topics_, name) || (is_new && IsIn(queue.topics, name))) {
      return WrongUsage(Cat("Queue ", queue_, " would read its own dead letters from ", name,
                            ". Use another topic. Nothing was changed."));
    }
    if (!is_new || name.empty()) return absl::OkStatus();
    // No topic is created for a change that the broker rejects.
    CATAMARAN_ASSIGN_OR_RETURN(const auto config,
                               admin_->AlterGroupConfig(queue_, change_, /*validate_only=*/true));
    for (const client::ConfigValue& setting : config.settings) {
      const bool is_unset =
          setting.origin == client::ConfigOrigin::kDefault && !IsIn(change_.remove, setting.name);
      if (setting.name == kCopiesRecords && is_unset) change_.set[kCopiesRecords] = "true";
    }
    return CreateOrCheck(name, topics_.empty() ? queue.topics : topics_);
  }

  // As CreateQueue makes it: the cluster's defaults must not drop dead letters.
  client::NewTopic DeadLetterTopic(const std::string& name,
                                   const std::vector<std::string>& sources) {
    constexpr int64_t kRoomForHeaders = 4 << 10;
    const auto cluster = admin_->DescribeCluster();  // it can be denied
    const int64_t limit = cluster.ok() ? cluster->batch_bytes_max : kUsualBatchBytesMax;
    int64_t bytes = 1 << 20;
    for (const std::string& source : sources) {
      const auto topic = admin_->DescribeTopic(source).value_or(client::TopicDescription());
      for (const client::ConfigValue& setting : topic.configs) {
        if (setting.name != "max.message.bytes") continue;
        bytes = std::max(bytes, ParseInt64(setting.value).value_or(0));
      }
    }
    return {.name = name,
            .partition_count = 1,
            .configs = {{kTakesDeadLetters, "true"},
                        {"cleanup.policy", "delete"},
                        {"retention.ms", "-1"},
                        {"retention.bytes", "-1"},
                        {"max.message.bytes", Cat(std::min(bytes + kRoomForHeaders, limit))}}};
  }

  absl::Status CreateOrCheck(const std::string& name, const std::vector<std::string>& sources) {
    const auto topic = admin_->DescribeTopic(name);
    if (ReasonOf(topic.status()) == Reason::kUnknownTopic) {
      const client::NewTopic wanted = DeadLetterTopic(name, sources);
      CATAMARAN_RETURN_IF_ERROR(admin_->CreateTopic(wanted, dry_run_).status());
      console_->Note(Cat(dry_run_ ? "Would create" : "Created", " topic ", name, "."));
      return absl::OkStatus();
    }
    CATAMARAN_RETURN_IF_ERROR(topic.status());
    if (topic->configs.empty()) {  // they need a further right
      console_->Warn(
          Cat("You can't see the settings of ", name, ". It needs ", kTakesDeadLetters, "=true."));
      return absl::OkStatus();
    }
    for (const client::ConfigValue& setting : topic->configs) {
      if (setting.name == kTakesDeadLetters && setting.value == "true") return absl::OkStatus();
    }
    return WithHint(
        MakeError(
            Reason::kInvalidConfig,
            Cat("Topic ", name, " exists, and doesn't take dead letters. Nothing was changed.")),
        Cat("catamaran topic alter ", name, " --set ", kTakesDeadLetters, "=true allows them."));
  }

  std::vector<std::string> topics_;
  QueueSettingFlags setting_flags_;
  client::ConfigChange change_;
};

template std::unique_ptr<Command> New<QueueAlter>();

}  // namespace catamaran::cli
