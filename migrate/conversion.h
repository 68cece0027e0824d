// Converts all logs of a data directory that an earlier release has written (README.md).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/executor.h"
#include "base/file_system.h"
#include "base/mutex.h"
#include "migrate/log_plan.h"
#include "migrate/replacements.h"
#include "storage/committed_marks.h"

namespace catamaran::migrate {

struct ConversionOptions {
  FileSystem* fs = nullptr;  // the data directory, whose journal is replayed
  IoPool* pool = nullptr;    // nothing else needs its lane of old reads meanwhile
  Executor* executor = nullptr;
  int threads = 1;  // of that lane, at most
  uint32_t salt = 0;
  std::map<std::string, LogOwner> owners = {};  // by directory. It adds their marks
  // On the executor, before anything changes. Not if there is nothing to convert.
  std::function<void(size_t logs, uint64_t bytes)> on_begin = {};
  // Any thread: this log has refused batches, which were copied aside.
  std::function<void(const std::string& directory)> on_set_aside = {};
};

// One start's conversion. Its steps follow each other on the executor, and each runs on all
// threads, which take the logs from one list. No log may be open until it has ended. It must
// outlive the pool's jobs.
class Conversion {
 public:
  explicit Conversion(ConversionOptions options) : options_(std::move(options)) {}

  // Once, on the executor, as is `done`. kStorageFull: there is no room for a spare segment, and
  // nothing has changed. After any error, the last release and the next start open all logs.
  void Start(absl::AnyInvocable<void(absl::Status)> done);
  // From 0 to 1. Any thread.
  double progress() const;

 private:
  // A directory that might have plain data.
  struct Candidate {
    std::string directory;
    bool is_done = false;
    bool is_sure = false;  // it has bind files, or a history that says so
    uint64_t bytes = 0;    // of the segments to read
    uint64_t largest = 0;
  };

  // On the executor.
  void RunOn(int threads, absl::Status (Conversion::*work)(), void (Conversion::*next)());
  void AfterListing();
  void AfterSurvey();
  void AfterMeasuring();
  void Finish();

  // On the pool.
  absl::Status List();
  absl::Status Survey();
  absl::Status LookAt(Candidate& log) const;
  absl::Status Measure();
  absl::Status Convert();
  std::span<Candidate> TakeSome();
  absl::Status KeepDoubtful(const LogPlan& log) const;
  absl::Status Prepare(const LogPlan& log, Replacements& files) const;
  absl::Status Write(const std::vector<LogPlan>& logs);

  const ConversionOptions options_;
  absl::AnyInvocable<void(absl::Status)> done_;
  int running_ = 0;  // jobs of the present step
  std::vector<Candidate> logs_;
  uint64_t free_bytes_ = 0;
  storage::CommittedMarks marks_;
  // Each segment counts twice: when it's scanned, and when it's written.
  std::atomic<uint64_t> work_{0};
  std::atomic<uint64_t> work_done_{0};

  Mutex mu_;
  size_t taken_ ABSL_GUARDED_BY(mu_) = 0;  // of `logs_`, in the present step
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::migrate
