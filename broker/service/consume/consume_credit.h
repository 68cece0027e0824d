// How much a Consume stream can send that its client hasn't acknowledged.
#pragma once

#include <cstdint>
#include <deque>

#include "absl/status/status.h"
#include "base/clock.h"

namespace catamaran::broker {

// Records and their bytes.
struct ConsumeAmount {
  int64_t records = 0;
  int64_t bytes = 0;
};

inline constexpr ConsumeAmount kConsumeCreditDefault = {1'000, 4 << 20};
inline constexpr ConsumeAmount kConsumeCreditGrownMax = {1'000'000, 32 << 20};
inline constexpr ConsumeAmount kConsumeCreditMax = {1'000'000, 64 << 20};
// A credit that follows its client is what was acknowledged in this time. So it doubles with each
// round trip while it's the limit, and a revoked partition waits about this long for the client.
inline constexpr Duration kConsumeCreditTime = std::chrono::seconds(1);

// A value. Each of its two limits is the client's, or follows the client's pace.
class ConsumeCredit {
 public:
  // A limit of 0 is the default, which with `follows` is only the lower end. Errors: as Add.
  absl::Status Open(ConsumeAmount limits, bool follows);
  // A limit that is raised no longer follows. kInvalidArgument above kConsumeCreditMax.
  absl::Status Add(ConsumeAmount more);

  void OnSent(ConsumeAmount sent);
  void OnAcknowledged(ConsumeAmount acknowledged, MonotonicTime now);
  // Forgets old acknowledgments. Call it before asking for the limits.
  void AdvanceTo(MonotonicTime now);

  ConsumeAmount whole() const;
  const ConsumeAmount& unacknowledged() const { return unacknowledged_; }
  // Negative after a record that was larger than the credit, and after the credit has shrunk.
  ConsumeAmount left() const;
  // Whether unacknowledged records use more than three quarters of a limit.
  bool is_low() const;

 private:
  // What was acknowledged in a tenth of kConsumeCreditTime.
  struct Step {
    MonotonicTime begin;
    ConsumeAmount amount;
  };

  ConsumeAmount granted_;
  bool records_follow_ = false;
  bool bytes_follow_ = false;
  ConsumeAmount unacknowledged_;
  std::deque<Step> steps_;
  ConsumeAmount recent_;  // Invariant: the sum of steps_
};

}  // namespace catamaran::broker
