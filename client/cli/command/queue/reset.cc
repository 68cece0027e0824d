#include "client/cli/command/queue/queue_command.h"
#include "client/cli/command/reset_command.h"

namespace catamaran::cli {

class QueueReset : public QueueCommand<ResetCommand> {
  void Define(Flags& flags) override {
    flags.Help(
        "Change where a queue starts: earlier records are finished, and all later ones are "
        "delivered again, scheduled ones at their times. Shows the changes, asks for confirmation, "
        "and prints the command that returns to the former starts",
        "  catamaran queue reset mails --to-latest --dry-run   # skip all that waits\n"
        "  catamaran queue reset mails --to-datetime -1h       # deliver the last hour again\n"
        "  catamaran queue reset mails --topic orders --partition 0 --to-offset 1500 --yes");
    DefineQueue(flags);
    DefineTargets(flags, "Only this topic. Default: all topics of the queue",
                  "Start at these offsets, such as orders:0=1500,1=320");
    flags.Plain("--finished-jobs", "TOPIC:P=N@TIME", &finished_words_,
                "In this partition, the records before offset N are finished, too, unless they "
                "are scheduled for TIME (milliseconds since 1970) or later. The command that "
                "undoes a reset has it");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    for (std::string_view word : finished_words_) {
      const size_t at = word.find('@');
      const auto place = ParseTopicOffsets(word.substr(0, at));
      const int64_t time = at == word.npos ? -1 : ParseInt64(word.substr(at + 1)).value_or(-1);
      if (!place.ok() || place->offsets.size() != 1 || !place->offsets[0].second || time < 0) {
        return WrongUsage(Cat("\"", PrintableCut(word, 100),
                              "\" isn't a valid value of --finished-jobs: use "
                              "TOPIC:PARTITION=OFFSET@TIME, such as orders:0=1500@1905238800000."));
      }
      const auto& [partition, below] = place->offsets[0];
      finished_[{place->topic, partition}] = {*below, TimestampMs(time)};
    }
    return ResetCommand::Validate();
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
    for (const auto& [partition, jobs] : finished_) {
      if (starts.contains(partition)) continue;
      return WrongUsage(Cat("--finished-jobs names ", Printable(partition.topic), "-",
                            partition.partition.value(), ", which gets no new start."));
    }
    // Errors are reported before the question.
    if (asks())
      CATAMARAN_RETURN_IF_ERROR(queues_->ResetQueueToPositions(queue_, starts, finished_, true));
    if (asks()) console_->Note(MovesReport(moves_).table);
    const std::string jobs = SentenceOfSkippedJobs();
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat(jobs, jobs.empty() ? "" : "\n", "Reset ",
                    Plural(std::ssize(moves_), "partition"), " of queue ", Printable(queue_),
                    "? Their locks, attempts and dead records are forgotten.")));
    if (asks()) {
      CATAMARAN_RETURN_IF_ERROR(LookAtQueue());
      UpdateOrigins();
    }
    CATAMARAN_RETURN_IF_ERROR(queues_->ResetQueueToPositions(queue_, starts, finished_, dry_run_));
    if (!asks() && !jobs.empty()) console_->Warn(jobs);
    Report report = MovesReport(moves_);
    report.document =
        Members({{"queue", queue_}, {"dry_run", dry_run_}, {"offsets", report.document}});
    report.next = dry_run_ ? kRepeatForReal : Cat("catamaran queue describe ", ShellWord(queue_));
    return ShowWithWayBack(std::move(report));
  }

  // Which records are scheduled isn't known, so a start among them gives only an upper limit.
  std::string SentenceOfSkippedJobs() {
    int64_t jobs = 0;
    bool is_exact = true;
    for (const PositionMove& move : moves_) {
      const int64_t scheduled = former_[move.partition].counts.scheduled;
      if (scheduled == 0 || !move.from.has_value() || move.to <= *move.from) continue;
      jobs += std::min(scheduled, move.to - *move.from);
      is_exact &= move.to >= former_[move.partition].end_offset;
    }
    if (jobs == 0) return "";
    return Cat("This discards ", is_exact ? "" : "up to ", Plural(jobs, "scheduled job"), ".");
  }

  // A scheduled job keeps the start back, so the start alone would repeat all jobs after it.
  ExitCode ShowWithWayBack(Report report) {
    UndoneReset reset = {.command = "queue reset", .name = queue_};
    std::vector<PositionMove> undone = moves_;
    const size_t unknown = std::erase_if(undone, [](const auto& move) { return !move.from; });
    for (const PositionMove& move : undone) {
      if (const auto& jobs = former_[move.partition].finished_jobs; jobs.has_value())
        reset.finished_jobs[move.partition] = *jobs;
    }
    const char* const repeated =
        reset.finished_jobs.empty() ? "all later records again, also finished ones"
                                    : "the scheduled jobs at their times, can repeat finished ones";
    return ShowWithUndo(
        std::move(report), std::move(reset), undone,
        Cat("This command returns to the former starts", unknown > 0 ? " that are known" : "",
            ". It delivers ", repeated, ", and doesn't restore attempts or dead records:"));
  }

  absl::Status LookAtQueue() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto description, queues_->DescribeQueue(queue_));
    for (const client::QueuePartition& each : description.partitions) {
      stored_[each.partition] = each.status.ok() ? std::optional(each.start_offset) : std::nullopt;
      former_[each.partition] = each;
      if (each.status.ok()) continue;
      console_->Warn(Printable(
          Cat("The start of ", each.partition.topic, "-", each.partition.partition.value(),
              " isn't known, so --shift-by skips it: ", each.status.message())));
    }
    if (!stored_.empty() || names_topics()) return absl::OkStatus();
    return WrongUsage(Cat("Queue ", queue_, " has no topics yet. Pass them with --topic."));
  }

  std::vector<std::string> finished_words_;
  std::map<client::TopicPartition, client::FinishedJobs> finished_;
  std::map<client::TopicPartition, client::QueuePartition> former_;
};

template std::unique_ptr<Command> New<QueueReset>();

}  // namespace catamaran::cli
