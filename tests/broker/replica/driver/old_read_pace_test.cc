#include "broker/replica/driver/old_read_pace.h"

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;

class OldReadPaceTest : public testing::Test {
 protected:
  static constexpr int64_t kRead = 2'000'000;

  OldReadPaceTest() {
    pace_.OnWrite(now_, 1);
    pace_.OnSuffering(now_);
  }
  // It takes 10 ms, with its sending. Returns how long the next one waits.
  int64_t Read() {
    pace_.OnReadBegun();
    pace_.OnRead(now_, milliseconds(9), kRead);
    return WaitMs();
  }
  int64_t WaitMs() const { return (pace_.NextTurn(now_) - now_) / milliseconds(1); }

  MonotonicTime now_{std::chrono::hours(1)};
  OldReadPace pace_{{.percent = 20}};
};

TEST_F(OldReadPaceTest, ReadsTakeTheirPartOfTheTime) {
  for (const int64_t wait_ms : {41, 91, 141}) EXPECT_EQ(Read(), wait_ms);
  pace_.SetPercent(50);
  for (const int64_t wait_ms : {161, 181}) EXPECT_EQ(Read(), wait_ms);
  pace_.SetPercent(100);
  EXPECT_EQ(WaitMs(), 0);
}

TEST_F(OldReadPaceTest, ManyReadsWaitNoLongerThanTheBoundAndLeaveNoDebt) {
  for (int i = 0; i < 1'000; ++i) EXPECT_LE(milliseconds(Read()), kOldReadWaitMax);
  now_ = now_ + kOldReadWaitMax;
  EXPECT_EQ(WaitMs(), 0);
}

TEST_F(OldReadPaceTest, NothingWaitsWithoutWrites) {
  now_ = now_ + kOldReadsYieldFor;
  for (int i = 0; i < 10; ++i) EXPECT_EQ(Read(), 0);
  pace_.OnWrite(now_, 1);
  EXPECT_EQ(WaitMs(), 0);
}

TEST_F(OldReadPaceTest, AReaderCanBeTwiceAsFastAsTheWriters) {
  for (int i = 0; i < 100; ++i) {
    pace_.OnWrite(now_, kRead);
    EXPECT_EQ(Read() + Read(), 0);
  }
  EXPECT_GT(Read(), 0);
}

TEST_F(OldReadPaceTest, EarlierWritesAllowOnlyAShortBurst) {
  for (int i = 0; i < 1'000; ++i) pace_.OnWrite(now_, kRead / 2);
  int at_once = 0;
  while (Read() == 0) ++at_once;
  EXPECT_EQ(at_once, kOldReadCreditMax / kRead + 1);
}

TEST_F(OldReadPaceTest, NothingWaitsForWritesThatDoNotSuffer) {
  now_ = now_ + kSufferingLasts;
  pace_.OnWrite(now_, 1);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(Read(), 0);
  pace_.OnSuffering(now_);
  EXPECT_GT(Read(), 0);
}

TEST(WriteStrainTest, OnlyWorkThatIsSlowerBesideReadsSuffers) {
  WriteStrain strain;
  EXPECT_TRUE(strain.Add(milliseconds(4), false)) << "the usual time isn't known yet";
  for (int i = 0; i < 100; ++i) strain.Add(milliseconds(4), false);
  for (int i = 0; i < 100; ++i) EXPECT_FALSE(strain.Add(milliseconds(3 + i % 3), true));
  EXPECT_TRUE(strain.Add(milliseconds(12), true));
  // The disk gets slower for another reason.
  for (int i = 0; i < 200; ++i) EXPECT_FALSE(strain.Add(milliseconds(12), false));
  for (int i = 0; i < 100; ++i) EXPECT_FALSE(strain.Add(milliseconds(12), true));
}

}  // namespace
}  // namespace catamaran::broker
