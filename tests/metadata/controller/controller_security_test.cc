// Users, ACLs and quotas: decided, replayed, in snapshots, and in calls between members.
#include <cmath>
#include <string>
#include <vector>

#include "base/text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "metadata/image/budgets.h"
#include "metadata/image/entry_codec.h"
#include "metadata/image/security_records.h"
#include "metadata/image/security_rules.h"
#include "metadata/image/stored_levels.h"
#include "metadata/service/call_codec.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class ControllerSecurityTest : public testing::Test {
 protected:
  using Expect = UserChange::Expect;

  void SetUp() override { ASSERT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok()); }

  static UserChange WithPassword(std::string name, std::string salt = "salt") {
    const std::string key(32, 'k');
    return {
        .name = std::move(name),
        .credentials = {{ScramHash::kSha256, ScramCredential{4096, std::move(salt), key, key}}}};
  }
  static Acl Reading(std::string name, AclPattern pattern = AclPattern::kLiteral,
                     std::string principal = "User:ada") {
    return {AclResource::kTopic, pattern,          std::move(name), std::move(principal), "*",
            AclOperation::kRead, AclEffect::kAllow};
  }

  // As from another broker: the command and the answer go through their messages.
  absl::StatusOr<SecurityAnswer> Change(const UpdateSecurityCommand& command,
                                        const std::string& request_id = "") {
    const Buffer sent = EncodeCall(1, command, {.request_id = request_id}, raft::Term());
    CATAMARAN_ASSIGN_OR_RETURN(const DecodedCall call,
                               DecodeCall(DecodeMetadataMessage(sent).value().call()));
    const Buffer reply =
        EncodeReply(1, MetadataRevision(1), machine_.Run(call.command, call.options));
    CATAMARAN_ASSIGN_OR_RETURN(const Answer answer,
                               DecodeReply(DecodeMetadataMessage(reply).value().reply()));
    return std::get<SecurityAnswer>(answer);
  }
  Reason Refusal(const UpdateSecurityCommand& command, const std::string& request_id = "") {
    return ReasonOf(Change(command, request_id).status());
  }
  const SecurityState& state() const { return *machine_.image()->security(); }

  Machine machine_;
};

TEST_F(ControllerSecurityTest, ARecordBeforeItsFeatureLevelIsDamage) {
  Record level;
  level.mutable_feature_level()->set_metadata_level(kStoredLevelOfSecurity - 1);
  Record acl;
  WriteAcl(Reading("cars"), acl.mutable_acl());
  ImageBuilder builder(std::make_shared<MetadataImage>());
  ASSERT_TRUE(builder.Replay(level).ok());
  EXPECT_EQ(ReasonOf(builder.Replay(acl)), Reason::kCorruptLog);
}

TEST_F(ControllerSecurityTest, ABrokersListenersHaveALimit) {
  RegisterBrokerCommand broker{.broker = BrokerId(1),
                               .directory = DirectoryId{Uuid::FromRandom(1, 1)},
                               .incarnation = IncarnationId{Uuid::FromRandom(2, 2)},
                               .address = "h:1",
                               .cluster = TestCluster()};
  for (size_t i = 0; i < kBrokerEndpointsMax; ++i) broker.endpoints[Cat("l", i)] = "h:2";
  EXPECT_TRUE(machine_.Run(broker).ok());
  broker.endpoints["one more"] = "h:3";
  EXPECT_EQ(ReasonIn(machine_.Run(broker)), Reason::kInvalidArgument);
}

TEST_F(ControllerSecurityTest, OnlyANewPasswordIsANewVersion) {
  const auto version = [this] { return state().users->at("ada").password_version; };
  ASSERT_TRUE(Change({.users = {WithPassword("ada")}}).ok());
  const MetadataRevision first = version();
  EXPECT_GT(first.value(), 0);
  ASSERT_TRUE(Change({.users = {{.name = "ada", .add_groups = {"ops", "dev"}}}}).ok());
  ASSERT_TRUE(Change({.users = {{.name = "ada", .remove_groups = {"dev"}}}}).ok());
  EXPECT_THAT(state().users->at("ada").groups, testing::ElementsAre("ops"));
  EXPECT_EQ(version(), first);
  ASSERT_TRUE(Change({.users = {WithPassword("ada", "pepper")}}).ok());
  const MetadataRevision second = version();
  EXPECT_GT(second, first);
  ASSERT_TRUE(Change({.users = {{.name = "ada", .remove = true}}}).ok());
  EXPECT_TRUE(state().users->empty());
  ASSERT_TRUE(Change({.users = {WithPassword("ada", "pepper")}}).ok());
  EXPECT_GT(version(), second);
  ASSERT_TRUE(Change({.users = {{.name = "ada", .credentials = {{ScramHash::kSha256, {}}}}}}).ok());
  EXPECT_TRUE(state().users->empty());
}

TEST_F(ControllerSecurityTest, ADeletedUserLosesItsAllowancesAndKeepsItsDenials) {
  Acl denial = Reading("wages");
  denial.effect = AclEffect::kDeny;
  const Acl of_another = Reading("cars", AclPattern::kLiteral, "User:adam");
  const std::vector<Acl> acls = {Reading("cars"), Reading("b", AclPattern::kPrefixed), denial,
                                 of_another};
  for (const UserChange& deletion :
       {UserChange{.name = "ada", .remove = true},
        UserChange{.name = "ada", .credentials = {{ScramHash::kSha256, {}}}}}) {
    ASSERT_TRUE(Change({.users = {WithPassword("ada")}, .add_acls = acls}).ok());
    ASSERT_TRUE(Change({.users = {WithPassword("ada", "pepper")}}).ok());
    EXPECT_EQ(state().acls->size(), acls.size());
    ASSERT_TRUE(Change({.users = {deletion}}).ok());
    EXPECT_THAT(*state().acls, testing::ElementsAre(of_another, denial));
  }
  // The user of a certificate is stored only while it has groups.
  ASSERT_TRUE(Change({.users = {{.name = "adam", .add_groups = {"ops"}}}}).ok());
  ASSERT_TRUE(Change({.users = {{.name = "adam", .remove_groups = {"ops"}}}}).ok());
  EXPECT_TRUE(state().acls->contains(of_another));
}

TEST_F(ControllerSecurityTest, AFilterFindsAHostInAnySpellingExceptForAMirror) {
  const auto from = [](const char* host, const char* mirror = "") {
    Acl acl = Reading("cars");
    acl.host = host;
    acl.mirror = mirror;
    return acl;
  };
  ASSERT_TRUE(
      Change({.add_acls = {from("10.0.0.5/8"), from("10.0.0.6/8", "old"), from("10.0.0.7/8", "old"),
                           from("10.0.0.0/9"), from("0:0:0:0:0:0:0:1"), from("*")}})
          .ok());
  const auto removed = [this](const Acl& filter) {
    return Change({.remove_acls = {filter}}).value().acls_removed;
  };
  using testing::ElementsAre;
  EXPECT_THAT(removed(from("10.0.0.6/8", "old")), ElementsAre(from("10.0.0.6/8")));
  EXPECT_THAT(removed(from("10.0.0.0/8")), ElementsAre(from("10.0.0.5/8"), from("10.0.0.7/8")));
  EXPECT_THAT(removed(from("::1")), ElementsAre(from("0:0:0:0:0:0:0:1")));
  EXPECT_THAT(removed(from("no host")), ElementsAre());
}

TEST_F(ControllerSecurityTest, ARefusalChangesNothingAndARetrySucceeds) {
  UserChange create = WithPassword("ada");
  create.expect = Expect::kNew;
  ASSERT_TRUE(Change({.users = {create}}, "r1").ok());
  const ImageRef before = machine_.image();
  create.credentials = WithPassword("ada", "the salt of a retry").credentials;
  EXPECT_TRUE(Change({.users = {create}}, "r1").ok());
  EXPECT_EQ(Refusal({.users = {WithPassword("bob")}}, "r1"), Reason::kInvalidArgument);
  EXPECT_EQ(Refusal({.users = {WithPassword("bob"), create}, .add_acls = {Reading("cars")}}),
            Reason::kUserExists);
  EXPECT_EQ(Refusal({.users = {{.name = "bob", .expect = Expect::kExisting, .remove = true}}}),
            Reason::kUnknownUser);
  EXPECT_TRUE(*machine_.image() == *before);
}

TEST_F(ControllerSecurityTest, RefusesWhatIsNotValid) {
  std::vector<UpdateSecurityCommand> bad;
  const auto user = [&bad]() -> UserChange& {
    return bad.emplace_back().users.emplace_back(WithPassword("ada"));
  };
  const auto acl = [&bad]() -> Acl& {
    return bad.emplace_back().add_acls.emplace_back(Reading("a"));
  };
  for (const char* name : {"", "*", "ANONYMOUS", "a\nb"}) user().name = name;
  user().name = std::string(kSecurityNameBytesMax + 1, 'a');
  for (int32_t iterations : {0, 4095, 16385}) {
    user().credentials.begin()->second->iterations = iterations;
  }
  user().credentials.begin()->second->salt = "";
  user().credentials.begin()->second->stored_key = "short";
  user().credentials[ScramHash{3}] = std::nullopt;
  user().add_groups = {"Group:ops"};
  for (const char* principal : {"", "ada", "User:", "Group:*", "Broker:1"})
    acl().principal = principal;
  for (const char* host : {"", "localhost", "10.0.0.0/33", "localhost/8"}) acl().host = host;
  acl().name = "";
  acl().resource = AclResource::kCluster;
  acl().resource = AclResource{6};
  acl().pattern = AclPattern::kMatch;
  acl().operation = AclOperation::kAny;
  acl().effect = AclEffect::kAny;
  bad.push_back({.users = {{.name = "ada", .expect = Expect::kNew}}});
  bad.push_back({.remove_acls = {Acl{.operation = AclOperation{0}}}});
  bad.push_back({.add_acls = std::vector<Acl>(kSecurityChangesMax + 1, Reading("a"))});
  bad.push_back({.quotas = {{{}, {{QuotaKind::kMutations, 1}}}}});
  bad.push_back({.quotas = {{{.user = "ada"}, {{QuotaKind{4}, 1}}}}});
  for (double limit : {0.0, -1.0, std::nan(""), HUGE_VAL}) {
    bad.push_back({.quotas = {{{.user = "ada"}, {{QuotaKind::kMutations, limit}}}}});
  }
  bad.push_back({.secret = "short"});
  for (size_t i = 0; i < bad.size(); ++i) EXPECT_EQ(Refusal(bad[i]), Reason::kInvalidArgument) << i;
  EXPECT_FALSE(CheckUserChange(WithPassword("\xff")).ok());
  EXPECT_FALSE(CheckAclFilter({.name = "\xff"}).ok());
}

TEST_F(ControllerSecurityTest, FiltersMatchAsInKafka) {
  const Acl all = Reading("*");
  const Acl cars = Reading("cars");
  const Acl of_bob = Reading("cars", AclPattern::kLiteral, "User:bob");
  const Acl prefix = Reading("ca", AclPattern::kPrefixed);
  const Acl same_prefix = Reading("cars", AclPattern::kPrefixed);
  const std::vector<Acl> acls = {all, cars, of_bob, prefix, same_prefix, Reading("cars2"), cars};
  EXPECT_EQ(Change({.add_acls = acls}).value().acls_added, 6);
  EXPECT_EQ(Change({.add_acls = acls}).value().acls_added, 0);
  const auto removed = [&](const Acl& filter) {
    std::vector<Acl> gone = Change({.remove_acls = {filter, filter}}).value().acls_removed;
    EXPECT_EQ(Change({.add_acls = acls}).value().acls_added, std::ssize(gone));
    return gone;
  };
  using testing::ElementsAre;
  EXPECT_THAT(removed(cars), ElementsAre(cars));
  EXPECT_THAT(removed({.name = "*"}), ElementsAre(all));
  EXPECT_THAT(removed({.name = "cars"}), ElementsAre(cars, of_bob, same_prefix));
  EXPECT_THAT(removed({.principal = "User:bob"}), ElementsAre(of_bob));
  EXPECT_THAT(removed({.pattern = AclPattern::kMatch, .name = "cars"}),
              ElementsAre(all, cars, of_bob, prefix, same_prefix));
  EXPECT_THAT(removed({.resource = AclResource::kGroup, .name = "cars"}), ElementsAre());
  EXPECT_THAT(removed({.effect = AclEffect::kDeny}), ElementsAre());
  EXPECT_EQ(removed({}).size(), 6u);
}

TEST_F(ControllerSecurityTest, AQuotaKeepsItsOtherLimits) {
  const QuotaEntity entity{.user = "ada", .client_id = ""};
  const auto set = [&](QuotaKind kind, std::optional<double> limit) {
    return Change({.quotas = {{entity, {{kind, limit}}}}}).ok();
  };
  ASSERT_TRUE(set(QuotaKind::kProducedBytes, 1e6) && set(QuotaKind::kRequestTime, 0.5));
  ASSERT_TRUE(set(QuotaKind::kProducedBytes, std::nullopt));
  EXPECT_EQ(*state().quotas, (SecurityState::Quotas{{entity, {{QuotaKind::kRequestTime, 0.5}}}}));
  ASSERT_TRUE(set(QuotaKind::kRequestTime, std::nullopt) &&
              set(QuotaKind::kMutations, std::nullopt));
  EXPECT_TRUE(state().quotas->empty());
}

TEST_F(ControllerSecurityTest, EachPartIsSharedHashedAndInSnapshots) {
  StableHash untouched;
  HashSecurity(state(), untouched);
  EXPECT_EQ(untouched.value(), StableHash().value());
  const std::string secret(kClusterSecretBytes, 's');
  const std::vector<UpdateSecurityCommand> commands = {
      {.secret = secret},
      {.users = {WithPassword("ada")}},
      {.add_acls = {Reading("cars")}},
      {.quotas = {{{.client_id = "app"}, {{QuotaKind::kConsumedBytes, 9}}}}}};
  for (const UpdateSecurityCommand& command : commands) {
    const ImageRef before = machine_.image();
    ASSERT_TRUE(Change(command).ok());
    const MetadataImage& after = *machine_.image();
    EXPECT_EQ(state().users == before->security()->users, command.users.empty());
    EXPECT_EQ(state().acls == before->security()->acls, command.add_acls.empty());
    EXPECT_EQ(state().quotas == before->security()->quotas, command.quotas.empty());
    const ImageRef without = LoadSnapshot(SnapshotRecords(*before), after.revision()).value();
    EXPECT_FALSE(*without == after);
    EXPECT_NE(without->StateHash(), after.StateHash());
    CheckRebuild(after);
    EXPECT_TRUE(*DecodeSnapshot(EncodeSnapshot(after)).value() == after);
  }
  const ImageRef before = machine_.image();
  ASSERT_TRUE(Change({.secret = std::string(kClusterSecretBytes, 't')}).ok());
  EXPECT_EQ(machine_.image()->security(), before->security());
}

TEST_F(ControllerSecurityTest, ARecordThatDoesNotFitIsCorrupt) {
  ASSERT_TRUE(Change({.add_acls = {Reading("cars")}}).ok());
  std::vector<Record> records(6);
  WriteAcl(Reading("cars"), records[0].mutable_acl());
  WriteAcl(Reading("bikes"), records[1].mutable_acl());
  records[1].mutable_acl()->set_removed(true);
  WriteAcl(Reading("bikes"), records[2].mutable_acl());
  records[2].mutable_acl()->set_effect(256 + 3);
  records[3].mutable_user()->set_removed(true);
  records[4].mutable_quota()->set_user("ada");
  records[5].mutable_secret();
  for (const Record& record : records) {
    EXPECT_EQ(ReasonOf(ImageBuilder(machine_.image()).Replay(record)), Reason::kCorruptLog);
  }
}

TEST_F(ControllerSecurityTest, TakesUpToItsLimits) {
  UpdateSecurityCommand users;
  UpdateSecurityCommand quotas;
  const auto quota = [](std::string user) {
    return QuotaChange{{.user = std::move(user)}, {{QuotaKind::kMutations, 1}}};
  };
  for (size_t i = 0; i < kUsersMax; ++i) users.users.push_back(WithPassword(Cat("u", i)));
  for (size_t i = 0; i < kQuotasMax; ++i) quotas.quotas.push_back(quota(Cat("u", i)));
  ASSERT_TRUE(machine_.Run(users).ok() && machine_.Run(quotas).ok());
  UpdateSecurityCommand acls;
  while (state().acls->size() < kAclsMax) {
    acls.add_acls.clear();
    for (size_t i = 0; i < kSecurityChangesMax; ++i) {
      acls.add_acls.push_back(Reading(Cat("a-topic-with-a-long-name-", state().acls->size() + i)));
    }
    ASSERT_TRUE(machine_.Run(acls).ok());
  }
  EXPECT_EQ(Refusal({.users = {WithPassword("more")}}), Reason::kLimitExceeded);
  EXPECT_EQ(Refusal({.quotas = {quota("more")}}), Reason::kLimitExceeded);
  EXPECT_EQ(Refusal({.add_acls = {Reading("more")}}), Reason::kLimitExceeded);
  EXPECT_EQ(Refusal({.remove_acls = {Acl()}}), Reason::kLimitExceeded);
  EXPECT_EQ(Refusal({.remove_acls = std::vector<Acl>(21, {.effect = AclEffect::kDeny})}),
            Reason::kLimitExceeded);
  EXPECT_EQ(Change({.remove_acls = acls.add_acls}).value().acls_removed.size(),
            kSecurityChangesMax);
}

TEST_F(ControllerSecurityTest, LogoutsHaveABudgetAndGoAfterTheirTokens) {
  const auto logout = [](const std::string& principal, int64_t expires, int64_t now = 0) {
    return UpdateSecurityCommand{.logout = Logout{principal, TimestampMs(expires)},
                                 .now = TimestampMs(now)};
  };
  ASSERT_TRUE(machine_.Run(UpdateConfigCommand{kNoBroker, {{kUserPercentName, "1"}}}).ok());
  for (int i = 1; i <= 100; ++i) ASSERT_TRUE(Change(logout("User:loud", i)).ok());
  EXPECT_EQ(Refusal(logout("User:loud", 9'000'000)), Reason::kLimitExceeded);
  EXPECT_TRUE(Change(logout("User:quiet", 9'000'000)).ok());
  CheckRebuild(*machine_.image());
  EXPECT_TRUE(Change(logout("User:loud", 9'000'000, 1'000'000)).ok());
  EXPECT_EQ(state().logouts->size(), 2u);
}

}  // namespace
}  // namespace catamaran::metadata
