#include "broker/mirror/rules/adoption.h"

#include <gtest/gtest.h>

namespace catamaran::broker::mirror {
namespace {

absl::StatusOr<std::vector<metadata::FeedState>> AdoptedBy(const std::string& descent) {
  metadata::TopicState topic;
  decltype(topic.partitions)::Editor(&topic.partitions).PushBack({});
  return ReadDescent(topic,
                     {{"mirror.descent", std::string(32, '0')}, {"mirror.descent.0", descent}});
}

// Our log has epoch 1 from offset 0, and epoch 4 from 10 to 20.
metadata::FeedState PartingOf(const std::string& descent) {
  metadata::FeedState state = AdoptedBy(descent).value().at(0);
  state.join.parted.epoch = LeaderEpoch(9);
  return FindParting(state, Offset(0), Offset(20), Offset(20),
                     {{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(4), Offset(10)}});
}

TEST(AdoptionRulesTest, TheLogsPartWhereTheirEpochsDo) {
  EXPECT_EQ(PartingOf("0 20 1 0 4 10").stop.reason, metadata::FeedStop::kNone);
  EXPECT_EQ(PartingOf("0 25 1 0 4 10").stop.reason, metadata::FeedStop::kNone)
      << "we have lost some";
  EXPECT_EQ(PartingOf("0 15 1 0 4 10").stop.from, Offset(15));
  EXPECT_EQ(PartingOf("0 20 1 0").stop.from, Offset(10)) << "and taken others";
  EXPECT_EQ(PartingOf("0 30 1 0 2 7 3 12").stop.from, Offset(7));
  EXPECT_EQ(PartingOf("0 0").stop.from, Offset(0));
}

TEST(AdoptionRulesTest, ALateRecordOfOurOwnStopsTheCopy) {
  const auto with = [](int epoch) {
    return FindParting(PartingOf("0 25 1 0 4 10"), Offset(0), Offset(21), Offset(21),
                       {{LeaderEpoch(4), Offset(10)}, {LeaderEpoch(epoch), Offset(20)}});
  };
  EXPECT_EQ(with(8).stop.from, Offset(20));
  EXPECT_EQ(with(9).stop.reason, metadata::FeedStop::kNone);
}

TEST(AdoptionRulesTest, AMalformedDescentIsRefused) {
  for (const char* text : {"", "0", "0 -1", "0 x", "0 5 1", "0 9223372036854775807",
                           "0 5 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1"})
    EXPECT_FALSE(AdoptedBy(text).ok()) << text;
}

}  // namespace
}  // namespace catamaran::broker::mirror
