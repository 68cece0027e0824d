// Turns the bytes of one connection into requests. Boost.Beast parses them, and this adds the
// limits and rules that Beast leaves to its user. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "broker/front/http/http_message.h"

namespace catamaran::broker {

// Maximum size of a request's first line and headers. Also of a chunk's first line, and of the
// trailers, which are ignored.
inline constexpr size_t kHttpHeadBytesMax = 16u << 10;

class HttpParser {
 public:
  enum class Event : uint8_t {
    kNeedMore,
    kHead,     // all but the body has arrived: call AllowBody() before the next Parse()
    kRequest,  // all has arrived: call Take()
    kRefused,  // send refusal(), and close the connection
  };

  HttpParser();
  ~HttpParser();

  void Add(std::string_view bytes) { input_.append(bytes); }
  Event Parse();
  // No byte of the next request has arrived.
  bool idle() const { return head_bytes_ == 0 && input_.empty(); }

  // From kHead on.
  const HttpRequest& request() const;
  bool keep_alive() const;
  bool has_body() const;
  bool is_1_0() const;
  bool expects_continue() const;
  // Returns the most bytes that the body can have. A larger body is refused.
  size_t AllowBody(size_t bytes_max);

  // Continues with the next request.
  HttpRequest Take();
  HttpResponse refusal() const;

 private:
  class Message;

  std::string input_;  // not parsed yet
  size_t head_bytes_ = 0;
  std::unique_ptr<Message> message_;
};

}  // namespace catamaran::broker
