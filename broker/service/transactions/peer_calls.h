// What brokers ask each other about transactions. TransactionManager sends and serves these calls.
#pragma once

#include <vector>

#include "broker/routing/peer_call.h"
#include "broker/service/transactions/manager.h"
#include "catamaran/internal/v1/transactions.pb.h"

namespace catamaran::broker {

extern const PeerCall<PermitCommand, internal::v1::PermitRequest, TransactionNumber,
                      internal::v1::PermitResponse>
    kPermitCall;
extern const PeerCall<Inquiries, internal::v1::InquireRequest, InquiryAnswer,
                      internal::v1::InquireResponse>
    kInquireCall;
extern const PeerCall<ProducerPair, internal::v1::AbortProducerRequest, bool,
                      internal::v1::AbortProducerResponse>
    kAbortProducerCall;
extern const PeerCall<TransactionPart, internal::v1::WritePartRequest, std::vector<Offset>,
                      internal::v1::WritePartResponse>
    kWritePartCall;
extern const PeerCall<MarkerOrder, internal::v1::WriteMarkersRequest, Participants,
                      internal::v1::WriteMarkersResponse>
    kWriteMarkersCall;

}  // namespace catamaran::broker
