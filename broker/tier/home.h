// What all parts of broker/tier share. They run on one executor, and none blocks it.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "base/executor.h"
#include "base/random.h"
#include "broker/metrics/metrics.h"
#include "broker/replica/core/commands.h"
#include "broker/tier/options.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

class ObjectStore;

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
};

namespace tier {

// Runs once on the executor, unless the tier stops first.
template <class Value>
using Result = absl::AnyInvocable<void(absl::StatusOr<Value>)>;
using Done = absl::AnyInvocable<void(absl::Status)>;

struct Home : TierSeams {
  MonotonicTime Now() const { return clock->Now(); }
  uint64_t NewName() { return 1 + random.Below(UINT64_MAX); }

  // A callback for any thread, which continues on the executor.
  template <class Next>
  auto Then(Next next) const {
    return [on = executor, runs = running, next = std::move(next)](auto... values) mutable {
      on->Post([runs, then = std::move(next), all = std::tuple(std::move(values)...)]() mutable {
        if (*runs) std::apply(then, std::move(all));
      });
    };
  }
  // Runs `work` on the pool, and continues with its result.
  template <class Work, class Next>
  void Compute(Work work, Next next) const {
    const auto result = std::make_shared<std::optional<decltype(work())>>();
    pool->Submit(
        IoLane::kCompute, [result, work = std::move(work)]() mutable { result->emplace(work()); },
        executor,
        [result, runs = running, next = std::move(next)]() mutable {
          if (*runs) next(std::move(**result));
        });
  }

  const TierOptions options;
  Random random;
  const std::shared_ptr<bool> running = std::make_shared<bool>(true);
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
