#include "broker/tier/lead/committer.h"

namespace catamaran::broker::tier {

void Committer::Advance(const LedLog& log) {
  const auto state = log.state ? std::optional(*log.state) : std::nullopt;
  const int64_t revision = state ? state->revision : 0;
  if (attempt_ != nullptr && attempt_->command.revision != revision) {
    // It can also be a late command of this broker's last process.
    std::optional<metadata::TierState> sent = std::exchange(attempt_, nullptr)->command.state;
    if (sent.has_value()) sent->revision = revision;
    if (sent == state) End(true);
  }
  while (attempt_ == nullptr && !queue_.empty()) {
    std::optional<metadata::TierState> next = state;
    const bool fits = queue_.front().first(next);
    if (!fits || next == state) {
      End(fits);
    } else {
      attempt_ = std::make_shared<Attempt>(
          Attempt{{log.partition, log.epoch, revision, next}, context_->Now()});
    }
  }
  if (attempt_ == nullptr || context_->Now() < attempt_->again) return;
  attempt_->again = kNever;
  context_->metadata->Submit(
      attempt_->command, {},
      context_->life.Once(
          [context = context_, attempt = attempt_](const absl::StatusOr<metadata::Answer>& answer) {
            attempt->error = answer.status();
            if (!answer.ok()) attempt->again = context->Now() + context->options.pause_max / 30;
          }));
}

void Committer::End(bool is_committed) {
  Ended ended = std::move(queue_.front().second);
  queue_.pop_front();
  ended(is_committed);
}

absl::Status Committer::error() const {
  const bool has_lasted =
      attempt_ != nullptr && context_->Now() > attempt_->since + context_->options.pause_max;
  return has_lasted ? attempt_->error : absl::OkStatus();
}

}  // namespace catamaran::broker::tier
