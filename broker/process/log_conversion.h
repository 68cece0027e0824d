// The step of a broker's start that converts the logs of earlier releases (migrate/), and tells the
// operator about it.
#pragma once

#include <memory>

#include "absl/functional/any_invocable.h"
#include "broker/process/broker.h"

namespace catamaran::migrate {
class Conversion;
}

namespace catamaran::broker {

// On the steps' executor. It must outlive the pool's jobs, and the seams must outlive it.
class LogConversion {
 public:
  // The image says whose logs the directories have.
  LogConversion(const BrokerSeams& seams, const metadata::MetadataImage& image, int threads);
  ~LogConversion();

  void Start(absl::AnyInvocable<void(absl::Status)> done);
  void LogProgress() const;

 private:
  void OnBegin(size_t logs, uint64_t bytes);

  const BrokerSeams& seams_;
  std::unique_ptr<migrate::Conversion> conversion_;
  MonotonicTime began_ = kNever;  // once it has found something to convert
};

}  // namespace catamaran::broker
