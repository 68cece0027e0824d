// The daily scrub reaches all records, however often the broker restarts.
#include <gtest/gtest.h>

#include "broker/replica/driver/scrub_rounds.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

// A day has 24 seconds here, and a step of the scrub takes a segment.
class NodeScrubTest : public testing::Test {
 protected:
  static constexpr Duration kDay = std::chrono::seconds(24);
  static constexpr int kSegments = 40;
  static constexpr int64_t kSegmentBytes = 64 << 10;

  void Fill(const ScrubPace& pace) {
    broker_.scrub = pace;
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.Submit(metadata::RaiseFeatureLevelCommand{}).ok());
    for (const char* topic : {"a", "b"}) {
      ASSERT_TRUE(broker_.CreateTopic(topic, 1, {{"segment.bytes", Cat(kSegmentBytes)}}).ok());
      for (int i = 0; i < kSegments / 2; ++i)
        ASSERT_TRUE(broker_.Produce(topic, std::string(kSegmentBytes - 1'000, 'x')).ok());
    }
  }
  // Returns the bytes that were verified on that day.
  int64_t RestartAndRunForADay() {
    broker_.Kill();
    EXPECT_TRUE(broker_.Start().ok());
    broker_.world.RunFor(kDay);
    return broker_.counters().Get(Counter::kScrubbedBytes);
  }
  Duration Age() { return broker_.node().replicas().OldestCheckAge(); }

  SimBroker broker_{1};
};

TEST_F(NodeScrubTest, ARoundOfSeveralDaysEndsDespiteDailyRestarts) {
  Fill({.bytes_per_second = static_cast<int64_t>(kScrubStepBytes) / 2, .round_min = kDay});
  int64_t verified = 0;
  int days = 0;
  for (Duration before{0}; Age() >= before && days < 10; ++days) {
    before = Age();
    const int64_t today = RestartAndRunForADay();
    EXPECT_LT(today, kSegments * kSegmentBytes / 2) << "a day isn't enough";
    verified += today;
    EXPECT_GE(Age(), kDay - std::chrono::seconds(2));
  }
  EXPECT_LT(days, 10) << "no round has ended";
  EXPECT_GE(verified, kSegments * (kSegmentBytes - 1'000));
}

TEST_F(NodeScrubTest, ARoundEndsBesideWritersThatAreQuickerThanIt) {
  Fill({.bytes_per_second = 2 * static_cast<int64_t>(kScrubStepBytes), .round_min = kDay});
  Duration before{0};
  for (int i = 0; i < 500 && Age() >= before; ++i) {
    before = Age();
    ASSERT_TRUE(broker_.Produce("a", std::string(kSegmentBytes - 1'000, 'x')).ok());
    broker_.world.RunFor(std::chrono::milliseconds(250));
  }
  EXPECT_LT(Age(), before) << "no round has ended";
}

TEST_F(NodeScrubTest, ARestartDoesNotBringTheNextRoundForward) {
  Fill({.bytes_per_second = 1 << 30, .round_min = 10 * kDay});
  EXPECT_GE(RestartAndRunForADay(), kSegments * (kSegmentBytes - 1'000));
  EXPECT_EQ(RestartAndRunForADay(), 0);
  EXPECT_TRUE(Age() > kDay && Age() < 2 * kDay);
}

TEST_F(NodeScrubTest, RestartsBeforeTheFirstRoundDoNotPutItOff) {
  Fill({.bytes_per_second = 1 << 30, .round_min = 100 * kDay});
  static_assert(kFirstScrubPart < 100, "it would begin after more than a day");
  EXPECT_GE(RestartAndRunForADay(), kSegments * (kSegmentBytes - 1'000));
}

TEST_F(NodeScrubTest, TheSpeedGrowsWithTheSize) {
  Fill({.bytes_per_second = 1, .round_min = kDay, .grows_with_size = true});
  broker_.world.RunFor(kMaintenanceRound);  // it counts the bytes
  // The pace is for whole steps, and these logs take one for each small segment.
  const int64_t steps_a_day = 2 * kSegments * kSegmentBytes / static_cast<int64_t>(kScrubStepBytes);
  broker_.Kill();
  broker_.scrub.round_min = 10 * kDay;
  ASSERT_TRUE(broker_.Start().ok());
  broker_.world.RunFor(10 * kDay);
  EXPECT_GE(broker_.counters().Get(Counter::kScrubbedBytes), (steps_a_day - 1) * kSegmentBytes);
}

TEST(ScrubPlaceTest, AFileWithAnyWrongBitCountsAsMissing) {
  const ScrubPlace place{TimestampMs(1'000),
                         TimestampMs(2'000),
                         {TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(7)},
                         Offset(123)};
  const std::string text = EncodeScrubPlace(place);
  EXPECT_EQ(DecodeScrubPlace(text), place);
  for (size_t bit = 0; bit < 8 * text.size(); ++bit) {
    std::string damaged = text;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << bit % 8));
    EXPECT_EQ(DecodeScrubPlace(damaged), std::nullopt) << damaged;
  }
}

}  // namespace
}  // namespace catamaran::broker
