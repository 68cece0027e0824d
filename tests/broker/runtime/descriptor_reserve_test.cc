#include "broker/runtime/descriptor_reserve.h"

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

TEST(LogFilesTest, FollowTheLimit) {
  EXPECT_EQ(LogFilesWithin(1'024, 0), 341u);
  EXPECT_EQ(LogFilesWithin(1'024, 1'000), 341u);
  EXPECT_EQ(LogFilesWithin(60'000, 0), 20'000u);
  EXPECT_EQ(LogFilesWithin(RLIM_INFINITY, 0), kLogFilesMax);
}

TEST(LogFilesTest, MakeRoomForConnections) {
  constexpr rlim_t kLimit = 60'000;
  EXPECT_EQ(LogFilesWithin(kLimit, 25'000), 20'000u);
  EXPECT_EQ(LogFilesWithin(kLimit, 40'000), 5'000u);
  EXPECT_EQ(LogFilesWithin(kLimit, kLimit - kReservedDescriptorsMax), kLogFilesKept);
}

}  // namespace
}  // namespace catamaran::broker
