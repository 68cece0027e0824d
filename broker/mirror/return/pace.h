// How much a return does at a time, and for how long it retries.
#pragma once

#include <functional>
#include <optional>

#include "base/semaphore.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kReturnedAtOnce = 16;  // partitions, groups or commands

// The patience of one request, as a value that its sender keeps. Each pause is as long as the
// failures have lasted, up to 1 s. Failures that are over 20 s apart belong to different spells.
class Retries {
 public:
  // The pause before the next try. nullopt: the failures have lasted for 30 s, or keep coming back.
  std::optional<Duration> Next(MonotonicTime now) {
    using namespace std::chrono_literals;
    if (last_ == kNever || now - last_ > 20s) {
      since_ = now;
      ++spells_;
    }
    last_ = now;
    if (now - since_ > 30s || spells_ > kSpellsMax) return std::nullopt;
    return std::clamp<Duration>(now - since_, 20ms, 1s);
  }

 private:
  static constexpr int kSpellsMax = 3;

  int spells_ = 0;
  MonotonicTime last_ = kNever;  // failure
  MonotonicTime since_;
};

}  // namespace catamaran::broker::mirror
