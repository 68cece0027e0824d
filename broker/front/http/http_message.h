// The little of HTTP/1.1 (RFC 9112) that metrics and probes need: no response depends on a header
// or a body, and each connection has one request. Debian's cpp-httplib would initialize OpenSSL in
// every broker, which takes memory even when it is idle.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace catamaran::broker {

struct HttpResponse {
  std::string_view status = "200 OK";
  std::string body;
  std::string_view content_type = "text/plain; charset=utf-8";
};

// Returns the bytes of the answer to a request's head. `get` is called for GET and HEAD, with the
// path without its query.
std::string AnswerHttp(std::string_view head,
                       const std::function<HttpResponse(std::string_view path)>& get);

}  // namespace catamaran::broker
