#include "broker/service/admin/settings.h"

#include <utility>

#include "base/error.h"
#include "broker/service/admin/brokers.h"
#include "broker/service/admin/changes.h"
#include "metadata/image/config_notes.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {
namespace {

// `of_scope` takes the place of what the image has for the scope.
DescribedSettings SettingsIn(const ServiceContext& context, const SettingsScope& scope,
                             const metadata::ScopedConfigs& of_scope) {
  if (scope.group) return {metadata::DescribeGroupConfig(of_scope.values), of_scope.version};
  metadata::DynamicConfigs configs{.cluster = context.metadata->image()->configs().cluster};
  (scope.broker == kNoBroker ? configs.cluster : configs.brokers[scope.broker]) = of_scope;
  std::optional<metadata::ConfigValues> own;
  if (scope.broker == kNoBroker || scope.broker == context.self) own = context.own_config;
  return {metadata::DescribeDynamicConfig(configs, scope.broker, own), of_scope.version};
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

std::vector<metadata::DescribedConfig> SettingsOfTopic(const ServiceContext& context,
                                                       const Caller& caller,
                                                       const metadata::TopicState& topic) {
  if (!context.authorizer->May(caller, Operation::kDescribeConfigs, TopicNamed(topic.name)))
    return {};
  return metadata::DescribeTopic(
      topic, context.topic_defaults,
      metadata::ClusterTopicDefaults(context.metadata->image()->configs()));
}

}  // namespace catamaran::broker
