// Everything that a call could change on a simulated broker, as text to compare.
#pragma once

#include <string>

#include "base/text.h"
#include "broker/service/admin/brokers.h"
#include "broker/service/admin/partitions.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {

// Records, commits and members all show in the sizes of replicas.
inline std::string StoredStateOf(SimBroker& broker) {
  broker.world.RunFor(std::chrono::milliseconds(100));
  const ServiceContext& context = broker.node().context();
  const auto sizes = broker.Await<ReplicaSizes>(
      [&](auto reply) { MeasureReplicas(context, BrokerItself(), std::move(reply)); });
  std::string state = Cat("revision ", broker.metadata().image()->revision().value(), ", clock ",
                          static_cast<int>(OwnClock(context).report.verdict.state));
  for (const ReplicaSize& size : sizes.value()) state += Cat(", ", size.topic, " ", size.bytes);
  return state;
}

}  // namespace catamaran::broker
