#include "client/cli/table/lease.h"

#include <gtest/gtest.h>

#include "base/random.h"

namespace catamaran::cli {
namespace {

class LeaseTest : public testing::Test {
 protected:
  using enum Lease::Step;

  static MonotonicTime At(int64_t ms) { return {std::chrono::milliseconds(ms)}; }

  Lease lease_{std::chrono::seconds(30), At(0)};
};

TEST_F(LeaseTest, ItIsRenewedAfterAThirdAndOnceAtATime) {
  EXPECT_EQ(lease_.TakeStep(At(9'999)), kWait);
  EXPECT_EQ(lease_.wake_at(), At(10'000));
  EXPECT_EQ(lease_.TakeStep(At(10'000)), kRenew);
  EXPECT_EQ(lease_.TakeStep(At(20'000)), kWait);
}

TEST_F(LeaseTest, ACallThatHangsDelaysNoSignal) {
  EXPECT_EQ(lease_.TakeStep(At(10'000)), kRenew);
  EXPECT_EQ(lease_.wake_at(), At(24'000));
  EXPECT_EQ(lease_.TakeStep(At(24'000)), kTerminate);
  EXPECT_TRUE(lease_.is_lost());
  EXPECT_EQ(lease_.TakeStep(At(24'000)), kWait);
  EXPECT_EQ(lease_.wake_at(), At(27'000));
  EXPECT_EQ(lease_.TakeStep(At(27'000)), kKill);
  EXPECT_EQ(lease_.TakeStep(At(27'000)), kWait);
  EXPECT_EQ(lease_.wake_at(), kNever);
}

TEST_F(LeaseTest, ARenewalCountsFromItsFirstSending) {
  EXPECT_EQ(lease_.TakeStep(At(10'000)), kRenew);
  lease_.OnFailed(At(15'000));
  EXPECT_EQ(lease_.TakeStep(At(15'000)), kWait);
  EXPECT_EQ(lease_.TakeStep(At(15'100)), kRepeat);
  lease_.OnRenewed(At(23'000));
  EXPECT_EQ(lease_.ends_at(), At(40'000));
  EXPECT_EQ(lease_.kill_at(), At(37'000));
  EXPECT_EQ(lease_.TakeStep(At(23'000)), kRenew);
}

TEST_F(LeaseTest, ALateAnswerTakesNoSignalBack) {
  EXPECT_EQ(lease_.TakeStep(At(10'000)), kRenew);
  EXPECT_EQ(lease_.TakeStep(At(24'000)), kTerminate);
  lease_.OnRenewed(At(24'001));
  EXPECT_EQ(lease_.TakeStep(At(27'000)), kKill);
}

TEST_F(LeaseTest, AfterAPauseTheCommandIsKilledAtOnce) {
  EXPECT_EQ(lease_.TakeStep(At(10'000)), kRenew);
  lease_.OnRenewed(At(28'000));
  EXPECT_EQ(lease_.TakeStep(At(28'000)), kKill);
}

TEST_F(LeaseTest, ARefusalEndsItAtOnce) {
  EXPECT_EQ(lease_.TakeStep(At(10'000)), kRenew);
  lease_.OnRefused(At(10'005));
  EXPECT_EQ(lease_.TakeStep(At(10'005)), kTerminate);
  EXPECT_EQ(lease_.kill_at(), At(13'005));
}

// etcd's issue 11456.
TEST_F(LeaseTest, ALateGrantStartsNoCommand) {
  EXPECT_TRUE(lease_.IsFresh(At(14'999)));
  EXPECT_FALSE(lease_.IsFresh(At(15'000)));
  EXPECT_FALSE(lease_.IsFresh(At(31'000)));
}

TEST_F(LeaseTest, WhateverIsAnsweredTheKillComesBeforeTheKeyCanExpire) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    Lease lease(std::chrono::seconds(30), At(0));
    MonotonicTime now = At(0), first_sent = At(0), expires_at = At(30'000), answer_at = kNever;
    for (Lease::Step step = kWait; step != kKill; step = lease.TakeStep(now)) {
      if (step == kRenew) first_sent = now;
      if (step == kRenew || step == kRepeat)
        answer_at = now + std::chrono::milliseconds(random.Between(0, 12'000));
      if (step != kWait) continue;
      now = std::min(answer_at, lease.wake_at());
      ASSERT_LE(now + std::chrono::seconds(3), expires_at) << seed;
      if (now < answer_at) continue;
      answer_at = kNever;
      if (random.OneIn(3)) {
        lease.OnFailed(now);
      } else {
        expires_at = first_sent + std::chrono::seconds(30);
        lease.OnRenewed(now);
      }
    }
  }
}

}  // namespace
}  // namespace catamaran::cli
