// The table of the APIs that the broker serves and advertises, and how a request finds its row.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/front/kafka/handler.h"

namespace catamaran::broker::kafka {

const std::vector<Handler>& Handlers();  // sorted by key

struct ParsedRequest {
  const Handler* handler = nullptr;
  int16_t version = 0;
  int32_t correlation_id = 0;
  std::string client_id;
  size_t bytes = 0;
  size_t decoded_bytes = 0;
  Handler::Run run;
};

// The protocol has no answer to a request that can't be read: close the connection.
absl::StatusOr<ParsedRequest> ParseRequest(const Buffer& frame);
// A frame that is a token of SASL, as a request of SaslAuthenticate.
ParsedRequest ParseBareToken(const Buffer& frame);
std::vector<Buffer> EncodeResponse(const ParsedRequest& request, Handler::Transfer response);

}  // namespace catamaran::broker::kafka
