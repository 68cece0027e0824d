// QuorumService without gRPC.
#pragma once

#include "broker/service/call.h"
#include "catamaran/v1/quorum.pb.h"

namespace catamaran::broker {

class Quorum;

// Thread-safe. `quorum` must outlive it and the calls.
class QuorumApi {
 public:
  explicit QuorumApi(Quorum* quorum) : quorum_(quorum) {}

  void DescribeQuorum(const CallContext& call, v1::DescribeQuorumRequest request,
                      Reply<v1::DescribeQuorumResponse> reply);
  void PromoteMember(const CallContext& call, v1::PromoteMemberRequest request,
                     Reply<v1::PromoteMemberResponse> reply);
  void DemoteMember(const CallContext& call, v1::DemoteMemberRequest request,
                    Reply<v1::DemoteMemberResponse> reply);
  void RemoveMember(const CallContext& call, v1::RemoveMemberRequest request,
                    Reply<v1::RemoveMemberResponse> reply);
  void TransferLeadership(const CallContext& call, v1::TransferLeadershipRequest request,
                          Reply<v1::TransferLeadershipResponse> reply);

 private:
  Quorum* const quorum_;
};

}  // namespace catamaran::broker
