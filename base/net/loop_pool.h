// Several event loops for one kind of work, which take it in turn.
#pragma once

#include <atomic>
#include <deque>
#include <string>

#include "base/net/event_loop.h"

namespace catamaran {

// Thread-safe. The loops' tasks end with it.
class LoopPool {
 public:
  // `count` is at least 1. All threads have the same name.
  LoopPool(const std::string& name, int count) {
    for (int i = 0; i < count; ++i) loops_.emplace_back(name, SystemClock());
  }

  EventLoop& Next() { return loops_[taken_++ % loops_.size()]; }

 private:
  std::deque<EventLoop> loops_;
  std::atomic<size_t> taken_{0};
};

}  // namespace catamaran
