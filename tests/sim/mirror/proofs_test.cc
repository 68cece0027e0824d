// What `verify` and a clean promotion must notice, and what they must name.
#include "broker/service/authorizer.h"
#include "metadata/image/open_names.h"
#include "tests/sim/mirror/fixture.h"
#include "tests/sim/mirror/verify.h"

namespace catamaran::sim {
namespace {

using testing::AllOf;
using testing::Not;

// Denies clients all operations on the hidden names, and one operation on all names.
struct HidingAuthorizer : broker::Authorizer {
  bool Allows(const broker::Caller&, broker::Operation operation,
              const broker::NamedResource& resource) const override {
    if (resource.kind == broker::Resource::kCluster) return shows_acls;
    const std::string name(resource.name.value_or(""));
    return !hidden.contains(name) && !(operation == broker::Operation::kRead && name == unreadable);
  }

  std::set<std::string> hidden;
  std::string unreadable = "-";
  bool shows_acls = true;
};

class ProofTest : public MirroringFixture {
 protected:
  using MirroringFixture::MirroringFixture;
  void TearDown() override { source.KillAll(); }

  void GuardSource() {
    source.At(1).UseAuthorizer(&rights_);
    Restart(source);
  }
  static metadata::Acl Reads(const std::string& name, const std::string& user,
                             metadata::AclResource resource = metadata::AclResource::kTopic) {
    const bool is_prefix = name.ends_with('+');
    return {resource,
            is_prefix ? metadata::AclPattern::kPrefixed : metadata::AclPattern::kLiteral,
            name.substr(0, name.size() - is_prefix),
            "User:" + user,
            "*",
            metadata::AclOperation::kRead,
            metadata::AclEffect::kAllow};
  }
  void Allow(SimCluster& side, const std::vector<metadata::Acl>& acls) {
    Change(side, metadata::UpdateSecurityCommand{.add_acls = acls});
  }
  void AddTopic(SimCluster& side, const std::string& name) {
    Change(side, metadata::CreateTopicCommand{.name = name, .partition_count = 1});
  }
  void DeleteGroup(SimCluster& side, const std::string& group) {
    v1::DeleteGroupRequest request;
    request.set_group(group);
    EXPECT_EQ(side.Call(&broker::GroupApi::DeleteGroup, request).status(), absl::OkStatus());
  }
  void FollowWithAcls(bool adopts = false) {
    v1::CreateMirrorRequest request;
    request.mutable_selection()->add_topics("*");
    request.mutable_selection()->add_groups("*");
    request.mutable_selection()->set_acls(true);
    request.set_adopt(adopts);
    Follow(request);
    Run();
  }

  std::string Differences() {
    const auto response = Verify(*this);
    if (!response.ok()) return response.status().ToString();
    is_partial_ = response->partial();
    notes_ = absl::StrJoin(response->notes(), " ");
    return absl::StrJoin(response->differences(), " ");
  }
  static v1::PromoteMirrorRequest Vouched(const std::string& topic = "") {
    v1::PromoteMirrorRequest request;
    request.set_writers_stopped(true);
    if (!topic.empty()) request.add_topics(topic);
    return request;
  }
  std::string DryRun(v1::PromoteMirrorRequest request = Vouched()) {
    request.set_validate_only(true);
    return TryPromotion(request);
  }
  std::string KeepOwn() {
    v1::PromoteMirrorRequest request = Vouched();
    request.set_keep_own(true);
    return TryPromotion(request);
  }
  // Each of the three says so, and the topic keeps following.
  void ExpectRefusal(const testing::Matcher<std::string>& reason) {
    EXPECT_THAT(Differences(), reason);
    EXPECT_THAT(DryRun(), reason);
    EXPECT_THAT(TryPromotion(Vouched()), reason);
    const metadata::TopicRef topic = follower->image()->FindTopic("t");
    EXPECT_TRUE(topic != nullptr && topic->mirror && topic->mirror->follows());
  }

  HidingAuthorizer rights_;
  bool is_partial_ = false;
};

// ---- what is hidden or left out ----

TEST_F(ProofTest, ATopicOrGroupThatAnAclHidesIsMissed) {
  GuardSource();
  Commit(source, "secret", 0);
  Follow();
  rights_.hidden = {"payments", "secret", "unlisted"};
  Allow(source,
        {Reads("payments", "app"), Reads("unlisted", "app", metadata::AclResource::kGroup)});
  AddTopic(source, "payments");
  // A user who can describe the cluster gets all groups listed, but not their offsets.
  const auto both = AllOf(HasSubstr("hides these selected topics"), HasSubstr("'payments'"),
                          HasSubstr("hides these selected groups"), HasSubstr("'unlisted'"),
                          HasSubstr("Group 'secret': "));
  ExpectRefusal(both);
  Run(60s);
  EXPECT_THAT(Problems(), both);
  rights_.hidden = {"payments"};
  EXPECT_EQ(DryRun(Vouched("t")), "") << "another topic can move";
  rights_.hidden = {};
  Run();
  EXPECT_EQ(Differences() + Problems(), "");
  EXPECT_FALSE(is_partial_);
  EXPECT_EQ(TryPromotion(Vouched()), "");
  EXPECT_NE(target.image()->FindTopic("payments"), nullptr);
}

TEST_F(ProofTest, WithoutTheAclsNothingIsKnownAboutHiddenNames) {
  GuardSource();
  Follow();
  rights_.shows_acls = false;
  EXPECT_EQ(Differences(), "");
  EXPECT_TRUE(is_partial_);
  EXPECT_THAT(notes_, HasSubstr("might hide topics"));
  EXPECT_THAT(DryRun(), HasSubstr("might hide topics"));
  EXPECT_THAT(TryPromotion(Vouched("t")), HasSubstr("might hide topics or groups"));
  Run(70s);
  v1::PromoteMirrorRequest force;
  force.set_force(true);
  EXPECT_EQ(DryRun(force), "");
  EXPECT_THAT(notes_, HasSubstr("might hide topics"));
  v1::UpdateMirrorRequest by_name;
  by_name.mutable_selection()->add_topics("t");
  Update(by_name);
  EXPECT_EQ(TryPromotion(Vouched()), "");
}

// ---- open names ----

class OpenNamesProofTest : public ProofTest {
 protected:
  static constexpr auto kTopic = metadata::AclResource::kTopic;
  static constexpr auto kGroup = metadata::AclResource::kGroup;
  static constexpr auto kId = metadata::AclResource::kTransactionalId;

  void SetUp() override {
    Change(target, metadata::UpdateConfigCommand{.set = {{metadata::kOpenNamesName, "true"}}});
    Allow(source, {Reads("pay.+", "app"), Reads("later", "app"), Reads("idle", "app", kGroup),
                   Reads("pay-tx", "app", kId)});
  }
  bool IsOpen(metadata::AclResource resource, const std::string& name) {
    return IsOpenName(*target.image()->security()->acls, resource, name);
  }
};

TEST_F(OpenNamesProofTest, AMoveOpensNothingThatTheSourceGuards) {
  v1::CheckSourceRequest check;
  check.set_source(kMirrorName);
  check.mutable_selection()->add_topics("*");
  const auto checked = target.Call(&broker::MirrorApi::CheckSource, check).value();
  ASSERT_EQ(checked.problems_size(), 1);
  EXPECT_THAT(checked.problems(0).message(), HasSubstr("open to everybody"));
  EXPECT_THAT(checked.problems(0).subjects(),
              testing::ElementsAre("group 'idle'", "topic 'pay.*'", "transactional id 'pay-tx'"));
  FollowWithAcls();
  EXPECT_EQ(Differences(), "");
  EXPECT_EQ(TryPromotion(Vouched()), "");
  EXPECT_FALSE(IsOpen(kTopic, "pay.refunds") || IsOpen(kTopic, "later") || IsOpen(kGroup, "idle") ||
               IsOpen(kId, "pay-tx"));
  EXPECT_TRUE(IsOpen(kTopic, "t") && IsOpen(kGroup, "g") && IsOpen(kId, "other"));
}

TEST_F(OpenNamesProofTest, APersonDecidesAboutAPrefixThatIsInUseHere) {
  AddTopic(target, "pay.own");
  FollowWithAcls();
  EXPECT_TRUE(IsOpen(kTopic, "pay.own"));
  ExpectRefusal(
      AllOf(HasSubstr("open to everybody"), HasSubstr("topic 'pay.*'"), Not(HasSubstr("pay-tx"))));
  Allow(target, {Reads("pay.+", "app")});
  EXPECT_EQ(TryPromotion(Vouched()), "");
}

TEST_F(OpenNamesProofTest, AMirrorFromBeforeTheUpgradeLocksNobodyOut) {
  Follow();
  metadata::Mirror older = target.image()->mirrors().at(kMirrorName);
  older.copies_acls = true;
  older.copies_safeguards = false;
  Change(target, metadata::UpdateMirrorCommand{older});
  Run();
  ExpectRefusal(HasSubstr("transactional id 'pay-tx'"));
  EXPECT_TRUE(IsOpen(kId, "pay-tx") && IsOpen(kGroup, "idle"));
}

TEST_F(OpenNamesProofTest, WithoutCopiesOfAclsAPromotionWaits) {
  Follow();
  ExpectRefusal(AllOf(HasSubstr("transactional id 'pay-tx'"), HasSubstr("group 'idle'")));
  EXPECT_TRUE(target.image()->security()->acls->empty());
  EXPECT_EQ(KeepOwn(), "");
}

// ---- a former leader ----

class FormerLeaderTest : public ProofTest {
 protected:
  FormerLeaderTest() : ProofTest(3, 1) {
    Write("a");
    Follow();
  }
  int Leader(size_t partition) {
    return source.image()->FindTopic("t")->partitions[partition].leader.value();
  }
  void Separate(const std::string& one, const std::string& other) {
    source.network.Cut(one, other);
    source.network.Cut(other, one);
  }
  std::string OfRecords() { return absl::StrJoin(Verify(*this, "t").value().differences(), " "); }
};

TEST_F(FormerLeaderTest, ItsOldEndIsNotEqual) {
  EXPECT_EQ(OfRecords(), "");
  WhilePaused([this] {
    const int former = Leader(0);
    for (int other = 1; other <= 3; ++other) {
      if (other != former) Separate(BrokerHost(former), BrokerHost(other));
    }
    Run(15s);
    ASSERT_NE(Leader(0), former);
    broker::BrokerNode& next = *source.At(Leader(0)).broker_node();
    next.replicas().Produce(**next.context().catalog->FindByName("t"), PartitionIndex(0),
                            {.batch = Batch("b"), .reply = [](const auto&) {}});
    Run(1s);
    for (int turn = 0; turn < 6; ++turn)  // the mirror asks the brokers in turn who leads
      EXPECT_EQ(OfRecords(), "The copy lacks offset 1.");
  });
}

TEST_F(FormerLeaderTest, ALeaderThatAnotherReplicaDoesNotConfirmIsAnObstacle) {
  int follower_only = 1;
  while (follower_only == Leader(0) || follower_only == Leader(1)) ++follower_only;
  Separate(BrokerHost(follower_only), MirrorHost(1));
  const auto reason = HasSubstr(Cat("broker ", follower_only, " doesn't confirm"));
  EXPECT_THAT(OfRecords(), reason);
  EXPECT_THAT(TryPromotion(Vouched()), reason);
}

TEST_F(ProofTest, ADryRunNamesAllThatIsLeftOutAndChangesNothing) {
  Write("ab");
  AddTopic(source, "test");
  for (const char* group : {"g", "other"}) Commit(source, group, 2);
  Allow(source, {Reads("g-workers", "connect", metadata::AclResource::kGroup),
                 Reads("g-jobs+", "jobs", metadata::AclResource::kGroup)});
  v1::CreateMirrorRequest request;
  for (const char* pattern : {"*", "!test"}) request.mutable_selection()->add_topics(pattern);
  request.mutable_selection()->add_groups("g*");
  request.mutable_selection()->set_acls(true);
  request.set_from_ms(Now().value() + 1);
  Follow(request);
  Run();
  Commit(target, "tester", 2);
  Allow(target, {Reads("t", "local")});
  const auto omissions = AllOf(HasSubstr("topics of the source aren't selected: 'test'."),
                               HasSubstr("groups of the source aren't selected: 'other'."),
                               HasSubstr("no offsets in the topics: 'g-jobs*', 'g-workers'."),
                               HasSubstr("'tester'"), HasSubstr("User:local"));
  EXPECT_EQ(Differences(), "");
  EXPECT_THAT(notes_, omissions);
  const MonotonicTime began = world.Now();
  EXPECT_EQ(DryRun(), "");
  EXPECT_LT(world.Now() - began, 1s);
  EXPECT_THAT(notes_,
              AllOf(omissions, HasSubstr("older records than this cluster in these topics: 't'")));
  EXPECT_EQ(Progress().state(), v1::MIRROR_STATE_FOLLOWING);
  const std::string foreseen = notes_;
  EXPECT_EQ(TryPromotion(Vouched()), "");
  EXPECT_LT(world.Now() - began, 7s);
  EXPECT_EQ(notes_, foreseen);
}

// ---- offsets that would skip records ----

TEST_F(ProofTest, TheCommitOfATestRunIsAnObstacle) {
  Write("abc");
  Commit(source, "g", 1);
  Follow();
  Run();
  Commit(target, "g", 3);
  ExpectRefusal(HasSubstr("'g' has committed the offset 3 in t-0 here, and the source has 1"));
  Commit(target, "g", 1);
  Commit(target, "g", 0, /*partition=*/1);
  ExpectRefusal(HasSubstr("the offset 0 in t-1 here, and the source has none"));
  DeleteGroup(target, "g");
  EXPECT_EQ(TryPromotion(Vouched()), "");
  EXPECT_EQ(Offsets(), "t-0:1");
}

TEST_F(ProofTest, AnOffsetPastTheEndIsAnObstacle) {
  Write("ab");
  Commit(source, "g", 500);
  Follow();
  const auto reason = HasSubstr("'g' has the offset 500 in t-0 at the source, past the end 2");
  ExpectRefusal(reason);
  EXPECT_THAT(Problems(), reason);
  Commit(source, "g", 0);
  EXPECT_EQ(TryPromotion(Vouched()), "");
  EXPECT_EQ(Offsets(), "t-0:0");
}

// ---- what is removed during a failover ----

class FailbackProofTest : public ProofTest {
 protected:
  // `meanwhile` runs while the second cluster has the clients.
  void FailOverAndAdopt(const std::function<void()>& meanwhile, bool with_acls = true) {
    FollowWithAcls();
    ASSERT_EQ(TryPromotion(Vouched()), "");
    meanwhile();
    Reverse();
    Restart(source);
    Fence();
    if (with_acls) return FollowWithAcls(/*adopts=*/true);
    v1::CreateMirrorRequest request;
    request.set_adopt(true);
    Follow(request);
    Run();
  }
  void SetPassword(SimCluster& side, const std::string& user, char password = 'a') {
    const metadata::ScramCredential credential{4096, std::string(16, password),
                                               std::string(32, password), std::string(32, 'k')};
    ChangeUser(side, {.name = user, .credentials = {{metadata::ScramHash::kSha256, credential}}});
  }
  void ChangeUser(SimCluster& side, const metadata::UserChange& change) {
    Change(side, metadata::UpdateSecurityCommand{.users = {change}});
  }
};

TEST_F(FailbackProofTest, ARemovedUserOrPasswordDoesNotReturn) {
  for (SimCluster* side : {&source, &target}) {
    for (const char* user : {"same", "gone", "leaked"}) SetPassword(*side, user);
    ChangeUser(*side, {.name = "demoted", .add_groups = {"admins", "staff"}});
  }
  const auto change_users = [this](SimCluster& side) {
    ChangeUser(side, {.name = "gone", .remove = true});
    ChangeUser(side, {.name = "demoted", .remove_groups = {"admins"}});
    SetPassword(side, "leaked", 'b');
    SetPassword(side, "new");
  };
  FailOverAndAdopt([&] { change_users(target); });
  const auto all = AllOf(HasSubstr("not at the source: 'gone'."), HasSubstr("not here: 'new'."),
                         HasSubstr("groups at the source: 'demoted'."),
                         HasSubstr("passwords of these users: 'leaked'."));
  ExpectRefusal(all);
  Run(60s);
  v1::PromoteMirrorRequest force;
  force.set_force(true);
  EXPECT_EQ(DryRun(force), "");
  EXPECT_THAT(notes_, all);
  change_users(source);
  EXPECT_EQ(Differences(), "");
  EXPECT_EQ(TryPromotion(Vouched()), "");
}

TEST_F(FailbackProofTest, RightsAreComparedAlsoIfTheMirrorCopiesNone) {
  metadata::Acl denial = Reads("t", "mallory");
  denial.effect = metadata::AclEffect::kDeny;
  Allow(source, {Reads("t", "eve")});
  FailOverAndAdopt(
      [&] {
        Change(target, metadata::UpdateSecurityCommand{.add_acls = {denial},
                                                       .remove_acls = {Reads("t", "eve")}});
      },
      /*with_acls=*/false);
  ExpectRefusal(AllOf(HasSubstr("User:eve"), HasSubstr("User:mallory")));
  EXPECT_EQ(KeepOwn(), "");
}

TEST_F(FailbackProofTest, ARevokedRightAndADeletedGroupDoNotReturnUnnoticed) {
  Write("ab");
  for (const char* group : {"g", "gone"}) Commit(source, group, 1);
  Allow(source, {Reads("*", "stays"), Reads("t+", "eve"),
                 Reads("g", "mallory", metadata::AclResource::kGroup)});
  FailOverAndAdopt([this] {
    Change(target, metadata::UpdateSecurityCommand{
                       .remove_acls = {Reads("t", "eve"),
                                       Reads("g", "mallory", metadata::AclResource::kGroup)}});
    DeleteGroup(target, "gone");
  });
  ExpectRefusal(AllOf(HasSubstr("User:eve"), HasSubstr("User:mallory"),
                      Not(HasSubstr("User:stays")),
                      HasSubstr("which the source doesn't have: 'gone'.")));
  EXPECT_EQ(source.image()->security()->acls->size(), 4u) << "it has added one, and removed none";
  Change(source, metadata::UpdateSecurityCommand{
                     .remove_acls = {Reads("t+", "eve"),
                                     Reads("g", "mallory", metadata::AclResource::kGroup)}});
  DeleteGroup(source, "gone");
  EXPECT_EQ(Differences(), "");
  EXPECT_EQ(TryPromotion(Vouched()), "");
}

TEST_F(FailbackProofTest, ADeletedTopicIsNamedAndAPersonCanKeepIt) {
  AddTopic(source, "old");
  FailOverAndAdopt([this] {
    Change(target, metadata::DeleteTopicCommand{"old"});
    Change(source, metadata::UpdateTopicConfigCommand{"old", {{"writes", "off"}}});
  });
  ExpectRefusal(HasSubstr("the source doesn't have them: 'old'"));
  EXPECT_EQ(KeepOwn(), "");
  EXPECT_THAT(notes_, HasSubstr("'old'. That stays"));
}

// ---- a topic that can't catch up ----

class StoppedTopicTest : public ProofTest {
 protected:
  void SetUp() override {
    GuardSource();
    AddTopic(source, "scratch");
    Write("abc");
    Commit(source, "g", 1);
    Follow();
    Run();
  }
  void WriteScratch() {
    source.AtLeader<broker::ProduceCommand>(&broker::ReplicaManager::Produce, "scratch", 0,
                                            {.batch = Batch("x"), .reply = [](const auto&) {}});
    Run(1s);
  }
  void ExpectThatOthersMove() {
    Commit(source, "g", 2);
    Run(20s);
    EXPECT_EQ(Offsets(), "t-0:2");
    const auto warning = HasSubstr("don't wait for these topics, which can't catch up: 'scratch'");
    EXPECT_THAT(Problems(), warning);
    EXPECT_NE(TryPromotion(Vouched()), "");
    Commit(source, "g", 3);
    EXPECT_EQ(TryPromotion(Vouched("t")), "");
    EXPECT_THAT(notes_, warning);
    EXPECT_EQ(Offsets(), "t-0:3");
  }
};

TEST_F(StoppedTopicTest, ThatIsCreatedAgainHoldsUpNoOther) {
  Change(source, metadata::DeleteTopicCommand{"scratch"});
  AddTopic(source, "scratch");
  EXPECT_THAT(Differences(), HasSubstr("deleted topic 'scratch', or has created it again"));
  ExpectThatOthersMove();
}

TEST_F(StoppedTopicTest, ThatHasLostRecordsHoldsUpNoOther) {
  WhilePaused([this] {
    WriteScratch();
    source.AtLeader(&broker::ReplicaManager::DeleteRecords, "scratch", 0,
                    {Offset(1), kNever, [](const auto&) {}});
    Run(1s);
  });
  EXPECT_THAT(Differences(), HasSubstr("Topic 'scratch' has stopped"));
  ExpectThatOthersMove();
}

TEST_F(StoppedTopicTest, ThatIsHiddenHoldsUpNoOther) {
  rights_.hidden = {"scratch"};
  ExpectThatOthersMove();
}

TEST_F(StoppedTopicTest, ThatCantBeReadHoldsUpNoOther) {
  WhilePaused([this] {
    WriteScratch();
    rights_.unreadable = "scratch";
  });
  ExpectThatOthersMove();
}

TEST_F(ProofTest, ForceNamesTheAgeOfTheOffsetsAlsoAfterARestart) {
  Write("ab");
  Commit(source, "g", 1);
  Follow();
  Run(30s);
  source.KillAll();
  Run(100s);
  v1::PromoteMirrorRequest force;
  force.set_force(true);
  EXPECT_EQ(DryRun(force), "");
  EXPECT_THAT(notes_, testing::ContainsRegex("were read at the source 10[0-6] s ago"));
  EXPECT_TRUE(target.image()->FindTopic("t")->mirror->follows());
  Restart(target);
  Run(3s);
  EXPECT_EQ(Force(), "");
  EXPECT_THAT(notes_, testing::ContainsRegex("were last changed 1[234][0-9] s ago"));
}

// ---- many partitions over a long link ----

// The simulated network has a delay, and no limit of its bandwidth. So the time counts round trips.
TEST_F(ProofTest, VerifyReadsManyPartitionsInTheSameRoundTrips) {
  constexpr int kPartitions = 40;
  Change(source, metadata::CreatePartitionsCommand{"t", kPartitions});
  for (int i = 0; i < kPartitions; ++i) ASSERT_TRUE(Append(source, Batch("a"), i).ok());
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(Append(source, Batch("x", -1, 700'000)).ok());
  Follow();
  ASSERT_TRUE(Verify(*this, "t").ok()) << "it opens the connections";
  constexpr Duration kRoundTrip = 80ms;
  source.network.SetLink(BrokerHost(1), MirrorHost(1), {kRoundTrip, kRoundTrip, 0});
  MonotonicTime began = world.Now();
  EXPECT_EQ(Verify(*this, "t")->record_count(), 6);
  EXPECT_LT(world.Now() - began, 4 * kRoundTrip) << "the leader, its ends, and one fetch";
  began = world.Now();
  const auto equal = std::make_shared<int>();
  for (int i = 0; i < kPartitions; ++i) {
    v1::VerifyMirrorRequest request;
    request.set_source(kMirrorName);
    request.set_topic("t");
    request.set_partition(i);
    target.Any()->handlers().mirrors->VerifyMirror({}, request, [equal](const auto& response) {
      *equal += response.ok() && response->finished() && response->differences().empty();
    });
  }
  world.RunUntil([&] { return *equal == kPartitions; }, 10s);
  EXPECT_EQ(*equal, kPartitions);
  EXPECT_LT(world.Now() - began, 10 * kRoundTrip);
}

}  // namespace
}  // namespace catamaran::sim
