// A segment is replaced with an older copy, whose last batch a later leader has replaced.
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class OlderFileTest : public IntactCopyTest, public ::testing::WithParamInterface<bool> {
 protected:
  // The first has "lost" at the offset 10, then a hole, and the offset 12 in another segment.
  void Restore(bool keeps_history, const std::function<void()>& meanwhile) {
    config_.log.segment_bytes = static_cast<int64_t>(batch_bytes_) * 12;
    pair_.Configure(config_);
    pair_.Connect(false);
    pair_.Produce("lost", "value", [](auto) {});
    pair_.Run(1);
    const std::string older = *ReadWholeFile(pair_.disk(kFirst), path_, 1 << 20);
    pair_.Lead(kSecond, /*both=*/true);
    pair_.Connect(true);
    for (const char* key : {"keyA", "keyB", "keyC"}) pair_.Write(key, "value");
    if (keeps_checkpoint_) pair_.Run(10);
    pair_.RestartBoth(config_, [&] {
      if (!keeps_checkpoint_) RemoveCheckpoints(kFirst);
      if (!keeps_history) RemoveHistory(kFirst);
      ASSERT_TRUE(WriteFileAtomically(pair_.disk(kFirst), path_, older).ok());
      meanwhile();
    });
  }

  bool keeps_checkpoint_ = false;
};

TEST_P(OlderFileTest, ItsReplacedLastBatchDoesNotComeBack) {
  Restore(/*keeps_history=*/!GetParam(), [] {});
  pair_.Lead(kSecond);
  pair_.Run(20);
  // The history shows where the hole begins. Otherwise the log has to be copied again.
  EXPECT_EQ(pair_.core(kFirst).needs_rebuild(), GetParam());
  if (!GetParam()) {
    EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
  }
}

TEST_F(OlderFileTest, ALaterCheckpointShowsThatItsLastBatchWasReplaced) {
  keeps_checkpoint_ = true;
  Restore(/*keeps_history=*/true, [] {});
  pair_.Connect(false);
  pair_.Lead(kFirst);
  ASSERT_TRUE(pair_.core(kFirst).log()->damage().holes().empty());
  EXPECT_NE(Read(10), absl::OkStatus());
  pair_.Connect(true);
  pair_.Run(50);
  EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
}

TEST_F(OlderFileTest, ItFillsNoHoleOfALeaderWhileAnotherReplicaMightAnswer) {
  Restore(/*keeps_history=*/false, [this] {
    RemoveCheckpoints(kSecond);
    Zero(kSecond, 10, 12);
    RemoveHistory(kSecond);
  });
  pair_.absent = {BrokerId(3)};
  pair_.Lead(kSecond);
  pair_.Run(20);
  EXPECT_FALSE(Has(kSecond, "lost"));
}

TEST_F(OlderFileTest, ItRepairsNoBatchWhoseEpochTheLeaderKnows) {
  Restore(/*keeps_history=*/false, [] {});
  pair_.Connect(false);
  pair_.Lead(kSecond);
  Rot(kSecond, 10);
  pair_.Connect(true);
  pair_.Run(50);
  EXPECT_FALSE(Has(kSecond, "lost"));
}

INSTANTIATE_TEST_SUITE_P(HistoryIsLost, OlderFileTest, ::testing::Bool());

TEST_F(IntactCopyTest, AProducerRetriesIfASyncFindsTheFileGone) {
  pair_.leaders_sync = absl::NotFoundError("it doesn't exist");
  EXPECT_EQ(ReasonOf(Produce()), Reason::kOutcomeUnknown);
}

}  // namespace
}  // namespace catamaran::broker
