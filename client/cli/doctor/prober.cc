#include "client/cli/doctor/prober.h"

#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int kPortMax = 65'535;

struct AddressesDeleter {
  void operator()(addrinfo* addresses) const { freeaddrinfo(addresses); }
};
using Addresses = std::unique_ptr<addrinfo, AddressesDeleter>;

// null if there are none; then `trouble` is set.
Addresses LookUp(const std::string& host, const std::string& port, std::string* trouble) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* addresses = nullptr;
  const int error =
      getaddrinfo(host.c_str(), port.empty() ? nullptr : port.c_str(), &hints, &addresses);
  if (error != 0) *trouble = error == EAI_SYSTEM ? std::strerror(errno) : gai_strerror(error);
  return Addresses(error == 0 ? addresses : nullptr);
}

}  // namespace

std::optional<HostPort> SplitHostPort(std::string_view address) {
  const size_t colon = address.rfind(':');
  if (colon == address.npos) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (bracketed) host = host.substr(1, host.size() - 2);
  const std::optional<int64_t> port = ParseInt64(address.substr(colon + 1));
  if (host.empty() || !port.has_value() || *port < 0 || *port > kPortMax) return std::nullopt;
  return HostPort{std::string(host), static_cast<int>(*port)};
}

Resolution ResolveHost(const std::string& host) {
  Resolution resolution;
  const Addresses addresses = LookUp(host, "", &resolution.trouble);
  for (const addrinfo* at = addresses.get(); at != nullptr; at = at->ai_next) {
    char text[NI_MAXHOST];
    if (getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof(text), nullptr, 0, NI_NUMERICHOST) !=
        0) {
      continue;
    }
    std::vector<std::string>& known = resolution.addresses;
    if (std::find(known.begin(), known.end(), text) == known.end()) known.push_back(text);
  }
  return resolution;
}

int ConnectTo(const std::string& address, Duration timeout) {
  const std::optional<HostPort> parts = SplitHostPort(address);
  if (!parts.has_value()) return -1;
  std::string trouble;
  const Addresses addresses = LookUp(parts->host, std::to_string(parts->port), &trouble);
  const timeval wait{timeout / std::chrono::seconds(1),
                     (timeout % std::chrono::seconds(1)) / std::chrono::microseconds(1)};
  for (const addrinfo* at = addresses.get(); at != nullptr; at = at->ai_next) {
    const int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return -1;
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof(wait));  // also limits connect
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof(wait));
    if (connect(fd, at->ai_addr, at->ai_addrlen) == 0) return fd;
    close(fd);
  }
  return -1;
}

std::string FindOtherServer(const std::string& address, Duration timeout) {
  // HTTP/2's connection preface and an empty SETTINGS frame. The server answers with its own
  // SETTINGS.
  constexpr std::string_view kPreface("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0", 33);
  constexpr size_t kTypeAt = 3;
  constexpr char kSettings = 4;
  const int fd = ConnectTo(address, timeout);
  if (fd < 0) return "";
  char answer[16];
  const bool sent = send(fd, kPreface.data(), kPreface.size(), MSG_NOSIGNAL) > 0;
  const ssize_t size = sent ? recv(fd, answer, sizeof(answer), 0) : -1;
  close(fd);
  if (size < 0) return "";
  if (size == 0) {
    return "the connection was closed: either this isn't a broker's port for gRPC clients (the "
           "Kafka port does this, too), or it requires TLS, or the broker has reached its limit "
           "of open files";
  }
  const std::string_view text(answer, static_cast<size_t>(size));
  if (text.starts_with("\x15\x03")) return "it requires TLS";  // an alert
  if (text.size() <= kTypeAt || text[kTypeAt] == kSettings) return "";
  return Cat("this isn't a broker: it answers \"", PrintableCut(text, sizeof(answer)), "\"");
}

Prober::~Prober() {
  for (const Attempt& attempt : attempts_) {
    if (attempt.fd >= 0) close(attempt.fd);
  }
}

bool Prober::Begin(const std::string& address) {
  const std::optional<HostPort> parts = SplitHostPort(address);
  if (!parts.has_value()) {
    Blame(address, "the address isn't HOST:PORT");
    return false;
  }
  std::string trouble;
  const Addresses addresses = LookUp(parts->host, std::to_string(parts->port), &trouble);
  if (addresses == nullptr) Blame(address, trouble);
  for (const addrinfo* at = addresses.get(); at != nullptr; at = at->ai_next) {
    Attempt attempt{address, socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
    if (attempt.fd < 0) {
      Blame(address, std::strerror(errno));
    } else if (connect(attempt.fd, at->ai_addr, at->ai_addrlen) == 0) {
      close(attempt.fd);
      return connected_[address] = true;
    } else if (errno == EINPROGRESS) {
      attempts_.push_back(std::move(attempt));
    } else {
      Blame(address, std::strerror(errno));
      close(attempt.fd);
    }
  }
  return false;
}

bool Prober::Finish(Attempt* attempt) {
  int error = 0;
  socklen_t size = sizeof(error);
  getsockopt(attempt->fd, SOL_SOCKET, SO_ERROR, &error, &size);
  close(attempt->fd);
  attempt->fd = -1;
  if (error == 0) return connected_[attempt->address] = true;
  Blame(attempt->address, std::strerror(error));
  return false;
}

bool Prober::Poll(Duration left) {
  std::vector<pollfd> waits;
  for (const Attempt& attempt : attempts_) waits.push_back({attempt.fd, POLLOUT, 0});
  poll(waits.data(), waits.size(), static_cast<int>(left / std::chrono::milliseconds(1)) + 1);
  bool connected = false;
  for (size_t i = 0; i < waits.size(); ++i) {
    if (waits[i].revents != 0) connected |= Finish(&attempts_[i]);
  }
  attempts_.erase(std::remove_if(attempts_.begin(), attempts_.end(),
                                 [](const Attempt& attempt) { return attempt.fd < 0; }),
                  attempts_.end());
  return connected;
}

bool Prober::WaitForOne(Duration timeout) {
  const MonotonicTime deadline = SystemClock().Now() + timeout;
  while (!attempts_.empty()) {
    const Duration left = deadline - SystemClock().Now();
    if (left <= Duration(0)) return false;
    if (Poll(left)) return true;
  }
  return false;
}

void Prober::WaitForAll(Duration timeout) {
  const MonotonicTime deadline = SystemClock().Now() + timeout;
  auto open = [this](const Attempt& attempt) { return !connected(attempt.address); };
  while (std::any_of(attempts_.begin(), attempts_.end(), open)) {
    const Duration left = deadline - SystemClock().Now();
    if (left <= Duration(0)) return;
    Poll(left);
  }
}

std::string Prober::TroubleOf(const std::string& address, Duration timeout) const {
  const bool waiting = std::any_of(attempts_.begin(), attempts_.end(), [&](const Attempt& attempt) {
    return attempt.address == address;
  });
  if (waiting) return Cat("no answer within ", FormatDuration(timeout));
  const auto trouble = troubles_.find(address);
  return trouble != troubles_.end() ? trouble->second : "not tried";
}

}  // namespace catamaran::cli
