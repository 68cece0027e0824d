// The trash and protected topics (E1 to E6 in docs/invariants.md).
#include "metadata/controller/trash.h"

#include <string>
#include <vector>

#include "base/text.h"
#include "gmock/gmock.h"
#include "metadata/image/stored_levels.h"
#include "metadata/image/topic_places.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class TrashTest : public testing::Test {
 protected:
  using Names = std::vector<std::string>;
  static constexpr int64_t kDay = kTrashRetentionDefaultMs;

  void SetUp() override { Found(kFeatureLevelMax); }
  void TearDown() override { CheckRebuild(*machine_.image()); }

  void Found(int32_t level) {
    machine_ = Machine();
    machine_.limits.first_feature_level = level;
    machine_.limits.now = TimestampMs(1'000);
    machine_.limits.is_now_confirmed = true;
    ASSERT_EQ(Run(ClaimControllerCommand{BrokerId(1)}), "OK");
    for (int32_t id = 1; id <= 2; ++id)
      machine_.RegisterBroker(id, DirectoryId{Uuid::FromRandom(3, static_cast<uint64_t>(id))});
  }
  std::string Run(const Command& command, const CommandOptions& options = {}) {
    const absl::StatusOr<Answer> answer = machine_.Run(command, options);
    return answer.ok() ? "OK" : std::string(ReasonName(ReasonIn(answer)));
  }
  TopicId Create(const std::string& name, ConfigValues configs = {}, int32_t broker = 1) {
    return TopicOf(machine_.Run(CreateTopicCommand{
                       .name = name, .configs = configs, .assignments = {{BrokerId(broker)}}}))
        ->id;
  }
  TopicId CreateAndDelete(const std::string& name, const std::string& principal = "User:ada",
                          int32_t broker = 1) {
    const TopicId id = Create(name, {}, broker);
    EXPECT_EQ(Run(DeleteTopicCommand{.name = name, .principal = principal}), "OK");
    return id;
  }
  std::string Set(const std::string& name, const std::string& value) {
    return Run(UpdateConfigCommand{.set = {{name, value}}});
  }
  TopicRef Find(TopicId id) const { return machine_.image()->FindTopic(id); }
  Names Trash() const {
    Names names;
    for (const TopicRef& topic : TrashByAge(*machine_.image())) names.push_back(topic->name);
    return names;
  }
  void TendAt(int64_t time_ms, bool is_confirmed = true, size_t for_room = 0) {
    machine_.limits.now = TimestampMs(time_ms);
    machine_.limits.is_now_confirmed = is_confirmed;
    ASSERT_EQ(Run(TendTrashCommand{for_room}), "OK");
  }

  Machine machine_;
};

TEST_F(TrashTest, ATopicLosesOnlyItsNameAndStillElectsLeaders) {
  CreateTopicCommand create{"a", 1, 2, {{"retention.ms", "5"}}};
  const TopicRef before = TopicOf(machine_.Run(create));
  ASSERT_EQ(Run(DeleteTopicCommand{"a"}), "OK");
  EXPECT_EQ(machine_.image()->FindTopic("a"), nullptr);
  EXPECT_EQ(machine_.image()->FindNamedTopic(before->id), nullptr);
  EXPECT_FALSE(machine_.image()->WasRemoved(before->id));
  machine_.Fence(before->partitions[0].leader.value());
  EXPECT_EQ(Find(before->id)->partitions[0].leader, before->partitions[0].replicas[1]);
  const TopicRef back = TopicOf(machine_.Run(UndeleteTopicCommand{"a"}));
  EXPECT_EQ(std::tie(back->id, back->configs), std::tie(before->id, before->configs));
  EXPECT_EQ(Run(UndeleteTopicCommand{"a"}), "UNKNOWN_TOPIC");
}

TEST_F(TrashTest, EachDeletionOfANameKeepsItsOwnDirectory) {
  const std::string name(kTopicNameBytesMax, 'a');
  const TopicId first = CreateAndDelete(name);
  const TopicId second = CreateAndDelete(name);
  const std::string directory = Find(second)->directory();
  EXPECT_EQ(Find(first)->directory(), name);
  EXPECT_THAT(directory, testing::MatchesRegex("a{240}\\+[0-9a-f]{8}"));
  EXPECT_EQ(TopicOf(machine_.Run(UndeleteTopicCommand{name}))->id, second);
  EXPECT_EQ(Run(UndeleteTopicCommand{name}), "TOPIC_EXISTS");
  ASSERT_EQ(Run(UndeleteTopicCommand{.name = name, .new_name = "b"}), "OK");
  CheckRebuild(*machine_.image());
  ASSERT_EQ(Run(DeleteTopicCommand{.name = name, .purge = true}), "OK");
  EXPECT_EQ(Find(first)->directory(), name);
  EXPECT_NE(Find(Create(name))->directory(), name) << "the topic b has it";
}

TEST_F(TrashTest, ASwapErasesNothingEvenIfTheTrashIsOff) {
  const TopicId old = CreateAndDelete("a");
  const TopicId newer = Create("a");
  ASSERT_EQ(Set(kTrashRetentionName, "0"), "OK");
  for (int attempt = 0; attempt < 2; ++attempt) {
    ASSERT_EQ(Run(UndeleteTopicCommand{.name = "a", .swap = true}, {.request_id = "r"}), "OK");
    EXPECT_EQ(machine_.image()->FindTopic("a")->id, old);
  }
  EXPECT_EQ(Find(newer)->deletion->kept_ms, kDay);
}

TEST_F(TrashTest, APurgeIsOnlyForTheDeletionThatItNames) {
  const TopicId id = CreateAndDelete("a");
  const PurgeTopicCommand purge{"a", id, Find(id)->deletion->revision};
  ASSERT_EQ(Run(UndeleteTopicCommand{"a"}), "OK");
  EXPECT_EQ(Run(purge), "UNKNOWN_TOPIC");
  ASSERT_EQ(Run(DeleteTopicCommand{"a"}), "OK");
  ASSERT_EQ(Run(purge), "VERSION_MISMATCH");
  EXPECT_EQ(Run(PurgeTopicCommand{"b", id}), "UNKNOWN_TOPIC") << "rights go by the name";
  ASSERT_EQ(Run(PurgeTopicCommand{"a", id, Find(id)->deletion->revision}), "OK");
  EXPECT_TRUE(machine_.image()->WasRemoved(id));
  EXPECT_EQ(Run(UndeleteTopicCommand{"a", id}), "UNKNOWN_TOPIC");
}

TEST_F(TrashTest, OnlyAConfirmedClockDatesAndExpires) {
  CreateAndDelete("dated");
  TendAt(-5 * kDay, /*is_confirmed=*/false);
  CreateAndDelete("undated");
  TendAt(9 * kDay, /*is_confirmed=*/false);
  TendAt(kDay + 999);
  EXPECT_EQ(Trash(), (Names{"dated", "undated"}));
  TendAt(kDay + 1'000);
  EXPECT_EQ(Trash(), Names{"undated"});
  ASSERT_EQ(Run(UndeleteTopicCommand{"undated"}), "OK");
  ASSERT_EQ(Run(DeleteTopicCommand{"undated"}), "OK");
  ASSERT_EQ(Set(kTrashRetentionName, "1"), "OK");
  TendAt(2 * kDay + 999);
  EXPECT_EQ(Trash(), Names{"undated"}) << "neither its former time counts, nor a later setting";
  TendAt(2 * kDay + 1'000);
  EXPECT_EQ(Trash(), Names{});
}

TEST_F(TrashTest, AFillingDiskTakesItsOwnOldestTopics) {
  CreateAndDelete("elsewhere", "User:ada", 2);
  for (const char* name : {"z", "y", "x"}) CreateAndDelete(name);
  machine_.limits.filling = {BrokerId(1)};
  TendAt(1'000, /*is_confirmed=*/false, /*for_room=*/2);
  EXPECT_EQ(Trash(), (Names{"elsewhere", "x"}));
  Create("w");
  EXPECT_EQ(std::get<TopicDeletedAnswer>(*machine_.Run(DeleteTopicCommand{"w"})).filling,
            std::vector{BrokerId(1)});
}

TEST_F(TrashTest, ACreationAtTheLimitDisplacesOnlyItsCallersTopics) {
  machine_.limits.partitions_max = 3;
  CreateAndDelete("bob1", "User:bob");
  CreateAndDelete("ada1");
  CreateAndDelete("ada2");
  CreateTopicCommand create{.name = "new", .partition_count = 3, .principal = "User:ada"};
  EXPECT_EQ(Run(create), "LIMIT_EXCEEDED");
  create.partition_count = 1;
  EXPECT_EQ(Run(create, {.validate_only = true}), "OK");
  EXPECT_EQ(Trash().size(), 3u);
  EXPECT_EQ(Run(create), "OK");
  EXPECT_EQ(Trash(), (Names{"bob1", "ada2"}));
  EXPECT_EQ(Run(CreatePartitionsCommand{.name = "new", .partition_count = 2}), "LIMIT_EXCEEDED");
}

TEST_F(TrashTest, ALimitThatBrokersDifferInDisplacesNothing) {
  machine_.limits.partitions_max = 1;
  CreateAndDelete("a");
  for (const int32_t id : {1, 2}) {
    const ConfigValues own = {{"limits.partitions", Cat(id)}};
    ASSERT_EQ(Run(ReportSettingsCommand{BrokerId(id), machine_.EpochOf(id), own}), "OK");
  }
  const CreateTopicCommand create{.name = "new", .principal = "User:ada"};
  EXPECT_EQ(Run(create), "LIMIT_EXCEEDED");
  ASSERT_EQ(Set("limits.partitions", "1"), "OK");
  EXPECT_EQ(Run(create, {.validate_only = true}), "OK");
  ASSERT_EQ(Set(kDeletionEnabledName, "false"), "OK");
  EXPECT_EQ(Run(create), "LIMIT_EXCEEDED");
}

TEST_F(TrashTest, AProtectedTopicLosesNothingByOneCall) {
  CreateAndDelete("a");
  ASSERT_EQ(Set("topic.retention.ms", "604800000"), "OK");
  Create("a", {{"protected", "true"}});
  const auto alter = [this](ConfigValues set, Names remove = {}) {
    return Run(UpdateTopicConfigCommand{"a", set, remove});
  };
  EXPECT_THAT(
      (Names{Run(DeleteTopicCommand{"a"}), Run(DeleteTopicCommand{"a", {}, true}),
             Run(UndeleteTopicCommand{.name = "a", .swap = true}), alter({{"retention.ms", "30"}}),
             alter({{"retention.bytes", "1000000"}}), alter({{"cleanup.policy", "compact,delete"}}),
             alter({}, {"protected"}), alter({{"protected", "false"}, {"retention.ms", "-1"}}),
             Set("topic.retention.ms", "30")}),
      testing::Each("TOPIC_IN_USE"));
  EXPECT_EQ(Set("topic.protected", "true"), "INVALID_CONFIG");
  EXPECT_EQ(alter({{"retention.ms", "-1"}}), "OK");
  EXPECT_EQ(alter({}, {"retention.ms"}), "TOPIC_IN_USE");
  EXPECT_EQ(Set("topic.retention.ms", "30"), "OK") << "it has its own";
  EXPECT_EQ(alter({{"protected", "false"}}), "OK");
  EXPECT_EQ(Run(DeleteTopicCommand{"a"}), "OK");
}

TEST_F(TrashTest, DeletionsCanBeSwitchedOff) {
  const TopicId id = CreateAndDelete("a");
  Create("a");
  ASSERT_EQ(Set(kDeletionEnabledName, "false"), "OK");
  EXPECT_THAT((Names{Run(DeleteTopicCommand{"a"}), Run(PurgeTopicCommand{"a", id}),
                     Run(UndeleteTopicCommand{.name = "a", .swap = true})}),
              testing::Each("TOPIC_IN_USE"));
  EXPECT_EQ(Run(UndeleteTopicCommand{.name = "a", .new_name = "b"}), "OK");
}

TEST_F(TrashTest, IsOffAfterTheUpgradeOfAClusterThatHadNone) {
  Found(kStoredLevelOfTrash - 1);
  ASSERT_EQ(Run(RaiseFeatureLevelCommand{kFeatureLevelMin}), "OK");
  EXPECT_EQ(Find(CreateAndDelete("a")), nullptr);
  ASSERT_EQ(Set(kTrashRetentionName, "5"), "OK");
  EXPECT_NE(Find(CreateAndDelete("a")), nullptr);
}

}  // namespace
}  // namespace catamaran::metadata
