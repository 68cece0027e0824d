#include "client/core/queue_handler.h"

#include <exception>

namespace catamaran::client::core {

std::optional<absl::Status> CallQueueHandler(const QueueHandler& handler,
                                             const QueueDelivery& delivery,
                                             std::string* exception) {
  try {
    return handler(delivery);
  } catch (const std::exception& error) {
    *exception = error.what();
  } catch (...) {
    *exception = "an exception that isn't a std::exception";
  }
  return std::nullopt;
}

}  // namespace catamaran::client::core
