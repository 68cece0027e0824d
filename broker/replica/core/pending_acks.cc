#include "broker/replica/core/pending_acks.h"

#include <utility>

namespace catamaran::broker {

void PendingAcks::Insert(PendingAck waiter) {
  if (head_ > 0 && head_ * 2 >= items_.size()) {  // amortized: at least half were taken
    items_.erase(items_.begin(), items_.begin() + static_cast<ptrdiff_t>(head_));
    head_ = 0;
  }
  // New batches come in offset order; only the retry of an older one goes further forward.
  auto at = items_.end();
  while (at != items_.begin() + static_cast<ptrdiff_t>(head_) &&
         (at - 1)->appended.last_offset > waiter.appended.last_offset) {
    --at;
  }
  items_.insert(at, std::move(waiter));
}

PendingAck PendingAcks::TakeFront() {
  PendingAck waiter = std::move(items_[head_++]);
  if (head_ == items_.size()) {
    items_.clear();
    head_ = 0;
    if (items_.capacity() > 64) items_.shrink_to_fit();
  }
  return waiter;
}

}  // namespace catamaran::broker
