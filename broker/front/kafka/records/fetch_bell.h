// Collects the partitions of a fetch session whose watches have fired, and wakes its fetch.
#pragma once

#include <compare>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"

namespace catamaran::broker::kafka {

// A partition as a fetch names it.
struct FetchKey {
  std::string topic;  // up to version 12
  Uuid topic_id;      // from version 13 on
  int32_t partition = 0;
  auto operator<=>(const FetchKey&) const = default;
};

// Thread-safe. A watch fires once for each read, and every fetch takes all keys, which bounds them.
class FetchBell {
 public:
  class Sleeper {
   public:
    virtual ~Sleeper() = default;
    virtual void Wake() = 0;  // on the thread that rings
  };

  void Ring(std::optional<FetchKey> changed = std::nullopt) {
    std::shared_ptr<Sleeper> sleeper;
    {
      MutexLock lock(&mu_);
      if (changed.has_value()) changed_.push_back(*std::move(changed));
      // Under the lock: the sleeper's owner can let go of it as soon as its own ring has returned.
      sleeper = std::exchange(sleeper_, {}).lock();
      has_rung_ = sleeper == nullptr;
    }
    if (sleeper != nullptr) sleeper->Wake();
  }

  // True: the next ring wakes `sleeper`. False: it has rung since the last call, so look again.
  bool Sleep(std::weak_ptr<Sleeper> sleeper) {
    MutexLock lock(&mu_);
    if (std::exchange(has_rung_, false)) return false;
    sleeper_ = std::move(sleeper);
    return true;
  }

  // Appends the keys since the last call.
  void TakeChanged(std::vector<FetchKey>* keys) {
    MutexLock lock(&mu_);
    for (FetchKey& key : changed_) keys->push_back(std::move(key));
    changed_.clear();
  }

 private:
  Mutex mu_;
  std::vector<FetchKey> changed_ ABSL_GUARDED_BY(mu_);
  std::weak_ptr<Sleeper> sleeper_ ABSL_GUARDED_BY(mu_);
  bool has_rung_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace catamaran::broker::kafka
