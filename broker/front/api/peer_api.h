// Serves what other brokers ask about transactions (broker/service/transactions/peers.h).
#pragma once

#include "broker/service/call.h"
#include "catamaran/internal/v1/transactions.pb.h"

namespace catamaran::broker {

class TransactionPeer;

// Thread-safe. `here` must outlive it and the calls. Denies every caller that isn't a broker.
class PeerApi {
 public:
  explicit PeerApi(TransactionPeer* here) : here_(here) {}

  void Permit(const CallContext& call, internal::v1::PermitRequest request,
              Reply<internal::v1::PermitResponse> reply);
  void WritePart(const CallContext& call, internal::v1::WritePartRequest request,
                 Reply<internal::v1::WritePartResponse> reply);
  void WriteMarkers(const CallContext& call, internal::v1::WriteMarkersRequest request,
                    Reply<internal::v1::WriteMarkersResponse> reply);
  void Inquire(const CallContext& call, internal::v1::InquireRequest request,
               Reply<internal::v1::InquireResponse> reply);
  void AbortProducer(const CallContext& call, internal::v1::AbortProducerRequest request,
                     Reply<internal::v1::AbortProducerResponse> reply);

 private:
  TransactionPeer* const here_;
};

}  // namespace catamaran::broker
