// Reads record batches of partitions that this broker serves. The bytes are shared with the tail
// cache and never copied here.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/replica/core/commands.h"
#include "broker/service/access.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

struct PartitionRead {
  absl::Status status;
  ReadOutcome outcome;  // the partition's bounds as far as known, with an error, too
  BrokerId preferred = kNoBroker;
  // These two are known only with ReadRequest::needs_records.
  bool has_record = false;                  // true only if that is certain
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the data just before the next offset
};

struct ReadRequest {
  struct Partition {
    PartitionAddress partition;
    Offset offset{0};
    int64_t bytes_max = 0;                         // 0: kFetchPartitionBytesDefault
    LeaderEpoch last_read_epoch = kNoLeaderEpoch;  // of the record before `offset`, if known
    std::shared_ptr<ReadWatch> watch = nullptr;
    // What an earlier request for the same answer has read from `offset`. Read() takes its batches
    // before it returns, and continues after them.
    PartitionRead* earlier = nullptr;
  };
  std::vector<Partition> partitions;
  int64_t bytes_min = 0;        // the read waits for this many, up to `wait_max`
  int64_t bytes_max = 0;        // 0: kFetchBatchesBytesDefault
  int64_t bytes_elsewhere = 0;  // in the rest of the answer; count toward both limits
  Duration wait_max{0};
  bool read_committed = true;
  std::string rack;  // of the reader, can be empty
  size_t partitions_max = kPartitionsPerRequestMax;
  // Leaves out batches without records, and reads past `bytes_max` until it has a record at or
  // after the offset. Only if none follows, the answer is the last such batch, which leads to the
  // end.
  bool needs_records = false;
  // A partition with a preferred replica ends the wait: the reader won't use its batches.
  bool follows_redirects = false;
  // For tools that compare replicas: an in-sync follower serves the read, whatever its rack.
  bool from_this_broker = false;
};

// A partition whose leader or in-sync follower this broker is, for a caller that can read it.
// Errors: those of FindLedPartition.
absl::StatusOr<FoundPartition> FindInSyncPartition(const ServiceContext& context,
                                                   const Caller& caller,
                                                   const PartitionAddress& address);
// That, or FindReadablePartition, as `request` asks.
absl::StatusOr<FoundPartition> FindPartitionFor(const ServiceContext& context, const Caller& caller,
                                                const PartitionAddress& address,
                                                const ReadRequest& request);

// The bytes of batches that an answer can have, if its request has this `bytes_max`.
int64_t AnswerBytesMax(const ServiceContext& context, int64_t bytes_max);

// One answer for each partition, in order, when `bytes_min` have come, at an error, or at the end
// of the time. kInvalidArgument for a request out of range.
void Read(const ServiceContext& context, const CallContext& call, ReadRequest request,
          Reply<std::vector<PartitionRead>> reply);

// Reads one partition that this broker serves. Returns kOffsetOutOfRange for an offset past the end
// only after the controller has confirmed that this broker is still the leader. Otherwise, a new
// leader might have records there, and the error is kNotLeader or kLeaderUnknown. If `caller` has
// lost its right while the read waited, the outcome has only the bytes that the budget gave for it.
void ReadPartition(const ServiceContext& context, std::shared_ptr<const Caller> caller,
                   const CatalogTopicRef& topic, PartitionIndex partition, ReadCommand command);
// Adds those checks to the reply of a read that goes to its replica in another way.
ReadReply CheckedReply(const ServiceContext& context, std::shared_ptr<const Caller> caller,
                       const CatalogTopicRef& topic, PartitionIndex partition, ReadReply unchecked);

// OK if the metadata, which was just confirmed, shows this broker as the leader in `epoch`.
absl::Status CheckStillLeads(TopicCatalog& catalog, TopicId topic, PartitionIndex partition,
                             LeaderEpoch epoch);
// Authorizes a read again after it has waited.
absl::Status CheckStillMayRead(const Authorizer& authorizer, const Caller& caller,
                               const CatalogTopic& topic);

void CountRead(Counters& counters, const absl::Status& status, size_t bytes);

}  // namespace catamaran::broker
