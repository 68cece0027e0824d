#include "broker/front/kafka/apis.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/admin/admin.h"
#include "broker/front/kafka/features.h"
#include "broker/front/kafka/groups/groups.h"
#include "broker/front/kafka/login.h"
#include "broker/front/kafka/metadata.h"
#include "broker/front/kafka/queue/shares.h"
#include "broker/front/kafka/records/records.h"
#include "broker/front/kafka/refusals.h"
#include "broker/front/kafka/transactions/transactions.h"
#include "broker/front/kafka/translate.h"
#include "broker/kafka_wire/codec.h"
#include "broker/security/quotas.h"
#include "broker/service/rights.h"

namespace catamaran::broker::kafka {
namespace {

constexpr size_t kClientIdBytesMax = 255;

ApiVersionsResponse Advertised(ErrorCode error) {
  ApiVersionsResponse response{.error_code = error};
  for (const Handler& handler : Handlers()) {
    const Api& api = handler.api;
    // As Kafka does: librdkafka compresses only if Produce has version 0, and never sends that.
    const int16_t min = api.key == ProduceRequest::kApi.key ? int16_t{0} : api.version_min;
    response.api_keys.push_back({api.key, min, api.version_max});
  }
  return response;
}

// A client can say which broker it expects at this address (KIP-1242). If another one has taken
// the address, the client starts again at its bootstrap servers.
ErrorCode CheckExpectedBroker(const ApiVersionsRequest& request,
                              const metadata::MetadataImage& image, BrokerId self) {
  const bool names_node = request.node_id != kNoBroker.value();
  if (request.cluster_id.has_value() != names_node) return ErrorCode::kInvalidRequest;
  const bool is_other =
      names_node && (request.cluster_id != ClusterIdOf(image) || request.node_id != self.value());
  return is_other ? ErrorCode::kRebootstrapRequired : ErrorCode::kNone;
}

void ServeApiVersions(const Call& call, ApiVersionsRequest request,
                      Respond<ApiVersionsResponse> respond) {
  const metadata::ImageRef image = call.context->metadata->image();
  const ErrorCode error = CheckExpectedBroker(request, *image, call.context->self);
  if (error != ErrorCode::kNone) return respond({.error_code = error});
  ApiVersionsResponse response = Advertised(ErrorCode::kNone);
  // Clients believe the broker with the highest epoch.
  response.finalized_features_epoch = image->feature_level();
  for (const auto& [name, version] : kKafkaFeatures) {
    response.supported_features.push_back({std::string(name), version, version});
    response.finalized_features.push_back({std::string(name), version, version});
  }
  respond(std::move(response));
}

// In version 0, which every client reads. The client then asks again with a version of the list.
void RefuseApiVersions(const Call&, Handler::Answer answer) {
  ApiVersionsResponse response = Advertised(ErrorCode::kUnsupportedVersion);
  answer([&](Wire& out) { response.Transfer(out); }, response.throttle_time_ms);
}

std::vector<Handler> MakeHandlers() {
  std::vector<Handler> all = {
      RowWithoutRight(ServeApiVersions),
      RowWithoutRight(ServeSaslHandshake),
      RowWithoutRight(ServeSaslAuthenticate),
      Row(ServeMetadata, Operation::kDescribe, Resource::kTopic),
  };
  AddGroupHandlers(&all);
  AddAdminHandlers(&all);
  AddRecordHandlers(&all);
  AddRefusalHandlers(&all);
  AddShareMemberHandlers(&all);
  AddShareOffsetHandlers(&all);
  AddShareRecordHandlers(&all);
  AddTransactionHandlers(&all);
  std::sort(all.begin(), all.end(),
            [](const Handler& a, const Handler& b) { return a.api.key < b.api.key; });
  return all;
}

// Null: there is none.
const Handler* FindHandler(int16_t key) {
  const auto handler = std::find_if(Handlers().begin(), Handlers().end(),
                                    [key](const Handler& each) { return each.api.key == key; });
  return handler == Handlers().end() ? nullptr : &*handler;
}

absl::Status Unreadable(const std::string& why) { return MakeError(Reason::kInvalidArgument, why); }

}  // namespace

const std::vector<Handler>& Handlers() {
  static const auto* const all = new std::vector<Handler>(MakeHandlers());
  return *all;
}

absl::StatusOr<ParsedRequest> ParseRequest(const Buffer& frame) {
  ParsedRequest request{.bytes = frame.size()};
  int16_t key = 0;
  std::optional<std::string> client_id;
  WireReader header(frame, 0, /*flexible=*/false);
  header.Field("request_api_key", key);
  header.Field("request_api_version", request.version);
  header.Field("correlation_id", request.correlation_id);
  header.Field("client_id", client_id, /*nullable=*/true);
  CATAMARAN_RETURN_IF_ERROR(header.status());
  request.client_id = std::move(client_id).value_or("");
  if (request.client_id.size() > kClientIdBytesMax) {
    request.client_id = Shown(request.client_id.substr(0, kClientIdBytesMax));
  }

  const Handler* handler = FindHandler(key);
  if (handler == nullptr) return Unreadable(Cat("API ", key, " isn't supported."));
  request.handler = handler;
  const Api& api = handler->api;
  if (request.version < api.version_min || request.version > api.version_max) {
    if (key != ApiVersionsRequest::kApi.key) {
      return Unreadable(Cat("Version ", request.version, " of ", api.name, " isn't supported. Use ",
                            api.version_min, " to ", api.version_max, "."));
    }
    request.version = 0;
    request.run = RefuseApiVersions;
    return request;
  }
  WireReader body(header.rest(), request.version, request.version >= api.flexible_from);
  body.EndStruct({});  // of the header
  request.run = handler->read(body);
  CATAMARAN_RETURN_IF_ERROR(body.status());
  request.decoded_bytes = body.decoded_bytes();
  return request;
}

ParsedRequest ParseBareToken(const Buffer& frame) {
  return {.handler = FindHandler(SaslAuthenticateRequest::kApi.key),
          .bytes = frame.size(),
          .run = [frame](const Call& call, Handler::Answer) {
            ServeBareToken(call, std::string(frame.view()));
          }};
}

std::vector<Buffer> EncodeResponse(const ParsedRequest& request, Handler::Transfer response) {
  const Api& api = request.handler->api;
  WireWriter out(request.version, request.version >= api.flexible_from);
  int32_t correlation_id = request.correlation_id;
  out.Field("correlation_id", correlation_id);
  // A client reads this header before it knows the broker's versions, so it never has tags.
  if (api.key != ApiVersionsRequest::kApi.key) out.EndStruct({});
  response(out);
  return out.Finish();
}

bool DisconnectIfUndecided(const Call& call) {
  const absl::Status admitted = CheckAdmitted(*call.context->service->authorizer, call.caller);
  if (!admitted.ok()) call.turn->Disconnect(std::string(admitted.message()));
  return !admitted.ok();
}

Duration Charge(const Call& call, QuotaKind kind, size_t amount) {
  Quotas* const quotas = call.context->service->security.quotas;
  if (quotas == nullptr) return Duration(0);
  return quotas->Charge(call.caller, kind, static_cast<double>(amount));
}

}  // namespace catamaran::broker::kafka
