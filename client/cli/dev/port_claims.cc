#include "client/cli/dev/port_claims.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <string>
#include <utility>

#include "client/cli/dev/dev_cluster.h"

namespace catamaran::cli {

bool PortClaims::Claim(int port) {
  if (claims_.contains(port)) return true;
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  ("catamaran-dev-port-" + std::to_string(port)).copy(name.sun_path + 1, sizeof(name.sun_path) - 1);
  Descriptor claim(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const bool bound = bind(claim.get(), reinterpret_cast<const sockaddr*>(&name), sizeof(name)) == 0;
  if (!bound && errno == EADDRINUSE) return false;
  // Only now: the probe listens for a moment, which could fail the start of another's broker.
  if (!IsPortFree(kDevHost, port)) return false;
  claims_.emplace(port, std::move(claim));
  return true;
}

}  // namespace catamaran::cli
