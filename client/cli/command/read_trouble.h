// How long a consumer has been unable to read, for the commands' --timeout.
#pragma once

#include <utility>

#include "base/clock.h"
#include "client/consumer.h"

namespace catamaran::cli {

// A consumer's trouble() ends with any answer without an error, also with an empty one. A broker
// gives such answers while it waits for its bucket, between its errors. So here, trouble ends only
// when the consumer advances, or has nothing left to read. A command keeps one for its run.
class ReadTrouble {
 public:
  // Call it after each poll. `Consumer` has trouble() and ProgressOfAll().
  template <class Consumer>
  void Observe(MonotonicTime now, const Consumer& consumer, bool got_records) {
    const absl::Status trouble = got_records ? absl::OkStatus() : consumer.trouble();
    if (got_records) error_ = absl::OkStatus();
    if (trouble.ok() && error_.ok()) return;
    uint64_t positions = 0;
    bool has_read_all = true;
    for (const client::PartitionProgress& each : consumer.ProgressOfAll()) {
      positions += static_cast<uint64_t>(each.position.value_or(Offset(0)).value());
      has_read_all = has_read_all && each.at_end;
    }
    const bool has_moved = std::exchange(positions_, positions) != positions;
    if (error_.ok() || has_moved) since_ = now;
    if (!trouble.ok() || has_moved || has_read_all) error_ = trouble;
  }

  const absl::Status& error() const { return error_; }  // the last one. OK: there is no trouble
  MonotonicTime since() const { return since_; }        // of an error

 private:
  absl::Status error_;
  MonotonicTime since_;
  uint64_t positions_ = 0;  // their sum, which also changes when aborted records are passed
};

}  // namespace catamaran::cli
