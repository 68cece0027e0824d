// Limits failed logins by address, so that wrong passwords can't use up the processor.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/mutex.h"

namespace catamaran::broker {

// What counts as one address. One machine can have all addresses of an IPv6 network.
std::string NetworkOf(std::string_view address);

// Thread-safe. L6 in README.md has the rules. Addresses are as Caller::address.
class LoginLimiter {
 public:
  struct Rate {
    int at_once;
    Duration interval;
  };
  static constexpr Rate kOfAddress = {50, std::chrono::milliseconds(500)};
  static constexpr Rate kOfAll = {500, std::chrono::milliseconds(20)};
  // While this many are remembered, every other address counts as one that has failed.
  static constexpr size_t kAddressesMax = 10'000;
  static constexpr Duration kRemembered = std::chrono::minutes(1);

  explicit LoginLimiter(const Clock* clock) : clock_(clock) {}

  // With a `name`, each name at an address counts as an address of its own.
  bool Admits(std::string_view address, std::string_view name = "");
  void CountFailure(std::string_view address, std::string_view name = "");

 private:
  void MaybeForget(MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Clock* const clock_;
  Mutex mu_;
  // A failure is a debt of one interval. These are the times at which all debts are paid.
  std::map<std::string, MonotonicTime> paid_at_ ABSL_GUARDED_BY(mu_);
  MonotonicTime all_paid_at_ ABSL_GUARDED_BY(mu_);
  MonotonicTime forgot_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
