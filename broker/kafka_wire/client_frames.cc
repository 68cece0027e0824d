#include "broker/kafka_wire/client_frames.h"

#include "base/error.h"
#include "base/text.h"
#include "base/transport.h"
#include "broker/kafka_wire/codec.h"

namespace catamaran::broker::kafka {

Buffer WriteRequestFrame(SentRequest request, std::string client_id, TransferBody body) {
  WireWriter header(request.version, /*flexible=*/false);
  header.Field("request_api_key", request.api.key);
  header.Field("request_api_version", request.version);
  header.Field("correlation_id", request.correlation_id);
  header.Field("client_id", client_id);
  WireWriter out(request.version, request.version >= request.api.flexible_from);
  out.EndStruct({});  // of the header
  body(out);
  return JoinParts({JoinParts(header.Finish()), JoinParts(out.Finish())});
}

absl::Status ReadResponseFrame(const SentRequest& request, const Buffer& frame,
                               size_t decoded_bytes_max, TransferBody body) {
  const auto refuse = [&request](const auto&... why) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The answer to ", request.api.name, " ", why..., "."));
  };
  WireReader in(frame, request.version, request.version >= request.api.flexible_from,
                {.entries_max = SIZE_MAX, .decoded_bytes_max = decoded_bytes_max});
  int32_t answered = 0;
  in.Field("correlation_id", answered);
  if (answered != request.correlation_id) return refuse("has another request's number");
  if (request.api.name != "ApiVersions") in.EndStruct({});
  body(in);
  if (in.exceeds_limits()) return refuse("needs more than ", decoded_bytes_max, " bytes of memory");
  if (in.failed_at() != nullptr)
    return refuse("is cut off or damaged at its field ", in.failed_at());
  return in.rest().empty() ? absl::OkStatus() : refuse("has bytes after its end");
}

}  // namespace catamaran::broker::kafka
