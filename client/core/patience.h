// When the lack of an answer makes a client ask other brokers who leads. A broker that hangs keeps
// its connections open, so nothing else would end a request to it before the request timeout.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/clock.h"

namespace catamaran::client::core {

// An answer is overdue this long after a healthy broker would have sent it.
inline constexpr Duration kOverdueAfter = std::chrono::seconds(1);
inline constexpr Duration kOverduePauseMin = std::chrono::milliseconds(500);

// Belongs to one request.
class Patience {
 public:
  Patience() = default;
  explicit Patience(MonotonicTime answer_expected)
      : overdue_at_(answer_expected + kOverdueAfter), ask_at_(overdue_at_) {}

  bool IsOverdue(MonotonicTime now) const { return now >= overdue_at_; }
  // Whether it's time to ask. The pauses grow with the wait, since the cluster might be overloaded.
  bool TakeTurn(MonotonicTime now) {
    if (now < ask_at_) return false;
    ask_at_ = now + std::max(kOverduePauseMin, (now - overdue_at_) / 4);
    return true;
  }
  MonotonicTime next_wake() const { return ask_at_; }

 private:
  MonotonicTime overdue_at_ = kNever;
  MonotonicTime ask_at_ = kNever;
};

}  // namespace catamaran::client::core
