#include "client/cli/command/queue/queue_command.h"
#include "client/cli/report/queue_report.h"

namespace catamaran::cli {

class QueueList : public QueueCommand<> {
  void Define(Flags& flags) override {
    flags.Help(
        "List queues with their waiting, locked, delayed and dead records, their workers, and the "
        "outcomes of the last minute. If jobs are scheduled, also their number and when the next "
        "is due. Exit code 8 if counts are incomplete",
        "  catamaran queue list\n"
        "  catamaran queue list -o wide");
    flags.AllowPartial(&allows_partial_, "counts are incomplete");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto queues, queues_->ListQueues());
    Show(QueueListReport(queues, SystemClock().WallNow()));
    ExitCode code = ExitCode::kOk;
    for (const client::QueueSummary& queue : queues) {
      if (global_.output == OutputFormat::kName) break;
      if (!queue.held_up.empty()) {
        console_->Warn(Printable(Cat("Queue ", queue.name, " is held up. ", queue.held_up)));
      } else if (queue.counts.behind_transactions > 0) {
        console_->Note(Printable(
            Cat("Queue ", queue.name, " has ", Plural(queue.counts.behind_transactions, "record"),
                " behind an open transaction. 'catamaran queue describe' names it.")));
      }
      if (!queue.jobs_at_risk.empty()) {
        console_->Warn(
            Printable(Cat("Queue ", queue.name, " has jobs at risk. ", queue.jobs_at_risk)));
      }
      if (queue.counts.dying > 0) {
        console_->Warn(Printable(Cat(
            "Queue ", queue.name, " has ", Plural(queue.counts.dying, "dead record"),
            " without a dead letter yet. If that lasts, 'catamaran queue describe' says why.")));
      }
      if (queue.incomplete.ok()) continue;
      if (!allows_partial_) code = ExitCode::kPartial;
      console_->Warn(Printable(
          Cat("The counts of ", queue.name, " are incomplete: ", queue.incomplete.message())));
    }
    return code;
  }

  bool allows_partial_ = false;
};

template std::unique_ptr<Command> New<QueueList>();

}  // namespace catamaran::cli
