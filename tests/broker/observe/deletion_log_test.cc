#include "broker/observe/deletion_log.h"

#include <algorithm>
#include <string>

#include "broker/runtime/logging.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using storage::DeletedSegment;
using storage::DeletionReason;

constexpr int64_t kOneDay = 86'400'000;

TEST(DeletionLogTest, SaysWhyWithNumbers) {
  DeletedSegment segment;
  segment.reason = DeletionReason::kAge;
  segment.limit = 7 * kOneDay;
  segment.actual = 8 * kOneDay + kOneDay / 2;
  segment.counted_from = TimestampMs(1'700'000'000'000);
  DeletionReasonText reason = ExplainDeletion(segment, true);
  EXPECT_EQ(reason.key, "retention.ms");
  EXPECT_EQ(reason.text,
            "retention.ms is 7 days, and the newest of them has the timestamp "
            "2023-11-14T22:13:20Z, 8.5 days "
            "ago");
  segment.from_arrival = true;
  segment.limit = 5'000;
  segment.actual = 90'000;
  EXPECT_EQ(ExplainDeletion(segment, true).text,
            "retention.ms is 5 seconds, and the last of them was stored at 2023-11-14T22:13:20Z, "
            "90 seconds ago");
  segment.limit = 1'000;
  EXPECT_TRUE(ExplainDeletion(segment, true).text.starts_with("retention.ms is 1 second, "));

  segment.reason = DeletionReason::kSize;
  segment.limit = 0;
  segment.actual = int64_t{5} << 30;
  reason = ExplainDeletion(segment, true);
  EXPECT_EQ(reason.key, "retention.bytes");
  EXPECT_EQ(reason.text, "retention.bytes is 0 bytes, and the partition has 5 GiB without them");

  segment.reason = DeletionReason::kLogStart;
  EXPECT_EQ(ExplainDeletion(segment, true).key, "delete-records");
  EXPECT_EQ(ExplainDeletion(segment, false).key, "leader");
}

TEST(DeletionLogTest, EachSegmentHasItsLineHoweverManyThereAre) {
  InitLogging(LogLevel::kInfo, LogFormat::kText, 1);
  testing::internal::CaptureStderr();
  constexpr int kSegments = 5 * kLogLinesPerSecondMax;
  for (int i = 0; i < kSegments; ++i) {
    DeletedSegment segment;
    segment.reason = DeletionReason::kSize;
    segment.first = segment.last = Offset(i);
    LogDeletion("orders-0", segment, /*leads=*/false);
  }
  StopLogging();
  const std::string lines = testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::count(lines.begin(), lines.end(), '\n'), kSegments);
  EXPECT_NE(
      lines.find("partition=orders-0 first_offset=999 last_offset=999 reason=retention.bytes"),
      std::string::npos);
}

TEST(DeletionLogTest, PurgesShareOneLine) {
  InitLogging(LogLevel::kInfo, LogFormat::kText, 1);
  testing::internal::CaptureStderr();
  DeletedSegment segment;
  segment.reason = DeletionReason::kLogStart;
  for (int i = 0; i < 30; ++i) LogDeletion("app-repartition-0", segment, /*leads=*/i % 3 == 2);
  StopLogging();
  const std::string lines = testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::count(lines.begin(), lines.end(), '\n'), 1);
  EXPECT_NE(lines.find("reason=delete-records"), std::string::npos);
}

}  // namespace
}  // namespace catamaran::broker
