#include "base/net/channel.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <system_error>
#include <utility>

#include "base/error.h"
#include "base/net/openssl.h"
#include "base/net/socket.h"
#include "base/text.h"

namespace catamaran {
namespace {

using Progress = Channel::Progress;

constexpr size_t kRecordBytes = 16 << 10;
// What is encrypted for one system call.
constexpr size_t kSealedBytesMax = 8 * kRecordBytes;
// Beyond it, the other side provokes answers of TLS and doesn't read them.
constexpr size_t kUnsentBytesMax = 2 * kSealedBytesMax;
// An idle connection keeps a buffer of this size at most.
constexpr size_t kUnsentBytesKept = 2 << 10;

bool WouldBlock() { return errno == EAGAIN || errno == EINTR; }

// Hands out the bytes of `pieces` as full records, since each record has a fixed cost.
class RecordCutter {
 public:
  explicit RecordCutter(std::span<const iovec> pieces) : pieces_(pieces) {}

  // Valid until the next call. Empty: the end.
  std::string_view Next() {
    size_t size = 0;
    while (size < kRecordBytes) {
      const std::string_view part = Take(kRecordBytes - size);
      if (part.size() == kRecordBytes) return part;
      if (part.empty()) break;
      std::memcpy(gathered_ + size, part.data(), part.size());
      size += part.size();
    }
    return {gathered_, size};
  }
  void Skip(size_t bytes) {
    while (const size_t taken = Take(bytes).size()) bytes -= taken;
  }

 private:
  std::string_view Take(size_t bytes_max) {
    for (; rest_.empty() && !pieces_.empty(); pieces_ = pieces_.subspan(1)) {
      rest_ = {static_cast<const char*>(pieces_.front().iov_base), pieces_.front().iov_len};
    }
    const std::string_view taken = rest_.substr(0, bytes_max);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::span<const iovec> pieces_;
  std::string_view rest_;
  char gathered_[kRecordBytes];
};

}  // namespace

// OpenSSL reads from the socket, but writes into `unsent`. So several records leave in one system
// call, no call raises SIGPIPE, and a read never has to wait for room.
struct Channel::Tls {
  Tls(int descriptor, const TlsContext& context)
      : socket(descriptor), ssl(SSL_new(context.native())) {
    BIO* const wire = BIO_new(Wire());
    BIO_set_data(wire, this);
    BIO_set_init(wire, 1);
    SSL_set_bio(ssl.get(), wire, wire);
  }

  static const BIO_METHOD* Wire() {
    static const BIO_METHOD* const method = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "channel");
      BIO_meth_set_read(made, Receive);
      BIO_meth_set_write(made, Queue);
      BIO_meth_set_ctrl(made, [](BIO* wire, int command, long, void*) -> long {
        return command == BIO_CTRL_FLUSH || (command == BIO_CTRL_EOF && Of(wire).at_end);
      });
      return made;
    }();
    return method;
  }
  static Tls& Of(BIO* wire) { return *static_cast<Tls*>(BIO_get_data(wire)); }

  static int Receive(BIO* wire, char* into, int bytes_max) {
    Tls& tls = Of(wire);
    BIO_clear_retry_flags(wire);
    if (!tls.drained) {
      const ssize_t bytes = recv(tls.socket, into, static_cast<size_t>(bytes_max), MSG_DONTWAIT);
      if (bytes < 0 && !WouldBlock()) {
        tls.failure = std::system_category().message(errno);
        return -1;
      }
      tls.at_end = bytes == 0;
      tls.drained = bytes != 0 && bytes < bytes_max;
      if (bytes >= 0) return static_cast<int>(bytes);
    }
    BIO_set_retry_read(wire);
    return -1;
  }

  static int Queue(BIO* wire, const char* bytes, int size) {
    std::string& queue = Of(wire).unsent;
    if (queue.size() > kUnsentBytesMax) return -1;
    queue.append(bytes, static_cast<size_t>(size));
    return size;
  }

  // kGoOn: nothing is left.
  Progress::Next Flush() {
    if (unsent.empty()) return Progress::kGoOn;
    const ssize_t bytes =
        send(socket, unsent.data() + sent, unsent.size() - sent, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (bytes < 0) return WouldBlock() ? Progress::kAwaitWritable : Progress::kBroken;
    sent += static_cast<size_t>(bytes);
    if (sent < unsent.size()) return Progress::kAwaitWritable;
    sent = 0;
    unsent.clear();
    if (unsent.capacity() > kUnsentBytesKept) unsent.shrink_to_fit();
    return Progress::kGoOn;
  }

  // After a read or a step of the handshake has returned `result` and made no progress.
  void NoteEnd(int result) {
    const int error = SSL_get_error(ssl.get(), result);
    if (error == SSL_ERROR_WANT_READ) return;
    end = error == SSL_ERROR_ZERO_RETURN ? Progress::kEnded : Progress::kBroken;
    const long verdict = SSL_get_verify_result(ssl.get());
    const std::string reason = TakeOpenSslError();
    if (verdict != X509_V_OK) {
      failure = Cat(kCertificateRefusal, ": ", X509_verify_cert_error_string(verdict));
    } else if (end == Progress::kEnded || at_end) {
      failure = "the other side closed the connection";
    } else if (failure.empty()) {
      failure = Cat("TLS reports \"", reason, "\"");
    }
    Flush();  // the alert that says why
  }

  Progress Read(char* into, size_t bytes_max) {
    ERR_clear_error();
    size_t filled = 0;
    while (filled < bytes_max && end == Progress::kGoOn) {
      size_t bytes = 0;
      if (SSL_read_ex(ssl.get(), into + filled, bytes_max - filled, &bytes) != 1) {
        NoteEnd(0);
        break;
      }
      filled += bytes;
    }
    if (filled > 0 || bytes_max == 0) return {filled};
    drained = false;
    return {0, end == Progress::kGoOn ? Progress::kAwaitReadable : end};
  }

  Progress Write(std::span<const iovec> pieces) {
    size_t offered = 0;
    for (const iovec& piece : pieces) offered += piece.iov_len;
    RecordCutter records(pieces);
    records.Skip(sealed);
    size_t counted = 0;
    while (counted < offered) {
      if (sealed == 0 && !Seal(records, offered - counted)) return {0, Progress::kBroken};
      const Progress::Next next = Flush();
      if (next != Progress::kGoOn) return {counted, counted > 0 ? Progress::kGoOn : next};
      const size_t bytes = std::min(sealed, offered - counted);
      counted += bytes;
      sealed -= bytes;
    }
    return {counted};
  }

  bool Seal(RecordCutter& records, size_t offered) {
    const size_t bytes = std::min(offered, kSealedBytesMax);
    unsent.reserve(unsent.size() + bytes + bytes / 256 + 64);
    while (sealed < bytes) {
      const std::string_view record = records.Next();
      if (SSL_write(ssl.get(), record.data(), static_cast<int>(record.size())) <= 0) {
        ERR_clear_error();
        return false;
      }
      sealed += record.size();
    }
    return true;
  }

  const int socket;
  const Owned<SSL, SSL_free> ssl;

  // The last system call has emptied the socket, so another one is useless before a wait.
  bool drained = false;
  bool at_end = false;
  Progress::Next end = Progress::kGoOn;  // of reading; final once it's something else
  std::string failure;

  std::string unsent;
  size_t sent = 0;  // of `unsent`
  // Bytes of the caller that are in `unsent`. They are counted when all of it has left, so the
  // caller waits for room as it does without TLS.
  size_t sealed = 0;
};

Channel::Channel() = default;
Channel::Channel(Descriptor plain) : descriptor_(std::move(plain)) {}
Channel::Channel(Channel&&) noexcept = default;
Channel& Channel::operator=(Channel&& other) noexcept {
  descriptor_ = Descriptor(other.descriptor_.Release());
  tls_ = std::move(other.tls_);
  return *this;
}
Channel::~Channel() = default;

PeerCertificate Channel::peer() const {
  const X509* const shown = encrypted() ? SSL_get0_peer_certificate(tls_->ssl.get()) : nullptr;
  if (shown == nullptr) return {};
  const auto verified = SSL_get_verify_result(tls_->ssl.get());
  if (verified != X509_V_OK) return {.refusal = X509_verify_cert_error_string(verified)};
  return DescribeCertificate(shown);
}

std::string Channel::tls_failure() const { return encrypted() ? tls_->failure : ""; }

Progress Channel::Read(char* into, size_t bytes_max) {
  if (encrypted()) return tls_->Read(into, bytes_max);
  const ssize_t bytes = recv(descriptor_.get(), into, bytes_max, 0);
  if (bytes < 0) return {0, WouldBlock() ? Progress::kAwaitReadable : Progress::kBroken};
  if (bytes == 0 && bytes_max > 0) return {0, Progress::kEnded};
  return {static_cast<size_t>(bytes)};
}

Progress Channel::Write(std::span<const iovec> pieces) {
  if (encrypted()) return tls_->Write(pieces);
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(pieces.data());
  message.msg_iovlen = std::min<size_t>(pieces.size(), IOV_MAX);
  const ssize_t bytes = sendmsg(descriptor_.get(), &message, MSG_NOSIGNAL);
  if (bytes < 0) return {0, WouldBlock() ? Progress::kAwaitWritable : Progress::kBroken};
  return {static_cast<size_t>(bytes)};
}

void Channel::EndWriting() {
  if (encrypted() && tls_->end != Progress::kBroken &&
      (SSL_get_shutdown(tls_->ssl.get()) & SSL_SENT_SHUTDOWN) == 0) {
    SSL_shutdown(tls_->ssl.get());
    ERR_clear_error();
    tls_->Flush();
  }
  shutdown(descriptor_.get(), SHUT_WR);
}

// Owned by the timer of its deadline.
class TlsHandshake : public std::enable_shared_from_this<TlsHandshake> {
 public:
  TlsHandshake(EventLoop& loop, Descriptor connection, const TlsContext& context, Secured done)
      : loop_(loop), watched_(loop, Wrap(std::move(connection), context)), done_(std::move(done)) {}

  // The handshake goes on, and the result of the verification stays.
  void TolerateInvalidCertificate() {
    if (!watched_.is_open()) return;
    SSL* const ssl = watched_.channel().tls_->ssl.get();
    SSL_set_verify(ssl, SSL_get_verify_mode(ssl), [](int, X509_STORE_CTX*) { return 1; });
  }

  void TakeNameAsHost() { is_host_ = true; }

  // `server_name`: null on the server's side.
  void Start(const char* server_name, MonotonicTime deadline) {
    timer_ =
        loop_.PostAt(deadline, [self = shared_from_this()] { self->Fail("no answer in time"); });
    const bool ready = watched_.is_open() && TakeSide(server_name);
    loop_.Post([self = shared_from_this(), ready] {
      ready ? self->Step() : self->Fail("the connection can't be set up");
    });
  }

 private:
  static Channel Wrap(Descriptor connection, const TlsContext& context) {
    Channel channel(std::move(connection));
    channel.tls_ = std::make_unique<Channel::Tls>(channel.descriptor_.get(), context);
    return channel;
  }

  bool TakeSide(const char* server_name) {
    SSL* const ssl = watched_.channel().tls_->ssl.get();
    if (server_name == nullptr) {
      SSL_set_accept_state(ssl);
      return true;
    }
    SSL_set_connect_state(ssl);
    SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
    // OpenSSL takes an empty name for any name, and one with a dot in front for any below it.
    if (*server_name == '\0' || *server_name == '.') return false;
    if (is_host_ && X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), server_name) == 1)
      return true;
    SSL_set_hostflags(ssl, is_host_ ? 0 : kExactName);
    return SSL_set1_host(ssl, server_name) == 1 &&
           (!is_host_ || SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                                  const_cast<char*>(server_name)) == 1);
  }

  void Step() {
    if (!watched_.is_open()) return;
    Channel::Tls& tls = *watched_.channel().tls_;
    ERR_clear_error();
    tls.drained = false;
    const int result = SSL_do_handshake(tls.ssl.get());
    if (result != 1) tls.NoteEnd(result);
    if (tls.end != Progress::kGoOn) return Fail(tls.failure);
    const Progress::Next next = tls.Flush();
    if (next == Progress::kBroken) return Fail("the other side closed the connection");
    if (next == Progress::kGoOn && result == 1) {
      loop_.Cancel(timer_);
      tls.drained = false;
      return std::exchange(done_, nullptr)(watched_.Release());
    }
    watched_.socket().async_wait(
        next == Progress::kAwaitWritable ? Socket::wait_write : Socket::wait_read,
        [self = shared_from_this()](const asio::error_code&) { self->Step(); });
  }

  void Fail(const std::string& why) {
    if (done_ == nullptr) return;
    absl::Status error = MakeError(Reason::kTlsFailed, Cat("the TLS handshake failed: ", why));
    loop_.Cancel(timer_);
    watched_.Release();
    std::exchange(done_, nullptr)(std::move(error));
  }

  EventLoop& loop_;
  WatchedChannel watched_;
  Secured done_;
  TimerId timer_ = kNoTimer;
  bool is_host_ = false;
};

void AcceptTls(EventLoop& loop, Descriptor connection, std::shared_ptr<const TlsContext> context,
               MonotonicTime deadline, Secured done, bool can_log_in) {
  const auto handshake =
      std::make_shared<TlsHandshake>(loop, std::move(connection), *context, std::move(done));
  if (can_log_in) handshake->TolerateInvalidCertificate();
  handshake->Start(nullptr, deadline);
}

void ConnectTls(EventLoop& loop, Descriptor connection, std::shared_ptr<const TlsContext> context,
                std::string name, MonotonicTime deadline, Secured done) {
  std::make_shared<TlsHandshake>(loop, std::move(connection), *context, std::move(done))
      ->Start(name.c_str(), deadline);
}

void ConnectTlsToHost(EventLoop& loop, Descriptor connection, const TlsContext& context,
                      const std::string& host, MonotonicTime deadline, Secured done) {
  const auto handshake =
      std::make_shared<TlsHandshake>(loop, std::move(connection), context, std::move(done));
  handshake->TakeNameAsHost();
  handshake->Start(host.substr(0, host.find_last_not_of('.') + 1).c_str(), deadline);
}

}  // namespace catamaran
