#include "broker/service/consume/consume_credit.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {
namespace {

ConsumeAmount Sum(ConsumeAmount a, ConsumeAmount b) {
  return {a.records + b.records, a.bytes + b.bytes};
}
ConsumeAmount Difference(ConsumeAmount a, ConsumeAmount b) {
  return {a.records - b.records, a.bytes - b.bytes};
}

}  // namespace

absl::Status ConsumeCredit::Open(ConsumeAmount limits, bool follows) {
  const absl::Status added =
      Add({limits.records == 0 ? kConsumeCreditDefault.records : limits.records,
           limits.bytes == 0 ? kConsumeCreditDefault.bytes : limits.bytes});
  records_follow_ = follows && limits.records == 0;
  bytes_follow_ = follows && limits.bytes == 0;
  return added;
}

absl::Status ConsumeCredit::Add(ConsumeAmount more) {
  const ConsumeAmount room = Difference(kConsumeCreditMax, granted_);
  if (more.records < 0 || more.bytes < 0 || more.records > room.records ||
      more.bytes > room.bytes) {
    return InvalidField(
        "credit", absl::StrCat("exceeds the limit. The outstanding credit can be at most ",
                               kConsumeCreditMax.records, " records and ", kConsumeCreditMax.bytes,
                               " bytes."));
  }
  granted_ = Sum(granted_, more);
  records_follow_ &= more.records == 0;
  bytes_follow_ &= more.bytes == 0;
  return absl::OkStatus();
}

void ConsumeCredit::OnSent(ConsumeAmount sent) { unacknowledged_ = Sum(unacknowledged_, sent); }

void ConsumeCredit::OnAcknowledged(ConsumeAmount acknowledged, MonotonicTime now) {
  unacknowledged_ = Difference(unacknowledged_, acknowledged);
  AdvanceTo(now);
  if (steps_.empty() || now - steps_.back().begin >= kConsumeCreditTime / 10) {
    steps_.push_back({now, {}});
  }
  steps_.back().amount = Sum(steps_.back().amount, acknowledged);
  recent_ = Sum(recent_, acknowledged);
}

void ConsumeCredit::AdvanceTo(MonotonicTime now) {
  for (; !steps_.empty() && now - steps_.front().begin > kConsumeCreditTime; steps_.pop_front()) {
    recent_ = Difference(recent_, steps_.front().amount);
  }
}

ConsumeAmount ConsumeCredit::whole() const {
  ConsumeAmount whole = granted_;
  if (records_follow_) {
    whole.records = std::clamp(recent_.records, whole.records, kConsumeCreditGrownMax.records);
  }
  if (bytes_follow_) {
    whole.bytes = std::clamp(recent_.bytes, whole.bytes, kConsumeCreditGrownMax.bytes);
  }
  return whole;
}

ConsumeAmount ConsumeCredit::left() const { return Difference(whole(), unacknowledged_); }

bool ConsumeCredit::is_low() const {
  const ConsumeAmount rest = left();
  return 3 * rest.records < unacknowledged_.records || 3 * rest.bytes < unacknowledged_.bytes;
}

}  // namespace catamaran::broker
