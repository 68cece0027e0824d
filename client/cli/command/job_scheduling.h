// What `produce` does for jobs with times: its flags --deliver-at and --expire-at, and its checks.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/record/job_stamps.h"
#include "client/cli/record/record_reader.h"

namespace catamaran::cli {

// A member of the command, on its thread. An invalid time in a flag is an error. So is one in -H,
// if a queue of the topic is known to obey it. One in the input is only a warning, since copies of
// records must stay exact.
class JobScheduling {
 public:
  void Define(Flags& flags);
  // The checks that need no cluster. `typed` has the headers of -H.
  absl::Status Validate(std::span<const RecordHeader> typed) const;
  // The other checks, before any record is sent. With times in flags or in `typed`, it asks the
  // cluster for the topic's queues, for about a second at most.
  absl::Status Open(const GlobalOptions& global, const client::TopicDescription& topic,
                    std::span<const RecordHeader> typed, Console* console);
  // Adds the flags' times to `headers`, which has those of -H and of record `number`. They live
  // until the next call. Fails if the flags' times aren't valid for this record.
  absl::Status Apply(const InputRecord& record, int64_t number, std::vector<RecordHeader>* headers);
  // Reports the input's own invalid times.
  void WarnOfInput(Console* console) const;

 private:
  JobContext ContextOf(TimestampMs timestamp) const;

  JobStamps stamps_;
  TimestampMs started_{0};
  int64_t retention_ms_ = -1;
  bool topic_sets_timestamps_ = false;
  int64_t faulty_records_ = 0;
  std::string first_fault_;
};

}  // namespace catamaran::cli
