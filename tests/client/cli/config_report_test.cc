#include "client/cli/report/config_report.h"

#include "base/error.h"
#include "client/cli/report/document.h"
#include "client/cli/report/setting_units.h"
#include "gmock/gmock.h"

namespace catamaran::cli {
namespace {

using client::ConfigOrigin;
using ::testing::HasSubstr;
using ::testing::Not;

client::ConfigDescription Config() {
  client::ConfigDescription config;
  config.settings = {{"limits.calls", "50000", ConfigOrigin::kDefault, "Calls at the same time."},
                     {"log.level", "debug", ConfigOrigin::kBrokerOverride, "Which lines."},
                     {"storage.reserve", "", ConfigOrigin::kUnknown, "Kept free."}};
  config.version = 12;
  return config;
}
const ConfigScope kBroker{BrokerId(2), ""};

TEST(ConfigReport, ListsEverySettingWithItsOrigin) {
  const Report report = ConfigListReport(kBroker, Config());
  EXPECT_EQ(report.table,
            "SETTING          VALUE  FROM\n"
            "limits.calls     50000  default\n"
            "log.level        debug  broker_override\n"
            "storage.reserve  ?      unknown\n");
  EXPECT_THAT(report.wide, HasSubstr("Which lines."));
  const std::string json = WriteJsonLine(report.document);
  EXPECT_THAT(json, HasSubstr(R"({"scope":"broker/2","settings":[{"name":"limits.calls",)"));
  EXPECT_THAT(json, HasSubstr(R"({"name":"storage.reserve","origin":"unknown")"));
  EXPECT_THAT(json, HasSubstr(R"("version":12)"));
}

TEST(ConfigReport, SecondsInPlaceOfMillisecondsAreDoubted) {
  EXPECT_THAT(
      DoubtsOfSettings({{"retention.ms", "86400"}, {"retention.bytes", "86400"}}),
      ::testing::ElementsAre(
          "retention.ms=86400 is 86.4 s. If you meant 24 hours, use retention.ms=86400000."));
  EXPECT_THAT(DoubtsOfSettings({{"retention.ms", "86400000"},
                                {"segment.ms", "5000"},
                                {"delete.retention.ms", "0"},
                                {"min.compaction.lag.ms", "x"}}),
              ::testing::IsEmpty());
}

TEST(ConfigReport, ARetentionThatKeepsNothingIsDoubted) {
  using ::testing::ElementsAre;
  EXPECT_THAT(DoubtsOfSettings({{"retention.ms", "30"}}), ElementsAre(HasSubstr("ms=30d")));
  EXPECT_THAT(DoubtsOfSettings({{"topic.retention.bytes", "0"}, {"topic.retention.ms", "0"}}),
              ElementsAre(HasSubstr("use topic.retention.bytes=-1"),
                          HasSubstr("use topic.retention.ms=-1")));
  EXPECT_THAT(DoubtsOfSettings({{"trash.retention.ms", "0"}, {"local.retention.ms", "1"}}),
              ::testing::IsEmpty());
}

TEST(ConfigReport, ASizeBelowOneSegmentIsDoubted) {
  const std::vector<client::ConfigValue> effective = {{"segment.bytes", "1073741824"}};
  EXPECT_THAT(DoubtsOfSettings({{"retention.bytes", "1000000"}}, effective),
              ::testing::ElementsAre(HasSubstr("retention.bytes=1MB is below segment.bytes=1GiB")));
  for (const char* fine : {"-1", "1073741824"})
    EXPECT_THAT(DoubtsOfSettings({{"retention.bytes", fine}}, effective), ::testing::IsEmpty());
  EXPECT_THAT(DoubtsOfSettings({{"retention.bytes", "1000"}, {"segment.bytes", "100"}}, effective),
              ::testing::IsEmpty());
}

TEST(ConfigReport, OneValueAloneIsForScripts) {
  EXPECT_EQ(ConfigGetReport({kBroker, {"log.level"}}, Config())->table, "debug\n");
  EXPECT_THAT(ConfigGetReport({kBroker, {"log.level"}}, Config())->wide, HasSubstr("SETTING"));
  EXPECT_THAT(ConfigGetReport({kBroker, {"log.level", "limits.calls"}}, Config())->table,
              HasSubstr("SETTING"));
  const auto unknown = ConfigGetReport({kBroker, {"log.levle"}}, Config());
  EXPECT_EQ(ReasonOf(unknown.status()), Reason::kInvalidConfig);
  EXPECT_THAT(std::string(unknown.status().message()), HasSubstr("Did you mean log.level?"));
}

TEST(ConfigReport, TellsWhatIsNow) {
  SettingsChange command{kBroker, {{{"log.level", "debug"}}, {"storage.reserve"}, {}}, false};
  EXPECT_EQ(ConfigSetReport(command, Config()).table,
            "log.level is now debug (set on the broker).\n"
            "storage.reserve is now reset to the value that the broker was started with.\n");
  command.dry_run = true;
  EXPECT_THAT(ConfigSetReport(command, Config()).table, HasSubstr("log.level would be debug"));
  EXPECT_THAT(ConfigSetReport(command, Config()).table, Not(HasSubstr("limits.calls")));
}

TEST(ConfigReport, NamesScopesAsTheCommandLineTakesThem) {
  EXPECT_EQ(ScopeName({}), "cluster");
  EXPECT_EQ(ScopeName(kBroker), "broker/2");
  EXPECT_EQ(ScopeName({kNoBroker, "cars"}), "topic/cars");
}

TEST(SettingUnits, TimesAndSizesGoBothWays) {
  struct Case {
    const char *name, *shown, *raw;
  };
  for (const Case& c :
       {Case{"retention.ms", "7d", "604800000"}, Case{"topic.segment.ms", "90m", "5400000"},
        Case{"cluster.leader_rebalance_interval_ms", "1500ms", "1500"},
        Case{"retention.bytes", "1GB", "1000000000"},
        Case{"retention.bytes", "2TiB", "2199023255552"},
        Case{"moves.bytes_per_second", "50MiB", "52428800"},
        Case{"leader.replication.throttled.rate", "10MB", "10000000"}}) {
    EXPECT_EQ(WithoutUnit(c.name, c.shown).value_or("?"), c.raw);
    EXPECT_EQ(WithUnit(c.name, c.raw), c.shown);
  }
  EXPECT_EQ(WithUnit("retention.ms", "-1"), "no limit");
  EXPECT_EQ(WithUnit("max.message.bytes", "1048588"), "~1.00 MiB");
  EXPECT_EQ(WithUnit("limits.calls", "1000"), "");
}

TEST(SettingUnits, AsPeopleAndKubernetesWriteThem) {
  for (const char* value : {"1w", "1W", "7D", "168h0m0s", "6d24h", "6.75d6h"})
    EXPECT_EQ(WithoutUnit("retention.ms", value).value_or("?"), "604800000") << value;
  for (const char* value : {"1.5Gi", "1536Mi", "1536mi", "1.50GiB"})
    EXPECT_EQ(WithoutUnit("retention.bytes", value).value_or("?"), "1610612736") << value;
  EXPECT_EQ(WithoutUnit("share.retry.backoff.ms", "1s, 5s ,200").value_or("?"), "1000,5000,200");
}

TEST(SettingUnits, NothingIsGuessed) {
  for (const char* value : {"5", "-1", "", "soon"})
    EXPECT_EQ(*WithoutUnit("retention.ms", value), value);
  EXPECT_EQ(*WithoutUnit("flush.messages", "1k"), "1k");
  for (const char* value :
       {"1GB", "1.500h", "1.5ms", "1.5", "1h30", "1us", "1M", "7 d", "6.048e+08", "99999999999d"})
    EXPECT_FALSE(WithoutUnit("retention.ms", value).ok()) << value;
  for (const char* value :
       {"7d", "1.500GB", "1,5GB", "1.1Ki", "1.Gi", "1i", "1Gi2", "1Gbit", "99999999999TB"})
    EXPECT_FALSE(WithoutUnit("retention.bytes", value).ok()) << value;
}

}  // namespace
}  // namespace catamaran::cli
