// The real Kafka front of a simulated broker. It replaces only broker/front/kafka/server.h and the
// sockets: one shard, which the seed chooses, serves all connections.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/random.h"
#include "base/transport.h"
#include "broker/config/config.h"
#include "broker/front/kafka/session_home.h"
#include "broker/process/broker.h"
#include "broker/process/front.h"
#include "tests/sim/sim_plan.h"

namespace catamaran::sim {

// Opens and closes together with `native`, as in the broker's process. Outlives the broker.
class SimKafkaFront final : public broker::Front {
 public:
  SimKafkaFront(broker::Front* native, Transport* transport, const KafkaPlan& plan, Random random,
                std::function<void(const std::string&)> warn)
      : native_(native),
        transport_(transport),
        plan_(plan),
        random_(random),
        warn_(std::move(warn)) {}

  // Before the broker starts.
  void SetBroker(broker::Broker* broker);
  void Describe(metadata::RegisterBrokerCommand* command) const;
  // Closes all connections. On the shard, or when the process is dead.
  void Stop();

  absl::Status Listen() override;
  void Open() override;
  void Leave() override;
  void AnnounceStop() override { native_->AnnounceStop(); }
  void Shutdown(MonotonicTime deadline, Task done) override;

 private:
  ConnectionEvents Accept(std::unique_ptr<Connection> connection);

  broker::Front* const native_;
  Transport* const transport_;
  const KafkaPlan plan_;
  Random random_;
  const std::function<void(const std::string&)> warn_;
  const broker::BrokerConfig config_{};
  broker::kafka::Context context_;
  Executor* shard_ = nullptr;
  std::shared_ptr<broker::kafka::SessionHome> home_;
  std::unique_ptr<Listener> listener_;
  uint64_t accepted_ = 0;
};

}  // namespace catamaran::sim
