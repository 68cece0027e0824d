// The broker's end of the simulated network: what broker/front/grpc does with gRPC. Decodes frames,
// calls the real handlers, and sends what they answer.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/transport.h"
#include "broker/front/api/handlers.h"
#include "tests/sim/server_tap.h"
#include "tests/sim/sim_wire.h"

namespace catamaran::sim {

// Lives on `executor`, whose tasks it must outlive or which must run nothing any more.
class SimServer {
 public:
  SimServer(const broker::ApiHandlers& handlers, Clock* clock, Executor* executor, ServerTap* tap)
      : handlers_(handlers), clock_(clock), executor_(executor), tap_(tap) {}
  ~SimServer();
  // For clients at `endpoint`, for other brokers at BrokersEndpoint(endpoint).
  absl::Status Listen(Transport& transport, const std::string& endpoint);
  // Whether calls are served. Others get kLeaderUnknown, as while a real server isn't open yet.
  void SetServing(bool serving) { serving_ = serving; }
  // Tells the streams of workers that the broker is about to stop.
  void AnnounceStop();

 private:
  class Client;
  template <class Response>
  class Writer;
  void Forget(uint64_t client) { clients_.erase(client); }

  const broker::ApiHandlers handlers_;
  Clock* const clock_;
  Executor* const executor_;
  ServerTap* const tap_;  // can be null
  std::vector<std::unique_ptr<Listener>> listeners_;
  bool serving_ = false;
  uint64_t last_client_ = 0;
  std::map<uint64_t, std::shared_ptr<Client>> clients_;
};

}  // namespace catamaran::sim
