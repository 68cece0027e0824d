#include "client/cli/report/queue_report.h"

#include <gmock/gmock.h>

#include "base/error.h"

namespace catamaran::cli {
namespace {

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
  const Report report = QueueReport(
      TroubledQueue(), {{"consumer.session.timeout.ms", "45000", client::ConfigOrigin::kDefault},
                        {"share.retry.backoff.ms", "0,1000,120000", client::ConfigOrigin::kGroup}});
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

}  // namespace
}  // namespace catamaran::cli
