// The failures of a producer's records that the program doesn't know of yet. Flush and Close report
// them, each once. Thread-safe, and owned by the producer.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/mutex.h"

namespace catamaran::client {

// Further records are counted with the last of these errors.
inline constexpr size_t kKeptErrorsMax = 1'000;

class RecordFailures {
 public:
  // Consecutive records with one error. A future counts down when the program takes its error, also
  // after the report or the producer's end.
  struct Entry {
    absl::Status error;
    std::atomic<int64_t> untaken = 0;
  };

  std::shared_ptr<Entry> Add(const absl::Status& error, int64_t records) {
    MutexLock lock(&mu_);
    if (entries_.size() == kKeptErrorsMax) {
      std::erase_if(entries_, [](const auto& entry) { return entry->untaken == 0; });
    }
    if (entries_.empty() || (entries_.back()->error != error && entries_.size() < kKeptErrorsMax)) {
      entries_.push_back(std::make_shared<Entry>());
      entries_.back()->error = error;
    }
    entries_.back()->untaken += records;
    return entries_.back();
  }

  // The first error, with the number of all failed records. Forgets them.
  absl::Status Report() {
    MutexLock lock(&mu_);
    absl::Status first;
    int64_t records = 0;
    for (const auto& entry : std::exchange(entries_, {})) {
      if (records == 0) first = entry->error;
      records += entry->untaken;
    }
    if (records == 0) return absl::OkStatus();
    ErrorDetail detail = GetErrorDetail(first).value_or(ErrorDetail());
    detail.metadata.emplace_back("failed_records", absl::StrCat(records));
    const char* what = records == 1 ? " record failed: " : " records failed. The first error: ";
    return MakeError(detail.reason, absl::StrCat(records, what, first.message()),
                     std::move(detail.metadata));
  }

 private:
  Mutex mu_;
  std::vector<std::shared_ptr<Entry>> entries_ ABSL_GUARDED_BY(mu_);  // at most kKeptErrorsMax
};

}  // namespace catamaran::client
