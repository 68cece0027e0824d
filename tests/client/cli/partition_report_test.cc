#include "client/cli/report/partition_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/cli/report/broker_report.h"

namespace catamaran::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr int64_t kMebibyte = 1 << 20;

// On brokers 1 and 2, on its way to 2 and 3, which has copied a quarter.
PlacedPartition Moving() {
  PlacedPartition placed;
  placed.topic = "cars";
  placed.partition.leader = BrokerId(1);
  placed.partition.replicas = {BrokerId(1), BrokerId(2), BrokerId(3)};
  placed.partition.in_sync_replicas = {BrokerId(1), BrokerId(2)};
  placed.partition.target_replicas = {BrokerId(2), BrokerId(3)};
  placed.bytes = {{BrokerId(1), 8 * kMebibyte}, {BrokerId(3), 2 * kMebibyte}};
  return placed;
}

PlannedMove Move(std::vector<BrokerId> from, std::vector<BrokerId> to,
                 std::optional<int64_t> bytes) {
  PlannedMove move;
  move.assignment.partition = {"cars", PartitionIndex(1)};
  move.assignment.expected_replicas = std::move(from);
  move.assignment.replicas = std::move(to);
  move.bytes = bytes;
  return move;
}

TEST(PartitionReport, ShowsWhatIsLeftToCopy) {
  PlacedPartition still = Moving();
  still.partition.target_replicas.clear();
  EXPECT_EQ(BytesToCopy(Moving()), 6 * kMebibyte);
  EXPECT_EQ(BytesToCopy(still), std::nullopt);
  const Report report = PartitionReport({Moving(), still});
  EXPECT_THAT(report.names, ElementsAre("cars/0", "cars/0"));
  EXPECT_THAT(report.table, HasSubstr("2,3"));
  EXPECT_THAT(report.table, HasSubstr("6.00 MiB"));
  const Value& moving = (*report.document.Find("partitions")->array())[0];
  EXPECT_EQ(*moving.Find("bytes_to_copy")->integer(), 6 * kMebibyte);
  EXPECT_THAT(MoveProgress({Moving()}, 3), HasSubstr("2 of 3 partitions moved, 6"));
  EXPECT_THAT(PartitionReport({}).table, HasSubstr("No partition"));
}

TEST(PartitionReport, ShowsAPlan) {
  const std::vector<BrokerId> one = {BrokerId(1), BrokerId(2)}, two = {BrokerId(2), BrokerId(3)};
  const std::vector<BrokerId> turned = {BrokerId(2), BrokerId(1)};
  const PlannedMove copies = Move(one, two, kMebibyte);
  EXPECT_THAT(AddedBy(copies.assignment), ElementsAre(BrokerId(3)));
  const std::vector<PlannedMove> plan = {copies, Move(one, turned, 0)};
  EXPECT_THAT(DescribeMoves(plan), HasSubstr("1 partition, 1"));
  EXPECT_THAT(DescribeMoves(plan), HasSubstr("to copy, and 1 without copying"));
  EXPECT_THAT(DescribeMoves({Move(one, two, std::nullopt)}), HasSubstr("at least"));
  EXPECT_THAT(DescribeMoves({plan[1]}), HasSubstr("nothing to copy"));
  const Report would = MoveReport(MoveOutcome::kWould, plan);
  EXPECT_THAT(would.table, HasSubstr("Would move 1 partition"));
  EXPECT_EQ(*would.document.Find("outcome")->string(), "would_move");
  EXPECT_THAT(MoveReport(MoveOutcome::kArrived, plan).table, HasSubstr("Moved 2 partitions."));
  EXPECT_EQ(*MoveReport(MoveOutcome::kBegun, {}).document.Find("outcome")->string(), "unchanged");
}

TEST(PartitionReport, ABrokerThatLeaves) {
  client::BrokerChange change;
  change.broker.broker.broker_id = BrokerId(4);
  change.broker.replica_count = 12;
  EXPECT_EQ(DecommissionReport(Leaving::kWouldLeave, change).table,
            "Would move 12 replicas to other brokers and remove broker 4 from the cluster.\n");
  EXPECT_THAT(DecommissionReport(Leaving::kGone, change).table,
              HasSubstr("was removed from the cluster"));
  EXPECT_EQ(*DecommissionReport(Leaving::kStays, change).document.Find("outcome")->string(),
            "staying");
  EXPECT_EQ(LeavingProgress(change.broker), "Broker 4 still has 12 replicas.");
  change.broker.broker.decommissioning = true;
  change.broker.broker.state = client::BrokerState::kDraining;
  EXPECT_THAT(BrokerListReport({change.broker}).table, HasSubstr("decommissioning"));
}

TEST(BrokerReport, AClockThatIsConfirmed) {
  client::ClockConfirmation confirmation;
  confirmation.changed = true;
  confirmation.clock = {.broker = BrokerId(3),
                        .time = TimestampMs(1'800'000'000'000),
                        .state = client::ClockState::kConfirmedByOperator,
                        .ahead_ms = -int64_t{2} * 3'600'000,
                        .asked_count = 3,
                        .agreeing_count = 1};
  const std::string says =
      "The clock of broker 3 shows 2027-01-15T08:00:00.000Z, 2 hours behind the other brokers' "
      "clocks.";
  EXPECT_EQ(ClockReport(confirmation, /*dry_run=*/false).table,
            says + "\nBroker 3 now deletes records by age.\n");
  EXPECT_THAT(ClockQuestion(confirmation.clock),
              testing::StartsWith(says + " Is this time correct?"));
  const Report would = ClockReport(confirmation, /*dry_run=*/true);
  EXPECT_EQ(*would.document.Find("outcome")->string(), "would_confirm");
  confirmation.changed = false;
  EXPECT_THAT(ClockReport(confirmation, false).table, HasSubstr("already deletes"));
}

}  // namespace
}  // namespace catamaran::cli
