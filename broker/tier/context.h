// What all parts of broker/tier share. They run on one executor, and none blocks it.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "base/lifeline.h"
#include "base/random.h"
#include "broker/metrics/metrics.h"
#include "broker/replica/core/commands.h"
#include "broker/tier/failed_uploads.h"
#include "broker/tier/format.h"
#include "broker/tier/options.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

class ObjectStore;

// What producers do on this broker, to which downloads for consumers yield.
struct WriteLoad {
  int64_t old_reads_percent = 100;  // storage.old_reads_percent, or 100 while nothing is written
  int64_t written_bytes = 0;        // since the broker's start
};

// What they point to must outlive the tier and its tasks.
struct TierSeams {
  BrokerId self = kNoBroker;
  Clock* clock = nullptr;
  Executor* executor = nullptr;
  IoPool* pool = nullptr;
  ObjectStore* store = nullptr;  // null: this broker has none
  metadata::MetadataService* metadata = nullptr;
  Counters* counters = nullptr;
  std::function<void(TopicPartitionId, ReadCommand)> read_log;
  std::function<void(const std::string&)> warn;  // can be empty
  int64_t processors = 1;
  std::function<WriteLoad(MonotonicTime)> write_load = [](MonotonicTime) { return WriteLoad(); };
};

namespace tier {

// Runs once on the executor, unless the tier stops first.
template <class Value>
using Result = absl::AnyInvocable<void(absl::StatusOr<Value>)>;
using Done = absl::AnyInvocable<void(absl::Status)>;

// A history has at most so many objects, so a higher number in a name suggests version 0.4.0.
inline constexpr uint32_t kObjectNumberMax = (1 << 24) - 1;

inline uint32_t DrawHistory(Random* random) {
  return static_cast<uint32_t>(1 + random->Below(UINT32_MAX));
}

// The seams, the options and the lifetime that the tier of one broker shares with its parts, and
// with the restores. The Tier owns it. After Stop(), nothing that was bound to `life` runs.
struct TierContext : TierSeams {
  MonotonicTime Now() const { return clock->Now(); }
  uint64_t NewName() { return 1 + random.Below(UINT64_MAX); }
  ObjectName NameObject(Offset base, Offset end, LeaderEpoch epoch) {
    if (objects_named == kObjectNumberMax) {
      history = DrawHistory(&random);
      objects_named = 0;
    }
    return {base, end, epoch, uint64_t{history} << 32 | ++objects_named};
  }
  void Stop() {
    is_running = false;
    life.End();
  }

  // Runs `work` on the pool, and continues with its result.
  template <class Work, class Next>
  void Compute(Work work, Next next) const {
    life.Compute(*pool, std::move(work), std::move(next));
  }

  const TierOptions options;
  Random random;
  uint32_t history = DrawHistory(&random);  // histories.h
  uint32_t objects_named = 0;               // in that history. Invariant: <= kObjectNumberMax
  Lifeline life{executor, clock};
  bool is_running = true;
  FailedUploads failed_uploads;  // of Bucket::Store. A repair ends a pause
};

// The base of an operation in several steps, which ends at its first error. `Self` has Fail().
template <class Self>
class Steps : public std::enable_shared_from_this<Self> {
 protected:
  template <class Value>
  Result<Value> Step(void (Self::*next)(Value)) {
    return [self = this->shared_from_this(), next](absl::StatusOr<Value> result) {
      result.ok() ? (*self.*next)(*std::move(result)) : self->Fail(result.status());
    };
  }
  Done Step(void (Self::*next)()) {
    return [self = this->shared_from_this(), next](const absl::Status& status) {
      status.ok() ? (*self.*next)() : self->Fail(status);
    };
  }
};

}  // namespace tier
}  // namespace catamaran::broker
