// A broker process: all parts connected over the real seams. main.cc reads the configuration and
// handles signals.
#pragma once

#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "broker/config/config.h"

namespace catamaran::broker {

class BrokerProcess {
 public:
  // Opens the data directory, listens, registers and opens the logs. Blocking: when it returns, the
  // broker serves. Errors say what to do. `interrupted` is called a few times a second while it
  // waits. If it returns true, the start ends with kCancelled, as after a crash. Call it once per
  // process. If it fails, threads are still running: end the process with _Exit.
  static absl::StatusOr<std::unique_ptr<BrokerProcess>> Start(
      const BrokerConfig& config, const std::function<bool()>& interrupted);
  virtual ~BrokerProcess() = default;  // only after Stop() has returned true

  virtual HostPort client_address() const = 0;  // where it listens
  virtual HostPort http_address() const = 0;
  virtual std::string peer_address() const = 0;   // as other brokers see it
  virtual std::string kafka_address() const = 0;  // as clients see it; empty: no listener
  virtual std::string schemas_address() const = 0;
  virtual std::string console_address() const = 0;  // where it listens; empty: nowhere

  // Whether the event loops run, as in /livez.
  virtual bool IsAlive() const = 0;

  // Rejects new requests, answers the running ones, closes every log and records the stop as clean.
  // Returns false if that takes longer than `timeout`: then end the process without calling the
  // destructor.
  virtual bool Stop(Duration timeout) = 0;
};

}  // namespace catamaran::broker
