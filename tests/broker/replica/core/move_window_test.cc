#include "broker/replica/core/move_window.h"

#include <gtest/gtest.h>

namespace catamaran::broker {
namespace {

// Round trips with a full window, to a disk that syncs `bytes_per_ms`. Returns the last window.
int64_t SettledMoveWindow(int64_t bytes_per_ms, bool is_full = true) {
  MoveWindow window;
  MonotonicTime now;
  for (Offset end(1); end < Offset(30); end = end + 1) {
    window.OnSent(end, now);
    if (is_full) window.OnFull();
    now = now + std::chrono::milliseconds(4 + window.bytes() / bytes_per_ms);
    window.OnStored(end, now);
  }
  return window.bytes();
}

TEST(MoveWindowTest, GrowsWhileItIsTheLimitAndSyncsStayQuick) {
  EXPECT_EQ(SettledMoveWindow(1 << 20), kCopyWindowBytes);
  EXPECT_EQ(SettledMoveWindow(1 << 20, /*is_full=*/false), kCatchUpWindowBytes);
  EXPECT_EQ(SettledMoveWindow(64 << 10), 1 << 20) << "16 ms of a slow disk";
}

}  // namespace
}  // namespace catamaran::broker
