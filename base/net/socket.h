// Asio's socket, for sources that use Asio themselves. No header includes this one.
#pragma once

#include <utility>
// After <utility>, which Asio 1.22 uses without including it.
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>

#include "base/net/channel.h"
#include "base/net/descriptor.h"
#include "base/net/event_loop.h"

namespace catamaran {

using Socket = asio::basic_stream_socket<asio::ip::tcp, asio::io_context::executor_type>;

// Lets `loop` wait for the socket. If that fails, every operation on the result fails.
Socket Watch(EventLoop& loop, Descriptor descriptor);
Descriptor Unwatch(Socket& socket);
// Operations that wait end with an error.
void CloseSocket(Socket& socket);

// A channel that a loop can wait for. If that fails, it isn't open.
class WatchedChannel {
 public:
  WatchedChannel(EventLoop& loop, Channel channel);
  ~WatchedChannel() { Release(); }

  bool is_open() const { return channel_.is_open(); }
  Channel& channel() { return channel_; }
  Socket& socket() { return socket_; }  // only borrows the descriptor: don't close it

  // Operations that wait end with an error. Drop the result to close the connection.
  Channel Release();

 private:
  Channel channel_;
  Socket socket_;
};

// Sends small messages at once, and breaks the connection 30 s after the other machine vanished.
void SetUpConnection(const Descriptor& descriptor);

}  // namespace catamaran
