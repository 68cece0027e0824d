#include "client/cli/command/queue/queue_command.h"
#include "client/cli/command/reset_command.h"

namespace catamaran::cli {

class QueueReset : public QueueCommand<ResetCommand> {
  void Define(Flags& flags) override {
    flags.Help(
        "Change where a queue starts: earlier records are finished, and all later ones are "
        "delivered again. Shows the changes, asks for confirmation, and prints the command that "
        "returns to the former starts",
        "  catamaran queue reset mails --to-latest --dry-run   # skip all that waits\n"
        "  catamaran queue reset mails --to-datetime -1h       # deliver the last hour again\n"
        "  catamaran queue reset mails --topic orders --partition 0 --to-offset 1500 --yes");
    DefineQueue(flags);
    DefineTargets(flags, "Only this topic. Default: all topics of the queue",
                  "Start at these offsets, such as orders:0=1500,1=320");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(LookAtQueue());
    CATAMARAN_RETURN_IF_ERROR(PlanMoves());
    std::map<client::TopicPartition, Offset> starts;
    for (const PositionMove& move : moves_) {
      if (move.removes)
        return WrongUsage(
            "A queue's partition needs a start: replace none in --offsets by a number.");
      starts[move.partition] = move.to;
    }
    // Errors are reported before the question.
    if (asks()) CATAMARAN_RETURN_IF_ERROR(queues_->ResetQueue(queue_, starts, true));
    if (asks()) console_->Note(MovesReport(moves_).table);
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Reset ", Plural(std::ssize(moves_), "partition"), " of queue ",
                    Printable(queue_), "? Their locks, attempts and dead records are forgotten.")));
    if (asks()) {
      CATAMARAN_RETURN_IF_ERROR(LookAtQueue());
      UpdateOrigins();
    }
    CATAMARAN_RETURN_IF_ERROR(queues_->ResetQueue(queue_, starts, dry_run_));
    Report report = MovesReport(moves_);
    report.document =
        Members({{"queue", queue_}, {"dry_run", dry_run_}, {"offsets", report.document}});
    report.next = dry_run_ ? kRepeatForReal : Cat("catamaran queue describe ", ShellWord(queue_));
    std::vector<PositionMove> undone = moves_;
    const size_t unknown = std::erase_if(undone, [](const auto& move) { return !move.from; });
    return ShowWithUndo(
        std::move(report), {.command = "queue reset", .name = queue_}, undone,
        Cat("This command returns to the former starts", unknown > 0 ? " that are known" : "",
            ". It delivers all later records again, also finished ones, and doesn't restore "
            "attempts or dead records:"));
  }

  absl::Status LookAtQueue() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto description, queues_->DescribeQueue(queue_));
    for (const client::QueuePartition& each : description.partitions) {
      stored_[each.partition] = each.status.ok() ? std::optional(each.start_offset) : std::nullopt;
      if (each.status.ok()) continue;
      console_->Warn(Printable(
          Cat("The start of ", each.partition.topic, "-", each.partition.partition.value(),
              " isn't known, so --shift-by skips it: ", each.status.message())));
    }
    if (!stored_.empty() || names_topics()) return absl::OkStatus();
    return WrongUsage(Cat("Queue ", queue_, " has no topics yet. Pass them with --topic."));
  }
};

template std::unique_ptr<Command> New<QueueReset>();

}  // namespace catamaran::cli
