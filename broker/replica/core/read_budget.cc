#include "broker/replica/core/read_budget.h"

#include <algorithm>

namespace catamaran::broker {

int64_t ReadBudget::Take(int64_t wanted) {
  int64_t left = left_.load(std::memory_order_relaxed);
  while (left > 0) {
    int64_t taken = std::min(left, wanted);
    if (left_.compare_exchange_weak(left, left - taken, std::memory_order_relaxed)) return taken;
  }
  return 0;
}

bool ReadBudget::TakeLarge(int64_t bytes, int64_t* reserved) {
  if (is_of_request_ ? has_large_.exchange(true) : left_ + *reserved <= 0) return false;
  left_ -= bytes;
  *reserved += bytes;
  return true;
}

ReadBudget::Place ReadBudget::JoinLine(bool hurries) {
  const Place place = std::make_shared<char>();
  MutexLock lock(&mu_);
  std::erase_if(line_, [](const InLine& each) { return each.place.expired(); });
  int patient = 0;
  const auto passed = std::find_if(line_.begin(), line_.end(), [&](const InLine& each) {
    return hurries && !each.hurries && ++patient == 2;
  });
  line_.insert(passed, {place, hurries});
  return place;
}

bool ReadBudget::IsFirst(const Place& place) {
  MutexLock lock(&mu_);
  std::erase_if(line_, [](const InLine& each) { return each.place.expired(); });
  return line_.front().place.lock() == place;
}

}  // namespace catamaran::broker
