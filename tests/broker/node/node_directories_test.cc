// What a node does with directories of partitions that it doesn't know.
#include <gtest/gtest.h>

#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

// The directory of `topic`, which there still is, under the name of another one's.
void MakeStray(SimBroker* broker, const std::string& topic = "other") {
  ASSERT_TRUE(broker->Start().ok());
  ASSERT_TRUE(broker->CreateTopic(topic).ok());
  ASSERT_TRUE(broker->Produce(topic, "old").ok());
  ASSERT_TRUE(broker->Stop());
  ASSERT_TRUE(broker->disk.Rename(topic + "-0", "kept").ok());
  broker->Kill();
  ASSERT_TRUE(broker->Start().ok());
  if (topic == "t") {
    ASSERT_TRUE(broker->DeleteTopic("t", /*purge=*/true).ok());
  }
  broker->world.RunFor(std::chrono::seconds(1));
  ASSERT_TRUE(broker->disk.Rename("kept", "t-0").ok());
  ASSERT_TRUE(broker->CreateTopic("t").ok());
}

// As after a crash between the deletion's record and the removal: the metadata know that it may go.
TEST(NodeDirectoriesTest, WhatADeletedTopicLeftGoes) {
  SimBroker broker(10);
  ASSERT_NO_FATAL_FAILURE(MakeStray(&broker, "t"));
  auto produced = broker.Produce("t", "new");
  ASSERT_TRUE(produced.ok() && produced->results(0).has_receipt()) << produced->DebugString();
  EXPECT_EQ(produced->results(0).receipt().base_offset(), 0);
  EXPECT_FALSE(broker.disk.Stat("stray.0").ok());
  // Also where no topic has the name any more, or it was put aside.
  ASSERT_TRUE(broker.Stop());
  ASSERT_TRUE(broker.disk.Rename("t-0", "stray.0").ok());
  broker.Kill();
  ASSERT_TRUE(broker.Start().ok());
  ASSERT_TRUE(broker.DeleteTopic("t", /*purge=*/true).ok());
  ASSERT_TRUE(broker.Stop());
  broker.Kill();
  ASSERT_TRUE(broker.Start().ok());
  broker.world.RunFor(std::chrono::seconds(1));
  EXPECT_FALSE(broker.disk.Stat("stray.0").ok());
}

// A disk that failed while a log was being made leaves nothing but this.
TEST(NodeDirectoriesTest, ADirectoryWithoutALogGoes) {
  SimBroker broker(10);
  ASSERT_TRUE(broker.disk.MakeDirectory("t-1").ok());
  ASSERT_TRUE(broker.disk.MakeDirectory("others").ok());
  ASSERT_TRUE(broker.Start().ok());
  broker.world.RunFor(std::chrono::seconds(1));
  EXPECT_FALSE(broker.disk.Stat("t-1").ok());
  EXPECT_TRUE(broker.disk.Stat("others").ok()) << "it isn't a partition's";
}

TEST(NodeDirectoriesTest, ALogWithoutItsIdAndItsTopicIsPutAside) {
  SimBroker broker(10);
  ASSERT_TRUE(broker.disk.MakeDirectory("gone-0").ok());
  ASSERT_TRUE(WriteFileAtomically(broker.disk, "gone-0/00000000000000000000.log", "batch").ok());
  ASSERT_TRUE(broker.Start().ok());
  broker.world.RunFor(std::chrono::seconds(1));
  EXPECT_TRUE(broker.disk.Stat("stray.0/00000000000000000000.log").ok());
}

TEST(NodeDirectoriesTest, AStrayDirectoryIsPutAsideAndNotMixed) {
  SimBroker broker(10);
  ASSERT_NO_FATAL_FAILURE(MakeStray(&broker));
  auto produced = broker.Produce("t", "new");
  ASSERT_TRUE(produced.ok() && produced->results(0).has_receipt()) << produced->DebugString();
  EXPECT_EQ(produced->results(0).receipt().base_offset(), 0);
  EXPECT_TRUE(broker.disk.Stat("stray.0").ok());
}

// The topic's id is right, and a client that is told otherwise gives up for good.
TEST(NodeDirectoriesTest, AStrayDirectoryThatTheDiskKeepsIsAFaultOfTheDisk) {
  SimBroker broker(10);
  ASSERT_NO_FATAL_FAILURE(MakeStray(&broker));
  broker.disk.FailNext(sim::SimDiskOperation::kRename);
  auto produced = broker.Produce("t", "new");
  ASSERT_TRUE(produced.ok()) << produced.status();
  EXPECT_EQ(produced->results(0).error().reason(), "STORAGE_FAILED") << produced->DebugString();
}

}  // namespace
}  // namespace catamaran::broker
