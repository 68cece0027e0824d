#include "broker/service/admin/restart_check.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "broker/service/admin/cluster_health.h"
#include "broker/service/admin/cluster_tally.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::broker {
namespace {

using metadata::PartitionState;

// Partitions of one kind, counted, with a few examples.
class Gathering {
 public:
  explicit Gathering(ObstacleKind kind) : obstacle_{kind} {}

  void Add(const WalkedPartition& partition) {
    ++obstacle_.count;
    is_only_trash_ &= static_cast<bool>(partition.topic.deletion);
    if (obstacle_.examples.size() < kHealthPartitionsMax)
      obstacle_.examples.push_back(ExampleOf(partition));
  }
  // "3 partitions " and the rest.
  void MoveInto(std::vector<RestartObstacle>* obstacles, std::string_view rest) {
    if (obstacle_.count == 0) return;
    obstacle_.message =
        Cat(obstacle_.count, obstacle_.count == 1 ? " partition " : " partitions ", rest,
            is_only_trash_ ? " Only topics in the trash are affected. If their records aren't "
                             "needed, 'catamaran topic purge' erases them."
                           : "");
    obstacles->push_back(std::move(obstacle_));
  }

 private:
  RestartObstacle obstacle_;
  bool is_only_trash_ = true;
};

void CheckController(const RestartInputs& inputs, std::vector<RestartObstacle>* obstacles) {
  if (inputs.controller_known) return;
  obstacles->push_back(
      {ObstacleKind::kNoController,
       "The broker that answered can't reach a controller. It can't check the current "
       "state, and the partitions of a stopped broker would get no new leader."});
}

void CheckQuorum(const RestartInputs& inputs, std::vector<RestartObstacle>* obstacles) {
  const std::vector<BrokerId>& voters = inputs.voters;
  const BrokerId self = inputs.broker.id;
  if (std::find(voters.begin(), voters.end(), self) == voters.end()) return;
  const auto stays = [&](BrokerId voter) {
    const auto it = inputs.image.brokers().find(voter);
    return voter != self && it != inputs.image.brokers().end() && !it->second.fenced;
  };
  const int64_t left = std::count_if(voters.begin(), voters.end(), stays);
  const auto all = static_cast<int64_t>(voters.size());
  if (left > all / 2) return;
  obstacles->push_back(
      {ObstacleKind::kQuorumLosesMajority,
       Cat("Without broker ", self.value(), ", the metadata quorum would have ", left, " of ", all,
           all == 1 ? " voter" : " voters",
           ", which is no majority. Topics and settings couldn't be changed, and failed "
           "leaders wouldn't be replaced.")});
}

}  // namespace

RestartVerdict CheckBeforeRestart(const RestartInputs& inputs) {
  const BrokerId self = inputs.broker.id;
  std::vector<RestartObstacle> obstacles;
  CheckController(inputs, &obstacles);
  CheckQuorum(inputs, &obstacles);
  Gathering leaderless(ObstacleKind::kPartitionLosesLeader);
  Gathering below(ObstacleKind::kPartitionBelowMinInSync);
  WalkPartitions(inputs.image, inputs.defaults, [&](const WalkedPartition& partition) {
    const PartitionState& state = partition.state;
    if (state.leader == kNoBroker || !Holds(state.in_sync_replicas, self)) return;
    const auto left = static_cast<int32_t>(state.in_sync_replicas.size()) - 1;
    if (left == 0) {
      leaderless.Add(partition);
    } else if (left < partition.min_in_sync) {
      below.Add(partition);
    }
  });
  const std::string until = Cat(" until broker ", self.value(), " is back");
  leaderless.MoveInto(&obstacles,
                      Cat("would have no leader", until, ", because no other replica is in sync."));
  below.MoveInto(&obstacles,
                 Cat("would reject writes with acks=all", until,
                     ", because fewer replicas than min.insync.replicas would be in sync."));
  return {std::move(obstacles), inputs.image.revision()};
}

RestartVerdict CheckAfterRestart(const RestartInputs& inputs) {
  const BrokerId self = inputs.broker.id;
  std::vector<RestartObstacle> obstacles;
  CheckController(inputs, &obstacles);
  if (inputs.broker.fenced) {
    obstacles.push_back({ObstacleKind::kBrokerNotServing,
                         Cat("Broker ", self.value(),
                             " isn't ready: it is down or still starting. /readyz on its "
                             "HTTP port shows what it is waiting for.")});
  }
  Gathering behind(ObstacleKind::kReplicaNotInSync);
  WalkPartitions(inputs.image, inputs.defaults, [&](const WalkedPartition& partition) {
    const PartitionState& state = partition.state;
    // A replica that a reassignment is still adding here doesn't count as behind.
    const bool counts = Holds(metadata::SettledReplicas(state), self);
    if (counts && !Holds(state.in_sync_replicas, self)) behind.Add(partition);
  });
  behind.MoveInto(&obstacles, Cat("of broker ", self.value(),
                                  " aren't in sync yet: they are copying the records that were "
                                  "written during the restart, or have no leader."));
  return {std::move(obstacles), inputs.image.revision()};
}

}  // namespace catamaran::broker
