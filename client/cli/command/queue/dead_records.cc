// `queue redrive` and `queue discard`: the two ways to deal with dead records.
#include "catamaran/v1/queue_service.pb.h"
#include "client/cli/command/queue/queue_command.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::cli {

class DeadRecordsCommand : public QueueCommand<> {
 protected:
  void DefineChoice(Flags& flags) {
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

  virtual absl::StatusOr<client::RedriveResult> Change(bool validate_only) = 0;
  // `records` is such as "3 dead records of queue mails".
  virtual std::string QuestionAbout(const std::string& records) const = 0;
  // Begins the sentence of the result.
  virtual const char* Verb() const = 0;

  client::DeadRecords which_;

 private:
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
    CATAMARAN_ASSIGN_OR_RETURN(client::RedriveResult result, Change(dry_run_ || asks()));
    const auto records = [&] {
      return Cat(Plural(result.records, "dead record"), " of queue ", Printable(queue_));
    };
    if (asks() && result.records > 0) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(QuestionAbout(records())));
      CATAMARAN_ASSIGN_OR_RETURN(result, Change(/*validate_only=*/false));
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
          Cat(Verb(), " ", records(), ".\n")});
    for (const client::QueuePartition& each : result.failed) {
      console_->ShowFailure(
          WithHint(each.status, Cat("Repeat the command for ", Printable(each.partition.topic), "-",
                                    each.partition.partition.value(), ".")));
    }
    return failed.empty() ? ExitCode::kOk : ExitCode::kPartial;
  }

  std::optional<int32_t> partition_;
  std::optional<int64_t> offset_;
};

class QueueRedrive : public DeadRecordsCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Deliver the dead records of a queue again, with all their attempts. Other queues and "
        "groups don't get them again, and their dead letters stay",
        "  catamaran queue redrive mails --dry-run   # counts them\n"
        "  catamaran queue redrive mails --yes\n"
        "  catamaran queue redrive mails --topic orders --partition 0 --offset 1500");
    DefineChoice(flags);
  }

  absl::StatusOr<client::RedriveResult> Change(bool validate_only) override {
    return queues_->RedriveQueue(queue_, which_, validate_only);
  }
  std::string QuestionAbout(const std::string& records) const override {
    return Cat("Deliver ", records, " again?");
  }
  const char* Verb() const override { return dry_run_ ? "Would redrive" : "Redrove"; }
};

class QueueDiscard : public DeadRecordsCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Give up the dead records of a queue: they no longer count as dead, and can't be redriven. "
        "They stay in their topic, and so do their dead letters",
        "  catamaran queue discard mails --dry-run   # counts them\n"
        "  catamaran queue discard mails --yes\n"
        "  catamaran queue discard mails --topic orders --partition 0 --offset 1500");
    DefineChoice(flags);
  }

  absl::StatusOr<client::RedriveResult> Change(bool validate_only) override {
    v1::DiscardDeadRecordsRequest request;
    request.set_queue(queue_);
    request.set_topic(which_.topic);
    if (which_.partition.has_value()) request.set_partition(which_.partition->value());
    if (which_.offset.has_value()) request.set_offset(which_.offset->value());
    request.set_validate_only(validate_only);
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::DiscardDeadRecordsResponse>(request));
    client::RedriveResult result;
    result.records = response.records();
    for (const v1::QueuePartition& each : response.failed()) {
      client::QueuePartition& failed = result.failed.emplace_back();
      failed.partition = {each.topic(), PartitionIndex(each.partition())};
      failed.status = client::rpc::FromProtoError(each.error());
    }
    return result;
  }
  std::string QuestionAbout(const std::string& records) const override {
    return Cat("Discard ", records, "? They can't be redriven afterward.");
  }
  const char* Verb() const override { return dry_run_ ? "Would discard" : "Discarded"; }
};

template std::unique_ptr<Command> New<QueueRedrive>();
template std::unique_ptr<Command> New<QueueDiscard>();

}  // namespace catamaran::cli
