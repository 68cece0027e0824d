// Offsets of partitions that this broker leads: where they start and end, the offset for a
// timestamp, and the deletion of records before an offset.
#pragma once

#include <optional>
#include <string_view>

#include "broker/service/access.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// How long a lookup or a deletion can wait for the disk, such as for the index of a segment.
inline constexpr Duration kLookupWait = std::chrono::seconds(5);

struct OffsetQuery {
  PartitionAddress partition;
  std::optional<TimestampMs> at_or_after;  // finds the first record at or after this time
  bool earliest = false;                   // without a time: the log start, else the end
  bool read_committed = true;              // the end is then the last stable offset
  // With `earliest`: instead the first offset on the disks, the last one in the bucket, or the
  // next.
  enum class Place : uint8_t { kAnywhere, kLocal, kUploaded, kPending };
  Place place = Place::kAnywhere;
  // With `read_committed`: the end or the time is found among all transactions that were
  // acknowledged before. Kafka's protocol only promises the last stable offset of the moment.
  bool awaits_markers = false;
};

// All -1 if there is no record at or after the time.
struct FoundOffset {
  Offset offset{-1};
  TimestampMs timestamp{-1};  // only for a query by time
  LeaderEpoch leader_epoch{-1};
};

void FindOffset(const ServiceContext& context, const Caller& caller, const OffsetQuery& query,
                Reply<FoundOffset> reply);

// The first record with the highest timestamp. Ignores the time of `query`.
void FindYoungest(const ServiceContext& context, const Caller& caller, const OffsetQuery& query,
                  Reply<FoundOffset> reply);
// Where the records of `epoch` and of all earlier ones end, and the last of these epochs (KIP-320).
// A reader that is past this offset has read records that were lost. All -1 for an epoch that the
// partition hasn't had.
void FindEndOfEpoch(const ServiceContext& context, const Caller& caller,
                    const PartitionAddress& address, LeaderEpoch epoch, Reply<FoundOffset> reply);

struct DeleteRecordsRequest {
  std::string_view topic;  // its name
  PartitionIndex partition{0};
  std::optional<Offset> before;  // absent: all that consumers can read
  MonotonicTime deadline = kNever;
};

// Replies with the new log start offset.
void DeleteRecords(const ServiceContext& context, const Caller& caller,
                   const DeleteRecordsRequest& request, Reply<Offset> reply);

}  // namespace catamaran::broker
