#include "client/cli/record/job_stamps.h"

#include <gmock/gmock.h>

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using ::testing::HasSubstr;

constexpr TimestampMs kStampedAt{1'700'000'000'000};  // 2023-11-14T22:13:20Z
constexpr int64_t kStampedDayMs = 86'400'000;

// "": the flag isn't given.
std::string FaultOfStamps(std::string_view delivery, std::string_view expiry,
                          const JobContext& context = {kStampedAt, kStampedAt}) {
  JobStamps stamps;
  if (!delivery.empty()) stamps.delivery = ParseJobMoment(delivery).value();
  if (!expiry.empty()) stamps.expiry = ParseJobMoment(expiry).value();
  return stamps.FaultIn(context);
}

TEST(JobStamps, RelativeTimesCountFromEachRecord) {
  JobStamps stamps;
  stamps.delivery = ParseJobMoment("+1m30s").value();
  stamps.expiry = ParseJobMoment("2023-11-15T00:13:20+01:00").value();
  for (const int64_t later_ms : {0, 5'000}) {
    std::vector<RecordHeader> headers = {{kDeliverAtHeader, "old"}, {"type", "mail"}};
    stamps.Stamp(kStampedAt + later_ms, &headers);
    const std::string due = Cat(1'700'000'090'000 + later_ms);
    EXPECT_THAT(headers, testing::ElementsAre(RecordHeader{"type", "mail"},
                                              RecordHeader{kDeliverAtHeader, due},
                                              RecordHeader{kExpireAtHeader, "1700003600000"}));
  }
}

TEST(JobStamps, AnUnreadableTimeNamesTheForms) {
  for (const char* word : {"", "+", "+90", "+-1s", "+3M", "-1h", "3d", "+99999999999999999999d"}) {
    EXPECT_THAT(std::string(ParseJobMoment(word).status().message()), HasSubstr("such as +90s"))
        << word;
  }
}

TEST(JobStamps, EachLimitIsExact) {
  EXPECT_EQ(FaultOfStamps("+366d", "+732d"), "");
  EXPECT_THAT(FaultOfStamps("+366d1ms", ""), HasSubstr("more than 366 days"));
  EXPECT_THAT(FaultOfStamps("+1d", "+367d1ms"), HasSubstr("--expire-at \"+367d1ms\" is more than"));
  EXPECT_EQ(FaultOfStamps("+1s", "+1001ms"), "");
  EXPECT_THAT(FaultOfStamps("+1s", "+1s"), HasSubstr("isn't before the record's expiry"));
  EXPECT_THAT(FaultOfStamps("", "+0s"), HasSubstr("has passed"));
  EXPECT_EQ(FaultOfStamps("2020-01-01T00:00:00Z", ""), "");

  const JobContext week = {kStampedAt, kStampedAt, 7 * kStampedDayMs};
  EXPECT_EQ(FaultOfStamps("+7d", "+30d", week), "");
  EXPECT_THAT(FaultOfStamps("+7d1ms", "", week), HasSubstr("retention.ms=604800000 (7d)."));
  EXPECT_THAT(
      FaultOfStamps("+2d", "", {kStampedAt, kStampedAt - 6 * kStampedDayMs, week.retention_ms}),
      HasSubstr("counts from the record's timestamp 2023-11-08T"));
}

TEST(JobStamps, HeadersAreJudgedAsByAQueue) {
  const auto fault = [](const std::vector<RecordHeader>& headers) {
    return FaultOfJobHeaders(headers, {kStampedAt, kStampedAt, kStampedDayMs});
  };
  EXPECT_EQ(fault({{kDeliverAtHeader, "1600000000000"}, {kExpireAtHeader, "1600000000001"}}), "");
  EXPECT_EQ(fault({{kDeliverAtHeader, "soon"}, {kDeliverAtHeader, "1700000001000"}}), "");
  EXPECT_THAT(fault({{kDeliverAtHeader, "1700000001000"}, {kDeliverAtHeader, std::nullopt}}),
              HasSubstr("isn't a valid time"));
  EXPECT_THAT(fault({{kExpireAtHeader, "\x1b"}}), HasSubstr("catamaran.expire-at=\"\\x1b\""));
  EXPECT_THAT(fault({{kDeliverAtHeader, "1710000000000"}}), HasSubstr("retention"));
}

}  // namespace
}  // namespace catamaran::cli
