// ConfigApi: settings that take effect without a restart.
#include <utility>

#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/admin/settings.h"

namespace catamaran::broker {
namespace {

void AddSettings(const DescribedSettings& settings, v1::ConfigDescription* out) {
  for (const metadata::DescribedSetting& described : settings.all) {
    v1::ConfigSetting* setting = out->add_settings();
    setting->set_name(described.name);
    setting->set_value(described.value);
    setting->set_origin(OriginToProto(described.origin));
    setting->set_description(std::string(described.meaning));
    setting->set_note(described.note);
  }
  out->set_version(settings.version.value());
}

template <class Response>
absl::StatusOr<Response> GetSettings(const ServiceContext& context, const CallContext& call,
                                     const SettingsScope& scope) {
  const absl::StatusOr<DescribedSettings> settings = DescribeSettings(context, call.caller, scope);
  if (!settings.ok()) return settings.status();
  Response response;
  AddSettings(*settings, response.mutable_config());
  return response;
}

// `command` says whose settings they are.
template <class Request, class Response>
void EditSettings(const ServiceContext& context, const CallContext& call,
                  metadata::UpdateConfigCommand command, const Request& request,
                  Reply<Response> reply) {
  SetEdits(request, &command);
  const auto fill = [](const DescribedSettings& settings, Response* out) {
    AddSettings(settings, out->mutable_config());
  };
  UpdateSettings(context, call.caller, std::move(command), OptionsOf(call, request),
                 Translating<DescribedSettings>(std::move(reply), fill));
}

}  // namespace

void ConfigApi::GetClusterConfig(const CallContext& call, v1::GetClusterConfigRequest,
                                 Reply<v1::GetClusterConfigResponse> reply) {
  reply(GetSettings<v1::GetClusterConfigResponse>(*context_, call, {}));
}

void ConfigApi::UpdateClusterConfig(const CallContext& call, v1::UpdateClusterConfigRequest request,
                                    Reply<v1::UpdateClusterConfigResponse> reply) {
  EditSettings(*context_, call, {}, request, std::move(reply));
}

void ConfigApi::GetBrokerConfig(const CallContext& call, v1::GetBrokerConfigRequest request,
                                Reply<v1::GetBrokerConfigResponse> reply) {
  const absl::StatusOr<BrokerId> id =
      BrokerFromProto(true, request.has_broker_id() ? request.broker_id() : context_->self.value());
  if (!id.ok()) return reply(id.status());
  auto response = GetSettings<v1::GetBrokerConfigResponse>(*context_, call, {.broker = *id});
  if (response.ok()) response->set_broker_id(id->value());
  reply(std::move(response));
}

void ConfigApi::UpdateBrokerConfig(const CallContext& call, v1::UpdateBrokerConfigRequest request,
                                   Reply<v1::UpdateBrokerConfigResponse> reply) {
  const absl::StatusOr<BrokerId> id = BrokerFromProto(request.has_broker_id(), request.broker_id());
  if (!id.ok()) return reply(id.status());
  EditSettings(*context_, call, {.broker = *id}, request, std::move(reply));
}

void ConfigApi::GetGroupConfig(const CallContext& call, v1::GetGroupConfigRequest request,
                               Reply<v1::GetGroupConfigResponse> reply) {
  reply(GetSettings<v1::GetGroupConfigResponse>(*context_, call, {.group = request.group_id()}));
}

void ConfigApi::UpdateGroupConfig(const CallContext& call, v1::UpdateGroupConfigRequest request,
                                  Reply<v1::UpdateGroupConfigResponse> reply) {
  EditSettings(*context_, call, {.group = request.group_id()}, request, std::move(reply));
}

void ConfigApi::ListConfigured(const CallContext& call, v1::ListConfiguredRequest request,
                               Reply<v1::ListConfiguredResponse> reply) {
  static constexpr size_t kNamesPerPage = 1'000;
  // A token is 'g' or 's', and the last group or subject.
  const std::string token = request.page_token().empty() ? "g" : request.page_token();
  if (token[0] != 'g' && token[0] != 's') return reply(InvalidPageToken());
  // It can pass over many names that the caller can't see.
  context_->RunOnPool([context = context_, caller = call.caller,
                       after = ConfiguredName{token[0] == 's', token.substr(1)},
                       reply = std::move(reply)]() mutable {
    const auto names = broker::ListConfigured(*context, caller, after, kNamesPerPage);
    if (!names.ok()) return reply(names.status());
    v1::ListConfiguredResponse response;
    for (const ConfiguredName& each : *names) {
      each.is_subject ? response.add_subjects(each.name) : response.add_groups(each.name);
    }
    if (names->size() == kNamesPerPage) {
      response.set_next_page_token((names->back().is_subject ? 's' : 'g') + names->back().name);
    }
    reply(std::move(response));
  });
}

}  // namespace catamaran::broker
