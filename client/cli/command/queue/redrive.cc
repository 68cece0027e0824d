#include "client/cli/command/queue/queue_command.h"

namespace catamaran::cli {

class QueueRedrive : public QueueCommand<> {
  void Define(Flags& flags) override {
    flags.Help(
        "Deliver the dead records of a queue again, with all their attempts. Other queues and "
        "groups don't get them again, and their dead letters stay",
        "  catamaran queue redrive mails --dry-run   # counts them\n"
        "  catamaran queue redrive mails --yes\n"
        "  catamaran queue redrive mails --topic orders --partition 0 --offset 1500");
    DefineQueue(flags);
    flags.Plain("-t,--topic", "TOPIC", &which_.topic, "Only records of this topic")
        .Completes(Names::kTopics);
    flags.Number("-p,--partition", &partition_, 0, kPartitionsMax - 1,
                 "Only records of this partition of --topic");
    flags.Number("--offset", &offset_, 0, INT64_MAX,
                 "Only the record at this offset of --partition",
                 "offset: use a whole number, such as 1500");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    if (offset_.has_value() && !partition_.has_value())
      return WrongUsage("--offset needs --partition and --topic.");
    if (partition_.has_value() && which_.topic.empty())
      return WrongUsage("--partition needs --topic.");
    if (partition_.has_value()) which_.partition = PartitionIndex(*partition_);
    if (offset_.has_value()) which_.offset = Offset(*offset_);
    return absl::OkStatus();
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(client::RedriveResult result,
                               queues_->RedriveQueue(queue_, which_, dry_run_ || asks()));
    if (asks() && result.records > 0) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Deliver ", Plural(result.records, "dead record"),
                                            " of queue ", Printable(queue_), " again?")));
      CATAMARAN_ASSIGN_OR_RETURN(result, queues_->RedriveQueue(queue_, which_));
    }
    Value::Array failed;
    for (const client::QueuePartition& each : result.failed) {
      failed.push_back(Members({{"topic", each.partition.topic},
                                {"partition", each.partition.partition},
                                {"error", DescribeFailure(each.status).reason}}));
    }
    Show({Members({{"queue", queue_},
                   {"dry_run", dry_run_},
                   {"records", result.records},
                   {"failed", failed}}),
          {queue_},
          Cat(dry_run_ ? "Would redrive " : "Redrove ", Plural(result.records, "dead record"),
              " of queue ", Printable(queue_), ".\n")});
    for (const client::QueuePartition& each : result.failed) {
      console_->ShowFailure(
          WithHint(each.status, Cat("Repeat the command for ", Printable(each.partition.topic), "-",
                                    each.partition.partition.value(), ".")));
    }
    return failed.empty() ? ExitCode::kOk : ExitCode::kPartial;
  }

  std::optional<int32_t> partition_;
  std::optional<int64_t> offset_;
  client::DeadRecords which_;
};

template std::unique_ptr<Command> New<QueueRedrive>();

}  // namespace catamaran::cli
