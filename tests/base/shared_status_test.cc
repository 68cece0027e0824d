#include <atomic>
#include <optional>

#include "base/error.h"
#include "base/thread_executor.h"
#include "gtest/gtest.h"

namespace catamaran {
namespace {

// Only the count of references orders the two threads. Without watched_status.cc, the thread
// sanitizer reports a race.
TEST(SharedStatusTest, TheLastCopyCanBeReleasedByAnyThread) {
  std::optional<absl::Status> status = MakeError(Reason::kNotLeader, "Ask 2.", {{"leader", "2"}});
  std::atomic<int64_t> seen{0};
  const auto other = MakeThreadExecutor("other", SystemClock());
  other->Post([copy = status, &seen]() mutable {
    const int64_t leader = NumberIn(*copy, "leader");
    copy.reset();
    seen.store(leader, std::memory_order_relaxed);
  });
  while (seen.load(std::memory_order_relaxed) == 0) sched_yield();
  status.reset();
  EXPECT_EQ(seen, 2);
}

}  // namespace
}  // namespace catamaran
