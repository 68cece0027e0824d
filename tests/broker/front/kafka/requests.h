// A client's side of Kafka's protocol: requests to frames, and frames to responses. A frame is a
// message without the four bytes of its length.
#pragma once

#include <optional>
#include <string>

#include "base/transport.h"
#include "broker/front/kafka/wire/codec.h"

namespace catamaran::broker::kafka {

inline constexpr char kTestClientId[] = "tester";

using TransferBody = absl::FunctionRef<void(Wire&)>;

inline Buffer EncodeRequestOf(const Api& api, int32_t correlation_id, int16_t version,
                              TransferBody body) {
  WireWriter header(version, /*flexible=*/false);
  int16_t key = api.key;
  std::string client_id = kTestClientId;
  header.Field("request_api_key", key);
  header.Field("request_api_version", version);
  header.Field("correlation_id", correlation_id);
  header.Field("client_id", client_id);
  WireWriter out(version, version >= api.flexible_from);
  out.EndStruct({});  // of the header
  body(out);
  return JoinParts({JoinParts(header.Finish()), JoinParts(out.Finish())});
}

// False: the frame answers another request, or isn't exactly one response in this version.
inline bool DecodeResponseOf(const Api& api, const Buffer& frame, int32_t correlation_id,
                             int16_t version, TransferBody body) {
  WireReader in(frame, version, version >= api.flexible_from);
  int32_t answered = 0;
  in.Field("correlation_id", answered);
  if (api.name != "ApiVersions") in.EndStruct({});
  body(in);
  return answered == correlation_id && in.status().ok() && in.rest().empty();
}

template <class Request>
Buffer EncodeRequest(Request request, int32_t correlation_id,
                     int16_t version = Request::kApi.version_max) {
  return EncodeRequestOf(Request::kApi, correlation_id, version,
                         [&](Wire& out) { request.Transfer(out); });
}

// None: as DecodeResponseOf.
template <class Request>
std::optional<typename Request::Response> DecodeResponse(
    const Buffer& frame, int32_t correlation_id, int16_t version = Request::kApi.version_max) {
  typename Request::Response response;
  const auto read = [&](Wire& in) { response.Transfer(in); };
  if (!DecodeResponseOf(Request::kApi, frame, correlation_id, version, read)) return std::nullopt;
  return response;
}

}  // namespace catamaran::broker::kafka
