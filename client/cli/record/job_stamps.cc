#include "client/cli/record/job_stamps.h"

#include <algorithm>

#include "base/error.h"
#include "client/cli/report/setting_units.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kJobTimeColumnsMax = 64;

TimestampMs TimeOfMoment(const JobMoment& moment, TimestampMs now) {
  return moment.is_relative ? now + moment.ms : TimestampMs(moment.ms);
}

std::string SentencesOfFault(std::string_view subject, std::string_view word, TimeFault fault,
                             const JobContext& context = {}) {
  std::string text =
      Cat(subject, "\"", PrintableCut(word, kJobTimeColumnsMax), "\" ", ExplainTimeFault(fault));
  if (fault != TimeFault::kBeyondRetention) return text;
  text += Cat(" The topic has retention.ms=", context.retention_ms);
  if (const std::string short_form = WithUnit("retention.ms", Cat(context.retention_ms));
      !short_form.empty()) {
    text += Cat(" (", short_form, ")");
  }
  if (context.timestamp < context.now)
    text += Cat(", which counts from the record's timestamp ", FormatTimestamp(context.timestamp));
  return text + ".";
}

TimeFault FaultOfDelivery(TimestampMs due, std::optional<TimestampMs> expiry,
                          const JobContext& context) {
  if (expiry.has_value() && *expiry <= due) return TimeFault::kAfterExpiry;
  return CheckJobWait(due, context.timestamp, context.now, context.retention_ms);
}

// As in a queue, the last header of a name counts, also without a value.
const RecordHeader* FindJobHeader(std::span<const RecordHeader> headers, std::string_view name) {
  const auto found = std::find_if(headers.rbegin(), headers.rend(),
                                  [name](const RecordHeader& each) { return each.key == name; });
  return found == headers.rend() ? nullptr : &*found;
}

}  // namespace

absl::StatusOr<JobMoment> ParseJobMoment(std::string_view word) {
  const auto refuse = [](const std::string& why) {
    return MakeError(Reason::kInvalidArgument, why);
  };
  if (word.starts_with('+')) {
    // A number alone could mean seconds or milliseconds, so it's refused.
    const std::optional<int64_t> ms = ParseTimeWithUnit(word.substr(1));
    if (ms.has_value() && word.size() > 1) return JobMoment{std::string(word), *ms, true};
  } else {
    const JobTime parsed = ParseJobTime(word);
    if (parsed.fault == TimeFault::kNone) return JobMoment{std::string(word), parsed.time.value()};
    if (parsed.fault != TimeFault::kUnreadable)
      return refuse(SentencesOfFault("", word, parsed.fault));
  }
  return refuse(Cat("\"", PrintableCut(word, kJobTimeColumnsMax),
                    "\" isn't a valid time: use + and a duration with a unit such as +90s or +3d, "
                    "RFC 3339 such as 2030-05-17T09:00:00Z, or milliseconds since 1970."));
}

bool HasJobHeader(std::span<const RecordHeader> headers) {
  return FindJobHeader(headers, kDeliverAtHeader) != nullptr ||
         FindJobHeader(headers, kExpireAtHeader) != nullptr;
}

std::string FaultOfJobHeaders(std::span<const RecordHeader> headers, const JobContext& context) {
  const auto explain = [&context](const RecordHeader& header, TimeFault fault) {
    return fault == TimeFault::kNone ? std::string()
                                     : SentencesOfFault(Cat("The header ", header.key, "="),
                                                        header.value.value_or(""), fault, context);
  };
  const RecordHeader* const delivery = FindJobHeader(headers, kDeliverAtHeader);
  const JobTime due = delivery == nullptr ? JobTime() : ParseJobTime(delivery->value);
  if (due.fault != TimeFault::kNone) return explain(*delivery, due.fault);
  std::optional<TimestampMs> expires;
  if (const RecordHeader* const expiry = FindJobHeader(headers, kExpireAtHeader)) {
    const JobTime parsed = ParseJobTime(expiry->value);
    if (parsed.fault != TimeFault::kNone) return explain(*expiry, parsed.fault);
    expires = parsed.time;
  }
  return delivery == nullptr ? "" : explain(*delivery, FaultOfDelivery(due.time, expires, context));
}

bool JobStamps::Sets(std::string_view header) const {
  return (delivery.has_value() && header == kDeliverAtHeader) ||
         (expiry.has_value() && header == kExpireAtHeader);
}

std::string JobStamps::FaultIn(const JobContext& context) const {
  std::optional<TimestampMs> expires;
  if (expiry.has_value()) expires = TimeOfMoment(*expiry, context.now);
  TimestampMs due = context.now;
  if (delivery.has_value()) {
    due = TimeOfMoment(*delivery, context.now);
    const TimeFault fault = FaultOfDelivery(due, expires, context);
    if (fault != TimeFault::kNone)
      return SentencesOfFault("--deliver-at ", delivery->word, fault, context);
  }
  if (!expires.has_value()) return "";
  if (*expires <= context.now) {
    return Cat("--expire-at \"", Printable(expiry->word),
               "\" has passed, so the record could never be delivered. Use a later expiry.");
  }
  if (*expires - std::max(due, context.now) <= kJobWaitMsMax) return "";
  return SentencesOfFault("--expire-at ", expiry->word, TimeFault::kTooFar);
}

void JobStamps::Stamp(TimestampMs now, std::vector<RecordHeader>* headers) {
  std::erase_if(*headers, [this](const RecordHeader& header) { return Sets(header.key); });
  if (delivery.has_value()) {
    delivery_text_ = Cat(TimeOfMoment(*delivery, now).value());
    headers->push_back({kDeliverAtHeader, delivery_text_});
  }
  if (expiry.has_value()) {
    expiry_text_ = Cat(TimeOfMoment(*expiry, now).value());
    headers->push_back({kExpireAtHeader, expiry_text_});
  }
}

}  // namespace catamaran::cli
