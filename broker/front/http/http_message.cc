#include "broker/front/http/http_message.h"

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
  const HttpResponse response = get(words[1].substr(0, words[1].find_first_of("?#")));
  return method == "HEAD" ? HeadOf(response) : WithBody(response);
}

}  // namespace catamaran::broker
