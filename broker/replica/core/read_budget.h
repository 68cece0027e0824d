// Bounds the bytes that the reads of one request, one stream or one follower bring into memory.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/mutex.h"

namespace catamaran::broker {

// Shared between shards. Thread-safe.
class ReadBudget {
 public:
  // `is_of_request`: its reads make one answer, so each holds its memory until all have ended.
  explicit ReadBudget(int64_t bytes, bool is_of_request = false)
      : is_of_request_(is_of_request), left_(bytes) {}

  // Reserves up to `wanted`; 0 when nothing is left.
  int64_t Take(int64_t wanted);
  bool has_room() const { return left_.load(std::memory_order_relaxed) > 0; }
  void GiveBack(int64_t bytes) { left_.fetch_add(bytes, std::memory_order_relaxed); }

  // For a consumer's read that has `*reserved`, and has found a large batch: adds its `bytes`.
  // False while another one overdraws the budget. A request gets only one, or it might wait for
  // itself.
  bool TakeLarge(int64_t bytes, int64_t* reserved);

  // A follower gets one large batch at a time. It takes no bytes, or all other partitions would
  // wait for it. A place in that line lasts until it's destroyed. If producers wait for the batch,
  // it `hurries` past all but one of those that don't.
  using Place = std::shared_ptr<const void>;
  Place JoinLine(bool hurries);
  bool IsFirst(const Place& place);

 private:
  struct InLine {
    std::weak_ptr<const void> place;
    bool hurries = false;
  };

  const bool is_of_request_;
  std::atomic<int64_t> left_;
  std::atomic<bool> has_large_{false};
  Mutex mu_;
  std::vector<InLine> line_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
