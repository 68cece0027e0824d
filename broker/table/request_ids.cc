#include "broker/table/request_ids.h"

namespace catamaran::broker {

void RequestIds::Add(const WriteId& id, Offset offset, MonotonicTime now) {
  in_order_.push_back({id, offset, now});
  offsets_.insert_or_assign(id, offset);
}

void RequestIds::ForgetBelow(Offset offset) {
  constexpr int kForEachRecord = 64;
  for (int i = 0; i < kForEachRecord && oldest_offset().value_or(offset) < offset; ++i)
    ForgetOldest();
}

void RequestIds::ForgetOld(MonotonicTime now) {
  constexpr int kAtATime = 10'000;
  for (int i = 0; i < kAtATime && next_forgetting() <= now; ++i) ForgetOldest();
}

// A request that came again after its time has the same id at a later offset, which stays.
void RequestIds::ForgetOldest() {
  const auto it = offsets_.find(in_order_.front().id);
  if (it->second == in_order_.front().offset) offsets_.erase(it);
  in_order_.pop_front();
}

std::optional<Offset> RequestIds::Find(const WriteId& id) const {
  const auto it = offsets_.find(id);
  return it == offsets_.end() ? std::nullopt : std::optional(it->second);
}

std::optional<Offset> RequestIds::oldest_offset() const {
  return in_order_.empty() ? std::nullopt : std::optional(in_order_.front().offset);
}

MonotonicTime RequestIds::next_forgetting() const {
  return in_order_.empty() ? kNever : in_order_.front().at + kWriteIdLifetime;
}

}  // namespace catamaran::broker
