// DescribeConfigs, AlterConfigs, IncrementalAlterConfigs and ListConfigResources.
#include <algorithm>
#include <set>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "broker/config/config.h"
#include "broker/front/kafka/admin/changes.h"
#include "broker/front/kafka/admin/handlers.h"
#include "broker/front/kafka/admin/settings.h"
#include "broker/service/access.h"
#include "broker/service/admin/settings.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/descent.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/group_config.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/table_rules.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int8_t kTopicResource = 2;
constexpr int8_t kBrokerResource = 4;
constexpr int8_t kLoggerResource = 8;
constexpr int8_t kClientMetricsResource = 16;
constexpr int8_t kGroupResource = 32;

constexpr int8_t kSetValue = 0;
constexpr int8_t kDeleteValue = 1;
constexpr int8_t kAppendItems = 2;
constexpr int8_t kSubtractItems = 3;

using Alteration = IncrementalAlterConfigsRequest::Resource;

// Whose settings a request means: a topic's, else the scope's.
struct SettingsOwner : SettingsScope {
  metadata::TopicRef topic;
};

absl::StatusOr<SettingsOwner> FindOwner(const Call& call, Operation operation, int8_t type,
                                        const std::string& name) {
  SettingsOwner owner;
  if (type == kTopicResource) {
    CATAMARAN_ASSIGN_OR_RETURN(owner.topic, FindNamedTopic(call, operation, name));
    return owner;
  }
  if (type != kGroupResource && type != kBrokerResource) {
    return MakeError(Reason::kNotSupported, "Only topics, groups and brokers have settings.");
  }
  if (type == kGroupResource) {
    owner.group = name;
  } else {
    owner.broker = BrokerId(ParseNumber<int32_t>(name).value_or(kNoBroker.value()));
  }
  CATAMARAN_RETURN_IF_ERROR(CheckScope(*call.context->service, call.caller, operation, owner));
  if (owner.group || name.empty()) return owner;
  // One spelling for each broker, so that a request can't repeat it.
  if (owner.broker == kNoBroker || name != Cat(owner.broker.value())) {
    return MakeError(Reason::kUnknownBroker,
                     Cat("There is no broker '", Shown(name.substr(0, 100)), "'."));
  }
  return owner;
}

std::vector<ListedSetting> ListSettingsOf(const Call& call, const SettingsOwner& owner) {
  if (owner.group) return ListGroupSettings(*call.context, *owner.group);
  return owner.topic != nullptr ? ListTopicSettings(*call.context, *owner.topic)
                                : ListBrokerSettings(*call.context, owner.broker);
}

constexpr auto kResourceKey = [](const auto& resource) {
  return std::pair(resource.resource_type, resource.resource_name);
};

// Only by their names, so that a mirror sees the fence, the safeguards and the tables, and
// MirrorMaker doesn't copy them to a cluster that would reject them.
void AddSettingsForMirrors(const Call& call, const metadata::TopicState& state,
                           const std::vector<std::string>& keys,
                           DescribeConfigsResponse::Result* result) {
  if (keys.empty()) return;
  const auto topic =
      FindTopic(*call.context->service, call.caller, Operation::kDescribeConfigs, state.id);
  if (!topic.ok()) return;
  const auto add = [&](const std::string& name, std::string_view value) {
    if (std::count(keys.begin(), keys.end(), name) > 0)
      result->configs.push_back({.name = name, .value = std::string(value), .config_source = 0});
  };
  add(metadata::kWritesName, (*topic)->config.takes_writes || !IsSealed(state) ? "on" : "off");
  add(metadata::kTableName,
      metadata::EffectiveTopicSetting(metadata::kTableName, state.configs, {}));
  add(metadata::kTableBytesName, Cat((*topic)->config.table_bytes));
  add(metadata::kProtectedName, metadata::IsProtected(state.configs) ? "true" : "false");
  // Of schema validation, a topic's own values are listed already, but not those that it has from
  // the cluster.
  const metadata::TopicDefaults defaults = metadata::WithClusterDefaults(
      call.context->metadata->image()->configs(), call.context->config->topic_defaults);
  for (const auto& [name, value] : defaults) {
    if (metadata::IsSchemaSetting(name) && !state.configs.contains(name)) add(name, value);
  }
  if (state.mirror && IsSealed(state) && state.partitions.front().feed)
    add(metadata::kPromotionRevisionName, Cat(state.partitions.front().feed->revision));
}

DescribeConfigsResponse::Result DescribeResource(const Call& call,
                                                 const DescribeConfigsRequest& request,
                                                 const DescribeConfigsRequest::Resource& asked) {
  DescribeConfigsResponse::Result result{.resource_type = asked.resource_type,
                                         .resource_name = asked.resource_name};
  const auto owner =
      FindOwner(call, Operation::kDescribeConfigs, asked.resource_type, asked.resource_name);
  SetOutcome(owner.status(), &result);
  if (!owner.ok()) return result;
  const auto keys = asked.configuration_keys.value_or(std::vector<std::string>());
  for (ListedSetting& setting : ListSettingsOf(call, *owner)) {
    if (!keys.empty() && std::find(keys.begin(), keys.end(), setting.name) == keys.end()) continue;
    if (!request.include_synonyms) setting.synonyms = decltype(setting.synonyms)();
    if (!request.include_documentation) setting.documentation.reset();
    result.configs.push_back(std::move(setting));
  }
  // Only by its name, so that a mirror knows which batches it can bring back.
  if (owner->topic != nullptr &&
      std::count(keys.begin(), keys.end(), metadata::kBatchLimitName) > 0) {
    const int64_t limit = metadata::BatchLimitOf(call.context->metadata->image()->configs());
    result.configs.push_back(
        {.name = metadata::kBatchLimitName, .value = Cat(limit), .config_source = 0});
  }
  if (owner->topic != nullptr) AddSettingsForMirrors(call, *owner->topic, keys, &result);
  if (owner->topic != nullptr && std::count(keys.begin(), keys.end(), metadata::kDescentName) > 0) {
    for (const auto& [name, value] : DescribeDescent(*owner->topic))
      result.configs.push_back({.name = name, .value = value, .config_source = 0});
  }
  return result;
}

// The value of the list `name` after `edit` has appended or subtracted items.
absl::StatusOr<std::string> EditList(const Call& call, const SettingsOwner& owner,
                                     const std::string& name,
                                     const IncrementalAlterConfigsRequest::Config& edit) {
  const metadata::ConfigDefinition* definition = FindAnyDefinition(name);
  if (definition == nullptr || definition->type != metadata::ConfigType::kList) {
    return MakeError(Reason::kInvalidConfig,
                     Cat("Setting '", name, "' isn't a list. Set its whole value."));
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string given, OwnValue(name, edit.value));
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateConfigValue(*definition, given));
  std::string list(definition->default_value);
  for (const ListedSetting& setting : ListSettingsOf(call, owner)) {
    if (setting.name == name || OwnBrokerSettingName(setting.name) == name) list = *setting.value;
  }
  std::set<std::string_view> skipped = {""};
  if (edit.config_operation == kAppendItems) {
    list += "," + given;
  } else {
    for (std::string_view item : Split(given, ',')) skipped.insert(StripSpaces(item));
  }
  std::vector<std::string> items;
  for (std::string_view item : Split(list, ',')) {
    if (skipped.insert(StripSpaces(item)).second) items.emplace_back(StripSpaces(item));
  }
  return absl::StrJoin(items, ",");
}

// Whether AlterConfigs keeps a setting that it doesn't name. The controller writes these into a
// topic in the place of defaults, and the topic would be less safe or slower without them. No
// listing has `writes`, `protected`, `table` or `table.bytes`.
bool StandsForDefault(const std::string& name) {
  return name == metadata::kDurabilityName || name == metadata::kWritesName ||
         name == metadata::kProtectedName || name == metadata::kTableName ||
         name == metadata::kTableBytesName;
}

absl::Status CheckSettingName(const SettingsOwner& owner, const std::string& name) {
  if (owner.topic != nullptr) return metadata::CheckTopicConfigName(name);
  if (owner.group) return metadata::FindGroupConfigDefinition(name).status();
  return metadata::CheckDynamicConfigName(owner.broker, name);
}

// `replaces`: the settings that `asked` doesn't name are removed.
absl::StatusOr<AdminCommand> PlanAlteration(const Call& call, const Alteration& asked,
                                            bool replaces) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const SettingsOwner owner,
      FindOwner(call, Operation::kAlterConfigs, asked.resource_type, asked.resource_name));
  const bool of_topic = owner.topic != nullptr;
  const metadata::ImageRef image = call.context->metadata->image();
  const metadata::ScopedConfigs before =
      of_topic      ? metadata::ScopedConfigs{owner.topic->configs, owner.topic->version}
      : owner.group ? image->configs().OfGroup(*owner.group)
                    : image->configs().Of(owner.broker);
  metadata::UpdateConfigCommand update{.broker = owner.broker, .group = owner.group};
  std::set<std::string> named;
  for (const IncrementalAlterConfigsRequest::Config& edit : asked.configs) {
    const std::string name = of_topic ? edit.name : OwnBrokerSettingName(edit.name);
    const absl::Status is_known = CheckSettingName(owner, name);
    // As in Kafka, deleting what isn't set succeeds. Tools delete settings of other releases.
    const bool deletes_nothing =
        edit.config_operation == kDeleteValue && !before.values.contains(name);
    if (!is_known.ok() && deletes_nothing) continue;
    CATAMARAN_RETURN_IF_ERROR(is_known);
    if (!named.insert(name).second) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("The request names setting '", edit.name, "' twice."));
    }
    if (edit.config_operation == kSetValue) {
      CATAMARAN_ASSIGN_OR_RETURN(update.set[name], OwnValue(name, edit.value));
      CATAMARAN_RETURN_IF_ERROR(
          metadata::ValidateConfigValue(*FindAnyDefinition(name), update.set[name]));
    } else if (edit.config_operation == kDeleteValue) {
      update.remove.push_back(name);
    } else if (edit.config_operation == kAppendItems || edit.config_operation == kSubtractItems) {
      CATAMARAN_ASSIGN_OR_RETURN(update.set[name], EditList(call, owner, name, edit));
      update.expected_version = before.version;
    } else {
      return MakeError(Reason::kInvalidArgument,
                       Cat("The operation for setting '", edit.name, "' isn't valid: use 0 to 3."));
    }
  }
  if (replaces) {
    update.expected_version = before.version;
    const metadata::TableMode table =
        metadata::TableModeOf(named.contains(metadata::kTableName) ? update.set : before.values);
    for (const auto& [name, value] : before.values) {
      if (!named.contains(name) && !StandsForDefault(name) &&
          !metadata::IsFilledInForTable(table, name))
        update.remove.push_back(name);
    }
  }
  if (!of_topic) return update;
  return metadata::UpdateTopicConfigCommand{owner.topic->name, std::move(update.set),
                                            std::move(update.remove), update.expected_version};
}

template <class Response>
void AlterResources(const Call& call, IncrementalAlterConfigsRequest request, bool replaces,
                    Respond<Response> respond) {
  const auto repeated = RemoveRepeats(&request.resources, kResourceKey);
  const auto response = Gather(std::move(respond));
  const auto shared_call = std::make_shared<const Call>(call);
  response->responses.resize(request.resources.size());
  std::vector<MetadataChange> changes;
  for (size_t i = 0; i < request.resources.size(); ++i) {
    Alteration& asked = request.resources[i];
    auto* out = &response->responses[i];
    *out = {kUnanswered, std::nullopt, asked.resource_type, asked.resource_name};
    if (repeated[i]) {
      RejectEntry(ErrorCode::kInvalidRequest, kNamedTwice, out);
      continue;
    }
    auto plan = [shared_call, asked = std::move(asked), replaces] {
      return PlanAlteration(*shared_call, asked, replaces);
    };
    auto done = [response, out](const ChangeOutcome& outcome) {
      SetOutcome(outcome.status(), out);
    };
    changes.push_back({std::move(plan), std::move(done)});
  }
  SubmitChanges(call, std::move(changes), kAdminTimeoutMsDefault, request.validate_only);
}

// What the caller can see. Loggers and client metrics have no settings here, so there are none.
absl::StatusOr<std::vector<std::string>> NamesOfResources(const Call& call,
                                                          const metadata::MetadataImage& image,
                                                          int8_t type) {
  const ServiceContext& service = *call.context->service;
  std::vector<std::string> names;
  if (type == kTopicResource) {
    for (const auto& topic : TopicsFor(service, image, call.caller)) names.push_back(topic->name);
  } else if (type == kBrokerResource) {
    for (const auto& [id, broker] : image.brokers()) {
      if (AddressOf(image, id, call.caller.listener)) names.push_back(Cat(id.value()));
    }
  } else if (type == kGroupResource) {
    CATAMARAN_ASSIGN_OR_RETURN(
        const std::vector<ConfiguredName> configured,
        ListConfigured(service, call.caller, {}, image.configs().groups.size()));
    for (const ConfiguredName& each : configured) {
      if (!each.is_subject) names.push_back(each.name);
    }
  }
  return names;
}

ListConfigResourcesResponse ListResources(const Call& call, std::set<int8_t> types) {
  const auto image = ImageFor(*call.context->service, call.caller, Operation::kDescribeConfigs);
  if (!image.ok()) return {.error_code = CodeOf(image.status())};
  const std::set<int8_t> all = {kTopicResource, kBrokerResource, kLoggerResource,
                                kClientMetricsResource, kGroupResource};
  if (types.empty()) types = all;
  ListConfigResourcesResponse response;
  for (const int8_t type : types) {
    if (!all.contains(type)) return {.error_code = ErrorCode::kUnsupportedVersion};  // as in Kafka
    auto names = NamesOfResources(call, **image, type);
    if (!names.ok()) return {.error_code = CodeOf(names.status())};
    for (std::string& name : *names) response.config_resources.push_back({std::move(name), type});
  }
  return response;
}

}  // namespace

void ServeListConfigResources(const Call& call, ListConfigResourcesRequest request,
                              Respond<ListConfigResourcesResponse> respond) {
  if (call.version == 0) request.resource_types = {kClientMetricsResource};  // it has no others
  call.context->service->RunOnPool(
      [call, types = std::move(request.resource_types), respond = std::move(respond)]() mutable {
        respond(ListResources(call, std::set<int8_t>(types.begin(), types.end())));
      });
}

void ServeDescribeConfigs(const Call& call, DescribeConfigsRequest request,
                          Respond<DescribeConfigsResponse> respond) {
  // Tools ask for all topics at once, which takes too long for a shard.
  call.context->service->RunOnPool(
      [call, request = std::move(request), respond = std::move(respond)]() mutable {
        RemoveRepeats(&request.resources, kResourceKey);
        DescribeConfigsResponse response;
        for (const DescribeConfigsRequest::Resource& asked : request.resources) {
          response.results.push_back(DescribeResource(call, request, asked));
        }
        respond(std::move(response));
      });
}

void ServeAlterConfigs(const Call& call, AlterConfigsRequest request,
                       Respond<AlterConfigsResponse> respond) {
  IncrementalAlterConfigsRequest edits{.validate_only = request.validate_only};
  for (AlterConfigsRequest::Resource& resource : request.resources) {
    edits.resources.push_back({resource.resource_type, std::move(resource.resource_name)});
    for (AlterConfigsRequest::Config& config : resource.configs) {
      edits.resources.back().configs.push_back(
          {std::move(config.name), kSetValue, std::move(config.value)});
    }
  }
  AlterResources(call, std::move(edits), /*replaces=*/true, std::move(respond));
}

void ServeIncrementalAlterConfigs(const Call& call, IncrementalAlterConfigsRequest request,
                                  Respond<IncrementalAlterConfigsResponse> respond) {
  AlterResources(call, std::move(request), /*replaces=*/false, std::move(respond));
}

}  // namespace catamaran::broker::kafka
