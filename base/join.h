// Waits for several answers that come on any threads.
#pragma once

#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"

namespace catamaran {

// Collects a value. Calls `done` with it after `parts` calls of Add, or at once if that is 0.
template <class Value>
class Join {
 public:
  using Done = absl::AnyInvocable<void(Value)>;

  static std::shared_ptr<Join> Of(size_t parts, Value initial, Done done) {
    const auto join = std::make_shared<Join>(parts + 1, std::move(initial), std::move(done));
    join->Add([](Value&) {});
    return join;
  }
  Join(size_t parts, Value initial, Done done)
      : waiting_(parts), value_(std::move(initial)), done_(std::move(done)) {}

  template <class Change>
  void Add(const Change& change) {
    Value whole;
    {
      MutexLock lock(&mu_);
      change(value_);
      if (--waiting_ > 0) return;
      whole = std::move(value_);
    }
    done_(std::move(whole));
  }

 private:
  Mutex mu_;
  size_t waiting_ ABSL_GUARDED_BY(mu_);
  Value value_ ABSL_GUARDED_BY(mu_);
  Done done_;
};

}  // namespace catamaran
