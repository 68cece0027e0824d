// The latest version of an immutable value, for many threads that ask for it all the time.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "base/stripes.h"

namespace catamaran {

// Thread-safe. While the value stays, a thread takes only its stripe's lock, and counts its
// references there, too.
//
// Invariant: once any Get() has returned a value, no later one returns an older value.
template <class Value>
class Latest {
 public:
  using Ref = std::shared_ptr<const Value>;

  explicit Latest(Ref first) : value_(std::move(first)) {}

  Ref Get() const {
    Copy& copy = copies_.OfThisThread();
    Ref outdated;  // destroyed without a lock
    MutexLock lock(&copy.mu);
    if (copy.version != version_) {
      MutexLock of_value(&mu_);
      const auto holder = std::make_shared<Ref>(value_);
      outdated = std::exchange(copy.value, Ref(holder, holder->get()));
      copy.version = version_;
    }
    return copy.value;
  }

  void Set(Ref value) {
    {
      MutexLock lock(&mu_);
      value_.swap(value);
      ++version_;
    }
    for (Copy& copy : copies_) {  // an idle thread must not keep an old value alive
      Ref outdated;
      MutexLock lock(&copy.mu);
      outdated.swap(copy.value);
      copy.version = 0;
    }
  }

 private:
  struct Copy {
    Mutex mu;  // taken before mu_
    Ref value ABSL_GUARDED_BY(mu);
    uint64_t version ABSL_GUARDED_BY(mu) = 0;  // 0: there is no value
  };

  mutable Mutex mu_;
  Ref value_ ABSL_GUARDED_BY(mu_);
  std::atomic<uint64_t> version_{1};  // changes under mu_
  mutable Stripes<Copy> copies_;
};

}  // namespace catamaran
