#include "client/cli/command/queue/queue_command.h"

namespace catamaran::cli {

class QueueDelete : public QueueCommand<> {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete a queue with its state and its settings. Its topics stay, also that for dead "
        "letters",
        "  catamaran queue delete mails --yes");
    DefineQueue(flags);
    flags.Switch("--if-exists", &if_exists_, "Succeed if the queue doesn't exist");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    // Errors are reported before the question.
    absl::Status status = queues_->DeleteQueue(queue_, /*validate_only=*/dry_run_ || asks());
    if (status.ok() && asks()) {
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat("Delete queue ", Printable(queue_), " permanently, and stop its workers?"),
                  "deleted"));
      status = queues_->DeleteQueue(queue_);
    }
    if (if_exists_ && ReasonOf(status) == Reason::kUnknownQueue) {
      return Tell("absent", Cat("Queue ", queue_, " doesn't exist."));
    }
    CATAMARAN_RETURN_IF_ERROR(status);
    return Tell(
        dry_run_ ? "would_be_deleted" : "deleted",
        Cat(dry_run_ ? "Would delete queue " : "Deleted queue ", queue_, ". Its topics stay."));
  }

  ExitCode Tell(const char* outcome, const std::string& text) {
    return Show(
        {Members({{"queue", queue_}, {"outcome", outcome}}), {queue_}, Printable(text) + "\n"});
  }

  bool if_exists_ = false;
};

template std::unique_ptr<Command> New<QueueDelete>();

}  // namespace catamaran::cli
