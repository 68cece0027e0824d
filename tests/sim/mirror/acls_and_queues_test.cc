#include "broker/queue/service/admin.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {
namespace {

class MirroredAclsTest : public MirroringFixture {
 protected:
  static metadata::Acl Reads(const std::string& user,
                             metadata::AclResource resource = metadata::AclResource::kTopic) {
    return {resource,
            metadata::AclPattern::kLiteral,
            "*",
            "User:" + user,
            "*",
            metadata::AclOperation::kRead,
            metadata::AclEffect::kAllow};
  }
  std::string Acls() {
    return absl::StrJoin(
        *target.image()->security()->acls, " ",
        [](std::string* out, const auto& acl) { *out += Cat(acl.name, "/", acl.principal); });
  }
};

TEST_F(MirroredAclsTest, AreShownFirstAndFollowUntilThePromotion) {
  using metadata::UpdateSecurityCommand;
  Change(target, metadata::CreateTopicCommand{.name = "own", .partition_count = 1});
  Change(source, UpdateSecurityCommand{.add_acls = {Reads("ada"), Reads("eve"),
                                                    Reads("ada", metadata::AclResource::kGroup)}});
  Commit(source, "g", 0);
  v1::PreviewMirrorAclsRequest preview;
  preview.set_source(kMirrorName);
  preview.mutable_selection()->add_topics("*");
  preview.mutable_selection()->add_groups("*");
  EXPECT_EQ(target.Call(&broker::MirrorApi::PreviewMirrorAcls, preview).value().acl_count(), 3);
  Follow();
  EXPECT_EQ(Acls(), "");
  v1::UpdateMirrorRequest update;
  *update.mutable_selection() = preview.selection();
  update.mutable_selection()->set_acls(true);
  Update(update);
  EXPECT_EQ(Acls(), "t/User:ada t/User:eve g/User:ada");
  for (int i = 1; i < 30; ++i) Set(target, {{"flush.messages", Cat(i)}});  // for a snapshot
  Restart(target);
  Run();
  Change(source, UpdateSecurityCommand{.remove_acls = {Reads("eve")}});
  Fence();
  ASSERT_EQ(TryPromotion(), "");
  Change(source, UpdateSecurityCommand{.add_acls = {Reads("eve")}, .remove_acls = {Reads("ada")}});
  Run();
  EXPECT_EQ(Acls(), "t/User:ada g/User:ada");
}

TEST_F(MirroredAclsTest, GoWithTheirTopicUnlessAPersonHasAddedThemToo) {
  Change(source, metadata::UpdateSecurityCommand{.add_acls = {Reads("ada"), Reads("eve")}});
  v1::CreateMirrorRequest request;
  request.mutable_selection()->add_topics("*");
  request.mutable_selection()->set_acls(true);
  Follow(request);
  metadata::Acl own = Reads("ada");
  own.name = "t";
  Change(target, metadata::UpdateSecurityCommand{.add_acls = {own, own}});
  EXPECT_EQ(Acls(), "t/User:ada t/User:eve");
  for (SimCluster* side : {&source, &target})
    Change(*side, metadata::DeleteTopicCommand{.name = "t"});
  Run();
  EXPECT_EQ(Acls(), "t/User:ada");
}

class MirroredQueueTest : public MirroringFixture {
 protected:
  void Reset(SimCluster& side, int64_t start) {
    Commit(side, "g", 0);  // so that there are coordinators
    const TopicPartitionId id{side.image()->FindTopic("t")->id, PartitionIndex(0)};
    const auto reset = side.Await<broker::QueueOutline>([&](broker::BrokerNode& node, auto done) {
      node.context().queue_admin->Reset(
          {}, {.group = "q", .starts = {{id, Offset(start)}}, .creates = true, .reply = done});
    });
    EXPECT_EQ(reset.status(), absl::OkStatus());
  }
  int64_t Start() {
    const auto queue =
        target.Await<broker::InspectedQueue>([](broker::BrokerNode& node, auto done) {
          node.context().queue_admin->Inspect({}, "q", done);
        });
    held_up_ = TotalsOf(queue.value()).held_up;
    return queue.value().partitions.at(0).report.value().start.value();
  }

  std::string held_up_;
};

TEST_F(MirroredQueueTest, GetsItsSettingsButNoTopicOfThisClusterForDeadLetters) {
  const metadata::ConfigValues settings = {{"errors.deadletterqueue.topic.name", "dead"},
                                           {"share.delivery.count.limit", "9"},
                                           {"share.topics", "t"}};
  Write("ab");
  Reset(source, 1);
  Change(source, metadata::UpdateConfigCommand{.set = settings, .group = "q"});
  Change(target, metadata::CreateTopicCommand{.name = "dead", .partition_count = 1});
  Follow();
  Fence();
  EXPECT_THAT(TryPromotion(), HasSubstr("own topic 'dead'"));
  EXPECT_EQ(Start(), 1) << "or a forced promotion would skip its jobs";
  Change(target, metadata::DeleteTopicCommand{.name = "dead"});
  Run();
  const metadata::ConfigValues theirs = source.image()->configs().OfGroup("q").values;
  EXPECT_THAT(theirs, testing::IsSupersetOf(settings));
  EXPECT_EQ(target.image()->configs().OfGroup("q").values, theirs);
  Change(source, metadata::UpdateConfigCommand{.remove = {settings.begin()->first}, .group = "q"});
  Run();
  EXPECT_EQ(target.image()->configs().OfGroup("q").values, theirs) << "dead letters stay on";
}

TEST_F(MirroredQueueTest, LeavesAQueueOfThisClusterAlone) {
  const metadata::ConfigValues own = {{"share.topics", "own"}};
  Reset(source, 0);
  Change(target, metadata::CreateTopicCommand{.name = "own", .partition_count = 1});
  Change(target, metadata::UpdateConfigCommand{.set = own, .group = "q"});
  Follow();
  EXPECT_THAT(Problems(), HasSubstr("Queue 'q' isn't copied"));
  EXPECT_EQ(target.image()->configs().OfGroup("q").values, own);
  Change(source, metadata::UpdateConfigCommand{.set = {{"share.topics", "t,own"}}, .group = "q"});
  Change(target, metadata::UpdateConfigCommand{.remove = {"share.topics"}, .group = "q"});
  Run();
  EXPECT_THAT(Problems(), HasSubstr("a topic that isn't this mirror's"));
  EXPECT_EQ(Start(), 0);
}

TEST_F(MirroredQueueTest, StartsWhereTheSourceDoesUntilThePromotion) {
  Write("abcd");
  Reset(source, 1);
  Follow();
  Run(90s);
  EXPECT_EQ(Start(), 1);
  EXPECT_EQ(held_up_, "");
  Reset(target, 4);
  Run();
  EXPECT_EQ(Start(), 4);
  EXPECT_THAT(Problems(), HasSubstr("'q' has committed here"));
  Reset(source, 2);
  Fence();
  ASSERT_EQ(TryPromotion(), "");
  EXPECT_THAT(notes_, HasSubstr("Queue 'q' continues"));
  EXPECT_EQ(Start(), 2);
  Reset(source, 3);
  Run();
  EXPECT_EQ(Start(), 2);
  EXPECT_THAT(held_up_, HasSubstr("has no worker"));
}

}  // namespace
}  // namespace catamaran::sim
