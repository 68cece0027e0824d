// Limits the memory for log data between the disk and the answers.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "storage/log/log_values.h"

namespace catamaran::broker {

// A shard reads as fast as the disk allows, and answers as fast as it can encode. Without a limit,
// the data of many concurrent calls would be in memory together. So each read takes credits for the
// bytes that it might return, and the returned bytes keep them until their last reference is gone.
// Credits can be released on any thread; everything else runs on the shard.
class ReadWindow {
 public:
  using Credit = std::shared_ptr<const void>;

  explicit ReadWindow(int64_t bytes_max) : bytes_max_(bytes_max) {}

  // One read always fits: otherwise a read larger than the window would never start.
  bool Fits(int64_t bytes) const {
    const int64_t held = held_->load(std::memory_order_relaxed);
    return held == 0 || held + bytes <= bytes_max_;
  }
  Credit Take(int64_t bytes) {
    held_->fetch_add(bytes, std::memory_order_relaxed);
    return Credit(held_.get(), [held = held_, bytes](const void*) {
      held->fetch_sub(bytes, std::memory_order_relaxed);
    });
  }
  // Gives each buffer of `result` a credit for the bytes that were read.
  void Hold(storage::ReadResult* result) {
    const Credit credit = Take(static_cast<int64_t>(result->bytes));
    for (Buffer& run : result->batches_runs) {
      run = Buffer::Wrap(run.view(), std::shared_ptr<const void>(run.data(), Held{run, credit}));
    }
  }
  // Moves the buffers out of `result`, and releases their credits. For a caller that counts them
  // against another limit: a client that doesn't receive its answers must not stop the reads of
  // others. On any thread.
  static std::vector<Buffer> TakeRuns(storage::ReadResult* result) {
    std::vector<Buffer> runs = std::exchange(result->batches_runs, {});
    result->bytes = 0;
    for (Buffer& run : runs) {
      if (const Held* held = std::get_deleter<Held>(run.owner())) {
        run = Buffer::Wrap(run.view(), held->run.owner());
      }
    }
    return runs;
  }

 private:
  // What a buffer with a credit owns. It's a deleter, since that can be found by its type.
  struct Held {
    Buffer run;
    Credit credit;
    void operator()(const void*) const {}
  };

  const int64_t bytes_max_;
  const std::shared_ptr<std::atomic<int64_t>> held_ = std::make_shared<std::atomic<int64_t>>(0);
};

}  // namespace catamaran::broker
