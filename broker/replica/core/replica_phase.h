// The life of a replica, whatever its role is.
#pragma once

#include <cstdint>
#include <string_view>

namespace catamaran::broker {

enum class ReplicaPhase : uint8_t {
  kUnopened,  // the disk wasn't read yet; the first request opens the log
  kOpening,   // requests wait
  kServing,
  kFailed,   // the log couldn't be opened; every request gets the reason
  kClosing,  // rejects new requests; finishes those in flight, then closes or deletes
  kClosed,
};
std::string_view ReplicaPhaseName(ReplicaPhase phase);

}  // namespace catamaran::broker
