// Tries several connections at the same time and reports which hosts can't be reached, and why.
// Blocking, one thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace catamaran::cli {

// The parts of "host:port". An IPv6 address has no brackets here. nullopt: the text is invalid.
struct HostPort {
  std::string host;
  int port = 0;
};
std::optional<HostPort> SplitHostPort(std::string_view address);

// The addresses of a host name.
struct Resolution {
  std::vector<std::string> addresses;  // numeric, without ports, each once
  std::string trouble;                 // why there are none
};
Resolution ResolveHost(const std::string& host);

// A socket whose reads and writes wait for `timeout` at most. -1: no address of the host connects.
int ConnectTo(const std::string& address, Duration timeout);

// Which kind of server listens at `address`, if it can't be a broker because it doesn't use HTTP/2,
// as gRPC does. Empty: it might be a broker, or it sent nothing within `timeout`.
std::string FindOtherServer(const std::string& address, Duration timeout);

// Only opens TCP connections, so it finds out whether a process listens, but not which one.
// Addresses are "host:port".
class Prober {
 public:
  Prober() = default;
  ~Prober();
  Prober(const Prober&) = delete;
  Prober& operator=(const Prober&) = delete;

  // Starts to connect to everything that `address` resolves to. True: one connected immediately.
  bool Begin(const std::string& address);
  // Whether one of the addresses connects within `timeout`.
  bool WaitForOne(Duration timeout);
  // Waits until each of them has connected or failed, for at most `timeout`.
  void WaitForAll(Duration timeout);

  bool connected(const std::string& address) const { return connected_.count(address) > 0; }
  // Why `address` hasn't connected; `timeout` is how long it had.
  std::string TroubleOf(const std::string& address, Duration timeout) const;

 private:
  struct Attempt {
    std::string address;
    int fd = -1;
  };

  // Handles events for at most `left`. True: an address connected.
  bool Poll(Duration left);
  bool Finish(Attempt* attempt);
  void Blame(const std::string& address, std::string why) { troubles_[address] = std::move(why); }

  std::vector<Attempt> attempts_;
  std::map<std::string, bool> connected_;
  std::map<std::string, std::string> troubles_;  // the last one counts
};

}  // namespace catamaran::cli
