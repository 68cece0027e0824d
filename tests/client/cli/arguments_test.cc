#include "client/cli/command/arguments.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr TimestampMs kNow{1'700'000'000'000};

// Words are divided by blanks; "_" stands for an empty word.
std::vector<std::string> Words(std::string_view line) {
  std::vector<std::string> words = Split(line, ' ');
  for (std::string& word : words) {
    if (word == "_") word.clear();
  }
  return words;
}

class ArgumentsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char* name : {"CATAMARAN_BROKERS", "CATAMARAN_OUTPUT", "CATAMARAN_TIMEOUT",
                             "CATAMARAN_CONNECT_TIMEOUT", "CATAMARAN_QUIET"}) {
      unsetenv(name);
    }
  }
};

Invocation Parsed(const std::vector<std::string>& words) {
  auto result = ParseArguments(words, kNow);
  if (const EarlyExit* early = std::get_if<EarlyExit>(&result)) {
    ADD_FAILURE() << Join(words, " ") << ": " << early->out << early->error;
    return {};
  }
  return std::get<Invocation>(result);
}

template <class T>
T ParsedAs(std::string_view line) {
  Invocation invocation = Parsed(Words(line));
  const T* command = std::get_if<T>(&invocation.command);
  if (command == nullptr) ADD_FAILURE() << line << ": another command";
  return command == nullptr ? T{} : *command;
}

EarlyExit Refused(std::string_view line) {
  auto result = ParseArguments(Words(line), kNow);
  const EarlyExit* early = std::get_if<EarlyExit>(&result);
  if (early == nullptr) ADD_FAILURE() << line << " was accepted";
  return early == nullptr ? EarlyExit{} : *early;
}

TEST_F(ArgumentsTest, Settings) {
  EXPECT_EQ(ParsedAs<ConfigList>("config list cluster").scope.broker, kNoBroker);
  EXPECT_EQ(ParsedAs<ConfigList>("config list broker/0").scope.broker, BrokerId(0));
  const auto get = ParsedAs<ConfigGet>("config get topic/cars a b");
  EXPECT_EQ(get.scope.topic, "cars");
  EXPECT_THAT(get.names, ElementsAre("a", "b"));
  const auto set = ParsedAs<ConfigSet>("config set cluster a=1 b=x=y --expected-version 3");
  EXPECT_EQ(set.change.set, (std::map<std::string, std::string>{{"a", "1"}, {"b", "x=y"}}));
  EXPECT_EQ(set.change.expected_version, 3);
  EXPECT_TRUE(ParsedAs<ConfigSet>("config unset broker/2 a --dry-run").dry_run);
  for (const char* line : {"config list", "config list broker/x", "config list topic/",
                           "config list 2", "config set cluster", "config set cluster a",
                           "config set cluster a=1 a=2", "config get cluster"}) {
    EXPECT_EQ(Refused(line).code, ExitCode::kUsage) << line;
  }
}

TEST_F(ArgumentsTest, Topics) {
  auto create = ParsedAs<TopicCreate>(
      "topic create a b -p 3 --replication-factor 2 -c retention.ms=5 --config x=y=z "
      "--if-not-exists "
      "--dry-run");
  EXPECT_THAT(create.topics, ElementsAre("a", "b"));
  EXPECT_EQ(create.partitions, 3);
  EXPECT_EQ(create.replication_factor, 2);
  EXPECT_EQ(create.configs,
            (std::map<std::string, std::string>{{"retention.ms", "5"}, {"x", "y=z"}}));
  EXPECT_TRUE(create.if_not_exists);
  EXPECT_TRUE(create.dry_run);

  create = ParsedAs<TopicCreate>("topic create a --assignment 1,2 --assignment 2,3");
  EXPECT_EQ(create.assignments,
            (Assignments{{BrokerId(1), BrokerId(2)}, {BrokerId(2), BrokerId(3)}}));
  EXPECT_THAT(Refused("topic create a --assignment 1;2").error, HasSubstr("list of brokers"));
  auto grown = ParsedAs<TopicAddPartitions>("topic add-partitions a -p 3 --assignment 4");
  EXPECT_EQ(grown.assignments, (Assignments{{BrokerId(4)}}));

  auto alter = ParsedAs<TopicAlter>("topic alter a --set b=c --unset d --expected-version 7");
  EXPECT_EQ(alter.set, (std::map<std::string, std::string>{{"b", "c"}}));
  EXPECT_THAT(alter.remove, ElementsAre("d"));
  EXPECT_EQ(alter.expected_version, 7);

  EXPECT_TRUE(ParsedAs<TopicList>("topic list --internal").internal);
  EXPECT_TRUE(ParsedAs<TopicDelete>("topic delete a -y").yes);
  EXPECT_EQ(ParsedAs<TopicAddPartitions>("topic add-partitions a -p 6").partitions, 6);
  auto trim = ParsedAs<TopicDeleteRecords>("topic delete-records a -p 0 -p 1 --before -100");
  EXPECT_THAT(trim.partitions, ElementsAre(0, 1));
  EXPECT_EQ(trim.before, (OffsetPoint{OffsetPoint::Kind::kLast, 100}));
}

TEST_F(ArgumentsTest, Produce) {
  auto produce = ParsedAs<Produce>(
      "produce t -f %k\\t%v\\n -H a=b -H c --acks leader --compression zstd --linger 10ms "
      "--batch-bytes "
      "1m --durability sync -p 2 -k key");
  EXPECT_EQ(produce.reader.mode, RecordReaderOptions::Mode::kTemplate);
  EXPECT_EQ(produce.reader.format.pieces().size(), 4u);
  ASSERT_EQ(produce.headers.size(), 2u);
  EXPECT_EQ(produce.headers[0].value, "b");
  EXPECT_FALSE(produce.headers[1].value.has_value());
  EXPECT_EQ(produce.send.acks, client::Acks::kLeader);
  EXPECT_EQ(produce.send.compression, Codec::kZstd);
  EXPECT_EQ(produce.send.linger, Duration(std::chrono::milliseconds(10)));
  EXPECT_EQ(produce.send.batch_bytes, 1 << 20);
  EXPECT_EQ(produce.send.durability, client::Durability::kSync);
  EXPECT_EQ(produce.partition, 2);
  EXPECT_EQ(produce.key, "key");

  EXPECT_EQ(ParsedAs<Produce>("produce t --json").reader.mode, RecordReaderOptions::Mode::kJson);
  auto lines = ParsedAs<Produce>("produce t --key-separator \\t --delimiter \\0 --keep-delimiter");
  EXPECT_EQ(lines.reader.key_separator, "\t");
  EXPECT_EQ(lines.reader.delimiter, std::string(1, '\0'));
  EXPECT_TRUE(lines.reader.keep_delimiter);
  EXPECT_EQ(ParsedAs<Produce>("produce t --value _").value, "");
  EXPECT_EQ(ParsedAs<Produce>("produce t -k _ --value-file -").value_file, "-");
  EXPECT_EQ(ParsedAs<Produce>("produce t -k _ --tombstone").key, "");
}

TEST_F(ArgumentsTest, Consume) {
  auto consume = ParsedAs<Consume>("consume t --offset -10:end -n 5 -p 1 -p 2 -f %v{hex}");
  EXPECT_EQ(consume.offsets,
            (OffsetRange{{OffsetPoint::Kind::kLast, 10}, OffsetPoint{OffsetPoint::Kind::kEnd, 0}}));
  EXPECT_EQ(consume.num, 5);
  EXPECT_THAT(consume.partitions, ElementsAre(1, 2));
  EXPECT_TRUE(consume.format.has_value());
  auto member = ParsedAs<Consume>("consume t u --group billing --offset end");
  EXPECT_EQ(member.group, "billing");
  EXPECT_THAT(member.topics, ElementsAre("t", "u"));
  EXPECT_EQ(ParsedAs<Consume>("consume t").offsets,
            (OffsetRange{{OffsetPoint::Kind::kStart, 0}, std::nullopt}));
}

TEST_F(ArgumentsTest, AnyTimeInsists) {
  using Kind = OffsetPoint::Kind;
  for (const char* line :
       {"consume t --any-time --offset @5", "consume t --offset @5 --any-time"}) {
    EXPECT_EQ(ParsedAs<Consume>(line).offsets.from, (OffsetPoint{Kind::kTime, 5})) << line;
  }
  EXPECT_EQ(
      ParsedAs<TopicDeleteRecords>("topic delete-records t -p 0 --before @5 --any-time").before,
      (OffsetPoint{Kind::kTime, 5}));
  EXPECT_EQ(ParsedAs<GroupResetOffsets>("group reset-offsets g --to-datetime 5 --any-time").point,
            (OffsetPoint{Kind::kTime, 5}));
  EXPECT_EQ(ParsedAs<Produce>("produce t --json --any-time").reader.time_rule, TimeRule::kAny);
  EXPECT_EQ(ParsedAs<Produce>("produce t --json").reader.time_rule, TimeRule::kPlausible);
}

TEST_F(ArgumentsTest, GlobalFlagsWorkEverywhere) {
  for (const char* line : {"-b h:1,[::1]:2 -o json topic list", "topic -b h:1,[::1]:2 list -o json",
                           "topic list --brokers=h:1,[::1]:2 --output=json"}) {
    Invocation invocation = Parsed(Words(line));
    EXPECT_THAT(invocation.global.brokers, ElementsAre("h:1", "[::1]:2")) << line;
    EXPECT_EQ(invocation.global.output, OutputFormat::kJson) << line;
  }
  EXPECT_THAT(Parsed(Words("topic list")).global.brokers, ElementsAre(kDefaultBroker));
  EXPECT_THAT(Parsed({"topic", "list", "-b", "h:1, i:2\r"}).global.brokers,
              ElementsAre("h:1", "i:2"));
}

TEST_F(ArgumentsTest, EnvironmentStandsInForFlags) {
  setenv("CATAMARAN_BROKERS", "env:9", 1);
  setenv("CATAMARAN_OUTPUT", "yaml", 1);
  setenv("CATAMARAN_TIMEOUT", "5s", 1);
  setenv("CATAMARAN_QUIET", "true", 1);
  Invocation invocation = Parsed(Words("topic list"));
  EXPECT_THAT(invocation.global.brokers, ElementsAre("env:9"));
  EXPECT_EQ(invocation.global.output, OutputFormat::kYaml);
  EXPECT_EQ(invocation.global.timeout, Duration(std::chrono::seconds(5)));
  EXPECT_TRUE(invocation.global.quiet);
  EXPECT_THAT(Parsed(Words("topic list -b flag:1")).global.brokers, ElementsAre("flag:1"));
  setenv("CATAMARAN_OUTPUT", "xml", 1);
  EXPECT_EQ(Refused("topic list").code, ExitCode::kUsage);
}

TEST_F(ArgumentsTest, UsageErrorsAreTwoAndSayWhatWasMeant) {
  struct Case {
    const char* line;
    const char* text;
  };
  for (const Case& c : {
           Case{"tpoic list", "Unknown command \"catamaran tpoic\". Did you mean topic?"},
           Case{"topic lst", "Unknown command \"catamaran topic lst\". Did you mean list?"},
           Case{"topic", "catamaran topic needs a command. Use one of: create, list"},
           Case{"topic create a --partitons 3",
                "Unknown flag --partitons. Did you mean --partitions?"},
           Case{"topic list --outptu json", "Unknown flag --outptu. Did you mean --output?"},
           Case{"topic list extra", "Unexpected argument \"extra\"."},
           Case{"topic create", "TOPIC is required"},
           Case{"topic create a -p 0", "whole number from 1 to 10000"},
           Case{"topic create a -p x", "whole number from 1 to 10000"},
           Case{"topic create a -c retention.ms", "isn't a valid setting: use NAME=VALUE"},
           Case{"topic create a -c a=1 -c a=2", "given twice"},
           Case{"topic alter a", "Pass --set or --unset"},
           Case{"topic delete-records a -p 0", "--before is required"},
           Case{"topic list -o xml", "table, wide, json, yaml, name"},
           Case{"topic list -b nohost", "list of brokers"},
           Case{"topic list -b h:70000", "list of brokers"},
           Case{"topic list --timeout 1ms",
                "isn't a valid timeout: use a duration from 100ms to 5m"},
           Case{"produce t --acks some", "all, leader, none"},
           Case{"produce t -f %k%v", "Two fields of the template have no separator"},
           Case{"produce t -f %q", "template"},
           Case{"produce t --json -f %v", "excludes"},
           Case{"produce t --value a --value-file b", "excludes"},
           Case{"produce t --delimiter _", "use at least one character"},
           Case{"produce t -H =x", "isn't a valid header"},
           Case{"produce t --receipts --acks none",
                "--receipts can't be combined with --acks none"},
           Case{"consume t --offset middle", "\"middle\" isn't a valid offset: use start, end"},
           Case{"consume t --offset 5:2", "ends before it starts"},
           Case{"consume t --offset @1700000000", "did you mean 1700000000000"},
           Case{"topic delete-records t -p 0 --before @1700000000000000", "mean 1700000000000"},
           Case{"group reset-offsets g --to-datetime 1700000000", "mean 1700000000000"},
           Case{"produce t --value-file ~/x", "starts with ~"},
           Case{"dev start --data=~/x", "starts with ~"},
           Case{"consume t u", "Pass --group"},
           Case{"consume t -g billing --offset 5", "reset-offsets"},
           Case{"group reset-offsets billing", "The new offsets are missing"},
           Case{"group reset-offsets billing --to-latest --to-earliest", "--to-latest"},
           Case{"group reset-offsets billing --to-latest -p 1", "--topic"},
           Case{"consume t -n 0", "use 1 or more"},
           Case{"consume t -p -1", "-p"},
           Case{"completion tcsh", "bash"},
           Case{"bench produce t --rate 0", "number of records per second"},
       }) {
    EarlyExit early = Refused(c.line);
    EXPECT_EQ(early.code, ExitCode::kUsage) << c.line;
    EXPECT_EQ(early.out, "") << c.line;
    EXPECT_THAT(early.error, HasSubstr(c.text)) << c.line;
    EXPECT_THAT(early.error, HasSubstr("hint: catamaran")) << c.line;
  }
}

TEST_F(ArgumentsTest, UsageErrorsFollowTheOutputFormat) {
  for (const char* line : {"topic lst -o json", "topic lst -ojson", "topic lst --output=json"}) {
    EXPECT_EQ(Refused(line).error.substr(0, 52),
              "{\"error\":{\"code\":\"INVALID_ARGUMENT\",\"reason\":\"USAGE\"")
        << line;
  }
  EXPECT_EQ(Refused("topic lst -o yaml").error.substr(0, 7), "error:\n");
}

TEST_F(ArgumentsTest, HelpIsZeroAndShowsExamplesAndGlobals) {
  for (const char* line :
       {"--help", "topic --help", "topic create -h", "produce --help", "consume -h",
        "bench produce --help", "cluster info --help", "completion --help"}) {
    EarlyExit early = Refused(line);
    EXPECT_EQ(early.code, ExitCode::kOk) << line;
    EXPECT_THAT(early.out, HasSubstr("Usage: catamaran")) << line;
    EXPECT_THAT(early.out, HasSubstr("Examples:\n  ")) << line;
    EXPECT_THAT(early.out, HasSubstr("CATAMARAN_BROKERS")) << line;
  }
  auto nothing = ParseArguments({}, kNow);
  EXPECT_EQ(std::get<EarlyExit>(nothing).code, ExitCode::kUsage);
}

TEST_F(ArgumentsTest, EveryGlobalFlagHasAVariable) {
  std::string help = Refused("--help").out;
  size_t at = help.find("Global flags:");
  ASSERT_NE(at, help.npos);
  for (const char* name : {"CATAMARAN_BROKERS", "CATAMARAN_OUTPUT", "CATAMARAN_TIMEOUT",
                           "CATAMARAN_CONNECT_TIMEOUT", "CATAMARAN_QUIET", "CATAMARAN_NO_COLOR"}) {
    EXPECT_NE(help.find(name, at), help.npos) << name;
  }
}

TEST_F(ArgumentsTest, Quorum) {
  EXPECT_FALSE(ParsedAs<QuorumStatus>("quorum status").stale);
  EXPECT_TRUE(ParsedAs<QuorumStatus>("quorum status --stale").stale);

  QuorumAdd add = ParsedAs<QuorumAdd>("quorum add 4");
  EXPECT_EQ(add.member.node_id, BrokerId(4));
  EXPECT_FALSE(add.member.directory_id.has_value());
  EXPECT_FALSE(add.wait.has_value());
  EXPECT_EQ(ParsedAs<QuorumAdd>("quorum add --wait 4").wait, std::chrono::minutes(5));
  EXPECT_EQ(ParsedAs<QuorumAdd>("quorum add --wait 4").member.node_id, BrokerId(4));
  add = ParsedAs<QuorumAdd>("quorum add 0 --wait=90s --dry-run");
  EXPECT_EQ(add.member.node_id, BrokerId(0));
  EXPECT_EQ(add.wait, std::chrono::seconds(90));
  EXPECT_TRUE(add.dry_run);
  EXPECT_THAT(Refused("quorum add 4 --wait=soon").error, HasSubstr("isn't a valid duration"));
  EXPECT_THAT(Refused("quorum add x").error, HasSubstr("isn't a valid broker id"));
  EXPECT_EQ(Refused("quorum add -- -1").code, ExitCode::kUsage);
  EXPECT_EQ(Refused("quorum add").code, ExitCode::kUsage);

  EXPECT_EQ(ParsedAs<QuorumDemote>("quorum demote 2").member.node_id, BrokerId(2));
  QuorumRemove remove = ParsedAs<QuorumRemove>(
      "quorum remove 3 --directory 9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11 --yes");
  ASSERT_TRUE(remove.member.directory_id.has_value());
  EXPECT_EQ(remove.member.directory_id->uuid.ToString(), "9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11");
  EXPECT_TRUE(remove.yes);
  EXPECT_THAT(Refused("quorum remove 3 --directory x").error,
              HasSubstr("isn't a valid directory id"));

  EXPECT_FALSE(ParsedAs<QuorumTransfer>("quorum transfer").member.has_value());
  EXPECT_EQ(ParsedAs<QuorumTransfer>("quorum transfer 2").member->node_id, BrokerId(2));
  EXPECT_THAT(Refused("quorum transfer --directory 9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11").error,
              HasSubstr("needs the id of its broker"));
}

TEST_F(ArgumentsTest, Dev) {
  DevStart start = ParsedAs<DevStart>("dev start");
  EXPECT_FALSE(start.brokers.has_value());
  EXPECT_FALSE(start.base_port.has_value());
  EXPECT_FALSE(start.detach);
  start = ParsedAs<DevStart>(
      "dev start -n 5 --base-port 0 --data ./d --catamarand /c --wait 2m --detach");
  EXPECT_EQ(start.brokers, 5);
  EXPECT_EQ(start.base_port, 0);
  EXPECT_EQ(start.data, "./d");
  EXPECT_EQ(start.catamarand, "/c");
  EXPECT_EQ(start.wait, std::chrono::minutes(2));
  EXPECT_TRUE(start.detach);
  for (const char* count : {"0", "10", "x", "-1"}) {
    const EarlyExit refused = Refused(std::string("dev start --nodes=") + count);
    EXPECT_EQ(refused.code, ExitCode::kUsage) << count;
    EXPECT_THAT(refused.error, HasSubstr("isn't a valid number of brokers: use 1 to 9")) << count;
  }
  EXPECT_EQ(ParsedAs<DevStart>("dev start --base-port 65445").base_port, 65'445);
  EXPECT_THAT(Refused("dev start --base-port 65446").error,
              HasSubstr("isn't a valid port: use 0 to 65445"));
  EXPECT_EQ(ParsedAs<DevStatus>("dev status --data d").data, "d");
  EXPECT_EQ(ParsedAs<DevStatus>("dev status --wait 5s").wait, std::chrono::seconds(5));
  EXPECT_EQ(ParsedAs<DevStop>("dev stop").data, "");
  EXPECT_TRUE(ParsedAs<DevReset>("dev reset --yes").yes);
  EXPECT_TRUE(ParsedAs<DevReset>("dev reset --dry-run").dry_run);
  EXPECT_THAT(Refused("dev").error, HasSubstr("start, status, stop, reset"));
  EXPECT_THAT(Refused("dev strat").error, HasSubstr("Did you mean start?"));
}

TEST_F(ArgumentsTest, Doctor) {
  ClusterDoctor doctor = ParsedAs<ClusterDoctor>("cluster doctor");
  EXPECT_FALSE(doctor.preflight);
  EXPECT_TRUE(doctor.ports.empty());
  doctor = ParsedAs<ClusterDoctor>("cluster doctor --preflight --data d --port 7400 --port 9");
  EXPECT_TRUE(doctor.preflight);
  EXPECT_EQ(doctor.data, "d");
  EXPECT_THAT(doctor.ports, ElementsAre(7400, 9));
  EXPECT_EQ(Refused("cluster doctor --port 0").code, ExitCode::kUsage);
  EXPECT_EQ(Refused("cluster doctor --port 65536").code, ExitCode::kUsage);
}

TEST_F(ArgumentsTest, Brokers) {
  ParsedAs<BrokerList>("broker list -o wide");
  EXPECT_THAT(ParsedAs<BrokerDescribe>("broker describe 1 0 7").brokers,
              ElementsAre(BrokerId(1), BrokerId(0), BrokerId(7)));
  EXPECT_EQ(Refused("broker describe").code, ExitCode::kUsage);
  EXPECT_THAT(Refused("broker describe 1 x").error, HasSubstr("isn't a valid broker id"));
  BrokerDrain drain = ParsedAs<BrokerDrain>("broker drain 2");
  EXPECT_EQ(drain.broker, BrokerId(2));
  EXPECT_FALSE(drain.wait.has_value());
  EXPECT_EQ(ParsedAs<BrokerDrain>("broker drain 2 --wait").wait, std::chrono::minutes(5));
  drain = ParsedAs<BrokerDrain>("broker drain --wait=90s --dry-run 2");
  EXPECT_EQ(drain.wait, std::chrono::seconds(90));
  EXPECT_TRUE(drain.dry_run);
  EXPECT_THAT(Refused("broker drain 2 --wait=soon").error, HasSubstr("isn't a valid duration"));
  EXPECT_EQ(ParsedAs<BrokerUndrain>("broker undrain 0").broker, BrokerId(0));
  EXPECT_EQ(Refused("broker undrain").code, ExitCode::kUsage);
  EXPECT_TRUE(FindCandidates(Words("broker drain _")).nodes);
  EXPECT_FALSE(FindCandidates(Words("broker list _")).nodes);
}

TEST_F(ArgumentsTest, Moves) {
  PartitionReassign move =
      ParsedAs<PartitionReassign>("partition reassign t -p 1 --replicas 2,3 --wait");
  EXPECT_THAT(move.partitions, ElementsAre(1));
  EXPECT_THAT(move.replicas, ElementsAre(ElementsAre(BrokerId(2), BrokerId(3))));
  EXPECT_EQ(move.wait, std::chrono::hours(1));
  EXPECT_TRUE(ParsedAs<PartitionReassign>("partition reassign t --cancel").cancel);
  EXPECT_THAT(Refused("partition reassign t").error, HasSubstr("Pass --replicas"));
  EXPECT_THAT(Refused("partition reassign t --cancel --replicas 1").error,
              HasSubstr("Pass --replicas"));
  EXPECT_THAT(Refused("partition reassign t --replicas 1,x").error,
              HasSubstr("isn't a valid list of brokers"));
  EXPECT_TRUE(ParsedAs<PartitionDescribe>("partition describe --moving").moving);
  EXPECT_THAT(ParsedAs<PartitionDescribe>("partition describe a b").topics, ElementsAre("a", "b"));
  EXPECT_EQ(ParsedAs<PartitionRebalance>("partition rebalance --max 5 -y").copies_max, 5);
  const auto leave = ParsedAs<BrokerDecommission>("broker decommission 4 --yes --wait=2m");
  EXPECT_EQ(leave.broker, BrokerId(4));
  EXPECT_TRUE(leave.yes && !leave.cancel);
  EXPECT_EQ(leave.wait, std::chrono::minutes(2));
  const auto clock = ParsedAs<BrokerConfirmClock>("broker confirm-clock 3 -y");
  EXPECT_EQ(clock.broker, BrokerId(3));
  EXPECT_TRUE(clock.yes && !clock.dry_run);
}

TEST_F(ArgumentsTest, HealthAndElections) {
  ClusterHealth health = ParsedAs<ClusterHealth>("cluster health");
  EXPECT_FALSE(health.watch || health.until_healthy.has_value());
  health = ParsedAs<ClusterHealth>("cluster health -w --exit-when-healthy");
  EXPECT_TRUE(health.watch);
  EXPECT_EQ(health.until_healthy, std::chrono::minutes(5));
  EXPECT_EQ(ParsedAs<ClusterHealth>("cluster health --exit-when-healthy=20s").until_healthy,
            std::chrono::seconds(20));
  EXPECT_EQ(ParsedAs<ClusterFinalizeUpgrade>("cluster finalize-upgrade").level, 0);
  EXPECT_EQ(ParsedAs<ClusterFinalizeUpgrade>("cluster finalize-upgrade --level 2 -y").level, 2);
  EXPECT_EQ(Refused("cluster finalize-upgrade --level 0").code, ExitCode::kUsage);
  PartitionElectLeaders elect = ParsedAs<PartitionElectLeaders>("partition elect-leaders");
  EXPECT_EQ(elect.topic, "");
  EXPECT_FALSE(elect.unclean);
  elect = ParsedAs<PartitionElectLeaders>(
      "partition elect-leaders --topic t --partition 3 -p 4 --unclean --yes");
  EXPECT_THAT(elect.partitions, ElementsAre(3, 4));
  EXPECT_TRUE(elect.unclean && elect.yes);
  EXPECT_THAT(Refused("partition elect-leaders -p 3").error,
              HasSubstr("--partition needs --topic"));
  EXPECT_EQ(Refused("partition elect-leaders -t t -p -1").code, ExitCode::kUsage);
  EXPECT_TRUE(FindCandidates(Words("partition elect-leaders --topic _")).topics);
}

TEST_F(ArgumentsTest, Completion) {
  auto words = [](std::string_view line) { return FindCandidates(Words(line)).words; };
  EXPECT_THAT(words("to"), ElementsAre("topic"));
  EXPECT_THAT(words("topic _"), Contains("describe"));
  EXPECT_THAT(words("topic d"), ElementsAre("describe", "delete", "delete-records"));
  EXPECT_THAT(words("-o _"), ElementsAre("table", "wide", "json", "yaml", "name"));
  EXPECT_THAT(words("topic list -o j"), ElementsAre("json"));
  EXPECT_THAT(words("topic list --output=j"), ElementsAre("--output=json"));
  EXPECT_THAT(words("produce t --ac"), ElementsAre("--acks"));
  EXPECT_THAT(words("completion _"), ElementsAre("bash", "zsh", "fish"));
  EXPECT_THAT(words("_"), Not(Contains(HasSubstr("__"))));
  EXPECT_TRUE(FindCandidates(Words("consume _")).topics);
  EXPECT_TRUE(FindCandidates(Words("consume -n 3 c")).topics);
  EXPECT_TRUE(FindCandidates(Words("consume cars _")).topics);  // with --group it takes several
  EXPECT_FALSE(FindCandidates(Words("topic alter cars _")).topics);
  EXPECT_TRUE(FindCandidates(Words("group describe _")).groups);
  EXPECT_TRUE(FindCandidates(Words("consume cars --group _")).groups);
  EXPECT_TRUE(FindCandidates(Words("topic delete a _")).topics);
  EXPECT_FALSE(FindCandidates(Words("topic create _")).topics);
  EXPECT_TRUE(FindCandidates(Words("quorum remove _")).nodes);
  EXPECT_TRUE(FindCandidates(Words("quorum transfer _")).nodes);
  EXPECT_FALSE(FindCandidates(Words("quorum status _")).nodes);
  EXPECT_THAT(words("quorum add --w"), ElementsAre("--wait"));
  EXPECT_TRUE(FindCandidates(Words("produce t --value-file _")).files);
  EXPECT_TRUE(FindCandidates(Words("dev start --catamarand _")).files);
  EXPECT_TRUE(FindCandidates(Words("cluster doctor --data _")).files);
  EXPECT_THAT(words("dev st"), ElementsAre("start", "status", "stop"));
  EXPECT_THAT(FindCandidates(Words("-b h:1 consume _")).global.brokers, ElementsAre("h:1"));
}

TEST_F(ArgumentsTest, CompleteTakesAnyWords) {
  Invocation invocation = Parsed({"__complete", "topic", "-o", ""});
  EXPECT_THAT(std::get<Complete>(invocation.command).words, ElementsAre("topic", "-o", ""));
}

}  // namespace
}  // namespace catamaran::cli
