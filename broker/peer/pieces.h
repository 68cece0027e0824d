// A message with a large batch goes over a link in pieces, so that the messages of other partitions
// pass between them. The receiver confirms each piece, and only a few are on their way. Otherwise
// they would fill the buffers of the connection, and all would wait behind them there.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "broker/peer/frames.h"

namespace catamaran::broker {

inline constexpr size_t kPieceBytes = 256 << 10;
inline constexpr int kPiecesInFlightMax = 8;

// Whether the message has more bytes of batches than the largest usual batch.
bool HasLargeBatch(const PeerMessage& message);

// The sending side of one link, on the link's shard. It cuts one message at a time.
//
// Invariant: the messages of a partition leave in the order in which they were added. So those that
// follow a large one wait here, too.
class PieceSender {
 public:
  // If so, all messages of the partition must go through Add().
  bool Holds(const TopicPartitionId& partition) const { return held_.contains(partition); }
  void Add(PeerMessage message);
  absl::Status OnTaken();  // kInvalidArgument: no piece is on its way
  // What to send now. nullopt: nothing, until the next call of Add() or OnTaken().
  std::optional<LinkMessage> Next();

 private:
  void PopFirst();

  std::deque<PeerMessage> queue_;
  std::map<TopicPartitionId, int> held_;  // Invariant: counts the messages of queue_
  std::deque<Buffer> rest_;               // of the first one, once it's encoded
  uint32_t whole_bytes_ = 0;              // likewise
  int in_flight_ = 0;
};

// The receiving side of one link, on the link's shard.
class PieceReceiver {
 public:
  // Returns the message with its last piece. kInvalidArgument: the pieces don't make one message of
  // at most kReplicationMessageBytesMax.
  absl::StatusOr<std::optional<PeerMessage>> Add(const Piece& piece);

 private:
  std::shared_ptr<char[]> whole_;  // null between two messages
  size_t whole_bytes_ = 0;
  size_t filled_ = 0;
};

}  // namespace catamaran::broker
