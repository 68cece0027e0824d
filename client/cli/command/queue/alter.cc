#include "base/batch/batch.h"
#include "client/cli/command/queue/queue_command.h"
#include "client/cli/report/config_report.h"

namespace catamaran::cli {

class QueueAlter : public QueueCommand<> {
  static constexpr char kTakesDeadLetters[] = "errors.deadletterqueue.group.enable";
  static constexpr char kCopiesRecords[] = "errors.deadletterqueue.copy.record.enable";

  void Define(Flags& flags) override {
    flags.Help("Change the settings of a queue",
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
    flags.Switch(
        "-y,--yes", &yes_,
        "Don't ask before a change that delivers jobs earlier, or lets them expire. Without a "
        "terminal, the command only warns of it");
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
    return Show(ConfigSetReport({{.group = queue_}, change_, dry_run_}, config));
  }

  // The value that the change gives the setting. nullopt: it stays.
  std::optional<std::string> NewValueOf(const std::string& name, std::string usual) const {
    if (change_.set.contains(name)) return change_.set.at(name);
    return IsIn(change_.remove, name) ? std::optional(std::move(usual)) : std::nullopt;
  }

  // What the change does to jobs at once, as sentences. Empty: nothing.
  std::string EffectOnJobs(const client::QueueCounts& counts,
                           const std::map<std::string, std::string>& before) const {
    const auto value_before = [&before](const char* name) {
      return before.contains(name) ? before.at(name) : std::string();
    };
    const auto number = [](const std::optional<std::string>& text) {
      return ParseInt64(text.value_or(""));
    };
    const std::string has = Cat("Queue ", Printable(queue_), " has ");
    if (counts.scheduled > 0 && NewValueOf(kQueueTimesSetting, "off") == "off") {
      return Cat(has, Plural(counts.scheduled, "scheduled job"),
                 ". With share.times=off, it delivers jobs without waiting for the times in their "
                 "headers.");
    }
    const std::optional<int64_t> delay = number(NewValueOf(kQueueDelaySetting, "0"));
    if (counts.scheduled > 0 && delay.has_value() &&
        delay < number(value_before(kQueueDelaySetting))) {
      return Cat(has, Plural(counts.scheduled, "scheduled job"),
                 ". With a shorter delay, it delivers them earlier.");
    }
    const int64_t expiry = number(NewValueOf(kQueueExpirySetting, "0")).value_or(0);
    if (expiry > 0 && InMilliseconds(counts.oldest_age) > expiry) {
      return Cat(has, "records that have been due for up to ", FormatDuration(counts.oldest_age),
                 ". Those above the new expiry are dead when a worker next asks.");
    }
    return "";
  }

  absl::Status ReviewJobs(const client::QueueSummary& queue) {
    const auto changes = [this](const char* name) { return NewValueOf(name, "").has_value(); };
    if (!changes(kQueueTimesSetting) && !changes(kQueueDelaySetting) &&
        !changes(kQueueExpirySetting) && !changes(kQueueFilterSetting)) {
      return absl::OkStatus();
    }
    std::map<std::string, std::string> before;
    if (const auto config = admin_->DescribeGroupConfig(queue_); config.ok()) {
      for (const client::ConfigValue& each : config->settings) before[each.name] = each.value;
    }
    if (changes(kQueueFilterSetting) && !before[kQueueFilterSetting].empty()) {
      console_->Note(
          "Records that the former filter has left out stay finished. 'catamaran queue reset' "
          "brings them back, with all other records after the new start.");
    }
    const std::string effect = EffectOnJobs(queue.counts, before);
    if (effect.empty()) return absl::OkStatus();
    console_->Warn(effect);
    return console_->can_ask() ? Confirm("Change the settings?") : absl::OkStatus();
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
