// Requests and responses of HTTP/1.1 (RFC 9110 and 9112), as plain values.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace catamaran::broker {

struct HttpRequest {
  std::string method;
  std::string path;   // as it was sent: not decoded
  std::string query;  // likewise, without its '?'
  // By names in lower case. The values of a repeated header are joined by ", ".
  std::map<std::string, std::string, std::less<>> headers;
  std::string body;

  // Empty if the request doesn't have it.
  std::string_view header(std::string_view name) const;
  bool operator==(const HttpRequest&) const = default;
};

struct HttpResponse {
  std::string_view status = "200 OK";
  std::string body;
  std::string_view content_type = "text/plain; charset=utf-8";
  std::vector<std::pair<std::string_view, std::string>> headers;  // further ones
};

// The bytes of `response` before its body.
std::string HeadOf(const HttpResponse& response, bool keep_alive, TimestampMs now);

}  // namespace catamaran::broker
