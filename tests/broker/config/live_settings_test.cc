// Settings reach the running broker once, and only when they changed.
#include "broker/config/live_settings.h"

#include <string>
#include <vector>

#include "broker/config/config_keys.h"
#include "gmock/gmock.h"
#include "metadata/image/dynamic_config.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(LiveSettings, AreAppliedWhenTheyChange) {
  metadata::Machine machine;
  machine.RegisterBroker(1);
  ASSERT_TRUE(machine.Run(metadata::RaiseFeatureLevelCommand{}).ok());
  std::vector<std::string> applied;
  std::vector<std::string> told;
  LiveSettings settings(
      BrokerId(1), {{"log.level", "debug"}},
      {{"log.level", [&](const std::string& value) { applied.push_back(value); }}},
      [&](const std::string& name, const std::string& value, const std::string& before) {
        told.push_back(name + "=" + value + " before " + before);
      });
  const auto set = [&](BrokerId broker, metadata::ConfigValues values,
                       std::vector<std::string> remove = {}) {
    applied.clear();
    ASSERT_TRUE(machine
                    .Run(metadata::UpdateConfigCommand{broker, std::move(values), std::move(remove),
                                                       std::nullopt})
                    .ok());
    settings.OnImage(*machine.image());
  };
  settings.OnImage(*machine.image());
  EXPECT_THAT(applied, IsEmpty()) << "it was started with it";
  set(kNoBroker, {{"limits.calls", "500"}});
  EXPECT_THAT(applied, IsEmpty());
  set(kNoBroker, {{"log.level", "error"}});
  EXPECT_THAT(applied, ElementsAre("error"));
  EXPECT_THAT(told, ElementsAre("log.level=error before debug"));
  set(BrokerId(1), {{"log.level", "error"}});
  EXPECT_THAT(applied, IsEmpty()) << "the same value from another place";
  set(BrokerId(1), {{"log.level", "info"}});
  EXPECT_THAT(applied, ElementsAre("info"));
  set(BrokerId(1), {}, {"log.level"});
  EXPECT_THAT(applied, ElementsAre("error"));
  set(kNoBroker, {}, {"log.level"});
  EXPECT_THAT(applied, ElementsAre("debug")) << "back to what it was started with";
}

// Where a broker's configuration has a setting of the same name, it means the same.
TEST(LiveSettings, AgreeWithTheBrokersConfiguration) {
  int shared = 0;
  const BrokerConfig config = LoadConfig({})->config;
  EXPECT_THAT(LiveValuesOf(config), IsEmpty()) << "defaults differ";
  for (const metadata::DynamicSetting& setting : metadata::DynamicSettings()) {
    const ConfigKey* key = FindKey(setting.definition.name);
    if (key == nullptr) continue;
    ++shared;
    EXPECT_LE(key->min, setting.definition.min) << setting.definition.name;
    EXPECT_EQ(key->max, setting.definition.max) << setting.definition.name;
    EXPECT_EQ(key->allowed, setting.definition.allowed) << setting.definition.name;
  }
  EXPECT_GE(shared, 7);
}

}  // namespace
}  // namespace catamaran::broker
