// Amazon's Signature Version 4 for requests to S3. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/http/http_client.h"

namespace catamaran::broker {

// Its value is the body's Sha256Hex, or "UNSIGNED-PAYLOAD".
inline constexpr char kPayloadHeader[] = "x-amz-content-sha256";

struct AccessKeys {
  std::string id;
  std::string secret;
  std::string session_token;  // can be empty
  TimestampMs expires{0};     // 0: unknown
};

std::string Sha256Hex(std::string_view bytes);

// Signs the method, the URL and all headers, so none of them can change afterwards. The call has a
// kPayloadHeader, and the path of its URL has its escapes already. It gets the headers Host,
// x-amz-date, Authorization, and x-amz-security-token if the keys have a token.
void SignForS3(const AccessKeys& keys, std::string_view region, TimestampMs now, HttpCall* call);

}  // namespace catamaran::broker
