// How far a broker's start has come.
#pragma once

#include <atomic>

namespace catamaran::broker {

// Set by Broker (broker/process/broker.h), read by probes and metrics.
struct ServingState {
  std::atomic<bool> store_open{false};  // the metadata store
  std::atomic<bool> metadata_loaded{false};
  std::atomic<bool> awaits_upgrade{false};  // of the other brokers of an older cluster
  std::atomic<int> converted_percent{-1};   // of the logs, while they are being converted
  std::atomic<bool> recovered{false};
  std::atomic<bool> unfenced{false};  // according to this broker's image
  std::atomic<bool> stopping{false};
};

}  // namespace catamaran::broker
