// The unsettled deliveries of a stream, and when their locks are renewed. A core without I/O.
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "broker/queue/service/receipt.h"
#include "broker/queue/service/settlements.h"

namespace catamaran::broker {

// After a stream has broken, its worker has this long to resume its deliveries.
inline constexpr Duration kResumeTime = std::chrono::seconds(5);

class HeldDeliveries {
 public:
  // Adds a delivery that was just locked for `lock`. The lock is renewed until `timeout_at`.
  void Add(MonotonicTime now, const Receipt& receipt, Duration lock, MonotonicTime timeout_at) {
    held_.emplace(receipt, Held{timeout_at});
    lock_ = lock;
    renew_at_ = std::min(renew_at_, now + interval());
  }
  // Like Add, for a delivery of an earlier stream. It uses no credit, and is renewed at once.
  void Resume(MonotonicTime now, const Receipt& receipt, Duration lock, MonotonicTime timeout_at) {
    resumed_ += held_.emplace(receipt, Held{timeout_at, /*is_resumed=*/true}).second;
    lock_ = lock;
    renew_at_ = now;
  }
  // The stream asks for no records until this delivery is settled, or until `until`.
  void KeepAlone(const Receipt& receipt, MonotonicTime until) {
    alone_ = receipt;
    alone_until_ = until;
  }
  MonotonicTime alone_until() const {
    return alone_.has_value() && held_.contains(*alone_) ? alone_until_ : MonotonicTime();
  }
  void Remove(const Receipt& receipt) {
    if (const auto gone = held_.extract(receipt)) resumed_ -= gone.mapped().is_resumed;
    if (held_.empty()) renew_at_ = kNever;
  }
  // Ends the renewals of a delivery. Returns false if it was settled, or known to be lost.
  bool OnLost(const Receipt& receipt) {
    const auto it = held_.find(receipt);
    return it != held_.end() && !std::exchange(it->second.is_lost, true);
  }
  // Renewals that have failed, such as while a leader changes, are repeated after a growing pause.
  void OnRenewed(MonotonicTime now, bool has_failures) {
    if (has_failures) renew_at_ = std::min(renew_at_, now + retry_pause_);
    retry_pause_ = has_failures ? std::min(2 * retry_pause_, kIntervalMax) : kRetryPauseMin;
  }

  int32_t size() const { return static_cast<int32_t>(held_.size()); }
  int32_t used_credit() const { return size() - resumed_; }
  MonotonicTime renew_at() const { return renew_at_; }

  // Each renewal names its duration, since the queue's lock duration might have become shorter than
  // the time to the next renewal. With `probes`, a delivery that has timed out gets one of no
  // duration, whose outcome shows when its lock ends. `at_least` replaces a shorter lock duration.
  Settlements TakeRenewals(MonotonicTime now, bool probes, Duration at_least = Duration(0)) {
    Settlements renewals;
    for (const auto& [receipt, held] : held_) {
      if (held.is_lost || (held.timeout_at <= now && !probes)) continue;
      renewals.push_back(receipt.ToRange(Verdict::kRenew));
      renewals.back()->duration =
          std::clamp<Duration>(held.timeout_at - now, Duration(0), std::max(lock_, at_least));
    }
    renew_at_ = renewals.empty() ? kNever : now + interval();
    return renewals;
  }

  Settlements TakeAll(Verdict verdict) {
    Settlements all;
    for (const auto& [receipt, held] : held_) {
      all.push_back(receipt.ToRange(verdict));
      if (verdict == Verdict::kRelease) all.back()->reason = kWorkerLeft;
      if (verdict == Verdict::kLinger) all.back()->duration = kResumeTime;
    }
    *this = {};
    return all;
  }

 private:
  struct Held {
    MonotonicTime timeout_at;
    bool is_resumed = false;
    bool is_lost = false;
  };
  static constexpr char kWorkerLeft[] = "Its worker's stream broke during the last attempt.";
  static constexpr int kRenewalsPerLock = 3;  // so that one renewal can fail
  static constexpr Duration kRetryPauseMin = std::chrono::milliseconds(250);
  static constexpr Duration kIntervalMax = std::chrono::seconds(10);  // so that a loss shows

  // The earlier stream's broker can notice the break late, and then cuts the locks to kResumeTime.
  Duration interval() const {
    const Duration lock = resumed_ > 0 ? std::min(lock_, kResumeTime) : lock_;
    return std::min(lock / kRenewalsPerLock, kIntervalMax);
  }

  std::map<Receipt, Held> held_;
  int32_t resumed_ = 0;
  std::optional<Receipt> alone_;
  MonotonicTime alone_until_;
  Duration lock_{0};
  Duration retry_pause_ = kRetryPauseMin;
  MonotonicTime renew_at_ = kNever;
};

}  // namespace catamaran::broker
