// What brokers ask each other about queues. QueueManager sends and serves these calls.
#pragma once

#include <vector>

#include "broker/queue/commands.h"
#include "broker/routing/peer_call.h"
#include "catamaran/internal/v1/queues.pb.h"

namespace catamaran::broker {

extern const PeerCall<StoreQueueCommand, internal::v1::StoreQueueRequest, StoreQueueAnswer,
                      internal::v1::StoreQueueResponse>
    kStoreQueueCall;
extern const PeerCall<AcquireRequest, internal::v1::AcquireRecordsRequest, AcquireAnswer,
                      internal::v1::AcquireRecordsResponse>
    kAcquireRecordsCall;
extern const PeerCall<SettleRequest, internal::v1::SettleRecordsRequest, std::vector<absl::Status>,
                      internal::v1::SettleRecordsResponse>
    kSettleRecordsCall;
extern const PeerCall<std::vector<QueueInspection>, internal::v1::InspectQueuesRequest,
                      QueueReports, internal::v1::InspectQueuesResponse>
    kInspectQueuesCall;
extern const PeerCall<WorkersQuestion, internal::v1::ListQueueWorkersRequest,
                      std::vector<QueueWorkers>, internal::v1::ListQueueWorkersResponse>
    kListQueueWorkersCall;

// Maps all fields but the delivery count. Workers get the same message.
void MapQueueRecord(FieldMap<v1::StoredRecord> map, QueueRecord& record);
void MapQueueWorker(FieldMap<v1::QueueWorker> map, QueueWorker& worker);

// Maps the counts, for any message type that has these fields.
template <class Message>
void MapQueueCounts(FieldMap<Message> map, QueueCounts& counts) {
  map(counts.waiting, CATAMARAN_FIELD(waiting));
  map(counts.locked, CATAMARAN_FIELD(locked));
  map(counts.delayed, CATAMARAN_FIELD(delayed));
  map(counts.dying, CATAMARAN_FIELD(dying));
  map(counts.dead, CATAMARAN_FIELD(dead));
  map(counts.deleted, CATAMARAN_FIELD(deleted));
  map(counts.oldest_age_ms, CATAMARAN_FIELD(oldest_age_ms));
  map(counts.behind_transactions, CATAMARAN_FIELD(behind_transactions));
  map(counts.accepted_last_minute, CATAMARAN_FIELD(accepted_last_minute));
  map(counts.failed_last_minute, CATAMARAN_FIELD(failed_last_minute));
  map(counts.died_last_minute, CATAMARAN_FIELD(died_last_minute));
  map(counts.scheduled, CATAMARAN_FIELD(scheduled));
  map(counts.next_due_ms, CATAMARAN_FIELD(next_due_ms));
  map(counts.longest_wait_ms, CATAMARAN_FIELD(longest_wait_ms));
  map(counts.dropped_expired, CATAMARAN_FIELD(dropped_expired));
  map(counts.dropped_invalid, CATAMARAN_FIELD(dropped_invalid));
}

}  // namespace catamaran::broker
