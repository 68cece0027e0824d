#include "broker/mirror/outlook.h"

#include <span>

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/shares.h"
#include "broker/mirror/rules/settings.h"
#include "broker/mirror/rules/source_limits.h"
#include "metadata/image/security.h"
#include "metadata/image/table_rules.h"

namespace catamaran::broker::mirror {
namespace {

using kafka::ErrorCode;
using metadata::AclOperation;

constexpr size_t kTopicsPerAnswer = 500;
constexpr size_t kGroupsPerAnswer = 50;  // it has their members, too
// Kafka's value for authorized operations that an answer doesn't have.
constexpr int32_t kOperationsUnknown = INT32_MIN;
// No sum of sizes overflows, whatever the source says.
constexpr int64_t kSourceBytesMax = int64_t{1} << 56;
// A longer time stands for "no limit".
constexpr int64_t kWindowMsMax = int64_t{100} * 365 * 86'400'000;
// Of Kafka and Catamaran, Confluent, and Redpanda.
constexpr const char* kTieringSettings[] = {"remote.storage.enable", "confluent.tier.enable",
                                            "redpanda.remote.write"};

bool Allows(int32_t operations, AclOperation operation) {
  return (operations & (1 << static_cast<int>(operation))) != 0;
}

void InPortions(std::span<const std::string> names, size_t size_max, const auto& take) {
  for (size_t at = 0; at < names.size(); at += size_max)
    take(names.subspan(at, std::min(size_max, names.size() - at)));
}

std::vector<std::string> SettingsOfInterest() {
  std::set<std::string> names(std::begin(kCopiedSettings), std::end(kCopiedSettings));
  names.insert(std::begin(kTieringSettings), std::end(kTieringSettings));
  names.insert(metadata::kTableName);
  for (const std::string& name : SourceLimits::Settings()) names.insert(name);
  return {names.begin(), names.end()};
}

void JudgeForCopy(const std::string& topic, const metadata::ConfigValues& settings,
                  int64_t batch_limit, Verdict* verdict) {
  for (const std::string name : kCopiedSettings) {
    const bool is_given = settings.contains(name);
    if (is_given && ValueHere(name, settings.at(name)).has_value()) continue;
    if (IsEssentialSetting(name)) {
      verdict->Fail(Cat("The source gives no ", name,
                        " that is valid here, so the topic wouldn't be copied. Set it there, or "
                        "leave the topic out with '!NAME'."),
                    topic);
    } else if (is_given) {
      verdict->Warn(Cat("The source's ", name,
                        " isn't valid here. The copy gets this cluster's default, and 'mirror "
                        "verify' counts that as a difference until you change it at the source."),
                    topic);
    }
  }
  for (const std::string& effect : OtherEffects(settings, batch_limit))
    verdict->Warn(effect, topic);
  const auto is_on = [&](const char* name) {
    return settings.contains(name) && settings.at(name) == "true";
  };
  if (absl::c_any_of(kTieringSettings, is_on))
    verdict->Warn(
        "These topics are tiered at the source, but their copies aren't. So all their records "
        "land on the disks here, also the part that the source's size doesn't count. To avoid "
        "that, create the mirror with a low --rate, and run 'catamaran topic alter TOPIC --set "
        "remote.storage.enable=true --set local.retention.bytes=SIZE' before you raise it.",
        topic);
}

// A return needs all records and tombstones since the promotion, and their timestamps stay.
int64_t WindowMs(const metadata::ConfigValues& settings, const SourceLimits& limits) {
  const auto text = [&](const char* name) {
    return settings.contains(name) ? settings.at(name) : std::string();
  };
  int64_t window = limits.age_ms;
  for (const auto& [policy, name] :
       {std::pair("delete", "retention.ms"), std::pair("compact", "delete.retention.ms")}) {
    const int64_t kept = ParseNumber<int64_t>(text(name)).value_or(-1);
    if (kept >= 0 && text("cleanup.policy").find(policy) != std::string::npos)
      window = std::min(window, kept);
  }
  return window;
}

}  // namespace

OutlookCheck::OutlookCheck(const SourceContext* source_context, std::vector<BrokerShare> brokers,
                           Verdict* verdict, Task done)
    : brokers_(std::move(brokers)),
      batch_limit_(source_context->batch_limit),
      verdict_(*verdict),
      fan_out_(source_context, [](const std::string&, const absl::Status&) {}) {
  for (const BrokerShare& broker : brokers_) {
    for (const std::string& topic : broker.topics) {
      without_settings_.insert(topic);
      without_rights_.emplace(SourceResource::kTopic, topic);
    }
    for (const std::string& group : broker.groups)
      without_rights_.emplace(SourceResource::kGroup, group);
    for (const auto& [topic, partitions] : broker.led) {
      for (const int32_t partition : partitions) without_size_.emplace(topic, partition);
    }
    fan_out_.Add(broker.address, [this, &broker](Visit& visit) {
      kafka::MetadataRequest greeting{.allow_auto_topic_creation = false,
                                      .include_cluster_authorized_operations = true};
      greeting.topics.emplace();
      visit.Ask(greeting, std::bind_front(&OutlookCheck::OnGreeted, this, std::ref(visit),
                                          std::cref(broker)));
    });
  }
  fan_out_.Run(std::move(done));
}

void OutlookCheck::Conclude() {
  for (const std::string& topic : without_settings_)
    verdict_.Warn("The source didn't show the settings of these topics in time. Repeat the check.",
                  topic);
  if (greeted_ < brokers_.size() || !without_settings_.empty() || !without_rights_.empty())
    NoteWayBack(WayBack::kNotChecked, "The source didn't answer all questions. Repeat the check.");
  if (without_size_.empty()) outlook_.source_bytes = bytes_;
  verdict_.outlook = std::move(outlook_);
}

void OutlookCheck::OnGreeted(Visit& visit, const BrokerShare& broker,
                             const kafka::MetadataResponse& response) {
  if (Shown(response.cluster_id.value_or("")) != verdict_.cluster_id) return;
  ++greeted_;
  for (const kafka::Api& api : {kafka::ProduceRequest::kApi, kafka::InitProducerIdRequest::kApi,
                                kafka::OffsetCommitRequest::kApi}) {
    if (!visit.Offers(api))
      NoteWayBack(WayBack::kBlocked,
                  Cat("The source has no version of ", api.name, " that a return can use."));
  }
  if (!visit.Offers(kafka::AlterShareGroupOffsetsRequest::kApi)) {
    for (const std::string& queue : broker.queues)
      NoteWayBack(
          WayBack::kBlocked,
          "A return of queues needs Kafka 4.1. Upgrade the source, or leave them out of the "
          "return with --groups '*,!NAME'.",
          queue);
  }
  // Kafka 2.8 has dropped both this field and the need for this right.
  if (const int32_t operations = response.cluster_authorized_operations;
      operations != kOperationsUnknown && !Allows(operations, AclOperation::kIdempotentWrite))
    NoteWayBack(WayBack::kNeedsRights, "The mirror's user lacks IdempotentWrite on the cluster.");
  // The most important answers first, since a failure ends the visit.
  AskAboutTopics(visit, broker);
  AskForSizes(visit, broker);
  AskAboutGroups(visit, broker);
}

void OutlookCheck::AskAboutTopics(Visit& visit, const BrokerShare& broker) {
  const std::vector<std::string> keys = SettingsOfInterest();
  InPortions(broker.topics, kTopicsPerAnswer, [&](std::span<const std::string> topics) {
    kafka::DescribeConfigsRequest settings;
    kafka::MetadataRequest rights{.allow_auto_topic_creation = false,
                                  .include_topic_authorized_operations = true};
    rights.topics.emplace();
    for (const std::string& topic : topics) {
      settings.resources.push_back({static_cast<int8_t>(SourceResource::kTopic), topic, keys});
      rights.topics->push_back({.name = topic});
    }
    visit.Ask(std::move(settings), [this](const kafka::DescribeConfigsResponse& response) {
      for (const auto& result : response.results) OnSettings(result.resource_name, result);
    });
    visit.Ask(std::move(rights), [this](const kafka::MetadataResponse& response) {
      for (const auto& topic : response.topics) {
        if (topic.error_code == ErrorCode::kNone)
          OnRights(topic.topic_authorized_operations, SourceResource::kTopic,
                   topic.name.value_or(""));
      }
    });
  });
}

void OutlookCheck::AskAboutGroups(Visit& visit, const BrokerShare& broker) {
  if (!visit.Offers(kafka::DescribeGroupsRequest::kApi)) return;
  InPortions(broker.groups, kGroupsPerAnswer, [&](std::span<const std::string> groups) {
    visit.Ask(kafka::DescribeGroupsRequest{{groups.begin(), groups.end()}, true},
              [this](const kafka::DescribeGroupsResponse& response) {
                for (const auto& group : response.groups) {
                  if (group.error_code == ErrorCode::kNone)
                    OnRights(group.authorized_operations, SourceResource::kGroup, group.group_id);
                }
              });
  });
}

// Without Describe on the cluster, the answer has no partitions.
void OutlookCheck::AskForSizes(Visit& visit, const BrokerShare& broker) {
  if (broker.led.empty() || !visit.Offers(kafka::DescribeLogDirsRequest::kApi)) return;
  kafka::DescribeLogDirsRequest request;
  request.topics.emplace();
  for (const auto& [topic, partitions] : broker.led) request.topics->push_back({topic, partitions});
  visit.Ask(std::move(request), [this](const kafka::DescribeLogDirsResponse& response) {
    for (const auto& directory : response.results) {
      for (const auto& topic : directory.topics) {
        for (const auto& one : topic.partitions) {
          if (!one.is_future_key && without_size_.erase({topic.name, one.partition_index}) > 0)
            bytes_ += std::clamp<int64_t>(one.partition_size, 0, kSourceBytesMax - bytes_);
        }
      }
    }
  });
}

void OutlookCheck::OnSettings(const std::string& topic,
                              const kafka::DescribeConfigsResponse::Result& result) {
  if (result.error_code != ErrorCode::kNone || without_settings_.erase(topic) == 0) return;
  metadata::ConfigValues settings;
  for (const auto& setting : result.configs) {
    if (setting.value.has_value()) settings[setting.name] = *setting.value;
  }
  JudgeForCopy(topic, settings, batch_limit_, &verdict_);
  const SourceLimits limits = SourceLimits::Of(settings);
  if (limits.has_old_format) NoteWayBack(WayBack::kBlocked, kOldFormatRefusal, topic);
  if (metadata::TableModeOf(settings) == metadata::TableMode::kWrite)
    NoteWayBack(WayBack::kBlocked,
                "A return refuses topics with table=write. Only an adoption takes them back.",
                topic);
  const int64_t window = WindowMs(settings, limits);
  if (window < outlook_.window_ms.value_or(kWindowMsMax)) outlook_.window_ms = window;
}

void OutlookCheck::OnRights(int32_t operations, SourceResource resource, const std::string& name) {
  if (without_rights_.erase({resource, name}) == 0) return;
  const bool is_topic = resource == SourceResource::kTopic;
  if (operations == kOperationsUnknown) {
    NoteWayBack(WayBack::kNotChecked,
                "The source doesn't show the user's rights, as Kafka does since 2.3. After the "
                "promotion, 'catamaran mirror return --dry-run' tries them.");
  } else if (!Allows(operations, is_topic ? AclOperation::kWrite : AclOperation::kRead)) {
    NoteWayBack(WayBack::kNeedsRights,
                is_topic ? "The mirror's user lacks Write on these topics."
                         : "The mirror's user lacks Read on these groups.",
                name);
  }
}

void OutlookCheck::NoteWayBack(WayBack state, const std::string& note, const std::string& subject) {
  outlook_.way_back = std::max(outlook_.way_back, state);
  std::set<std::string>& subjects = outlook_.way_back_notes[note];
  if (!subject.empty()) subjects.insert(Shown(subject));
  if (state == WayBack::kBlocked) verdict_.Warn("There is no way back. " + note, Shown(subject));
}

}  // namespace catamaran::broker::mirror
