#include "base/net/handshakes.h"

#include <poll.h>

#include <algorithm>
#include <utility>

namespace catamaran {
namespace {

bool HasHungUp(int socket) {
  pollfd state{.fd = socket, .events = POLLRDHUP, .revents = 0};
  return ::poll(&state, 1, 0) > 0;
}

}  // namespace

Handshakes::Handshakes(EventLoop* loop, const std::string& name, int threads)
    : loop_(loop), threads_(threads) {
  if (threads > 1) helpers_.emplace(name, threads);
}

void Handshakes::Stop() {
  stopped_ = true;
  helpers_.reset();
}

void Handshakes::Incoming(Descriptor socket, Duration timeout, Accept accept, Secured done) {
  auto is_wanted = [fd = socket.get(), waits = lines_[std::nullopt].running >= TurnsOf({})] {
    return !waits || !HasHungUp(fd);
  };
  auto open = [socket = std::move(socket), accept = std::move(accept)](
                  EventLoop& loop, MonotonicTime deadline, Secured secured) mutable {
    accept(loop, std::move(socket), deadline, std::move(secured));
  };
  lines_[std::nullopt].waiting.push_back({is_wanted, timeout, std::move(open), std::move(done)});
  BeginWaiting(std::nullopt);
}

void Handshakes::Outgoing(const std::string& address, std::weak_ptr<const void> wanted,
                          Duration timeout, Open open, Secured done) {
  Line& line = lines_[address];
  auto is_wanted = [wanted = std::move(wanted), waits = line.running >= TurnsOf(address)] {
    return !waits || !wanted.expired();
  };
  line.waiting.push_back({std::move(is_wanted), timeout, std::move(open), std::move(done)});
  BeginWaiting(address);
}

int Handshakes::TurnsOf(const Address& address) const {
  if (!address.has_value()) return kAcceptsPerThread * threads_;
  const int share = kDialsPerThread * threads_ / static_cast<int>(lines_.size());
  return std::clamp(share, 2, kDialsPerAddressMax);
}

void Handshakes::BeginWaiting(const Address& address) {
  Line& line = lines_.at(address);
  while (!stopped_ && !line.waiting.empty() && line.running < TurnsOf(address)) {
    Waiting next = std::move(line.waiting.front());
    line.waiting.pop_front();
    if (!next.is_wanted()) continue;
    ++line.running;
    Begin(address, std::move(next));
  }
  if (line.running == 0) lines_.erase(address);
}

void Handshakes::Begin(const Address& address, Waiting handshake) {
  const MonotonicTime deadline = loop_->Now() + handshake.timeout;
  auto ended = [this, address, deadline,
                done = std::move(handshake.done)](absl::StatusOr<Channel> channel) mutable {
    if (address.has_value()) {
      if (!channel.ok() && loop_->Now() >= deadline) FailWaiting(address, channel.status());
      EndTurn(address);
    }
    done(std::move(channel));
  };
  Secured comes_back = [loop = loop_,
                        ended = std::move(ended)](absl::StatusOr<Channel> channel) mutable {
    loop->Post([then = std::move(ended), channel = std::move(channel)]() mutable {
      then(std::move(channel));
    });
  };
  EventLoop& worker = helpers_.has_value() ? helpers_->Next() : *loop_;
  worker.Post([this, &worker, deadline, is_incoming = !address.has_value(),
               open = std::move(handshake.open), done = std::move(comes_back)]() mutable {
    open(worker, deadline, std::move(done));
    // Behind the first step, which `open` has posted.
    if (is_incoming) worker.Post([this] { loop_->Post([this] { EndTurn(std::nullopt); }); });
  });
}

void Handshakes::EndTurn(const Address& address) {
  --lines_.at(address).running;
  BeginWaiting(address);
}

void Handshakes::FailWaiting(const Address& address, const absl::Status& why) {
  for (Waiting& each : std::exchange(lines_.at(address).waiting, {})) each.done(why);
}

}  // namespace catamaran
