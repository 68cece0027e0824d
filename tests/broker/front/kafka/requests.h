// A client's side of Kafka's protocol: requests to frames, and frames to responses. A frame is a
// message without the four bytes of its length.
#pragma once

#include <optional>
#include <string>

#include "base/transport.h"
#include "broker/kafka_wire/client_frames.h"
#include "broker/kafka_wire/codec.h"

namespace catamaran::broker::kafka {

inline constexpr char kTestClientId[] = "tester";

// The version of a request unless its test names one: the newest, except that tests name their
// topics and add to one transaction. The versions that do otherwise have tests of their own.
constexpr int16_t UsualVersionOf(const Api& api) {
  if (api.name == "Produce") return 12;
  if (api.name == "OffsetCommit" || api.name == "OffsetFetch") return 9;
  if (api.name == "TxnOffsetCommit") return 5;
  if (api.name == "AddPartitionsToTxn") return 3;
  return api.version_max;
}

inline Buffer EncodeRequestOf(const Api& api, int32_t correlation_id, int16_t version,
                              TransferBody body) {
  return WriteRequestFrame({api, version, correlation_id}, kTestClientId, body);
}

// False: the frame answers another request, or isn't exactly one response in this version.
inline bool DecodeResponseOf(const Api& api, const Buffer& frame, int32_t correlation_id,
                             int16_t version, TransferBody body) {
  return ReadResponseFrame({api, version, correlation_id}, frame, SIZE_MAX, body).ok();
}

template <class Request>
Buffer EncodeRequest(Request request, int32_t correlation_id,
                     int16_t version = UsualVersionOf(Request::kApi)) {
  return EncodeRequestOf(Request::kApi, correlation_id, version,
                         [&](Wire& out) { request.Transfer(out); });
}

// None: as DecodeResponseOf.
template <class Request>
std::optional<typename Request::Response> DecodeResponse(
    const Buffer& frame, int32_t correlation_id, int16_t version = UsualVersionOf(Request::kApi)) {
  typename Request::Response response;
  const auto read = [&](Wire& in) { response.Transfer(in); };
  if (!DecodeResponseOf(Request::kApi, frame, correlation_id, version, read)) return std::nullopt;
  return response;
}

}  // namespace catamaran::broker::kafka
