#include "broker/security/acl_authorizer.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/security/acl_index.h"
#include "broker/service/rights.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "metadata/image/open_names.h"
#include "tests/broker/image_fixture.h"
#include "tests/broker/test_audit.h"

namespace catamaran::broker {
namespace {

using metadata::Acl;
using metadata::AclEffect;
using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclResource;

// The rules of acl_index.h, by looking at every ACL.
struct NaiveAcls {
  bool Has(AclEffect effect, AclOperation operation, AclResource kind,
           const std::string& name) const {
    using enum AclOperation;
    return std::any_of(acls.begin(), acls.end(), [&](const Acl& acl) {
      const AclOperation own = acl.operation;
      const bool implied = (operation == kDescribe &&
                            (own == kRead || own == kWrite || own == kDelete || own == kAlter)) ||
                           (operation == kDescribeConfigs && own == kAlterConfigs);
      return acl.effect == effect && acl.resource == kind &&
             (own == kAll || own == operation || (implied && effect == AclEffect::kAllow)) &&
             (acl.principal == "User:*" || acl.principal == user || acl.principal == group) &&
             (acl.host == "*" || acl.host == host) &&
             (acl.pattern == AclPattern::kPrefixed ? name.starts_with(acl.name)
                                                   : acl.name == name || acl.name == "*");
    });
  }
  bool Allows(AclOperation operation, AclResource kind, const std::string& name) const {
    if (kind == AclResource::kCluster && operation == AclOperation::kIdempotentWrite &&
        AllowsSome(AclOperation::kWrite, AclResource::kTopic)) {
      return true;
    }
    if (Has(AclEffect::kDeny, operation, kind, name)) return false;
    return Has(AclEffect::kAllow, operation, kind, name) ||
           (kind == AclResource::kTopic &&
            (operation == AclOperation::kCreate || operation == AclOperation::kDelete) &&
            Allows(operation, AclResource::kCluster, metadata::kClusterResourceName));
  }
  bool AllowsSome(AclOperation operation, AclResource kind) const {
    return std::any_of(acls.begin(), acls.end(), [&](const Acl& acl) {
      return Allows(operation, kind, acl.name) || Allows(operation, kind, acl.name + "-other");
    });
  }

  metadata::SecurityState::Acls acls;
  std::string user, group, host;
};

TEST(AclIndexTest, AgreesWithANaiveModel) {
  const std::vector<std::string> names = {"a", "ab", "abc", "b", "ba", "*"};
  const std::vector<std::string> users = {"User:ada", "User:ad", "User:bob"};
  const std::vector<std::string> principals = {"User:ada", "User:bob", "User:*", "Group:ops"};
  const std::vector<std::string> hosts = {"*", "*", "10.0.0.1", "10.0.0.10"};
  int allowed = 0;
  int denied = 0;
  for (uint64_t seed = 0; seed < 300; ++seed) {
    Random random(seed);
    const auto any = [&random](const auto& values) { return values[random.Below(values.size())]; };
    const auto any_operation = [&random](int64_t first) {
      return static_cast<AclOperation>(random.Between(first, 12));
    };
    NaiveAcls model;
    for (uint64_t count = random.Below(80); count > 0; --count) {
      const auto kind = static_cast<AclResource>(random.Between(2, 5));
      const bool is_cluster = kind == AclResource::kCluster;
      model.acls.insert(
          {kind, !is_cluster && random.OneIn(2) ? AclPattern::kPrefixed : AclPattern::kLiteral,
           is_cluster ? metadata::kClusterResourceName : any(names), any(principals), any(hosts),
           any_operation(2), random.OneIn(3) ? AclEffect::kDeny : AclEffect::kAllow});
    }
    const AclIndex index(std::make_shared<metadata::SecurityState::Acls>(model.acls));
    for (int i = 0; i < 100; ++i) {
      model.user = any(users);
      model.group = random.OneIn(2) ? "Group:ops" : "Group:dev";
      model.host = random.OneIn(2) ? "10.0.0.1" : "10.0.0.2";
      const std::string address = Cat("ipv4:", model.host, ":5000");
      const AclSubject subject{{model.user, model.group}, address};
      const AclOperation operation = any_operation(3);
      const std::optional<Operation> asked = OperationOf(operation);
      if (!asked) continue;
      const auto kind = static_cast<AclResource>(random.Between(2, 4));
      const std::string name = kind == AclResource::kCluster
                                   ? metadata::kClusterResourceName
                                   : any(names) + (random.OneIn(3) ? "c" : "");
      const bool expected = model.Allows(operation, kind, name);
      ++(expected ? allowed : denied);
      ASSERT_EQ(index.Allows(subject, *asked, {*ResourceOf(kind), name}), expected) << seed;
      // The cluster's rights count only for a topic whose name is known.
      if (operation == AclOperation::kCreate || operation == AclOperation::kDelete) continue;
      ASSERT_EQ(index.Allows(subject, *asked, kAnyTopic),
                model.AllowsSome(operation, AclResource::kTopic))
          << seed;
    }
  }
  EXPECT_GT(std::min(allowed, denied), 2'000);
}

class AclAuthorizerTest : public ImageTest {
 protected:
  struct StillClock final : Clock {
    MonotonicTime Now() const override { return now; }
    TimestampMs WallNow() const override { return TimestampMs(1'000); }
    MonotonicTime now;
  };

  void SetUp() override {
    Run(metadata::ClaimControllerCommand{BrokerId(1)});
    Use(PermissionMode::kEnforce);
    authorizer_->Confirm(clock_.now);
  }
  void Use(PermissionMode mode) {
    options_.permissions = mode;
    authorizer_.emplace(options_, &clock_, &counters_, &audit_);
    authorizer_->OnImage(*image_);
  }
  void Change(const metadata::UpdateSecurityCommand& command) {
    Run(command);
    authorizer_->OnImage(*image_);
  }
  static Acl Reading(std::string principal, AclEffect effect = AclEffect::kAllow,
                     std::string host = "*") {
    return {AclResource::kTopic, AclPattern::kLiteral, "cars", std::move(principal),
            std::move(host),     AclOperation::kRead,  effect};
  }
  static metadata::UserChange Password(char salt) {
    const std::string key(32, 'k');
    const metadata::ScramCredential credential{4096, {salt}, key, key};
    return {.name = "ada", .credentials = {{metadata::ScramHash::kSha256, credential}}};
  }
  // "OK", or the reason. May agrees.
  std::string Reads(const Caller& caller) {
    const absl::Status status =
        authorizer_->Authorize(caller, Operation::kRead, TopicNamed("cars"));
    EXPECT_EQ(authorizer_->May(caller, Operation::kRead, TopicNamed("cars")), status.ok());
    EXPECT_EQ(CheckAdmitted(*authorizer_, caller).ok(),
              status.ok() || absl::IsPermissionDenied(status));
    return status.ok() ? "OK" : std::string(ReasonName(ReasonOf(status)));
  }

  SecurityOptions options_{.admins = {"User:root", "Group:wheel"}};
  StillClock clock_;
  Counters counters_;
  TestAudit audit_;
  std::optional<AclAuthorizer> authorizer_;
  Caller ada_{.principal = "User:ada", .address = "ipv4:10.0.0.1:5000"};
};

// CVE-2024-27309: after one of two ACLs of a resource was removed, Kafka ignored the other.
TEST_F(AclAuthorizerTest, RemovingOneOfTwoAclsLeavesTheOther) {
  Acl everything = Reading("User:*");
  everything.name = "*";
  const Acl deny_ada = Reading("User:ada", AclEffect::kDeny);
  const Acl deny_bob = Reading("User:bob", AclEffect::kDeny);
  Change({.add_acls = {everything, deny_ada, deny_bob}});
  EXPECT_EQ(Reads({.principal = "User:bob"}), "PERMISSION_DENIED");
  Change({.remove_acls = {deny_bob}});
  EXPECT_EQ(Reads({.principal = "User:bob"}), "OK");
  EXPECT_EQ(Reads(ada_), "PERMISSION_DENIED");
}

TEST_F(AclAuthorizerTest, HostsAreComparedAsAddresses) {
  Change({.add_acls = {Reading("User:ada", AclEffect::kAllow, "0:0:0:0:0:0:0:1"),
                       Reading("User:ada", AclEffect::kAllow, "10.0.0.1"), Reading("User:bob"),
                       Reading("User:bob", AclEffect::kDeny, "::ffff:10.0.0.1")}});
  for (const char* address : {"ipv6:[::1]:9", "ipv6:[::1%lo]:9", "ipv6:[::ffff:10.0.0.1]:9"}) {
    EXPECT_EQ(Reads({.principal = "User:ada", .address = address}), "OK") << address;
  }
  for (const char* address : {"ipv4:10.0.0.1:9", "unix:/run/a", ""}) {
    EXPECT_EQ(Reads({.principal = "User:bob", .address = address}), "PERMISSION_DENIED") << address;
  }
  EXPECT_EQ(Reads({.principal = "User:bob", .address = "ipv4:10.0.0.10:9"}), "OK");
  EXPECT_EQ(Reads({.principal = "User:ada", .address = ""}), "PERMISSION_DENIED");
}

TEST_F(AclAuthorizerTest, ANetworkAllowsAndDeniesItsAddresses) {
  Change({.add_acls = {Reading("User:ada", AclEffect::kAllow, "10.0.0.0/8"),
                       Reading("User:ada", AclEffect::kAllow, "fd00::/8"),
                       Reading("User:*", AclEffect::kDeny, "10.9.0.0/16"), Reading("User:bob")}});
  for (const char* address : {"ipv4:10.8.0.1:9", "ipv6:[::ffff:10.8.0.1]:9", "ipv6:[fd12::1]:9"}) {
    EXPECT_EQ(Reads({.principal = "User:ada", .address = address}), "OK") << address;
  }
  for (const char* address : {"ipv4:11.0.0.1:9", "ipv6:[::1]:9", "ipv4:10.9.0.1:9"}) {
    EXPECT_EQ(Reads({.principal = "User:ada", .address = address}), "PERMISSION_DENIED") << address;
  }
  for (const char* address : {"ipv4:10.9.0.1:9", "ipv6:[::ffff:10.9.0.1]:9", "unix:/run/a"}) {
    EXPECT_EQ(Reads({.principal = "User:bob", .address = address}), "PERMISSION_DENIED") << address;
  }
  Change({.remove_acls = {{.host = "10.9.0.1"}}});  // a filter compares texts
  EXPECT_EQ(image_->security()->acls->size(), 4u);
  Change({.remove_acls = {{.host = "10.9.0.0/16"}}});
  EXPECT_EQ(Reads({.principal = "User:bob", .address = "ipv4:10.9.0.1:9"}), "OK");
}

TEST_F(AclAuthorizerTest, AnOpenNameIsEverybodysUntilItsFirstAcl) {
  const auto set = [this](const char* value) {
    Run(metadata::UpdateConfigCommand{.set = {{metadata::kOpenNamesName, value}}});
    authorizer_->OnImage(*image_);
  };
  const auto may = [this](Operation operation, const NamedResource& resource) {
    return authorizer_->May(ada_, operation, resource);
  };
  EXPECT_EQ(Reads(ada_), "PERMISSION_DENIED");
  EXPECT_FALSE(may(Operation::kIdempotentWrite, kTheCluster));
  set("true");
  EXPECT_EQ(Reads(ada_), "OK");
  EXPECT_THAT(authorizer_->Explain(ada_, Operation::kRead, TopicNamed("cars")).text,
              testing::HasSubstr("no ACL covers that name"));
  EXPECT_TRUE(may(Operation::kDelete, GroupNamed("g")));
  EXPECT_TRUE(may(Operation::kWrite, TransactionalIdNamed("t")));
  EXPECT_TRUE(may(Operation::kIdempotentWrite, kTheCluster) && may(Operation::kRead, kAnyTopic));
  EXPECT_FALSE(may(Operation::kDescribe, kTheCluster) || may(Operation::kCreate, kTheCluster));
  EXPECT_FALSE(may(Operation::kRead, TopicNamed("__consumer_offsets")));

  Acl any = Reading("User:bob", AclEffect::kDeny, "192.0.2.1");  // which isn't about her
  Change({.add_acls = {any}});
  EXPECT_EQ(Reads(ada_), "PERMISSION_DENIED");
  EXPECT_TRUE(may(Operation::kRead, TopicNamed("cars2")) &&
              may(Operation::kRead, GroupNamed("cars")));
  any.name = "*";
  Change({.add_acls = {any}});
  EXPECT_FALSE(may(Operation::kIdempotentWrite, kTheCluster) || may(Operation::kRead, kAnyTopic));
  Change({.remove_acls = {{.principal = "User:bob"}}});
  EXPECT_EQ(Reads(ada_), "OK");
  clock_.now = clock_.now + options_.stale_after;  // an ACL might have been added
  EXPECT_EQ(Reads(ada_), "LEADER_UNKNOWN");
  authorizer_->Confirm(clock_.now);
  set("false");
  EXPECT_EQ(Reads(ada_), "PERMISSION_DENIED");
}

TEST_F(AclAuthorizerTest, GroupsComeFromTheTokenAndTheStoredUser) {
  Change({.add_acls = {Reading("Group:ops")}});
  EXPECT_EQ(Reads({.principal = "User:bob", .groups = {"Group:ops"}}), "OK");
  EXPECT_EQ(Reads({.principal = "User:bob", .groups = {"User:root"}}), "PERMISSION_DENIED");
  EXPECT_EQ(Reads(ada_), "PERMISSION_DENIED");
  Change({.users = {{.name = "ada", .add_groups = {"ops"}}}});
  EXPECT_EQ(Reads(ada_), "OK");
  Change({.add_acls = {Reading("User:*", AclEffect::kDeny)}});
  EXPECT_EQ(Reads(ada_), "PERMISSION_DENIED");
  Change({.users = {{.name = "ada", .add_groups = {"wheel"}}}});
  EXPECT_EQ(Reads(ada_), "OK");
}

TEST_F(AclAuthorizerTest, ALoginThatHasEndedGetsNothingInAnyMode) {
  Change({.add_acls = {Reading("User:*")}});
  for (PermissionMode mode :
       {PermissionMode::kOff, PermissionMode::kLog, PermissionMode::kEnforce}) {
    Use(mode);
    authorizer_->Confirm(clock_.now);
    EXPECT_EQ(Reads({.principal = "User:root", .expires = TimestampMs(1'001)}), "OK");
    EXPECT_EQ(Reads({.principal = "User:root", .expires = TimestampMs(1'000)}), "LOGIN_EXPIRED");
    Change({.users = {Password('a')}});
    ada_.password_version = image_->revision().value();
    EXPECT_EQ(Reads(ada_), "OK");
    Change({.users = {{.name = "ada", .remove = true}}});
    EXPECT_EQ(Reads(ada_), "LOGIN_EXPIRED");
    Change({.users = {Password('a')}});
    EXPECT_EQ(Reads(ada_), "LOGIN_EXPIRED");
    ada_.password_version = image_->revision().value() + 1;  // from a broker that is ahead
    EXPECT_EQ(Reads(ada_), "LEADER_UNKNOWN");
    Change({.users = {Password('b')}});
    EXPECT_EQ(Reads(ada_), "OK");
  }
}

TEST_F(AclAuthorizerTest, WithoutConfirmationOnlyAdministratorsGetIn) {
  Change({.users = {{.name = "ada", .add_groups = {"wheel"}}}, .add_acls = {Reading("User:*")}});
  Use(PermissionMode::kEnforce);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(Reads({}), "LEADER_UNKNOWN");
    EXPECT_EQ(Reads(ada_), "LEADER_UNKNOWN");  // she might have left the group
    EXPECT_EQ(Reads({.principal = "User:root"}), "OK");
    EXPECT_EQ(Reads(BrokerItself()), "OK");
    authorizer_->Confirm(clock_.now);
    clock_.now = clock_.now + options_.stale_after - Duration(1);
    EXPECT_EQ(Reads({}), "OK");
    clock_.now = clock_.now + Duration(1);
  }
  EXPECT_THAT(audit_.lines, testing::IsEmpty());
}

TEST_F(AclAuthorizerTest, ADenialIsCountedAndAuditedAlsoIfItIsOnlyLogged) {
  EXPECT_EQ(Reads(ada_), "PERMISSION_DENIED");
  Use(PermissionMode::kLog);
  EXPECT_EQ(Reads(ada_), "OK");
  Use(PermissionMode::kOff);
  EXPECT_EQ(Reads(ada_), "OK");
  EXPECT_THAT(audit_.lines,
              testing::ElementsAre("User:ada read topic 'cars' (): PERMISSION_DENIED",
                                   "User:ada read topic 'cars' (): PERMISSION_DENIED, logged"));
  EXPECT_EQ(counters_.Get(Counter::kDenials), 2);
}

TEST_F(AclAuthorizerTest, ExplainsWhetherItEnforcesOrNot) {
  const auto explain = [&] {
    return authorizer_->Explain(ada_, Operation::kRead, TopicNamed("cars"));
  };
  EXPECT_EQ(explain().text, "No ACL allows User:ada to read topic 'cars'.");
  Change({.add_acls = {Reading("User:ada"), Reading("User:bob")}});
  EXPECT_TRUE(explain().allowed && explain().enforced);
  EXPECT_THAT(explain().acls, testing::ElementsAre(Reading("User:ada")));
  Change({.add_acls = {Reading("User:*", AclEffect::kDeny)}});
  Use(PermissionMode::kOff);
  EXPECT_FALSE(explain().allowed || explain().enforced);
  EXPECT_THAT(explain().acls, testing::ElementsAre(Reading("User:*", AclEffect::kDeny)));
}

}  // namespace
}  // namespace catamaran::broker
