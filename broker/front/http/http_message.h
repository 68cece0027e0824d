// Requests and responses of HTTP/1.1 (RFC 9110 and 9112), as plain values.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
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

// A body that is made while it's sent. The server calls it on its own thread, so it must not block.
class HttpStream {
 public:
  enum class Then : uint8_t {
    kMore,
    kEnd,
    kBreak,  // ends so that the client knows that the body isn't whole
  };
  using Take = absl::AnyInvocable<void(std::string bytes, Then then)>;

  virtual ~HttpStream() = default;
  // Called when the socket has taken all earlier bytes. Call `take` once, on any thread.
  virtual void Next(Take take) = 0;
  // The last call: the connection has ended.
  virtual void Cancel() = 0;
};

using HttpHeaders = std::vector<std::pair<std::string_view, std::string>>;

struct HttpResponse {
  std::string_view status = "200 OK";
  std::string body;
  std::string_view content_type = "text/plain; charset=utf-8";
  HttpHeaders headers;                 // further ones
  std::shared_ptr<HttpStream> stream;  // instead of `body`. The connection ends after it
  std::shared_ptr<const void> credit;  // lives until the socket has taken `body`
};

// The bytes of `response` before its body.
std::string HeadOf(const HttpResponse& response, bool keep_alive, TimestampMs now);

}  // namespace catamaran::broker
