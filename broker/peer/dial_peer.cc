#include "broker/peer/dial_peer.h"

#include <memory>
#include <utility>

#include "base/error.h"
#include "base/net/dial.h"
#include "broker/peer/opening.h"

namespace catamaran::broker {
namespace {

// Owned by the step that it waits for.
class PeerDialing : public std::enable_shared_from_this<PeerDialing> {
 public:
  PeerDialing(EventLoop& loop, const PeerTls& tls, PeerEndpoint to, MonotonicTime deadline,
              Secured done)
      : loop_(loop), tls_(tls), to_(std::move(to)), deadline_(deadline), done_(std::move(done)) {}

  void Start() {
    Connect([self = shared_from_this()](absl::StatusOr<Descriptor> socket) {
      if (!socket.ok()) return self->done_(socket.status());
      self->Ask(*std::move(socket));
    });
  }

 private:
  void Connect(Dialed dialed) {
    Dial(loop_, to_.address.host, to_.address.port, deadline_, std::move(dialed));
  }

  void Ask(Channel channel) {
    const bool in_tls = channel.encrypted();
    WriteOpening(channel, {to_.channel, wants_tls() ? kOpeningWithTls : kOpeningVersion});
    ReadOpening(loop_, std::move(channel), deadline_,
                [self = shared_from_this(), in_tls](absl::StatusOr<Opening> answer, Channel rest) {
                  if (answer.ok()) return self->OnAnswer(*answer, std::move(rest));
                  // With TLS 1.3, this is where the other side refuses our certificate.
                  in_tls ? self->Refused(answer.status()) : self->done_(answer.status());
                });
  }

  void OnAnswer(const Opening& answer, Channel channel) {
    if (answer.text.starts_with(kRefusalOfTls)) {
      return Refused(absl::UnavailableError(answer.text.substr(kRefusalOfTls.size())));
    }
    const bool lacks_tls = wants_tls() && !channel.encrypted();
    if (lacks_tls && answer.version == kOpeningVersion) {
      return OnPeerWithoutTls(answer, std::move(channel));
    }
    if (!answer.text.empty()) return done_(absl::UnavailableError(answer.text));
    if (answer.version != (wants_tls() ? kOpeningWithTls : kOpeningVersion)) {
      return done_(absl::UnavailableError("the other side speaks another version"));
    }
    if (!lacks_tls) return done_(std::move(channel));
    deadline_ = loop_.Now() + timeout_;  // it waits for its turn at the other side, too
    ConnectTls(loop_, std::move(channel).TakeDescriptor(), tls_.source->Current(), tls_.name,
               deadline_, [self = shared_from_this()](absl::StatusOr<Channel> secured) {
                 secured.ok() ? self->Ask(*std::move(secured)) : self->Refused(secured.status());
               });
  }

  // The only way to plaintext for a broker with TLS: the other side has said that it has none.
  void OnPeerWithoutTls(const Opening& answer, Channel channel) {
    if (tls_.mode == TlsMode::kRequired) {
      return Refused(absl::UnavailableError("it has no TLS, and this broker requires TLS"));
    }
    const bool for_calls = to_.channel == kCallsChannel;
    if (!for_calls && !answer.text.empty()) return done_(absl::UnavailableError(answer.text));
    tls_.report({PeerTlsEvent::kPlaintext, /*incoming=*/false, JoinHostPort(to_.address), ""});
    if (!for_calls) return done_(std::move(channel));
    // Such a broker takes gRPC without an opening.
    Connect([self = shared_from_this()](absl::StatusOr<Descriptor> socket) {
      socket.ok() ? self->done_(Channel(*std::move(socket))) : self->done_(socket.status());
    });
  }

  void Refused(const absl::Status& why) {
    tls_.report({PeerTlsEvent::kRefused, /*incoming=*/false, JoinHostPort(to_.address),
                 std::string(why.message())});
    done_(why);
  }

  bool wants_tls() const { return tls_.mode != TlsMode::kOff; }

  EventLoop& loop_;
  const PeerTls& tls_;
  const PeerEndpoint to_;
  MonotonicTime deadline_;
  const Duration timeout_ = deadline_ - loop_.Now();
  Secured done_;
};

}  // namespace

absl::StatusOr<PeerEndpoint> ParsePeerEndpoint(std::string_view text) {
  const size_t slash = text.find('/');
  PeerEndpoint endpoint;
  CATAMARAN_ASSIGN_OR_RETURN(endpoint.address, ParseHostPort(text.substr(0, slash)));
  if (slash != std::string_view::npos) endpoint.channel = text.substr(slash + 1);
  return endpoint;
}

void DialPeer(EventLoop& loop, const PeerTls& tls, std::string_view endpoint,
              MonotonicTime deadline, Secured done) {
  absl::StatusOr<PeerEndpoint> to = ParsePeerEndpoint(endpoint);
  if (!to.ok()) return done(absl::UnavailableError("that isn't a valid address"));
  std::make_shared<PeerDialing>(loop, tls, *std::move(to), deadline, std::move(done))->Start();
}

}  // namespace catamaran::broker
