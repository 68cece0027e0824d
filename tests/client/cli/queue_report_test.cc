#include "client/cli/report/queue_report.h"

#include <gmock/gmock.h>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::cli {
namespace {

constexpr TimestampMs kQueueReportedAt{1'700'000'000'000};

client::QueueDescription TroubledQueue() {
  const client::QueueCounts counts{
      .waiting = 1'200, .locked = 2, .dying = 4, .oldest_age = std::chrono::seconds(12)};
  const absl::Status stuck = MakeError(Reason::kUnknownTopic, "Topic dlq.mails doesn't exist.");
  const absl::Status down = MakeError(Reason::kLeaderUnknown, "There is no leader.");
  return {{"mails", {"orders"}, 0, counts, down, "dlq.mails"},
          {{{"orders", PartitionIndex(0)}, Offset(5), Offset(1'211), counts, {}, stuck},
           {{"orders", PartitionIndex(1)}, Offset(0), Offset(0), {}, {}, stuck},
           {{"orders", PartitionIndex(2)}, Offset(0), Offset(0), {}, down, {}}}};
}

TEST(QueueReport, SaysWhatIsStuckOrUnknown) {
  const Report report =
      QueueReport(TroubledQueue(),
                  {{"consumer.session.timeout.ms", "45000", client::ConfigOrigin::kDefault},
                   {"share.retry.backoff.ms", "0,1000,120000", client::ConfigOrigin::kGroup}},
                  kQueueReportedAt);
  for (const char* line :
       {"Waiting: +1,200\n", "Dying: +4 without a dead letter yet\n", "Oldest: +12.0 s\n",
        "orders-2 +- +- +\\? ", "0,1000,120000 +group +0s,1s,2m\n",
        "Dead letters are stuck \\(orders-0, orders-1\\): Topic dlq.mails doesn't exist.\n",
        "Missing in the counts \\(orders-2\\): There is no leader.\n"}) {
    EXPECT_THAT(report.table, testing::ContainsRegex(line));
  }
  EXPECT_THAT(report.table, testing::Not(testing::HasSubstr("consumer.")));
  const Value::Array& partitions = *report.document.Find("partitions")->array();
  EXPECT_EQ(*partitions[0].Find("dead_letter_error")->Find("reason"), Value("UNKNOWN_TOPIC"));
  EXPECT_TRUE(partitions[2].Find("waiting")->is_null());
}

TEST(QueueReport, ShowsWorkersOutcomesAndTheTransactionThatHoldsItUp) {
  client::QueueDescription description = TroubledQueue();
  EXPECT_THAT(QueueListReport({description.queue}, kQueueReportedAt).table,
              testing::ContainsRegex(" s +\\? +\\? +\\?\n"));
  client::QueueSummary& queue = description.queue;
  queue.worker_count = 2;
  queue.member_count = 1;
  queue.held_up = "It waits.";
  queue.counts.behind_transactions = 1'100;
  queue.counts.accepted_last_minute = 60;
  queue.counts.failed_last_minute = 7;
  description.partitions[0].open_transaction = client::OpenTransaction{ProducerId(17), Offset(111)};
  description.workers.push_back({"mailer", "10.0.0.7", BrokerId(2), false, 5});
  TransactionsByProducer known;
  known[ProducerId(17)] = {.id = "import", .age = std::chrono::minutes(16)};
  EXPECT_THAT(QueueListReport({queue}, kQueueReportedAt).table,
              testing::ContainsRegex(" s +3 +60 +7\n"));
  const Report report = QueueReport(description, {}, kQueueReportedAt, known);
  for (const char* line :
       {"Held up: +It waits.\n", "Incomplete: +There is no leader.\n", "Workers: +3\n",
        "Last minute: +60 accepted, 7 failed, 0 died\n",
        "Waiting: +1,200 \\(1,100 behind an open transaction\\)\n",
        "mailer +10.0.0.7 +2 +a stream +5\n",
        "of import, begun 16 min ago, holds back readers of orders-0 at offset 111.\n"}) {
    EXPECT_THAT(report.table, testing::ContainsRegex(line));
  }
}

TEST(QueueReport, RoundsTheTimeUntilTheNextJob) {
  client::QueueDescription description = TroubledQueue();
  client::QueueCounts& counts = description.queue.counts;
  counts.scheduled = 1'500;
  using Case = std::pair<int64_t, const char*>;
  for (const auto& [left_ms, text] : {Case{-5, "now"},
                                      {1, "in 1 s"},
                                      {89'000, "in 89 s"},
                                      {1'799'000, "in 30 min"},
                                      {86'399'000, "in 24 h"},
                                      {259'199'000, "in 3 d"}}) {
    counts.next_due = kQueueReportedAt + left_ms;
    EXPECT_THAT(QueueListReport({description.queue, {"plain"}}, kQueueReportedAt).table,
                testing::ContainsRegex(Cat(" 1,500 +", text, "\nplain .* 0 +-\n")));
  }
  const Report report = QueueReport(description, {}, kQueueReportedAt);
  EXPECT_TRUE(report.document.Find("partitions")->array()->back().Find("scheduled")->is_null());
}

}  // namespace
}  // namespace catamaran::cli
