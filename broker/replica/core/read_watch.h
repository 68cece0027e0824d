// Tells a reader when a partition's bounds change, so that the reader needs no waiting read.
#pragma once

#include <atomic>

namespace catamaran::broker {

// A replica arms the watch of each read that it admits (ReadCommand::watch). While the watch is
// armed, the replica's role and bounds are those of that read's answer. The watch fires once, when
// that ends. It takes no data and no budget.
//
// The reader owns it, and ends it by dropping it. Use it for one partition, and for one read at a
// time.
class ReadWatch {
 public:
  virtual ~ReadWatch() = default;

  // On any thread.
  bool is_armed() const { return is_armed_.load(); }

 private:
  friend class Readers;

  // On the replica's shard, after the watch was disarmed, and before any answer that shows the
  // change, such as a producer's acknowledgment. It must not block.
  virtual void OnFired() = 0;

  std::atomic<bool> is_armed_{false};
};

}  // namespace catamaran::broker
