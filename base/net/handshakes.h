// Lets connections open in turns. A TLS handshake takes milliseconds of a processor. If thousands
// began together, they would all reach their deadline together, and begin again.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "base/net/channel.h"
#include "base/net/loop_pool.h"

namespace catamaran {

// Use it on `loop`. With more than one thread, the handshakes run on loops of its own: then call
// Stop() before `loop` ends. Destroy it after `loop`.
//
// Invariants: the handshakes of one line begin in the order in which they came. The time limit of
// each begins with its turn. An address that doesn't answer delays no other one.
class Handshakes {
 public:
  // Runs on the given loop, and must call `done` there, soon after the deadline at the latest.
  using Open = absl::AnyInvocable<void(EventLoop& loop, MonotonicTime deadline, Secured done)>;
  using Accept = absl::AnyInvocable<void(EventLoop& loop, Descriptor socket, MonotonicTime deadline,
                                         Secured done)>;

  // Such a turn covers only the first step, which has nearly all the work: the answer to what the
  // client has sent by then. So a distant or silent client delays nobody.
  static constexpr int kAcceptsPerThread = 16;
  // The addresses that are being dialed share these turns, but each has two at least.
  static constexpr int kDialsPerThread = 64;
  static constexpr int kDialsPerAddressMax = 16;

  Handshakes(EventLoop* loop, const std::string& name, int threads);
  void Stop();

  // In both, `done` runs on `loop`. It's destroyed unrun if nobody wants the connection at its
  // turn: the other side has closed it, or it had to wait and `wanted` has expired.
  void Incoming(Descriptor socket, Duration timeout, Accept accept, Secured done);
  // If a dial reaches its deadline, those that wait for the same address fail with it.
  void Outgoing(const std::string& address, std::weak_ptr<const void> wanted, Duration timeout,
                Open open, Secured done);

 private:
  struct Waiting {
    absl::AnyInvocable<bool()> is_wanted;
    Duration timeout;
    Open open;
    Secured done;
  };
  struct Line {
    std::deque<Waiting> waiting;
    int running = 0;
  };
  using Address = std::optional<std::string>;  // none: the line of incoming connections

  int TurnsOf(const Address& address) const;
  void BeginWaiting(const Address& address);
  void Begin(const Address& address, Waiting handshake);
  void EndTurn(const Address& address);
  void FailWaiting(const Address& address, const absl::Status& why);

  EventLoop* const loop_;
  const int threads_;
  std::optional<LoopPool> helpers_;  // none: `loop_` does the handshakes, or it has stopped
  std::map<Address, Line> lines_;    // Invariant: each has a running handshake
  bool stopped_ = false;
};

}  // namespace catamaran
