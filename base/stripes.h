// Copies of something that every request uses, so that threads don't meet at one lock.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>

namespace catamaran {

// Numbers the threads in the order of their first call.
inline size_t NumberOfThisThread() {
  static std::atomic<size_t> next{0};
  thread_local const size_t number = next.fetch_add(1, std::memory_order_relaxed);
  return number;
}

// Each stripe has cache lines of its own. Threads can share a stripe, so `Stripe` has a lock.
template <class Stripe, size_t kCount = 64>
class Stripes {
 public:
  Stripe& OfThisThread() { return Of(NumberOfThisThread()); }
  Stripe& Of(size_t hash) { return stripes_[hash % kCount]; }
  auto begin() { return stripes_.begin(); }
  auto end() { return stripes_.end(); }

 private:
  struct alignas(64) Padded : Stripe {};
  std::array<Padded, kCount> stripes_;
};

}  // namespace catamaran
