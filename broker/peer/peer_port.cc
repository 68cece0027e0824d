#include "broker/peer/peer_port.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "broker/peer/opening.h"
#include "broker/peer/tcp_connection.h"

namespace catamaran::broker {

struct PeerPort::Listening {
  EventLoop* executor = nullptr;
  Acceptor acceptor;                                        // the executor's
  bool listens = true;                                      // the executor's
  std::shared_ptr<void> places = std::make_shared<bool>();  // each connection has a copy
};

// A connection until it's known what it wants, and with TLS who it is. Owned by the step that it
// waits for. The steps before its turn for a handshake share one deadline, and so do the others.
class PeerPort::Stranger : public std::enable_shared_from_this<Stranger> {
 public:
  Stranger(PeerPort* port, std::string address)
      : port_(port), options_(port->options_), address_(std::move(address)) {}

  void Start(Descriptor socket) {
    PeekFirstByte(port_->loop_, std::move(socket), deadline_,
                  [self = shared_from_this()](Descriptor unread, char first) {
                    self->OnFirstByte(std::move(unread), first);
                  });
  }

 private:
  void OnFirstByte(Descriptor socket, char first) {
    if (port_->accepting_.empty()) return;
    if (first == kTlsFirstByte) return Report("it starts TLS as a client does, not as a broker");
    if (first != kFirstByteOfHttp2) return AwaitOpening(std::move(socket));
    if (TakesPlaintext() && options_.on_grpc) options_.on_grpc(std::move(socket));
  }

  void AwaitOpening(Channel channel) {
    ReadOpening(port_->loop_, std::move(channel), deadline_,
                [self = shared_from_this()](absl::StatusOr<Opening> opening, Channel rest) {
                  // The other side must wait for the answer.
                  if (char early = 0; !opening.ok() || rest.Read(&early, 1).bytes > 0) return;
                  self->OnOpening(*opening, std::move(rest));
                });
  }

  void OnOpening(const Opening& opening, Channel channel) {
    if (channel.encrypted()) {
      if (IsBroker(channel.peer())) return HandOver(opening.text, std::move(channel));
      Refuse(channel, Cat(kRefusalOfTls, "it takes only certificates with the DNS name ",
                          options_.tls.name));
    } else if (options_.tls.mode != TlsMode::kOff && opening.version >= kOpeningWithTls) {
      StartTls(std::move(channel));
    } else if (TakesPlaintext()) {
      HandOver(opening.text, std::move(channel));
    } else {
      Refuse(channel, Cat(kRefusalOfTls, "it requires TLS, and tls.brokers is off here"));
    }
  }

  void StartTls(Channel channel) {
    WriteOpening(channel, {"", kOpeningWithTls});
    AwaitInput(
        port_->loop_, std::move(channel).TakeDescriptor(), deadline_,
        [self = shared_from_this()](Descriptor unread) { self->AwaitTurn(std::move(unread)); });
  }

  void AwaitTurn(Descriptor unread) {
    if (port_->loop_.Now() >= deadline_)
      return Report("the TLS handshake failed: no answer in time");
    auto accept = [self = shared_from_this()](EventLoop& loop, Descriptor socket,
                                              MonotonicTime deadline, Secured done) {
      self->deadline_ = deadline;
      AcceptTls(loop, std::move(socket), self->options_.tls.source->Current(), deadline,
                std::move(done));
    };
    port_->handshakes_.Incoming(std::move(unread), options_.connect_timeout, std::move(accept),
                                [self = shared_from_this()](absl::StatusOr<Channel> secured) {
                                  if (!secured.ok())
                                    return self->Report(std::string(secured.status().message()));
                                  self->AwaitOpening(*std::move(secured));
                                });
  }

  void HandOver(const std::string& name, Channel channel) {
    if (port_->accepting_.empty()) return;
    if (channel.encrypted() && name == kCallsChannel && options_.on_calls) {
      WriteOpening(channel, {"", kOpeningWithTls});
      return options_.on_calls(std::move(channel));
    }
    const absl::StatusOr<std::shared_ptr<Listening>> admitted = port_->Admit(name);
    if (!admitted.ok()) return Refuse(channel, std::string(admitted.status().message()));
    const std::shared_ptr<Listening>& to = *admitted;
    to->executor->Post(
        [to, place = to->places, options = &options_, channel = std::move(channel)]() mutable {
          if (!to->listens) return;
          // A second copy of `place` would count as another connection.
          AcceptByTcp(*to->executor, *options, std::move(channel), std::move(place), to->acceptor);
        });
  }

  // These two tell the operator what they find.
  bool IsBroker(const PeerCertificate& shown) const {
    const auto is_ours = [this](const std::string& name) {
      return absl::EqualsIgnoreCase(name, options_.tls.name);
    };
    if (std::any_of(shown.names.begin(), shown.names.end(), is_ours)) return true;
    Report(shown.expires == TimestampMs(0)
               ? "it showed no certificate"
               : Cat("its certificate \"", shown.subject.substr(0, kOpeningBytesMax),
                     "\" doesn't have the DNS name ", options_.tls.name));
    return false;
  }
  bool TakesPlaintext() const {
    if (options_.tls.mode == TlsMode::kRequired) {
      Report("it has no TLS, and this broker requires TLS");
      return false;
    }
    if (options_.tls.mode == TlsMode::kOptional) {
      options_.tls.report({PeerTlsEvent::kPlaintext, /*incoming=*/true, address_, ""});
    }
    return true;
  }

  void Report(std::string why) const {
    options_.tls.report({PeerTlsEvent::kRefused, /*incoming=*/true, address_, std::move(why)});
  }
  static void Refuse(Channel& channel, std::string why) {
    WriteOpening(channel,
                 {std::move(why), channel.encrypted() ? kOpeningWithTls : kOpeningVersion});
  }

  PeerPort* const port_;
  const PeerTransportOptions& options_;
  const std::string address_;
  const std::shared_ptr<void> place_ = port_->strangers_;
  MonotonicTime deadline_ = port_->loop_.Now() + options_.connect_timeout;
};

PeerPort::PeerPort(EventLoop& loop, Handshakes& handshakes, const PeerTransportOptions& options,
                   std::vector<Descriptor> sockets)
    : loop_(loop), handshakes_(handshakes), options_(options) {
  for (Descriptor& socket : sockets) {
    accepting_.emplace_back(loop, std::move(socket),
                            [this](Descriptor accepted) { OnAccepted(std::move(accepted)); });
  }
}

bool PeerPort::AddListener(const std::string& channel, EventLoop* executor, Acceptor acceptor) {
  auto listener = std::make_shared<Listening>(Listening{executor, std::move(acceptor)});
  return channels_.emplace(channel, std::move(listener)).second;
}

void PeerPort::RemoveListener(const std::string& channel) {
  channels_.extract(channel).mapped()->listens = false;
}

void PeerPort::OnAccepted(Descriptor socket) {
  if (strangers_.use_count() > options_.connections_max) return;
  const auto stranger = std::make_shared<Stranger>(this, PeerAddressOf(socket));
  stranger->Start(std::move(socket));
}

absl::StatusOr<std::shared_ptr<PeerPort::Listening>> PeerPort::Admit(
    const std::string& channel) const {
  const auto it = channels_.find(channel);
  if (it == channels_.end()) return absl::UnavailableError("no listener at this address");
  if (it->second->places.use_count() > options_.connections_max) {
    return absl::UnavailableError(Cat("this listener has its ", options_.connections_max,
                                      " connections already. Close some, or raise the limit"));
  }
  return it->second;
}

}  // namespace catamaran::broker
