// Accepts the connections of a gRPC listener, where TLS or limits need that. It applies the
// ConnectionLimiter's limits, chooses by the first byte between TLS and plaintext, and then hands
// the connection to gRPC. Where a login is required, gRPC reads only the first bytes until there is
// one.
//
// gRPC doesn't report the end of a connection. So the acceptor looks at the descriptor once a
// second, and a connection has ended when the descriptor is no longer the same socket.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/net/accept.h"
#include "broker/metrics/metrics.h"
#include "broker/security/authenticator.h"
#include "broker/security/connection_limiter.h"
#include "broker/security/options.h"
#include "grpcpp/server_builder.h"

namespace catamaran::broker {

// The bytes that gRPC reads from a connection without a login: enough for a TLS handshake and the
// largest headers.
inline constexpr size_t kGrpcBytesBeforeLoginMax = 80 << 10;

// Thread-safe. Destroy the loop first.
class GrpcAcceptor {
 public:
  using Handover = grpc::experimental::ExternalConnectionAcceptor;
  struct Parts {
    ListenerOptions listener;
    EventLoop* loop = nullptr;
    Counters* counters = nullptr;
    std::shared_ptr<ConnectionLimiter> limiter;
    const Authenticator* authenticator = nullptr;  // can be null
    // If one of these is null, connections of its kind are closed.
    std::unique_ptr<Handover> plain;
    std::unique_ptr<Handover> encrypted;
  };

  explicit GrpcAcceptor(Parts parts) : parts_(std::move(parts)) {}

  // Call Open after the server has started, and Close before it shuts down. Both block briefly.
  void Open(std::vector<Descriptor> sockets);
  void Close();
  // A stranger is a connection that isn't identified yet.
  bool has_strangers() const { return strangers_ > 0; }
  bool IsStranger(const std::string& address);
  // The caller's connection has a call with a valid login, or needs none. Errors: as
  // Pass::LogIn.
  absl::Status Identified(const Caller& caller);
  // A call from `address` was refused.
  void Refused(const std::string& address);

 private:
  // kLoggedOut: its login has ended, and it needs another one in time.
  enum class Stage : uint8_t { kSilent, kStranger, kIdentified, kLoggedOut };
  struct Connection {
    int descriptor = -1;  // gRPC closes it
    ino_t socket = 0;
    std::shared_ptr<ConnectionLimiter::Pass> pass;
    MonotonicTime login_by;
    Stage stage = Stage::kSilent;
    Caller caller = {};  // the caller that has identified the connection
    bool was_refused = false;
    bool is_shut_down = false;
  };
  // By address. Several local addresses can have a connection from the same one.
  using Connections = std::multimap<std::string, Connection>;

  void OnAccepted(Descriptor socket);
  void OnFirstByte(const std::string& address, Descriptor socket, char byte);
  void WarnOfMismatch(const std::string& address, bool encrypted);
  void SweepRegularly();
  // Among the addresses with `prefix`, forgets the connections that have ended, and enforces the
  // login timeout.
  void Sweep(const std::string& prefix);
  bool HasLoginEnded(const Connection& connection) const;
  void Identify(Connection& connection) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Parts parts_;
  // On the loop.
  std::list<Accepting> accepting_;
  MonotonicTime warn_from_;

  std::atomic<int64_t> strangers_{0};  // the number of connections that aren't identified
  Mutex mu_;
  Connections connections_ ABSL_GUARDED_BY(mu_);
};

// `address` without the zone of an IPv6 address, and without gRPC's percent signs.
std::string PlainAddress(std::string address);

}  // namespace catamaran::broker
