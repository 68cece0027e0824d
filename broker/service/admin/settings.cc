#include "broker/service/admin/settings.h"

#include <utility>

#include "base/error.h"
#include "broker/service/admin/brokers.h"
#include "broker/service/admin/changes.h"
#include "broker/service/rights.h"
#include "broker/service/schemas/subject_rights.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/config_notes.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {
namespace {

// `of_scope` takes the place of what the image has for the scope.
DescribedSettings SettingsIn(const ServiceContext& context, const SettingsScope& scope,
                             const metadata::ScopedConfigs& of_scope) {
  if (scope.group) return {metadata::DescribeGroupConfig(of_scope.values), of_scope.version};
  const metadata::ImageRef image = context.metadata->image();
  metadata::DynamicConfigs configs = image->configs().OfClusterOnly();
  (scope.broker == kNoBroker ? configs.cluster : configs.brokers[scope.broker]) = of_scope;
  std::optional<metadata::ConfigValues> own;
  if (scope.broker == kNoBroker || scope.broker == context.self) own = context.own_config;
  return {DescribeDynamicConfig(configs, scope.broker, own), of_scope.version};
}

}  // namespace

absl::Status CheckScope(const ServiceContext& context, const Caller& caller, Operation operation,
                        const SettingsScope& scope) {
  CATAMARAN_RETURN_IF_ERROR(context.authorizer->Authorize(
      caller, operation, scope.group ? GroupNamed(*scope.group) : kTheCluster));
  if (scope.group) return metadata::CheckConfiguredGroupId(*scope.group);
  if (scope.broker == kNoBroker) return absl::OkStatus();
  return FindBroker(*context.metadata->image(), scope.broker).status();
}

absl::StatusOr<DescribedSettings> DescribeSettings(const ServiceContext& context,
                                                   const Caller& caller,
                                                   const SettingsScope& scope) {
  CATAMARAN_RETURN_IF_ERROR(CheckScope(context, caller, Operation::kDescribeConfigs, scope));
  const metadata::ImageRef image = context.metadata->image();
  return SettingsIn(
      context, scope,
      scope.group ? image->configs().OfGroup(*scope.group) : image->configs().Of(scope.broker));
}

void UpdateSettings(const ServiceContext& context, const Caller& caller,
                    metadata::UpdateConfigCommand command, metadata::CommandOptions options,
                    Reply<DescribedSettings> reply) {
  SettingsScope scope{command.broker, command.group};
  SubmitChange(
      context, caller, std::move(command), std::move(options),
      [&context, scope = std::move(scope),
       reply = std::move(reply)](const absl::StatusOr<metadata::Answer>& answer) mutable {
        if (!answer.ok()) return reply(answer.status());
        reply(SettingsIn(context, scope, std::get<metadata::ConfigAnswer>(*answer).configs));
      });
}

absl::StatusOr<std::vector<ConfiguredName>> ListConfigured(const ServiceContext& context,
                                                           const Caller& caller,
                                                           const ConfiguredName& after,
                                                           size_t count_max) {
  const Authorizer& authorizer = *context.authorizer;
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(authorizer, caller));
  const metadata::ImageRef image = context.metadata->image();
  std::vector<ConfiguredName> names;
  const auto& groups = image->configs().groups;
  for (auto it = after.is_subject ? groups.end() : groups.upper_bound(after.name);
       it != groups.end() && names.size() < count_max; ++it) {
    if (authorizer.May(caller, Operation::kDescribeConfigs, GroupNamed(it->first))) {
      names.push_back({false, it->first});
    }
  }
  // The registry's own settings have the empty name, which no page begins with.
  const auto& subjects = image->schemas().settings;
  const std::string_view last = after.is_subject ? after.name : std::string_view();
  for (auto it = subjects.upper_bound({last}); it != subjects.end() && names.size() < count_max;
       ++it) {
    const std::string& subject = it->first.subject;
    if (MayReadSubject(authorizer, *image, caller, subject)) names.push_back({true, subject});
  }
  return names;
}

std::vector<metadata::DescribedConfig> SettingsOfTopic(const ServiceContext& context,
                                                       const Caller& caller,
                                                       const metadata::TopicState& topic) {
  if (!context.authorizer->May(caller, Operation::kDescribeConfigs, TopicNamed(topic.name)))
    return {};
  const metadata::ImageRef image = context.metadata->image();
  std::vector<metadata::DescribedConfig> all = metadata::DescribeTopic(
      topic,
      metadata::InPlaceOfOwn(image->configs().agreed, context.topic_defaults,
                             metadata::kTopicDefaultPrefix),
      metadata::ClusterTopicDefaults(image->configs()), static_cast<bool>(image->bucket()),
      metadata::BatchLimitOf(image->configs()));
  for (metadata::DescribedConfig& setting : all) {
    if (setting.name != "retention.ms" || setting.origin != metadata::ConfigOrigin::kDefault)
      continue;
    setting.value =
        BuiltInDefault(image->configs(), *metadata::FindTopicConfigDefinition(setting.name));
  }
  return all;
}

}  // namespace catamaran::broker
