// Decides from the metadata whether a broker can be restarted now, and whether a restart is
// complete. Pure.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "broker/service/admin/findings.h"
#include "metadata/image/image.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker {

// What the answering broker knows.
struct RestartInputs {
  const metadata::MetadataImage& image;
  const metadata::TopicDefaults& defaults;
  const metadata::BrokerInfo& broker;  // the broker to check, from this image
  bool controller_known = false;
  std::vector<BrokerId> voters;  // of the quorum; empty: not known
};

// Numbered as RestartObstacleKind in proto/catamaran/v1/broker_service.proto.
enum class ObstacleKind : uint8_t {
  kNoController = 1,
  kQuorumLosesMajority,
  kPartitionLosesLeader,
  kPartitionBelowMinInSync,
  kBrokerNotServing,
  kReplicaNotInSync,
};

struct RestartObstacle {
  ObstacleKind kind;
  std::string message;
  int64_t count = 0;  // of partitions
  std::vector<PartitionHealth> examples;
};

struct RestartVerdict {
  std::vector<RestartObstacle> obstacles;
  MetadataRevision revision{0};
};

// What would be missing while the broker is down.
RestartVerdict CheckBeforeRestart(const RestartInputs& inputs);
// What hasn't recovered yet since the broker was down.
RestartVerdict CheckAfterRestart(const RestartInputs& inputs);

}  // namespace catamaran::broker
