#include "broker/front/http/http_loop.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/net/accept.h"
#include "base/net/event_loop.h"
#include "base/net/socket.h"
#include "base/text.h"
#include "broker/front/http/http_parser.h"
#include "broker/front/http/mailbox.h"
#include "broker/runtime/descriptor_reserve.h"
#include "broker/runtime/listen.h"
#include "broker/security/audit.h"

namespace catamaran::broker {
namespace {

// Of one connection in one turn of the loop.
constexpr size_t kReadBytes = 16u << 10;
// Between two looks at a client that has sent more while it waits for an answer.
constexpr Duration kClientLookInterval = std::chrono::milliseconds(50);
constexpr std::string_view kUnavailable = "503 Service Unavailable";

bool HasPath(const HttpRoute& route, std::string_view path) {
  const std::string_view pattern = route.path;
  return pattern.ends_with('*') ? path.starts_with(pattern.substr(0, pattern.size() - 1))
                                : path == pattern;
}

const HttpRoute* RouteOf(const std::vector<HttpRoute>& routes, const HttpRequest& request) {
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  for (const HttpRoute& route : routes) {
    if (route.method == method && HasPath(route, request.path)) return &route;
  }
  return nullptr;
}

// "a, b or c".
std::string OneOf(const std::vector<std::string>& words) {
  if (words.size() == 1) return words.front();
  return Cat(absl::StrJoin(words.begin(), words.end() - 1, ", "), " or ", words.back());
}

HttpResponse AnswerWithoutRoute(const std::vector<HttpRoute>& routes, std::string_view path) {
  std::vector<std::string> methods;
  std::vector<std::string> paths;
  for (const HttpRoute& route : routes) {
    if (std::count(paths.begin(), paths.end(), route.path) == 0) paths.push_back(route.path);
    if (!HasPath(route, path)) continue;
    methods.push_back(route.method);
    if (route.method == "GET") methods.push_back("HEAD");
  }
  if (methods.empty()) return {"404 Not Found", Cat("Not found. Use ", OneOf(paths), ".\n")};
  return {.status = "405 Method Not Allowed",
          .body = Cat("Use ", OneOf(methods), ".\n"),
          .headers = {{"Allow", absl::StrJoin(methods, ", ")}}};
}

// A connection goes through these steps, and waits for only one thing at a time:
//   ChooseTls, [handshake], then for each request: Read, OnHead, Read, Dispatch, Answer, Write;
//   at last Linger and Close.
// A stream repeats AwaitPiece and Write instead. Discard runs beside these, to notice a client that
// has left. WatchClient does that between Dispatch and Answer.
class HttpLoopImpl final : public HttpLoop {
 public:
  HttpLoopImpl(Descriptor listener, HttpOptions options, std::vector<HttpRoute> routes);
  ~HttpLoopImpl() override;
  int port() const override { return port_; }

 private:
  struct Connection;
  // Pending operations keep a closed connection alive until their handlers have run.
  using ConnectionRef = std::shared_ptr<Connection>;
  using Step = void (HttpLoopImpl::*)(const ConnectionRef&);
  using Next = Channel::Progress::Next;

  struct Connection {
    explicit Connection(EventLoop& loop) : watch(loop.io()) {}

    uint64_t turn = 0;      // its key in connections_, new for each request. 0: closed
    bool reserved = false;  // its descriptor is
    Descriptor socket;      // until `channel` has it
    Channel channel;
    Socket watch;  // waits for that descriptor, and doesn't own it
    TimerId deadline = kNoTimer;
    HttpCaller client;
    HttpParser parser;

    // Of the current request.
    const HttpRoute* route = nullptr;
    size_t body_bytes = 0;  // its part of bodies_bytes_
    bool is_head = false;
    bool keep_alive = false;
    bool reads_chunks = false;
    std::shared_ptr<HttpStream> stream;
    std::shared_ptr<const void> credit;  // of `output`
    std::string output;
    size_t written = 0;
    Step after_output = nullptr;
  };

  void Open(Descriptor socket);
  void MakeRoom(size_t reserve);
  void ChooseTls(const ConnectionRef& connection);
  void ShakeHands(const ConnectionRef& connection);
  void AwaitRequest(const ConnectionRef& connection);
  void Read(const ConnectionRef& connection);
  void Parse(const ConnectionRef& connection, Next for_more);
  void OnHead(const ConnectionRef& connection);
  void Dispatch(const ConnectionRef& connection);
  void WatchClient(uint64_t turn);
  void Answer(const ConnectionRef& connection, HttpResponse response);
  void Refuse(const ConnectionRef& connection, HttpResponse response);
  void Send(const ConnectionRef& connection, std::string bytes, Step then);
  void Write(const ConnectionRef& connection);
  void AwaitPiece(const ConnectionRef& connection);
  void SendPiece(const ConnectionRef& connection, std::string bytes, HttpStream::Then then);
  void EndWriting(const ConnectionRef& connection);
  void Linger(const ConnectionRef& connection);
  void Discard(const ConnectionRef& connection);
  void Close(const ConnectionRef& connection);

  void WatchDescriptor(Connection& connection, const Descriptor& descriptor);
  void NextTurn(const ConnectionRef& connection);
  void Continue(const ConnectionRef& connection, Next next, Step step);
  void SetDeadline(const ConnectionRef& connection, Duration timeout, Task expired = nullptr);

  const int port_;
  const HttpOptions options_;
  const std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
  // Only the loop's thread uses these.
  const std::vector<HttpRoute> routes_;
  std::optional<Accepting> accepting_;
  std::map<uint64_t, ConnectionRef> connections_;  // the open ones by turn, so the oldest first
  uint64_t last_turn_ = 0;
  size_t bodies_bytes_ = 0;

  EventLoop loop_{"http", SystemClock()};  // last: its handlers use the members above
};

HttpLoopImpl::HttpLoopImpl(Descriptor listener, HttpOptions options, std::vector<HttpRoute> routes)
    : port_(LocalPortOf(listener)), options_(std::move(options)), routes_(std::move(routes)) {
  mailbox_->DeliverTo(&loop_);
  loop_.Call([&] {
    accepts_reserved_descriptors = true;
    accepting_.emplace(loop_, std::move(listener),
                       [this](Descriptor socket) { Open(std::move(socket)); });
  });
}

HttpLoopImpl::~HttpLoopImpl() {
  mailbox_->DeliverTo(nullptr);
  loop_.Call([this] {
    accepting_.reset();
    while (!connections_.empty()) Close(ConnectionRef(connections_.begin()->second));
  });
}

// ---- a new connection ----

void HttpLoopImpl::Open(Descriptor socket) {
  const auto connection = std::make_shared<Connection>(loop_);
  const size_t reserve = ReserveWith(socket.get());
  connection->reserved = reserve > 0;
  connection->client.address = PeerAddressOf(socket);
  connection->socket = std::move(socket);
  MakeRoom(reserve);
  NextTurn(connection);
  WatchDescriptor(*connection, connection->socket);
  SetDeadline(connection, kHttpHeadTimeout);
  Continue(connection, Next::kAwaitReadable, &HttpLoopImpl::ChooseTls);
}

void HttpLoopImpl::MakeRoom(size_t reserve) {
  if (connections_.size() >= kHttpConnectionsMax) {
    Close(ConnectionRef(connections_.begin()->second));
  }
  if (reserve == 0) return;
  std::vector<ConnectionRef> others;
  for (const auto& [turn, other] : connections_) {
    if (other->reserved) others.push_back(other);
  }
  if (others.size() >= std::clamp<size_t>(reserve / 4, 1, kHttpReservedConnectionsMax)) {
    Close(others.front());
  }
}

void HttpLoopImpl::ChooseTls(const ConnectionRef& connection) {
  char first = 0;
  if (recv(connection->socket.get(), &first, 1, MSG_PEEK) < 0 && errno == EAGAIN) {
    return Continue(connection, Next::kAwaitReadable, &HttpLoopImpl::ChooseTls);
  }
  if (first == kTlsFirstByte && options_.tls != TlsMode::kOff) return ShakeHands(connection);
  connection->channel = Channel(std::move(connection->socket));
  if (first != kTlsFirstByte) return Read(connection);
  Refuse(connection, {"400 Bad Request", "This port expects HTTP/1.1 without TLS.\n"});
}

// The handshake gets a copy of the descriptor, so that Close() can end it by the original.
void HttpLoopImpl::ShakeHands(const ConnectionRef& connection) {
  Descriptor copy(fcntl(connection->socket.get(), F_DUPFD_CLOEXEC, 0));
  if (copy.get() < 0) return Close(connection);
  Unwatch(connection->watch).Release();
  AcceptTls(loop_, std::move(copy), options_.certificates->Current(),
            loop_.Now() + kHttpHeadTimeout, [this, connection](absl::StatusOr<Channel> channel) {
              if (!channel.ok()) options_.counters->Add(Counter::kTlsFailures);
              AuditIfCertificateRefused(options_.audit, connection->client.address,
                                        channel.status());
              if (!channel.ok() || connection->turn == 0) return Close(connection);
              connection->socket = Descriptor();
              connection->channel = *std::move(channel);
              connection->client.encrypted = true;
              connection->client.certificate = connection->channel.peer();
              WatchDescriptor(*connection, connection->channel.descriptor());
              Read(connection);
            });
}

// ---- a request ----

void HttpLoopImpl::AwaitRequest(const ConnectionRef& connection) {
  SetDeadline(connection, connection->parser.idle() ? options_.idle_timeout : kHttpHeadTimeout);
  connection->is_head = false;
  Parse(connection, Next::kGoOn);
}

void HttpLoopImpl::Read(const ConnectionRef& connection) {
  std::array<char, kReadBytes> bytes;
  const Channel::Progress read = connection->channel.Read(bytes.data(), bytes.size());
  const bool was_answered = connection->after_output != nullptr;
  if (read.bytes > 0 && was_answered && connection->parser.idle()) {
    SetDeadline(connection, kHttpHeadTimeout);
  }
  connection->parser.Add({bytes.data(), read.bytes});
  Parse(connection, read.next);
}

void HttpLoopImpl::Parse(const ConnectionRef& connection, Next for_more) {
  switch (connection->parser.Parse()) {
    case HttpParser::Event::kNeedMore:
      return Continue(connection, for_more, &HttpLoopImpl::Read);
    case HttpParser::Event::kHead:
      return OnHead(connection);
    case HttpParser::Event::kRequest:
      return Dispatch(connection);
    case HttpParser::Event::kRefused:
      return Refuse(connection, connection->parser.refusal());
  }
}

// Decides about a request before its body is read.
void HttpLoopImpl::OnHead(const ConnectionRef& connection) {
  HttpParser& parser = connection->parser;
  NextTurn(connection);
  connection->is_head = parser.request().method == "HEAD";
  connection->keep_alive = parser.keep_alive() && !connection->reserved;
  connection->reads_chunks = !parser.is_1_0();
  if (options_.tls == TlsMode::kRequired && !connection->client.encrypted) {
    return Refuse(connection, {"400 Bad Request", "This port requires TLS. Use https.\n"});
  }
  connection->route = RouteOf(routes_, parser.request());
  if (connection->route == nullptr) {
    if (parser.has_body()) connection->keep_alive = false;
    return Answer(connection, AnswerWithoutRoute(routes_, parser.Take().path));
  }
  const HttpRoute& route = *connection->route;
  const size_t added = route.added_body_bytes ? route.added_body_bytes() : 0;
  const size_t body_bytes = parser.AllowBody(route.body_bytes_max + added);
  const size_t counted = std::min(body_bytes, route.body_bytes_max);
  if (counted > options_.bodies_bytes_max - bodies_bytes_) {
    return Refuse(connection, {kUnavailable, "Too many large requests are open. Retry later.\n"});
  }
  connection->body_bytes = counted;
  bodies_bytes_ += counted;
  SetDeadline(connection, options_.body_timeout);
  if (!parser.expects_continue()) return Parse(connection, Next::kGoOn);
  Send(connection, "HTTP/1.1 100 Continue\r\n\r\n", &HttpLoopImpl::Read);
}

void HttpLoopImpl::Dispatch(const ConnectionRef& connection) {
  SetDeadline(connection, options_.handler_timeout, [this, connection] {
    connection->client.leaving->Cancel();
    Refuse(connection, {kUnavailable, "The request took too long. It might still take effect.\n"});
  });
  auto reply = [this, mailbox = mailbox_, turn = connection->turn](HttpResponse response) {
    mailbox->Post([this, turn, answer = std::move(response)]() mutable {
      const auto found = connections_.find(turn);
      if (found != connections_.end()) Answer(ConnectionRef(found->second), std::move(answer));
    });
  };
  connection->client.leaving = std::make_shared<CallCancellation>();
  WatchClient(connection->turn);
  connection->route->handler(connection->client, connection->parser.Take(), std::move(reply));
}

// It reads nothing, so further requests stay in the socket. The connection stays open, since a
// client that has only ended its sending still reads the answer.
void HttpLoopImpl::WatchClient(uint64_t turn) {
  const auto found = connections_.find(turn);
  if (found == connections_.end()) return;
  Connection& connection = *found->second;
  pollfd state = {connection.channel.descriptor().get(), POLLIN | POLLRDHUP, 0};
  if (poll(&state, 1, 0) <= 0) {
    return connection.watch.async_wait(Socket::wait_read, [this, turn](asio::error_code error) {
      if (!error) WatchClient(turn);
    });
  }
  if (state.revents != POLLIN) return connection.client.leaving->Cancel();
  loop_.PostAt(loop_.Now() + kClientLookInterval, [this, turn] { WatchClient(turn); });
}

// ---- an answer ----

void HttpLoopImpl::Answer(const ConnectionRef& connection, HttpResponse response) {
  NextTurn(connection);  // so a late reply finds no connection
  connection->client.leaving = nullptr;
  bodies_bytes_ -= std::exchange(connection->body_bytes, 0);
  response.headers.insert(response.headers.end(), options_.headers.begin(), options_.headers.end());
  if (response.stream != nullptr) {
    connection->keep_alive = false;
    if (connection->reads_chunks) response.headers.emplace_back("Transfer-Encoding", "chunked");
  }
  std::string bytes = HeadOf(response, connection->keep_alive, SystemClock().WallNow());
  if (!connection->is_head) bytes += response.body;
  connection->credit = std::move(response.credit);
  SetDeadline(connection, kHttpAnswerTimeout);
  if (response.stream != nullptr && !connection->is_head) {
    connection->stream = std::move(response.stream);
    Continue(connection, Next::kGoOn, &HttpLoopImpl::Discard);
    return Send(connection, std::move(bytes), &HttpLoopImpl::AwaitPiece);
  }
  Send(connection, std::move(bytes),
       connection->keep_alive ? &HttpLoopImpl::AwaitRequest : &HttpLoopImpl::Linger);
}

void HttpLoopImpl::Refuse(const ConnectionRef& connection, HttpResponse response) {
  connection->keep_alive = false;
  Answer(connection, std::move(response));
}

void HttpLoopImpl::Send(const ConnectionRef& connection, std::string bytes, Step then) {
  connection->output = std::move(bytes);
  connection->written = 0;
  connection->after_output = then;
  Write(connection);
}

// Sends all that fits at once, since each turn of the loop can include the making of other answers.
void HttpLoopImpl::Write(const ConnectionRef& connection) {
  std::string& output = connection->output;
  while (true) {
    const iovec rest{output.data() + connection->written, output.size() - connection->written};
    const Channel::Progress wrote = connection->channel.Write({&rest, 1});
    connection->written += wrote.bytes;
    if (connection->written == output.size()) break;
    if (wrote.next != Next::kGoOn) return Continue(connection, wrote.next, &HttpLoopImpl::Write);
  }
  std::string().swap(output);  // frees its memory
  connection->credit = nullptr;
  Continue(connection, Next::kGoOn, connection->after_output);
}

void HttpLoopImpl::AwaitPiece(const ConnectionRef& connection) {
  loop_.Cancel(std::exchange(connection->deadline, kNoTimer));
  connection->stream->Next([this, mailbox = mailbox_, turn = connection->turn](
                               std::string bytes, HttpStream::Then then) {
    mailbox->Post([this, turn, then, piece = std::move(bytes)]() mutable {
      const auto found = connections_.find(turn);
      if (found != connections_.end())
        SendPiece(ConnectionRef(found->second), std::move(piece), then);
    });
  });
}

void HttpLoopImpl::SendPiece(const ConnectionRef& connection, std::string bytes,
                             HttpStream::Then then) {
  NextTurn(connection);
  if (connection->reads_chunks) {
    if (!bytes.empty()) bytes = Cat(absl::Hex(bytes.size()), "\r\n", bytes, "\r\n");
    if (then == HttpStream::Then::kEnd) bytes += "0\r\n\r\n";
  }
  const Step step =
      then == HttpStream::Then::kMore ? &HttpLoopImpl::AwaitPiece : &HttpLoopImpl::EndWriting;
  if (bytes.empty()) return Continue(connection, Next::kGoOn, step);
  SetDeadline(connection, kHttpPieceTimeout);
  Send(connection, std::move(bytes), step);
}

void HttpLoopImpl::EndWriting(const ConnectionRef& connection) {
  connection->channel.EndWriting();
  SetDeadline(connection, kHttpLingerTimeout);
}

// Closing a socket with unread bytes would reset the connection, and the client could lose the
// answer.
void HttpLoopImpl::Linger(const ConnectionRef& connection) {
  EndWriting(connection);
  Discard(connection);
}

void HttpLoopImpl::Discard(const ConnectionRef& connection) {
  std::array<char, kReadBytes> bytes;
  const Next next = connection->channel.Read(bytes.data(), bytes.size()).next;
  Continue(connection, next, &HttpLoopImpl::Discard);
}

// Does nothing the second time.
void HttpLoopImpl::Close(const ConnectionRef& connection) {
  Unwatch(connection->watch).Release();
  if (connection->socket.get() >= 0) shutdown(connection->socket.get(), SHUT_RDWR);
  connection->socket = Descriptor();
  connection->channel = Channel();
  loop_.Cancel(std::exchange(connection->deadline, kNoTimer));
  bodies_bytes_ -= std::exchange(connection->body_bytes, 0);
  connections_.erase(std::exchange(connection->turn, 0));
  if (const auto stream = std::exchange(connection->stream, nullptr)) stream->Cancel();
  if (const auto leaving = std::exchange(connection->client.leaving, nullptr)) leaving->Cancel();
}

// ---- waiting ----

// If that fails, so does each wait.
void HttpLoopImpl::WatchDescriptor(Connection& connection, const Descriptor& descriptor) {
  asio::error_code ignored;
  connection.watch.assign(asio::ip::tcp::v6(), descriptor.get(), ignored);
}

void HttpLoopImpl::NextTurn(const ConnectionRef& connection) {
  connections_.erase(std::exchange(connection->turn, ++last_turn_));
  connections_.emplace(connection->turn, connection);
}

// Runs `step` when the channel is ready for it, and after other connections have had their turn.
void HttpLoopImpl::Continue(const ConnectionRef& connection, Next next, Step step) {
  if (next == Next::kEnded || next == Next::kBroken) return Close(connection);
  auto run = [this, connection, step](asio::error_code error) {
    if (error || connection->turn == 0) return Close(connection);
    (this->*step)(connection);
  };
  if (next == Next::kGoOn) return loop_.Post([run] { run({}); });
  connection->watch.async_wait(
      next == Next::kAwaitReadable ? Socket::wait_read : Socket::wait_write, std::move(run));
}

// Replaces the previous deadline. Without `expired`, the connection is closed then.
void HttpLoopImpl::SetDeadline(const ConnectionRef& connection, Duration timeout, Task expired) {
  if (expired == nullptr) expired = [this, connection] { Close(connection); };
  loop_.Cancel(connection->deadline);
  connection->deadline = loop_.PostAt(loop_.Now() + timeout, std::move(expired));
}

}  // namespace

absl::StatusOr<std::unique_ptr<HttpLoop>> HttpLoop::Start(const HttpOptions& options,
                                                          std::vector<HttpRoute> routes) {
  CATAMARAN_CHECK(!routes.empty(), "a server needs a route");
  CATAMARAN_CHECK(options.tls == TlsMode::kOff || (options.certificates && options.counters),
                  "TLS needs certificates and counters");
  CATAMARAN_ASSIGN_OR_RETURN(Descriptor listener,
                             ListenOn(options.host, options.port, options.setting));
  return absl::StatusOr<std::unique_ptr<HttpLoop>>(
      std::make_unique<HttpLoopImpl>(std::move(listener), options, std::move(routes)));
}

}  // namespace catamaran::broker
