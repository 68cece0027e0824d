#include "broker/peer/peer_transport.h"

#include <list>
#include <map>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/peer/dial_peer.h"
#include "broker/peer/peer_port.h"
#include "broker/peer/tcp_connection.h"
#include "broker/runtime/listen.h"

namespace catamaran::broker {
namespace {

// A dial has its own time limit, from its turn on. This one is for waiting behind thousands.
constexpr Duration kOpeningTimeMax = std::chrono::minutes(5);

class PeerTransport final : public Transport {
 public:
  explicit PeerTransport(const PeerTransportOptions& options) : options_(options) {}
  ~PeerTransport() override {
    CATAMARAN_CHECK(open_.empty(), "a listener outlives its transport");
    loop_.Call([this] { handshakes_.Stop(); });
  }

  absl::StatusOr<std::unique_ptr<Listener>> Listen(const std::string& endpoint, Executor* executor,
                                                   Acceptor acceptor) override {
    CATAMARAN_ASSIGN_OR_RETURN(PeerEndpoint at, ParsePeerEndpoint(endpoint));
    bool listens = false;
    loop_.Call([&] {
      PeerPort* const port = OpenPort(&at.address);
      listens = port != nullptr &&
                port->AddListener(at.channel, &EventLoop::Of(executor), std::move(acceptor));
    });
    if (listens) return std::make_unique<ChannelListener>(this, at);
    return absl::AlreadyExistsError(
        Cat("Can't listen for peers on ", endpoint,
            ": another process uses this address, or it isn't an address of this machine. Stop "
            "the other process, or use another address."));
  }

  std::unique_ptr<Connection> Connect(const std::string& endpoint, Executor* executor,
                                      ConnectionEvents events) override {
    const auto open = [this, endpoint](std::weak_ptr<const void> wanted, Secured done) {
      const auto dial = [this, endpoint](EventLoop& loop, MonotonicTime deadline, Secured dialed) {
        DialPeer(loop, options_.tls, endpoint, deadline, std::move(dialed));
      };
      handshakes_.Outgoing(endpoint.substr(0, endpoint.find('/')), std::move(wanted),
                           options_.connect_timeout, dial, std::move(done));
    };
    return ConnectByTcp(EventLoop::Of(executor), loop_, options_, endpoint,
                        loop_.Now() + kOpeningTimeMax, open, std::move(events));
  }

 private:
  class ChannelListener final : public Listener {
   public:
    ChannelListener(PeerTransport* transport, const PeerEndpoint& at)
        : transport_(transport), address_(JoinHostPort(at.address)), channel_(at.channel) {}
    ~ChannelListener() override {
      transport_->loop_.Call([this] { transport_->StopListening(address_, channel_); });
    }
    std::string endpoint() const override {
      return channel_.empty() ? address_ : Cat(address_, "/", channel_);
    }

   private:
    PeerTransport* const transport_;
    const std::string address_;
    const std::string channel_;
  };

  // Replaces port 0 by the one that the system chose. Null: it can't be opened.
  PeerPort* OpenPort(HostPort* address) {
    if (const auto it = open_.find(JoinHostPort(*address)); it != open_.end()) return it->second;
    auto sockets = ListenOnEach(address->host, address->port, "the port for other brokers");
    if (!sockets.ok()) return nullptr;
    address->port = LocalPortOf(sockets->front());
    ports_.emplace_back(loop_, handshakes_, options_, *std::move(sockets));
    return open_[JoinHostPort(*address)] = &ports_.back();
  }

  void StopListening(const std::string& address, const std::string& channel) {
    PeerPort* const port = open_.at(address);
    port->RemoveListener(channel);
    if (port->has_listeners()) return;
    port->Close();
    open_.erase(address);
  }

  const PeerTransportOptions options_;
  // The loop's.
  std::list<PeerPort> ports_;  // closed ones, too: their connections can live on
  std::map<std::string, PeerPort*> open_;
  Handshakes handshakes_{&loop_, "peer-tls", options_.handshake_threads};
  EventLoop loop_{"peer-accept", SystemClock()};  // last: its tasks use the other members
};

}  // namespace

std::unique_ptr<Transport> MakePeerTransport(const PeerTransportOptions& options) {
  return std::make_unique<PeerTransport>(options);
}

}  // namespace catamaran::broker
