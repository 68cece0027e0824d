// The only copy of a leader's last batch of an epoch is in a log that ends with it.
#include "storage/segment/binding.h"
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class ShorterLogTest : public PlainCopyTest {
 protected:
  // The first has a hole at `offset`, and the second ends behind it.
  void Harm(uint64_t offset, const std::function<void()>& meanwhile) {
    pair_.Lead(kFirst, /*both=*/true);
    for (const char* key : {"keyA", "keyB"}) pair_.Write(key, "value");
    pair_.RestartBoth(config_, [&] {
      for (BrokerId id : {kFirst, kSecond}) pair_.disk(id).Remove("t-0/checkpoint").IgnoreError();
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

  const std::string bind_ = "t-0/" + storage::SegmentFileName(Offset(0), storage::kBindSuffix);
};

TEST_F(ShorterLogTest, ItFillsTheHoleIfTheBindEntryAgrees) {
  Harm(9, [] {});
  pair_.holds_job = kFirst;
  pair_.Lead(kFirst);
  EXPECT_FALSE(pair_.core(kFirst).log()->holes().empty()) << "it was accepted as lost";
  pair_.FinishHeldJob();
  pair_.Run(5);
  EXPECT_EQ(Read(9), absl::OkStatus());
}

TEST_F(ShorterLogTest, ItFillsTheHoleIfNobodyRemembersItAsCommitted) {
  pair_.remembers = false;
  Restart(9, [] {});
  EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(12)) << "the later batches were cut";
  EXPECT_TRUE(Has(kSecond, "keyB"));
}

TEST_F(ShorterLogTest, ItFillsTheHoleWithoutABindFile) {
  WriteInAnEpochOfItsOwn();
  Restart(10, [this] { ASSERT_TRUE(pair_.disk(kFirst).Remove(bind_).ok()); });
  EXPECT_EQ(Read(10), absl::OkStatus());
  EXPECT_TRUE(Has(kSecond, "keyB"));
}

TEST_F(ShorterLogTest, ItFillsACommittedHoleWithoutAnyProof) {
  WriteInAnEpochOfItsOwn();
  pair_.failures_expected = 1;  // the first try asks for a proof
  Restart(10, [this] {
    Zero(kFirst, 10, 11);
    ASSERT_TRUE(pair_.disk(kFirst).Remove(bind_).ok());
  });
  EXPECT_EQ(Read(10), absl::OkStatus());
}

class WrongBindEntryTest : public ShorterLogTest, public ::testing::WithParamInterface<size_t> {};

TEST_P(WrongBindEntryTest, TheHoleIsFilledWhicheverByteIsWrong) {
  WriteInAnEpochOfItsOwn();
  pair_.failures_expected = 1;  // a wrong binding proves nothing, so only the second try takes it
  Restart(10, [this] {
    const uint64_t at = 10 * storage::kBindEntryBytes + GetParam();
    ASSERT_TRUE(pair_.disk(kFirst).FlipBit(bind_, at, 0));
  });
  EXPECT_EQ(Read(10), absl::OkStatus());
}

INSTANTIATE_TEST_SUITE_P(Bytes, WrongBindEntryTest,
                         ::testing::Range(size_t{3}, size_t{storage::kBindEntryBytes}, size_t{4}));

TEST_F(ShorterLogTest, ABatchThatTheBindEntryShowsAsReplacedFillsNothing) {
  pair_.failures_expected = 1;
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Connect(false);
  pair_.Produce("lost", "value", [](auto) {});
  pair_.Run(1);
  const std::string older = *ReadWholeFile(pair_.disk(kSecond), path_, 1 << 20);
  pair_.Lead(kFirst, /*both=*/true);
  pair_.Connect(true);
  pair_.Write("last", "value");
  Restart(10, [&] {
    ASSERT_TRUE(WriteFileAtomically(pair_.disk(kSecond), path_, older).ok());
    ASSERT_TRUE(pair_.disk(kSecond).Remove(bind_).ok());
  });
  EXPECT_FALSE(Has(kFirst, "lost"));
  EXPECT_NE(Read(10), absl::OkStatus());
}

// The first has "last" at the offset 10, and the second "lost", of a later epoch.
TEST_F(ShorterLogTest, ALaterEpochDoesNotOverrideTheBindEntry) {
  pair_.failures_expected = 1;
  pair_.Connect(false);
  pair_.Produce("last", "value", [](auto) {});
  pair_.Run(1);
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Produce("lost", "value", [](auto) {});
  pair_.Run(1);
  const std::string older = *ReadWholeFile(pair_.disk(kSecond), path_, 1 << 20);
  pair_.Lead(kFirst, /*both=*/true);
  pair_.Connect(true);
  Restart(10, [&] {
    ASSERT_TRUE(WriteFileAtomically(pair_.disk(kSecond), path_, older).ok());
    ASSERT_TRUE(pair_.disk(kSecond).Remove(bind_).ok());
  });
  EXPECT_FALSE(Has(kFirst, "lost"));
  EXPECT_EQ(pair_.core(kSecond).log()->end(), Offset(10));
  EXPECT_TRUE(Has(kSecond, "lost")) << "the bind file could have been the older one";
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

// Only the header of the offset 7, or its zeros, say that the offset 8 is no record's value.
class UnboundBatchTest : public PlainCopyTest, public ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(Zeros, UnboundBatchTest, ::testing::Bool());

TEST_P(UnboundBatchTest, ALogOpensWithOneUnboundBatchBetweenTwoDamagedOnes) {
  pair_.RestartBoth(config_, [this] {
    pair_.disk(kFirst).Remove("t-0/checkpoint").IgnoreError();
    const std::string bind = storage::SegmentFileName(Offset(0), storage::kBindSuffix);
    ASSERT_TRUE(pair_.disk(kFirst).Remove("t-0/" + bind).ok());
    GetParam() ? Zero(kFirst, 7, 8) : Rot(kFirst, 7);
    Zero(kFirst, 9, 10);
    Rot(kSecond, 8);
  });
  pair_.Lead(kSecond);
  ASSERT_NE(pair_.core(kFirst).log(), nullptr);
  pair_.Run(50);
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u);
}

}  // namespace
}  // namespace catamaran::broker
