#include "broker/runtime/listen.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <set>

#include "base/error.h"
#include "base/net/accept.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr int kBacklog = SOMAXCONN;

absl::Status Refused(const std::string& host, int port, std::string_view setting, int error) {
  const std::string address = Cat(host, ":", port);
  ErrorMetadata metadata = {{"address", address}, {"setting", std::string(setting)}};
  if (error == EADDRINUSE) {
    return MakeError(Reason::kAddressInUse,
                     Cat("Another process listens on ", address, ", the address of ", setting,
                         ". Stop that process, or set ", setting, " to another address."),
                     std::move(metadata));
  }
  if (error == EACCES) {
    return MakeError(Reason::kInvalidConfig,
                     Cat("This user isn't allowed to listen on ", address, ", the address of ",
                         setting, ". Set ", setting, " to a port of 1024 or higher."),
                     std::move(metadata));
  }
  return MakeError(
      Reason::kInvalidConfig,
      Cat("'", host, "', the host of ", setting, ", isn't an address of this ", "machine. Set ",
          setting, " to an address of this machine, or to 0.0.0.0 for all its addresses."),
      std::move(metadata));
}

bool IsAny(const sockaddr* address) {
  if (address->sa_family == AF_INET6) {
    return IN6_IS_ADDR_UNSPECIFIED(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr);
  }
  return reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr == INADDR_ANY;
}

// On failure, returns an empty one and sets errno.
Descriptor Listen(const sockaddr* address, socklen_t length) {
  Descriptor socket(::socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (socket.get() < 0) return Descriptor();
  // Lingering connections of an earlier run must not block the address.
  const int yes = 1;
  setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
  if (address->sa_family == AF_INET6 && IsAny(address)) {
    const int no = 0;
    setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof(no));
  }
  if (bind(socket.get(), address, length) == 0 && listen(socket.get(), kBacklog) == 0) {
    return socket;
  }
  const int error = errno;  // close() can change it
  { const Descriptor closed = std::move(socket); }
  errno = error;
  return Descriptor();
}

// Listens on all addresses of the machine: IPv4, and IPv6 if it is available.
Descriptor ListenOnAll(int port) {
  sockaddr_in6 six{};
  six.sin6_family = AF_INET6;
  six.sin6_port = htons(static_cast<uint16_t>(port));
  Descriptor socket = Listen(reinterpret_cast<const sockaddr*>(&six), sizeof(six));
  if (socket.get() >= 0 || errno == EADDRINUSE || errno == EACCES) return socket;
  sockaddr_in four{};
  four.sin_family = AF_INET;
  four.sin_port = six.sin6_port;
  return Listen(reinterpret_cast<const sockaddr*>(&four), sizeof(four));
}

}  // namespace

absl::StatusOr<std::vector<Descriptor>> ListenOnEach(const std::string& host, int port,
                                                     std::string_view setting) {
  std::vector<Descriptor> sockets;
  std::set<std::string> tried;
  const bool any_port = port == 0;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  addrinfo* found = nullptr;
  int error = 0;
  if (getaddrinfo(host.c_str(), Cat(port).c_str(), &hints, &found) == 0) {
    std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(found, &freeaddrinfo);
    for (const addrinfo* it = addresses.get(); it != nullptr; it = it->ai_next) {
      const std::string address(reinterpret_cast<const char*>(it->ai_addr), it->ai_addrlen);
      if (!tried.insert(address).second) continue;
      // The port has the same place in an IPv6 address.
      reinterpret_cast<sockaddr_in*>(it->ai_addr)->sin_port = htons(static_cast<uint16_t>(port));
      Descriptor socket =
          IsAny(it->ai_addr) ? ListenOnAll(port) : Listen(it->ai_addr, it->ai_addrlen);
      if (socket.get() >= 0) {
        port = LocalPortOf(socket);
        sockets.push_back(std::move(socket));
      } else if (error != EADDRINUSE) {
        error = errno;
      }
    }
  }
  // Clients of the other address would reach another program.
  const bool shared = error == EADDRINUSE && !any_port;
  if (sockets.empty() || shared) return Refused(host, port, setting, error);
  return sockets;
}

absl::StatusOr<Descriptor> ListenOn(const std::string& host, int port, std::string_view setting) {
  CATAMARAN_ASSIGN_OR_RETURN(std::vector<Descriptor> sockets, ListenOnEach(host, port, setting));
  return std::move(sockets.front());
}

absl::Status CheckListenable(const std::string& host, int port, std::string_view setting) {
  return ListenOn(host, port, setting).status();
}

}  // namespace catamaran::broker
