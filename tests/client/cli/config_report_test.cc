#include "client/cli/report/config_report.h"

#include "base/error.h"
#include "client/cli/report/document.h"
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

}  // namespace
}  // namespace catamaran::cli
