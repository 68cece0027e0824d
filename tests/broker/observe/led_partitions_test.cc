#include "broker/observe/led_partitions.h"

#include "gtest/gtest.h"
#include "tests/broker/image_fixture.h"

namespace catamaran::broker {
namespace {

class LedPartitionsTest : public ImageTest {
 protected:
  // What the delta since the last call changes.
  int64_t Apply() {
    const metadata::ImageRef before = std::exchange(applied_, image_);
    return led_.Apply(*metadata::DiffImages(*before, *image_));
  }

  metadata::ImageRef applied_ = image_;
  LedPartitions led_{BrokerId(2)};
};

TEST_F(LedPartitionsTest, FollowsFailoversAndDeletions) {
  Brokers(3);
  Topic("cars", 3, {1, 2, 3});
  Topic("orders", 4, {2, 3});
  EXPECT_EQ(Apply(), 4);
  Fence(1);
  EXPECT_EQ(Apply(), 3);
  Fence(2);
  EXPECT_EQ(Apply(), -7);
  EXPECT_EQ(Apply(), 0);
  ComeBack(2);
  Topic("lonely", 1, {2});
  EXPECT_EQ(Apply(), 1);
  Run(metadata::DeleteTopicCommand{"lonely", {}});
  EXPECT_EQ(Apply(), -1);
}

}  // namespace
}  // namespace catamaran::broker
