// A channel that carries frames: a length (32 bits, big-endian) and so many bytes.
//
// Use it on its loop only. The loop owns the stream, and the stream owns its receiver, until the
// connection has ended. No other reference must outlive the loop.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/net/channel.h"
#include "base/net/event_loop.h"

namespace catamaran {

// What one connection reads or writes before the loop turns to others.
inline constexpr int kFramesPerTurnMax = 64;
inline constexpr size_t kBytesPerTurnMax = 1 << 20;

// Never called within a call of the stream, nor after its Close() or Detach().
class FrameReceiver {
 public:
  virtual ~FrameReceiver() = default;
  // Asked for each frame, before it takes memory. A larger frame breaks the connection.
  virtual size_t FrameBytesMax() const = 0;
  // False: the stream stops reading before the next frame, until Resume(). The loop doesn't own it
  // meanwhile.
  virtual bool TakesFrame() const { return true; }
  // These bytes of a frame have arrived, and more are missing. False: as for TakesFrame().
  virtual bool OnPart(std::string_view /*arrived*/, size_t /*frame_bytes*/) { return true; }
  virtual void OnFrame(Buffer frame) = 0;
  // The kernel has taken bytes that were queued.
  virtual void OnSent() {}
  // Before the OnClosed that a frame past FrameBytesMax() causes.
  virtual void OnTooLarge(size_t /*bytes*/) {}
  // The last call: the other side closed the connection, or it broke.
  virtual void OnClosed(const std::string& why) = 0;
};

class FrameStream {
 public:
  static std::shared_ptr<FrameStream> Start(EventLoop& loop, Channel connection,
                                            std::shared_ptr<FrameReceiver> receiver);
  virtual ~FrameStream() = default;

  // Queues one frame, without copying its parts. The frames of one task leave together. The caller
  // bounds the queue.
  virtual void Send(const std::vector<Buffer>& parts) = 0;
  virtual size_t queued_bytes() const = 0;  // without the lengths
  virtual size_t queued_frames() const = 0;

  // TakesFrame() or OnPart() might be true again.
  virtual void Resume() = 0;

  // What is queued has `linger` to reach the other side. What arrives meanwhile is dropped.
  virtual void Close(Duration linger) = 0;
  // Ends the stream and returns its connection, for another loop. Call it within OnFrame. Returns
  // none, and changes nothing, if more than this frame has arrived or frames are queued.
  virtual Channel Detach() = 0;
};

}  // namespace catamaran
