#include "broker/mirror/check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text.h"
#include "tests/broker/mirror/sim_source.h"

namespace catamaran::broker::mirror {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::StartsWith;

const std::map<std::string_view, int16_t> kKafka21 = {
    {"DescribeGroups", 2},       {"DescribeLogDirs", 1}, {"DescribeAcls", 1},
    {"DescribeConfigs", 2},      {"Fetch", 10},          {"ListGroups", 2},
    {"ListOffsets", 4},          {"Metadata", 7},        {"OffsetFetch", 5},
    {"OffsetForLeaderEpoch", 2}, {"SaslAuthenticate", 0}};

class SourceCheck : public testing::Test, protected SimSource {
 protected:
  std::string Failure(const Names& topic_names = {"*"}, const Names& group_names = {"*"}) {
    const Verdict verdict = Check(topic_names, group_names);
    return verdict.passes() ? "none" : TextOf(verdict);
  }
  void Change(std::string_view answer, std::function<void(std::string&)> change) {
    tamper = [=](std::string_view api, std::string& frame) {
      if (api == answer) change(frame);
    };
  }
};

TEST_F(SourceCheck, CountsWhatIsSelected) {
  const Verdict all = Check();
  EXPECT_EQ(TextOf(all), "");
  EXPECT_EQ(std::tie(all.cluster_id, all.brokers, all.topics, all.partitions, all.groups),
            std::tuple("old", 3, 2, 3, 1));
  const Verdict some = Check({"a", "a*", "*a", "c*"}, {});
  EXPECT_TRUE(some.passes());
  EXPECT_EQ(TextOf(some), "c*: No topic that the user can see matches.\n");
  EXPECT_EQ(std::tie(some.topics, some.partitions, some.groups), std::tuple(1, 2, 0));
}

TEST_F(SourceCheck, WarnsIfAPatternOfMirrorMakerWouldSelectMore) {
  topics["a.b"] = {1};
  EXPECT_THAT(TextOf(Check({"a.*"})), HasSubstr("leaves out names that 'a*' selects"));
  EXPECT_EQ(TextOf(Check({"a.*", "a"})), "");
}

TEST_F(SourceCheck, TellsWhatIsHiddenFromWhatIsAbsent) {
  EXPECT_EQ(Failure({"a", "c"}, {"h"}),
            "h: The source has no such group.\nc: The source has no such topic.\n");
  denies = [](const std::string& right) { return !right.ends_with(" a"); };
  wants_acls = false;
  EXPECT_EQ(Failure({"a", "b"}, {"g"}),
            "Describe topic b\nDescribeConfigs topic b\nRead topic b\nDescribe group g\n");
  EXPECT_THAT(Failure(), StartsWith("Describe topic *\nDescribeConfigs topic *\nRead topic "
                                    "*\nDescribe group *\n: An ACL at the source might hide"));
}

TEST_F(SourceCheck, NeedsTheSettingsOfAQueue) {
  groups["queue"] = 1;
  denies = [](const std::string& right) { return right.starts_with("DescribeConfigs group"); };
  EXPECT_EQ(Failure(), "DescribeConfigs group queue\n");
}

TEST_F(SourceCheck, FindsWhatAnAclHidesFromAPattern) {
  acls = {{2, "a", 3}, {2, "b", 3}, {2, "b.", 4}, {2, "*", 3}, {3, "bills", 3}};
  denies = [](const std::string& right) {
    return right.starts_with("Describe topic b") || right.ends_with("bills");
  };
  EXPECT_EQ(Failure(), "Describe topic b.*\nDescribe topic b\nDescribe group bills\n");
  EXPECT_THAT(Failure({"*-eu"}, {}), StartsWith("Describe topic b.*\n*-eu: No topic"));
  EXPECT_EQ(Failure({"a*"}, {"g*"}), "none");
  wants_acls = false;
  versions_max["DescribeAcls"] = -1;
  EXPECT_THAT(TextOf(Check()), StartsWith(": An ACL at the source might hide"));
}

TEST_F(SourceCheck, NeedsTheProtocolOfKafka21) {
  denies = [](const std::string& right) { return right.starts_with("ClusterAction"); };
  EXPECT_EQ(Failure(), "none");
  versions_max = kKafka21;
  EXPECT_EQ(Failure(), "ClusterAction cluster \n");
  versions_max["Fetch"] = 8;
  EXPECT_THAT(Failure(), HasSubstr("no version from 10 to 13 of Fetch"));
}

TEST_F(SourceCheck, SaysHowLargeTheSelectionIs) {
  EXPECT_EQ(Check().outlook.value().source_bytes, 300);
  EXPECT_EQ(Check({"b"}).outlook.value().source_bytes, 100);
  wants_acls = false;
  denies = [](const std::string& right) { return right == "Describe cluster "; };
  const Verdict verdict = Check({"a"}, {});
  EXPECT_EQ(TextOf(verdict), "");
  EXPECT_EQ(verdict.outlook.value().source_bytes, std::nullopt);
}

TEST_F(SourceCheck, SaysWhetherTheWayBackWorks) {
  const auto expect = [this](WayBack state, const std::string& notes) {
    const Verdict verdict = Check();
    EXPECT_TRUE(verdict.passes());
    EXPECT_EQ(verdict.problems.empty(), state != WayBack::kBlocked) << TextOf(verdict);
    EXPECT_EQ(verdict.outlook.value().way_back, state) << notes;
    EXPECT_THAT(testing::PrintToString(verdict.outlook->way_back_notes), HasSubstr(notes));
  };
  expect(WayBack::kWorks, "{}");
  denies = [](const std::string& right) { return right == "Write topic b"; };
  expect(WayBack::kNeedsRights, R"(lacks Write on these topics.", { "b" })");
  denies = [](const std::string& right) { return right == "Read group g"; };
  expect(WayBack::kNeedsRights, R"(lacks Read on these groups.", { "g" })");
  denies = [](const std::string& right) { return right.starts_with("IdempotentWrite"); };
  expect(WayBack::kWorks, "{}");
  versions_max["Metadata"] = 9;  // Kafka 2.7
  expect(WayBack::kNeedsRights, "lacks IdempotentWrite");
  versions_max = kKafka21;
  expect(WayBack::kNotChecked, "doesn't show the user's rights");
  settings["message.format.version"] = "0.10.2-IV0";
  expect(WayBack::kBlocked, "message.format.version");
  settings["message.format.version"] = "0.11.0-IV2";
  versions_max = {{"AlterShareGroupOffsets", -1}};
  expect(WayBack::kWorks, "{}");
  groups["queue"] = 1;
  expect(WayBack::kBlocked, "needs Kafka 4.1");
  versions_max = {{"Produce", 2}};
  expect(WayBack::kBlocked, "no version of Produce");
  versions_max = {};
  Change("DescribeGroups", [](std::string& frame) { frame.clear(); });
  expect(WayBack::kNotChecked, "didn't answer all questions");
}

TEST_F(SourceCheck, SaysForHowLongTheWayBackIsOpen) {
  const auto window = [this] { return Check().outlook.value().window_ms; };
  settings["delete.retention.ms"] = "50";
  EXPECT_EQ(window(), std::nullopt);
  settings["retention.ms"] = "70";
  EXPECT_EQ(window(), 70);
  settings["cleanup.policy"] = "compact,delete";
  EXPECT_EQ(window(), 50);
  settings["message.timestamp.difference.max.ms"] = "30";
  EXPECT_EQ(window(), 30);
}

TEST_F(SourceCheck, NamesTheSettingsThatWouldSurpriseLater) {
  const auto with = [this](const std::string& name, const std::string& value) {
    const auto usual = settings;
    settings[name] = value;
    const Verdict verdict = Check();
    settings = usual;
    return Cat(verdict.passes() ? "passes " : "fails ", TextOf(verdict));
  };
  EXPECT_EQ(with("delete.retention.ms", "-1"), "passes ");
  EXPECT_EQ(with("max.message.bytes", "8388608"), "passes ");
  EXPECT_THAT(with("max.message.bytes", "20000000"), StartsWith("passes a,b: The source's max.m"));
  EXPECT_THAT(with("segment.bytes", "10000"), StartsWith("passes a,b: The source's segment.b"));
  EXPECT_THAT(with("compression.type", "brotli"), StartsWith("passes a,b: The source's compr"));
  EXPECT_THAT(with("remote.storage.enable", "true"),
              StartsWith("passes a,b: These topics are tie"));
  EXPECT_THAT(with("retention.ms", "long"), StartsWith("fails a,b: The source gives no retention"));
}

TEST_F(SourceCheck, RefusesAGroupThatWouldBlockThePromotion) {
  groups[""] = 1;
  EXPECT_THAT(Failure(), HasSubstr("--groups '*,!'"));
  EXPECT_EQ(Failure({"*"}, {"*", "!"}), "none");
  EXPECT_EQ(Failure({"b"}), "none") << "it has no offsets there";
  groups["new\nline"] = 2;
  EXPECT_THAT(Failure({"*"}, {"*", "!"}), StartsWith("new?line: A group's name has control"));
}

TEST_F(SourceCheck, RefusesToCopyAclsWithoutAnAuthorizer) {
  // The error code follows the correlation id, the header's tags and the throttle time.
  Change("DescribeAcls", [](std::string& frame) { frame.at(10) = 54; });
  EXPECT_THAT(Failure(), HasSubstr("Leave --acls out"));
  wants_acls = false;
  EXPECT_EQ(TextOf(Check()), "");
}

TEST_F(SourceCheck, WarnsIfTheAclsGiveApplicationsNoRight) {
  topics["ac"] = topics["bc"] = {1};
  acls = {{2, "*", 3, {{"User:ada", "*", 3, 3}, {"User:app", "*", 8, 3}}},  // its own, and Describe
          {2, "a", 4, {{"User:app", "*", 4, 3}}},
          {2, "ab", 4, {{"User:app", "*", 4, 3}}},
          {2, "b", 3, {{"User:*", "*", 2, 3}}},
          {2, "bc", 3, {{"User:app", "*", 3, 2}}},  // a denial
          {3, "b", 4, {{"User:app", "*", 3, 3}}}};
  EXPECT_THAT(TextOf(Check()),
              testing::MatchesRegex("g: --acls gives applications no right on these groups[^\n]*\n"
                                    "bc: --acls gives applications no right on these top[^\n]*\n"));
  wants_acls = false;
  EXPECT_EQ(TextOf(Check()), "");
}

TEST_F(SourceCheck, LogsInWithEachMechanism) {
  for (const std::string_view mechanism : {kPlain, kScramSha256, kScramSha512, kOAuthBearer}) {
    login = file.login = {std::string(mechanism), "a,b=c", "s3cret"};
    EXPECT_EQ(Failure(), "none");
    login.secret = "another";
    EXPECT_THAT(Failure(), StartsWith("1.old:9: The source refuses the login"));
  }
  login.mechanism = kPlain;
  EXPECT_THAT(Failure(), HasSubstr("Set mechanism to one of \"PLAIN\""));
  login = {};
  EXPECT_THAT(Failure(), HasSubstr("takes no login"));
  std::swap(login, file.login);
  EXPECT_THAT(Failure(), HasSubstr("It might need a login"));
}

TEST_F(SourceCheck, AServerThatCantProveItselfGetsNoRequest) {
  login.mechanism = file.login.mechanism = kScramSha256;
  int answers = 0;
  tamper = [&answers](std::string_view, std::string& frame) {
    if (++answers == 4) frame.at(frame.find("v=") + 2) ^= 1;
  };
  EXPECT_THAT(Failure(), HasSubstr("can't prove"));
  EXPECT_EQ(answers, 4) << "F3";
}

TEST_F(SourceCheck, FollowsTheSourceOnlyToAllowedHosts) {
  advertised[1].host = "2.old.example";
  EXPECT_THAT(Failure(),
              StartsWith("2.old.example:9: The source advertises a host that isn't allowed"));
  advertised[1].host = std::string("a\0.old", 6);
  EXPECT_THAT(Failure(), HasSubstr("a?.old:9: The source advertises an address that isn't valid"));
}

TEST_F(SourceCheck, EachAddressMustBeOfOneOtherCluster) {
  cluster_ids[3] = "test";
  EXPECT_THAT(Failure(), StartsWith("3.old:9: This is the cluster test"));
  cluster_ids[1] = std::string(22, 'A');
  EXPECT_THAT(Failure(), StartsWith("1.old:9: This is the cluster itself"));
}

TEST_F(SourceCheck, ASilentAddressHidesNothingAboutTheOthers) {
  file.brokers = {{"2.old", 9}, {"1.old", 9}};
  network.Cut("new", "2.old");
  denies = [](const std::string& right) { return right == "Read topic b"; };
  EXPECT_THAT(Failure({"*"}, {"g"}),
              testing::MatchesRegex("Read topic b\n2.old:9: The source doesn't answer[^\n]*\n"));
}

TEST_F(SourceCheck, WhatCouldntBeTriedDoesntPass) {
  topics["a"] = {1, -1};
  EXPECT_THAT(Failure(), StartsWith("a: A partition has no leader"));
  topics["a"] = {1};
  Change("Fetch", [this](std::string&) { topics["a"] = {2}; });
  EXPECT_THAT(Failure(), HasSubstr("a: The source answers ListOffsets with Kafka's error 6"));
  Change("Fetch", [](std::string& frame) { frame = frame.substr(0, 15) + '\1' + '\0'; });
  EXPECT_THAT(Failure(), HasSubstr("leaves topics out of its answer to Fetch"));
}

TEST_F(SourceCheck, NamesTheAnswerThatIsDamaged) {
  Change("ListGroups", [](std::string& frame) { frame.resize(7); });
  EXPECT_THAT(Failure(),
              HasSubstr("ListGroups is cut off or damaged at its field throttle_time_ms"));
  Change("ListGroups", [](std::string& frame) { frame += 'x'; });
  EXPECT_THAT(Failure(), HasSubstr("ListGroups has bytes after its end"));
  Change("ListGroups", [](std::string& frame) { frame.clear(); });
  EXPECT_THAT(Failure(), HasSubstr("didn't answer ListGroups in time"));
  Change("Fetch", [](std::string& frame) { frame.clear(); });
  EXPECT_THAT(Failure(), HasSubstr("Fetch has another request's number"));
  Change("ListGroups", [](std::string& frame) {
    frame = frame.substr(0, 11) + "\xff\xff\x7f" + std::string(2 << 20, '\0');
  });
  EXPECT_THAT(Failure(), HasSubstr("ListGroups needs more than 25165824 bytes of memory"));
}

TEST_F(SourceCheck, OutlastsAFolderThatHangs) {
  folder.Pause(50s);
  EXPECT_THAT(Failure(), HasSubstr("files weren't read in time"));
  EXPECT_EQ(Failure(), "none");
}

TEST_F(SourceCheck, RefusesTooManyChecksAndEndsThemAtAStop) {
  network.Cut("new", "1.old");
  for (size_t i = 0; i <= kSourceChecksMax; ++i) Begin();
  world.RunFor(1s);
  ASSERT_EQ(verdicts.size(), 1);
  EXPECT_THAT(TextOf(verdicts[0]), HasSubstr("4 other checks"));
  size_t ended = 0;
  sources->Stop([&] { ended = verdicts.size(); });
  world.RunFor(1ms);
  EXPECT_EQ(ended, kSourceChecksMax + 1);
  EXPECT_THAT(Failure(), HasSubstr("is stopping"));
}

TEST(SourceSim, ALargeSourceOnAnotherContinentIsCheckedInTime) {
  SimSource source(1, 50);
  for (const auto& broker : source.advertised)
    source.network.SetLink("new", broker.host, {150ms, 150ms});
  for (int i = 0; i < 5'000; ++i) {
    source.topics[Cat("t", i)].assign(10, 1 + i % 5);
    source.groups[Cat("g", i)] = 1 + i % 50;
  }
  source.denies = [](const std::string& right) { return right.starts_with("Read"); };
  const Verdict verdict = source.Check({"t*"});
  EXPECT_EQ(std::tie(verdict.topics, verdict.partitions, verdict.groups),
            std::tuple(5'000, 50'000, 5'001));
  EXPECT_TRUE(verdict.problems.empty() && verdict.is_truncated);
  EXPECT_EQ(verdict.missing.size(), kMissingRightsMax);
  EXPECT_EQ(source.connections_max, kFanOutConnectionsMax);
}

void AddFaults(SimSource& source) {
  Random& random = source.world.random();
  for (const auto& broker : source.advertised) {
    source.network.SetLink("new", broker.host,
                           {.delay_max = random.OneIn(5) ? 3s : 10ms,
                            .reset_probability = random.OneIn(3) ? 0.05 : 0});
  }
  source.tamper = [&](std::string_view, std::string& frame) {
    const auto broker = static_cast<int>(random.Between(1, 3));
    if (random.OneIn(200)) frame.resize(random.Below(frame.size()));
    if (random.OneIn(200)) source.network.Cut(Cat(broker, ".old"), "new");
    if (random.OneIn(50)) source.topics["b"] = {broker};
    if (random.OneIn(50)) source.groups["g"] = broker;
  };
}

TEST(SourceSim, AVerdictIsTrueUnderFaults) {
  std::set<std::pair<bool, bool>> outcomes;
  for (uint64_t seed = 1; seed <= 1'000; ++seed) {
    SimSource source(seed);
    Random& random = source.world.random();
    std::string denied;
    for (const char* right :
         {"Describe topic a", "DescribeConfigs topic a", "Read topic a", "Describe topic b",
          "Read topic b", "Describe group g", "Describe cluster "}) {
      if (random.OneIn(8)) denied += Cat(right, "\n");
    }
    source.denies = [&denied](const std::string& right) {
      return denied.find(right + "\n") != denied.npos;
    };
    if (random.OneIn(3)) source.versions_max = kKafka21;
    if (random.OneIn(2)) source.file.brokers.push_back({"3.old", 9});
    const bool has_faults = !random.OneIn(4);
    if (has_faults) AddFaults(source);
    const Verdict verdict = source.Check({"a", "b", random.OneIn(2) ? "*" : "a"}, {"g"});
    SCOPED_TRACE(Cat("F4, seed ", seed, ": ", TextOf(verdict)));
    const bool is_whole = Verdict{.problems = verdict.problems}.passes();
    ASSERT_TRUE(is_whole || has_faults);
    ASSERT_TRUE(!is_whole || TextOf({.missing = verdict.missing}) == denied) << denied;
    for (const MissingRight& right : verdict.missing)
      ASSERT_THAT(denied, HasSubstr(TextOf({.missing = {right}})));
    if (has_faults) outcomes.insert({is_whole, denied.empty()});
  }
  EXPECT_EQ(outcomes.size(), 4);
}

}  // namespace
}  // namespace catamaran::broker::mirror
