#include "broker/front/http/http_message.h"

#include <array>
#include <ctime>

#include "base/text.h"

namespace catamaran::broker {
namespace {

std::string HttpDateOf(TimestampMs time) {
  const std::time_t seconds = time.value() / 1000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &parts);
  return text.data();
}

}  // namespace

std::string_view HttpRequest::header(std::string_view name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string_view() : std::string_view(found->second);
}

std::string HeadOf(const HttpResponse& response, bool keep_alive, TimestampMs now) {
  std::string head = Cat("HTTP/1.1 ", response.status, "\r\n");
  // A value ends at a line break, so that it can't add headers.
  const auto add = [&head](std::string_view name, std::string_view value) {
    head += Cat(name, ": ", value.substr(0, value.find_first_of("\r\n")), "\r\n");
  };
  add("Date", HttpDateOf(now));
  add("Connection", keep_alive ? "keep-alive" : "close");
  for (const auto& [name, value] : response.headers) add(name, value);
  if (!response.status.starts_with("204") && !response.status.starts_with("304")) {
    add("Content-Type", response.content_type);
    if (response.stream == nullptr) add("Content-Length", Cat(response.body.size()));
  }
  return head + "\r\n";
}

}  // namespace catamaran::broker
