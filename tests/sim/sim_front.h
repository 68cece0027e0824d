// The simulated front of a broker (broker/process/front.h): a SimServer at the broker's address.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/executor.h"
#include "base/transport.h"
#include "broker/process/front.h"
#include "tests/sim/sim_server.h"

namespace catamaran::sim {

// `executor` runs the server's connections. All must outlive it. `tap` can be null.
class SimFront final : public broker::Front {
 public:
  SimFront(Transport* transport, Clock* clock, Executor* executor, std::string endpoint,
           ServerTap* tap)
      : transport_(transport),
        clock_(clock),
        executor_(executor),
        endpoint_(std::move(endpoint)),
        tap_(tap) {}

  // Before Listen().
  void SetHandlers(const broker::ApiHandlers& handlers) { handlers_ = handlers; }

  absl::Status Listen() override;
  void Open() override { SetServing(true); }
  void Leave() override { SetServing(false); }
  void AnnounceStop() override;
  void Shutdown(MonotonicTime deadline, Task done) override;

 private:
  void SetServing(bool serving);

  Transport* const transport_;
  Clock* const clock_;
  Executor* const executor_;
  const std::string endpoint_;
  ServerTap* const tap_;
  broker::ApiHandlers handlers_;
  std::unique_ptr<SimServer> server_;
};

}  // namespace catamaran::sim
