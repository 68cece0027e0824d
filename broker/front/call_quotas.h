// Which quotas a method of catamaran.v1 uses, whatever carries the call.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "base/clock.h"
#include "broker/methods/methods.h"
#include "broker/security/quotas.h"

namespace catamaran::broker {

// Thread-safe. A value.
class CallQuotas {
 public:
  // Both must outlive it. Null: there are no quotas.
  CallQuotas(Quotas* quotas, const Clock* clock) : quotas_(quotas), clock_(clock) {}

  bool any() const { return quotas_ != nullptr && quotas_->any(); }
  // Both return how long the caller must pause. With 0 bytes, they only ask.
  Duration ChargeRequest(const Caller& caller, Method method, size_t bytes) const;
  Duration ChargeAnswer(const Caller& caller, Method method, size_t bytes) const;
  // For this thread's work on a request.
  void ChargeTime(const Caller& caller, MonotonicTime since) const;
  // kQuotaExceeded. A pause has a limit, so pauses alone wouldn't slow a client that makes many
  // calls at a time.
  absl::Status CheckDebt(const Caller& caller, Method method) const;

 private:
  Quotas* quotas_;
  const Clock* clock_;
};

}  // namespace catamaran::broker
