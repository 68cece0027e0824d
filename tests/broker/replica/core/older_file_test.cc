// A segment is replaced with an older copy, whose last batch a later leader has replaced.
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class OlderFileTest : public PlainCopyTest, public ::testing::WithParamInterface<bool> {
 protected:
  // The first has "lost" at the offset 10, then a hole, and the offset 12 in another segment.
  void Restore(bool with_bind_file, const std::function<void()>& meanwhile) {
    config_.log.segment_bytes = static_cast<int64_t>(batch_bytes_) * 12;
    pair_.Configure(config_);
    pair_.Connect(false);
    pair_.Produce("lost", "value", [](auto) {});
    pair_.Run(1);
    std::map<std::string, std::string> older = {{path_, ""}};
    if (with_bind_file) older[bind_];
    for (auto& [path, bytes] : older) bytes = *ReadWholeFile(pair_.disk(kFirst), path, 1 << 20);
    pair_.Lead(kSecond, /*both=*/true);
    pair_.Connect(true);
    for (const char* key : {"keyA", "keyB", "keyC"}) pair_.Write(key, "value");
    if (keeps_checkpoint_) pair_.Run(10);
    pair_.RestartBoth(config_, [&] {
      if (!keeps_checkpoint_) pair_.disk(kFirst).Remove("t-0/checkpoint").IgnoreError();
      for (const auto& [path, bytes] : older) {
        ASSERT_TRUE(WriteFileAtomically(pair_.disk(kFirst), path, bytes).ok());
      }
      meanwhile();
    });
  }

  bool keeps_checkpoint_ = false;
  const std::string bind_ = "t-0/" + storage::SegmentFileName(Offset(0), storage::kBindSuffix);
};

TEST_P(OlderFileTest, ItsReplacedLastBatchDoesNotComeBack) {
  Restore(GetParam(), [] {});
  pair_.Lead(kSecond);
  pair_.Run(20);
  // Its bind file shows where the hole begins. Otherwise the log has to be copied again.
  EXPECT_EQ(pair_.core(kFirst).needs_rebuild(), GetParam());
  if (!GetParam()) {
    EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
  }
}

TEST_F(OlderFileTest, ALaterCheckpointShowsThatItsLastBatchWasReplaced) {
  keeps_checkpoint_ = true;
  Restore(/*with_bind_file=*/true, [] {});
  pair_.Connect(false);
  pair_.Lead(kFirst);
  ASSERT_TRUE(pair_.core(kFirst).log()->holes().empty());
  EXPECT_NE(Read(10), absl::OkStatus());
  pair_.Connect(true);
  pair_.Run(50);
  EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
}

TEST_F(OlderFileTest, ItFillsNoHoleOfALeaderWhileAnotherReplicaMightAnswer) {
  Restore(/*with_bind_file=*/true, [this] {
    pair_.disk(kSecond).Remove("t-0/checkpoint").IgnoreError();
    Zero(kSecond, 10, 12);
    ASSERT_TRUE(pair_.disk(kSecond).Remove(bind_).ok());
  });
  pair_.absent = {BrokerId(3)};
  pair_.Lead(kSecond);
  pair_.Run(20);
  EXPECT_FALSE(Has(kSecond, "lost"));
}

TEST_F(OlderFileTest, ItRepairsNoBatchWhoseEpochTheLeaderKnows) {
  Restore(/*with_bind_file=*/true, [] {});
  pair_.Connect(false);
  pair_.Lead(kSecond);
  Rot(kSecond, 10);
  pair_.Connect(true);
  pair_.Run(50);
  EXPECT_FALSE(Has(kSecond, "lost"));
}

INSTANTIATE_TEST_SUITE_P(WithItsBindFile, OlderFileTest, ::testing::Bool());

TEST_F(IntactCopyTest, AProducerRetriesIfASyncFindsTheFileGone) {
  pair_.leaders_sync = absl::NotFoundError("it doesn't exist");
  EXPECT_EQ(ReasonOf(Produce()), Reason::kOutcomeUnknown);
}

}  // namespace
}  // namespace catamaran::broker
