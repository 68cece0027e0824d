// The real controller's decisions for three brokers and one topic, without a quorum.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "base/random.h"
#include "metadata/image/commands.h"
#include "metadata/image/image.h"

namespace catamaran::storage_sim {

// Brokers are numbered from 0, and that number is their id.
inline constexpr int kBrokers = 3;

class Controller {
 public:
  // All brokers serve. The topic's id follows from `seed`.
  Controller(int partitions, uint64_t seed);

  absl::Status Submit(const metadata::Command& command);
  // `after_blackout`: the controller has had no heartbeat of any broker.
  void Register(int broker, bool after_blackout);
  void Fence(int broker, bool stopped_cleanly = false);
  void Unfence(int broker);

  const metadata::BrokerInfo& broker(int id) const { return image_->brokers().at(BrokerId(id)); }
  TopicPartitionId id(int partition) const { return {topic_, PartitionIndex(partition)}; }
  const metadata::PartitionState& state(int partition) const {
    return *image_->FindPartition(id(partition));
  }

 private:
  void Require(const metadata::Command& command);

  Random random_;
  metadata::ControllerLimits limits_;
  metadata::ImageRef image_;
  TopicId topic_;
};

}  // namespace catamaran::storage_sim
