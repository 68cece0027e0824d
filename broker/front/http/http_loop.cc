#include "broker/front/http/http_loop.h"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
// After <utility>, which Asio 1.22 uses without including it.
#include <asio/write.hpp>

#include "base/error.h"
#include "base/net/accept.h"
#include "base/net/event_loop.h"
#include "base/net/socket.h"
#include "broker/runtime/listen.h"

namespace catamaran::broker {
namespace {

constexpr size_t kReadBytes = 4096;
constexpr const char* kHeadTooLarge =
    "HTTP/1.1 431 Request Header Fields Too Large\r\nConnection: close\r\nContent-Length: "
    "0\r\n\r\n";

class HttpLoopImpl final : public HttpLoop {
 public:
  HttpLoopImpl(Descriptor listener, Answer answer);
  ~HttpLoopImpl() override;
  int port() const override { return port_; }

 private:
  struct Connection {
    Connection(uint64_t number, Socket accepted) : id(number), socket(std::move(accepted)) {}
    const uint64_t id;
    Socket socket;
    std::optional<TimerId> deadline;
    std::array<char, kReadBytes> received;
    std::string head;
    std::string answer;
  };
  // Pending operations keep a closed connection alive until their handlers have run.
  using ConnectionRef = std::shared_ptr<Connection>;

  void Open(Descriptor socket);
  void ReadHead(const ConnectionRef& connection);
  void OnHeadBytes(const ConnectionRef& connection, size_t bytes);
  void Write(const ConnectionRef& connection, std::string answer);
  void Linger(const ConnectionRef& connection);
  void CloseAfter(const ConnectionRef& connection, Duration timeout);
  void Close(Connection& connection);

  const int port_;
  // Only the loop's thread uses these.
  const Answer answer_;
  std::optional<Accepting> accepting_;
  std::map<uint64_t, ConnectionRef> connections_;  // the open ones by id, so the oldest first
  uint64_t last_id_ = 0;

  EventLoop loop_{"http", SystemClock()};  // last: its handlers use the members above
};

HttpLoopImpl::HttpLoopImpl(Descriptor listener, Answer answer)
    : port_(LocalPortOf(listener)), answer_(std::move(answer)) {
  loop_.Call([&] {
    accepting_.emplace(loop_, std::move(listener),
                       [this](Descriptor socket) { Open(std::move(socket)); });
  });
}

HttpLoopImpl::~HttpLoopImpl() {
  loop_.Call([this] {
    accepting_.reset();
    while (!connections_.empty()) Close(*connections_.begin()->second);
  });
}

void HttpLoopImpl::Open(Descriptor socket) {
  const auto connection = std::make_shared<Connection>(++last_id_, Watch(loop_, std::move(socket)));
  if (connections_.size() >= kHttpConnectionsMax) Close(*connections_.begin()->second);
  connections_.emplace(connection->id, connection);
  CloseAfter(connection, kHttpHeadTimeout);
  ReadHead(connection);
}

void HttpLoopImpl::ReadHead(const ConnectionRef& connection) {
  auto on_read = [this, connection](asio::error_code error, size_t bytes) {
    if (error || !connection->socket.is_open()) return Close(*connection);
    OnHeadBytes(connection, bytes);
  };
  connection->socket.async_read_some(asio::buffer(connection->received), std::move(on_read));
}

void HttpLoopImpl::OnHeadBytes(const ConnectionRef& connection, size_t bytes) {
  std::string& head = connection->head;
  const size_t before = head.size();
  head.append(connection->received.data(), bytes);
  // The end of the head can arrive in two parts.
  const size_t end = head.find("\r\n\r\n", before < 3 ? 0 : before - 3);
  if (end != std::string::npos && end <= kHttpHeadBytesMax) {
    head.resize(end + 4);
    Write(connection, answer_(head));
  } else if (head.size() > kHttpHeadBytesMax) {
    Write(connection, kHeadTooLarge);
  } else {
    ReadHead(connection);
  }
}

void HttpLoopImpl::Write(const ConnectionRef& connection, std::string answer) {
  std::string().swap(connection->head);  // frees its memory
  connection->answer = std::move(answer);
  CloseAfter(connection, kHttpAnswerTimeout);
  auto on_written = [this, connection](asio::error_code error, size_t) {
    if (!error) connection->socket.shutdown(Socket::shutdown_send, error);
    if (error) return Close(*connection);
    std::string().swap(connection->answer);
    CloseAfter(connection, kHttpLingerTimeout);
    Linger(connection);
  };
  // Asio would send 64 KiB per turn, and each turn can include the making of other answers.
  const auto all_that_fits = [](asio::error_code error, size_t) { return error ? 0 : SIZE_MAX; };
  asio::async_write(connection->socket, asio::buffer(connection->answer), all_that_fits,
                    std::move(on_written));
}

// Reads and discards everything after the request's head. Closing a socket with unread bytes would
// reset the connection, and the client could lose the response.
void HttpLoopImpl::Linger(const ConnectionRef& connection) {
  auto on_read = [this, connection](asio::error_code error, size_t) {
    if (error) return Close(*connection);
    Linger(connection);
  };
  connection->socket.async_read_some(asio::buffer(connection->received), std::move(on_read));
}

// Replaces the previous deadline.
void HttpLoopImpl::CloseAfter(const ConnectionRef& connection, Duration timeout) {
  if (connection->deadline) loop_.Cancel(*connection->deadline);
  connection->deadline =
      loop_.PostAt(loop_.Now() + timeout, [this, connection] { Close(*connection); });
}

// Does nothing the second time.
void HttpLoopImpl::Close(Connection& connection) {
  CloseSocket(connection.socket);
  if (const auto timer = std::exchange(connection.deadline, std::nullopt)) loop_.Cancel(*timer);
  connections_.erase(connection.id);
}

}  // namespace

absl::StatusOr<std::unique_ptr<HttpLoop>> HttpLoop::Start(const std::string& host, int port,
                                                          Answer answer) {
  CATAMARAN_ASSIGN_OR_RETURN(Descriptor listener, ListenOn(host, port, "listen.http"));
  return absl::StatusOr<std::unique_ptr<HttpLoop>>(
      std::make_unique<HttpLoopImpl>(std::move(listener), std::move(answer)));
}

}  // namespace catamaran::broker
