#include "client/cli/command/command.h"
#include "client/cli/command/settings.h"
#include "client/cli/command/validation_advice.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicCreate : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Create topics",
        "  catamaran topic create cars --partitions 3\n"
        "  catamaran topic create cars --if-not-exists -c retention.ms=1d -c durability=async\n"
        "  catamaran topic create cars --assignment 1,2 --assignment 2,3");
    flags.Argument("TOPIC", &names_);
    flags.Number("-p,--partitions", &topic_.partition_count, 1, kPartitionsMax,
                 "Number of partitions of each topic, at most 10,000. Default: the setting "
                 "cluster.default_partitions");
    flags.Number("-r,--replication-factor", &topic_.replication_factor, 1, kReplicationFactorMax,
                 "Number of replicas of each partition. Default: the setting "
                 "cluster.default_replication_factor");
    flags.Replicas("--assignment", &topic_.assignments);
    flags.Plain("-c,--config", "NAME=VALUE", &settings_,
                "A topic setting, such as retention.ms=7d or retention.bytes=10GB");
    flags.Switch("--if-not-exists", &if_not_exists_,
                 "Succeed if the topic already exists, and leave it unchanged");
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override { return ParseSettings(settings_, &topic_.configs); }

  Outcome Run() override {
    std::vector<TopicOutcome> outcomes;
    for (const std::string& name : names_) {
      outcomes.push_back(Create(name));
      if (const auto& topic = outcomes.back().topic) {
        WarnOfSettings(admin_.get(), *topic, console_);
        AdviseOnValidation(global_, *topic, console_);
      }
    }
    const client::TopicDescription first =
        outcomes[0].topic.value_or(client::TopicDescription{.name = names_[0]});
    for (const std::string& doubt : DoubtsOfSettings(topic_.configs, first.configs))
      console_->Warn(doubt);
    const std::string next = dry_run_ ? kRepeatForReal : FirstUseOf(first);
    return ShowSeveral(OutcomeReport(outcomes, next), outcomes.size(), FailuresOf(outcomes));
  }

  static std::string FirstUseOf(const client::TopicDescription& topic) {
    const bool needs_key = HasPolicy(topic, "compact");
    const bool for_value = RequiresSchema(topic, "value");
    if (for_value || (needs_key && RequiresSchema(topic, "key"))) {
      const char* const side = for_value ? "value" : "key";
      return Cat("catamaran schema register ", SubjectFor(topic, side),
                 ValidationOf(topic, side) == "strict" ? " schema.json" : " schema.avsc");
    }
    return Cat("echo hello | catamaran produce ", topic.name, needs_key ? " --key greeting" : "");
  }

  TopicOutcome Create(const std::string& name) {
    topic_.name = name;
    const auto created = admin_->CreateTopic(topic_, dry_run_);
    if (created.ok()) {
      return {name, dry_run_ ? "would_be_created" : "created",
              Cat(dry_run_ ? "Would create topic " : "Created topic ", name, ": ",
                  Plural(std::ssize(created->partitions), "partition"), ", replication factor ",
                  ReplicationFactorOf(*created), "."),
              *created};
    }
    if (!if_not_exists_ || ReasonOf(created.status()) != Reason::kTopicExists) {
      return {name, "failed", "", std::nullopt, created.status()};
    }
    TopicOutcome outcome{name, "exists",
                         Cat("Topic ", name, " already exists and was left unchanged.")};
    if (const auto existing = admin_->DescribeTopic(name); existing.ok()) outcome.topic = *existing;
    return outcome;
  }

  static constexpr int32_t kReplicationFactorMax = 1'000;

  std::vector<std::string> names_;
  client::NewTopic topic_;
  std::vector<std::string> settings_;
  bool if_not_exists_ = false;
};

template std::unique_ptr<Command> New<TopicCreate>();

}  // namespace catamaran::cli
