#include "metadata/image/group_config.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "base/error.h"

namespace catamaran::metadata {
namespace {

std::string RepeatedItem(size_t count, const char* item) {
  return absl::StrJoin(std::vector<std::string>(count, item), ",");
}

TEST(QueueConfigTest, HasKafkasDefaults) {
  using std::chrono::seconds;
  EXPECT_TRUE(EffectiveQueueConfig({}) == (QueueConfig{.lock_duration = seconds(30),
                                                       .attempts_max = 5,
                                                       .locks_max = 2'000,
                                                       .can_renew = true,
                                                       .session_timeout = seconds(45),
                                                       .heartbeat_interval = seconds(5)}));
}

TEST(QueueConfigTest, HasWhatIsSet) {
  using std::chrono::seconds;
  const ConfigValues values = {{"errors.deadletterqueue.copy.record.enable", "true"},
                               {"errors.deadletterqueue.topic.name", "dead"},
                               {"share.auto.offset.reset", "earliest"},
                               {"share.delivery.count.limit", "1000"},
                               {"share.isolation.level", "read_committed"},
                               {"share.ordering", "key"},
                               {"share.partition.max.record.locks", "1"},
                               {"share.record.lock.duration.ms", "43200000"},
                               {"share.renew.acknowledge.enable", "false"},
                               {"share.retry.backoff.ms", "0, 2000"},
                               {"share.session.timeout.ms", "6000"},
                               {"share.topics", "b, a,b"}};
  EXPECT_TRUE(ValidateGroupConfigs(values).ok());
  EXPECT_TRUE(EffectiveQueueConfig(values) == (QueueConfig{.lock_duration = std::chrono::hours(12),
                                                           .attempts_max = 1'000,
                                                           .locks_max = 1,
                                                           .read_committed = true,
                                                           .starts_at_earliest = true,
                                                           .session_timeout = seconds(6),
                                                           .heartbeat_interval = seconds(2),
                                                           .dead_letter_topic = "dead",
                                                           .copies_dead_records = true,
                                                           .backoff = {seconds(0), seconds(2)},
                                                           .orders_by_key = true,
                                                           .topics = {"b", "a"}}));
  EXPECT_TRUE(
      EffectiveTopicConfig({{"errors.deadletterqueue.group.enable", "true"}}).takes_dead_letters);
}

TEST(QueueConfigTest, AnAgeIsInIso8601) {
  const auto age = [](const std::string& text) {
    const ConfigValues values = {{"share.auto.offset.reset", "by_duration:" + text}};
    const std::optional<int64_t> ms = EffectiveQueueConfig(values).starts_at_age_ms;
    EXPECT_EQ(ValidateGroupConfigs(values).ok(), ms.has_value()) << text;
    return ms;
  };
  EXPECT_EQ(age("P1DT2H3M4.5S"), 93'784'500);
  EXPECT_EQ(age("pt90m"), 5'400'000);
  EXPECT_EQ(age("P0D"), 0);
  EXPECT_EQ(age("P99999999999999999999D"), 100'000'000'000'000);
  for (const char* text : {"", "P", "PT", "P1DT", "1H", "P1H", "P1M", "PTH", "PT1S1M", "PT-1H",
                           "-PT1H", "PT1.5H", "PT1.2.3S", "PT1H "}) {
    EXPECT_EQ(age(text), std::nullopt) << text;
  }
}

TEST(QueueConfigTest, RefusesWhatIsOutOfBounds) {
  EXPECT_TRUE(ValidateGroupConfigs({{"share.retry.backoff.ms", RepeatedItem(32, "43200000")},
                                    {"share.topics", RepeatedItem(100, "t")},
                                    {"share.heartbeat.interval.ms", "15000"},
                                    {"errors.deadletterqueue.topic.name", ""}})
                  .ok());
  const std::pair<std::string, std::string> refused[] = {
      {"share.retry.backoff.ms", RepeatedItem(33, "1")},
      {"share.retry.backoff.ms", "43200001"},
      {"share.retry.backoff.ms", "1,,2"},
      {"share.retry.backoff.ms", "-1"},
      {"share.topics", RepeatedItem(101, "t")},
      {"share.topics", "a b"},
      {"share.topics", "__consumer_offsets"},
      {"share.heartbeat.interval.ms", "15001"},
      {"share.auto.offset.reset", "none"},
      {"errors.deadletterqueue.topic.name", "__dead"},
      {"errors.deadletterqueue.topic.name", "a/b"}};
  for (const auto& [name, value] : refused) {
    EXPECT_EQ(ReasonOf(ValidateGroupConfigs({{name, value}})), Reason::kInvalidConfig) << value;
  }
}

TEST(QueueConfigTest, HasRulesForJobsOnlyIfTheyAreSet) {
  EXPECT_FALSE(EffectiveQueueConfig({}).jobs.any());
  const ConfigValues values = {{kQueueTimesName, "headers"},
                               {kQueueDelayName, "31622400000"},
                               {kQueueExpiryName, "5"},
                               {kQueueFilterName, " type = sms, a=b ,mail"}};
  ASSERT_TRUE(ValidateGroupConfigs(values).ok());
  EXPECT_TRUE(EffectiveQueueConfig(values).jobs ==
              (JobRules{true, 31'622'400'000, 5, "type", {"a=b", "mail", "sms"}}));

  std::string many = "type=0";
  for (int i = 1; i < 32; ++i) many += ",x";
  EXPECT_TRUE(ValidateGroupConfigs({{kQueueFilterName, many}}).ok());
  const std::pair<std::string, std::string> refused[] = {
      {kQueueTimesName, "on"},
      {kQueueDelayName, "31622400001"},
      {kQueueExpiryName, "-1"},
      {kQueueFilterName, "type"},
      {kQueueFilterName, "type="},
      {kQueueFilterName, "=a"},
      {kQueueFilterName, "t=a,"},
      {kQueueFilterName, many + ",y"},
      {kQueueFilterName, "t=" + std::string(5'000, 'a')}};
  for (const auto& [name, value] : refused) {
    EXPECT_EQ(ReasonOf(ValidateGroupConfigs({{name, value}})), Reason::kInvalidConfig) << value;
  }
}

}  // namespace
}  // namespace catamaran::metadata
