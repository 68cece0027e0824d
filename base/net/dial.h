// The connecting side of a TCP connection.
#pragma once

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/net/descriptor.h"
#include "base/net/event_loop.h"

namespace catamaran {

using Dialed = absl::AnyInvocable<void(absl::StatusOr<Descriptor>)>;

// Tries the addresses of `host` in turn. Call it on the loop. `done` runs there once, at `deadline`
// at the latest and never within the call. Its error is UNAVAILABLE.
void Dial(EventLoop& loop, const std::string& host, int port, MonotonicTime deadline, Dialed done);

}  // namespace catamaran
