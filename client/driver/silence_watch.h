// Tells a broker that hangs from one that is slow, while a blocking call waits for it. A shorter
// deadline couldn't: it would also end slow calls, and hide the error that they were about to get.
#pragma once

#include <grpcpp/grpcpp.h>

#include <memory>

#include "absl/functional/function_ref.h"
#include "base/clock.h"
#include "base/executor.h"

namespace catamaran::client {

// Thread-safe. Owns one thread.
class SilenceWatch {
 public:
  // A broker is silent if it doesn't answer a health check within `limit`.
  SilenceWatch(Clock& clock, Duration limit);

  // Runs `call`, which uses `context` on `channel`. While the call is overdue, checks the broker,
  // and cancels the call if the broker is silent. Returns whether it did.
  bool Run(std::shared_ptr<grpc::Channel> channel, grpc::ClientContext* context,
           absl::FunctionRef<void()> call);

 private:
  struct Watched;
  void CheckLater(const std::shared_ptr<Watched>& watched);
  void Check(const std::shared_ptr<Watched>& watched);

  Clock& clock_;
  const Duration limit_;
  const std::unique_ptr<Executor> executor_;
};

}  // namespace catamaran::client
