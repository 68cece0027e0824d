// GroupService without gRPC: any broker accepts every call and forwards it to the group
// coordinator.
#pragma once

#include <memory>
#include <string>

#include "broker/front/api/api_context.h"
#include "broker/front/api/consume_answer.h"
#include "broker/front/api/fetch_api.h"
#include "broker/front/api/stream.h"
#include "broker/service/call.h"
#include "broker/service/groups.h"
#include "catamaran/v1/group_service.pb.h"

namespace catamaran::broker {

inline constexpr int32_t kListGroupsPageSizeMax = 1'000;
// Committed offsets per answer if the request names no partitions. With the longest names and
// metadata, the answer stays below 4 MiB, the default limit of gRPC clients.
inline constexpr size_t kOffsetsPageSizeMax = 900;
inline constexpr int32_t kHeartbeatWaitMsMax = 30'000;

// Thread-safe; keeps no state of its own. All three must outlive it and the calls.
class GroupApi {
 public:
  GroupApi(const ApiContext* context, FetchApi* fetch, Groups* groups)
      : context_(context), fetch_(fetch), groups_(groups) {}

  void GroupHeartbeat(const CallContext& call, v1::GroupHeartbeatRequest request,
                      Reply<v1::GroupHeartbeatResponse> reply);
  void CommitOffsets(const CallContext& call, v1::CommitOffsetsRequest request,
                     Reply<v1::CommitOffsetsResponse> reply);
  void FetchOffsets(const CallContext& call, v1::FetchOffsetsRequest request,
                    Reply<v1::FetchOffsetsResponse> reply);
  void AlterOffsets(const CallContext& call, v1::AlterOffsetsRequest request,
                    Reply<v1::AlterOffsetsResponse> reply);
  void ListGroups(const CallContext& call, v1::ListGroupsRequest request,
                  Reply<v1::ListGroupsResponse> reply);
  void DescribeGroup(const CallContext& call, v1::DescribeGroupRequest request,
                     Reply<v1::DescribeGroupResponse> reply);
  void DeleteGroup(const CallContext& call, v1::DeleteGroupRequest request,
                   Reply<v1::DeleteGroupResponse> reply);
  std::shared_ptr<StreamSession<v1::GroupSessionRequest>> GroupSession(
      const CallContext& call, std::shared_ptr<StreamWriter<v1::GroupSessionResponse>> writer);
  std::shared_ptr<StreamSession<v1::ConsumeRequest>> Consume(
      const CallContext& call, std::shared_ptr<StreamWriter<ConsumeAnswer>> writer);

 private:
  // Handles a call on the coordinator's broker.
  template <class Request, class Response>
  using Here = void (GroupApi::*)(const CallContext&, const Request&, Reply<Response>);

  template <class Request, class Response>
  void Route(const CallContext& call, Method method, bool create, Request request,
             Here<Request, Response> here, Reply<Response> reply);

  void HeartbeatHere(const CallContext& call, const v1::GroupHeartbeatRequest& request,
                     Reply<v1::GroupHeartbeatResponse> reply);
  void CommitHere(const CallContext& call, const v1::CommitOffsetsRequest& request,
                  Reply<v1::CommitOffsetsResponse> reply);
  void FetchHere(const CallContext& call, const v1::FetchOffsetsRequest& request,
                 Reply<v1::FetchOffsetsResponse> reply);
  void AlterHere(const CallContext& call, const v1::AlterOffsetsRequest& request,
                 Reply<v1::AlterOffsetsResponse> reply);
  void DescribeHere(const CallContext& call, const v1::DescribeGroupRequest& request,
                    Reply<v1::DescribeGroupResponse> reply);
  void DeleteHere(const CallContext& call, const v1::DeleteGroupRequest& request,
                  Reply<v1::DeleteGroupResponse> reply);
  void ListHere(const CallContext& call, const v1::ListGroupsRequest& request,
                Reply<v1::ListGroupsResponse> reply);

  metadata::ImageRef image() const { return context_->catalog->service()->image(); }

  const ApiContext* const context_;
  FetchApi* const fetch_;
  Groups* const groups_;
};

}  // namespace catamaran::broker
