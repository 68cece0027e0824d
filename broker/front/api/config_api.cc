#include "broker/front/api/config_api.h"

#include <string>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/proto_convert.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

absl::Status MissingBroker() {
  return MakeError(Reason::kInvalidArgument,
                   "broker_id is missing or negative. Set it to the id of the broker.",
                   {{"field", "broker_id"}, {"limit", "0"}});
}

}  // namespace

void ConfigApi::Describe(const metadata::DynamicConfigs& configs, BrokerId broker,
                         v1::ConfigDescription* out) const {
  const bool known = broker == kNoBroker || broker == self_;
  const auto all = metadata::DescribeDynamicConfig(
      configs, broker, known ? std::optional(own_) : std::optional<metadata::ConfigValues>());
  for (const metadata::DescribedSetting& described : all) {
    v1::ConfigSetting* setting = out->add_settings();
    setting->set_name(described.name);
    setting->set_value(described.value);
    setting->set_origin(OriginToProto(described.origin));
    setting->set_description(std::string(described.meaning));
  }
  out->set_version(configs.Of(broker).version.value());
}

template <class Request, class Response>
void ConfigApi::Update(const CallContext& call, BrokerId broker, const Request& request,
                       Reply<Response> reply) {
  metadata::UpdateConfigCommand command;
  command.broker = broker;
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
      [this, broker, reply = std::move(reply)](absl::StatusOr<metadata::Answer> answer) mutable {
        if (!answer.ok()) return reply(answer.status());
        // Combines the changed settings from the answer with the rest of this broker's image.
        metadata::DynamicConfigs configs = service_->image()->configs();
        auto& changed = broker == kNoBroker ? configs.cluster : configs.brokers[broker];
        changed = std::get<metadata::ConfigAnswer>(*std::move(answer)).configs;
        Response response;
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
  Update(call, kNoBroker, request, std::move(reply));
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
  Update(call, BrokerId(request.broker_id()), request, std::move(reply));
}

}  // namespace catamaran::broker
