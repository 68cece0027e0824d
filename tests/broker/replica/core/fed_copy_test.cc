// Two replicas of a mirror's compacted copy. The second is away while the mirror brings batches
// that the source has compacted already.
#include "base/batch/filter.h"
#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/broker/replica/core/pair.h"
#include "tests/storage/log_harness.h"

namespace catamaran::broker {
namespace {

constexpr LeaderEpoch kEpoch{2};  // in which the first leads

class FedCopyTest : public ::testing::Test {
 protected:
  FedCopyTest() {
    config_.follows_mirror = true;
    config_.log.delete_retention_ms = 3'600'000;
    pair_.feed = metadata::FeedState{};
    pair_.RestartBoth(config_, [] {});
    pair_.Lead(kFirst);
    pair_.Connect(true);
    Compact(kSecond, false);
    for (const char* key : {"kept", "a", "a", "a", "a", "a"}) Feed(key, "value");
    pair_.Run(20);
    Compact(kFirst, false);
    pair_.Connect(false);
  }

  const storage::PartitionLog& LogOf(BrokerId id) { return *pair_.core(id).log(); }
  void Compact(BrokerId id, bool compacts) {
    ReplicaConfig config = config_;
    config.log.compact = compacts;
    pair_.core(id).SetConfig(config, pair_.now());
  }
  void Feed(std::string batch) {
    const BatchHeader header = ParseBatchHeader(batch).value();
    ProduceCommand command;
    command.batch = std::move(batch);
    command.mirrored = storage::Appended{header.base_offset, header.next_offset() - 1};
    command.deadline = pair_.now().mono + seconds(5);
    command.reply = [](absl::StatusOr<ProduceOutcome> done) { EXPECT_TRUE(done.ok()); };
    pair_.core(kFirst).Produce(std::move(command), pair_.now());
    pair_.Run(1);
    ASSERT_EQ(LogOf(kFirst).end(), header.next_offset());
  }
  void Feed(const std::string& key, std::optional<std::string_view> value) {
    BatchBuilder builder({});
    builder.Add(TimestampMs(1), key, value);
    std::string batch = *builder.Build();
    PatchBaseOffset(batch.data(), LogOf(kFirst).end());
    PatchLeaderEpoch(batch.data(), kEpoch);
    Feed(std::move(batch));
  }
  void FeedGap() { Feed(MakeFillerBatch(LogOf(kFirst).end(), LogOf(kFirst).end() + 5, kEpoch)); }
  // Of the first's compaction, so the second's batches don't fit there.
  void RotGap() {
    const auto files = *pair_.disk(kFirst).List("t-0");
    const auto first = std::find_if(files.begin(), files.end(), [](const FileInfo& file) {
      return file.name.ends_with(storage::kLogSuffix);
    });
    ASSERT_TRUE(pair_.disk(kFirst).FlipBit("t-0/" + first->name, 100, 0));
    storage::DropCaches();
    pair_.failures_expected = 100;
  }

  Pair pair_;
  ReplicaConfig config_ = Compacted();
};

TEST_F(FedCopyTest, AnIntactFollowerCatchesUpWithADamagedLeader) {
  Feed("b", "value");
  FeedGap();
  Feed("c", "value");
  pair_.Lead(kFirst);  // it forgets that the second has copied its whole log from it
  RotGap();
  pair_.Connect(true);
  pair_.Run(30);
  EXPECT_EQ(LogOf(kSecond).end(), LogOf(kFirst).end());
  EXPECT_EQ(LogOf(kSecond).compactor().as_fed_from(), Offset(0)) << "it has started over";
}

TEST_F(FedCopyTest, BothRememberWithoutACheckpointThatOnlyTheSourceHasCompacted) {
  FeedGap();
  Feed("b", "value");
  pair_.Connect(true);
  pair_.RestartBoth(config_, [this] {
    for (BrokerId id : {kFirst, kSecond}) pair_.disk(id).Remove("t-0/checkpoint").IgnoreError();
  });
  for (BrokerId id : {kFirst, kSecond}) Compact(id, false);
  pair_.Lead(kSecond);
  for (BrokerId id : {kFirst, kSecond}) {
    EXPECT_EQ(LogOf(id).compactor().tombstones_complete_from(), Offset(11))
        << "readers must still be told";
    EXPECT_LE(LogOf(id).compactor().as_fed_from(), Offset(6));
  }
}

// The new leader might lack a value without its tombstone, which the follower then has.
TEST_F(FedCopyTest, AFollowerThatHasMissedAnUncleanElectionStartsOver) {
  FeedGap();
  ASSERT_FALSE(LogOf(kSecond).compactor().is_compacted());
  pair_.LeadUncleanly(kFirst);
  pair_.Connect(true);
  pair_.Run(30);
  EXPECT_EQ(LogOf(kSecond).end(), LogOf(kFirst).end());
  EXPECT_GT(LogOf(kSecond).compactor().as_fed_from(), Offset(0))
      << "it lacks the leader's compacted batches";
}

TEST_F(FedCopyTest, AFollowerStillStartsOverForATombstoneThatAReplicaHasRemoved) {
  Feed("a", std::nullopt);
  for (int i = 0; i < 8; ++i) Feed("b", "value");
  config_.log.delete_retention_ms = 0;
  Compact(kFirst, true);
  pair_.Run(20);
  const Offset removed_before = LogOf(kFirst).compactor().tombstones_complete_from();
  ASSERT_GT(removed_before, Offset(6));
  Compact(kFirst, false);
  FeedGap();
  pair_.Connect(true);
  pair_.Run(30);
  EXPECT_FALSE(pair_.ValuesOf(kSecond).contains("a"));
  EXPECT_EQ(LogOf(kSecond).end(), LogOf(kFirst).end());
  EXPECT_GE(LogOf(kSecond).compactor().as_fed_from(), removed_before)
      << "it must do the same as a leader";
  EXPECT_LT(LogOf(kSecond).compactor().as_fed_from(), LogOf(kSecond).end());
}

}  // namespace
}  // namespace catamaran::broker
