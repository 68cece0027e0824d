// Limits the jobs of one kind by their weight. They begin in the order in which they came.
#pragma once

#include <deque>
#include <utility>

#include "broker/tier/home.h"

namespace catamaran::broker::tier {

class Gate {
 public:
  Gate(Home* home, int64_t capacity) : home_(home), free_(capacity) {}

  // `begin` runs in a task of its own. Leave() must follow it.
  void Enter(int64_t weight, Task begin) {
    waiting_.emplace_back(weight, std::move(begin));
    Leave(0);
  }
  void Leave(int64_t weight) {
    for (free_ += weight; !waiting_.empty() && waiting_.front().first <= free_;
         waiting_.pop_front()) {
      free_ -= waiting_.front().first;
      home_->Then(std::move(waiting_.front().second))();
    }
  }

 private:
  Home* const home_;
  int64_t free_;
  std::deque<std::pair<int64_t, Task>> waiting_;
};

// A full object has this weight, and the smallest 1.
inline constexpr int64_t kObjectWeight = 8;

struct Gates {
  explicit Gates(Home* home)
      : uploads(home, 2 * kObjectWeight), checks(home, 8), audits(home, 2), repairs(home, 2) {}
  Gate uploads;
  Gate checks;
  Gate audits;
  Gate repairs;
};

}  // namespace catamaran::broker::tier
