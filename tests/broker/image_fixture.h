// A metadata image, brought about by the controller's own decisions, topics apart, whose replicas
// are put where a test wants them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "gtest/gtest.h"
#include "metadata/controller/controller.h"
#include "metadata/image/replay.h"

namespace catamaran::broker {

inline const int32_t kFeatureLevel = metadata::kFeatureLevelMax;
inline ClusterId TestCluster() { return ClusterId{Uuid::FromRandom(1, 2)}; }
inline DirectoryId TestDirectory() { return DirectoryId{Uuid::FromRandom(3, 4)}; }

class ImageTest : public ::testing::Test {
 protected:
  void Replay(const std::vector<metadata::Record>& records) {
    metadata::ImageBuilder builder(image_);
    for (const metadata::Record& record : records) {
      const absl::Status replayed = builder.Replay(record);
      ASSERT_TRUE(replayed.ok()) << replayed;
    }
    const auto built = builder.Build();
    ASSERT_TRUE(built.ok()) << built.status();
    image_ = built->image;
  }
  void Run(const metadata::Command& command) {
    const auto decision = metadata::Handle(command, {}, *image_, limits_, random_);
    ASSERT_TRUE(decision.ok()) << decision.status();
    Replay(decision->records);
  }
  int64_t EpochOf(int32_t id) const { return image_->brokers().at(BrokerId(id)).epoch; }

  // A new run of the broker that doesn't serve yet.
  void Restart(int32_t id, DirectoryId directory = TestDirectory(),
               int32_t feature_level_max = kFeatureLevel,
               const std::map<std::string, std::string>& endpoints = {}) {
    metadata::RegisterBrokerCommand command;
    command.broker = BrokerId(id);
    command.directory = directory;
    command.incarnation = IncarnationId{random_.NextUuid()};
    command.address = "broker" + std::to_string(command.broker.value()) + ":7400";
    command.endpoints = endpoints;
    command.cluster = TestCluster();
    command.feature_level_max = feature_level_max;
    Run(command);
  }
  void Unfence(int32_t id) {
    Run(metadata::UnfenceBrokerCommand{BrokerId(id), EpochOf(id), image_->revision()});
  }
  void Fence(int32_t id, bool stopped_cleanly = false) {
    Run(metadata::FenceBrokerCommand{BrokerId(id), EpochOf(id), stopped_cleanly});
  }
  void Drain(int32_t id, bool draining) {
    Run(metadata::DrainBrokerCommand{BrokerId(id), std::nullopt, draining});
  }
  // The brokers 1 to `count` serve, and broker 1 is the controller.
  void Brokers(int32_t count) {
    for (int32_t id = 1; id <= count; ++id) {
      Restart(id);
      Unfence(id);
    }
    Run(metadata::ClaimControllerCommand{BrokerId(1)});
  }
  // One topic whose partitions all have these replicas, the first of which leads.
  void Topic(const std::string& name, int32_t partitions, const std::vector<int32_t>& replicas,
             const std::string& min_in_sync = "1") {
    metadata::TopicState topic;
    topic.name = name;
    topic.internal = name == "__consumer_offsets";
    topic.id = TopicId{random_.NextUuid()};
    topic.configs = {{"min.insync.replicas", min_in_sync}};
    metadata::PartitionState partition;
    for (int32_t id : replicas) partition.replicas.push_back(BrokerId(id));
    partition.in_sync_replicas = partition.replicas;
    partition.leader = partition.replicas.front();
    metadata::ChunkedList<metadata::PartitionState>::Editor editor(&topic.partitions);
    for (int32_t i = 0; i < partitions; ++i) editor.PushBack(partition);
    editor.Finish();
    std::vector<metadata::Record> records;
    metadata::AppendTopicRecords(topic, &records);
    Replay(records);
  }
  // It's back, and lacks what was written meanwhile.
  void ComeBack(int32_t id) {
    Restart(id);
    Unfence(id);
  }

  metadata::ControllerLimits limits_;
  Random random_{1};
  metadata::ImageRef image_ = std::make_shared<metadata::MetadataImage>();
};

}  // namespace catamaran::broker
