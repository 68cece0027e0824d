// Network addresses as people write them.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace catamaran::broker {

struct HostPort {
  std::string host;  // without brackets
  int port = 0;
};
// "127.0.0.1:7400", "[::1]:7400", "example.org:7400"; port 0 to 65535.
absl::StatusOr<HostPort> ParseHostPort(std::string_view text);
std::string JoinHostPort(const HostPort& address);

}  // namespace catamaran::broker
