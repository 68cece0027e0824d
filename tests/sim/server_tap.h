// Sees what a simulated broker gets and answers, at the moment when its handlers do. That includes
// the answers that never reach a client. All messages are serialized.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "broker/methods/methods.h"

namespace catamaran::sim {

class StreamTap {
 public:
  virtual ~StreamTap() = default;
  virtual void OnRequest(std::string_view request) = 0;
  virtual void OnResponse(std::string_view response) = 0;
  // Either side has begun to end the stream. It can be called again.
  virtual void OnEnd() = 0;
};

class ServerTap {
 public:
  using OnAnswer = std::function<void(const absl::StatusOr<std::string_view>&)>;

  virtual ~ServerTap() = default;
  // Both can return null.
  virtual OnAnswer OnCall(broker::Method method, std::string_view request) = 0;
  virtual std::shared_ptr<StreamTap> OnStream(broker::Method method) = 0;
};

}  // namespace catamaran::sim
