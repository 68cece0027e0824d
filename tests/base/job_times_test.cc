#include "base/job_times.h"

#include <string>

#include "gtest/gtest.h"

namespace catamaran {
namespace {

TEST(JobTimesTest, ReadsMillisecondsAndRfc3339) {
  constexpr int64_t kNine = 1'905'238'800'000;
  const std::pair<std::string_view, int64_t> times[] = {
      {"1905238800000", kNine},
      {" 1905238800000 ", kNine},
      {"2030-05-17T09:00:00Z", kNine},
      {"2030-05-17T11:00:00+02:00", kNine},
      {"2030-05-17 09:00:00.250000+00:00", kNine + 250},  // Python's str()
      {"2030-05-17T09:00Z", kNine},                       // Java's, at a whole minute
      {"2030-05-17T09:00:00.000000001Z", kNine + 1},      // not early by a part of a millisecond
  };
  for (const auto& [text, ms] : times) {
    EXPECT_EQ(ParseJobTime(text).fault, TimeFault::kNone) << text;
    EXPECT_EQ(ParseJobTime(text).time, TimestampMs(ms)) << text;
  }
}

TEST(JobTimesTest, NamesWhatIsWrong) {
  const std::pair<std::string, TimeFault> faults[] = {
      {"1905238800", TimeFault::kTooEarly},
      {"0", TimeFault::kTooEarly},
      {"1999-12-31T23:59:59Z", TimeFault::kTooEarly},
      {"2030-05-17T09:00:00", TimeFault::kNoZone},
      {"2030-05-17", TimeFault::kNoZone},
      {"", TimeFault::kUnreadable},
      {"-1905238800000", TimeFault::kUnreadable},
      {"1905238800.5", TimeFault::kUnreadable},
      {"tomorrow", TimeFault::kUnreadable},
      {"2030-02-30T09:00:00Z", TimeFault::kUnreadable},
      {std::string("\0\0\x01\xbb\x99\x1a\x2e\x80", 8), TimeFault::kUnreadable},
      {std::string(1'000, '1'), TimeFault::kUnreadable}};
  for (const auto& [text, fault] : faults) EXPECT_EQ(ParseJobTime(text).fault, fault) << text;
  EXPECT_EQ(ParseJobTime(std::nullopt).fault, TimeFault::kUnreadable);
}

TEST(JobTimesTest, AJobWaitsWithinAYearAndItsRetention) {
  constexpr TimestampMs kNow{1'800'000'000'000};
  EXPECT_EQ(CheckJobWait(kNow + kJobWaitMsMax, kNow, kNow, -1), TimeFault::kNone);
  EXPECT_EQ(CheckJobWait(kNow + kJobWaitMsMax + 1, kNow, kNow, -1), TimeFault::kTooFar);
  for (const char* huge : {"1905238800000000", "99999999999999999999999"}) {
    EXPECT_EQ(CheckJobWait(ParseJobTime(huge).time, kNow, kNow, -1), TimeFault::kTooFar);
  }
  EXPECT_EQ(CheckJobWait(kNow + 10, kNow, TimestampMs(5), -1), TimeFault::kNone)
      << "a clock of 1970";

  EXPECT_EQ(CheckJobWait(kNow + 10, kNow + -90, kNow, 100), TimeFault::kNone);
  EXPECT_EQ(CheckJobWait(kNow + 10, kNow + -91, kNow, 100), TimeFault::kBeyondRetention);
  EXPECT_EQ(CheckJobWait(kNow, kNow + -500, kNow, 100), TimeFault::kNone) << "it's due";
  EXPECT_EQ(CheckJobWait(kNow + 500, kNoTimestamp, kNow, 100), TimeFault::kNone);
}

}  // namespace
}  // namespace catamaran
