// The times that `produce` gives to jobs in queues, and what is wrong with such times. The rules
// are those of base/job_times.h, which the queues apply, too. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/job_times.h"

namespace catamaran::cli {

// A value of --deliver-at or --expire-at.
struct JobMoment {
  std::string word;  // as it was typed
  int64_t ms = 0;
  bool is_relative = false;  // `ms` counts from when a record is produced, not from 1970
};
// "+3d", RFC 3339 with a zone, or milliseconds since 1970. kInvalidArgument.
absl::StatusOr<JobMoment> ParseJobMoment(std::string_view word);

// The circumstances of one record.
struct JobContext {
  TimestampMs now{0};
  TimestampMs timestamp{0};   // from which its retention counts
  int64_t retention_ms = -1;  // -1: no limit, or not known
};

bool HasJobHeader(std::span<const RecordHeader> headers);
// Why a queue would give up a record with these headers, as printable sentences. Empty: it
// wouldn't. A time in the past isn't a fault, since the record might be a copy of an old one.
std::string FaultOfJobHeaders(std::span<const RecordHeader> headers, const JobContext& context);

// Turns the two flags into headers, for one record after another.
class JobStamps {
 public:
  bool any() const { return delivery.has_value() || expiry.has_value(); }
  // Whether a flag sets this header.
  bool Sets(std::string_view header) const;
  // Like FaultOfJobHeaders. An expiry must also be ahead, by at most 366 days after the delivery.
  std::string FaultIn(const JobContext& context) const;
  // Replaces the headers that the flags set. Their values live until the next call.
  void Stamp(TimestampMs now, std::vector<RecordHeader>* headers);

  std::optional<JobMoment> delivery;
  std::optional<JobMoment> expiry;

 private:
  std::string delivery_text_;
  std::string expiry_text_;
};

}  // namespace catamaran::cli
