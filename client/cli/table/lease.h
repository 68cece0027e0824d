// When the holder of a lock renews its lease, and when it stops its command. Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace catamaran::cli {

// A key expires no sooner than its lifetime after its last put was first sent (K5 in
// docs/invariants.md). So all times count from that moment, and never from an answer or a
// repetition. One renewal is under way at a time. One thread.
class Lease {
 public:
  static constexpr Duration kRepeatAfter = std::chrono::milliseconds(100);

  enum class Step : uint8_t {
    kWait,       // until wake_at(), or until a renewal is answered
    kRenew,      // send a put with a new request id
    kRepeat,     // send the last put again, with its request id
    kTerminate,  // the lock is lost: send SIGTERM
    kKill,       // send SIGKILL
  };

  // `first_sent` is of the put that has granted the lease.
  Lease(Duration ttl, MonotonicTime first_sent);

  // Whether enough of it is left to start a command. A grant can arrive after its lease has ended.
  bool IsFresh(MonotonicTime now) const { return now < counts_from_ + ttl_ / 2; }
  // Call it until it returns kWait. Returns kTerminate and kKill once at most.
  Step TakeStep(MonotonicTime now);
  MonotonicTime wake_at() const;

  // The answer to a kRenew or kRepeat: it's stored, it can be repeated, or the key isn't ours.
  void OnRenewed(MonotonicTime now);
  void OnFailed(MonotonicTime now);
  void OnRefused(MonotonicTime now);

  // Permanently true once the command has been told to stop.
  bool is_lost() const { return state_ != State::kHeld; }
  // The last tenth of the lifetime is for the signal's delivery, and for clocks of unequal speed.
  MonotonicTime kill_at() const { return terminate_at_ + ttl_ / 10; }
  // Unless somebody deletes or replaces the key, it exists until then.
  MonotonicTime ends_at() const { return counts_from_ + ttl_; }

 private:
  enum class State : uint8_t { kHeld, kTerminated, kKilled };

  void CountFrom(MonotonicTime first_sent);

  Duration ttl_;
  State state_ = State::kHeld;
  MonotonicTime counts_from_;
  MonotonicTime terminate_at_;           // Invariant: kill_at() < ends_at()
  MonotonicTime send_at_;                // kNever while a call is under way
  MonotonicTime renewal_sent_ = kNever;  // first; kNever if no renewal is open
};

}  // namespace catamaran::cli
