// The only copy of a leader's last batch of an epoch is in a log that ends with it.
#include "storage/aside.h"
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class ShorterLogTest : public IntactCopyTest {
 protected:
  // The first has a hole at `offset`, and the second ends behind it.
  void Harm(uint64_t offset, const std::function<void()>& meanwhile) {
    pair_.Lead(kFirst, /*both=*/true);
    for (const char* key : {"keyA", "keyB"}) pair_.Write(key, "value");
    pair_.RestartBoth(config_, [&] {
      for (BrokerId id : {kFirst, kSecond}) RemoveCheckpoints(id);
      Rot(kFirst, offset);
      Shorten(kSecond, offset + 1);
      meanwhile();
    });
  }
  void Restart(uint64_t offset, const std::function<void()>& meanwhile) {
    Harm(offset, meanwhile);
    pair_.Lead(kFirst);
    pair_.Run(10);
  }
  // Both have "last" at the offset 10, in an epoch of its own.
  void WriteInAnEpochOfItsOwn() {
    pair_.Lead(kFirst, /*both=*/true);
    pair_.Write("last", "value");
  }
};

TEST_F(ShorterLogTest, ItFillsTheHoleIfItsRemainsAgree) {
  Harm(9, [this] { RemoveHistory(kFirst); });
  pair_.holds_job = kFirst;
  pair_.Lead(kFirst);
  EXPECT_FALSE(pair_.core(kFirst).log()->damage().holes().empty()) << "it was accepted as lost";
  pair_.FinishHeldJob();
  pair_.Run(5);
  EXPECT_EQ(Read(9), absl::OkStatus());
}

TEST_F(ShorterLogTest, ItFillsTheHoleIfNobodyRemembersItAsCommitted) {
  pair_.remembers = false;
  Restart(9, [this] { RemoveHistory(kFirst); });
  EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(12)) << "the later batches were cut";
  EXPECT_TRUE(Has(kSecond, "keyB"));
}

TEST_F(ShorterLogTest, ItFillsAHoleThatHasAnEpochOfItsOwn) {
  WriteInAnEpochOfItsOwn();
  Restart(10, [this] { RemoveHistory(kFirst); });
  EXPECT_EQ(Read(10), absl::OkStatus());
  EXPECT_TRUE(Has(kSecond, "keyB"));
}

TEST_F(ShorterLogTest, TheNextSealNamesTheEpochOfAHoleWithoutRemains) {
  WriteInAnEpochOfItsOwn();
  Restart(10, [this] {
    Zero(kFirst, 10, 11);
    RemoveHistory(kFirst);
  });
  EXPECT_EQ(Read(10), absl::OkStatus());
}

// The next seal names only the later epoch.
TEST_F(ShorterLogTest, OnlyTheRemainsProveTheEarlierOfTwoEpochsInAHole) {
  Restart(9, [this] {
    Rot(kFirst, 10);
    RemoveHistory(kFirst);
  });
  EXPECT_EQ(Read(9), absl::OkStatus());
}

TEST_F(ShorterLogTest, ABatchThatNothingProvesFillsNoHoleAndIsSetAside) {
  pair_.failures_expected = 1;  // the job that looks for a proof
  Restart(9, [this] {
    Zero(kFirst, 9, 11);
    RemoveHistory(kFirst);
  });
  EXPECT_FALSE(Has(kFirst, "key9"));
  EXPECT_EQ(pair_.core(kSecond).log()->end(), Offset(9));
  EXPECT_TRUE(Has(kSecond, "key9")) << "it might be the missing batch";
}

TEST_F(ShorterLogTest, TheLeaderGoesOnOnlyWhenSuchABatchIsAside) {
  pair_.failures_expected = 1;  // the job that looks for a proof
  Harm(9, [this] {
    Zero(kFirst, 9, 11);
    RemoveHistory(kFirst);
  });
  pair_.holds_job = kSecond;
  pair_.Lead(kFirst);
  pair_.Run(10);
  EXPECT_FALSE(pair_.core(kFirst).log()->damage().holes().empty()) << "it didn't wait for the copy";
  pair_.Connect(false);
  pair_.FinishHeldJob();
  EXPECT_TRUE(Has(kSecond, "key9"));
  EXPECT_EQ(storage::ListAside(pair_.disk(kSecond))->logs.size(), 1u);
}

TEST_F(ShorterLogTest, ABatchThatTheHistoryShowsAsReplacedFillsNothing) {
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Connect(false);
  pair_.Produce("lost", "value", [](auto) {});
  pair_.Run(1);
  const std::string older = *ReadWholeFile(pair_.disk(kSecond), path_, 1 << 20);
  pair_.Lead(kFirst, /*both=*/true);
  pair_.Connect(true);
  pair_.Write("last", "value");
  Restart(10, [&] { ASSERT_TRUE(WriteFileAtomically(pair_.disk(kSecond), path_, older).ok()); });
  EXPECT_FALSE(Has(kFirst, "lost"));
  EXPECT_NE(Read(10), absl::OkStatus());
}

// The first has "last" at the offset 10, and the second "lost", of a later epoch.
TEST_F(ShorterLogTest, ALaterEpochDoesNotOverrideTheHistory) {
  pair_.Connect(false);
  pair_.Produce("last", "value", [](auto) {});
  pair_.Run(1);
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Produce("lost", "value", [](auto) {});
  pair_.Run(1);
  const std::string older = *ReadWholeFile(pair_.disk(kSecond), path_, 1 << 20);
  pair_.Lead(kFirst, /*both=*/true);
  pair_.Connect(true);
  Restart(10, [&] { ASSERT_TRUE(WriteFileAtomically(pair_.disk(kSecond), path_, older).ok()); });
  EXPECT_FALSE(Has(kFirst, "lost"));
  EXPECT_EQ(pair_.core(kSecond).log()->end(), Offset(10));
  EXPECT_TRUE(Has(kSecond, "lost")) << "the history could have been the older file";
}

// The first has "last" at the offset 10, and then a hole. The second has an earlier epoch there.
TEST_F(ShorterLogTest, BatchesBehindOneThatWasReplacedFillNothing) {
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Connect(false);
  for (const char* key : {"lost", "gone"}) {
    pair_.Produce(key, "value", [](auto) {});
    pair_.Run(1);
  }
  const std::string older = *ReadWholeFile(pair_.disk(kSecond), path_, 1 << 20);
  pair_.Lead(kFirst, /*both=*/true);
  pair_.Connect(true);
  for (const char* key : {"last", "more"}) pair_.Write(key, "value");
  Restart(11, [&] {
    RemoveHistory(kFirst);
    ASSERT_TRUE(WriteFileAtomically(pair_.disk(kSecond), path_, older).ok());
  });
  EXPECT_FALSE(Has(kFirst, "gone"));
  EXPECT_FALSE(Has(kSecond, "gone"));
  EXPECT_EQ(ReasonOf(Read(11)), Reason::kCorruptLog);
}

TEST_F(IntactCopyTest, APostponedRepairGoesOnWithoutAReaderWhenTheReplicaIsBack) {
  pair_.Connect(false);
  Zero(kFirst, 3, 4);
  Read(3).IgnoreError();
  pair_.Run(20, kRepairAgainAfter);
  ASSERT_FALSE(Has(kFirst, "key3"));
  pair_.Connect(true);
  EXPECT_TRUE(Has(kFirst, "key3"));
}

TEST_F(IntactCopyTest, AReplicaThatGetsItsBatchBackAfterItsRefusalIsAskedAgain) {
  const BrokerId third(3);
  pair_.absent = {third};
  pair_.Lead(kFirst, /*both=*/true);
  for (BrokerId id : {kFirst, kSecond}) Rot(id, 3);
  Read(3).IgnoreError();
  Rot(kSecond, 3);  // the same bit again
  for (uint64_t session = 1; session < 100; ++session) {
    pair_.core(kFirst).OnBatchAnswer(third, {session, BatchAnswer::Verdict::kDamaged}, pair_.now());
  }
  EXPECT_NE(ReasonOf(Read(3)), Reason::kCorruptLog);
  EXPECT_EQ(Read(3), absl::OkStatus());
}

}  // namespace
}  // namespace catamaran::broker
