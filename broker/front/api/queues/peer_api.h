// Serves what other brokers ask about queues (broker/service/queues/peer.h).
#pragma once

#include "broker/service/call.h"
#include "catamaran/internal/v1/queues.pb.h"

namespace catamaran::broker {

class QueuePeer;

// Thread-safe. `here` must outlive it and the calls. Denies every caller that isn't a broker.
class QueuePeerApi {
 public:
  explicit QueuePeerApi(QueuePeer* here) : here_(here) {}

  void StoreQueue(const CallContext& call, internal::v1::StoreQueueRequest request,
                  Reply<internal::v1::StoreQueueResponse> reply);
  void AcquireRecords(const CallContext& call, internal::v1::AcquireRecordsRequest request,
                      Reply<internal::v1::AcquireRecordsResponse> reply);
  void SettleRecords(const CallContext& call, internal::v1::SettleRecordsRequest request,
                     Reply<internal::v1::SettleRecordsResponse> reply);
  void InspectQueues(const CallContext& call, internal::v1::InspectQueuesRequest request,
                     Reply<internal::v1::InspectQueuesResponse> reply);

 private:
  QueuePeer* const here_;
};

}  // namespace catamaran::broker
