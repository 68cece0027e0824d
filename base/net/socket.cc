#include "base/net/socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace catamaran {

Socket Watch(EventLoop& loop, Descriptor descriptor) {
  Socket socket(loop.io());
  asio::error_code error;
  socket.assign(asio::ip::tcp::v6(), descriptor.get(), error);  // the version isn't used
  if (!error) descriptor.Release();
  return socket;
}

Descriptor Unwatch(Socket& socket) {
  asio::error_code ignored;
  return Descriptor(socket.release(ignored));
}

void CloseSocket(Socket& socket) {
  asio::error_code ignored;
  socket.close(ignored);
}

WatchedChannel::WatchedChannel(EventLoop& loop, Channel channel) : socket_(loop.io()) {
  asio::error_code error;
  socket_.assign(asio::ip::tcp::v6(), channel.descriptor().get(), error);
  if (!error) channel_ = std::move(channel);
}

Channel WatchedChannel::Release() {
  Unwatch(socket_).Release();
  return std::move(channel_);
}

void SetUpConnection(const Descriptor& descriptor) {
  const auto set = [&](int level, int option, int value) {
    setsockopt(descriptor.get(), level, option, &value, sizeof(value));
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 20);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 2);
  set(IPPROTO_TCP, TCP_KEEPCNT, 5);
}

}  // namespace catamaran
