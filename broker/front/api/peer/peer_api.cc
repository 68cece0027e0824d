// PeerApi: what other brokers ask this one.
#include <functional>
#include <utility>

#include "broker/front/api/handlers.h"
#include "broker/queue/service/manager.h"
#include "broker/queue/service/peer_calls.h"
#include "broker/service/transactions/peer_calls.h"

namespace catamaran::broker {

void PeerApi::Permit(const CallContext& call, internal::v1::PermitRequest request,
                     Reply<internal::v1::PermitResponse> reply) {
  kPermitCall.Receive(call, std::move(request), std::move(reply),
                      std::bind_front(&TransactionManager::Permit, transactions_, self_));
}

void PeerApi::WritePart(const CallContext& call, internal::v1::WritePartRequest request,
                        Reply<internal::v1::WritePartResponse> reply) {
  kWritePartCall.Receive(call, std::move(request), std::move(reply),
                         std::bind_front(&TransactionManager::WritePart, transactions_, self_));
}

void PeerApi::WriteMarkers(const CallContext& call, internal::v1::WriteMarkersRequest request,
                           Reply<internal::v1::WriteMarkersResponse> reply) {
  kWriteMarkersCall.Receive(
      call, std::move(request), std::move(reply),
      std::bind_front(&TransactionManager::WriteMarkers, transactions_, self_));
}

void PeerApi::Inquire(const CallContext& call, internal::v1::InquireRequest request,
                      Reply<internal::v1::InquireResponse> reply) {
  kInquireCall.Receive(call, std::move(request), std::move(reply),
                       std::bind_front(&TransactionManager::Inquire, transactions_, self_));
}

void PeerApi::AbortProducer(const CallContext& call, internal::v1::AbortProducerRequest request,
                            Reply<internal::v1::AbortProducerResponse> reply) {
  kAbortProducerCall.Receive(
      call, std::move(request), std::move(reply),
      std::bind_front(&TransactionManager::AbortProducer, transactions_, self_));
}

void PeerApi::StoreQueue(const CallContext& call, internal::v1::StoreQueueRequest request,
                         Reply<internal::v1::StoreQueueResponse> reply) {
  kStoreQueueCall.Receive(call, std::move(request), std::move(reply),
                          std::bind_front(&QueueManager::Store, queues_, self_));
}

void PeerApi::AcquireRecords(const CallContext& call, internal::v1::AcquireRecordsRequest request,
                             Reply<internal::v1::AcquireRecordsResponse> reply) {
  kAcquireRecordsCall.Receive(
      call, std::move(request), std::move(reply), [&](auto asked, auto done) {
        queues_->Acquire(self_, std::move(asked), call.cancellation, std::move(done));
      });
}

void PeerApi::SettleRecords(const CallContext& call, internal::v1::SettleRecordsRequest request,
                            Reply<internal::v1::SettleRecordsResponse> reply) {
  kSettleRecordsCall.Receive(call, std::move(request), std::move(reply),
                             std::bind_front(&QueueManager::Settle, queues_, self_));
}

void PeerApi::InspectQueues(const CallContext& call, internal::v1::InspectQueuesRequest request,
                            Reply<internal::v1::InspectQueuesResponse> reply) {
  kInspectQueuesCall.Receive(call, std::move(request), std::move(reply),
                             std::bind_front(&QueueManager::Inspect, queues_, self_));
}

void PeerApi::ListQueueWorkers(const CallContext& call,
                               internal::v1::ListQueueWorkersRequest request,
                               Reply<internal::v1::ListQueueWorkersResponse> reply) {
  kListQueueWorkersCall.Receive(call, std::move(request), std::move(reply),
                                std::bind_front(&QueueManager::ListWorkers, queues_, self_));
}

}  // namespace catamaran::broker
