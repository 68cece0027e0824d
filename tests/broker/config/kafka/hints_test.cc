#include "broker/config/kafka/hints.h"

#include <string>

#include "broker/config/config.h"
#include "broker/config/config_keys.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string RefusalOf(const std::string& file, const std::string& flag = "",
                      const std::string& variable = "") {
  ConfigSources sources;
  sources.file_name = "given";
  sources.file_text = file;
  if (!flag.empty()) sources.flags = {{flag, "1"}};
  if (!variable.empty()) sources.environment = {{variable, "1"}};
  const absl::Status status = LoadConfig(sources).status();
  EXPECT_FALSE(status.ok()) << file << flag << variable;
  return std::string(status.message());
}

TEST(KafkaHints, NameTheCommandForAFileOrAKeyOfKafka) {
  for (const std::string& refusal :
       {RefusalOf("listeners=PLAINTEXT://:9092"), RefusalOf("ssl.key.password: hidden"),
        RefusalOf("node.id=1\nnum.partitions=3"), RefusalOf("[log]\nretention.hours = 1"),
        RefusalOf("[log]\nretention_hours = 1"), RefusalOf("", "log.retention.hours"),
        RefusalOf("", "num-partitions"), RefusalOf("", "listeners"), RefusalOf("", "override"),
        RefusalOf("", "", "CATAMARAN_LOG_RETENTION_HOURS")}) {
    EXPECT_THAT(refusal, HasSubstr("catamarand from-kafka"));
    EXPECT_THAT(refusal, Not(HasSubstr("hidden")));
  }
}

TEST(KafkaHints, LeaveOtherMistakesTheirOwnMessages) {
  EXPECT_THAT(RefusalOf("[topic]\nmin.insync.replicas = two"), HasSubstr("given:2: not TOML"));
  EXPECT_THAT(RefusalOf("node.id = one"), HasSubstr("given:1: not TOML"));
  EXPECT_THAT(RefusalOf("", "log.levle"), HasSubstr("Did you mean 'log.level'?"));
  EXPECT_THAT(RefusalOf("", "node_id"), HasSubstr("Did you mean 'node.id'?"));
}

TEST(KafkaHints, WarnOfVariablesButNotOfOursOrThoseOfKubernetes) {
  std::map<std::string, std::string> environment = {
      {"KAFKA_PORT", "tcp://a:1"}, {"KAFKA_HOME", "/opt"}, {"KAFKA_SERVICE_HOST", "a"}};
  for (const ConfigKey& key : ConfigKeys()) environment[EnvironmentName(FullName(key))] = "1";
  EXPECT_EQ(KafkaVariablesWarning(environment), "");
  environment.insert({{"KAFKA_CFG_SSL_KEY_PASSWORD", "hidden"},
                      {"KAFKA_LOG_RETENTION_MS", "-1"},
                      {"CATAMARAN_NUM_PARTITIONS", "3"}});
  EXPECT_THAT(KafkaVariablesWarning(environment),
              HasSubstr(": CATAMARAN_NUM_PARTITIONS, KAFKA_CFG_SSL_KEY_PASSWORD, "
                        "KAFKA_LOG_RETENTION_MS. Write them as a server.properties. 'catamarand"));
}

}  // namespace
}  // namespace catamaran::broker
