#include "broker/clocks/clock_watch.h"

#include <cstdlib>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/crc32c.h"
#include "base/duration_text.h"

namespace catamaran::broker {
namespace {

constexpr uint64_t kFileBytesMax = 64;

std::string Ahead(int64_t ahead_ms) {
  return InWords(std::chrono::milliseconds(ahead_ms)) + (ahead_ms > 0 ? " ahead of" : " behind");
}

std::optional<std::string> NewsOf(const ClockVerdict& verdict, ClockState before) {
  switch (verdict.state) {
    case ClockState::kContradicted:
      return absl::StrCat(
          "This broker's clock is ", Ahead(verdict.ahead_ms),
          " the other brokers' clocks. This broker deletes no records by age until its clock is "
          "corrected, or until you confirm it with 'catamaran broker confirm-clock'.");
    case ClockState::kConfirmedByOperator:
      return "An operator confirmed this broker's clock. The broker now deletes records by age.";
    case ClockState::kConfirmed:
      return "The other brokers' clocks confirm this broker's clock. The broker now deletes "
             "records by age.";
    case ClockState::kSettling:
      if (before == ClockState::kContradicted) {
        return "The other brokers' clocks no longer contradict this broker's.";
      }
      return std::nullopt;
  }
  return std::nullopt;
}

std::string WhileSettling(const ClockVerdict& verdict) {
  return absl::StrCat(
      "For the next ", InWords(verdict.settles_in),
      ", this broker deletes no records by age (retention.ms), since the clock of a machine that "
      "has just started might be wrong. 'catamaran broker confirm-clock' ends the wait.");
}

}  // namespace

std::string EncodeBelievedTime(TimestampMs time) {
  const std::string text = absl::StrCat(time.value());
  return absl::StrCat(text, " ", absl::Hex(Crc32c(text), absl::kZeroPad8), "\n");
}

std::optional<TimestampMs> DecodeBelievedTime(std::string_view file) {
  int64_t time = 0;
  const absl::string_view text(file.data(), file.size());
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits(' ', 1));
  if (!absl::SimpleAtoi(parts.first, &time)) return std::nullopt;
  if (EncodeBelievedTime(TimestampMs(time)) != file) return std::nullopt;
  return TimestampMs(time);
}

// ---- any thread ----

bool ClockWatch::WasSet(MonotonicTime now, TimestampMs wall) const {
  const int64_t ahead = wall.value() - ToMillis(now.since_start);
  const int64_t step = ahead - wall_ahead_ms_.load(std::memory_order_acquire);
  return std::abs(step) > ToMillis(options_.limits.tolerance);
}

bool ClockWatch::IsTrusted(MonotonicTime now, TimestampMs wall) const {
  return !WasSet(now, wall) && is_trusted_.load(std::memory_order_relaxed);
}

bool ClockWatch::MayAge(MonotonicTime now, TimestampMs wall) const {
  return !WasSet(now, wall) &&
         now.since_start.count() < may_age_until_ns_.load(std::memory_order_relaxed);
}

ClockReport ClockWatch::Report() const {
  ClockReport report;
  report.time = options_.clock->WallNow();
  MutexLock lock(&mu_);
  if (judge_.has_value()) report.verdict = judge_->VerdictAt(options_.clock->Now());
  return report;
}

void ClockWatch::Confirm() {
  {
    MutexLock lock(&mu_);
    if (!judge_.has_value())
      judge_.emplace(options_.limits, options_.clock->Now(), options_.clock->WallNow(),
                     std::nullopt);
    // The clock might have just been set.
    judge_->Look(options_.clock->Now(), options_.clock->WallNow());
    judge_->OnOperatorsWord();
  }
  Publish();
}

// ---- on the executor ----

void ClockWatch::Start() {
  if (options_.first_start) return Begin(options_.clock->WallNow());
  auto believed = std::make_shared<std::optional<TimestampMs>>();
  options_.pool->Submit(
      IoLane::kRead,
      [fs = options_.fs, believed] {
        const auto file = ReadWholeFile(*fs, kBelievedTimeFile, kFileBytesMax);
        if (file.ok()) *believed = DecodeBelievedTime(*file);
      },
      options_.executor, [self = shared_from_this(), believed] { self->Begin(*believed); });
}

void ClockWatch::Begin(std::optional<TimestampMs> believed) {
  {
    MutexLock lock(&mu_);
    if (!judge_.has_value()) {
      judge_.emplace(options_.limits, options_.clock->Now(), options_.clock->WallNow(), believed);
    }
  }
  options_.executor->Post([self = shared_from_this()] { self->Ask(); });
}

struct ClockWatch::Round {
  Mutex mu;
  size_t waiting ABSL_GUARDED_BY(mu) = 0;
  std::vector<int64_t> ahead_ms ABSL_GUARDED_BY(mu);
};

void ClockWatch::Ask() {
  if (stopped_.load(std::memory_order_relaxed)) return;
  Publish();
  const std::vector<BrokerId> others =
      options_.others ? options_.others() : std::vector<BrokerId>();
  auto round = std::make_shared<Round>();
  const MonotonicTime asked = options_.clock->Now();
  const auto answered = [self = shared_from_this(), round,
                         count = others.size()](std::optional<int64_t> ahead) {
    MutexLock lock(&round->mu);
    if (ahead.has_value()) round->ahead_ms.push_back(*ahead);
    if (--round->waiting > 0) return;
    self->options_.executor->Post([self, count, ahead_ms = std::move(round->ahead_ms)]() mutable {
      self->OnRound(std::move(ahead_ms), count);
    });
  };
  {
    MutexLock lock(&round->mu);
    round->waiting = others.size() + 1;  // the last answer ends the round, or this function does
  }
  for (BrokerId broker : others) {
    options_.ask(broker, asked + kClockAnswerWait,
                 [answered, asked, clock = options_.clock](absl::StatusOr<TimestampMs> time) {
                   if (!time.ok()) return answered(std::nullopt);
                   // Assume that the other clock was read in the middle of the round trip.
                   const int64_t half = ToMillis(clock->Now() - asked) / 2;
                   answered(clock->WallNow().value() - half - time->value());
                 });
  }
  answered(std::nullopt);
}

void ClockWatch::OnRound(std::vector<int64_t> ahead_ms, size_t others) {
  if (stopped_.load(std::memory_order_relaxed)) return;
  const MonotonicTime now = options_.clock->Now();
  Duration pause = options_.limits.round_interval;
  {
    MutexLock lock(&mu_);
    judge_->OnRound(std::move(ahead_ms), others, now);
    const ClockVerdict verdict = judge_->VerdictAt(now);
    if (!verdict.is_compared && verdict.state == ClockState::kSettling)
      pause = std::min(pause, options_.limits.first_round_interval);
  }
  Publish();
  options_.executor->PostAt(now + pause, [self = shared_from_this()] { self->Ask(); });
}

void ClockWatch::Publish() {
  const MonotonicTime now = options_.clock->Now();
  const TimestampMs wall = options_.clock->WallNow();
  std::string news;
  bool keep = false;
  bool in_doubt = false;
  {
    MutexLock lock(&mu_);
    if (judge_->Look(now, wall)) {
      news =
          "The clock of this machine was changed. The broker deletes no records by age until the "
          "clock is confirmed again.";
    }
    const ClockVerdict verdict = judge_->VerdictAt(now);
    const MonotonicTime until = now + options_.limits.round_kept;
    may_age_until_ns_.store(verdict.may_age() ? until.since_start.count() : 0,
                            std::memory_order_relaxed);
    is_trusted_.store(verdict.is_trusted(), std::memory_order_relaxed);
    // Set last, so that a thread that sees it also sees the result.
    wall_ahead_ms_.store(wall.value() - ToMillis(now.since_start), std::memory_order_release);
    if (verdict.state != told_) news = NewsOf(verdict, told_).value_or(news);
    told_ = verdict.state;
    in_doubt = !verdict.may_age();
    if (!std::exchange(has_published_, true) && news.empty() && in_doubt) {
      news = WhileSettling(verdict);
      in_doubt = false;  // as after every start
    }
    const bool due = !kept_.has_value() || now - *kept_ >= kBelievedTimeInterval;
    keep = verdict.may_age() && due;
    if (keep) kept_ = now;
  }
  if (!news.empty() && options_.tell) options_.tell(news, in_doubt);
  if (!keep) return;
  // Without this file, the next start waits longer.
  options_.pool->Submit(
      IoLane::kBackground,
      [fs = options_.fs, wall] {
        WriteFileAtomically(*fs, kBelievedTimeFile, EncodeBelievedTime(wall)).IgnoreError();
      },
      options_.executor, [self = shared_from_this()] {});
}

}  // namespace catamaran::broker
