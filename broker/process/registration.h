// A broker's requests to the controller: it registers, moves partition leadership away and reports
// its stop.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/clock.h"
#include "base/executor.h"
#include "broker/observe/serving_state.h"
#include "broker/runtime/logging.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

// Log() of broker/runtime/logging.h, or what a simulation has instead.
using LogFunction = std::function<void(LogLevel level, std::string_view event,
                                       std::string_view message, LogFields fields)>;

// On `executor`, as are the callbacks, except where noted. All must outlive it.
class Registration {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  Registration(metadata::MetadataService* metadata, Executor* executor, Clock* clock,
               ServingState* state, LogFunction log);

  // Registers this start of the broker. Retries as long as the quorum has no majority, or the
  // cluster is an older one, and for a while as long as it's still in contact with the broker's
  // former directory. Otherwise `done` gets kDirectoryMismatch and the other errors of
  // RegisterBrokerCommand.
  void Register(metadata::RegisterBrokerCommand command, Done done);
  // Moves partition leadership to other brokers. Gives up after a while, at the latest at
  // `deadline`, and logs a warning.
  void HandOver(MonotonicTime deadline, Task done);
  // Ends the heartbeats. `clean`: all logs were closed, so the broker's replicas stay eligible to
  // lead.
  void End(bool clean, MonotonicTime deadline, Task done);

  // Any thread. The broker epoch of this run; 0 before it is registered.
  int64_t epoch() const { return epoch_; }

 private:
  struct Attempt;
  void Try(const std::shared_ptr<Attempt>& attempt);
  void OnRefused(const std::shared_ptr<Attempt>& attempt, const absl::Status& status);
  bool IsOfOlderCluster(const absl::Status& refusal) const;
  void Ask(metadata::Command command, MonotonicTime deadline, Done done);

  metadata::MetadataService* const metadata_;
  Executor* const executor_;
  Clock* const clock_;
  ServingState* const state_;
  const LogFunction log_;
  BrokerId broker_ = kNoBroker;
  std::atomic<int64_t> epoch_{0};
};

}  // namespace catamaran::broker
