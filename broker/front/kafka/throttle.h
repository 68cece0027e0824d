// Quotas as Kafka applies them (KIP-219): a request is served and charged, its answer says how long
// the client must pause, and its connection isn't read for that long.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/security/quotas.h"

namespace catamaran::broker::kafka {

// The quotas that one request depends on. Thread-safe.
class Throttle {
 public:
  // `kind`: what the request uses besides time.
  Throttle(Quotas* quotas, Caller caller, std::optional<QuotaKind> kind)
      : quotas_(quotas), caller_(std::move(caller)), kind_(kind) {}

  // Each returns the pause.
  Duration Debt() const {
    return std::max(ChargeTime(Duration(0)),
                    kind_.has_value() ? quotas_->Charge(caller_, *kind_, 0) : Duration(0));
  }
  Duration ChargeTime(Duration time) const {
    return quotas_->Charge(caller_, QuotaKind::kRequestTime,
                           std::chrono::duration<double>(time).count());
  }
  Duration ChargeProduced(size_t bytes) const {
    return quotas_->Charge(caller_, QuotaKind::kProducedBytes, static_cast<double>(bytes));
  }

 private:
  Quotas* const quotas_;
  const Caller caller_;
  const std::optional<QuotaKind> kind_;
};

}  // namespace catamaran::broker::kafka
