#include "broker/queue/leader/judge.h"

#include <algorithm>

#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr TimestampMs kNoJobTime{0};
// Producers choose timestamps freely. No sum with this one overflows.
constexpr TimestampMs kJudgedTimestampMax{INT64_MAX / 8};

bool PassesFilter(const Record& record, const metadata::JobRules& rules) {
  return rules.filter_header.empty() ||
         std::any_of(record.headers.begin(), record.headers.end(), [&](const RecordHeader& header) {
           return header.key == rules.filter_header && header.value.has_value() &&
                  std::binary_search(rules.filter_values.begin(), rules.filter_values.end(),
                                     *header.value);
         });
}

JobTime TimeInHeader(const Record& record, std::string_view name) {
  const auto header = std::find_if(record.headers.rbegin(), record.headers.rend(),
                                   [name](const RecordHeader& each) { return each.key == name; });
  return header == record.headers.rend() ? JobTime() : ParseJobTime(header->value);
}

JobTerms TermsInHeaders(const Record& record) {
  const JobTime delivery = TimeInHeader(record, kDeliverAtHeader);
  if (delivery.fault != TimeFault::kNone) return {.fault = delivery.fault};
  const JobTime expiry = TimeInHeader(record, kExpireAtHeader);
  if (expiry.fault != TimeFault::kNone) return {.fault = expiry.fault, .expiry_has_fault = true};
  if (expiry.time != kNoJobTime && expiry.time <= delivery.time)
    return {.fault = TimeFault::kAfterExpiry};
  return {.scheduled = delivery.time, .expires = expiry.time};
}

}  // namespace

JobTerms TermsOf(const Record& record, const metadata::JobRules& rules) {
  if (!PassesFilter(record, rules)) return {.is_filtered = true};
  JobTerms terms = rules.obeys_headers ? TermsInHeaders(record) : JobTerms();
  if (terms.fault != TimeFault::kNone) return terms;
  const TimestampMs timestamp = std::min(record.timestamp, kJudgedTimestampMax);
  if (terms.scheduled != kNoJobTime) terms.timestamp = timestamp;
  if (rules.delay_ms > 0 && timestamp >= TimestampMs(0)) terms.delayed = timestamp + rules.delay_ms;
  const TimestampMs due = std::max({timestamp, terms.scheduled, terms.delayed});
  if (rules.expiry_ms > 0 && due != kNoJobTime) {
    const TimestampMs expires = due + rules.expiry_ms;
    terms.expires = terms.expires == kNoJobTime ? expires : std::min(terms.expires, expires);
  }
  return terms;
}

Judgment Judge(const JobTerms& terms, const Circumstances& circumstances) {
  using Kind = Judgment::Kind;
  if (terms.has_too_many_headers) return {Kind::kUndecodable};
  if (terms.is_filtered) return {Kind::kFiltered};
  if (terms.fault != TimeFault::kNone) return {.kind = Kind::kInvalid, .fault = terms.fault};
  const TimestampMs due = std::max(terms.scheduled, terms.delayed);
  if (due == kNoJobTime && terms.expires == kNoJobTime) return {Kind::kReady};
  if (!circumstances.trusts_clock) {
    // The record's own timestamp shows whether its time is one to wait for.
    const bool is_sound = terms.scheduled > terms.timestamp && terms.timestamp > kNoJobTime &&
                          CheckJobWait(terms.scheduled, terms.timestamp, terms.timestamp,
                                       circumstances.retention_ms) == TimeFault::kNone;
    return {Kind::kLater, is_sound ? terms.scheduled : kOnceClockIsTrusted};
  }
  if (terms.expires != kNoJobTime && terms.expires <= circumstances.now) return {Kind::kExpired};
  if (due <= circumstances.now) return {Kind::kReady};
  const TimeFault fault =
      CheckJobWait(terms.scheduled, terms.timestamp, circumstances.now, circumstances.retention_ms);
  if (fault != TimeFault::kNone) return {.kind = Kind::kInvalid, .fault = fault};
  return {Kind::kLater, due};
}

std::string DeathReasonOf(const JobTerms& terms, const Judgment& judgment) {
  if (judgment.kind == Judgment::Kind::kExpired) return "It expired before a worker finished it.";
  if (judgment.kind == Judgment::Kind::kUndecodable)
    return Cat("It has more than ", kDecodedHeadersMax, " headers. Read it from its topic.");
  return Cat("Its header ", terms.expiry_has_fault ? kExpireAtHeader : kDeliverAtHeader, " ",
             ExplainTimeFault(judgment.fault));
}

}  // namespace catamaran::broker
