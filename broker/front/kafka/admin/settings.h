// Settings of topics and brokers under Kafka's names, and the way back to Catamaran's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/front/kafka/handler.h"
#include "broker/kafka_wire/admin.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::kafka {

// With its documentation and its synonyms: the values that it has at each level, the effective one
// first.
using ListedSetting = DescribeConfigsResponse::Config;

// Only names that Kafka knows, since MirrorMaker copies them. `durability` shows in flush.messages.
std::vector<ListedSetting> ListTopicSettings(const Context& context,
                                             const metadata::TopicState& topic);
// Of the cluster (kNoBroker) and of other brokers, only what was set at run time.
std::vector<ListedSetting> ListBrokerSettings(const Context& context, BrokerId broker);
std::vector<ListedSetting> ListGroupSettings(const Context& context, const std::string& group);

// The name in metadata/image/dynamic_config.h of a broker's setting. Unknown names stay as they
// are.
std::string OwnBrokerSettingName(const std::string& kafka_name);
// Of a topic's or a group's setting, or a broker's by its own name. Null: there is none.
const metadata::ConfigDefinition* FindAnyDefinition(std::string_view name);
// Kafka ignores spaces around a value, a plus sign, and the case of true and false. kInvalidConfig
// for null.
absl::StatusOr<std::string> OwnValue(const std::string& name,
                                     const std::optional<std::string>& value);

}  // namespace catamaran::broker::kafka
