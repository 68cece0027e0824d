#include "broker/replica/core/producer_successors.h"

#include <algorithm>

#include "absl/hash/hash.h"

namespace catamaran::broker {

ProducerSuccessors::Owner ProducerSuccessors::OwnerOf(const std::string& principal) {
  return absl::Hash<std::string>()(principal);
}

void ProducerSuccessors::Exchanges::DropOldest() {
  const auto oldest = next.find(given_up.front().first);
  oldest->second.pop_front();
  if (oldest->second.empty()) next.erase(oldest);
  given_up.pop_front();
}

void ProducerSuccessors::ForgetBefore(MonotonicTime time) {
  for (auto it = owners_.begin(); it != owners_.end();) {
    Exchanges& own = it->second;
    while (!own.given_up.empty() && own.given_up.front().second < time) own.DropOldest();
    if (own.refused_since < time) own.refused_below = ProducerId(0);
    const auto current = it++;
    if (own.given_up.empty()) owners_.erase(current);
  }
}

void ProducerSuccessors::Add(Owner owner, ProducerId id, ProducerId next, MonotonicTime now) {
  MutexLock lock(&mu_);
  if (now >= forget_at_) {
    ForgetBefore(now - kProducerExchangeAge);
    forget_at_ = now + std::chrono::minutes(1);
  }
  Exchanges& own = owners_[owner];
  const size_t least = std::min(exchanges_max_, kProducerSuccessorsMax);
  while (own.given_up.size() >= std::max(exchanges_max_ / owners_.size(), least)) {
    const auto [oldest, since] = own.given_up.front();
    own.refused_below = std::max(own.refused_below, ProducerId(oldest.value() + 1));
    own.refused_since = since;
    own.DropOldest();
  }
  own.given_up.emplace_back(id, now);
  own.next[id].push_back(next);
  empty_.store(false, std::memory_order_release);
}

std::optional<std::vector<ProducerId>> ProducerSuccessors::Of(Owner owner, ProducerId id) const {
  std::vector<ProducerId> found;
  if (empty()) return found;
  MutexLock lock(&mu_);
  const auto own = owners_.find(owner);
  if (own == owners_.end()) return found;
  if (id < own->second.refused_below) return std::nullopt;
  const auto& next = own->second.next;
  ProducerId current = id;
  for (size_t visited = 0;; ++visited) {
    if (const auto at = next.find(current); at != next.end()) {
      if (found.size() + at->second.size() > kProducerSuccessorsMax) return std::nullopt;
      found.insert(found.end(), at->second.begin(), at->second.end());
    }
    if (visited == found.size()) return found;
    current = found[visited];
  }
}

}  // namespace catamaran::broker
