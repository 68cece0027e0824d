// Holds docs/formats.md, "Queues", to what the code does.
#include "broker/queue/keeper/records.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/random.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/queue/page_codec.h"
#include "tests/docs/format_example.h"

namespace catamaran::broker {
namespace {

class QueueRecordsTest : public testing::Test {
 protected:
  const TopicPartitionId partition_{TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(3)};
};

TEST_F(QueueRecordsTest, KeysAreAsThePageShows) {
  const auto expect = [](const char* name, const std::string& bytes, const QueueRecordKey& key) {
    EXPECT_EQ(bytes, FormatExample(name));
    EXPECT_TRUE(ParseQueueKey(bytes).value() == key) << name;
    EXPECT_EQ(ReasonOf(ParseQueueKey(bytes + "x").status()), Reason::kCorruptLog);
    EXPECT_EQ(ReasonOf(ParseQueueKey(bytes.substr(0, 4)).status()), Reason::kCorruptLog);
  };
  using enum QueueRecordType;
  expect("queue-key", KeyOfQueue("hot"), {kQueue, "hot"});
  expect("queue-member-key", KeyOfQueueMember("hot", "m1"), {kMember, "hot", "m1"});
  expect("queue-head-key", KeyOfQueueHead("hot", partition_), {kHead, "hot", "", partition_});
  expect("queue-page-key", KeyOfQueuePage("hot", partition_, 1), {kPage, "hot", "", partition_, 1});
}

TEST_F(QueueRecordsTest, ValuesAreAsThePageShows) {
  const QueueValue queue{MemberEpoch(5), {{partition_.topic, 4}}};
  EXPECT_EQ(EncodeQueue(queue), FormatExample("queue-value"));
  EXPECT_TRUE(ParseQueue(FormatExample("queue-value")).value() == queue);

  const QueueMemberValue member{
      MemberEpoch(5), MemberEpoch(2), {"cars"}, "r", "c", "h", {{partition_.topic, 20, 32, 40}}};
  EXPECT_EQ(EncodeQueueMember(member), FormatExample("queue-member-value"));
  EXPECT_TRUE(ParseQueueMember(FormatExample("queue-member-value")).value() == member);

  const QueueHead head{7, LeaderEpoch(2), 0xabcd, 9, Offset(2'000), LeaderEpoch(1), 6};
  EXPECT_EQ(EncodeQueueHead(head), FormatExample("queue-head-value"));
  EXPECT_TRUE(ParseQueueHead(FormatExample("queue-head-value")).value() == head);

  const QueuePage page{
      1,
      {{Offset(1'030), Offset(1'040), Fate::kWaiting, 1, TimestampMs(1'700'000'000'000), 1'000},
       {Offset(1'050), Offset(1'051), Fate::kDying, 5, TimestampMs(0), 0, "no"}}};
  EXPECT_EQ(EncodeQueuePage(7, page), FormatExample("queue-page-value"));
  EXPECT_TRUE(ParseQueuePage(1, FormatExample("queue-page-value")).value() ==
              (QueuePageValue{7, page}));
}

StoredRun ScheduledRun(int64_t offset, int64_t time_ms, int32_t attempts = 0) {
  return {.first = Offset(offset),
          .end = Offset(offset + 1),
          .attempts = attempts,
          .scheduled = TimestampMs(time_ms)};
}

TEST_F(QueueRecordsTest, AScheduleIsAsThePageShows) {
  constexpr int64_t kTime = 1'700'000'000'000;
  const QueuePage page{1,
                       {ScheduledRun(1'025, kTime), ScheduledRun(1'026, kTime - 1'000),
                        ScheduledRun(1'028, kTime - 5'000, 1), ScheduledRun(1'033, kTime + 500)},
                       60'000};
  EXPECT_EQ(EncodeQueuePage(7, page), FormatExample("queue-schedule-value"));
  EXPECT_TRUE(ParseQueuePage(1, FormatExample("queue-schedule-value")).value() ==
              (QueuePageValue{7, page}));

  const QueueHead head{.state_epoch = 7,
                       .finished_jobs = {Offset(9), TimestampMs(kTime)},
                       .dropped_jobs = {2, 3, TimestampMs(kTime), TimeFault::kNoZone}};
  EXPECT_TRUE(ParseQueueHead(EncodeQueueHead(head)).value() == head);
}

TEST_F(QueueRecordsTest, AScheduledRecordTakesAtMostSixBytes) {
  Random random(1);
  for (const auto& [span_ms, bytes] : {std::pair(kJobWaitMsMax, 6), {3'600'000, 4}, {0, 2}}) {
    QueuePage page;
    for (int64_t offset = 0; offset < kQueuePageOffsets; ++offset) {
      page.runs.push_back(ScheduledRun(offset, 1'800'000'000'000 + random.Between(0, span_ms)));
    }
    const std::string value = EncodeQueuePage(7, page);
    EXPECT_LE(value.size(), bytes * kQueuePageOffsets);
    if (span_ms == 0)
      page.runs = {{.end = Offset(kQueuePageOffsets), .scheduled = page.runs[0].scheduled}};
    EXPECT_TRUE(ParseQueuePage(0, value).value().page == page);
  }
}

TEST_F(QueueRecordsTest, AScheduleThatNoBrokerWritesIsRefused) {
  const auto parses = [](const std::string& offsets, const std::vector<int64_t>& steps,
                         bool has_run = false) {
    internal::v1::QueuePageRecord record;
    record.mutable_schedule()->set_offsets(offsets);
    for (const int64_t step : steps) record.mutable_schedule()->add_time_steps_ms(step);
    if (has_run) record.add_runs();  // offset 0
    return ParsePage(0, record).has_value();
  };
  EXPECT_TRUE(parses("\x06", {5, -4}, /*has_run=*/true));
  EXPECT_FALSE(parses("\x03", {5, -4}, /*has_run=*/true));
  EXPECT_FALSE(parses("\x03", {5}));
  EXPECT_FALSE(parses("\x01", {5, 1}));
  EXPECT_FALSE(parses("\x01", {0}));
  EXPECT_FALSE(parses("\x03", {5, -5}));
  EXPECT_FALSE(parses("\x03", {5, INT64_MAX}));
  EXPECT_FALSE(parses("\x03", {5, INT64_MIN}));
  EXPECT_FALSE(parses(std::string(128, '\0') + "\x01", {5}));
}

TEST_F(QueueRecordsTest, DamageStopsALoad) {
  const std::pair<std::string, std::string> damaged[] = {
      {KeyOfQueue("q"), "\xff"},
      {KeyOfQueueMember("q", "m"), EncodeQueueMember({.topics = {"b", "a"}})},
      {KeyOfQueueMember("q", "m"), EncodeQueueMember({.shares = {{partition_.topic, 0, 1, 0}}})},
      {KeyOfQueueHead("q", partition_), EncodeQueueHead({})},
      {KeyOfQueuePage("q", partition_, 0), ""},
      {KeyOfQueuePage("q", partition_, -1), FormatExample("queue-page-value")}};
  for (const auto& [key, value] : damaged) {
    EXPECT_EQ(ReasonOf(GroupCoordinator().Replay(key, value)), Reason::kCorruptLog);
  }
}

}  // namespace
}  // namespace catamaran::broker
