#include "base/net/tunnel.h"

#include <sys/socket.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "base/net/socket.h"

namespace catamaran {
namespace {

constexpr size_t kRelayedBytesMax = 64 << 10;
// Reads and writes of one direction before the loop turns to others.
constexpr int kRelayStepsPerTurnMax = 16;

// Owned by the waits of its two directions.
class Relay : public std::enable_shared_from_this<Relay> {
 public:
  Relay(EventLoop& loop, Channel near, Channel far, std::shared_ptr<Tunnel::State> state)
      : loop_(loop),
        near_(loop, std::move(near)),
        far_(loop, std::move(far)),
        state_(std::move(state)) {}
  ~Relay() { End(); }

  void Start() {
    state_->phase = Tunnel::kOpen;
    Copy(&outward_);
    Copy(&inward_);
  }

 private:
  struct Direction {
    WatchedChannel* from;
    WatchedChannel* to;
    std::unique_ptr<char[]> buffer{new char[kRelayedBytesMax]};
    iovec unwritten{};
  };

  void Copy(Direction* way) {
    const auto again = [self = shared_from_this(), way](auto&&...) { self->Copy(way); };
    for (int step = 0; step < kRelayStepsPerTurnMax; ++step) {
      if (!near_.is_open() || !far_.is_open()) return End();
      iovec& unwritten = way->unwritten;
      if (unwritten.iov_len == 0) {
        const auto [bytes, next] = way->from->channel().Read(way->buffer.get(), kRelayedBytesMax);
        if (next == Channel::Progress::kAwaitReadable) {
          return way->from->socket().async_wait(Socket::wait_read, again);
        }
        if (bytes == 0) return End();
        unwritten = {way->buffer.get(), bytes};
      } else {
        const auto [bytes, next] = way->to->channel().Write({&unwritten, 1});
        if (next == Channel::Progress::kAwaitWritable) {
          return way->to->socket().async_wait(Socket::wait_write, again);
        }
        // The other direction ends the tunnel, after it has copied that side's last bytes.
        if (next == Channel::Progress::kBroken) return;
        unwritten = {static_cast<char*>(unwritten.iov_base) + bytes, unwritten.iov_len - bytes};
      }
    }
    loop_.Post(again);
  }

  void End() {
    state_->phase = Tunnel::kEnded;
    near_.Release();
    far_.Release();
  }

  EventLoop& loop_;
  WatchedChannel near_;
  WatchedChannel far_;
  const std::shared_ptr<Tunnel::State> state_;
  Direction outward_{&near_, &far_};
  Direction inward_{&far_, &near_};
};

}  // namespace

absl::StatusOr<Tunnel> OpenTunnel(EventLoop& loop, absl::AnyInvocable<void(Secured)> open) {
  int pair[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0) {
    return absl::UnavailableError(std::system_category().message(errno));
  }
  const auto state = std::make_shared<Tunnel::State>();
  Secured relay = [&loop, state, near = Descriptor(pair[0])](absl::StatusOr<Channel> far) mutable {
    if (far.ok()) {
      return std::make_shared<Relay>(loop, std::move(near), *std::move(far), state)->Start();
    }
    state->failure = std::string(far.status().message());
    state->phase = Tunnel::kFailed;
    near = Descriptor();
  };
  loop.Post(
      [open = std::move(open), relay = std::move(relay)]() mutable { open(std::move(relay)); });
  return Tunnel{Descriptor(pair[1]), state};
}

}  // namespace catamaran
