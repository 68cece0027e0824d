#include "broker/peer/tcp_connection.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/mutex.h"
#include "base/net/frame_stream.h"
#include "broker/peer/opening.h"

namespace catamaran::broker {
namespace {

// Takes tasks for a loop that might end before the thread that posts them. Thread-safe.
class WayBack {
 public:
  explicit WayBack(EventLoop* loop) : loop_(loop) {}
  void Post(Task task) {
    MutexLock lock(&mu_);
    if (loop_ != nullptr) loop_->Post(std::move(task));
  }
  void Close() {
    MutexLock lock(&mu_);
    loop_ = nullptr;
  }

 private:
  Mutex mu_;
  EventLoop* loop_ ABSL_GUARDED_BY(mu_);
};

//   opening --answered--> open --broke, or closed--> ended
//      `--refused, or no answer in time--> ended
//
// Closed while it's opening, it goes on until the messages that wait are sent.
class TcpSide final : public FrameReceiver, public std::enable_shared_from_this<TcpSide> {
 public:
  TcpSide(EventLoop& loop, const PeerTransportOptions& options, std::string peer)
      : loop_(loop),
        message_bytes_max_(std::min(options.message_bytes_max, options.send_bytes_max)),
        send_bytes_max_(options.send_bytes_max),
        linger_(options.close_linger),
        peer_(std::move(peer)) {}

  void SetEvents(ConnectionEvents events) {
    if (!closed_) events_ = std::make_shared<ConnectionEvents>(std::move(events));
  }

  void Connect(EventLoop& dialing, OpenChannel open, MonotonicTime deadline) {
    const auto way_back = std::make_shared<WayBack>(&loop_);
    // Only the timer has `closer`, so the way closes before `loop_` is gone.
    std::shared_ptr<void> closer(nullptr, [way_back](void*) { way_back->Close(); });
    timeout_ = loop_.PostAt(deadline, [self = shared_from_this(), closer = std::move(closer)] {
      self->Fail("no answer in time");
    });
    Secured dialed = [way_back, weak = weak_from_this()](absl::StatusOr<Channel> channel) {
      way_back->Post([weak, channel = std::move(channel)]() mutable {
        if (const auto self = weak.lock()) self->OnDialed(std::move(channel));
      });
    };
    dialing.Post([open = std::move(open), wanted = std::weak_ptr(wanted_),
                  dialed = std::move(dialed)]() mutable { open(wanted, std::move(dialed)); });
  }
  void Accept(Channel channel) {
    const uint8_t version = channel.encrypted() ? kOpeningWithTls : kOpeningVersion;
    waiting_.push_back({EncodeOpening({"", version})});
    Open(std::move(channel));
  }

  absl::Status Send(const std::vector<Buffer>& parts) {
    if (closed_) {
      return MakeError(Reason::kShuttingDown,
                       Cat("The connection to ", peer_, " is closed. Open a new one."));
    }
    size_t size = 0;
    for (const Buffer& part : parts) size += part.size();
    if (size > message_bytes_max_) {
      return MakeError(Reason::kRequestTooLarge,
                       Cat("A message of ", size, " bytes exceeds the ", message_bytes_max_,
                           " that a connection accepts. Split it."));
    }
    const std::shared_ptr<FrameStream> stream = open_ ? stream_.lock() : nullptr;
    const size_t bytes = stream != nullptr ? stream->queued_bytes() : waiting_bytes_;
    const size_t count = stream != nullptr ? stream->queued_frames() : waiting_.size();
    if (bytes + size > send_bytes_max_ || count >= kPeerMessagesMax) {
      refused_ = true;
      return MakeError(Reason::kOverloaded,
                       Cat("The connection to ", peer_, " has ", bytes,
                           " bytes in flight. Send again when it is writable."));
    }
    if (stream != nullptr) {
      stream->Send(parts);
    } else {
      waiting_.push_back(parts);
      waiting_bytes_ += size;
    }
    return absl::OkStatus();
  }

  void Close() {
    closed_ = true;
    events_ = nullptr;
    if (open_) CloseStream(linger_);
    wanted_ = nullptr;  // a dial that still waits for its turn fails, as if the network had
  }
  bool is_opening() const { return !open_ && !closed_; }

 private:
  void OnDialed(absl::StatusOr<Channel> channel) {
    if (!loop_.Cancel(timeout_)) return;
    if (!channel.ok()) return Fail(std::string(channel.status().message()));
    Open(*std::move(channel));
    if (closed_) Close();
  }
  void Open(Channel channel) {
    const auto stream = FrameStream::Start(loop_, std::move(channel), shared_from_this());
    for (const auto& parts : std::exchange(waiting_, {})) stream->Send(parts);
    stream_ = stream;
    open_ = true;
  }
  void CloseStream(Duration linger) {
    if (const auto stream = std::exchange(stream_, {}).lock()) stream->Close(linger);
  }

  size_t FrameBytesMax() const override { return message_bytes_max_; }
  bool OnPart(std::string_view, size_t) override {
    Tell(&ConnectionEvents::on_progress);
    return true;
  }
  void OnFrame(Buffer frame) override { Tell(&ConnectionEvents::on_message, std::move(frame)); }
  void OnSent() override {
    if (!refused_) return;
    const auto stream = stream_.lock();
    if (stream->queued_bytes() > send_bytes_max_ / 2) return;
    if (stream->queued_frames() > kPeerMessagesMax / 2) return;
    refused_ = false;
    Tell(&ConnectionEvents::on_writable);
  }
  void OnClosed(const std::string& why) override { Fail(why); }

  void Fail(const std::string& why) {
    CloseStream(Duration(0));
    closed_ = true;
    Tell(&ConnectionEvents::on_closed,
         absl::UnavailableError(Cat("Connection to ", peer_, ": ", why)));
    events_ = nullptr;
  }

  // The owner can close or destroy the connection within the event.
  template <class Event, class... Arguments>
  void Tell(Event ConnectionEvents::*event, Arguments... arguments) {
    const std::shared_ptr<ConnectionEvents> events = events_;
    if (events != nullptr && *events.*event) (*events.*event)(std::move(arguments)...);
  }

  EventLoop& loop_;
  const size_t message_bytes_max_;
  const size_t send_bytes_max_;
  const Duration linger_;
  const std::string peer_;

  std::shared_ptr<ConnectionEvents> events_;  // null once closed
  std::weak_ptr<FrameStream> stream_;
  bool open_ = false;
  bool closed_ = false;
  bool refused_ = false;  // a Send was, and on_writable hasn't run since

  // While it's opening.
  TimerId timeout_ = kNoTimer;
  std::shared_ptr<const void> wanted_ = std::make_shared<char>();
  std::vector<std::vector<Buffer>> waiting_;
  size_t waiting_bytes_ = 0;
};

// The owner's handle.
class TcpConnection final : public Connection {
 public:
  TcpConnection(std::shared_ptr<TcpSide> side, std::shared_ptr<void> place)
      : side_(std::move(side)), place_(std::move(place)) {}
  ~TcpConnection() override { side_->Close(); }
  absl::Status Send(Buffer message) override { return side_->Send({std::move(message)}); }
  absl::Status SendParts(const std::vector<Buffer>& parts) override { return side_->Send(parts); }
  bool is_opening() const override { return side_->is_opening(); }
  void Close() override { side_->Close(); }

 private:
  const std::shared_ptr<TcpSide> side_;
  const std::shared_ptr<void> place_;
};

}  // namespace

std::unique_ptr<Connection> ConnectByTcp(EventLoop& loop, EventLoop& dialing,
                                         const PeerTransportOptions& options,
                                         const std::string& peer, MonotonicTime deadline,
                                         OpenChannel open, ConnectionEvents events) {
  auto side = std::make_shared<TcpSide>(loop, options, peer);
  side->SetEvents(std::move(events));
  side->Connect(dialing, std::move(open), deadline);
  return std::make_unique<TcpConnection>(std::move(side), nullptr);
}

void AcceptByTcp(EventLoop& loop, const PeerTransportOptions& options, Channel socket,
                 std::shared_ptr<void> place, Acceptor& acceptor) {
  const auto side = std::make_shared<TcpSide>(loop, options, "the broker that connected");
  side->Accept(std::move(socket));
  side->SetEvents(acceptor(std::make_unique<TcpConnection>(side, std::move(place))));
}

}  // namespace catamaran::broker
