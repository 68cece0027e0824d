#include "client/cli/command/arguments.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "client/cli/command/settings.h"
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
  return std::get<Invocation>(std::move(result));
}

void ExpectAccepted(const std::vector<std::string_view>& lines) {
  for (std::string_view line : lines) Parsed(Words(line));
}

// A command with one flag of each kind.
struct EveryFlag : Command {
  void Define(Flags& flags) override {
    flags.Brokers(&brokers).Required(false);
    flags.Switch("--on", &on, "");
    flags.Plain("--value", "TEXT", &value, "");
    flags.Plain("-c,--config", "TEXT", &words, "");
    flags.Plain("--version", "N", &version, "");
    flags.Number("-n,--num", &number, 1, 9, "");
    flags.Number("--size", &size, 0, 1 << 20, "", "size", "BYTES");
    flags.Choice("--codec", &codec, {{"none", Codec::kNone}, {"zstd", Codec::kZstd}}, "");
    flags.Period("--linger", &linger, "");
    flags.Wait("--wait", &wait, "5m", "");
    flags.Partitions(&partitions);
    flags.Replicas("--replicas", &replicas);
    const auto parse = [now = flags.now(), rule = flags.AnyTime()](std::string_view word) {
      return ParseOffsetPoint(word, now, rule());
    };
    flags.Parsed("--before", "OFFSET", &point, parse, "");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }
  absl::Status Validate() override { return ParseSettings(words, &settings); }
  Outcome Run() override { return ExitCode::kOk; }
  using Command::asks;

  std::vector<BrokerId> brokers;
  bool on = false;
  std::optional<std::string> value;
  std::vector<std::string> words;
  std::map<std::string, std::string> settings;
  std::optional<int64_t> version;
  std::optional<int32_t> number;
  int64_t size = 0;
  Codec codec = Codec::kNone;
  Duration linger{0};
  std::optional<Duration> wait;
  std::vector<int32_t> partitions;
  Assignments replicas;
  OffsetPoint point;
};

std::unique_ptr<EveryFlag> ValuesOf(std::string_view line) {
  auto result = ParseArguments(Words(line), kNow, {{"try", New<EveryFlag>}});
  return std::unique_ptr<EveryFlag>(
      static_cast<EveryFlag*>(std::get<Invocation>(result).command.release()));
}

EarlyExit Refused(std::string_view line) {
  auto result = ParseArguments(Words(line), kNow);
  const EarlyExit* early = std::get_if<EarlyExit>(&result);
  if (early == nullptr) ADD_FAILURE() << line << " was accepted";
  return early == nullptr ? EarlyExit{} : *early;
}

TEST_F(ArgumentsTest, Settings) {
  ExpectAccepted({"config list cluster", "config list broker/0", "config get topic/cars a b",
                  "config set cluster a=1 b=x=y --expected-version 3",
                  "config unset broker/2 a --dry-run"});
  for (const char* line : {"config list", "config list broker/x", "config list topic/",
                           "config list 2", "config set cluster", "config set cluster a",
                           "config set cluster a=1 a=2", "config get cluster"}) {
    EXPECT_EQ(Refused(line).code, ExitCode::kUsage) << line;
  }
}

TEST_F(ArgumentsTest, Topics) {
  ExpectAccepted(
      {"topic create a b -p 3 --replication-factor 2 -c retention.ms=5 --config x=y=z "
       "--if-not-exists --dry-run",
       "topic create a --assignment 1,2 --assignment 2,3",
       "topic add-partitions a -p 3 --assignment 4",
       "topic alter a --set b=c --unset d --expected-version 7", "topic list --internal",
       "topic delete a -y", "topic add-partitions a -p 6",
       "topic delete-records a -p 0 -p 1 --before -100"});
  EXPECT_THAT(Refused("topic create a --assignment 1;2").error, HasSubstr("list of brokers"));
}

TEST_F(ArgumentsTest, Produce) {
  ExpectAccepted(
      {"produce t -f %k\\t%v\\n -H a=b -H c --acks leader --compression zstd --linger 10ms "
       "--batch-bytes 1m --durability sync -p 2 -k key",
       "produce t --json", "produce t --key-separator \\t --delimiter \\0 --keep-delimiter",
       "produce t --value _", "produce t -k _ --value-file -", "produce t -k _ --tombstone"});
}

TEST_F(ArgumentsTest, Consume) {
  ExpectAccepted({"consume t --offset -10:end -n 5 -p 1 -p 2 -f %v{hex}",
                  "consume t u --group billing --offset end", "consume t"});
}

TEST_F(ArgumentsTest, BracketsAndBracesAreText) {
  for (const std::string text : {"[]", "[[]]", "[[11]]", "[1,2]", "{}", "%%"}) {
    EXPECT_EQ(ValuesOf("try --value " + text)->value, text);
    EXPECT_EQ(ValuesOf("try --value=" + text)->value, text);
    EXPECT_EQ(ValuesOf("try -c [a=" + text)->settings["[a"], text);
  }
  EXPECT_THAT(Refused("topic list [[]]").error, HasSubstr("\"[[]]\""));
  EXPECT_THAT(Refused("config set cluster").error, HasSubstr("NAME=VALUE is required"));
}

TEST_F(ArgumentsTest, AListIsNoNumber) {
  for (const std::string text : {"2,3", "2_3", "2'3", "true"}) {
    EXPECT_THAT(Refused("queue receive q --reject-on " + text + " -- cat").error,
                HasSubstr("use one whole number"));
    EXPECT_THAT(Refused("consume t -p " + text).error, HasSubstr("partition number"));
  }
}

TEST_F(ArgumentsTest, EachKindOfFlagStoresItsValue) {
  const auto all = ValuesOf(
      "try 1 0 --on --value _ -c a=1 --config b=x=y 7 --version 3 -n 9 --size 1m --codec zstd "
      "--linger 10ms --wait=90s -p 3 --partition 4 --replicas 1,2 --replicas 4 --before -100");
  EXPECT_THAT(all->brokers, ElementsAre(BrokerId(1), BrokerId(0), BrokerId(7)));
  EXPECT_TRUE(all->on);
  EXPECT_EQ(all->value, "");
  EXPECT_EQ(all->settings, (std::map<std::string, std::string>{{"a", "1"}, {"b", "x=y"}}));
  EXPECT_EQ(all->version, 3);
  EXPECT_EQ(all->number, 9);
  EXPECT_EQ(all->size, 1 << 20);
  EXPECT_EQ(all->codec, Codec::kZstd);
  EXPECT_EQ(all->linger, std::chrono::milliseconds(10));
  EXPECT_EQ(all->wait, std::chrono::seconds(90));
  EXPECT_THAT(all->partitions, ElementsAre(3, 4));
  EXPECT_EQ(all->replicas, (Assignments{{BrokerId(1), BrokerId(2)}, {BrokerId(4)}}));
  EXPECT_EQ(all->point, (OffsetPoint{OffsetPoint::Kind::kLast, 100}));

  const auto none = ValuesOf("try");
  EXPECT_FALSE(none->on || none->value || none->version || none->number || none->wait);
  EXPECT_TRUE(none->asks());
  EXPECT_FALSE(ValuesOf("try -y")->asks());
  EXPECT_FALSE(ValuesOf("try --dry-run")->asks());
}

TEST_F(ArgumentsTest, AWaitDoesNotTakeTheNextWord) {
  const auto values = ValuesOf("try --wait 4");
  EXPECT_EQ(values->wait, std::chrono::minutes(5));
  EXPECT_THAT(values->brokers, ElementsAre(BrokerId(4)));
}

TEST_F(ArgumentsTest, AnyTimeInsists) {
  for (const char* line : {"try --any-time --before @5", "try --before @5 --any-time"}) {
    EXPECT_EQ(ValuesOf(line)->point, (OffsetPoint{OffsetPoint::Kind::kTime, 5})) << line;
  }
  ExpectAccepted(
      {"consume t --offset @5 --any-time", "topic delete-records t -p 0 --before @5 --any-time",
       "group reset-offsets g --to-datetime 5 --any-time", "produce t --json --any-time"});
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
           Case{"topic alter-config t --set a=b",
                "Unknown command \"catamaran topic alter-config\". Did you mean alter?"},
           Case{"topic consume t", "Did you mean catamaran consume?"},
           Case{"drain 1", "Did you mean catamaran broker drain?"},
           Case{"group create g", "create\". Use one of: list, describe"},
           Case{"topic --list", "Use catamaran topic list."},
           Case{"consume --topic t", "Pass the topic without a flag: catamaran consume TOPIC."},
           Case{"group describe --group=g", "Pass the group without a flag"},
           Case{"group reset-offsets g --to-latest --execute",
                "Leave it out: commands make their change at once. --dry-run only shows it. --yes"},
           Case{"consume t --from-beginning", "Use --offset start."},
           Case{"topic list --from-beginning", "Unknown flag --from-beginning.\n"},
           Case{"topic list -c", "Unknown flag -c.\n"},
           Case{"topic delete t --set", "Unknown flag --set.\n"},
           Case{"topic alter t -c retention.ms=1GB", "such as 7d"},
           Case{"topic purge", "either the names of topics, or --all"},
           Case{"topic purge t --all", "either the names of topics, or --all"},
           Case{"topic purge t --id xyz", "isn't a valid topic id"},
           Case{"topic undelete --all --id ab", "one name with --id"},
           Case{"topic undelete a b --as c", "one name with --as"},
           Case{"topic list --deleted --internal", "excludes"},
           Case{"topic delete-records t --before end", "--all-partitions"},
           Case{"topic delete-records t --before end -p 0 --all-partitions", "excludes"},
           Case{"consume t --grep (", "isn't a valid regular expression"},
           Case{"consume t -g g --key k", "skip the other records"},
           Case{"consume t --key k -p 0 --all-partitions", "not both"},
           Case{"consume t --key-partition", "needs --key"},
           Case{"consume t --key k --key-partition --all-partitions", "excludes"},
           Case{"consume t --require-all --allow-partial", "excludes"},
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
    const bool is_root = std::string_view(line) == "--help";
    EXPECT_EQ(early.out.find("CATAMARAN_CLIENT_CA") != std::string::npos, is_root) << line;
    EXPECT_THAT(early.out, HasSubstr(is_root ? "Global flags:" : "catamaran --help lists")) << line;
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

TEST_F(ArgumentsTest, Security) {
  ExpectAccepted({"acl allow ada --producer-of a --consumer-of b* --group g", "acl list",
                  "acl deny * --operation all --cluster", "acl check --producer-of a",
                  "acl allow ada --producer-of a --transactional-id w.*",
                  "quota set --for-user * producer_byte_rate=1MB request_percentage=0.5",
                  "quota unset --for-client c", "user create ada --no-password --group ops",
                  "--config file topic create t --config retention.ms=1d"});
  for (const char* line :
       {"acl allow ada", "acl allow ada --topic a", "acl allow ada --operation read",
        "acl allow ada --producer-of a --group g", "acl allow ada --producer-of a --operation read",
        "acl allow ada --consumer-of a --transactional-id w", "acl check --producer-of a*",
        "acl remove _ --topic a", "acl remove ada --topic _", "quota set producer_byte_rate=1",
        "quota set --for-user a rate=1", "quota set --for-user a request_percentage=1MB",
        "quota set --for-user a producer_byte_rate=0", "user alter ada",
        "context set a --brokers b"}) {
    EXPECT_EQ(Refused(line).code, ExitCode::kUsage) << line;
  }
  EXPECT_THAT(Refused("whoami --password=hunter2").error,
              HasSubstr("Unknown flag --password. Use --password-file."));
}

TEST_F(ArgumentsTest, Quorum) {
  ExpectAccepted({"quorum status", "quorum status --stale", "quorum add 4", "quorum add --wait 4",
                  "quorum add 0 --wait=90s --dry-run", "quorum demote 2",
                  "quorum remove 3 --directory 9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11 --yes",
                  "quorum transfer", "quorum transfer 2"});
  EXPECT_THAT(Refused("quorum add 4 --wait=soon").error, HasSubstr("isn't a valid duration"));
  EXPECT_THAT(Refused("quorum add x").error, HasSubstr("isn't a valid broker id"));
  EXPECT_EQ(Refused("quorum add -- -1").code, ExitCode::kUsage);
  EXPECT_EQ(Refused("quorum add").code, ExitCode::kUsage);
  EXPECT_THAT(Refused("quorum remove 3 --directory x").error,
              HasSubstr("isn't a valid directory id"));
  EXPECT_THAT(Refused("quorum transfer --directory 9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11").error,
              HasSubstr("needs the id of its broker"));
}

TEST_F(ArgumentsTest, Dev) {
  ExpectAccepted({"dev start",
                  "dev start -n 5 --base-port 0 --data ./d --catamarand /c --wait 2m --detach",
                  "dev start --base-port 65445", "dev status --data d", "dev status --wait 5s",
                  "dev stop", "dev reset --yes", "dev reset --dry-run"});
  for (const char* count : {"0", "10", "x", "-1"}) {
    const EarlyExit refused = Refused(std::string("dev start --nodes=") + count);
    EXPECT_EQ(refused.code, ExitCode::kUsage) << count;
    EXPECT_THAT(refused.error, HasSubstr("isn't a valid number of brokers: use 1 to 9")) << count;
  }
  EXPECT_THAT(Refused("dev start --base-port 65446").error,
              HasSubstr("isn't a valid port: use 0 to 65445"));
  EXPECT_THAT(Refused("dev").error, HasSubstr("start, status, stop, reset"));
  EXPECT_THAT(Refused("dev strat").error, HasSubstr("Did you mean start?"));
}

TEST_F(ArgumentsTest, Doctor) {
  ExpectAccepted({"cluster doctor", "cluster doctor --preflight --data d --port 7400 --port 9"});
  EXPECT_EQ(Refused("cluster doctor --port 0").code, ExitCode::kUsage);
  EXPECT_EQ(Refused("cluster doctor --port 65536").code, ExitCode::kUsage);
}

TEST_F(ArgumentsTest, Brokers) {
  ExpectAccepted({"broker list -o wide", "broker describe 1 0 7", "broker drain 2",
                  "broker drain 2 --wait", "broker drain --wait=90s --dry-run 2",
                  "broker undrain 0"});
  EXPECT_EQ(Refused("broker describe").code, ExitCode::kUsage);
  EXPECT_THAT(Refused("broker describe 1 x").error, HasSubstr("isn't a valid broker id"));
  EXPECT_THAT(Refused("broker drain 2 --wait=soon").error, HasSubstr("isn't a valid duration"));
  EXPECT_EQ(Refused("broker undrain").code, ExitCode::kUsage);
  EXPECT_EQ(FindCandidates(Words("broker drain _")).names, Names::kBrokers);
  EXPECT_EQ(FindCandidates(Words("broker list _")).names, Names::kNone);
}

TEST_F(ArgumentsTest, Moves) {
  ExpectAccepted({"partition reassign t -p 1 --replicas 2,3 --wait",
                  "partition reassign t --cancel", "partition describe --moving",
                  "partition describe a b", "partition rebalance --max 5 -y",
                  "broker decommission 4 --yes --wait=2m", "broker confirm-clock 3 -y"});
  EXPECT_THAT(Refused("partition reassign t").error, HasSubstr("Pass --replicas"));
  EXPECT_THAT(Refused("partition reassign t --cancel --replicas 1").error,
              HasSubstr("Pass --replicas"));
  EXPECT_THAT(Refused("partition reassign t --replicas 1,x").error,
              HasSubstr("isn't a valid list of brokers"));
}

TEST_F(ArgumentsTest, HealthAndElections) {
  ExpectAccepted({"cluster health", "cluster health -w --exit-when-healthy",
                  "cluster health --exit-when-healthy=20s", "cluster finalize-upgrade",
                  "cluster finalize-upgrade --level 2 -y", "partition elect-leaders",
                  "partition elect-leaders --topic t --partition 3 -p 4 --unclean --yes"});
  EXPECT_EQ(Refused("cluster finalize-upgrade --level 0").code, ExitCode::kUsage);
  EXPECT_THAT(Refused("partition elect-leaders -p 3").error,
              HasSubstr("--partition needs --topic"));
  EXPECT_EQ(Refused("partition elect-leaders -t t -p -1").code, ExitCode::kUsage);
  EXPECT_EQ(FindCandidates(Words("partition elect-leaders --topic _")).names, Names::kTopics);
}

TEST_F(ArgumentsTest, Queues) {
  ExpectAccepted({"queue create q -t a -t b --attempts 3 --lock 1m --backoff 1s,2m --from -1h",
                  "queue alter q --backoff none --no-order --no-dead-letters",
                  "queue alter q -c share.retry.backoff.ms=500,2s", "queue reset q --to-latest",
                  "queue redrive q -t a -p 0 --offset 7", "queue receive -- -q",
                  "queue receive q --max-records 3 --timeout 2h --exec cat --no-such-flag _",
                  "queue receive q --reject-on 3 -- cat --help"});
  for (const auto& [line, error] : std::vector<std::pair<const char*, const char*>>{
           {"queue create q", "--topic is required"},
           {"queue create q -t a --backoff 1s,soon", "isn't a valid backoff"},
           {"queue create q -t a --from 1500", "isn't a valid start"},
           {"queue create q -t a --attempts 2 -c share.delivery.count.limit=3", "given twice"},
           {"queue create q -t a --delay 367d", "at most 366d"},
           {"queue create q -t a --expiry 30", "use a number with a unit"},
           {"queue create q -t a --filter mail", "isn't a valid filter"},
           {"queue alter q --times on", "use headers, off"},
           {"queue reset q --to-latest --finished-jobs a:0=5", "valid value of --finished-jobs"},
           {"queue alter q", "nothing to change"},
           {"queue alter q --dead-letters d --no-dead-letters", "excludes"},
           {"queue reset q", "new offsets are missing"},
           {"queue redrive q --offset 7", "needs --partition"},
           {"queue receive q --exec", "command to run is missing"},
           {"queue receive q --reject-on 3", "needs --exec"},
           {"queue receive q --reject-on 0 -- cat", "use 1 to 255"},
           {"queue receive q --raw -- cat", "excludes"}}) {
    EXPECT_THAT(Refused(line).error, HasSubstr(error)) << line;
  }
  EXPECT_EQ(FindCandidates(Words("queue receive _")).names, Names::kQueues);
}

TEST_F(ArgumentsTest, Completion) {
  auto words = [](std::string_view line) { return FindCandidates(Words(line)).words; };
  EXPECT_THAT(words("to"), ElementsAre("topic", "token"));
  EXPECT_THAT(words("topic _"), Contains("describe"));
  EXPECT_THAT(words("topic d"), ElementsAre("describe", "delete", "delete-records"));
  EXPECT_THAT(words("-o _"), ElementsAre("table", "wide", "json", "yaml", "name"));
  EXPECT_THAT(words("topic list -o j"), ElementsAre("json"));
  EXPECT_THAT(words("topic list --output=j"), ElementsAre("--output=json"));
  EXPECT_THAT(words("produce t --ac"), ElementsAre("--acks"));
  EXPECT_THAT(words("topic create --bro"), ElementsAre("--brokers"));
  EXPECT_THAT(words("completion _"), ElementsAre("bash", "zsh", "fish"));
  EXPECT_THAT(words("_"), Not(Contains(HasSubstr("__"))));
  EXPECT_EQ(FindCandidates(Words("consume _")).names, Names::kTopics);
  EXPECT_EQ(FindCandidates(Words("consume -n 3 c")).names, Names::kTopics);
  EXPECT_EQ(FindCandidates(Words("consume cars _")).names,
            Names::kTopics);  // with --group it takes several
  EXPECT_EQ(FindCandidates(Words("topic alter cars _")).names, Names::kNone);
  EXPECT_EQ(FindCandidates(Words("group describe _")).names, Names::kGroups);
  EXPECT_EQ(FindCandidates(Words("consume cars --group _")).names, Names::kGroups);
  EXPECT_EQ(FindCandidates(Words("topic delete a _")).names, Names::kTopics);
  EXPECT_EQ(FindCandidates(Words("topic create _")).names, Names::kNone);
  EXPECT_EQ(FindCandidates(Words("quorum remove _")).names, Names::kBrokers);
  EXPECT_EQ(FindCandidates(Words("quorum transfer _")).names, Names::kBrokers);
  EXPECT_EQ(FindCandidates(Words("quorum status _")).names, Names::kNone);
  EXPECT_THAT(words("quorum add --w"), ElementsAre("--wait"));
  EXPECT_EQ(FindCandidates(Words("produce t --value-file _")).names, Names::kFiles);
  EXPECT_EQ(FindCandidates(Words("dev start --catamarand _")).names, Names::kFiles);
  EXPECT_EQ(FindCandidates(Words("cluster doctor --data _")).names, Names::kFiles);
  EXPECT_THAT(words("dev st"), ElementsAre("start", "status", "stop"));
  EXPECT_THAT(FindCandidates(Words("-b h:1 consume _")).global.brokers, ElementsAre("h:1"));
}

TEST_F(ArgumentsTest, TheReferenceHasTheHelpOfEveryCommand) {
  const std::string reference = Refused("__reference").out;
  for (const CommandEntry& entry : kCommands) {
    const std::string help = Refused(Cat(entry.path, " --help")).out;
    EXPECT_THAT(help, HasSubstr("Examples:\n  ")) << entry.path;
    EXPECT_NE(reference.find(help), reference.npos) << entry.path;
  }
}

TEST_F(ArgumentsTest, TheRootHelpListsEachCommandOnce) {
  std::vector<CommandEntry> commands = kCommands;
  commands.push_back({"unsorted", nullptr, "Has no section"});
  const std::string help = std::get<EarlyExit>(ParseArguments({"--help"}, kNow, commands)).out;
  for (const CommandEntry& entry : commands) {
    if (Split(entry.path, ' ').size() > 1) continue;
    const std::string line = Cat("\n  ", entry.path, "  ");
    EXPECT_NE(help.find(line), help.npos) << entry.path;
    EXPECT_EQ(help.find(line), help.rfind(line)) << entry.path;
  }
  EXPECT_THAT(help, HasSubstr("Get started:\n  dev "));
  EXPECT_LT(help.find("Other commands:\n"), help.find("\n  unsorted "));
}

TEST_F(ArgumentsTest, CompleteTakesAnyWords) {
  EXPECT_EQ(Refused("__complete topic -o _").out, "table\nwide\njson\nyaml\nname\n");
}

}  // namespace
}  // namespace catamaran::cli
