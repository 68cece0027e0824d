// Asio's socket, for sources that use Asio themselves. No header includes this one.
#pragma once

#include <utility>
// After <utility>, which Asio 1.22 uses without including it.
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

#include "base/net/descriptor.h"
#include "base/net/event_loop.h"

namespace catamaran {

using Socket = asio::basic_stream_socket<asio::ip::tcp, asio::io_context::executor_type>;

// Lets `loop` wait for the socket. If that fails, every operation on the result fails.
Socket Watch(EventLoop& loop, Descriptor descriptor);
Descriptor Unwatch(Socket& socket);
// Operations that wait end with an error.
void CloseSocket(Socket& socket);

// Sends small messages at once, and breaks the connection 30 s after the other machine vanished.
void SetUpConnection(const Descriptor& descriptor);

}  // namespace catamaran
