#include "client/cli/table/lease.h"

#include <algorithm>

#include "base/check.h"

namespace catamaran::cli {

Lease::Lease(Duration ttl, MonotonicTime first_sent) : ttl_(ttl) { CountFrom(first_sent); }

void Lease::CountFrom(MonotonicTime first_sent) {
  counts_from_ = first_sent;
  terminate_at_ = first_sent + ttl_ * 8 / 10;
  send_at_ = first_sent + ttl_ / 3;
  renewal_sent_ = kNever;
}

Lease::Step Lease::TakeStep(MonotonicTime now) {
  if (state_ != State::kKilled && now >= kill_at()) {
    state_ = State::kKilled;
    return Step::kKill;
  }
  if (is_lost()) return Step::kWait;
  if (now >= terminate_at_) {
    state_ = State::kTerminated;
    return Step::kTerminate;
  }
  if (now < send_at_) return Step::kWait;
  send_at_ = kNever;
  if (renewal_sent_ != kNever) return Step::kRepeat;
  renewal_sent_ = now;
  return Step::kRenew;
}

MonotonicTime Lease::wake_at() const {
  if (state_ == State::kKilled) return kNever;
  return is_lost() ? kill_at() : std::min(send_at_, terminate_at_);
}

void Lease::OnRenewed(MonotonicTime now) {
  CATAMARAN_CHECK(renewal_sent_ != kNever, "an answer without a renewal");
  // From kill_at() on, the guard might have killed the command.
  if (!is_lost() && now < kill_at()) CountFrom(renewal_sent_);
}

void Lease::OnFailed(MonotonicTime now) { send_at_ = now + kRepeatAfter; }

void Lease::OnRefused(MonotonicTime now) { terminate_at_ = std::min(terminate_at_, now); }

}  // namespace catamaran::cli
