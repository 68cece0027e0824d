// With allow.everyone.if.no.acl.found, guarded records get no open name, and no ACL changes
// unnoticed (A5 to A8 in broker/security/README.md).
#include "broker/front/api/cluster/metadata_watch.h"
#include "broker/mirror/controller/comparison.h"
#include "broker/mirror/restore/plan.h"
#include "broker/queue/service/author.h"
#include "broker/security/acl_authorizer.h"
#include "broker/service/schemas/subject_rights.h"
#include "gmock/gmock.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/open_names.h"
#include "tests/broker/image_fixture.h"

namespace catamaran::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class GuardedRecordsTest : public ImageTest {
 protected:
  void SetUp() override {
    Brokers(1);
    Set(metadata::kOpenNamesName, "true");
  }
  void Set(const char* name, const char* value) {
    Run(metadata::UpdateConfigCommand{.set = {{name, value}}});
  }
  static metadata::Acl Reading(const std::string& topic, const std::string& user = "ada",
                               const std::string& host = "*") {
    using namespace metadata;
    return {AclResource::kTopic, AclPattern::kLiteral, topic, "User:" + user, host,
            AclOperation::kRead, AclEffect::kAllow};
  }
  void Guard(const std::string& topic) {
    Run(metadata::UpdateSecurityCommand{.add_acls = {Reading(topic)}});
  }
};

TEST_F(GuardedRecordsTest, DeadLettersCopyThemOnlyToAGuardedTopic) {
  EXPECT_TRUE(CheckCopiesStayGuarded(*image_, {"cars", "pay"}, "dead").ok());
  Guard("pay");
  EXPECT_THAT(CheckCopiesStayGuarded(*image_, {"cars", "pay"}, "dead").ToString(),
              HasSubstr("records of 'pay'"));
  Set(metadata::kOpenNamesName, "false");
  EXPECT_TRUE(CheckCopiesStayGuarded(*image_, {"cars", "pay"}, "dead").ok());
  Set(metadata::kOpenNamesName, "true");
  Guard("dead");
  EXPECT_TRUE(CheckCopiesStayGuarded(*image_, {"cars", "pay"}, "dead").ok());
}

TEST_F(GuardedRecordsTest, OnlyAnOpenTopicOfThisClusterIsRestoredToAnOpenName) {
  const auto restore = [this](const char* topic, const char* new_name, Uuid cluster) {
    const tier::Inventory inventory{.topics = {{.name = topic, .folder = {cluster}}}};
    return mirror::PlanRestore({.topic = topic, .new_name = new_name, .skips_schemas = true},
                               inventory, {}, *image_, {})
        .status()
        .ToString();
  };
  const Uuid own = image_->cluster_id().uuid;
  const Uuid other = Uuid::FromRandom(7, 7);
  Guard("pay");
  EXPECT_EQ(restore("cars", "copy", own), "OK");
  EXPECT_THAT(restore("pay", "copy", own), HasSubstr("guards the records of 'pay'"));
  EXPECT_THAT(restore("cars", "cars", other), HasSubstr("another cluster's"));
  EXPECT_EQ(restore("cars", "pay", other), "OK");
}

TEST_F(GuardedRecordsTest, OnlyTheSubjectsOfAnOpenTopicAreOpen) {
  Guard("pay");
  Run(metadata::UpdateSecurityCommand{.add_acls = {Reading("com.Bob", "bob")}});
  Counters counters;
  AclAuthorizer authorizer({.permissions = PermissionMode::kEnforce}, &SystemClock(), &counters,
                           nullptr);
  authorizer.OnImage(*image_);
  authorizer.Confirm(SystemClock().Now());
  const Caller bob{.principal = "User:bob"};
  const auto rights = [&](const char* subject) {
    const bool reads =
        AuthorizeSubject(authorizer, *image_, bob, Operation::kDescribe, subject).ok();
    EXPECT_EQ(MayReadSubject(authorizer, *image_, bob, subject), reads) << subject;
    return Cat(
        reads ? "r" : "",
        AuthorizeSubject(authorizer, *image_, bob, Operation::kWrite, subject).ok() ? "w" : "");
  };
  EXPECT_EQ(rights("cars-value"), "rw");
  EXPECT_EQ(rights("pay-value"), "");
  EXPECT_EQ(rights("com.Payment"), "");
  EXPECT_EQ(rights("com.Bob"), "r");
}

TEST_F(GuardedRecordsTest, SubjectsNeedNoExplanationWithoutOpenNames) {
  struct Counting final : Authorizer {
    AccessExplanation Explain(const Caller&, Operation, const NamedResource&) const override {
      ++explained;
      return {};
    }
    bool Allows(const Caller&, Operation, const NamedResource& resource) const override {
      return resource.kind == Resource::kTopic;
    }
    mutable int explained = 0;
  } authorizer;
  const Caller bob{.principal = "User:bob"};
  for (const char* value : {"true", "false"}) {
    Set(metadata::kOpenNamesName, value);
    EXPECT_TRUE(MayReadSubject(authorizer, *image_, bob, "com.Bob"));
    EXPECT_TRUE(AuthorizeSubject(authorizer, *image_, bob, Operation::kWrite, "com.Bob").ok());
    EXPECT_EQ(authorizer.explained, 2) << value;
  }
}

TEST_F(GuardedRecordsTest, AWatchNoticesTheSetting) {
  RightsChanges changes;
  for (const char* value : {"true", "false", "true"}) {
    Set(metadata::kOpenNamesName, value);
    const MetadataRevision changed = image_->revision();
    EXPECT_EQ(changes.Look(*image_, {}).revision, changed);
    Set("moves.partitions", Cat(changed.value()).c_str());
    EXPECT_EQ(changes.Look(*image_, {}).revision, changed);
  }
}

// The source has the topic "t".
class GuardedCopiesTest : public GuardedRecordsTest {
 protected:
  void Begin(bool copies_acls, mirror::AclSet acls) {
    Run(metadata::UpdateMirrorCommand{
        {.name = "old", .cluster_id = "c", .topics = {"*"}, .copies_acls = copies_acls}});
    source_.acls = std::move(acls);
    source_.topics["t"] = {
        .partitions = std::vector<mirror::Bounds>(1),
        .settings = {
            {"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}}};
  }
  mirror::Comparison Compare() { return {source_, image_->mirrors().at("old"), image_}; }
  void UpdateAcls() {
    for (const metadata::UpdateSecurityCommand& command : Compare().Acls().commands) Run(command);
  }
  std::string UpdateTopic() {
    const auto command = Compare().PlanTopic("t");
    if (command.ok() && command->has_value()) Run(**command);
    return command.status().ToString();
  }
  const mirror::AclSet& Here() { return *image_->security()->acls; }

  const metadata::Acl placeholder_ = mirror::PlaceholderFor(metadata::AclResource::kTopic, "t", "");
  mirror::SourceSnapshot source_;
};

TEST_F(GuardedCopiesTest, ATopicGetsItsAclsFirstAndNeverLosesTheLast) {
  Begin(/*copies_acls=*/true, {Reading("*")});
  EXPECT_THAT(UpdateTopic(), HasSubstr("waits until its ACLs are copied"));
  EXPECT_FALSE(Compare().NeedsPerson("t"));
  for (int round = 0; round < 2; ++round) {
    UpdateAcls();
    EXPECT_THAT(Here(), ElementsAre(Reading("t")));
  }
  EXPECT_EQ(UpdateTopic(), "OK");
  source_.acls->clear();
  UpdateAcls();
  EXPECT_THAT(Here(), ElementsAre(placeholder_));
  EXPECT_THAT(Compare().Acls().commands, IsEmpty());
  source_.acls = {Reading("t", "bob")};
  UpdateAcls();
  EXPECT_THAT(Here(), ElementsAre(Reading("t", "bob")));
}

TEST_F(GuardedCopiesTest, WithoutAclsOnlyWhatEverybodyCanReadThereIsCopied) {
  Begin(/*copies_acls=*/false, {Reading("t")});
  UpdateAcls();
  EXPECT_THAT(UpdateTopic(), HasSubstr("ACLs guard it at the source"));
  EXPECT_TRUE(Compare().NeedsPerson("t"));
  source_.acls.reset();
  EXPECT_THAT(UpdateTopic(), HasSubstr("aren't read yet"));
  source_.hides_acls = true;
  EXPECT_THAT(UpdateTopic(), HasSubstr("can't read its ACLs"));
  ASSERT_EQ(image_->FindTopic("t"), nullptr);
  source_.hides_acls = false;
  source_.acls = {Reading("t"), Reading("t", "*")};
  EXPECT_EQ(UpdateTopic(), "OK");
  UpdateAcls();
  EXPECT_TRUE(IsOpenTopic(*image_, "t"));
}

TEST_F(GuardedCopiesTest, ACopyIsClosedWhenTheSourceBeginsToGuardIt) {
  Begin(/*copies_acls=*/false, {});
  ASSERT_EQ(UpdateTopic(), "OK");
  source_.acls.reset();
  source_.hides_acls = true;
  EXPECT_THAT(Compare().Acls().problems.all(), ElementsAre(HasSubstr("can't read its ACLs")));
  source_.hides_acls = false;
  source_.acls = {Reading("t")};
  UpdateAcls();
  EXPECT_THAT(Here(), ElementsAre(placeholder_));
}

TEST_F(GuardedCopiesTest, OrphanedAclsLeaveAPlaceholderForAnotherTopicWithTheirName) {
  Begin(/*copies_acls=*/true, {});
  Topic("live", 1, {1});
  Topic("deleted", 1, {1});
  Topic("own", 1, {1});
  Run(metadata::DeleteTopicCommand{.name = "deleted"});
  ASSERT_EQ(image_->trash().size(), 1u);
  Guard("own");
  for (const char* name : {"live", "deleted", "own", "gone"}) {
    metadata::Acl copied = Reading(name, "bob");
    copied.mirror = "old";
    Run(metadata::UpdateSecurityCommand{.add_acls = {copied}});
  }
  ASSERT_EQ(Compare().Acls().commands.size(), 1u);
  UpdateAcls();
  const auto closing = [](const char* name) {
    return mirror::PlaceholderFor(metadata::AclResource::kTopic, name, "");
  };
  EXPECT_THAT(Here(), ElementsAre(closing("deleted"), closing("live"), Reading("own")));
  EXPECT_THAT(Compare().Acls().commands, IsEmpty());
}

TEST_F(GuardedCopiesTest, ATopicThatEverybodyCanOnlyReadGetsItsAclsFirst) {
  Begin(/*copies_acls=*/true, {Reading("t", "*")});
  EXPECT_THAT(UpdateTopic(), HasSubstr("waits until its ACLs are copied"));
  UpdateAcls();
  EXPECT_EQ(UpdateTopic(), "OK");
}

TEST_F(GuardedCopiesTest, OffsetsWaitOnlyForATopicWhoseAclsCanCome) {
  Begin(/*copies_acls=*/true, {Reading("t")});
  mirror::Remarks remarks;
  EXPECT_FALSE(Compare().Offsets(&remarks).has_value());
  source_.acls.reset();
  EXPECT_FALSE(Compare().Offsets(&remarks).has_value());
  source_.hides_acls = true;
  EXPECT_THAT(Compare().Offsets(&remarks).value().stopped, ElementsAre("t"));
  source_.hides_acls = false;
  source_.acls.emplace();
  for (int i = 0; i <= 90'000; ++i) source_.acls->insert(Reading("t", Cat(i)));
  EXPECT_THAT(Compare().Acls().problems.all(), ElementsAre(HasSubstr("over 90000 ACLs")));
  EXPECT_THAT(Compare().Offsets(&remarks).value().stopped, ElementsAre("t"));
}

TEST_F(GuardedCopiesTest, OpenCopiesAreNamedWhileTheAclsToCopyAreHidden) {
  Begin(/*copies_acls=*/true, {});
  ASSERT_EQ(UpdateTopic(), "OK");
  source_.acls.reset();
  source_.hides_acls = true;
  EXPECT_THAT(Compare().Acls().problems.all(), ElementsAre(HasSubstr("covers topic 't'")));
}

TEST_F(GuardedCopiesTest, NetworksAreCopiedUnlessTheUpgradeHasTurnedThatOff) {
  Set(metadata::kMirroredNetworksName, "false");
  Begin(/*copies_acls=*/true, {Reading("t", "ada", "10.0.0.0/8")});
  UpdateAcls();
  EXPECT_THAT(Here(), ElementsAre(placeholder_));
  Set(metadata::kMirroredNetworksName, "true");
  UpdateAcls();
  EXPECT_THAT(Here(), ElementsAre(Reading("t", "ada", "10.0.0.0/8")));
}

}  // namespace
}  // namespace catamaran::broker
