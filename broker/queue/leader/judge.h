// Decides whether a queue can deliver a record now, later or never. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "base/batch/batch.h"
#include "base/job_times.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {

// What a queue's rules make of a record, apart from the present time. A time of 0 is absent. All
// records that are ready at any time have the default value.
struct JobTerms {
  TimestampMs timestamp{0};  // the record's; only with `scheduled`
  TimestampMs scheduled{0};  // by its header
  TimestampMs delayed{0};    // by share.delay.ms
  TimestampMs expires{0};    // by its header or by share.expiry.ms, whichever is earlier
  TimeFault fault = TimeFault::kNone;
  bool expiry_has_fault = false;  // `fault` is that of the other header
  bool is_filtered = false;
  // They weren't decoded (kDecodedHeadersMax), so it can be neither judged nor copied.
  bool has_too_many_headers = false;
  bool operator==(const JobTerms&) const = default;
};

// Of several headers with one name, the last one has the time, and any one can match the filter.
JobTerms TermsOf(const Record& record, const metadata::JobRules& rules);

// What a judgment depends on besides the record.
struct Circumstances {
  TimestampMs now{0};
  bool trusts_clock = true;   // C6 in broker/clocks/README.md
  int64_t retention_ms = -1;  // of the topic; negative: it deletes nothing by age
  // Whether a record that waits for `due` can be looked at. 0 waits for nothing.
  bool HasReached(TimestampMs due) const {
    return due == TimestampMs(0) || (trusts_clock && due <= now);
  }
};

// As Judgment::due: the record waits only until the clock is trusted.
inline constexpr TimestampMs kOnceClockIsTrusted{1};

struct Judgment {
  enum class Kind : uint8_t { kReady, kLater, kExpired, kInvalid, kFiltered, kUndecodable };
  Kind kind = Kind::kReady;
  TimestampMs due{0};                  // kLater. Invariant: the circumstances haven't reached it
  TimeFault fault = TimeFault::kNone;  // kInvalid
};

// A record that is due is never refused for its distance or for the topic's retention.
Judgment Judge(const JobTerms& terms, const Circumstances& circumstances);

// The reason in the dead letter of an expired, invalid or undecodable record. It has no text of the
// record.
std::string DeathReasonOf(const JobTerms& terms, const Judgment& judgment);

}  // namespace catamaran::broker
