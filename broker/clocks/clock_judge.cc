#include "broker/clocks/clock_judge.h"

#include <algorithm>
#include <utility>

namespace catamaran::broker {
ClockJudge::ClockJudge(ClockLimits limits, MonotonicTime now, TimestampMs wall,
                       std::optional<TimestampMs> believed)
    : limits_(limits), looked_(now), looked_wall_(wall) {
  const bool is_near = believed.has_value() && wall - *believed <= ToMillis(limits.leap);
  settled_ = now + (is_near ? limits.settle : limits.settle_after_leap);
}

bool ClockJudge::Look(MonotonicTime now, TimestampMs wall) {
  const int64_t step = wall - looked_wall_ - ToMillis(now - looked_);
  looked_ = now;
  looked_wall_ = wall;
  if (std::abs(step) <= ToMillis(limits_.tolerance)) return false;
  settled_ = std::max(
      settled_, now + (step > ToMillis(limits_.leap) ? limits_.settle_after_leap : limits_.settle));
  trusted_ = false;
  // The readings are from before the clock was changed.
  asked_yet_ = is_compared_ = false;
  return true;
}

void ClockJudge::OnRound(std::vector<int64_t> ahead_ms, size_t others, MonotonicTime now) {
  round_ = now;
  const bool contradicted = asked_yet_ && agreeing_ * 2 <= asked_;
  asked_yet_ = true;
  is_compared_ |= others == 0 || !ahead_ms.empty();
  const auto reached = 1 + static_cast<int32_t>(ahead_ms.size());
  // C4 in README.md: a broker's last answer stays valid while it doesn't answer.
  const int32_t known = contradicted ? std::min(asked_, 1 + static_cast<int32_t>(others)) : 0;
  asked_ = std::max(reached, known);
  agreeing_ = 1 + static_cast<int32_t>(
                      std::count_if(ahead_ms.begin(), ahead_ms.end(), [this](int64_t ahead) {
                        return std::abs(ahead) <= ToMillis(limits_.tolerance);
                      }));
  if (reached < asked_ && agreeing_ * 2 <= asked_) return;
  ahead_ms_ = 0;
  if (ahead_ms.empty()) return;
  const auto middle = ahead_ms.begin() + static_cast<ptrdiff_t>(ahead_ms.size() / 2);
  std::nth_element(ahead_ms.begin(), middle, ahead_ms.end());
  ahead_ms_ = *middle;
}

ClockVerdict ClockJudge::VerdictAt(MonotonicTime now) const {
  ClockVerdict verdict{
      .asked = asked_, .agreeing = agreeing_, .ahead_ms = ahead_ms_, .is_compared = is_compared_};
  if (trusted_) {
    verdict.state = ClockState::kConfirmedByOperator;
    return verdict;
  }
  const bool is_known = asked_yet_ && now - round_ <= limits_.round_kept;
  const bool agrees = agreeing_ * 2 > asked_;
  if (is_known && !agrees) {
    verdict.state = ClockState::kContradicted;
  } else if (now < settled_ || !is_known) {
    verdict.state = ClockState::kSettling;
    verdict.settles_in = std::max(settled_ - now, limits_.round_interval);
  } else {
    verdict.state = ClockState::kConfirmed;
  }
  return verdict;
}

}  // namespace catamaran::broker
