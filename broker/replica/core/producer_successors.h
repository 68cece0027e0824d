// Records which producer ids have lately replaced which. Unlike a higher epoch of the same id, a
// new id fences nothing. Without this record, an abandoned batch that is still in flight could be
// stored after the batches of its sender's new id.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/clock.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace catamaran::broker {

// An exchange is remembered for at least this long. No batch is in flight for longer.
inline constexpr Duration kProducerExchangeAge = std::chrono::minutes(15);
// The owners share so many exchanges equally, and each has at least kProducerSuccessorsMax. Beyond
// its share, an owner's oldest is dropped, and its batches of that id and all lower ids are
// rejected on every partition. Such a producer recovers by getting a new id.
inline constexpr size_t kProducerExchangesMax = 100'000;
// An id with more direct and indirect successors is rejected everywhere: it is no longer in use.
inline constexpr size_t kProducerSuccessorsMax = 100;

// Anybody can ask for a successor of any id. So an exchange applies only to the batches of its
// owner, the principal that has asked.
//
// Thread-safe. In memory only: requests to an earlier run of the broker ended with its connections,
// so a batch that arrives under a replaced id was sent, and abandoned, in this run.
class ProducerSuccessors {
 public:
  using Owner = uint64_t;
  static Owner OwnerOf(const std::string& principal);

  explicit ProducerSuccessors(size_t exchanges_max = kProducerExchangesMax)
      : exchanges_max_(exchanges_max) {}

  // Call before returning `next` to the producer that gave up `id`. Each `next` must be higher than
  // all earlier ids, so that successors form trees.
  void Add(Owner owner, ProducerId id, ProducerId next, MonotonicTime now);

  // The direct and indirect successors of `id`. A batch of `id` must not be appended to a partition
  // that one of them has written to. nullopt: it must not be appended to any partition.
  std::optional<std::vector<ProducerId>> Of(Owner owner, ProducerId id) const;

  // True while no id was ever given up: costs no lock.
  bool empty() const { return empty_.load(std::memory_order_acquire); }

 private:
  struct Exchanges {
    void DropOldest();

    absl::flat_hash_map<ProducerId, std::list<ProducerId>> next;  // each the oldest first
    std::deque<std::pair<ProducerId, MonotonicTime>> given_up;    // the same
    ProducerId refused_below{0};
    MonotonicTime refused_since;
  };

  void ForgetBefore(MonotonicTime time) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const size_t exchanges_max_;
  std::atomic<bool> empty_{true};
  mutable Mutex mu_;
  absl::flat_hash_map<Owner, Exchanges> owners_ ABSL_GUARDED_BY(mu_);
  MonotonicTime forget_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
