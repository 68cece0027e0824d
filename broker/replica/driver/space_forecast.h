// Predicts when the disk will be full, if it continues to fill as in the last hour.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/clock.h"
#include "base/mutex.h"

namespace catamaran::broker {

// Thread-safe.
class SpaceForecast {
 public:
  // `free_bytes`: what can still be filled. Keeps one sample per `kInterval`.
  void Add(MonotonicTime now, int64_t free_bytes) {
    MutexLock lock(&mu_);
    if (!samples_.empty() && now - samples_.back().at < kInterval) return;
    samples_.push_back({now, free_bytes});
    while (now - samples_.front().at > kWindow) samples_.pop_front();
  }
  // nullopt: the disk isn't filling, won't be full within a year, or has been measured for less
  // than 10 minutes. A shorter time is enough if the disk is full within ten times that.
  std::optional<Duration> FullIn() const {
    MutexLock lock(&mu_);
    if (samples_.empty()) return std::nullopt;
    const Sample& first = samples_.front();
    const Sample& last = samples_.back();
    if (last.free_bytes <= 0) return Duration(0);
    const int64_t filled = first.free_bytes - last.free_bytes;
    if (filled <= 0) return std::nullopt;
    if (last.at - first.at < kWindowMin && last.free_bytes / 10 >= filled) return std::nullopt;
    const double left = static_cast<double>(last.free_bytes) / static_cast<double>(filled) *
                        static_cast<double>((last.at - first.at).count());
    if (left > static_cast<double>(Duration(kFarAway).count())) return std::nullopt;
    return Duration(static_cast<int64_t>(left));
  }

 private:
  static constexpr Duration kInterval = std::chrono::seconds(30);
  static constexpr Duration kWindow = std::chrono::hours(1);
  static constexpr Duration kWindowMin = std::chrono::minutes(10);
  static constexpr std::chrono::hours kFarAway{24 * 365};
  struct Sample {
    MonotonicTime at;
    int64_t free_bytes = 0;
  };
  mutable Mutex mu_;
  std::deque<Sample> samples_ ABSL_GUARDED_BY(mu_);  // at most kWindow / kInterval + 1
};

}  // namespace catamaran::broker
