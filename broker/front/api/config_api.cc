#include "broker/front/api/config_api.h"

#include <string>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/proto_convert.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {
namespace {

absl::Status MissingBroker() {
  return MakeError(Reason::kInvalidArgument,
                   "broker_id is missing or negative. Set it to the id of the broker.",
                   {{"field", "broker_id"}, {"limit", "0"}});
}

void AddSettings(const std::vector<metadata::DescribedSetting>& all, MetadataRevision version,
                 v1::ConfigDescription* out) {
  for (const metadata::DescribedSetting& described : all) {
    v1::ConfigSetting* setting = out->add_settings();
    setting->set_name(described.name);
    setting->set_value(described.value);
    setting->set_origin(OriginToProto(described.origin));
    setting->set_description(std::string(described.meaning));
    setting->set_note(described.note);
  }
  out->set_version(version.value());
}

void DescribeGroupSettings(const metadata::ScopedConfigs& configs, v1::ConfigDescription* out) {
  AddSettings(metadata::DescribeGroupConfig(configs.values), configs.version, out);
}

}  // namespace

void ConfigApi::Describe(const metadata::DynamicConfigs& configs, BrokerId broker,
                         v1::ConfigDescription* out) const {
  const bool known = broker == kNoBroker || broker == self_;
  const auto all = metadata::DescribeDynamicConfig(
      configs, broker, known ? std::optional(own_) : std::optional<metadata::ConfigValues>());
  AddSettings(all, configs.Of(broker).version, out);
}

template <class Request, class Response>
void ConfigApi::Update(const CallContext& call, metadata::UpdateConfigCommand command,
                       const Request& request, Reply<Response> reply) {
  const BrokerId broker = command.broker;
  const bool of_group = command.group.has_value();
  command.set = {request.set_configs().begin(), request.set_configs().end()};
  command.remove = {request.remove_configs().begin(), request.remove_configs().end()};
  if (request.has_expected_version()) {
    command.expected_version = MetadataRevision(request.expected_version());
  }
  metadata::CommandOptions options;
  options.request_id = request.request_id();
  options.validate_only = request.validate_only();
  options.caller_deadline = call.deadline;
  service_->Submit(
      std::move(command), std::move(options),
      [this, broker, of_group,
       reply = std::move(reply)](absl::StatusOr<metadata::Answer> answer) mutable {
        if (!answer.ok()) return reply(answer.status());
        Response response;
        const metadata::ScopedConfigs& after = std::get<metadata::ConfigAnswer>(*answer).configs;
        if (of_group) {
          DescribeGroupSettings(after, response.mutable_config());
          return reply(std::move(response));
        }
        // Combines the changed settings from the answer with the rest of this broker's image.
        metadata::DynamicConfigs configs = service_->image()->configs();
        auto& changed = broker == kNoBroker ? configs.cluster : configs.brokers[broker];
        changed = after;
        Describe(configs, broker, response.mutable_config());
        reply(std::move(response));
      });
}

void ConfigApi::GetClusterConfig(const CallContext&, v1::GetClusterConfigRequest,
                                 Reply<v1::GetClusterConfigResponse> reply) {
  v1::GetClusterConfigResponse response;
  Describe(service_->image()->configs(), kNoBroker, response.mutable_config());
  reply(std::move(response));
}

void ConfigApi::UpdateClusterConfig(const CallContext& call, v1::UpdateClusterConfigRequest request,
                                    Reply<v1::UpdateClusterConfigResponse> reply) {
  Update(call, {}, request, std::move(reply));
}

void ConfigApi::GetBrokerConfig(const CallContext&, v1::GetBrokerConfigRequest request,
                                Reply<v1::GetBrokerConfigResponse> reply) {
  if (request.has_broker_id() && request.broker_id() < 0) return reply(MissingBroker());
  const BrokerId broker = request.has_broker_id() ? BrokerId(request.broker_id()) : self_;
  const metadata::ImageRef image = service_->image();
  if (image->brokers().count(broker) == 0) {
    const std::string id = Cat(broker.value());
    return reply(MakeError(
        Reason::kUnknownBroker,
        Cat("There is no broker ", id, ". List the brokers with 'catamaran broker list'."),
        {{"broker_id", id}}));
  }
  v1::GetBrokerConfigResponse response;
  Describe(image->configs(), broker, response.mutable_config());
  response.set_broker_id(broker.value());
  reply(std::move(response));
}

void ConfigApi::UpdateBrokerConfig(const CallContext& call, v1::UpdateBrokerConfigRequest request,
                                   Reply<v1::UpdateBrokerConfigResponse> reply) {
  if (!request.has_broker_id() || request.broker_id() < 0) return reply(MissingBroker());
  Update(call, {.broker = BrokerId(request.broker_id())}, request, std::move(reply));
}

void ConfigApi::GetGroupConfig(const CallContext&, v1::GetGroupConfigRequest request,
                               Reply<v1::GetGroupConfigResponse> reply) {
  const absl::Status valid = metadata::CheckConfiguredGroupId(request.group_id());
  if (!valid.ok()) return reply(valid);
  v1::GetGroupConfigResponse response;
  DescribeGroupSettings(service_->image()->configs().OfGroup(request.group_id()),
                        response.mutable_config());
  reply(std::move(response));
}

void ConfigApi::UpdateGroupConfig(const CallContext& call, v1::UpdateGroupConfigRequest request,
                                  Reply<v1::UpdateGroupConfigResponse> reply) {
  Update(call, {.group = request.group_id()}, request, std::move(reply));
}

}  // namespace catamaran::broker
