// Produces that were staged and wait for a bound of the log to pass them.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/replica/core/commands.h"

namespace catamaran::broker {

struct PendingAck {
  Acks acks = Acks::kAll;
  bool raise_to_sync = false;
  MonotonicTime deadline = kNever;
  storage::Appended appended;
  LeaderEpoch epoch{0};
  ProduceReply reply;  // null once answered
};

// Ordered by appended.last_offset, so that what a moving bound releases is a prefix. A deque would
// hold 576 bytes while it's empty, in each of ten thousand partitions.
class PendingAcks {
 public:
  void Insert(PendingAck waiter);
  bool empty() const { return head_ == items_.size(); }
  size_t size() const { return items_.size() - head_; }
  PendingAck& front() { return items_[head_]; }
  PendingAck TakeFront();
  PendingAck* begin() { return items_.data() + head_; }
  PendingAck* end() { return items_.data() + items_.size(); }
  const PendingAck* begin() const { return items_.data() + head_; }
  const PendingAck* end() const { return items_.data() + items_.size(); }

 private:
  std::vector<PendingAck> items_;
  size_t head_ = 0;  // items before it were taken
};

}  // namespace catamaran::broker
