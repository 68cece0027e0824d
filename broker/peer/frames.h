// What two brokers' data planes send each other: one transport message is one frame, which holds
// any number of messages of any partitions. Formats: docs/formats.md, "Between replicas".
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/buffer.h"
#include "base/ids.h"
#include "broker/replica/core/peer_messages.h"

namespace catamaran::broker {

// A message on the port for replication has space for the largest batch and its own fields.
inline constexpr size_t kReplicationMessageBytesMax = kBatchBytesLimit + (4u << 20);

// So that a silent connection that lives can be told from one that is gone.
struct Heartbeat {
  bool operator==(const Heartbeat&) const = default;
};
// A part of an encoded PeerMessage, and the answer to each (pieces.h).
struct Piece {
  uint32_t whole_bytes = 0;
  Buffer bytes;
};
struct PieceTaken {};
using LinkMessage = std::variant<Heartbeat, PeerMessage, Piece, PieceTaken>;

// The bytes of a frame that is being written. Large batches aren't copied into it: the frames of
// all followers share them.
class OutgoingFrame {
 public:
  size_t size() const { return parts_bytes_ + tail_.size(); }
  // In parts, for Connection::SendParts. Leaves the frame empty.
  std::vector<Buffer> Take();

  // For AppendMessage.
  std::string* tail() { return &tail_; }
  void Add(const Buffer& bytes);

 private:
  void EndTail();

  std::vector<Buffer> parts_;
  size_t parts_bytes_ = 0;
  std::string tail_;  // follows parts_
};

void AppendMessage(const LinkMessage& message, OutgoingFrame* frame);
// kInvalidArgument when it isn't one that was made by AppendMessage. Batches share the frame's
// bytes and aren't looked at.
absl::StatusOr<std::vector<LinkMessage>> ParseFrame(const Buffer& frame);

}  // namespace catamaran::broker
