// The simulated twin of base/http/http_client.h. Its servers are one function.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "base/http/http_client.h"
#include "tests/sim/sim_executor.h"

namespace catamaran::sim {

struct SimHttpFaults {
  Duration delay_max = std::chrono::milliseconds(5);  // of a request, and again of its reply
  // Probabilities for each call.
  double refused = 0;  // the server never gets it
  double lost = 0;     // the server gets it, and the client times out
  double late = 0;     // the connection breaks, and the server gets it up to `late_max` later
  Duration late_max = std::chrono::minutes(1);
  // Of a host's name, until one has ended within its call's connect_timeout.
  Duration lookup{0};
};

// The server and this object must outlive the world's events.
class SimHttp final : public HttpClient {
 public:
  // nullopt: it never answers.
  using Server = std::function<std::optional<HttpReply>(const HttpCall&)>;

  SimHttp(World& world, Server server) : world_(world), server_(std::move(server)) {}

  void Send(HttpCall call, Done done) override;
  void Stop() override { stopped_ = true; }

  SimHttpFaults faults;

 private:
  void SendAfterLookup(std::string host, HttpCall call, Done done);
  void Within(Duration delay_max, Task task);

  World& world_;
  const Server server_;
  bool stopped_ = false;
  std::set<std::string> known_hosts_;
};

}  // namespace catamaran::sim
