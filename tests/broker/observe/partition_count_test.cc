#include "broker/observe/partition_count.h"

#include "gtest/gtest.h"
#include "tests/broker/image_fixture.h"

namespace catamaran::broker {
namespace {

class PartitionCountTest : public ImageTest {
 protected:
  // What the delta since the last call changes.
  int64_t Apply() {
    const metadata::ImageRef before = std::exchange(applied_, image_);
    return led_.Apply(*metadata::DiffImages(*before, *image_));
  }

  metadata::ImageRef applied_ = image_;
  int looked_at_ = 0;
  PartitionCount led_{[this](const metadata::PartitionState& partition) {
    ++looked_at_;
    return partition.leader == BrokerId(2);
  }};
};

TEST_F(PartitionCountTest, FollowsFailoversAndDeletions) {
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
  Run(metadata::DeleteTopicCommand{.name = "lonely", .purge = true});
  EXPECT_EQ(Apply(), -1);
}

TEST_F(PartitionCountTest, LooksOnlyAtWhatChanged) {
  Brokers(3);
  Topic("wide", 1'000, {1, 2});
  EXPECT_EQ(Apply(), 0);
  looked_at_ = 0;
  // The leader of one partition resigns.
  Run(metadata::AlterPartitionCommand{
      .broker = BrokerId(1),
      .epoch = EpochOf(1),
      .partition = {image_->FindTopic("wide")->id, PartitionIndex(500)},
      .in_sync = {{BrokerId(2), EpochOf(2)}}});
  EXPECT_EQ(Apply(), 1);
  EXPECT_EQ(looked_at_, 2) << "its state before and after";
  Run(metadata::CreatePartitionsCommand{"wide", 1'001, {{BrokerId(2), BrokerId(1)}}});
  EXPECT_EQ(Apply(), 1);
  EXPECT_EQ(looked_at_, 3);
  EXPECT_EQ(led_.count(), 2);
}

}  // namespace
}  // namespace catamaran::broker
