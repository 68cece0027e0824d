// Opens listening sockets. Errors name the address and the setting.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/net/descriptor.h"

namespace catamaran::broker {

// Returns a non-blocking TCP socket that listens on `host` (a name or an address) and `port` (0: a
// free one). 0.0.0.0 and :: both mean all addresses, IPv4 and IPv6, as in gRPC. kAddressInUse, or
// kInvalidConfig if the host isn't an address of this machine; both name `setting`, the
// configuration key. Blocks briefly.
absl::StatusOr<Descriptor> ListenOn(const std::string& host, int port, std::string_view setting);

// The same for every address of this machine that `host` has, all on one port. At least one.
absl::StatusOr<std::vector<Descriptor>> ListenOnEach(const std::string& host, int port,
                                                     std::string_view setting);

// Returns the same errors without leaving a socket open, for code that listens by other means.
absl::Status CheckListenable(const std::string& host, int port, std::string_view setting);

}  // namespace catamaran::broker
