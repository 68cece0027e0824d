#include "broker/tier/read/download_pace.h"

#include "gtest/gtest.h"

namespace catamaran::broker::tier {
namespace {

using namespace std::chrono_literals;

// How many downloads of 1 MB begin in a second, if each begins at its turn.
int DownloadsInASecond(DownloadPace& pace, MonotonicTime start, int64_t percent) {
  int count = 0;
  for (MonotonicTime now = start; now < start + 1s && count < 1000; ++count) {
    pace.OnStarted(now, percent, 1'000'000);
    now = std::max(now, pace.NextTurn(percent));
  }
  return count;
}

TEST(DownloadPace, TheRateGrowsWithProcessorsPercentAndWritesButNotWithRest) {
  const MonotonicTime start = MonotonicTime() + 1h;
  DownloadPace two(2);
  DownloadPace sixteen(16);
  EXPECT_NEAR(DownloadsInASecond(two, start, 20), 20, 1);
  EXPECT_NEAR(DownloadsInASecond(sixteen, start, 20), 160, 1);
  EXPECT_NEAR(DownloadsInASecond(two, start + 1min, 50), 50, 1);
  EXPECT_EQ(DownloadsInASecond(two, start + 2min, 100), 1000);
  two.MeasureWrites(start + 3min, 0);
  two.MeasureWrites(start + 3min + 1s, 100'000'000);
  EXPECT_NEAR(DownloadsInASecond(two, start + 3min + 1s, 20), 220, 1);
}

TEST(DownloadPace, ALargeDownloadLeavesNoLongDebt) {
  const MonotonicTime now = MonotonicTime() + 1h;
  DownloadPace pace(1);
  pace.OnStarted(now, 1, 200 << 20);
  EXPECT_EQ(pace.NextTurn(1), now + kDownloadPauseMax);
}

}  // namespace
}  // namespace catamaran::broker::tier
