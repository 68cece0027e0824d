// Rule D1 of broker/disks/README.md, by hand.
#include "broker/disks/sync_pace.h"

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using metadata::DiskPace;
using std::chrono::milliseconds;
using std::chrono::seconds;

class SyncPaceTest : public ::testing::Test {
 protected:
  // Syncs one after the other, each as long as `each`, with pauses. Returns when the pace was first
  // `wanted`, since the call; `total` if never.
  Duration SyncFor(Duration total, Duration each, Duration pause,
                   DiskPace wanted = DiskPace::kSlow) {
    const MonotonicTime begun = now_;
    Duration seen = total;
    while (now_ < begun + total) {
      const uint64_t sync = pace_.Begin(now_);
      for (Duration left = each; left > Duration(0); left -= milliseconds(10)) {
        now_ = now_ + std::min<Duration>(left, milliseconds(10));
        if (pace_.Look(now_).pace == wanted) seen = std::min(seen, now_ - begun);
      }
      pace_.End(sync, now_);
      now_ = now_ + pause;
    }
    return seen;
  }
  DiskPace Pace() { return pace_.Look(now_).pace; }

  SyncPace pace_{SyncPaceLimits()};
  MonotonicTime now_{seconds(1'000)};
};

TEST_F(SyncPaceTest, ADiskIsQuickUntilItsSyncsAreLong) {
  EXPECT_EQ(Pace(), DiskPace::kQuick);
  SyncFor(seconds(60), milliseconds(20), Duration(0));
  EXPECT_EQ(Pace(), DiskPace::kQuick);
  EXPECT_EQ(pace_.LatencyAt(now_) / milliseconds(1), 19);
  EXPECT_FALSE(pace_.IsSuspect(now_));
}

TEST_F(SyncPaceTest, SlowSyncsShowWithinFourSecondsAndALittle) {
  for (const Duration each : {milliseconds(600), milliseconds(1'000), milliseconds(30'000)}) {
    SyncFor(seconds(40), milliseconds(5), milliseconds(5));
    ASSERT_EQ(Pace(), DiskPace::kQuick);
    const Duration seen = SyncFor(seconds(10), each, milliseconds(20));
    EXPECT_GE(seen, seconds(4));
    EXPECT_LE(seen, milliseconds(4'600));
  }
}

TEST_F(SyncPaceTest, ProbesAloneAreEnough) {
  EXPECT_LE(SyncFor(seconds(10), milliseconds(600), milliseconds(450)), milliseconds(7'500));
}

TEST_F(SyncPaceTest, AStallIsNotASlowDisk) {
  SyncFor(seconds(3), seconds(3), Duration(0));
  EXPECT_TRUE(pace_.IsSuspect(now_));
  EXPECT_EQ(SyncFor(seconds(60), milliseconds(5), milliseconds(50)), seconds(60));
}

TEST_F(SyncPaceTest, SeveralSyncsAtOnceCountOnce) {
  const uint64_t sync = pace_.Begin(now_);
  const uint64_t other = pace_.Begin(now_ + milliseconds(100));
  now_ = now_ + seconds(3);
  pace_.End(other, now_);
  pace_.End(sync, now_);
  EXPECT_NE(Pace(), DiskPace::kSlow);
}

TEST_F(SyncPaceTest, BusyIsNeitherQuickNorSlow) {
  EXPECT_LE(SyncFor(seconds(10), milliseconds(400), milliseconds(10), DiskPace::kBusy),
            milliseconds(1'300));
  EXPECT_EQ(Pace(), DiskPace::kBusy);
  SyncFor(seconds(10), milliseconds(10), milliseconds(10));
  EXPECT_EQ(Pace(), DiskPace::kQuick);
}

// A slow sync every few seconds is enough to stay slow: nothing flaps.
TEST_F(SyncPaceTest, ASlowDiskIsQuickAgainWhenItHasHardlyBeenSlowForTwentySeconds) {
  SyncFor(seconds(6), seconds(1), Duration(0));
  ASSERT_EQ(Pace(), DiskPace::kSlow);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(SyncFor(seconds(7), milliseconds(5), milliseconds(200), DiskPace::kQuick),
              seconds(7));
    SyncFor(milliseconds(1), seconds(1), Duration(0));
  }
  EXPECT_GE(pace_.Look(now_).slow_for, seconds(80));
  const Duration quick = SyncFor(seconds(30), milliseconds(5), milliseconds(200), DiskPace::kQuick);
  EXPECT_GE(quick, seconds(10));
  EXPECT_LE(quick, seconds(20));
  EXPECT_EQ(pace_.Look(now_).slow_for, Duration(0));
}

TEST_F(SyncPaceTest, ASyncThatIsUnderWayCounts) {
  pace_.Begin(now_);
  now_ = now_ + seconds(3);
  EXPECT_EQ(pace_.LatencyAt(now_), seconds(3));
  EXPECT_NE(Pace(), DiskPace::kSlow);
  now_ = now_ + seconds(1);
  EXPECT_EQ(Pace(), DiskPace::kSlow);
  now_ = now_ + seconds(60);
  EXPECT_EQ(pace_.Look(now_).slow_for, seconds(60));
}

TEST_F(SyncPaceTest, SteadySyncsOfFourTenthsOfASecondDragUntilTheyWereQuickForLong) {
  SyncFor(seconds(12), milliseconds(400), Duration(0));
  EXPECT_FALSE(pace_.Look(now_).drags);
  SyncFor(seconds(2), milliseconds(400), Duration(0));
  EXPECT_TRUE(pace_.Look(now_).drags);
  SyncFor(seconds(19), milliseconds(10), milliseconds(250));
  EXPECT_TRUE(pace_.IsSuspect(now_));
  EXPECT_EQ(pace_.Look(now_).usual_sync, milliseconds(400));
  SyncFor(seconds(4), milliseconds(10), milliseconds(250));
  EXPECT_FALSE(pace_.Look(now_).drags || pace_.IsSuspect(now_));
  EXPECT_EQ(pace_.Look(now_).usual_sync, milliseconds(10));
}

}  // namespace
}  // namespace catamaran::broker
