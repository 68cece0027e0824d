#include "client/cli/command/queue/queue_command.h"

namespace catamaran::cli {

class QueueCreate : public QueueCommand<> {
  void Define(Flags& flags) override {
    flags.Help("Create a queue for existing topics, and its topic for dead letters",
               "  catamaran queue create mails --topic orders\n"
               "  catamaran queue create mails -t orders --attempts 10 --backoff 10s,1m,1h\n"
               "  catamaran queue create sync -t cars --order-by-key --from latest\n"
               "  catamaran queue create unpaid -t orders --delay 30m --expiry 1d\n"
               "  catamaran queue create texts -t orders --filter type=mail,sms");
    flags.Argument("QUEUE", &queue_);
    flags.Plain("-t,--topic", "TOPIC", &topics_, "A topic whose records the queue delivers")
        .Completes(Names::kTopics)
        .Required();
    setting_flags_.Define(flags, /*is_new=*/true);
    flags.Switch("--if-not-exists", &if_not_exists_,
                 "Succeed if the queue already exists, and leave it unchanged");
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override { return setting_flags_.Read(&settings_); }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(CheckDelayFitsRetention(admin_.get(), topics_, settings_));
    auto created = queues_->CreateQueue({queue_, topics_, settings_}, dry_run_);
    if (if_not_exists_ && ReasonOf(created.status()) == Reason::kQueueExists) {
      return Show({.document = Members({{"queue", queue_}, {"outcome", "exists"}}),
                   .names = {queue_},
                   .table = Cat("Queue ", queue_, " already exists and was left unchanged.\n")});
    }
    CATAMARAN_RETURN_IF_ERROR(created.status());
    const Value configs = Value::Object(created->begin(), created->end());
    const std::string& dead_letters = (*created)[kDeadLetterTopicSetting];
    const std::string fate = !dead_letters.empty() ? Cat("go to topic ", dead_letters)
                             : (*created)[kDeadRecordsSetting] == "keep"
                                 ? "get no dead letters, and can be redriven"
                                 : "are dropped";
    WarnOfRemovedJobs(admin_.get(), topics_, console_);
    return Show({.document = Members({{"queue", queue_},
                                      {"outcome", dry_run_ ? "would_be_created" : "created"},
                                      {"configs", configs}}),
                 .names = {queue_},
                 .table = Cat(dry_run_ ? "Would create queue " : "Created queue ", queue_, " for ",
                              Join(topics_, ", "), ". Dead records ", fate, ".\n"),
                 .next = dry_run_ ? kRepeatForReal : Cat("catamaran queue receive ", queue_)});
  }

  std::vector<std::string> topics_;
  QueueSettingFlags setting_flags_;
  std::map<std::string, std::string> settings_;
  bool if_not_exists_ = false;
};

template std::unique_ptr<Command> New<QueueCreate>();

}  // namespace catamaran::cli
