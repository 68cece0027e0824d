#include "broker/mirror/source/survey.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/mirror/source/quota.h"
#include "tests/broker/mirror/sim_source.h"

namespace catamaran::broker::mirror {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class SurveyTest : public testing::Test, protected SimSource {
 protected:
  SourceSnapshot Look(const Names& topic_names = {"*"}, const Names& group_names = {"*"}) {
    const Lifeline life(sources->executor(), &folder.clock());
    SourceClient client(sources.get(), {"old"}, life);
    const SurveyScope scope{
        .selection = {NameChoice::Of(SourceResource::kTopic, topic_names).value(),
                      NameChoice::Of(SourceResource::kGroup, group_names).value()},
        .lists_denied = true,
        .finds_omissions = true};
    std::optional<SourceSnapshot> taken;
    const Survey survey(&client, life, scope,
                        life.Bind([&](SourceSnapshot snapshot) { taken = std::move(snapshot); }));
    world.RunFor(std::chrono::seconds(5));
    EXPECT_THAT(taken.value().failures, IsEmpty());
    return *taken;
  }
  SourceSnapshot LookWithAcls() {
    const Lifeline life(sources->executor(), &folder.clock());
    SourceClient client(sources.get(), {"old"}, life);
    SurveyScope scope;
    scope.selection.acls = true;
    std::optional<SourceSnapshot> taken;
    const Survey survey(&client, life, scope,
                        life.Bind([&](SourceSnapshot snapshot) { taken = std::move(snapshot); }));
    world.RunFor(std::chrono::seconds(5));
    return taken.value();
  }
};

TEST_F(SurveyTest, NamesTheTopicsOfUsersThatBeginWithTwoUnderscores) {
  topics["__consumer_offsets"] = topics["__transaction_state"] = {1};
  EXPECT_THAT(Look().reserved_topics, ElementsAre("__x"));
  const SourceSnapshot some = Look({"a*"});
  EXPECT_THAT(some.reserved_topics, IsEmpty());
  EXPECT_THAT(some.unselected_topics, ElementsAre("__x", "b"));
}

TEST_F(SurveyTest, FindsWhatANameOrAPrefixInAnAclHides) {
  for (const auto& [type, name, pattern] :
       {std::tuple(2, "a", 3), {2, "b", 3}, {2, "b.", 4}, {2, "unused", 3}, {3, "bills", 3}})
    acls.push_back({static_cast<int8_t>(type), name, static_cast<int8_t>(pattern), {{"User:app"}}});
  denies = [](const std::string& right) {
    return right.starts_with("Describe topic b") || right.ends_with("bills");
  };
  const SourceSnapshot all = Look();
  EXPECT_THAT(all.denied_topics, ElementsAre("b", "b.*"));
  EXPECT_THAT(all.denied_groups, ElementsAre("bills"));
  for (const char* exclusion : {"!*mirror*", "!*-*", "!*k"})
    EXPECT_THAT(Look({"*", exclusion}).denied_topics, ElementsAre("b", "b.*")) << exclusion;
  const SourceSnapshot others = Look({"*", "!b*"}, {"g*"});
  EXPECT_TRUE(others.denied_topics.empty() && others.denied_groups.empty() && !others.might_hide);
  const SourceSnapshot named = Look({"b"}, {"bills"});
  EXPECT_THAT(named.denied_topics, ElementsAre("b"));
  EXPECT_THAT(named.denied_groups, ElementsAre("bills"));
}

TEST_F(SurveyTest, SaysThatASourceWithoutDescribeAclsMightHideNames) {
  versions_max["DescribeAcls"] = -1;
  const SourceSnapshot snapshot = Look();
  EXPECT_TRUE(snapshot.might_hide);
  EXPECT_EQ(snapshot.topics.size(), 2u);
}

TEST_F(SurveyTest, SaysThatTheAclsToCopyAreHidden) {
  const SourceSnapshot whole = LookWithAcls();
  EXPECT_TRUE(whole.acls.has_value() && !whole.hides_acls);
  denies = [](const std::string& right) { return right == "Describe cluster "; };
  const SourceSnapshot denied = LookWithAcls();
  EXPECT_TRUE(!denied.acls.has_value() && denied.hides_acls);
  EXPECT_THAT(denied.failures, ElementsAre(testing::HasSubstr("denies DescribeAcls")));
  versions_max["DescribeAcls"] = -1;
  EXPECT_TRUE(LookWithAcls().hides_acls);
}

TEST(SourceQuotaTest, OnlyAnEmptyAnswerWithAThrottleTimeIsHeldBack) {
  kafka::FetchResponse response;
  EXPECT_FALSE(IsHeldBackByQuota(response));
  response.throttle_time_ms = 100;
  EXPECT_TRUE(IsHeldBackByQuota(response));
  auto& answer = response.responses.emplace_back().partitions.emplace_back();
  EXPECT_TRUE(IsHeldBackByQuota(response));
  answer.error_code = static_cast<decltype(answer.error_code)>(6);  // NOT_LEADER_OR_FOLLOWER
  EXPECT_FALSE(IsHeldBackByQuota(response));
}

}  // namespace
}  // namespace catamaran::broker::mirror
