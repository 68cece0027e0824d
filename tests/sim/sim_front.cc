#include "tests/sim/sim_front.h"

namespace catamaran::sim {

absl::Status SimFront::Listen() {
  server_ = std::make_unique<SimServer>(handlers_, clock_, executor_, tap_);
  return server_->Listen(*transport_, endpoint_);
}

void SimFront::SetServing(bool serving) {
  executor_->Post([this, serving] {
    if (server_ != nullptr) server_->SetServing(serving);
  });
}

void SimFront::AnnounceStop() {
  if (server_ != nullptr) server_->AnnounceStop();
}

// Answers that the broker has given before are sent first: they are earlier tasks of the executor.
void SimFront::Shutdown(MonotonicTime, Task done) {
  executor_->Post([this, done = std::move(done)]() mutable {
    server_.reset();
    done();
  });
}

}  // namespace catamaran::sim
