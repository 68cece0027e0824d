// The client library against three real brokers, of which one hangs.
#include <csignal>
#include <memory>
#include <vector>

#include "client/admin.h"
#include "gtest/gtest.h"
#include "tests/harness/broker_group.h"

namespace catamaran::client {
namespace {

class FrozenBrokerTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(brokers_.StartAll());
    admin_ = Admin::Create({.bootstrap = {brokers_.address(1)}}).value();
    NewTopic topic;
    topic.name = "t";
    topic.assignments = {{BrokerId(2), BrokerId(3), BrokerId(1)}};
    const auto created = admin_->CreateTopic(topic);
    ASSERT_TRUE(created.ok()) << created.status();
  }
  void TearDown() override {
    for (int node = 1; node <= brokers_.size(); ++node) brokers_.Signal(node, SIGCONT);
  }

  cluster::BrokerGroup brokers_{CATAMARAND, 3};
  std::unique_ptr<Admin> admin_;
};

TEST_F(FrozenBrokerTest, AdminLeavesTheOnlyBrokerThatItWasGiven) {
  brokers_.Signal(1, SIGSTOP);
  const auto changed = admin_->AlterTopicConfig("t", {.set = {{"retention.ms", "60000"}}});
  EXPECT_TRUE(changed.ok()) << changed.status();
}

TEST_F(FrozenBrokerTest, AdminLeavesALeader) {
  brokers_.Signal(2, SIGSTOP);
  const auto ends = admin_->ListOffsets({{{"t", PartitionIndex(0)}, StartPosition::Latest()}});
  ASSERT_TRUE(ends.ok()) << ends.status();
  EXPECT_TRUE(ends->at(0).status.ok()) << ends->at(0).status;
}

}  // namespace
}  // namespace catamaran::client
