// Lets a library that can only use a plain socket talk through a channel. A loop copies the bytes.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/net/channel.h"

namespace catamaran {

struct Tunnel {
  // kOpening, then kFailed: no byte has left. Or kOpening, kOpen, kEnded.
  enum Phase { kOpening, kFailed, kOpen, kEnded };
  // It changes before the tunnel closes its side of `entrance`.
  struct State {
    std::atomic<Phase> phase{kOpening};
    std::string failure;  // read it only in kFailed
  };

  Descriptor entrance;  // non-blocking, and usable at once. Close it to end the tunnel
  std::shared_ptr<const State> state;
};

// From any thread. `open` runs on `loop`, and gives the channel to its argument there. Fails if the
// process has no descriptors left.
absl::StatusOr<Tunnel> OpenTunnel(EventLoop& loop, absl::AnyInvocable<void(Secured)> open);

}  // namespace catamaran
