// Ports on 127.0.0.1, and a blocking connection of a Kafka client to one of them.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/net/accept.h"
#include "base/text.h"
#include "tests/broker/front/kafka/requests.h"

namespace catamaran::broker {

// Calls `bind` or `connect` for a new socket. Empty if that fails.
inline Descriptor LoopbackSocket(int port, int (*use)(int, const sockaddr*, socklen_t)) {
  Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  const timeval patience{.tv_sec = 60};
  setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
  setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
  for (const int direction : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    setsockopt(socket.get(), SOL_SOCKET, direction, &patience, sizeof(patience));
  }
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(static_cast<uint16_t>(port))};
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (use(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0) return {};
  return socket;
}

// A port that the system gives to no other program, also while its broker is stopped. The broker
// can listen on it, because this socket doesn't.
class ReservedPort {
 public:
  ReservedPort() { CATAMARAN_CHECK(socket_.get() >= 0, "a port is free"); }
  int number() const { return LocalPortOf(socket_); }
  std::string address() const { return Cat("127.0.0.1:", number()); }

 private:
  const Descriptor socket_ = LoopbackSocket(0, ::bind);
};

// Connects when it has something to send. For one thread.
class KafkaSocket {
 public:
  explicit KafkaSocket(int port) : port_(port) {}

  // A failure shows at Receive().
  template <class Request>
  void Send(Request request) {
    const Buffer frame = kafka::EncodeRequest(std::move(request), ++sent_);
    std::string bytes;
    AppendBigEndian(&bytes, static_cast<uint32_t>(frame.size()));
    bytes.append(frame.view());
    if (sent_ == 1) socket_ = LoopbackSocket(port_, ::connect);
    if (send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) != std::ssize(bytes)) {
      socket_ = {};
    }
  }
  // None: the connection has ended, and with it all requests that were sent.
  template <class Request>
  std::optional<typename Request::Response> Receive() {
    std::optional<std::string> bytes = Read(sizeof(uint32_t));
    if (bytes.has_value()) bytes = Read(LoadBigEndian<uint32_t>(bytes->data()));
    if (!bytes.has_value()) {
      Close();
      return std::nullopt;
    }
    auto response = kafka::DecodeResponse<Request>(Buffer::Copy(*bytes), ++received_);
    CATAMARAN_CHECK(response.has_value(), "answers are readable, and in the order of requests");
    return response;
  }
  template <class Request>
  std::optional<typename Request::Response> Ask(Request request) {
    Send(std::move(request));
    return Receive<Request>();
  }
  void Close() {
    socket_ = {};
    sent_ = received_ = 0;
  }

 private:
  std::optional<std::string> Read(size_t size) {
    std::string bytes(size, '\0');
    if (recv(socket_.get(), bytes.data(), size, MSG_WAITALL) != std::ssize(bytes)) return {};
    return bytes;
  }

  int port_;
  Descriptor socket_;
  int32_t sent_ = 0;
  int32_t received_ = 0;
};

}  // namespace catamaran::broker
