// The read-ahead buffers of streams, which share ApiLimits::fetch_buffers_bytes.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>

#include "broker/front/api/api_context.h"
#include "broker/service/limits.h"

namespace catamaran::broker {

// One stream's part, as of when it was opened: up to `bytes_max`, but at least
// kFetchStreamBufferBytesMin.
class StreamBuffer {
 public:
  StreamBuffer(const ApiContext& context, int64_t bytes_max) : activity_(context.activity) {
    const int64_t streams = activity_->fetch_streams.fetch_add(1, std::memory_order_relaxed) + 1;
    bytes_ = std::clamp(context.limits.fetch_buffers_bytes / streams, kFetchStreamBufferBytesMin,
                        std::max(kFetchStreamBufferBytesMin, bytes_max));
  }
  ~StreamBuffer() { activity_->fetch_streams.fetch_sub(1, std::memory_order_relaxed); }
  StreamBuffer(const StreamBuffer&) = delete;
  StreamBuffer& operator=(const StreamBuffer&) = delete;

  int64_t bytes() const { return bytes_; }

 private:
  const std::shared_ptr<NodeActivity> activity_;
  int64_t bytes_ = 0;
};

}  // namespace catamaran::broker
