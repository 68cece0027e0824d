#include "client/cli/command/queue/queue_command.h"
#include "client/cli/command/transaction/lookup.h"
#include "client/cli/report/queue_report.h"

namespace catamaran::cli {

class QueueDescribe : public QueueCommand<> {
  void Define(Flags& flags) override {
    flags.Help(
        "Show the waiting, locked, delayed, scheduled and dead records of a queue, the age of the "
        "oldest, its workers and settings, and what holds it up",
        "  catamaran queue describe mails\n"
        "  catamaran queue describe mails -o json");
    DefineQueue(flags);
    flags.AllowPartial(&allows_partial_, "the counts are incomplete");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto description, queues_->DescribeQueue(queue_));
    // Reading settings needs a permission of its own.
    const auto config = admin_->DescribeGroupConfig(queue_);
    if (!config.ok()) {
      console_->Warn(Printable(Cat("The settings can't be read: ", config.status().message())));
    }
    std::set<ProducerId> producers;
    for (const client::QueuePartition& each : description.partitions) {
      if (each.open_transaction.has_value()) producers.insert(each.open_transaction->producer_id);
    }
    Report report = QueueReport(description, config.value_or(client::ConfigDescription()).settings,
                                SystemClock().WallNow(), TryTransactions(global_, producers));
    const client::QueueSummary& queue = description.queue;
    if (queue.counts.dead > 0) {
      if (!queue.dead_letter_topic.empty())
        report.next =
            Cat("catamaran consume ", queue.dead_letter_topic, " --offset start:end -o wide, or ");
      report.next += Cat("catamaran queue redrive ", ShellWord(queue_),
                         ", or catamaran queue discard ", ShellWord(queue_));
    }
    return Show(report,
                queue.incomplete.ok() || allows_partial_ ? ExitCode::kOk : ExitCode::kPartial);
  }

  bool allows_partial_ = false;
};

template std::unique_ptr<Command> New<QueueDescribe>();

}  // namespace catamaran::cli
