// Mirrors of tables.
#include "metadata/image/table_rules.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {
namespace {

// The source has the `write` table "w", with two partitions. "t" is no table.
class MirroredTableTest : public MirroringFixture {
 protected:
  MirroredTableTest() {
    Change(source,
           metadata::CreateTopicCommand{"w", 2, 0, {{"table", "write"}, {"table.bytes", "9999"}}});
  }

  // Takes the key "lock", and returns the token.
  absl::StatusOr<int64_t> Take(SimCluster& side, const std::string& holder) {
    v1::WriteKeysRequest request;
    request.set_topic("w");
    v1::KeyChange* const change = request.add_changes();
    change->set_key("lock");
    change->set_value(holder);
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               side.Call(&broker::TableApi::WriteKeys, request));
    return response.results(0).token();
  }
  std::string Holder() {
    v1::GetKeyRequest request;
    request.set_topic("w");
    request.set_key("lock");
    const auto response = target.Call(&broker::TableApi::GetKey, request);
    return response.ok() ? response->entry().value() : response.status().ToString();
  }
  // "-": the copy doesn't have it.
  std::string Own(const std::string& topic, const std::string& name) {
    const metadata::ConfigValues configs = target.image()->FindTopic(topic)->configs;
    return configs.contains(name) ? configs.at(name) : "-";
  }
  void FenceBoth() {
    Fence();
    Change(source, metadata::UpdateTopicConfigCommand{"w", {{"writes", "off"}}});
    Run();
  }
};

TEST_F(MirroredTableTest, TheCopyOnlyReadsUntilThePromotion) {
  Change(target,
         metadata::UpdateConfigCommand{.set = {{"topic.durability", "async"},
                                               {"topic.unclean.leader.election.enable", "true"}}});
  const int64_t token = Take(source, "a").value();
  Follow();
  Run();
  EXPECT_EQ(Own("w", "table"), "write");
  EXPECT_EQ(Own("w", "table.bytes"), "9999");
  EXPECT_EQ(Own("w", "durability"), "sync");
  EXPECT_EQ(Own("w", "unclean.leader.election.enable"), "false");
  EXPECT_EQ(Own("t", "table") + Own("t", "table.bytes"), "--");
  EXPECT_EQ(Holder(), "a");
  EXPECT_THAT(Take(target, "b").status().message(), HasSubstr("follows a mirror"));
  FenceBoth();
  ASSERT_EQ(TryPromotion(), "");
  EXPECT_EQ(Take(target, "b").value_or(-1), token + 1);
}

TEST_F(MirroredTableTest, TheCopyFollowsChangesUnlessAPersonHasDecided) {
  Follow();
  Change(source, metadata::UpdateTopicConfigCommand{"w", {{"table", "off"}}});
  Change(source, metadata::CreatePartitionsCommand{"w", 3});
  Change(source,
         metadata::UpdateTopicConfigCommand{"w", {{"table", "read"}, {"table.bytes", "5555"}}});
  Run();
  EXPECT_EQ(Own("w", "table") + Own("w", "table.bytes"), "read5555");
  EXPECT_EQ(target.image()->FindTopic("w")->partitions.size(), 3u);
  Change(source, metadata::UpdateTopicConfigCommand{"w", {}, {"table"}});
  Run();
  EXPECT_EQ(Own("w", "table"), "off");
  Change(source, metadata::UpdateTopicConfigCommand{"w", {{"table", "read"}}});
  Run();
  ASSERT_EQ(Own("w", "table"), "read");
  Change(target, metadata::UpdateTopicConfigCommand{"w", {{"table", "off"}}});
  FenceBoth();
  EXPECT_EQ(Own("w", "table"), "off");
  EXPECT_EQ(TryPromotion(), "");
  EXPECT_THAT(notes_, HasSubstr("Topic 'w' doesn't have the source's table=read"));
}

// A mirror starts no compaction, since that deletes records.
TEST_F(MirroredTableTest, ACopyThatIsNotCompactedWaitsForAPerson) {
  Follow();
  Set(source, {{"cleanup.policy", "compact"}, {"table", "read"}, {"segment.ms", "77777"}});
  Run(18s);
  EXPECT_EQ(Own("t", "table"), "-");
  EXPECT_EQ(Own("t", "segment.ms"), "77777");
  EXPECT_THAT(Problems(), HasSubstr("Set cleanup.policy=compact"));
  FenceBoth();
  constexpr char kLost[] = "has table=read at the source, but not here";
  EXPECT_THAT(TryPromotion(), HasSubstr(kLost));
  v1::PromoteMirrorRequest dry_run;
  dry_run.set_force(true);
  dry_run.set_validate_only(true);
  ASSERT_EQ(TryPromotion(dry_run), "");
  EXPECT_THAT(notes_, HasSubstr(kLost));
  Set(target, {{"cleanup.policy", "compact"}});
  Run(18s);
  EXPECT_EQ(Own("t", "table"), "read");
  EXPECT_EQ(Problems(), "");
}

TEST_F(MirroredTableTest, TokensRiseThroughAForcedPromotion) {
  ASSERT_TRUE(Take(source, "a").ok());
  Follow();
  Run();
  target.KillAll();
  const int64_t uncopied = Take(source, "b").value();
  source.KillAll();
  target.StartAll();
  Run(3s);
  v1::PromoteMirrorRequest dry_run;
  dry_run.set_force(true);
  dry_run.set_validate_only(true);
  ASSERT_EQ(TryPromotion(dry_run), "");
  EXPECT_THAT(notes_, HasSubstr("older values than the source: 'w'."));
  EXPECT_THAT(notes_, HasSubstr("a holder on each side"));
  ASSERT_EQ(Force(), "");
  EXPECT_EQ(Holder(), "a");
  const int64_t token = Take(target, "c").value();
  EXPECT_GT(token, uncopied + 999'999'000);
  Restart(target);
  Run();
  EXPECT_EQ(Holder(), "c");
  EXPECT_EQ(Take(target, "d").value_or(-1), token + 1);
}

TEST_F(MirroredTableTest, AWriteTableIsNotReturned) {
  Follow();
  FenceBoth();
  ASSERT_EQ(TryPromotion(), "");
  ASSERT_TRUE(Take(target, "a").ok());
  v1::ReturnMirrorRequest request;
  request.set_source(kMirrorName);
  const auto response = target.Call(&broker::MirrorApi::ReturnMirror, request);
  ASSERT_TRUE(response.ok() && response->finished());
  EXPECT_THAT(absl::StrJoin(response->obstacles(), " "),
              HasSubstr("Topic 'w' has table=write, so it can't be returned"));
  EXPECT_TRUE(Take(target, "b").ok());
}

}  // namespace
}  // namespace catamaran::sim
