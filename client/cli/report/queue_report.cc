#include "client/cli/report/queue_report.h"

#include <algorithm>
#include <map>

#include "client/cli/report/config_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

std::string QueuePartitionName(const client::QueuePartition& each) {
  return Cat(each.partition.topic, "-", each.partition.partition.value());
}

Value QueueErrorOf(const absl::Status& status) {
  if (status.ok()) return Value();
  const Failure failure = DescribeFailure(status);
  return Members({{"reason", failure.reason}, {"message", failure.message}});
}

// The columns for a table. Unknown counts are null, and a question mark for people.
Row WithCounts(Row row, const client::QueueCounts& counts, bool known) {
  const bool has_oldest = counts.oldest_age > Duration(0);
  for (Cell cell :
       {Count("WAITING", "waiting", counts.waiting), Count("LOCKED", "locked", counts.locked),
        Count("DELAYED", "delayed", counts.delayed), Count("DYING", "dying", counts.dying).Wide(),
        Count("DEAD", "dead", counts.dead), Count("DELETED", "deleted", counts.deleted).Wide(),
        Column("OLDEST", "oldest_age_ms", InMilliseconds(counts.oldest_age))
            .As(has_oldest ? FormatDuration(counts.oldest_age) : ""),
        Count("BEHIND-TRANSACTION", "behind_transactions", counts.behind_transactions).Wide(),
        Field("accepted_last_minute", counts.accepted_last_minute),
        Field("failed_last_minute", counts.failed_last_minute),
        Field("died_last_minute", counts.died_last_minute)}) {
    if (!known) cell.value = Value();
    row.push_back(known ? std::move(cell) : std::move(cell).As("?"));
  }
  return row;
}

// Rounded to one unit, so that a job for "+3d" isn't "in 2 d" a moment later.
std::string NextDueText(std::optional<TimestampMs> due, TimestampMs now) {
  if (!due.has_value()) return "";
  const int64_t left_ms = *due - now;
  if (left_ms <= 0) return "now";
  using Unit = std::pair<const char*, int64_t>;
  for (const auto& [unit, ms] : {Unit{" d", 86'400'000}, {" h", 3'600'000}, {" min", 60'000}}) {
    if (left_ms >= ms + ms / 2) return Cat("in ", (left_ms - ms / 2) / ms + 1, unit);
  }
  return Cat("in ", (left_ms + 999) / 1'000, " s");
}

struct JobColumns {
  TimestampMs now{0};
  bool is_shown = false;  // also in a table that isn't wide
};

// They come last, since scripts count columns.
Row WithJobs(Row row, const client::QueueCounts& counts, bool known, const JobColumns& columns) {
  for (Cell cell : {Count("SCHEDULED", "scheduled", counts.scheduled),
                    Column("NEXT", "next_due_ms", counts.next_due)
                        .As(NextDueText(counts.next_due, columns.now)),
                    Field("longest_wait_ms", InMilliseconds(counts.longest_wait)),
                    Field("dropped_expired", counts.dropped_expired),
                    Field("dropped_invalid", counts.dropped_invalid)}) {
    cell.wide_only = !columns.is_shown;
    if (!known) cell.value = Value();
    row.push_back(known ? std::move(cell) : std::move(cell).As("?"));
  }
  return row;
}

Value FinishedJobsDocument(const std::optional<client::FinishedJobs>& jobs) {
  if (!jobs.has_value()) return Value();
  return Members({{"below_offset", jobs->below}, {"before_ms", jobs->before}});
}

// Including Kafka's clients.
std::string WorkersText(const client::QueueSummary& queue) {
  if (queue.worker_count.has_value())
    return FormatCount(int64_t{*queue.worker_count} + queue.member_count);
  return queue.member_count > 0 ? Cat(">=", FormatCount(queue.member_count)) : "?";
}

// Without the number of workers, a broker hasn't answered, so a count of 0 says nothing.
std::string OutcomesText(const client::QueueSummary& queue, int64_t count) {
  return queue.worker_count.has_value() || count > 0 ? FormatCount(count) : "?";
}

Row QueueRow(const client::QueueSummary& queue, const JobColumns& jobs) {
  Row row =
      WithCounts({Column("QUEUE", "queue", queue.name), Column("TOPICS", "topics", queue.topics)},
                 queue.counts, /*known=*/true);
  const client::QueueCounts& counts = queue.counts;
  row.push_back(Column("WORKERS", "worker_count", queue.worker_count).As(WorkersText(queue)));
  row.push_back(Column("ACCEPTED/MIN", OutcomesText(queue, counts.accepted_last_minute)).Right());
  row.push_back(Column("FAILED/MIN", OutcomesText(queue, counts.failed_last_minute)).Right());
  row.push_back(Column("DIED/MIN", OutcomesText(queue, counts.died_last_minute)).Right().Wide());
  row.push_back(Field("held_up", queue.held_up));
  row.push_back(Column("DEAD-LETTERS", "dead_letter_topic", queue.dead_letter_topic).Wide());
  row.push_back(Column("KAFKA-MEMBERS", "member_count", queue.member_count).Wide());
  row.push_back(Column("OWNER", "owner", queue.owner).Wide());
  row.push_back(Field("error", QueueErrorOf(queue.incomplete)));
  row.push_back(Field("jobs_at_risk", queue.jobs_at_risk));
  return WithJobs(std::move(row), counts, /*known=*/true, jobs);
}

Row QueuePartitionRow(const client::QueuePartition& each,
                      const TransactionsByProducer& transactions, const JobColumns& jobs) {
  const bool known = each.status.ok();
  Row row = WithCounts(
      {Column("PARTITION", QueuePartitionName(each)), Field("topic", each.partition.topic),
       Field("partition", each.partition.partition),
       Column("START", "start_offset", known ? each.start_offset : Value()).Right(),
       Column("END", "end_offset", known ? each.end_offset : Value()).Right(),
       Field("error", QueueErrorOf(each.status)),
       Field("dead_letter_error", QueueErrorOf(each.dead_letter_status)),
       Field("open_transaction", OpenTransactionDocument(each.open_transaction, transactions))},
      each.counts, known);
  row.push_back(Field("finished_jobs", FinishedJobsDocument(each.finished_jobs)));
  return WithJobs(std::move(row), each.counts, known, jobs);
}

Row QueueMemberRow(const client::QueueMember& member) {
  return {Column("KAFKA-MEMBER", "member_id", member.member_id),
          Column("CLIENT", "client_id", member.client_id),
          Column("HOST", "client_host", member.client_host),
          Column("TOPICS", "topics", member.topics)};
}

Row QueueWorkerRow(const client::QueueWorkerDescription& worker) {
  return {
      Column("WORKER", "client_id", worker.client_id),
      Column("HOST", "client_host", worker.client_host),
      Column("BROKER", "broker_id", worker.broker),
      Column("USES", "pulls", worker.pulls).As(worker.pulls ? "Pull" : "a stream"),
      Column("UNSETTLED", "unsettled", worker.pulls ? Value() : Value(worker.unsettled)).Right()};
}

std::string ScheduledText(const client::QueueCounts& counts, TimestampMs now) {
  if (!counts.next_due.has_value()) return FormatCount(counts.scheduled);
  return Cat(FormatCount(counts.scheduled), ", the next is due ", NextDueText(counts.next_due, now),
             " (", FormatTimestamp(*counts.next_due), ")");
}

std::string DroppedText(const client::QueueCounts& counts) {
  std::vector<std::string> parts;
  if (counts.dropped_expired > 0)
    parts.push_back(Cat(FormatCount(counts.dropped_expired), " expired"));
  if (counts.dropped_invalid > 0)
    parts.push_back(Cat(FormatCount(counts.dropped_invalid), " with an invalid time"));
  return Join(parts, ", ");
}

std::string DeadLettersText(const client::QueueSummary& queue,
                            const std::vector<client::ConfigValue>& settings) {
  if (!queue.dead_letter_topic.empty()) return queue.dead_letter_topic;
  if (settings.empty()) return "none";  // they can't be read
  const bool keeps = std::any_of(settings.begin(), settings.end(), [](const auto& each) {
    return each.name == "share.dead.records" && each.value == "keep";
  });
  return keeps ? "none: dead records are kept for a redrive" : "none: dead records are dropped";
}

Report QueueOverview(const client::QueueSummary& queue,
                     const std::vector<client::ConfigValue>& settings, TimestampMs now) {
  const client::QueueCounts& counts = queue.counts;
  const std::string behind =
      counts.behind_transactions == 0
          ? ""
          : Cat(" (", FormatCount(counts.behind_transactions), " behind an open transaction)");
  return Itemize(
      {Column("Queue", queue.name), Column("Topics", Join(queue.topics, ", ")),
       Column("Held up", queue.held_up).If(!queue.held_up.empty()),
       Column("Jobs at risk", queue.jobs_at_risk).If(!queue.jobs_at_risk.empty()),
       Column("Incomplete", std::string(queue.incomplete.message())).If(!queue.incomplete.ok()),
       Column("Workers", WorkersText(queue)),
       Column("Last minute", Cat(OutcomesText(queue, counts.accepted_last_minute), " accepted, ",
                                 OutcomesText(queue, counts.failed_last_minute), " failed, ",
                                 OutcomesText(queue, counts.died_last_minute), " died")),
       Column("Waiting", Cat(FormatCount(counts.waiting), behind)),
       Count("Locked", "", counts.locked), Count("Delayed", "", counts.delayed),
       Column("Scheduled", ScheduledText(counts, now)).If(counts.scheduled > 0),
       Count("Dead", "", counts.dead),
       Column("Dying", Cat(FormatCount(counts.dying), " without a dead letter yet"))
           .If(counts.dying > 0),
       Column("Deleted", Cat(FormatCount(counts.deleted), " before they were finished"))
           .If(counts.deleted > 0),
       Column("Dropped", DroppedText(counts)).If(!DroppedText(counts).empty()),
       Column("Oldest", FormatDuration(counts.oldest_age)).If(counts.oldest_age > Duration(0)),
       Column("Dead letters", DeadLettersText(queue, settings))});
}

// One line for each cause, with its partitions.
std::string QueueProblems(const std::vector<client::QueuePartition>& partitions) {
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> problems;
  for (const client::QueuePartition& each : partitions) {
    const auto add = [&](const char* what, const absl::Status& why) {
      if (!why.ok())
        problems[{what, std::string(why.message())}].push_back(QueuePartitionName(each));
    };
    add("Missing in the counts", each.status);
    add("Dead letters are stuck", each.dead_letter_status);
  }
  std::string text;
  for (const auto& [problem, names] : problems) {
    text += Printable(Cat(problem.first, " (", Join(names, ", "), "): ", problem.second)) + "\n";
  }
  return text;
}

}  // namespace

Report QueueListReport(const std::vector<client::QueueSummary>& queues, TimestampMs now) {
  JobColumns jobs = {now};
  for (const client::QueueSummary& queue : queues) jobs.is_shown |= queue.counts.scheduled > 0;
  Report report =
      Tabulate(queues, [&](const client::QueueSummary& queue) { return QueueRow(queue, jobs); });
  if (queues.empty()) report.next = "catamaran queue create NAME --topic TOPIC";
  return Within("queues", report);
}

Report QueueReport(const client::QueueDescription& description,
                   std::vector<client::ConfigValue> settings, TimestampMs now,
                   const TransactionsByProducer& transactions) {
  const JobColumns jobs = {now, description.queue.counts.scheduled > 0};
  std::erase_if(settings, [](const auto& each) { return each.name.starts_with("consumer."); });
  const Report config = ConfigListReport({.group = description.queue.name}, {settings});
  const Report partitions =
      Tabulate(description.partitions, [&](const client::QueuePartition& each) {
        return QueuePartitionRow(each, transactions, jobs);
      });
  const Report workers = Tabulate(description.workers, QueueWorkerRow);
  const Report members = Tabulate(description.members, QueueMemberRow);
  HeldPartitions held;
  for (const client::QueuePartition& each : description.partitions) {
    if (each.open_transaction.has_value())
      held.emplace_back(QueuePartitionName(each), *each.open_transaction);
  }
  const std::string problems =
      OpenTransactionsText(held, transactions) + QueueProblems(description.partitions);

  Report report = QueueOverview(description.queue, settings, now);
  report.document = DocumentOf(QueueRow(description.queue, jobs));
  report.document.Add("partitions", partitions.document);
  report.document.Add("workers", workers.document);
  report.document.Add("members", members.document);
  report.document.Add("settings", *config.document.Find("settings"));
  if (!description.partitions.empty()) report.Append(partitions);
  if (!problems.empty()) report.Append({.table = problems});
  if (!description.workers.empty()) report.Append(workers);
  if (!description.members.empty()) report.Append(members);
  if (!config.names.empty()) report.Append(config);
  return report;
}

}  // namespace catamaran::cli
