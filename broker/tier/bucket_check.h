// Tries all that a broker needs of a bucket, with objects that it deletes again.
#pragma once

#include <string>

#include "broker/tier/store/object_store.h"

namespace catamaran::broker {

// In their order. The numbers are those of catamaran.v1.BucketStep.
enum class BucketStep : uint8_t { kNone, kAsk, kConfigure, kWrite, kRead, kList, kShare, kDelete };

struct BucketVerdict {
  BucketStep failed = BucketStep::kNone;  // the first
  StoreTrouble trouble;
};

// For the steps between the first write and the deletion together, and again for the deletion.
inline constexpr Duration kBucketCheckTime = std::chrono::seconds(5);

// Runs one broker's part of `tier check`. It's a thread-safe value without state, which must not
// outlive the store. Each `done` runs once, on any thread. A probe is an object whose key and
// content follow from its id, which is random and not 0.
class BucketChecker {
 public:
  using Done = absl::AnyInvocable<void(BucketVerdict)>;

  // `store` is null if this broker has none.
  BucketChecker(ObjectStore* store, Clock* clock, ClusterId cluster);

  // Runs all steps with the probe `own`. `shared` is one that another broker has written, or 0.
  void Check(uint64_t own, uint64_t shared, Done done) const;
  void WriteProbe(uint64_t id, Done done) const;
  void DeleteProbe(uint64_t id, Done done) const;
  // Check() ends within it.
  Duration time_max() const { return FirstWriteTime() + 2 * kBucketCheckTime; }

 private:
  class Run;

  std::string KeyOf(uint64_t id) const;
  Duration FirstWriteTime() const;
  void Delete(const std::string& key, MonotonicTime deadline, Done done) const;
  MonotonicTime Deadline() const { return clock_->Now() + kBucketCheckTime; }

  ObjectStore* store_;
  Clock* clock_;
  std::string folder_;
};

}  // namespace catamaran::broker
