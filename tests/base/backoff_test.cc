#include "base/backoff.h"

#include <limits>

#include "gtest/gtest.h"

namespace catamaran {
namespace {

using namespace std::chrono_literals;

TEST(DoublingPause, BeginsWithTheFirstPause) {
  EXPECT_EQ(DoublingPause(50ms, 0), 50ms);
  EXPECT_EQ(DoublingPause(50ms, 1), 100ms);
  EXPECT_EQ(DoublingPause(50ms, 6), 3'200ms);
}

// Callers pass a count of failures, or that count less one.
TEST(DoublingPause, TakesAnyCountWithoutAnOverflow) {
  EXPECT_EQ(DoublingPause(1s, -1), 1s);
  EXPECT_EQ(DoublingPause(1s, 20), 1'048'576s);
  EXPECT_EQ(DoublingPause(1s, std::numeric_limits<int>::max()), 1'048'576s);
}

}  // namespace
}  // namespace catamaran
