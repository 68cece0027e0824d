// Damage in compacted logs, whose batches might not fit into each other.
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class CompactedDamageTest : public IntactCopyTest {
 protected:
  CompactedDamageTest() {
    config_.log.compact = true;
    pair_.Configure(config_);
    pair_.refusal = absl::OkStatus();
    pair_.Lead(kFirst, /*both=*/true);
  }
  // Only the first compacts, so that the other one's batches don't fit into its log.
  void CompactTheFirst() {
    ReplicaConfig config = config_;
    config.log = Compacted().log;
    config.log.keeps_behind_breaks = true;
    pair_.core(kFirst).SetConfig(config, pair_.now());
    pair_.Write("a", "replaced");
    for (const char* key : {"key2", "key3", "a", "b", "c", "d", "e"}) pair_.Write(key, "new");
    pair_.Run(100, seconds(1));
    ASSERT_FALSE(Has(kFirst, "replaced"));
    pair_.Configure(config_);
    pair_.failures_expected = 1'000;
  }
  // Zeros in the place of its first batches.
  void HarmTheFirst() {
    const std::string path = Find(kFirst, "key4").value().first;
    ASSERT_TRUE(pair_.disk(kFirst).Damage(path, 0, std::string(3 * batch_bytes_, '\0')));
    storage::DropCaches();
  }
  bool IsKept(BrokerId id) { return pair_.core(id).log()->health().ok(); }
};

TEST_F(CompactedDamageTest, EachRepairsTheOtherWithoutAnElection) {
  Rot(kFirst, 4);
  Rot(kSecond, 7);
  for (BrokerId id : {kFirst, kSecond}) {
    pair_.Scrub(id);
    ASSERT_TRUE(IsKept(id)) << id.value();
    EXPECT_EQ(pair_.ValuesOf(id).size(), 10u);
  }
}

TEST_F(CompactedDamageTest, DamageThatACompactionFindsIsRepairedInPlace) {
  Rot(kFirst, 4);
  pair_.failures_expected = 1;
  CompactTheFirst();
  EXPECT_TRUE(IsKept(kFirst));
}

TEST_F(CompactedDamageTest, ABatchThatNoReplicaHasStopsNeitherWritesNorItsDeletion) {
  for (BrokerId id : {kFirst, kSecond}) Rot(id, 4);
  pair_.Scrub(kSecond);
  pair_.Run(30);
  EXPECT_EQ(ReasonOf(Read(4)), Reason::kCorruptLog);
  EXPECT_EQ(Produce(), absl::OkStatus());
  pair_.DeleteBefore(Offset(5));
  EXPECT_EQ(pair_.deletion, absl::OkStatus());
}

TEST_F(CompactedDamageTest, ALeaderMakesWayForAWholeLogWhoseBatchesDoNotFit) {
  CompactTheFirst();
  HarmTheFirst();
  pair_.Scrub(kFirst);
  EXPECT_FALSE(IsKept(kFirst));
}

// No broker remembers whether the newest record was acknowledged.
class NewestRecordTest : public CompactedDamageTest {
 protected:
  void RestartWithDamage(const std::function<void()>& meanwhile) {
    pair_.remembers = false;
    pair_.other_is_eligible = true;
    pair_.refusal = MakeError(Reason::kNotEnoughReplicas, "not now");
    pair_.RestartBoth(config_, [&] {
      HarmTheFirst();
      RemoveCheckpoints(kFirst);
      meanwhile();
    });
  }
};

TEST_F(NewestRecordTest, ALeaderMakesWayOnlyWhenAnotherLogHasIt) {
  CompactTheFirst();
  pair_.Write("newest", "value");
  RestartWithDamage([this] {
    const auto [path, at] = Find(kSecond, "newest").value();
    ASSERT_TRUE((*pair_.disk(kSecond).Open(path, OpenMode::kReadWrite))->Truncate(at).ok());
  });
  pair_.Lead(kFirst);
  pair_.Run(20);
  EXPECT_TRUE(Has(kSecond, "newest"));
  pair_.Admit();
  Read(0).IgnoreError();
  pair_.Run(330);
  EXPECT_FALSE(IsKept(kFirst));
  pair_.Lead(kNoBroker);
  EXPECT_TRUE(ReportOf(kFirst).has_made_way) << "it's elected again and again";
}

// It can have lost that record without a sign.
TEST_F(NewestRecordTest, ACleanCandidateNeedsACopyOfItToo) {
  CompactTheFirst();
  AppendOnlyToTheFirst();
  RestartWithDamage([] {});
  pair_.answers_lost = 1'000;
  pair_.Lead(kFirst);
  pair_.Connect(true);
  Read(0).IgnoreError();
  pair_.Run(100);
  ASSERT_FALSE(Has(kSecond, "keyB"));
  EXPECT_TRUE(IsKept(kFirst));
}

TEST_F(NewestRecordTest, ALogThatHasMadeWayIsNoPlaceForIt) {
  CompactTheFirst();
  RestartWithDamage([this] {
    ASSERT_TRUE(pair_.disk(kSecond).FlipBit(path_, Find(kSecond, "replaced").value().second, 0));
    RemoveCheckpoints(kSecond);
  });
  pair_.Lead(kFirst);
  ASSERT_FALSE(IsKept(kFirst));
  const BrokerId third(3);
  pair_.absent = pair_.eligible_absent = {third};
  pair_.other_is_eligible = false;
  pair_.Lead(kSecond);
  for (uint64_t session = 3'000; session < 3'100; ++session) {
    const BatchAnswer cut{.session = session,
                          .verdict = BatchAnswer::Verdict::kCompacted,
                          .end = {LeaderEpoch(2), Offset(12)}};
    pair_.core(kSecond).OnBatchAnswer(third, cut, pair_.now());
  }
  pair_.Settle();
  EXPECT_TRUE(IsKept(kSecond));
  EXPECT_TRUE(pair_.core(kSecond).log()->damage().holes().empty()) << "it hasn't decided";
}

TEST_F(CompactedDamageTest, WritesGoOnIfNeitherLogIsWhole) {
  CompactTheFirst();
  HarmTheFirst();
  ASSERT_TRUE(pair_.disk(kSecond).FlipBit(path_, Find(kSecond, "replaced").value().second, 0));
  pair_.Scrub(kSecond);
  for (int round = 0; round < 3; ++round) {  // the follower asks again in each
    pair_.Run(round == 0 ? 100 : 330);
    ASSERT_TRUE(IsKept(kFirst)) << "it makes way for a log that is no better";
    EXPECT_EQ(Produce(), absl::OkStatus());
    EXPECT_EQ(ReasonOf(Read(0)), Reason::kCorruptLog);
  }
  for (BrokerId leader : {kSecond, kFirst}) {  // as a rebalance does
    pair_.Lead(leader, /*both=*/true);
    pair_.Run(100);
    ASSERT_TRUE(IsKept(leader)) << leader.value();
  }
  pair_.DeleteBefore(Offset(10));
  EXPECT_EQ(pair_.deletion, absl::OkStatus());
  pair_.refusal = MakeError(Reason::kNotEnoughReplicas, "not now");
  pair_.Lead(kFirst);
  pair_.Run(330);
  EXPECT_TRUE(pair_.core(kSecond).needs_rebuild()) << "the leader is whole now";
}

TEST_F(CompactedDamageTest, AFollowerThatHasGivenUpItsLogEndsItsSession) {
  pair_.GiveUp(kSecond);
  pair_.Run(1);
  EXPECT_FALSE(pair_.core(kSecond).copying());
}

}  // namespace
}  // namespace catamaran::broker
