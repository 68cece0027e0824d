// Open names, and ACLs for networks (A5 to A8 in broker/security/README.md).
#include "metadata/image/open_names.h"

#include <algorithm>
#include <string>

#include "gmock/gmock.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/stored_levels.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class OpenNamesTest : public testing::Test {
 protected:
  void Found(int32_t level) {
    machine_ = Machine();
    machine_.limits.first_feature_level = level;
    ASSERT_EQ(Run(ClaimControllerCommand{BrokerId(1)}), "OK");
    machine_.RegisterBroker(1, DirectoryId{Uuid::FromRandom(3, 1)});
  }
  std::string Run(const Command& command) {
    const absl::StatusOr<Answer> answer = machine_.Run(command);
    return answer.ok() ? "OK" : std::string(ReasonName(ReasonIn(answer)));
  }
  std::string Set(const char* name, const char* value) {
    return Run(UpdateConfigCommand{.set = {{name, value}}});
  }
  std::string Add(const Acl& acl) { return Run(UpdateSecurityCommand{.add_acls = {acl}}); }
  // "a+" is a prefix.
  static Acl On(std::string name, AclResource resource = AclResource::kTopic,
                std::string host = "*") {
    const bool is_prefix = std::erase(name, '+') > 0;
    return {resource,
            is_prefix ? AclPattern::kPrefixed : AclPattern::kLiteral,
            name,
            "User:ada",
            host,
            AclOperation::kRead,
            AclEffect::kDeny};
  }

  Machine machine_;
};

TEST_F(OpenNamesTest, ANameIsOpenUnlessAnAclOfItsKindCoversIt) {
  Random random(1);
  const auto any_name = [&random] {
    std::string name;
    for (int64_t size = random.Between(1, 4); size > 0; --size) name += "ab\xc3"[random.Below(3)];
    return name;
  };
  const auto any_kind = [&random] {
    return std::array{AclResource::kTopic, AclResource::kGroup,
                      AclResource::kTransactionalId}[random.Below(3)];
  };
  int open = 0;
  for (int round = 0; round < 500; ++round) {
    SecurityState::Acls acls;
    for (uint64_t count = random.Below(40); count > 0; --count)
      acls.insert(
          On(random.OneIn(100) ? "*" : any_name() + (random.OneIn(2) ? "+" : ""), any_kind()));
    for (int i = 0; i < 20; ++i) {
      const AclResource kind = any_kind();
      const std::string name = any_name();
      const bool expected = std::none_of(acls.begin(), acls.end(), [&](const Acl& acl) {
        return acl.resource == kind &&
               (acl.pattern == AclPattern::kPrefixed ? name.starts_with(acl.name)
                                                     : acl.name == name || acl.name == "*");
      });
      open += expected;
      ASSERT_EQ(IsOpenName(acls, kind, name), expected) << round;
    }
  }
  EXPECT_THAT(open, testing::AllOf(testing::Gt(2'000), testing::Lt(8'000)));
}

TEST_F(OpenNamesTest, SomeNamesAreNeverOpen) {
  for (const char* name : {"__consumer_offsets", "__transaction_state", "__catamaran_a", "*"})
    EXPECT_FALSE(IsOpenName({}, AclResource::kTopic, name)) << name;
  EXPECT_FALSE(IsOpenName({}, AclResource::kCluster, kClusterResourceName));
  EXPECT_TRUE(IsOpenName({}, AclResource::kTopic, "__mine"));
  EXPECT_FALSE(
      IsOpenName({On("g+", AclResource::kGroup)}, AclResource::kGroup, std::string(1'000, 'g')));
}

TEST_F(OpenNamesTest, AnAclIsTheLastUnlessAnotherCoversAllItsNames) {
  EXPECT_TRUE(LeavesOpen(On("ab"), {On("a"), On("abc+"), On("*", AclResource::kGroup)}));
  EXPECT_TRUE(LeavesOpen(On("ab+"), {On("ab"), On("abc+")}));
  EXPECT_TRUE(LeavesOpen(On("*"), {On("a+")}));
  for (const char* left : {"ab", "ab+", "a+", "*"})
    EXPECT_FALSE(LeavesOpen(On("ab"), {On(left)})) << left;
  EXPECT_FALSE(LeavesOpen(On("ab+"), {On("a+")}));
  EXPECT_FALSE(LeavesOpen(On(kClusterResourceName, AclResource::kCluster), {}));
}

TEST_F(OpenNamesTest, DeletingAUserOpensNoName) {
  Found(kFeatureLevelMin);
  ASSERT_EQ(Set(kOpenNamesName, "true"), "OK");
  UpdateSecurityCommand grant = {
      .users = {{.name = "ada", .add_groups = {"ops"}}},
      .add_acls = {On("a"), On("b+"), On("shared"), On("*", AclResource::kTransactionalId),
                   On(kClusterResourceName, AclResource::kCluster)}};
  for (Acl& acl : grant.add_acls) acl.effect = AclEffect::kAllow;
  grant.add_acls.push_back(On("sh+"));
  ASSERT_EQ(Run(grant), "OK");
  ASSERT_EQ(Run(UpdateSecurityCommand{.users = {{.name = "ada", .remove = true}}}), "OK");
  EXPECT_THAT(*machine_.image()->security()->acls,
              testing::ElementsAre(PlaceholderOf(On("a")), PlaceholderOf(On("b+")), On("sh+"),
                                   PlaceholderOf(On("*", AclResource::kTransactionalId))));
  for (const char* topic : {"a", "b1", "shared"})
    EXPECT_FALSE(IsOpenTopic(*machine_.image(), topic)) << topic;
}

TEST_F(OpenNamesTest, TheUpgradeOfAnOlderClusterOpensNothing) {
  const Acl network = On("a", AclResource::kTopic, "10.0.0.0/8");
  for (const bool copies_acls : {false, true}) {
    Found(kStoredLevelOfAclNetworks - 1);
    ASSERT_EQ(
        Run(UpdateMirrorCommand{{.name = "old", .topics = {"*"}, .copies_acls = copies_acls}}),
        "OK");
    ASSERT_EQ(Run(RaiseFeatureLevelCommand{kFeatureLevelMin}), "OK");
    EXPECT_FALSE(IsOpenTopic(*machine_.image(), "b"));
    EXPECT_EQ(DynamicValue(machine_.image()->configs(), kNoBroker, kMirroredNetworksName)
                  .value_or("unset"),
              copies_acls ? "false" : "unset");
    EXPECT_EQ(Set(kOpenNamesName, "true"), "OK");
    EXPECT_EQ(Add(network), "OK");
    EXPECT_TRUE(IsOpenTopic(*machine_.image(), "b"));
    EXPECT_FALSE(IsOpenTopic(*machine_.image(), "a"));
    CheckRebuild(*machine_.image());
  }
}

TEST_F(OpenNamesTest, AnUndeleteGivesGuardedRecordsNoOpenName) {
  Found(kFeatureLevelMax);
  ASSERT_EQ(Set(kOpenNamesName, "true"), "OK");
  ASSERT_EQ(Add(On("pay+")), "OK");
  for (const char* name : {"pay", "cars"}) {
    ASSERT_EQ(Run(CreateTopicCommand{name, 1, 1}), "OK");
    ASSERT_EQ(Run(DeleteTopicCommand{name}), "OK");
  }
  EXPECT_EQ(Run(UndeleteTopicCommand{.name = "cars", .new_name = "old"}), "OK");
  EXPECT_EQ(Run(UndeleteTopicCommand{.name = "pay", .new_name = "new"}), "INVALID_ARGUMENT");
  EXPECT_EQ(Run(UndeleteTopicCommand{.name = "pay", .new_name = "old", .swap = true}),
            "INVALID_ARGUMENT");
  EXPECT_EQ(Run(UndeleteTopicCommand{.name = "pay", .new_name = "pay.old"}), "OK");
}

}  // namespace
}  // namespace catamaran::metadata
