#include "broker/front/call_quotas.h"

#include <algorithm>

#include "base/error.h"

namespace catamaran::broker {

Duration CallQuotas::ChargeRequest(const Caller& caller, Method method, size_t bytes) const {
  if (!any()) return Duration(0);
  const Duration for_time = quotas_->Charge(caller, QuotaKind::kRequestTime, 0);
  if (InfoOf(method).work() != Work::kWriting) return for_time;
  return std::max(for_time,
                  quotas_->Charge(caller, QuotaKind::kProducedBytes, static_cast<double>(bytes)));
}

Duration CallQuotas::ChargeAnswer(const Caller& caller, Method method, size_t bytes) const {
  if (!any()) return Duration(0);
  if (InfoOf(method).work() == Work::kReading || method == Method::kConsume ||
      method == Method::kReceive) {
    return quotas_->Charge(caller, QuotaKind::kConsumedBytes, static_cast<double>(bytes));
  }
  // TopicApi has counted the partitions.
  const bool mutates = method == Method::kCreateTopic || method == Method::kCreatePartitions ||
                       method == Method::kDeleteTopic;
  return mutates ? quotas_->Charge(caller, QuotaKind::kMutations, 0) : Duration(0);
}

void CallQuotas::ChargeTime(const Caller& caller, MonotonicTime since) const {
  if (!any()) return;
  const std::chrono::duration<double> seconds = clock_->Now() - since;
  quotas_->Charge(caller, QuotaKind::kRequestTime, seconds.count());
}

absl::Status CallQuotas::CheckDebt(const Caller& caller, Method method) const {
  if (ChargeRequest(caller, method, 0) < kThrottleMax &&
      ChargeAnswer(caller, method, 0) < kThrottleMax) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kQuotaExceeded,
                   "The client is far above its quota. The request was rejected. Retry after a "
                   "pause and send less, or ask an administrator for a higher quota.");
}

}  // namespace catamaran::broker
