#include "broker/mirror/controller/comparison.h"
#include "broker/mirror/service/mirrors.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {
namespace {

class CopiedOffsetsTest : public MirroringFixture {
 protected:
  void PassDays(int days) {
    for (int hours = 0; hours < days * 24; ++hours) {
      target.At(1).node().Pause(1h);
      Run(1h + 100ms);
    }
  }
  void CopyLate(int64_t stamp, int64_t offset) {
    const TopicPartitionId id{target.image()->FindTopic("t")->id, PartitionIndex(0)};
    const auto answer =
        target.Await<broker::CopiedGroups>([&](broker::BrokerNode& node, auto done) {
          node.groups().Submit("g",
                               broker::CopyOffsetsCommand{
                                   {.stamp = stamp, .offsets = {{"g", id, Offset(offset)}}}, done});
        });
    EXPECT_EQ(answer.status(), absl::OkStatus());
  }
};

// KAFKA-10048, KAFKA-12635. With the source's epoch, Java's consumer would wait for ever
// (KIP-1279).
TEST_F(CopiedOffsetsTest, AlsoAtZeroAndInAnEmptiedPartitionButWithoutEpochs) {
  Write("abc");
  Purge(3);
  Commit(source, "g", 3);
  Commit(source, "g", 0, 1);
  Commit(source, "ahead", 99);
  Follow();
  EXPECT_EQ(Offsets(), "t-0:3 t-1:0");
  EXPECT_EQ(Offsets("ahead"), "t-0:3");
  EXPECT_EQ(Describe()->mirrors(0).group_count(), 2);
}

// Redpanda's 27487, KAFKA-12468.
TEST_F(CopiedOffsetsTest, WaitForAllPartitionsAndTheirMarkers) {
  Write("ab");
  Commit(source, "g", 1);
  Follow();
  Write("c", 7);
  Commit(source, "g", 2);
  Run();
  EXPECT_EQ(Offsets(), "t-0:1");
  EXPECT_THAT(Problems(), HasSubstr("t-0 has an open transaction from offset 2"));
  End(7, true);
  Run();
  v1::UpdateMirrorRequest slow;
  slow.set_bytes_per_second(1'024);
  Update(slow);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(Append(source, Batch("x", -1, 20'000), 1).ok());
  Commit(source, "g", 4);
  Run(30s);
  EXPECT_EQ(Offsets(), "t-0:2");
  Run(50s);
  EXPECT_EQ(Offsets(), "t-0:4");
}

TEST_F(CopiedOffsetsTest, WaitForAnUnlistedTopicUnlessItIsDeleted) {
  Change(source, metadata::CreateTopicCommand{.name = "gone"});
  Follow();
  const metadata::ImageRef image = target.image();
  const auto report =
      target.Await<broker::mirror::MirrorReport>([](broker::BrokerNode& node, auto done) {
        node.context().mirrors->Gather(kMirrorName, done);
      });
  broker::mirror::Remarks remarks;
  const auto set =
      broker::mirror::Comparison{{}, image->mirrors().at(kMirrorName), image}.Offsets(&remarks);
  EXPECT_THAT(set.value().Awaits(report.value(), *image), HasSubstr("hasn't listed"));
  Change(source, metadata::DeleteTopicCommand{"gone"});
  Commit(source, "g", 0);
  Run();
  EXPECT_EQ(Offsets(), "t-0:0");
}

TEST_F(CopiedOffsetsTest, NoneIsReplacedByAnOlderOneOrAfterThePromotion) {
  Write("abc");
  Commit(source, "g", 2);
  Follow();
  Restart(target);
  CopyLate(1, 1);
  EXPECT_EQ(Offsets(), "t-0:2");
  Run(1s);
  ASSERT_EQ(Force(), "");
  CopyLate(INT64_MAX, 3);
  EXPECT_EQ(Offsets(), "t-0:2 t-1:0");
}

TEST_F(CopiedOffsetsTest, AgeOnlyFromThePromotionOn) {
  Change(target,
         metadata::UpdateConfigCommand{.set = {{"groups.offsets_retention_ms", "604800000"}}});
  Commit(source, "g", 0);
  Follow();
  Commit(target, "own", 0);
  source.KillAll();
  PassDays(8);
  Run(60s);
  EXPECT_EQ(Offsets() + Offsets("own"), "t-0:0");
  ASSERT_EQ(Force(), "");
  PassDays(8);
  Run(60s);
  EXPECT_EQ(Offsets(), "");
}

class PromotionTest : public MirroringFixture {
 protected:
  PromotionTest() : MirroringFixture(1, 3) {}
  void SetMember(const std::string& group, const char* topic, int32_t epoch) {
    v1::GroupHeartbeatRequest request;
    request.set_group(group);
    request.set_member_id("m");
    request.set_member_epoch(epoch);
    request.mutable_subscription()->add_topics(topic);
    EXPECT_EQ(source.Call(&broker::GroupApi::GroupHeartbeat, request).status(), absl::OkStatus());
  }
  absl::Status Delete() {
    v1::DeleteMirrorRequest request;
    request.set_source(kMirrorName);
    return target.Call(&broker::MirrorApi::DeleteMirror, request).status();
  }
  v1::PromoteMirrorRequest Vouched() {
    v1::PromoteMirrorRequest request;
    request.set_writers_stopped(true);
    return request;
  }
};

TEST_F(PromotionTest, NamesEachStepThatIsLeft) {
  Write("a", 7);
  Follow();
  SetMember("g", "t", 0);
  SetMember("unrelated", "other", 0);
  Run(1s);  // until the source has loaded all its coordinators, it lists no groups
  EXPECT_THAT(TryPromotion(), testing::AllOf(HasSubstr("Group 'g' has members"),
                                             HasSubstr("topic alter t --set writes=off"),
                                             HasSubstr("open transaction")));
  EXPECT_EQ(ReasonOf(Delete()), Reason::kTopicInUse);
  SetMember("g", "t", broker::kLeaveEpoch);
  Fence();
  EXPECT_EQ(ReasonOf(Append(source, Batch("x")).status()), Reason::kPermissionDenied);
  End(7, true);
  Commit(source, "g", 1);
  Run();  // the first offset creates the groups' topic, whose coordinators must load
  Commit(source, "g", 2);
  EXPECT_EQ(TryPromotion(), "");
  // Redpanda's 31659: the first batch of a new producer is no duplicate.
  v1::ProduceRequest request;
  request.set_topic("t");
  request.set_partition(0);
  request.add_records()->set_key("b");
  EXPECT_TRUE(target.Call(&broker::ProduceApi::Produce, request).ok());
  EXPECT_EQ(Copied() + " " + Offsets(), "0a 2b t-0:2");
  EXPECT_EQ(TryPromotion(), "");
  EXPECT_EQ(Delete(), absl::OkStatus());
  Change(target, metadata::CreatePartitionsCommand{"t", 3});
  EXPECT_TRUE(Append(target, Batch("c"), 2).ok());
}

TEST_F(PromotionTest, NeedsASourceAtRestAndACopyWithoutLag) {
  Follow();
  world.Schedule(world.Now() + 2s, "write", [this] {
    source.AtLeader<broker::ProduceCommand>(&broker::ReplicaManager::Produce, "t", 0,
                                            {.batch = Batch("a"), .reply = [](const auto&) {}});
  });
  EXPECT_THAT(TryPromotion(Vouched()), HasSubstr("has just got records"));
  v1::UpdateMirrorRequest slow;
  slow.set_bytes_per_second(1'024);
  Update(slow);
  for (const char* key : {"b", "c"}) ASSERT_TRUE(Append(source, Batch(key, -1, 10'000)).ok());
  EXPECT_THAT(TryPromotion(Vouched()), HasSubstr("t-0 hasn't caught up"));
  Run(20s);
  EXPECT_EQ(TryPromotion(Vouched()), "");
  Write("de");
  Run();
  EXPECT_EQ(Copied(), "0a 1b 2c");
  EXPECT_THAT(Problems(), HasSubstr("the offsets 3 to 4 of t-0"));
  EXPECT_THAT(TryPromotion(Vouched()), HasSubstr("the offsets 3 to 4 of t-0"));
}

TEST_F(PromotionTest, KeepsOwnCommitsAndDropsWhatTheSourceHasDeleted) {
  Write("abc");
  for (const char* group : {"g", "gone"}) Commit(source, group, 2);
  Follow();
  Run();
  ASSERT_EQ(Offsets(), "t-0:2");
  Commit(target, "g", 1);
  v1::DeleteGroupRequest request;
  request.set_group("gone");
  ASSERT_TRUE(source.Call(&broker::GroupApi::DeleteGroup, request).ok());
  Run();
  EXPECT_EQ(Offsets("gone"), "t-0:2");
  EXPECT_THAT(Problems(), HasSubstr("Group 'g' has committed here"));
  v1::PromoteMirrorRequest keeping = Vouched();
  keeping.set_keep_own(true);
  EXPECT_EQ(TryPromotion(keeping), "");
  EXPECT_THAT(notes_, testing::AllOf(HasSubstr("Group 'g' keeps offsets"), HasSubstr("'gone'")));
  EXPECT_EQ(Offsets() + Offsets("gone"), "t-0:1");
}

TEST_F(PromotionTest, NoGroupLosesRecordsThatOnlyTheSourceHas) {
  Write("ab");
  Commit(source, "g", 1);
  v1::CreateMirrorRequest request;
  request.set_from_ms(Now().value() + 1);
  Follow(request);
  EXPECT_THAT(TryPromotion(Vouched()), HasSubstr("Group 'g' hasn't read records"));
}

TEST_F(PromotionTest, NoGroupLosesItsOffsetsByANewSelection) {
  Commit(source, "g", 0);
  Follow();
  Run();
  v1::UpdateMirrorRequest request;
  request.mutable_selection()->add_topics("t");
  Update(request);
  EXPECT_THAT(TryPromotion(Vouched()), HasSubstr("Group 'g' is no longer selected"));
  EXPECT_EQ(Offsets(), "t-0:0");
}

TEST_F(PromotionTest, OtherTopicsKeepFollowing) {
  Change(source, metadata::CreateTopicCommand{.name = "done", .configs = {{"writes", "off"}}});
  Follow();
  v1::PromoteMirrorRequest request;
  request.add_topics("done");
  EXPECT_EQ(TryPromotion(request), "");
  Write("a");
  Run(1s);
  EXPECT_EQ(Copied(), "0a");
  EXPECT_EQ(Describe("done")->mirrors(0).topics(0).progress().state(), v1::MIRROR_STATE_PROMOTED);
}

TEST_F(PromotionTest, ForceNeedsNoSourceAndSaysWhatIsLost) {
  Write("ab");
  Commit(source, "g", 1);
  Follow();
  Resume(0, /*follows_deletions=*/true);
  Write("c", 7);
  Run(1s);
  source.KillAll();
  EXPECT_NE(TryPromotion(), "");
  EXPECT_EQ(Force(), "");
  EXPECT_TRUE(Append(target, Batch("z")).ok());
  EXPECT_EQ(Offsets(), "t-0:1 t-1:0");
  EXPECT_TRUE(Progress().aborted_count() == 1 && Progress().has_complete_as_of_ms());
  source.StartAll();
  End(7, true);
  Purge(1);  // Redpanda's 30785
  Restart(target);
  Run();
  EXPECT_EQ(Copied(), "0a 1b 1000000003z");
  EXPECT_THAT(Problems(), HasSubstr("the offsets 3 to 3 of t-0"));
}

}  // namespace
}  // namespace catamaran::sim
