// What a broker makes of its groups' lag, in virtual time: missed records, and room for new groups.
#include "broker/node/group_metrics.h"

#include <string>

#include "base/batch/batch.h"
#include "base/text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

using testing::HasSubstr;

// The topic "t" has three records.
class GroupMetricsTest : public testing::Test {
 protected:
  void Begin() {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.ConfirmClock().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 2).ok());
    for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(broker_.Produce("t", value).ok());
  }
  GroupApi& groups() { return *broker_.node().handlers().groups; }
  // False: refused.
  bool Commit(const std::string& group, int64_t offset, const std::string& metadata = "") {
    v1::CommitOffsetsRequest request;
    request.set_group(group);
    request.add_offsets()->set_topic("t");
    request.mutable_offsets(0)->set_offset(offset);
    request.mutable_offsets(0)->set_metadata(metadata);
    (void)broker_.Await<v1::CommitOffsetsResponse>(
        [&](auto reply) { groups().CommitOffsets({}, request, std::move(reply)); });
    return Position(group).committed().offset() == offset;
  }
  v1::DescribeGroupResponse::Position Position(const std::string& group) {
    v1::DescribeGroupRequest request;
    request.set_group(group);
    const auto described = broker_.Await<v1::DescribeGroupResponse>(
        [&](auto reply) { groups().DescribeGroup({}, request, std::move(reply)); });
    return described.ok() && described->positions_size() > 0
               ? described->positions(0)
               : v1::DescribeGroupResponse::Position();
  }
  void Limit(const std::string& name, const std::string& value) {
    ASSERT_TRUE(broker_.Submit(metadata::UpdateTopicConfigCommand{"t", {{name, value}}}).ok());
  }
  std::string Finding() {
    StorageTrouble trouble;
    broker_.node().group_metrics().AddFindings(&trouble);
    return trouble.losses[HealthKind::kRecordsMissed][SimBroker::kSelf].message;
  }
  void Run(int minutes) { broker_.world.RunFor(std::chrono::minutes(minutes)); }

  SimBroker broker_{31};
};

TEST_F(GroupMetricsTest, RecordsThatALimitTakesUnreadAreToldAlsoAfterTheGroupHasMovedOn) {
  Begin();
  ASSERT_TRUE(Commit("slow", 1) && Commit("done", 3));
  Run(1);
  EXPECT_EQ(Finding(), "");
  Limit("retention.ms", "1000");
  Run(1);
  EXPECT_EQ(Finding(),
            "Group 'slow' has missed about 2 records, lately the offsets 1 to 2 of t-0.");
  EXPECT_EQ(Position("slow").missed_records(), 2);
  EXPECT_EQ(Position("done").missed_records(), 0);
  EXPECT_THAT(broker_.warnings,
              testing::ElementsAre(HasSubstr("'slow' has missed the offsets 1 to 2 of t-0")));
  ASSERT_TRUE(Commit("slow", 3));
  Run(1);
  EXPECT_EQ(Position("slow").missed_records(), 0);
  EXPECT_THAT(Finding(), HasSubstr("'slow'"));
}

TEST_F(GroupMetricsTest, OnlyAnIdleGroupWithNothingUnreadMakesRoom) {
  broker_.groups = {.spare_after = std::chrono::minutes(3), .position_bytes_max = 20'000};
  Begin();
  // The limit is that of one coordinator.
  const auto coordinator = [](const std::string& name) {
    return PartitionForKey(name, kOffsetsPartitions);
  };
  int number = 0;
  const auto next_name = [&] {
    while (coordinator(Cat("g", ++number)) != coordinator("done")) continue;
    return Cat("g", number);
  };
  const std::string padding(400, 'x');
  ASSERT_TRUE(Commit("done", 3, padding));
  Run(6);
  ASSERT_EQ(Position("done").committed().offset(), 3) << "there is room";
  const std::string young = next_name();
  std::vector<std::string> unread;
  while (unread.size() < 100 && Commit(unread.emplace_back(next_name()), 2, padding)) continue;
  unread.pop_back();
  ASSERT_LT(unread.size(), 99u) << "the limit refuses a new group";
  Run(6);
  EXPECT_FALSE(Position("done").has_committed());
  EXPECT_THAT(broker_.warnings, testing::ElementsAre(HasSubstr("Deleted group 'done'")));
  for (const std::string& name : unread) EXPECT_EQ(Position(name).committed().offset(), 2) << name;
  ASSERT_TRUE(Commit(young, 3, padding));
  Run(2);
  EXPECT_EQ(Position(young).committed().offset(), 3);
}

TEST(MissedRecordsTest, CountsEachOffsetOnceSparesMarkersAndForgetsAfterADay) {
  MissedRecords missed;
  MonotonicTime now;
  const auto all = [](const std::string&) { return true; };
  // Only a marker follows the committed offset, and then retention deletes it.
  EXPECT_EQ(missed.Note({"g", "t-0", 5, -1, 6}, now), "");
  EXPECT_EQ(missed.Note({"g", "t-0", 5, 6, 6}, now), "");
  EXPECT_EQ(missed.Finding().count, 0);
  EXPECT_THAT(missed.Note({"g", "t-0", 5, 10, 10}, now), HasSubstr("offsets 6 to 9"));
  EXPECT_THAT(missed.Note({"g", "t-0", 5, 12, 12}, now), HasSubstr("offsets 10 to 11"));
  now = now + kMissedRememberedFor;
  missed.Note({"g", "t-0", 5, 12, 12}, now);
  missed.Forget(all, now);
  EXPECT_EQ(missed.Of("g"), 6);
  missed.Note({"g", "t-0", 12, -1, 12}, now);
  missed.Forget(all, now + kMissedRememberedFor - std::chrono::seconds(1));
  EXPECT_EQ(missed.Of("g"), 6);
  missed.Forget(all, now + kMissedRememberedFor);
  EXPECT_EQ(missed.Finding().count, 0);
  missed.Note({"g", "t-0", 12, 13, 13}, now);
  missed.Forget([](const std::string&) { return false; }, now);
  EXPECT_EQ(missed.Finding().count, 0) << "the group was deleted";
}

}  // namespace
}  // namespace catamaran::broker
