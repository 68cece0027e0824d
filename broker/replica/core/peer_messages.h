// The messages between the replicas of a partition. A follower asks where its log and the leader's
// diverge, and truncates its log there. From then on, the leader sends the batches that it stores,
// and the follower reports its position.
//
//   follower  FollowRequest  ->                    leader
//             <-  FollowAnswer, or SessionEnd      (another epoch, no replica, not ready)
//             ProducersRequest  ->                 only where its log lacks producers
//             <-  ProducersAnswer
//             FollowerPosition  ->                 after truncating; then whenever it has more
//             <-  CopiedBatches                    batches, or only the leader's offsets
//
// A leader or a follower that finds damage in its log asks any replica, which says why if it can't
// help:
//
//   BatchRequest  ->
//   <-  BatchAnswer
//
// A log that can't be repaired is copied again, once the partition doesn't depend on it:
//
//   follower  RebuildRequest  ->                   leader
//             <-  RebuildAnswer                    once the follower is out of the in-sync set
//
// Every message after the first names the follower's session. Messages of an ended session are
// ignored. The transport keeps their order or breaks the connection (base/transport.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/log_mark.h"
#include "broker/replica/core/agreement.h"
#include "storage/log/log_part.h"

namespace catamaran::broker {

// A request names at most this many of the newest epochs. A follower gives up the older ones.
inline constexpr size_t kOutlineEpochsMax = 10'000;

struct FollowRequest {
  uint64_t session = 0;  // chosen by the follower, rising over its broker's life
  LeaderEpoch leader_epoch{0};
  int32_t partition_epoch = 0;  // of the newest metadata that the follower has
  LogOutline log;
  bool operator==(const FollowRequest&) const = default;
};

struct FollowAnswer {
  uint64_t session = 0;
  Agreement agreement;
  bool operator==(const FollowAnswer&) const = default;
};

// A log that lacks producer state (storage::LogProducers::lacks_producers) asks for the producers
// past `after`. A leader does so, too, once a follower has truncated.
struct ProducersRequest {
  uint64_t session = 0;
  ProducerId after = kNoProducerId;
  bool operator==(const ProducersRequest&) const = default;
};
struct ProducersAnswer {
  uint64_t session = 0;
  ProducerId next = kNoProducerId;  // ask again past this one; kNoProducerId: that was all
  Buffer producers;                 // storage::ProducerPage
};

struct FollowerPosition {
  uint64_t session = 0;
  Offset written_end{0};
  Offset synced_end{0};  // as far as the leader has asked for syncs, at least
  Offset log_start{0};
  bool operator==(const FollowerPosition&) const = default;
};

struct CopiedBatches {
  uint64_t session = 0;
  Offset high_watermark{0};
  Offset log_start{0};    // the follower must move its log start here, too
  Offset sync_before{0};  // records below it must be synced before they're acknowledged
  // Of the batches, as the leader's log knows them (storage/segment/binding.h). 0 without any.
  uint32_t binding = 0;
  std::vector<Buffer> runs;  // each a concatenation of whole batches; may be none
  // Only a mirror's source has compacted them (storage::LogCompactor::as_fed_from).
  bool as_fed = false;
  // Of the leader's segment, for a follower that isn't in sync. So a move doesn't restart the age
  // of records.
  std::optional<storage::SegmentDates> dates = {};
};

// Asks for the batches starting at `from`, which the sender's disk has lost. `session` is only a
// request number that the sender chooses. The recipient's log might have diverged from the
// sender's.
struct BatchRequest {
  enum class Need : uint8_t {
    kSameBytes,  // the sender's log isn't compacted
    kAnyForm,    // it checks that the batches are the same, or fills a hole
    kCommitted,  // the same for a leader's hole: its log has whatever is committed there
    // As kCommitted, but nothing names the epoch, so the recipient's might be right. With a mark
    // of no epoch: the sender couldn't prove that, and will go on without the batch.
    kUnproven,
  };
  uint64_t session = 0;
  Offset from{0};
  LogMark mark = {};  // of the sender's log, past `from`. No batch after it is needed
  Need need = Need::kSameBytes;
  // Of the record before a hole. An older file can end with batches that the log has replaced
  // since.
  LeaderEpoch epoch_before = kNoLeaderEpoch;
  bool operator==(const BatchRequest&) const = default;
};
struct BatchAnswer {
  enum class Verdict : uint8_t {
    kBatches,
    kDeleted,    // the records below `log_start` are deleted
    kDamaged,    // it can't read them either. From a leader: no replica can
    kMissing,    // its log ends before them, or has others there
    kCompacted,  // it has the records, but its batches don't fit into the sender's log
    kCutOff,     // as kMissing, but it shows a sign of loss
  };
  uint64_t session = 0;
  Verdict verdict = Verdict::kBatches;
  Offset log_start{0};
  uint32_t binding = 0;  // as in CopiedBatches
  std::vector<Buffer> runs = {};
  // With a refusal: the epoch of its batch at that offset, if the request has a later one.
  LogMark mark = {};
  LogMark end = {};       // of its log
  bool is_sound = false;  // its log shows no sign of loss
  // With kDamaged: where it can read again. 0: unknown.
  Offset damaged_to{0};
};

// The follower's log is damaged and must be deleted. Its reports in this epoch no longer count, and
// it must leave the in-sync set. The request is repeated while the partition depends on that log.
// SessionEnd: no replica is whole, so the follower must go on with the log that it has.
struct RebuildRequest {
  uint64_t session = 0;
  LeaderEpoch leader_epoch{0};
  bool operator==(const RebuildRequest&) const = default;
};
struct RebuildAnswer {
  uint64_t session = 0;
  bool operator==(const RebuildAnswer&) const = default;
};

// A digest of the bindings of the leader's log in [from, to) (storage::ScrubResult::digest), for
// followers to compare.
struct LogDigest {
  uint64_t session = 0;
  Offset from{0};
  Offset to{0};
  uint32_t digest = 0;
  bool operator==(const LogDigest&) const = default;
};

// The sender has no such session (any more). The follower asks again after a pause.
struct SessionEnd {
  uint64_t session = 0;
  bool operator==(const SessionEnd&) const = default;
};

struct PeerMessage {
  TopicPartitionId partition;
  std::variant<FollowRequest, FollowAnswer, ProducersRequest, ProducersAnswer, FollowerPosition,
               CopiedBatches, SessionEnd, LogDigest, RebuildRequest, RebuildAnswer, BatchRequest,
               BatchAnswer>
      body;
};

struct OutgoingMessage {
  BrokerId to = kNoBroker;
  bool to_leader = false;  // The sender follows the partition, and the recipient leads it.
  PeerMessage message;
};

}  // namespace catamaran::broker
