// Rules C1 to C6 of broker/clocks/README.md, one by one.
#include "broker/clocks/clock_judge.h"

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr int64_t kMinute = 60'000;
constexpr int64_t kDay = 24 * 60 * kMinute;
constexpr TimestampMs kStart{1'800'000'000'000};

class ClockJudgeTest : public testing::Test {
 protected:
  void Begin(std::optional<TimestampMs> believed) {
    judge_.emplace(ClockLimits(), now_, wall_, believed);
  }
  // Asks the others every half minute until then.
  void Pass(Duration duration, const std::vector<int64_t>& ahead_ms = {}, size_t others = 0) {
    for (const MonotonicTime end = now_ + duration; now_ < end;) {
      now_ = now_ + seconds(30);
      wall_ = wall_ + 30'000;
      judge_->Look(now_, wall_);
      judge_->OnRound(ahead_ms, others, now_);
    }
  }
  ClockState state() const { return judge_->VerdictAt(now_).state; }

  MonotonicTime now_{hours(5)};
  TimestampMs wall_ = kStart;
  std::optional<ClockJudge> judge_;
};

TEST_F(ClockJudgeTest, AStartTakesTenMinutes) {
  Begin(kStart + -kDay / 2);
  Pass(minutes(9));
  EXPECT_EQ(state(), ClockState::kSettling);
  EXPECT_EQ(judge_->VerdictAt(now_).settles_in, minutes(1));
  Pass(minutes(1));
  EXPECT_EQ(state(), ClockState::kConfirmed);
}

TEST_F(ClockJudgeTest, QueuesWaitForAComparisonButNotForTheClockToSettle) {
  const auto is_trusted = [this] { return judge_->VerdictAt(now_).is_trusted(); };
  Begin(kStart);
  EXPECT_FALSE(is_trusted());
  Pass(seconds(30), {}, 2);
  EXPECT_FALSE(is_trusted()) << "it has started before the others";
  Pass(seconds(30), {0}, 2);
  EXPECT_TRUE(is_trusted());
  wall_ = wall_ + 6 * kMinute;
  judge_->Look(now_, wall_);
  EXPECT_FALSE(is_trusted());
  Pass(minutes(20), {6 * kMinute, 6 * kMinute}, 2);
  EXPECT_FALSE(is_trusted());
  judge_->OnOperatorsWord();
  EXPECT_TRUE(is_trusted());
}

TEST_F(ClockJudgeTest, AStartThatIsADayLaterOrKnowsNothingTakesAnHour) {
  for (std::optional<TimestampMs> believed :
       {std::optional(kStart + -2 * kDay), std::optional<TimestampMs>()}) {
    Begin(believed);
    Pass(minutes(59));
    EXPECT_EQ(state(), ClockState::kSettling);
    Pass(minutes(1));
    EXPECT_EQ(state(), ClockState::kConfirmed);
  }
}

TEST_F(ClockJudgeTest, AClockThatWasSetBeginsAgain) {
  Begin(kStart);
  Pass(minutes(10));
  ASSERT_EQ(state(), ClockState::kConfirmed);
  wall_ = wall_ + 4 * kMinute;
  EXPECT_FALSE(judge_->Look(now_, wall_));
  EXPECT_EQ(state(), ClockState::kConfirmed);
  wall_ = wall_ + 6 * kMinute;
  EXPECT_TRUE(judge_->Look(now_, wall_));
  EXPECT_EQ(state(), ClockState::kSettling);
  Pass(minutes(10));
  EXPECT_EQ(state(), ClockState::kConfirmed);
  wall_ = wall_ + 30 * kDay;
  EXPECT_TRUE(judge_->Look(now_, wall_));
  Pass(minutes(59));
  EXPECT_EQ(state(), ClockState::kSettling);
  Pass(minutes(1));
  EXPECT_EQ(state(), ClockState::kConfirmed);
}

TEST_F(ClockJudgeTest, MoreThanHalfMustAgreeItselfIncluded) {
  const struct {
    std::vector<int64_t> ahead_ms;
    ClockState state;
    int32_t agreeing;
  } cases[] = {
      {{kDay}, ClockState::kContradicted, 1},
      {{5 * kMinute}, ClockState::kConfirmed, 2},
      {{-5 * kMinute}, ClockState::kConfirmed, 2},
      {{5 * kMinute + 1}, ClockState::kContradicted, 1},
      {{0, kDay}, ClockState::kConfirmed, 2},
      {{-kDay, kDay}, ClockState::kContradicted, 1},
      {{0, kDay, kDay}, ClockState::kContradicted, 2},
      {{0, 0, kDay, kDay}, ClockState::kConfirmed, 3},
  };
  for (const auto& it : cases) {
    wall_ = kStart;
    Begin(kStart);
    Pass(minutes(10), it.ahead_ms, it.ahead_ms.size());
    EXPECT_EQ(state(), it.state);
    EXPECT_EQ(judge_->VerdictAt(now_).agreeing, it.agreeing);
  }
}

TEST_F(ClockJudgeTest, AContradictionShowsAtOnceAndSaysByHowMuch) {
  Begin(kStart);
  Pass(seconds(30), {30 * kDay + 7, 30 * kDay, 30 * kDay - 9}, 3);
  EXPECT_EQ(state(), ClockState::kContradicted);
  EXPECT_EQ(judge_->VerdictAt(now_).ahead_ms, 30 * kDay);
}

TEST_F(ClockJudgeTest, WhoIsCutOffKeepsAContradictionAndNothingElse) {
  Begin(kStart);
  Pass(minutes(10), {kDay, kDay}, 2);
  Pass(hours(3), {}, 2);
  EXPECT_EQ(state(), ClockState::kContradicted);
  Pass(minutes(1), {0}, 2);
  EXPECT_EQ(state(), ClockState::kConfirmed);
  Pass(hours(3), {}, 2);
  EXPECT_EQ(state(), ClockState::kConfirmed);
  // The others have left the cluster for good.
  Pass(minutes(1), {kDay, kDay}, 2);
  Pass(minutes(1), {}, 0);
  EXPECT_EQ(state(), ClockState::kConfirmed);
}

TEST_F(ClockJudgeTest, AVerdictGrowsOld) {
  Begin(kStart);
  Pass(minutes(10));
  now_ = now_ + hours(8);  // suspended: both clocks went on
  wall_ = wall_ + 8 * 60 * kMinute;
  EXPECT_FALSE(judge_->Look(now_, wall_));
  EXPECT_EQ(state(), ClockState::kSettling);
  Pass(seconds(30));
  EXPECT_EQ(state(), ClockState::kConfirmed);
}

TEST_F(ClockJudgeTest, AnOperatorsWordHoldsUntilTheClockIsSet) {
  Begin(std::nullopt);
  Pass(seconds(30), {kDay}, 1);
  judge_->OnOperatorsWord();
  EXPECT_TRUE(judge_->VerdictAt(now_).may_age());
  Pass(hours(24), {kDay}, 1);
  EXPECT_EQ(state(), ClockState::kConfirmedByOperator);
  wall_ = wall_ + kDay;
  judge_->Look(now_, wall_);
  EXPECT_FALSE(judge_->VerdictAt(now_).may_age());
}

}  // namespace
}  // namespace catamaran::broker
