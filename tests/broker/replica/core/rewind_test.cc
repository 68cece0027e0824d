// A rewind voids the marks of what was committed. Then only its cut shows that a log is too short.
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class ShortLogRewindTest : public IntactCopyTest {
 protected:
  // The first has lost the offsets 6 to 9.
  ShortLogRewindTest() {
    config_.follows_mirror = true;
    pair_.RestartBoth(config_, [this] { Shorten(kFirst, 6); });
  }
  // As the controller begins it. The first leads, and the second is in sync if `both` are.
  void RewindTo(Offset cut, bool both) {
    pair_.feed =
        metadata::FeedState{.join = {metadata::Joining::kCutting, {pair_.PassUncleanEpoch(), cut}}};
    pair_.Lead(kFirst, both);
  }
};

TEST_F(ShortLogRewindTest, ALeaderThatEndsBeforeTheCutStepsDown) {
  RewindTo(Offset(8), /*both=*/true);
  EXPECT_TRUE(ReportOf(kFirst).steps_down);
  pair_.Lead(kSecond);
  for (BrokerId id : {kFirst, kSecond})
    EXPECT_EQ(pair_.ValuesOf(id).size(), 8u) << "records below the cut are lost";
}

TEST_F(ShortLogRewindTest, ALeaderThatEndsAtTheCutStays) {
  RewindTo(Offset(6), /*both=*/true);
  EXPECT_FALSE(ReportOf(kFirst).steps_down);
  EXPECT_EQ(pair_.core(kSecond).log()->end(), Offset(6));
}

TEST_F(ShortLogRewindTest, ALeaderStaysIfNoOtherIsInSync) {
  RewindTo(Offset(8), /*both=*/false);
  EXPECT_FALSE(ReportOf(kFirst).steps_down);
  EXPECT_EQ(Read(5), absl::OkStatus());
}

}  // namespace
}  // namespace catamaran::broker
