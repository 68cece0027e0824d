#include "tests/sim/queues/jobs.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

namespace catamaran::sim::queues {
namespace {

constexpr char kDeliverAt[] = "catamaran.deliver-at";
constexpr char kExpireAt[] = "catamaran.expire-at";
constexpr std::string_view kFilterStart = "type=";
constexpr int64_t kRetentionDays = 30;
// Wrong clocks are up to a year ahead, and the limit is another 366 days.
constexpr int64_t kTooFarDays = 800;

std::string TimeAsText(int64_t ms, Random& random) {
  if (random.OneIn(2)) return absl::StrCat(ms);
  // A part of a millisecond counts as a whole one.
  const absl::Time time = absl::FromUnixMicros(ms * 1'000 - (random.OneIn(4) ? 999 : 0));
  if (random.OneIn(2)) return absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ", time, absl::UTCTimeZone());
  const auto zone = absl::FixedTimeZone(static_cast<int>(random.Between(-24, 28)) * 1'800);
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E*S%Ez", time, zone);
}

// Returns what is wrong with `text`.
const char* AnyUnreadableTime(int64_t ms, Random& random, std::string* text) {
  if (random.OneIn(3)) {
    *text = absl::StrCat(ms / 1'000);
    return "is before the year 2000";
  }
  if (random.OneIn(2)) {
    *text = absl::FormatTime("%Y-%m-%dT%H:%M:%S", absl::FromUnixMillis(ms), absl::UTCTimeZone());
    return "has no time zone";
  }
  constexpr const char* kGarbage[] = {"", "tomorrow", "+3d", "2027-13-45T00:00:00Z", "\xff\x01"};
  *text = kGarbage[random.Below(std::size(kGarbage))];
  return "isn't a valid time";
}

void AddInvalidTime(const JobPlan& plan, int64_t now, Random& random, Label* label) {
  const char* header = kDeliverAt;
  const char* fault = nullptr;
  std::string text;
  if (random.OneIn(2)) {
    if (random.OneIn(3)) header = kExpireAt;
    fault = AnyUnreadableTime(now, random, &text);
  } else if (plan.retention_ms >= 0 && random.OneIn(2)) {
    text = TimeAsText(now + random.Between(2 * plan.retention_ms, 300 * kDayMs), random);
    fault = "is after the topic's retention";
  } else if (random.OneIn(2)) {
    text = TimeAsText(now + 1'000, random);
    label->headers.emplace_back(kExpireAt, TimeAsText(now + random.Between(0, 1) * 1'000, random));
    fault = "isn't before the record's expiry";
  } else {
    text =
        random.OneIn(2) ? absl::StrCat(now, "000") : TimeAsText(now + kTooFarDays * kDayMs, random);
    fault = "is more than 366 days ahead";
  }
  label->headers.emplace_back(header, std::move(text));
  label->fault = absl::StrCat("Its header ", header, " ", fault);
}

int64_t AnyWaitMs(const JobPlan& plan, Random& random) {
  // Also above 2^32 ms.
  const int64_t days_max = plan.retention_ms >= 0 ? kRetentionDays - 10 : 300;
  if (random.Chance(plan.far_chance)) return random.Between(2 * kFarMs, days_max * kDayMs);
  if (random.OneIn(6)) return -random.Between(0, random.OneIn(3) ? 10 * kDayMs : 3'000);
  return random.Between(1, random.OneIn(3) ? 100 : 8'000);
}

}  // namespace

Rules Rules::From(const std::map<std::string, std::string>& configs) {
  Rules rules;
  for (const auto& [name, value] : configs) {
    int64_t number = 0;
    if (!absl::SimpleAtoi(value, &number)) number = 0;
    if (name == "share.times") rules.obeys_headers = value == "headers";
    if (name == "share.delay.ms") rules.delay_ms = number;
    if (name == "share.expiry.ms") rules.expiry_ms = number;
    if (name != "share.filter") continue;
    for (size_t i = kFilterStart.size(); i < value.size(); i += 2) rules.types += value[i];
  }
  return rules;
}

std::map<std::string, std::string> Rules::Configs() const {
  std::string filter;
  for (const char type : types) (filter += filter.empty() ? kFilterStart : ",") += type;
  return {{"share.times", obeys_headers ? "headers" : "off"},
          {"share.delay.ms", absl::StrCat(delay_ms)},
          {"share.expiry.ms", absl::StrCat(expiry_ms)},
          {"share.filter", filter}};
}

Rules AnyRules(Random& random) {
  Rules rules{.obeys_headers = !random.OneIn(6)};
  const uint64_t one_in = rules.obeys_headers ? 4 : 2;
  if (random.OneIn(one_in)) rules.delay_ms = random.Between(1, 4'000);
  if (random.OneIn(one_in)) rules.expiry_ms = random.Between(200, 8'000);
  if (random.OneIn(one_in)) rules.types = random.OneIn(2) ? "ba" : "a";
  return rules;
}

JobPlan::JobPlan(const Plan& plan, bool is_large) {
  Random random(plan.seed ^ 0x10b5);
  rules = AnyRules(random);
  changes_rules = random.OneIn(4);
  resets_to_positions = random.OneIn(3);
  time_chance = 0.2 + random.Unit() * 0.8;
  expiry_chance = random.Unit() * 0.5;
  invalid_chance = random.Unit() * (is_large ? 0.02 : 0.15);
  // The checks of tiered topics take clocks for right unless the plan of faults says otherwise.
  can_step_clocks = !plan.tier.has_value();
  if (can_step_clocks && !random.OneIn(3)) far_chance = random.Unit() * (is_large ? 0.5 : 0.15);
  if (can_step_clocks && random.OneIn(2)) {
    step_mean = std::chrono::milliseconds(random.Between(1'000, 8'000));
  }
  // No clock gets that far, so retention deletes nothing.
  if (plan.wrong_clock_broker == 0 && random.OneIn(2)) retention_ms = kRetentionDays * kDayMs;
}

Label AnyLabel(const JobPlan& plan, int64_t now, Random& random) {
  Label label{.timestamp = now + (random.OneIn(8) ? random.Between(-3'000, 1'500) : 0)};
  if (!random.OneIn(10)) {
    label.type = "aaaabbc"[random.Below(7)];
    label.headers.emplace_back("type", std::string(1, label.type));
  }
  if (random.Chance(plan.invalid_chance)) {
    AddInvalidTime(plan, now, random, &label);
    return label;
  }
  if (random.Chance(plan.time_chance)) {
    label.deliver_at = now + AnyWaitMs(plan, random);
    label.headers.emplace_back(kDeliverAt, TimeAsText(label.deliver_at, random));
  }
  if (random.Chance(plan.expiry_chance)) {
    const int64_t from = label.deliver_at != 0 ? label.deliver_at : now - 500;
    label.expire_at = from + random.Between(1, random.OneIn(4) ? 100 : 6'000);
    label.headers.emplace_back(kExpireAt, TimeAsText(label.expire_at, random));
  }
  return label;
}

Label LabelFor(int64_t now, int64_t deliver_at) {
  return {.timestamp = now,
          .deliver_at = deliver_at,
          .type = 'a',
          .headers = {{"type", "a"}, {kDeliverAt, absl::StrCat(deliver_at)}}};
}

Terms TermsUnder(const Rules& rules, const Label& label) {
  if (!rules.types.empty() && rules.types.find(label.type) == std::string::npos) {
    return {.is_filtered = true};
  }
  if (rules.obeys_headers && !label.fault.empty()) return {.is_invalid = true};
  Terms terms;
  if (rules.obeys_headers) terms.due = label.deliver_at;
  if (rules.obeys_headers && label.expire_at != 0) terms.expires = label.expire_at;
  if (rules.delay_ms > 0) terms.due = std::max(terms.due, label.timestamp + rules.delay_ms);
  if (rules.expiry_ms > 0) {
    terms.expires = std::min(terms.expires, std::max(terms.due, label.timestamp) + rules.expiry_ms);
  }
  return terms;
}

}  // namespace catamaran::sim::queues
