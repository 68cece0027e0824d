#include "broker/front/grpc/acceptor.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/runtime/logging.h"
#include "broker/runtime/read_allowance.h"

namespace catamaran::broker {
namespace {

constexpr Duration kSweepInterval = std::chrono::seconds(1);
constexpr Duration kMismatchWarningInterval = std::chrono::seconds(10);

// Through a copy, since gRPC can close the descriptor at any time and another file can get its
// number. gRPC then sees the end of the connection.
bool ShutDownSocket(int descriptor, ino_t socket) {
  const Descriptor copy(fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
  return SocketBehind(copy.get()) == socket && shutdown(copy.get(), SHUT_RDWR) == 0;
}

// Of a connection from which gRPC has read a call. A gRPC that doesn't read with the broker's
// recvmsg() would take the limit away in silence, also by a mere update of a shared library.
void CheckReadsWereCounted(int descriptor) {
  static std::atomic<bool> was_told{false};
  if (ReadsAllowed(descriptor) != kGrpcBytesBeforeLoginMax || was_told.exchange(true)) return;
  Log(LogLevel::kError, "read_limit_missing",
      "This build can't limit what gRPC reads from a connection before its login. Let only trusted "
      "clients reach the gRPC ports, or use a build with a gRPC that the manual names.");
}

}  // namespace

std::string PlainAddress(std::string address) {
  if (address.find('%') == std::string::npos) return address;
  absl::StrReplaceAll({{"%5B", "["}, {"%5D", "]"}}, &address);
  const size_t zone = address.find('%');
  if (zone != std::string::npos) address.erase(zone, address.rfind(']') - zone);
  return address;
}

void GrpcAcceptor::Open(std::vector<Descriptor> sockets) {
  parts_.loop->Call([&] {
    for (Descriptor& socket : sockets) {
      accepting_.emplace_back(*parts_.loop, std::move(socket),
                              [this](Descriptor accepted) { OnAccepted(std::move(accepted)); });
    }
    SweepRegularly();
  });
}

void GrpcAcceptor::Close() {
  parts_.loop->Call([this] { accepting_.clear(); });
}

void GrpcAcceptor::OnAccepted(Descriptor socket) {
  const std::string address = PlainAddress(PeerAddressOf(socket));
  const ConnectionLimits& limits = parts_.limiter->limits();
  // So that a client at its limit can replace a connection at once.
  if (limits.per_address > 0) Sweep(address.substr(0, address.rfind(':') + 1));
  Connection connection = {.descriptor = socket.get(),
                           .socket = SocketBehind(socket.get()),
                           .pass = parts_.limiter->Admit(address, parts_.listener.key),
                           .login_by = parts_.loop->Now() + limits.login_timeout};
  if (connection.pass == nullptr) return;
  const MonotonicTime swept_by = connection.login_by + 2 * kSweepInterval;
  {
    MutexLock lock(&mu_);
    connections_.emplace(address, std::move(connection));
    ++strangers_;
  }
  PeekFirstByte(*parts_.loop, std::move(socket), swept_by,
                [this, address](Descriptor spoken, char byte) {
                  OnFirstByte(address, std::move(spoken), byte);
                });
}

void GrpcAcceptor::OnFirstByte(const std::string& address, Descriptor socket, char byte) {
  if (accepting_.empty()) return;
  const bool encrypted = byte == kTlsFirstByte;
  Handover* const handover = encrypted ? parts_.encrypted.get() : parts_.plain.get();
  if (handover == nullptr) return WarnOfMismatch(address, encrypted);
  {
    MutexLock lock(&mu_);
    for (auto [it, end] = connections_.equal_range(address); it != end; ++it) {
      if (it->second.stage == Stage::kSilent) it->second.stage = Stage::kStranger;
    }
  }
  if (parts_.listener.login == LoginMode::kRequired)
    AllowReads(socket.get(), kGrpcBytesBeforeLoginMax);
  Handover::NewConnectionParameters parameters;
  parameters.fd = socket.Release();
  handover->HandleNewConnection(&parameters);
}

void GrpcAcceptor::WarnOfMismatch(const std::string& address, bool encrypted) {
  parts_.counters->Add(Counter::kTlsFailures);
  const MonotonicTime now = parts_.loop->Now();
  if (now < warn_from_) return;
  warn_from_ = now + kMismatchWarningInterval;
  const std::string& name = parts_.listener.name;
  const std::string key = name.empty() ? "tls.client" : Cat("listeners.", name, ".tls");
  Log(LogLevel::kWarning, "tls_mismatch",
      Cat(encrypted ? "Closed the connection of a gRPC client that uses TLS, since this port has "
                      "none. Turn TLS off in the client, or set "
                    : "Closed the connection of a gRPC client that doesn't use TLS, since this "
                      "port requires it. Turn TLS on in the client, or set ",
          key, " to optional."),
      {{"from", address}, {"listener", parts_.listener.listen}});
}

bool GrpcAcceptor::IsStranger(const std::string& address) {
  MutexLock lock(&mu_);
  const auto [begin, end] = connections_.equal_range(address);
  return std::any_of(begin, end,
                     [](const auto& each) { return each.second.stage != Stage::kIdentified; });
}

absl::Status GrpcAcceptor::Identified(const Caller& caller) {
  if (!has_strangers() && caller.expires == TimestampMs(0)) return absl::OkStatus();
  MutexLock lock(&mu_);
  for (auto [it, end] = connections_.equal_range(caller.address); it != end; ++it) {
    if (it->second.stage == Stage::kIdentified) {
      Caller& known = it->second.caller;
      const bool is_renewed = known.expires != TimestampMs(0) && known.expires < caller.expires &&
                              known.principal == caller.principal;
      if (is_renewed) known = caller;
      continue;
    }
    if (connections_.count(caller.address) == 1) CheckReadsWereCounted(it->second.descriptor);
    CATAMARAN_RETURN_IF_ERROR(it->second.pass->LogIn(caller));
    it->second.caller = caller;
    Identify(it->second);
  }
  return absl::OkStatus();
}

void GrpcAcceptor::Refused(const std::string& address) {
  MutexLock lock(&mu_);
  for (auto [it, end] = connections_.equal_range(address); it != end; ++it) {
    it->second.was_refused = true;
  }
}

bool GrpcAcceptor::HasLoginEnded(const Connection& connection) const {
  return connection.stage == Stage::kIdentified && parts_.authenticator != nullptr &&
         absl::IsUnauthenticated(parts_.authenticator->CheckStillValid(connection.caller));
}

void GrpcAcceptor::Identify(Connection& connection) {
  if (std::exchange(connection.stage, Stage::kIdentified) == Stage::kIdentified) return;
  connection.pass->Identified();
  AllowAllReads(connection.descriptor, connection.socket);
  --strangers_;
}

void GrpcAcceptor::SweepRegularly() {
  Sweep("");
  parts_.loop->PostAt(parts_.loop->Now() + kSweepInterval, [this] { SweepRegularly(); });
}

void GrpcAcceptor::Sweep(const std::string& prefix) {
  const MonotonicTime now = parts_.loop->Now();
  MutexLock lock(&mu_);
  auto it = connections_.lower_bound(prefix);
  while (it != connections_.end() && it->first.starts_with(prefix)) {
    Connection& connection = it->second;
    bool ended = SocketBehind(connection.descriptor) != connection.socket;
    if (!ended && HasLoginEnded(connection)) {
      connection.stage = Stage::kLoggedOut;
      connection.login_by = now + parts_.limiter->limits().login_timeout;
      ++strangers_;
    }
    // No further call can arrive, so its client should connect again.
    const bool is_stuck = connection.was_refused && ReadsAllowed(connection.descriptor) == 0u;
    if (!ended && connection.stage != Stage::kIdentified &&
        (now >= connection.login_by || is_stuck)) {
      if (connection.stage == Stage::kStranger && parts_.listener.login != LoginMode::kRequired) {
        Identify(connection);  // gRPC itself ends a handshake that takes this long
      } else if (ShutDownSocket(connection.descriptor, connection.socket)) {
        // It keeps its allowance until gRPC has closed it, or gRPC would read all that has arrived.
        if (!std::exchange(connection.is_shut_down, true)) {
          parts_.counters->Add(Counter::kConnectionsRefused);
          connection.pass->Identified();
        }
      }
    }
    if (ended) Identify(connection);
    it = ended ? connections_.erase(it) : std::next(it);
  }
}

}  // namespace catamaran::broker
