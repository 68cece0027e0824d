// Records which producer ids replaced which since the broker started. Unlike a higher epoch of the
// same id, a new id fences nothing. Without this record, an abandoned batch that is still in flight
// could be stored after the batches of its sender's new id.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace catamaran::broker {

// How many id exchanges are remembered. Beyond that, the oldest is dropped, and its id and all
// lower ids are rejected on every partition. Such a producer recovers by getting a new id.
inline constexpr size_t kProducerExchangesMax = 100'000;
// An id with more direct and indirect successors is rejected everywhere: it is no longer in use.
inline constexpr size_t kProducerSuccessorsMax = 100;

// Thread-safe. In memory only: requests to an earlier run of the broker ended with its connections,
// so a batch that arrives under a replaced id was sent, and abandoned, in this run.
class ProducerSuccessors {
 public:
  explicit ProducerSuccessors(size_t exchanges_max = kProducerExchangesMax)
      : exchanges_max_(exchanges_max) {}

  // Call before returning `next` to the producer that gave up `id`. Each `next` must be higher than
  // all earlier ids, so that successors form trees.
  void Add(ProducerId id, ProducerId next);

  // The direct and indirect successors of `id`. A batch of `id` must not be appended to a partition
  // that one of them has written to. nullopt: it must not be appended to any partition.
  std::optional<std::vector<ProducerId>> Of(ProducerId id) const;

  // True while no id was ever given up: costs no lock.
  bool empty() const { return empty_.load(std::memory_order_acquire); }

 private:
  const size_t exchanges_max_;
  std::atomic<bool> empty_{true};
  mutable Mutex mu_;
  absl::flat_hash_map<ProducerId, std::vector<ProducerId>> next_ ABSL_GUARDED_BY(mu_);
  std::deque<ProducerId> order_ ABSL_GUARDED_BY(mu_);  // given up, by time; <= exchanges_max_
  ProducerId refused_below_ ABSL_GUARDED_BY(mu_){0};   // Invariant: only rises
};

}  // namespace catamaran::broker
