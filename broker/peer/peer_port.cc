#include "broker/peer/peer_port.h"

#include <utility>

#include "base/net/frame_stream.h"
#include "broker/peer/opening.h"
#include "broker/peer/tcp_connection.h"

namespace catamaran::broker {

struct PeerPort::Listening {
  EventLoop* executor = nullptr;
  Acceptor acceptor;                                        // the executor's
  bool listens = true;                                      // the executor's
  std::shared_ptr<void> places = std::make_shared<bool>();  // each connection has a copy
};

// A connection until its opening has arrived.
class PeerPort::Stranger final : public FrameReceiver {
 public:
  Stranger(PeerPort* port, std::shared_ptr<void> place) : port_(port), place_(std::move(place)) {}

  void Await(const std::shared_ptr<FrameStream>& stream, MonotonicTime deadline) {
    stream_ = stream.get();
    timeout_ = port_->loop_.PostAt(deadline, [stream] { stream->Close(Duration(0)); });
  }

 private:
  size_t FrameBytesMax() const override { return kOpeningBytesMax; }
  void OnClosed(const std::string&) override { port_->loop_.Cancel(timeout_); }
  void OnFrame(Buffer frame) override {
    port_->loop_.Cancel(timeout_);
    const std::optional<Opening> opening = ParseOpening(frame.view());
    if (!opening.has_value()) return stream_->Close(Duration(0));
    const absl::StatusOr<std::shared_ptr<Listening>> admitted = port_->Admit(opening->text);
    if (!admitted.ok()) {
      stream_->Send({EncodeOpening({std::string(admitted.status().message())})});
      return stream_->Close(Duration(0));
    }
    Channel socket = stream_->Detach();
    if (!socket.is_open()) return stream_->Close(Duration(0));
    const std::shared_ptr<Listening>& to = *admitted;
    to->executor->Post(
        [to, place = to->places, options = &port_->options_, socket = std::move(socket)]() mutable {
          if (!to->listens) return;
          // A second copy of `place` would count as another connection.
          AcceptByTcp(*to->executor, *options, std::move(socket), std::move(place), to->acceptor);
        });
  }

  PeerPort* const port_;
  const std::shared_ptr<void> place_;
  FrameStream* stream_ = nullptr;  // owns this object
  TimerId timeout_ = kNoTimer;
};

PeerPort::PeerPort(EventLoop& loop, const PeerTransportOptions& options,
                   std::vector<Descriptor> sockets)
    : loop_(loop), options_(options) {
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
  const MonotonicTime deadline = loop_.Now() + options_.connect_timeout;
  PeekFirstByte(loop_, std::move(socket), deadline,
                [this, deadline, place = strangers_](Descriptor unread, char first) {
                  if (accepting_.empty()) return;
                  if (first == kFirstByteOfHttp2) {
                    if (options_.on_grpc) options_.on_grpc(std::move(unread));
                    return;
                  }
                  const auto stranger = std::make_shared<Stranger>(this, place);
                  stranger->Await(FrameStream::Start(loop_, std::move(unread), stranger), deadline);
                });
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
