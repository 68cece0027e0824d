// What replicas learn from their logs' histories and seals, and from each other's digests.
#include "storage/segment/binding.h"
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class SealedReplicaTest : public IntactCopyTest {
 protected:
  // As the first would send it to the second.
  void SendDigest(Offset from, Offset to, uint32_t wrong_bits) {
    auto& log = *const_cast<storage::PartitionLog*>(pair_.core(kFirst).log());
    const auto runs = log.PlanRead(from, 1 << 20, to)->Run()->batches_runs;
    const uint32_t digest = storage::BindingOfRuns(log.identity().partition, runs) ^ wrong_bits;
    ReplicaCore& second = pair_.core(kSecond);
    second.OnLogDigest(kFirst, {second.follow_session(), from, to, digest});
  }
};

TEST_F(SealedReplicaTest, AShorterLogFillsAHoleBetweenEpochsWhileAnotherReplicaIsAbsent) {
  for (const char* key : {"last", "keyA"}) {
    pair_.Lead(kFirst, /*both=*/true);
    pair_.Write(key, "value");
  }
  pair_.RestartBoth(config_, [this] {
    for (BrokerId id : {kFirst, kSecond}) RemoveCheckpoints(id);
    Zero(kFirst, 9, 11);
    Shorten(kSecond, 11);
  });
  pair_.absent = {BrokerId(3)};
  pair_.Lead(kFirst);
  pair_.Run(10);
  ASSERT_EQ(Read(10), absl::OkStatus()) << "the hole's epochs weren't known";
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 12u);
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 12u);
}

TEST_F(SealedReplicaTest, AnEpochThatDamageHasRaisedKeepsNoReplacedBatch) {
  pair_.Connect(false);
  pair_.Produce("lost", "value", [](auto) {});
  pair_.Run(1);
  pair_.Lead(kSecond);
  pair_.Write("last", "value");
  const std::string epoch(1, static_cast<char>(pair_.core(kSecond).log()->last_epoch().value()));
  pair_.RestartBoth(config_, [&] {
    RemoveCheckpoints(kFirst);
    ASSERT_TRUE(pair_.disk(kFirst).Damage(path_, 10 * batch_bytes_ + 15, epoch));
  });
  pair_.Lead(kSecond);
  pair_.Connect(true);
  EXPECT_TRUE(Has(kFirst, "last")) << "a damaged epoch was trusted";
  EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
}

TEST_F(SealedReplicaTest, ARepairGoesOnWhereAnotherReplicasDamageEnds) {
  Zero(kFirst, 3, 8);
  Zero(kSecond, 3, 5);
  Read(3).IgnoreError();
  pair_.Run(30);
  EXPECT_TRUE(Has(kFirst, "key5") && Has(kFirst, "key7")) << "intact copies were left unused";
  EXPECT_EQ(Read(5), absl::OkStatus());
  EXPECT_EQ(ReasonOf(Read(4)), Reason::kCorruptLog);
}

TEST_F(SealedReplicaTest, ABadSectorFarIntoAReadIsRepaired) {
  for (int i = 0; i < 30; ++i) pair_.Write("large" + std::to_string(i), std::string(20'000, 'v'));
  ASSERT_TRUE(pair_.disk(kFirst).BreakSector(path_, 2 * kRepairBytes));
  storage::DropCaches();
  pair_.Scrub(kFirst);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 40u);
}

TEST_F(SealedReplicaTest, AFollowerWithOtherBatchesThanItsLeadersSetsThemAside) {
  SendDigest(Offset(2), Offset(6), 0);
  pair_.Scrub(kSecond);
  ASSERT_EQ(pair_.core(kSecond).log()->health(), absl::OkStatus());

  SendDigest(Offset(0), Offset(4), 0);
  SendDigest(Offset(5), Offset(9), 1);
  pair_.Scrub(kSecond);
  EXPECT_EQ(ReasonOf(pair_.core(kSecond).log()->health()), Reason::kCorruptLog);
  EXPECT_TRUE(pair_.core(kSecond).might_be_last_copy() && pair_.core(kSecond).is_rival())
      << "it would be deleted";
}

}  // namespace
}  // namespace catamaran::broker
