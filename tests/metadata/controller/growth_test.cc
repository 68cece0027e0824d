// A cluster grows and shrinks under the real controller. Sizes stand for its records.
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

#include "base/text.h"
#include "metadata/controller/imbalance.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/controller/rebalance.h"
#include "metadata/controller/replica_book.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

constexpr int64_t kGigabyte = 1'000'000'000;
constexpr int64_t kDiskOfBroker = 16'000 * kGigabyte;

class GrowthTest : public testing::TestWithParam<uint64_t> {
 protected:
  void Join(int32_t id, const std::string& rack, int64_t disk = kDiskOfBroker) {
    RegisterBrokerCommand command;
    command.broker = BrokerId(id);
    command.directory = DirectoryId{Uuid::FromRandom(9, static_cast<uint64_t>(id))};
    command.incarnation = IncarnationId{Uuid::FromRandom(10, static_cast<uint64_t>(id))};
    command.address = "h:1";
    command.cluster = TestCluster();
    command.rack = rack;
    ASSERT_TRUE(machine_.Run(command).ok());
    machine_.Unfence(id);
    ASSERT_TRUE(machine_.Run(RaiseFeatureLevelCommand{}).ok());
    disks_[BrokerId(id)] = disk;
  }
  // The sizes of its partitions differ by up to `percent` from `usual`.
  void Create(const std::string& name, int64_t partitions, int32_t factor, int64_t usual,
              int64_t percent = 0) {
    machine_.limits.log_bytes = Stored();
    CreateTopicCommand command = CreateTopic(name, static_cast<int32_t>(partitions));
    command.replication_factor = factor;
    const TopicRef topic = TopicOf(machine_.Run(command));
    ASSERT_NE(topic, nullptr);
    for (int32_t i = 0; i < partitions; ++i) {
      sizes_.partitions[{topic->id, PartitionIndex(i)}] =
          usual / 100 * random_.Between(100 - percent, 100 + percent);
    }
  }

  // By broker, with the copies that are under way.
  std::map<BrokerId, int64_t> Stored() const {
    std::map<BrokerId, int64_t> stored;
    for (const auto& [id, broker] : image().brokers()) stored[id] = 0;
    for (const auto& [name, topic] : image().topics()) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        const int64_t bytes = sizes_.Of({topic->id, PartitionIndex(static_cast<int32_t>(i))});
        for (BrokerId id : topic->partitions[i].replicas) stored[id] += bytes;
      }
    }
    return stored;
  }
  const ClusterSizes& Measure() {
    for (const auto& [id, bytes] : Stored())
      sizes_.disks[id] = {disks_[id], disks_[id] - bytes, bytes};
    machine_.limits.sizes = std::make_shared<ClusterSizes>(sizes_);
    return sizes_;
  }
  void Rebalance() {
    ReassignPartitionsCommand command;
    for (const PlannedMove& move : PlanRebalance(image(), kMovesMax, Measure())) {
      command.targets.push_back(
          {move.topic, move.partition.topic, move.partition.partition, move.to, move.from});
    }
    ASSERT_TRUE(command.targets.empty() || machine_.Run(command).ok());
    FinishMoves();
  }
  // New replicas get in sync, and verify their logs, at once. Checks that no move fills a disk.
  void FinishMoves() {
    for (Measure(); machine_.Run(AdvanceMovesCommand{}).ok() && !image().moving().empty();) {
      const std::map<BrokerId, int64_t> stored = Stored();
      const std::vector<TopicPartitionId> moving(image().moving().begin(), image().moving().end());
      for (const TopicPartitionId& id : moving) {
        const PartitionState state = *image().FindPartition(id);
        if (!IsCopying(state)) continue;
        AlterPartitionCommand command{.broker = state.leader,
                                      .epoch = machine_.EpochOf(state.leader.value()),
                                      .partition = id,
                                      .leader_epoch = state.leader_epoch,
                                      .partition_epoch = state.partition_epoch};
        for (BrokerId each : state.replicas) {
          const bool is_new = !Holds(state.move->origin, each);
          if (is_new || Holds(state.in_sync_replicas, each))
            command.in_sync.push_back({each, machine_.EpochOf(each.value())});
          if (!is_new) continue;
          copied_ += sizes_.Of(id);
          ASSERT_LE(stored.at(each), disks_[each] / 100 * (100 - kFreePercentAfterMoves));
        }
        const auto answer = machine_.Run(command);
        ASSERT_TRUE(answer.ok()) << answer.status();
        const PartitionState copied = *image().FindPartition(id);
        for (BrokerId each : copied.replicas) {
          if (!MustVerifyForMove(each, copied)) continue;
          const ReportLogEndsCommand::Log log{.partition = id,
                                              .verified_at = copied.partition_epoch};
          ASSERT_TRUE(
              machine_.Run(ReportLogEndsCommand{each, machine_.EpochOf(each.value()), {log}}).ok());
        }
        ASSERT_FALSE(image().FindPartition(id)->move) << "this loop would never end";
      }
    }
  }

  // What any plan would have to copy to get from `before` to now.
  int64_t Needed(const std::map<BrokerId, int64_t>& before) const {
    int64_t needed = 0;
    for (const auto& [id, bytes] : Stored()) needed += std::max<int64_t>(bytes - before.at(id), 0);
    return needed;
  }
  // Of the brokers that stay: how much more the fullest has than the emptiest.
  double Spread() const {
    std::vector<int64_t> bytes;
    for (const auto& [id, stored] : Stored()) {
      if (!image().brokers().at(id).decommissioning) bytes.push_back(stored);
    }
    const auto [least, most] = std::minmax_element(bytes.begin(), bytes.end());
    return static_cast<double>(*most - *least) / static_cast<double>(*most);
  }
  void ExpectRacks(size_t count) const {
    for (const auto& [name, topic] : image().topics()) {
      for (const PartitionState& state : topic->partitions) {
        std::set<std::string> racks;
        for (BrokerId id : state.replicas) racks.insert(image().brokers().at(id).rack);
        ASSERT_EQ(racks.size(), count) << name;
      }
    }
  }
  const MetadataImage& image() const { return *machine_.image(); }

  Random random_{GetParam()};
  Machine machine_{GetParam()};
  ClusterSizes sizes_;
  std::map<BrokerId, int64_t> disks_;
  int64_t copied_ = 0;
};

TEST_P(GrowthTest, ThirtyBrokersGrowToFortyAndLoseARack) {
  const auto rack_of = [](int32_t id) { return Cat("rack-", id % 3); };
  for (int32_t id = 1; id <= 30; ++id) Join(id, rack_of(id));
  for (int topic = 0; topic < 16; ++topic) {
    const int64_t usual = (topic % 4 == 0 ? 0 : random_.Between(1, 15) * random_.Between(1, 30));
    Create(Cat("topic-", topic), random_.Between(6, 64), 3, usual * kGigabyte, 40);
  }
  for (int32_t id = 31; id <= 40; ++id) Join(id, rack_of(id));
  std::map<BrokerId, int64_t> before = Stored();
  EXPECT_TRUE(FindSkew(image(), before).has_value());

  Rebalance();
  ExpectRacks(3);
  EXPECT_LE(Spread(), 0.1);
  EXPECT_LE(copied_, Needed(before) / 10 * 13) << "of " << Needed(before);
  EXPECT_FALSE(FindSkew(image(), Stored()).has_value());
  RecordProperty("growth", Cat(Spread(), " ", 1.0 * copied_ / Needed(before)));
  const std::vector<PlannedMove> again = PlanRebalance(image(), kMovesMax, Measure());
  EXPECT_EQ(std::count_if(again.begin(), again.end(), std::mem_fn(&PlannedMove::copies)), 0);

  before = Stored();
  copied_ = 0;
  for (int32_t id = 2; id <= 40; id += 3) machine_.Fence(id);
  for (int32_t id = 2; id <= 40; id += 3)
    ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(id)}).ok());
  FinishMoves();
  for (int32_t id = 2; id <= 40; id += 3) EXPECT_TRUE(IsEmptied(BrokerId(id), image()));
  ExpectRacks(2);
  RecordProperty("loss", Cat(Spread()));
  Rebalance();
  EXPECT_LE(Spread(), 0.1);
  EXPECT_LE(copied_, Needed(before) / 10 * 13) << "of " << Needed(before);
  RecordProperty("leveled", Cat(Spread(), " ", 1.0 * copied_ / Needed(before)));
}

INSTANTIATE_TEST_SUITE_P(Seeds, GrowthTest, testing::Range<uint64_t>(1, 4));

using RoomTest = GrowthTest;

TEST_P(RoomTest, AnEmptyTopicDoesNotStandInForAFullOne) {
  for (int32_t id = 1; id <= 3; ++id) Join(id, "");
  Create("alerts", 36, 3, 0);
  Create("orders", 12, 3, 2'000'000);
  for (int32_t id = 4; id <= 6; ++id) Join(id, "");
  Rebalance();
  EXPECT_EQ(Spread(), 0);
  for (const auto& [id, count] : SharesOf(*image().FindTopic("alerts"))) EXPECT_EQ(count, 18);
}

TEST_P(RoomTest, LargePartitionsAreExchangedForSmallOnesOfTheirTopic) {
  for (int32_t id = 1; id <= 2; ++id) Join(id, "");
  Create("orders", 150, 1, 0);
  const TopicRef topic = image().FindTopic("orders");
  for (int32_t i = 0; i < 150; ++i) {
    const bool is_large = topic->partitions[static_cast<size_t>(i)].leader == BrokerId(1);
    sizes_.partitions[{topic->id, PartitionIndex(i)}] = (is_large ? 10 : 2) * kGigabyte;
  }
  Rebalance();
  EXPECT_LE(Spread(), 0.1);
}

TEST_P(RoomTest, ASmallDiskGetsOnlyWhatFits) {
  for (int32_t id = 1; id <= 3; ++id) Join(id, "");
  Create("orders", 40, 3, 100 * kGigabyte);
  Join(4, "", 1'000 * kGigabyte);
  Rebalance();
  EXPECT_EQ(Stored()[BrokerId(4)], 800 * kGigabyte);
}

TEST_P(RoomTest, ADecommissioningWaitsForSizesAndForRoomInTheSameRack) {
  for (int32_t id = 1; id <= 3; ++id) Join(id, Cat(id));
  Create("orders", 10, 3, 100 * kGigabyte);
  Join(4, "1", 500 * kGigabyte);
  Join(5, "2");
  machine_.limits.awaits_sizes = true;
  ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(1)}).ok());
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  EXPECT_TRUE(image().moving().empty());
  FinishMoves();
  EXPECT_EQ(Stored()[BrokerId(4)], 400 * kGigabyte);
  EXPECT_EQ(CountStranded(image(), Measure()), 6);
  Join(6, "1");
  FinishMoves();
  EXPECT_TRUE(IsEmptied(BrokerId(1), image()));
  ExpectRacks(3);
}

TEST_P(RoomTest, NewPartitionsGoToEmptyDisksAndNeverToFillingOnes) {
  for (int32_t id = 1; id <= 4; ++id) Join(id, "");
  Create("large", 1, 1, 100 * kGigabyte);
  Create("small", 3, 1, kGigabyte);
  const BrokerId fullest = image().FindTopic("large")->partitions[0].leader;
  Create("next", 3, 1, 0);
  EXPECT_FALSE(SharesOf(*image().FindTopic("next")).contains(fullest));
  machine_.limits.filling = {BrokerId(2)};
  Create("wide", 8, 3, 0);
  EXPECT_FALSE(SharesOf(*image().FindTopic("wide")).contains(BrokerId(2)));
  Create("needs-all", 1, 4, 0);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RoomTest, testing::Values(1));

}  // namespace
}  // namespace catamaran::metadata
