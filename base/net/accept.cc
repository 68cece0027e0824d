#include "base/net/accept.h"

#include <sys/socket.h>

#include <cerrno>
#include <chrono>

#include "base/net/socket.h"
#include "base/text.h"

namespace catamaran {
namespace {

constexpr int kAcceptsPerTurnMax = 64;
// After a connection couldn't be accepted, for example for want of descriptors.
constexpr Duration kAcceptAgainAfter = std::chrono::milliseconds(50);

}  // namespace

class Accepting::State : public std::enable_shared_from_this<State> {
 public:
  State(EventLoop& loop, Descriptor listening, absl::AnyInvocable<void(Descriptor)> accepted)
      : loop_(loop), socket_(Watch(loop, std::move(listening))), accepted_(std::move(accepted)) {}

  void Await() {
    socket_.async_wait(Socket::wait_read, [self = shared_from_this()](const asio::error_code&) {
      if (self->socket_.is_open()) self->AcceptWaiting();
    });
  }
  void Close() { CloseSocket(socket_); }

 private:
  // Not by Asio's accept(), whose descriptors a restarted process would inherit.
  void AcceptWaiting() {
    int count = 0;
    for (; count < kAcceptsPerTurnMax; ++count) {
      Descriptor connection(
          accept4(socket_.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (connection.get() >= 0) {
        SetUpConnection(connection);
        accepted_(std::move(connection));
      } else if (errno != EINTR && errno != ECONNABORTED) {
        break;
      }
    }
    if (count > 0) return Await();
    loop_.PostAt(loop_.Now() + kAcceptAgainAfter, [self = shared_from_this()] { self->Await(); });
  }

  EventLoop& loop_;
  Socket socket_;
  absl::AnyInvocable<void(Descriptor)> accepted_;
};

Accepting::Accepting(EventLoop& loop, Descriptor listening,
                     absl::AnyInvocable<void(Descriptor)> accepted) {
  const auto state = std::make_shared<State>(loop, std::move(listening), std::move(accepted));
  state->Await();
  state_ = state;
}

Accepting::~Accepting() {
  if (const auto state = state_.lock()) state->Close();
}

void PeekFirstByte(EventLoop& loop, Descriptor connection, MonotonicTime deadline,
                   absl::AnyInvocable<void(Descriptor, char)> arrived) {
  struct Peek {
    Socket socket;
    char byte = 0;
  };
  const auto peek = std::make_shared<Peek>(Peek{Watch(loop, std::move(connection))});
  const TimerId timer = loop.PostAt(deadline, [peek] { CloseSocket(peek->socket); });
  peek->socket.async_receive(asio::buffer(&peek->byte, 1), Socket::message_peek,
                             [&loop, peek, timer, arrived = std::move(arrived)](
                                 const asio::error_code& error, size_t) mutable {
                               if (loop.Cancel(timer) && !error) {
                                 arrived(Unwatch(peek->socket), peek->byte);
                               }
                             });
}

void AwaitInput(EventLoop& loop, Descriptor connection, MonotonicTime deadline,
                absl::AnyInvocable<void(Descriptor)> done) {
  const auto socket = std::make_shared<Socket>(Watch(loop, std::move(connection)));
  const TimerId timer = loop.PostAt(deadline, [socket] {
    asio::error_code ignored;
    socket->cancel(ignored);
  });
  socket->async_wait(Socket::wait_read, [&loop, socket, timer,
                                         done = std::move(done)](const asio::error_code&) mutable {
    loop.Cancel(timer);
    done(Unwatch(*socket));
  });
}

std::string PeerAddressOf(const Descriptor& socket) {
  asio::ip::tcp::endpoint peer;
  auto size = static_cast<socklen_t>(peer.capacity());
  getpeername(socket.get(), peer.data(), &size);
  asio::ip::address host = peer.address();
  if (host.is_v6() && host.to_v6().is_v4_mapped()) {
    host = asio::ip::make_address_v4(asio::ip::v4_mapped, host.to_v6());
  }
  return host.is_v4() ? Cat("ipv4:", host.to_string(), ":", peer.port())
                      : Cat("ipv6:[", host.to_string(), "]:", peer.port());
}

int LocalPortOf(const Descriptor& socket) {
  asio::ip::tcp::endpoint address;
  auto size = static_cast<socklen_t>(address.capacity());
  return getsockname(socket.get(), address.data(), &size) == 0 ? address.port() : 0;
}

}  // namespace catamaran
