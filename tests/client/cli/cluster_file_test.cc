// Reading cluster files, and the plan's parts that need no broker. cluster_file_test.py has the
// rest.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/cli/cluster_file/losses.h"
#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/parse.h"
#include "client/cli/cluster_file/write.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

std::vector<std::string> ErrorsIn(const std::string& text) {
  std::vector<std::string> messages;
  for (const absl::Status& each : ParseFiles({{"", text}}).errors) {
    messages.emplace_back(each.message());
  }
  return messages;
}

// As an export would write it, or its first error.
std::string Rewritten(const std::string& text) {
  const absl::StatusOr<Model> model = ParseFile(text);
  return model.ok() ? ReadableYaml(FileDocument(*model)) : model.status().ToString();
}

TEST(ClusterFile, IsReadAsPeopleWriteIt) {
  const std::string plain = Rewritten(R"(
topics:
  A: {partitions: 3, replication_factor: 2, settings: {retention.ms: 604800000, preallocate: false}}
  b:
    partitions: 6
    replication_factor: 2
    settings: {retention.ms: 604800000, retention.bytes: 10737418240,
               cleanup.policy: "compact,delete"}
queues:
  q:
    topics: [A]
    settings: {share.retry.backoff.ms: "1000,5000", errors.deadletterqueue.topic.name: "Off"}
acls:
  - {principal: "User:Ada", operation: read, resource: transactional-id, name: T, effect: deny}
  - {principal: "User:Ada", operation: alter-configs, resource: transactional-id, name: T,
     effect: deny}
quotas: [{client_id: c, producer_byte_rate: 1048576}]
)");
  EXPECT_THAT(plain, HasSubstr("Off"));
  EXPECT_THAT(plain, HasSubstr("User:Ada"));
  EXPECT_EQ(Rewritten(R"(---
x-week: &week {Retention.MS: 1w}
base: &base {Partitions: 3, replicationFactor: 2}
Topics:
  A: {<<: *base, settings: {<<: *week, preallocate: False}}
  b:
    Partitions: 6
    <<: [*base, {replicationFactor: 9}]
    settings: {<<: *week, retention.bytes: 10Gi, cleanup.policy: [Compact, DELETE]}
---
---
queues:
  q:
    topics: A
    settings:
      share.retry.backoff.ms: 1s, 5s
      errors.deadletterqueue.topic.name: Off
ACLs:
  - {principal: user:Ada, operations: [READ, AlterConfigs], resource: TransactionalId, name: T,
     effect: Deny}
quotas: [{clientId: c, producer_byte_rate: 1Mi}]
---
)"),
            plain);
}

TEST(ClusterFile, AllErrorsComeInOneRunAndEachOnce) {
  EXPECT_THAT(
      ErrorsIn(R"(topics:
  a: &a {partitions: many}
  b: *a
  c: *none
  "d e": {settings: {retention.ms: 1y}}
  a:
  f: {partitions: 1, Partitions: 2}
acls:
  - {principal: "User:ada", resource: topic, name: a}
  - text
quotas: !mine []
)"),
      ElementsAre(StartsWith("Line 2: \"many\""), StartsWith("Line 4: No value before"),
                  StartsWith("Line 5: \"1y\""), StartsWith("Line 5: \"d e\""),
                  StartsWith("Line 6: The key \"a\""), StartsWith("Line 7: The key part"),
                  "Line 9: This entry needs the key operation.",
                  StartsWith("Line 10: This entry must have keys"), StartsWith("Line 11: Tags")));
  std::string many = "topics:\n";
  for (int i = 0; i < 2'000; ++i) many += Cat("  t", i, ": []\n");
  EXPECT_THAT(ErrorsIn(many), SizeIs(1'001));
  EXPECT_THAT(ErrorsIn("topcis: &t {}"), ElementsAre(HasSubstr("Did you mean topics?")));
  EXPECT_THAT(ErrorsIn("owns: ['*']"), ElementsAre(HasSubstr("isn't a valid value for owns")));
  EXPECT_THAT(ErrorsIn("# nothing\n---\n"), ElementsAre("The file is empty."));
}

TEST(ClusterFile, AliasesAreBounded) {
  const auto laughs = [](std::string first, int levels, int width) {
    std::string text = Cat("x-0: &a0 ", first, "\n");
    for (int i = 1; i <= levels; ++i) {
      const std::vector<std::string> aliases(static_cast<size_t>(width), Cat("*a", i - 1));
      text += Cat("x-", i, ": &a", i, " [", Join(aliases, ", "), "]\n");
    }
    return ErrorsIn(text);
  };
  EXPECT_THAT(laughs("x", 4, 10), IsEmpty());
  EXPECT_THAT(laughs("x", 9, 10), ElementsAre(HasSubstr("aliases can stand for")));
  EXPECT_THAT(laughs(std::string(1 << 20, 'x'), 2, 10), ElementsAre(HasSubstr("64 MiB")));
  EXPECT_THAT(laughs("x", 20, 1), ElementsAre(HasSubstr("16 levels")));
  EXPECT_THAT(ErrorsIn("x-a: &a [*a]"), ElementsAre(HasSubstr("No value before")));
}

TEST(ClusterFile, AnAclThatCantMatchIsRefusedUnlessItWasExported) {
  for (const char* acl :
       {R"(principal: "User:svc-*", resource: topic, name: a)",
        R"(principal: "User:User:ada", resource: topic, name: a)",
        R"(principal: "User: ada", resource: topic, name: a)",
        R"(principal: "User:ada", resource: topic, name: "a, b")",
        R"(principal: "User:ada", resource: topic, name: "a*", pattern: literal)",
        R"(principal: "User:ada", resource: group, name: "a*", pattern: prefixed)",
        R"(principal: "User:ada", resource: group, name: "*", pattern: prefixed)"}) {
    const std::string text = Cat("acls: [{operation: read, effect: deny, ", acl, "}]");
    EXPECT_THAT(ErrorsIn(text), ElementsAre(HasSubstr("can't match"))) << acl;
    EXPECT_THAT(ErrorsIn("format: 1\nowns: a\n" + text), SizeIs(1)) << acl;
    const Parsed exported = ParseFiles({{"", "format: 1\n" + text}});
    EXPECT_THAT(exported.errors, IsEmpty()) << acl;
    EXPECT_THAT(exported.warnings, ElementsAre(HasSubstr("can't match"))) << acl;
  }
}

TEST(ClusterFile, ATeamDoesNotOwnASectionBecauseAnotherHasIt) {
  const std::vector<Source> layouts[] = {
      {{"", "owns: a.\nacls: []\n---\nowns: b.\ntopics: {}"}},
      {{"a", "owns: a.\nacls: []"}, {"b", "owns: b.\ntopics: {}"}, {"old", "topics: {}"}},
      {{"t/owns", "owns: b."},
       {"t/a/owns", "format: 1\nowns: a."},
       {"t/a/more/acls", "acls: []"},
       {"t/ab/topics", "topics: {}"}}};
  for (const std::vector<Source>& sources : layouts) {
    const std::map<std::string, Prefixes> expected = {{"acls", {"a."}}, {"topics", {"b."}}};
    EXPECT_EQ(ParseFiles(sources).model.owns, expected) << sources[0].text;
  }
  EXPECT_FALSE(
      Owns(ParseFiles({{"/a/x", "owns: a."}, {"/b", "topics: {}"}}).model, "topics", "a."));
}

TEST(ClusterFile, ADocumentWithOnlyPrefixesLendsThem) {
  const Model model =
      ParseFiles({{"a", "owns: a.\n---\nacls: []"}, {"b", "owns: b."}, {"c", "topics: {}"}}).model;
  EXPECT_TRUE(Owns(model, "acls", "a.x"));
  EXPECT_FALSE(Owns(model, "acls", "b.x"));
  EXPECT_TRUE(Owns(model, "topics", "b."));
  EXPECT_FALSE(Owns(model, "topics", "b"));
  EXPECT_FALSE(Owns(*ParseFile("owns: []\ntopics: {}"), "topics", "a"));
  const client::Acl of_cluster{.resource = client::AclResource::kCluster, .name = kClusterName};
  EXPECT_FALSE(Owns(*ParseFile("owns: kafka-\nacls: []"), of_cluster));
}

TEST(ClusterFile, WarnsOfWhatAnotherTeamsFileOwns) {
  const Parsed parsed = ParseFiles({{"shop", "owns: shop.\ntopics: {shop.a: , bank.a: , free: }"},
                                    {"bank", "owns: bank.\ntopics: {bank.b: }"}});
  ASSERT_EQ(parsed.warnings.size(), 1u);
  EXPECT_TRUE(parsed.warnings[0].starts_with("shop has what another file owns"));
  EXPECT_TRUE(parsed.warnings[0].ends_with(": topic bank.a.")) << parsed.warnings[0];
}

TEST(ClusterFile, APlanErrsOnTheSafeSideUntilABrokerHasAnswered) {
  Snapshot now{.model = *ParseFile("settings: {}\ntopics: {a: , b: , c: , d: , e: , f: }")};
  for (const auto& [name, topic] : *now.model.topics) now.topics[name] = {};
  Plan plan = MakePlan(*ParseFile(R"(
settings: {topic.retention.ms: -1}
topics: {a: {settings: {retention.ms: -1}}, b: {settings: {segment.ms: 1}}}
)"),
                       now, /*deletes=*/true);
  const auto deleting = [&plan] {
    std::vector<std::string> names;
    for (const Step& step : plan.steps) {
      if (step.changes[0].deletes_records) names.push_back(step.changes[0].What());
    }
    return Join(names, ", ");
  };
  EXPECT_EQ(deleting(), "topic a, settings, topic c, topic d, topic e, topic f");
  Losses losses;
  for (const char* name : {"b", "c", "d", "e"}) losses.add_topics()->set_topic(name);
  losses.mutable_topics(2)->set_records(1);
  losses.mutable_topics(3)->set_incomplete("e-0 has no leader");
  NoteLosses(losses, &plan);
  EXPECT_EQ(deleting(), "topic b, topic d, topic e, topic f");
}

TEST(ClusterFile, AnAclCanNameANetwork) {
  const auto with_host = [](const char* host) {
    return Cat("acls: [{principal: 'User:a', operation: read, resource: topic, name: t, host: '",
               host, "'}]");
  };
  for (const char* host : {"10.0.0.0/8", "fd00::/8"})
    EXPECT_THAT(Rewritten(Rewritten(with_host(host))), HasSubstr(host));
  EXPECT_THAT(ErrorsIn(with_host("10.0.0.0/33")), ElementsAre(HasSubstr("a network such as")));
}

TEST(ClusterFile, APlanWarnsOfWhatItOpens) {
  const std::string kept = R"(
acls:
  - {principal: "User:a", operation: read, resource: topic, name: pay., pattern: prefixed}
)";
  Snapshot now{.model = *ParseFile(kept + R"(
  - {principal: "User:a", operation: read, resource: topic, name: pay.eu}
  - {principal: "User:a", operation: read, resource: topic, name: pa, pattern: prefixed}
  - {principal: "User:a", operation: read, resource: topic, name: __consumer_offsets}
  - {principal: "User:a", operation: read, resource: group, name: pay.eu}
  - {principal: "User:a", operation: describe, resource: cluster}
)")};
  const auto warnings = [&](bool deletes) {
    return MakePlan(*ParseFile(kept), now, deletes).warnings;
  };
  EXPECT_THAT(warnings(true), ElementsAre(HasSubstr("last ACL on group pay.eu, topic pa*. If ")));
  now.effective = {{"allow.everyone.if.no.acl.found", "false"}};
  EXPECT_THAT(warnings(true), IsEmpty());
  now.effective_after = {{"allow.everyone.if.no.acl.found", "true"}};
  EXPECT_THAT(warnings(true), ElementsAre(StartsWith("With allow."), HasSubstr("pa*. Since ")));
  now.effective = now.effective_after;
  EXPECT_THAT(warnings(false), IsEmpty());
}

TEST(ClusterFile, MirrorsAreCheckedWithoutABroker) {
  EXPECT_THAT(
      ErrorsIn(R"(mirrors:
  ../old: {topics: a}
  none: {groups: a}
  empty: {topics: []}
  slow: {topics: a, bytes_per_second: 100}
)"),
      ElementsAre(StartsWith("Line 2: \"../old\" isn't a valid name"),
                  "Line 3: \"none\" needs the key topics.",
                  StartsWith("Line 4: A mirror needs topics"), StartsWith("Line 5: \"100\"")));
}

// Its changes, and then what waits and what is refused.
std::string PlanOfMirrors(const std::string& cluster, const std::string& file, bool deletes) {
  Snapshot now{.model = ParseFile(cluster).value()};
  for (const auto& [name, topic] : *now.model.topics) {
    now.topics[name] = {};
    now.partitions[name] = 1;
    now.bounds[{name, PartitionIndex(0)}] = {};
  }
  const Plan plan = MakePlan(ParseFile(file).value(), now, deletes);
  std::vector<std::string> parts;
  for (const Step& step : plan.steps) {
    for (const Change& each : step.changes)
      parts.push_back(Cat(each.verb == Change::Verb::kDelete ? "- " : "", each.What()));
  }
  for (const std::string& each : plan.waiting) parts.push_back(Cat("later ", each));
  for (const absl::Status& each : plan.refusals) parts.emplace_back(each.message());
  return Join(parts, "\n");
}

TEST(ClusterFile, WhatAMirrorCopiesWaitsForIt) {
  const std::string file = R"(
mirrors: {old: {topics: "*", groups: "*", acls: true, copies: [cars]}}
topics: {cars: , own: }
queues: {wash: {topics: cars}}
acls:
  - {principal: "User:ada", operation: read, resource: topic, name: cars}
  - {principal: "User:ada", operation: read, resource: group, name: g}
  - {principal: "User:eve", operation: read, resource: topic, name: cars, effect: deny}
offsets: [{group: g, topic: cars, partition: 0, offset: 0}]
)";
  const std::string empty =
      "topics: {}\nmirrors: {}\nqueues: {}\ngroups: {}\nacls: []\noffsets: []";
  EXPECT_THAT(cli::Split(PlanOfMirrors(empty, file, false), '\n'),
              ElementsAre(StartsWith("ACL {principal: \"User:eve\""), "topic own", "mirror old",
                          "later topic cars", StartsWith("later ACL"), StartsWith("later ACL"),
                          "later queue wash"));
}

TEST(ClusterFile, NoPlanEndsACopyOrBeginsOneAgain) {
  const std::string cluster = R"(
topics: {cars: , own: }
schemas: {subjects: {cars-value: {settings: {mode: IMPORT}}}}
mirrors:
  old: {topics: "*", groups: [], subjects: "*", paused: true, copies: [cars]}
  done: {topics: a, promoted: true}
)";
  const auto plan = [&cluster](const char* mirrors) {
    return PlanOfMirrors(cluster, Cat("topics: {}\nschemas: {}\nmirrors: ", mirrors), true);
  };
  EXPECT_EQ(plan(R"({old: {topics: "*", subjects: "*"}, former: {topics: b, promoted: true}})"),
            "- mirror done\n- topic own");
  EXPECT_EQ(plan(R"({old: {topics: "*", subjects: "*", paused: false}, done: {topics: b}})"),
            "mirror old\n- topic own");
  EXPECT_EQ(plan(R"({old: {topics: "*"}, done: {topics: a}})"), "- topic own") << "lists stay";
  EXPECT_EQ(plan(R"({old: {topics: "*", subjects: []}, done: {topics: a}})"),
            "mirror old\n- topic own");
  EXPECT_THAT(plan("{}"), HasSubstr("these topics still follow it: cars."));
  EXPECT_THAT(plan(R"({old: {topics: "*", from_ms: 5}})"), HasSubstr("can't change"));
}

}  // namespace
}  // namespace catamaran::cli::cluster_file
