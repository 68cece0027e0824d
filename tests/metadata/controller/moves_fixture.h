// Five brokers whose partitions a test moves.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "gtest/gtest.h"
#include "metadata/controller/partition_moves.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {

class MovesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int32_t id = 1; id <= 5; ++id) {
      machine_.RegisterBroker(id, DirectoryId{Uuid::FromRandom(9, static_cast<uint64_t>(id))});
    }
    ASSERT_TRUE(machine_.Run(RaiseFeatureLevelCommand{feature_level_}).ok());
  }
  void Create(const std::string& name, Assignments assignments) {
    CreateTopicCommand command;
    command.name = name;
    command.assignments = std::move(assignments);
    const absl::StatusOr<Answer> answer = machine_.Run(command);
    ASSERT_TRUE(answer.ok()) << answer.status();
  }
  const PartitionState& At(const std::string& name, int32_t partition = 0) {
    return machine_.image()->FindTopic(name)->partitions[static_cast<size_t>(partition)];
  }
  static ReassignPartitionsCommand To(const std::string& topic, const BrokerList& replicas,
                                      int32_t partition = 0) {
    ReassignPartitionsCommand::Target target;
    target.topic = topic;
    target.partition = PartitionIndex(partition);
    target.replicas = replicas;
    return {{target}};
  }
  void Move(const std::string& topic, const BrokerList& replicas, int32_t partition = 0) {
    const absl::StatusOr<Answer> answer = machine_.Run(To(topic, replicas, partition));
    ASSERT_TRUE(answer.ok()) << answer.status();
    EXPECT_EQ(std::get<MovesAnswer>(*answer).changed, 1);
  }
  // The leader's word of who is in sync.
  void Report(const std::string& name, const BrokerList& in_sync, int32_t partition = 0) {
    const PartitionState& state = At(name, partition);
    AlterPartitionCommand command;
    command.broker = state.leader;
    command.epoch = machine_.EpochOf(state.leader.value());
    command.partition = {machine_.image()->FindTopic(name)->id, PartitionIndex(partition)};
    command.leader_epoch = state.leader_epoch;
    command.partition_epoch = state.partition_epoch;
    for (BrokerId id : in_sync) command.in_sync.push_back({id, machine_.EpochOf(id.value())});
    const absl::StatusOr<Answer> answer = machine_.Run(command);
    ASSERT_TRUE(answer.ok()) << answer.status();
  }
  void Verify(const std::string& name, int32_t broker) {
    Verify(name, broker, At(name).partition_epoch);
  }
  void Verify(const std::string& name, int32_t broker, int32_t partition_epoch) {
    const TopicPartitionId id{machine_.image()->FindTopic(name)->id, PartitionIndex(0)};
    const ReportLogEndsCommand command{BrokerId(broker),
                                       machine_.EpochOf(broker),
                                       {{id, LeaderEpoch(0), Offset(1), partition_epoch}}};
    ASSERT_TRUE(machine_.Run(command).ok());
  }
  void SetMinimum(const std::string& topic, const std::string& value) {
    UpdateTopicConfigCommand command;
    command.name = topic;
    command.set["min.insync.replicas"] = value;
    ASSERT_TRUE(machine_.Run(command).ok());
  }

  Machine machine_;
  int32_t feature_level_ = kFeatureLevelMax;
};

}  // namespace catamaran::metadata
