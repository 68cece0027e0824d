// The accepting side of TCP connections. Call everything on the loop; callbacks run there, too, and
// never within the call.
#pragma once

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "base/net/descriptor.h"
#include "base/net/event_loop.h"

namespace catamaran {

// Accepts the connections of a listening, non-blocking socket until it is destroyed.
class Accepting {
 public:
  Accepting(EventLoop& loop, Descriptor listening, absl::AnyInvocable<void(Descriptor)> accepted);
  ~Accepting();
  Accepting(const Accepting&) = delete;
  Accepting& operator=(const Accepting&) = delete;

 private:
  class State;
  std::weak_ptr<State> state_;
};

// Waits for the first byte of a connection, and leaves it unread. If none arrives until `deadline`,
// closes the connection and destroys `arrived` without calling it.
void PeekFirstByte(EventLoop& loop, Descriptor connection, MonotonicTime deadline,
                   absl::AnyInvocable<void(Descriptor, char)> arrived);
// Like that, but calls `done` in any case: also when the connection has ended, and at `deadline`.
void AwaitInput(EventLoop& loop, Descriptor connection, MonotonicTime deadline,
                absl::AnyInvocable<void(Descriptor)> done);

int LocalPortOf(const Descriptor& socket);
// As gRPC writes it: "ipv4:127.0.0.1:53412" or "ipv6:[::1]:53412".
std::string PeerAddressOf(const Descriptor& socket);

}  // namespace catamaran
