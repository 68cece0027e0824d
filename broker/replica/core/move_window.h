// How much of a partition can be on its way to the new replica of a move. The window grows until it
// fills the link, or until the follower's syncs get slower: its other partitions wait for those.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {

// Owner: a Copying. It times one message at a time, from its sending until it's stored.
class MoveWindow {
 public:
  int64_t bytes() const { return bytes_; }
  // Several messages share the window, so that reading, sending and storing overlap.
  int64_t message_bytes() const {
    return std::clamp(bytes_ / 4, kCatchUpWindowBytes, kCopyMessageBytes);
  }

  // Only the window keeps the leader from sending more.
  void OnFull() { was_full_ = true; }
  void OnSent(Offset end, MonotonicTime now) {
    if (!timed_.has_value()) timed_ = {end, now};
  }
  // `end`: as far as the follower has synced, or has written if the topic needs no syncs.
  void OnStored(Offset end, MonotonicTime now) {
    if (!timed_.has_value() || end < timed_->end) return;
    const Duration took = now - timed_->sent;
    quickest_ = std::min(quickest_, took);
    const Duration allowed = std::max(kDelayAllowed, quickest_ / 2);
    if (took > quickest_ + 2 * allowed) bytes_ = std::max(bytes_ / 2, kCatchUpWindowBytes);
    if (took <= quickest_ + allowed && was_full_) bytes_ = std::min(2 * bytes_, kCopyWindowBytes);
    was_full_ = false;
    timed_.reset();
  }

 private:
  // What a larger window can add to the time of a message.
  static constexpr Duration kDelayAllowed = std::chrono::milliseconds(10);
  struct Timed {
    Offset end;
    MonotonicTime sent;
  };

  int64_t bytes_ = kCatchUpWindowBytes;
  bool was_full_ = false;  // since the last change
  std::optional<Timed> timed_;
  Duration quickest_ = Duration::max();
};

}  // namespace catamaran::broker
