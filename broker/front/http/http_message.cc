#include "broker/front/http/http_message.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

std::string HeadOf(const HttpResponse& response) {
  return Cat("HTTP/1.1 ", response.status, "\r\nAllow: GET, HEAD\r\nConnection: close",
             "\r\nContent-Type: ", response.content_type,
             "\r\nContent-Length: ", response.body.size(), "\r\n\r\n");
}

// A target can be a whole URL (RFC 9112, 3.2.2).
std::string_view PathOf(std::string_view target) {
  constexpr std::string_view kScheme = "http://";
  target = target.substr(0, target.find_first_of("?#"));
  if (!target.starts_with(kScheme)) return target;
  return target.substr(std::min(target.find('/', kScheme.size()), target.size()));
}

std::string WithBody(const HttpResponse& response) { return HeadOf(response) + response.body; }

}  // namespace

std::string AnswerHttp(std::string_view head,
                       const std::function<HttpResponse(std::string_view path)>& get) {
  const std::vector<std::string> words =
      absl::StrSplit(ToAbsl(head.substr(0, head.find("\r\n"))), ' ', absl::SkipEmpty());
  if (words.size() != 3 || (words[2] != "HTTP/1.1" && words[2] != "HTTP/1.0")) {
    return WithBody({"400 Bad Request", "This port expects HTTP/1.1 without TLS.\n"});
  }
  const std::string& method = words[0];
  if (method != "GET" && method != "HEAD") {
    return WithBody({"405 Method Not Allowed", "Use GET or HEAD.\n"});
  }
  const HttpResponse response = get(PathOf(words[1]));
  return method == "HEAD" ? HeadOf(response) : WithBody(response);
}

}  // namespace catamaran::broker
