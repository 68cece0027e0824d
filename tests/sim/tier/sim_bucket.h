// The bucket of simulated brokers. Each of their lives reaches it with the real ObjectStore.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/tier/store/object_store.h"
#include "tests/sim/http/sim_http.h"
#include "tests/sim/http/sim_s3.h"

namespace catamaran::sim {

// Of a listing: its folder.
std::string KeyOf(const HttpCall& call);

class SimBucket {
 public:
  explicit SimBucket(World& world) : world_(world) {}

  // Its requests can still arrive after its end. It's destroyed after `node` is killed.
  std::shared_ptr<broker::ObjectStore> Connect(BrokerId broker, SimNode& node);

 private:
  class Link;
  World& world_;
  SimClock clock_{world_, Duration(0), TimestampMs(0)};
  std::vector<std::unique_ptr<SimHttp>> clients_;

 public:
  SimS3 s3{&clock_, world_.random().Fork()};
  SimS3 other{&clock_, world_.random().Fork()};  // for a broker with the wrong bucket
  SimHttpFaults faults;
  // Sees each request as it leaves, and says how long it's held up.
  std::function<Duration(BrokerId, const HttpCall&)> on_send = [](BrokerId, const HttpCall&) {
    return Duration(0);
  };
  std::function<HttpReply(BrokerId, const HttpCall&)> serve =
      [this](BrokerId, const HttpCall& call) { return s3.Serve(call); };
};

}  // namespace catamaran::sim
