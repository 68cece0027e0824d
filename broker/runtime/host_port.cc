#include "broker/runtime/host_port.h"

#include <algorithm>
#include <optional>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {

absl::StatusOr<HostPort> ParseHostPort(std::string_view text) {
  absl::Status malformed =
      MakeError(Reason::kInvalidArgument, "Use HOST:PORT, such as 127.0.0.1:7400 or [::1]:7400.");
  size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return malformed;
  std::string_view host = text.substr(0, colon);
  std::optional<int> port = ParseNumber<int>(text.substr(colon + 1));
  if (!port || *port < 0 || *port > 65'535) return malformed;
  bool is_bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (is_bracketed) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return malformed;
  }
  bool plain = std::all_of(host.begin(), host.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_' || c == ':' || c == '%';
  });
  if (host.empty() || host.size() > 255 || !plain) return malformed;
  return HostPort{std::string(host), *port};
}

std::string JoinHostPort(const HostPort& address) {
  bool needs_brackets = address.host.find(':') != std::string::npos;
  return Cat(needs_brackets ? "[" : "", address.host, needs_brackets ? "]" : "", ":", address.port);
}

}  // namespace catamaran::broker
