// A client that speaks HTTP by hand.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <string_view>
#include <utility>

#include "gtest/gtest.h"

namespace catamaran::broker {

class RawClient {
 public:
  explicit RawClient(int port) : socket_(socket(AF_INET, SOCK_STREAM, 0)) {
    timeval patience{30, 0};
    setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    connected_ =
        connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
  }
  RawClient(RawClient&& other) noexcept
      : socket_(std::exchange(other.socket_, -1)), connected_(other.connected_) {}
  ~RawClient() {
    if (socket_ >= 0) close(socket_);
  }
  bool connected() const { return connected_; }
  bool Send(std::string_view bytes) {
    return send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
           static_cast<ssize_t>(bytes.size());
  }
  void EndSending() { shutdown(socket_, SHUT_WR); }
  std::string ReadThrough(std::string_view end) {
    std::string all;
    for (char byte; !all.ends_with(end) && recv(socket_, &byte, 1, 0) == 1;) all += byte;
    return all;
  }
  // Fails the test if the server doesn't close the connection.
  std::string ReadToEnd() {
    std::string all;
    char bytes[4096];
    ssize_t got = 0;
    while ((got = recv(socket_, bytes, sizeof(bytes), 0)) > 0) {
      all.append(bytes, static_cast<size_t>(got));
    }
    EXPECT_FALSE(got < 0 && errno == EAGAIN) << "the connection is still open after: " << all;
    return all;
  }

 private:
  int socket_;
  bool connected_ = false;
};

}  // namespace catamaran::broker
