// Reports whether a broker can be restarted now. Declared together with the rest of the cluster's
// health.
#include <utility>

#include "client/cli/report/health_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {

using client::RestartMoment;
using client::RestartObstacle;
using client::RestartObstacleKind;

std::string_view ObstacleKindText(RestartObstacleKind kind) {
  switch (kind) {
    case RestartObstacleKind::kUnknown:
      return "unknown";
    case RestartObstacleKind::kNoController:
      return "no_controller";
    case RestartObstacleKind::kQuorumLosesMajority:
      return "quorum_loses_majority";
    case RestartObstacleKind::kPartitionLosesLeader:
      return "partition_loses_leader";
    case RestartObstacleKind::kPartitionBelowMinInSync:
      return "partition_below_min_in_sync";
    case RestartObstacleKind::kBrokerNotServing:
      return "broker_not_serving";
    case RestartObstacleKind::kReplicaNotInSync:
      return "replica_not_in_sync";
  }
  return "unknown";
}

Report RestartReport(BrokerId id, RestartMoment moment, const client::RestartCheck& check) {
  const bool before = moment == RestartMoment::kBefore;
  const std::string broker = Cat("Broker ", id.value());
  Report report;
  Value::Array obstacles;
  for (const RestartObstacle& obstacle : check.obstacles) {
    obstacles.push_back(Members({{"kind", ObstacleKindText(obstacle.kind)},
                                 {"message", obstacle.message},
                                 {"count", obstacle.count},
                                 {"partitions", PartitionsDocument(obstacle.partitions)}}));
    report.names.push_back(std::string(ObstacleKindText(obstacle.kind)));
  }
  report.document = Members({{"broker_id", id},
                             {"moment", before ? "before" : "after"},
                             {"may_go_on", check.may_go_on},
                             {"obstacles", std::move(obstacles)}});
  if (check.may_go_on) {
    report.table = Cat(broker, before ? " can be stopped: the cluster stays available without it.\n"
                                      : " is back, and all its replicas are in sync.\n");
    return report;
  }
  report.table =
      Cat(broker, before ? " shouldn't be stopped now:\n" : " isn't back in sync yet:\n");
  for (const RestartObstacle& obstacle : check.obstacles) {
    report.table += Cat("  ", Printable(obstacle.message), "\n");
    if (obstacle.partitions.empty()) continue;
    const std::string places = PartitionsInShort(obstacle.partitions, obstacle.count);
    report.table += Cat("    ", Printable(places), "\n");
  }
  report.next = "repeat the command with --wait";
  return report;
}

}  // namespace catamaran::cli
