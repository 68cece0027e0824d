// A client's side of Kafka's protocol. A frame is a message without the four bytes of its length.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "broker/kafka_wire/wire.h"

namespace catamaran::broker::kafka {

using TransferBody = absl::FunctionRef<void(Wire&)>;

struct SentRequest {
  Api api;
  int16_t version = 0;
  int32_t correlation_id = 0;
};

Buffer WriteRequestFrame(SentRequest request, std::string client_id, TransferBody body);
// kInvalidArgument unless the frame is exactly one response to `request`, and its lists take at
// most `decoded_bytes_max` of memory.
absl::Status ReadResponseFrame(const SentRequest& request, const Buffer& frame,
                               size_t decoded_bytes_max, TransferBody body);

}  // namespace catamaran::broker::kafka
