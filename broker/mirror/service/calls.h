// What brokers ask each other about a mirror.
#pragma once

#include "broker/coordinator/group/commands.h"
#include "broker/mirror/service/returns.h"
#include "broker/routing/peer_call.h"
#include "catamaran/internal/v1/mirrors.pb.h"

namespace catamaran::broker::mirror {

// One partition, as its leader sees it. -1: not known.
struct FeedReport {
  TopicPartitionId partition;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  // Of the source's leader with which the log was compared. nullopt: that isn't done.
  std::optional<LeaderEpoch> source_epoch;
  Offset start{-1};
  Offset stable{-1};
  Offset end{-1};  // the high watermark
  Offset source_start{-1};
  Offset source_end{-1};
  TimestampMs complete_at = kNoTimestamp;
  std::string trouble;
};

struct MirrorReport {
  // Of the current leader. Without one, it has only a trouble.
  const FeedReport& Of(const metadata::TopicState& topic, size_t partition) const;

  std::vector<FeedReport> feeds;  // sorted by partition and leader epoch
  // From the controller.
  std::vector<std::string> problems;
  TimestampMs offsets_at = kNoTimestamp;
  int32_t groups = 0;
};

extern const PeerCall<std::string, internal::v1::ReportMirrorRequest, MirrorReport,
                      internal::v1::ReportMirrorResponse>
    kReportMirrorCall;
extern const PeerCall<OffsetCopies, internal::v1::CopyOffsetsRequest, CopiedGroups,
                      internal::v1::CopyOffsetsResponse>
    kCopyOffsetsCall;
extern const PeerCall<PartitionOrder, internal::v1::ReturnRecordsRequest, PartitionOutcome,
                      internal::v1::ReturnRecordsResponse>
    kReturnRecordsCall;

}  // namespace catamaran::broker::mirror
