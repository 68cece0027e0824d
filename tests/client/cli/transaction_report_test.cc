#include "client/cli/report/transaction_report.h"

#include <gmock/gmock.h>

namespace catamaran::cli {
namespace {

client::TransactionSummary OpenOfKafka() {
  return {.id = "pay\x1b",
          .state = client::TransactionState::kOpen,
          .producer = ProducerPair{ProducerId(17), ProducerEpoch(3)},
          .age = std::chrono::seconds(12),
          .timeout = std::chrono::seconds(45),
          .coordinator = BrokerId(2)};
}

TEST(TransactionReport, ListsBothKinds) {
  const client::TransactionSummary writer = {.id = "ledger",
                                             .is_writer = true,
                                             .state = client::TransactionState::kCommitted,
                                             .timeout = std::chrono::seconds(30),
                                             .sequence = 41,
                                             .coordinator = BrokerId(1)};
  const Report report = TransactionListReport({writer, OpenOfKafka()});
  EXPECT_EQ(report.table,
            "ID       KIND    STATE         AGE  TIMEOUT  SEQUENCE\n"
            "ledger   writer  committed       -   30.0 s        41\n"
            "pay\\x1b  kafka   open       12.0 s   45.0 s         -\n");
  EXPECT_THAT(report.wide, testing::HasSubstr("PRODUCER-ID"));
  EXPECT_EQ(WriteJsonLine(report.document.Find("transactions")->array()->front()),
            R"({"id":"ledger","is_writer":true,"state":"committed","age_ms":null,)"
            R"("timeout_ms":30000,"sequence":41,"producer_id":null,"producer_epoch":null,)"
            R"("owner":"","coordinator_broker_id":1})");
}

TEST(TransactionReport, DescribesOnlyWhatThereIs) {
  const Report report = TransactionReport(
      {OpenOfKafka(), {{"cars", PartitionIndex(0)}, {"cars", PartitionIndex(2)}}, {}});
  EXPECT_EQ(report.table,
            "Id:              pay\\x1b\n"
            "Kind:            kafka\n"
            "State:           open\n"
            "Age:             12.0 s\n"
            "Timeout:         45.0 s\n"
            "Producer id:     17\n"
            "Producer epoch:  3\n"
            "Coordinator:     broker 2\n"
            "Partitions:      cars-0, cars-2\n");
  EXPECT_THAT(WriteJsonLine(report.document),
              testing::EndsWith(R"({"topic":"cars","partition":2}],"groups":[]})"));
}

}  // namespace
}  // namespace catamaran::cli
