#include "base/net/dial.h"

#include <sys/socket.h>

#include <cerrno>
#include <optional>
#include <system_error>
#include <vector>

#include "base/net/resolver.h"
#include "base/net/socket.h"

namespace catamaran {
namespace {

// An address that drops packets must leave time for the next one.
constexpr Duration kNextAddressAfter = std::chrono::milliseconds(700);

// Owned by the timer of its deadline.
class Dialing : public std::enable_shared_from_this<Dialing> {
 public:
  Dialing(EventLoop& loop, int port, Dialed done)
      : loop_(loop), port_(static_cast<uint16_t>(port)), done_(std::move(done)) {}

  void Start(const std::string& host, MonotonicTime deadline) {
    timer_ = loop_.PostAt(deadline, [self = shared_from_this()] {
      self->Finish(absl::UnavailableError("no answer in time"));
    });
    lookup_.emplace(host, &loop_, [weak = weak_from_this()](NameLookup::Addresses addresses) {
      const auto self = weak.lock();
      if (self == nullptr) return;
      if (!addresses.ok()) return self->Finish(addresses.status());
      self->addresses_ = *std::move(addresses);
      self->TryNext("the name has no address");
    });
  }

 private:
  void TryNext(const std::string& last_error) {
    if (next_ == addresses_.size()) return Finish(absl::UnavailableError(last_error));
    asio::error_code invalid;
    const asio::ip::tcp::endpoint to(asio::ip::make_address(addresses_[next_++], invalid), port_);
    if (invalid) return TryNext(invalid.message());
    Descriptor made(socket(to.protocol().family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (made.get() < 0) return TryNext(std::system_category().message(errno));
    SetUpConnection(made);
    socket_ = Watch(loop_, std::move(made));
    if (next_ < addresses_.size()) {
      loop_.PostAt(loop_.Now() + kNextAddressAfter, [weak = weak_from_this(), tried = next_] {
        const auto self = weak.lock();
        if (self != nullptr && self->next_ == tried) CloseSocket(self->socket_);
      });
    }
    socket_.async_connect(to, [weak = weak_from_this()](const asio::error_code& error) {
      const auto self = weak.lock();
      if (self == nullptr) return;
      if (error || !self->socket_.is_open()) return self->TryNext(error.message());
      self->Finish(Unwatch(self->socket_));
    });
  }

  void Finish(absl::StatusOr<Descriptor> result) {
    loop_.Cancel(timer_);
    done_(std::move(result));
  }

  EventLoop& loop_;
  const uint16_t port_;
  Dialed done_;
  TimerId timer_ = kNoTimer;
  std::optional<NameLookup> lookup_;
  std::vector<std::string> addresses_;
  size_t next_ = 0;
  Socket socket_{loop_.io()};
};

}  // namespace

void Dial(EventLoop& loop, const std::string& host, int port, MonotonicTime deadline, Dialed done) {
  std::make_shared<Dialing>(loop, port, std::move(done))->Start(host, deadline);
}

}  // namespace catamaran
