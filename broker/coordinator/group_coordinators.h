// The group coordinators of this broker: one for each partition of __consumer_offsets that it
// leads. topic_coordinators.h runs their cores (group/). This file has what is special about
// groups.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/coordinator/topic_coordinators.h"
#include "broker/metrics/metrics.h"

namespace catamaran::broker {

inline constexpr char kOffsetsTopic[] = "__consumer_offsets";
// Few, so that commits of many groups share their syncs. Fixed when the topic is created.
inline constexpr int32_t kOffsetsPartitions = 16;

inline constexpr char kGroupSubject[] = "group";

// CoordinatorChanges() for groups.
absl::Status CoordinatorMoves(const char* why);

struct GroupCoordinatorsOptions {
  Executor* executor = nullptr;
  std::vector<Executor*> more_loops = {};
  Clock* clock = nullptr;
  metadata::MetadataService* metadata = nullptr;
  TopicCatalog* catalog = nullptr;
  ReplicaManager* replicas = nullptr;
  Counters* counters = nullptr;
  std::function<void(const std::string&)> warn;  // thread-safe; can be empty
  GroupOptions groups;
  std::shared_ptr<const ClockWatch> clocks;  // as in NodeSeams
};

// The key of a command is the name of its group.
class GroupCoordinators final : public TopicCoordinators<GroupCoordinator> {
 public:
  explicit GroupCoordinators(GroupCoordinatorsOptions options);
};

}  // namespace catamaran::broker
