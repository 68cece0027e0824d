// Watches this broker's wall clock: compares it with those of the other brokers, stores the last
// believed time on disk, and tells all code that deletes by age whether it's allowed to.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/executor.h"
#include "base/file_system.h"
#include "base/mutex.h"
#include "broker/clocks/clock_judge.h"

namespace catamaran::broker {

// In the data directory: the last believed time, for the next start (docs/formats.md).
inline constexpr char kBelievedTimeFile[] = ".clock";
inline constexpr Duration kBelievedTimeInterval = std::chrono::hours(1);
// The time limit for another broker's answer.
inline constexpr Duration kClockAnswerWait = std::chrono::seconds(5);

struct ClockWatchOptions {
  Executor* executor = nullptr;  // all must outlive the watch and what it has submitted
  Clock* clock = nullptr;
  IoPool* pool = nullptr;
  FileSystem* fs = nullptr;
  ClockLimits limits;
  bool first_start = false;  // the directory was empty, so it can't have a believed time
  // The other brokers of the cluster. Thread-safe.
  std::function<std::vector<BrokerId>()> others;
  // Asks a broker for its time. Calls `Answer` once, on any thread.
  using Answer = absl::AnyInvocable<void(absl::StatusOr<TimestampMs>)>;
  std::function<void(BrokerId, MonotonicTime deadline, Answer)> ask;
  // Reports what an operator should know, and whether the clock is in doubt. Thread-safe; can be
  // empty.
  std::function<void(const std::string&, bool in_doubt)> tell;
};

struct ClockReport {
  ClockVerdict verdict;
  TimestampMs time{0};
};

// Owned by shared_ptr: submitted tasks have a reference. Thread-safe.
class ClockWatch : public std::enable_shared_from_this<ClockWatch> {
 public:
  explicit ClockWatch(ClockWatchOptions options) : options_(std::move(options)) {}

  void Start();
  void Stop() { stopped_.store(true, std::memory_order_relaxed); }

  // Returns whether data can be deleted because of its age at `wall`, a time that was just read.
  // False also if the clock was set since the last verdict. Fast.
  bool MayAge(MonotonicTime now, TimestampMs wall) const;
  // Like MayAge, for ClockVerdict::is_trusted().
  bool IsTrusted(MonotonicTime now, TimestampMs wall) const;
  ClockReport Report() const;
  // An operator confirms that the clock is right.
  void Confirm();

 private:
  struct Round;
  bool WasSet(MonotonicTime now, TimestampMs wall) const;  // since the last verdict
  void Begin(std::optional<TimestampMs> believed);
  void Ask();
  void OnRound(std::vector<int64_t> ahead_ms, size_t others);
  void Publish();

  const ClockWatchOptions options_;
  std::atomic<bool> stopped_{false};
  // From the last verdict: the monotonic time until which deletion by age is allowed, and by how
  // much the wall clock was ahead of the monotonic clock.
  std::atomic<int64_t> may_age_until_ns_{0};
  std::atomic<int64_t> wall_ahead_ms_{0};
  std::atomic<bool> is_trusted_{false};  // from the same verdict
  mutable Mutex mu_;
  std::optional<ClockJudge> judge_ ABSL_GUARDED_BY(mu_);  // set once the believed time was read
  ClockState told_ ABSL_GUARDED_BY(mu_) = ClockState::kSettling;
  bool has_published_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<MonotonicTime> kept_ ABSL_GUARDED_BY(mu_);  // when a time was last written
};

// The content of kBelievedTimeFile. nullopt: it isn't valid.
std::string EncodeBelievedTime(TimestampMs time);
std::optional<TimestampMs> DecodeBelievedTime(std::string_view file);

}  // namespace catamaran::broker
