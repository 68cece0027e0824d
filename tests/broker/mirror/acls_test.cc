#include "broker/mirror/rules/acls.h"

#include <gmock/gmock.h>

#include "absl/strings/str_join.h"
#include "base/text.h"

namespace catamaran::broker::mirror {
namespace {

class AclRulesTest : public testing::Test {
 protected:
  // "a+" is a prefix, and "!ada" a denial.
  static metadata::Acl On(std::string name, std::string user, std::string host = "*") {
    using namespace metadata;
    const bool is_prefix = std::erase(name, '+') > 0;
    const bool denies = std::erase(user, '!') > 0;
    return {AclResource::kTopic,
            is_prefix ? AclPattern::kPrefixed : AclPattern::kLiteral,
            name,
            "User:" + user,
            host,
            AclOperation::kWrite,
            denies ? AclEffect::kDeny : AclEffect::kAllow};
  }
  AclPlan Follow(const AclSet& source, const std::vector<std::string>& topics) {
    AclNames names;
    for (const std::string& topic : topics) names.insert({metadata::AclResource::kTopic, topic});
    const AclPlan plan = PlanAcls(source, names, here_, "old", terms_);
    for (const auto& command : plan.commands) {
      for (const metadata::Acl& acl : command.remove_acls) here_.erase(acl);
      here_.insert(command.add_acls.begin(), command.add_acls.end());
    }
    return plan;
  }

  AclSet here_;
  AclTerms terms_;
};

TEST_F(AclRulesTest, NarrowsAllToTheMirroredNamesAndLeavesOutTheFence) {
  const AclSet source = {On("*", "all"),   On("a+", "!eve"), On("ab+", "ada"),
                         On("abc+", "no"), On("a", "no"),    On("*", "!*")};
  Follow(source, {"ab", "b", "*"});
  EXPECT_EQ(here_, (AclSet{On("ab", "all"), On("ab", "!eve"), On("ab", "ada"), On("b", "all")}));
  EXPECT_TRUE(Follow(source, {"ab", "b"}).commands.empty());
}

TEST_F(AclRulesTest, RemovesOnlyItsOwn) {
  here_ = {On("a", "local"), On("a", "both")};
  Follow({On("a", "both"), On("*", "ada")}, {"a", "promoted"});
  Follow({}, {"a"});
  EXPECT_EQ(here_, (AclSet{On("a", "local"), On("a", "both"), On("promoted", "ada")}));
}

TEST_F(AclRulesTest, GivesNoRightWithoutItsDenial) {
  const AclPlan plan = Follow({On("*", "*"), On("a", "!eve", "10.0.0.0/8")}, {"a", "b"});
  EXPECT_EQ(here_, AclSet{On("b", "*")});
  EXPECT_THAT(plan.problems.all(), testing::ElementsAre(testing::HasSubstr("No right on 'a'")));
}

TEST_F(AclRulesTest, CopiesANetworkWithTheRightsThatItLimits) {
  terms_.copies_networks = true;
  Follow({On("*", "*"), On("a", "!eve", "10.0.0.0/8"), On("b", "!eve", "example.com")}, {"a", "b"});
  EXPECT_EQ(here_, (AclSet{On("a", "*"), On("a", "!eve", "10.0.0.0/8")}));
}

TEST_F(AclRulesTest, OpensNoNameAlsoIfThereIsNoRoom) {
  terms_.has_open_names = true;
  Follow({On("a", "ada")}, {"a", "open"});
  for (int i = 0; i < 90'000; ++i) here_.insert(On("own", Cat(i)));
  for (int round = 0; round < 2; ++round) {
    Follow({On("a", "bob"), On("a", "!eve")}, {"a", "open"});
    EXPECT_TRUE(here_.contains(PlaceholderFor(metadata::AclResource::kTopic, "a", "old")));
    EXPECT_EQ(here_.size(), 90'001u);
  }
}

TEST_F(AclRulesTest, OpensNoNameThatEverybodyCanOnlyRead) {
  terms_.has_open_names = true;
  for (const auto resource : {metadata::AclResource::kTopic, metadata::AclResource::kGroup}) {
    for (const char* host : {"10.0.0.0/8", "example.com"}) {
      std::vector<metadata::Acl> acls = {On("a", "*"), On("a", "ada"), On("a", "!eve", host)};
      acls[0].operation = metadata::AclOperation::kRead;
      for (metadata::Acl& acl : acls) acl.resource = resource;
      const AclPlan plan =
          PlanAcls(AclSet(acls.begin(), acls.end()), {{resource, "a"}}, {}, "old", terms_);
      ASSERT_EQ(plan.commands.size(), 1u) << host;
      EXPECT_THAT(plan.commands[0].add_acls,
                  testing::ElementsAre(PlaceholderFor(resource, "a", "old")));
    }
  }
}

class OpenedNamesTest : public AclRulesTest {
 protected:
  std::string Lacking(const AclSet& source, const std::vector<std::string>& topics) {
    const Selection selection{.topics = NameChoice::Of(SourceResource::kTopic, topics).value()};
    return absl::StrJoin(LackingPlaceholders(source, selection, here_), " ",
                         [](std::string* out, const auto& acl) { *out += NamesUnder(acl); });
  }
};

TEST_F(OpenedNamesTest, AreThoseThatOverlapTheSelection) {
  const AclSet source = {On("pay.+", "ada"), On("later", "ada"), On("later", "bob")};
  EXPECT_EQ(Lacking(source, {"*"}), "topic 'later' topic 'pay.*'");
  for (const char* selected : {"pay.in", "pay.in*", "p*"})
    EXPECT_EQ(Lacking(source, {selected}), "topic 'pay.*'") << selected;
  EXPECT_EQ(Lacking(source, {"other*", "pay"}), "");
  EXPECT_EQ(Lacking({On("*", "ada")}, {"*"}), "topic '*'");
  EXPECT_EQ(Lacking({On("*", "ada")}, {"a*", "b"}), "topic 'b' topic 'a*'");
  here_ = {On("p+", "own"), On("later", "own")};
  EXPECT_EQ(Lacking(source, {"*"}), "");
}

TEST_F(OpenedNamesTest, AreAllTransactionalIdsButNothingThatEverybodyCanUse) {
  metadata::Acl id = On("tx-+", "ada");
  id.resource = metadata::AclResource::kTransactionalId;
  metadata::Acl open = On("a+", "*");
  open.operation = metadata::AclOperation::kAll;
  EXPECT_EQ(Lacking({id, open, On("ab", "ada"), On("a+", "!*")}, {"*"}), "transactional id 'tx-*'");
  EXPECT_EQ(Lacking({open, On("ab", "!eve")}, {"*"}), "topic 'ab'");
}

TEST_F(AclRulesTest, KeepsEachNameInOneCommandUpToItsLimit) {
  AclSet source;
  std::vector<std::string> topics;
  for (int i = 0; i < 317; ++i) {
    source.insert(On("*", Cat(i)));
    topics.push_back(Cat(i));
  }
  const AclPlan plan = Follow(source, topics);
  EXPECT_THAT(plan.problems.all(), testing::ElementsAre(testing::HasSubstr("over 90000 ACLs")));
  for (const auto& command : plan.commands) EXPECT_EQ(command.add_acls.size() % 317, 0u);
  EXPECT_EQ(here_.size(), 90'000u / 317 * 317);
  for (int i = 0; i < 317; ++i) source.insert(On("0", Cat("!", i)));
  Follow(source, {"0"});
  EXPECT_FALSE(here_.contains(On("0", "1"))) << "its denial has no room";
}

}  // namespace
}  // namespace catamaran::broker::mirror
