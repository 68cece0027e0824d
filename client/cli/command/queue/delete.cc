#include "client/cli/command/queue/queue_command.h"

namespace catamaran::cli {

class QueueDelete : public QueueCommand<> {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete a queue with its state and its settings. Its topics stay, also that for dead "
        "letters",
        "  catamaran queue delete mails --yes\n"
        "  catamaran queue delete mails --topic old-orders   # only what it knows of this topic");
    DefineQueue(flags);
    flags
        .Plain("-t,--topic", "TOPIC", &topic_,
               "Keep the queue, and delete only its state of a topic that it no longer reads")
        .Completes(Names::kTopics);
    flags.Switch("--if-exists", &if_exists_, "Succeed if the queue doesn't exist");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    const std::string jobs = SentenceOfScheduledJobs();
    // Errors are reported before the question.
    absl::Status status = Delete(/*validate_only=*/dry_run_ || asks());
    const std::string what =
        Cat(topic_.empty() ? "" : Cat("the state of topic ", topic_, " in "), "queue ", queue_);
    if (status.ok() && asks()) {
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat(jobs, jobs.empty() ? "" : "\n", "Delete ", Printable(what), " permanently",
                      topic_.empty() ? ", and stop its workers?" : "?"),
                  "deleted"));
      status = Delete(/*validate_only=*/false);
    }
    if (if_exists_ && ReasonOf(status) == Reason::kUnknownQueue) {
      return Tell("absent", Cat("Queue ", queue_, " doesn't exist."));
    }
    CATAMARAN_RETURN_IF_ERROR(status);
    if (!asks() && !jobs.empty()) console_->Warn(jobs);
    return Tell(dry_run_ ? "would_be_deleted" : "deleted",
                Cat(dry_run_ ? "Would delete " : "Deleted ", what, ". Its topics stay."));
  }

  // Empty: there are none, or that isn't known soon. A queue must be deletable without its leaders.
  std::string SentenceOfScheduledJobs() const {
    GlobalOptions impatient = global_;
    impatient.timeout = std::min<Duration>(global_.timeout, std::chrono::seconds(2));
    const auto queues = client::QueueAdmin::Create(MakeClientOptions(impatient));
    if (!queues.ok()) return "";
    const auto description = (*queues)->DescribeQueue(queue_);
    if (!description.ok()) return "";
    int64_t jobs = 0;
    for (const client::QueuePartition& each : description->partitions) {
      if (topic_.empty() || each.partition.topic == topic_) jobs += each.counts.scheduled;
    }
    return jobs == 0 ? "" : Cat("This discards ", Plural(jobs, "scheduled job"), ".");
  }

  absl::Status Delete(bool validate_only) {
    if (topic_.empty()) return queues_->DeleteQueue(queue_, validate_only);
    return queues_->ResetQueue(queue_, {{{topic_, PartitionIndex(-1)}, Offset(0)}}, validate_only);
  }

  ExitCode Tell(const char* outcome, const std::string& text) {
    return Show(
        {Members({{"queue", queue_}, {"outcome", outcome}}), {queue_}, Printable(text) + "\n"});
  }

  std::string topic_;
  bool if_exists_ = false;
};

template std::unique_ptr<Command> New<QueueDelete>();

}  // namespace catamaran::cli
