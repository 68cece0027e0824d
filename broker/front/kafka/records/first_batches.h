// Keeps the first batches of an idempotent producer in order, on one connection.
//
// A partition accepts any sequence from a producer that it doesn't know, and Kafka's clients send
// five batches without waiting. If the first were rejected and the second stored, the retry of the
// first could never take its place. So until one batch of a producer is stored, its requests run
// one at a time, and those behind a failed one fail, too.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/batch/batch.h"
#include "base/ids.h"

namespace catamaran::broker::kafka {

class FirstBatches {
 public:
  // By the name or the id in the request, since the broker might not know the topic yet.
  using Partition = std::pair<std::string, int32_t>;
  enum class Verdict : uint8_t {
    kKnown,   // the partition checks the order itself
    kAlone,   // append it, and call OnOutcome before the next request begins
    kBehind,  // reject it, so that the client sends it again
  };

  Verdict Judge(const Partition& partition, const BatchHeader& batch) {
    if (!batch.has_producer()) return Verdict::kKnown;
    const auto it = last_.find(partition);
    if (it == last_.end()) return Verdict::kAlone;
    Last& last = it->second;
    if (last.id != batch.producer_id || last.epoch != batch.producer_epoch) return Verdict::kAlone;
    if (last.stored) return Verdict::kKnown;
    if (batch.base_sequence != last.next || last.behind == kBehindMax) return Verdict::kAlone;
    ++last.behind;
    last.next = AddSequence(batch.last_sequence(), 1);
    return Verdict::kBehind;
  }

  void OnOutcome(const Partition& partition, const BatchHeader& batch, bool stored) {
    if (!stored) ++failures_;
    if (last_.size() >= kRememberedMax || failures_ > kFailuresMax) *this = FirstBatches();
    last_[partition] = {batch.producer_id, batch.producer_epoch,
                        AddSequence(batch.last_sequence(), 1), stored};
  }

 private:
  // More weren't in flight. The failed batch was then stored through another broker, or given up.
  static constexpr int kBehindMax = 4;
  static constexpr size_t kRememberedMax = 100'000;
  static constexpr size_t kFailuresMax = 10'000;  // they can name partitions that don't exist

  struct Last {
    ProducerId id;
    ProducerEpoch epoch;
    Sequence next;
    bool stored = false;
    int behind = 0;
  };
  std::map<Partition, Last> last_;
  size_t failures_ = 0;
};

}  // namespace catamaran::broker::kafka
