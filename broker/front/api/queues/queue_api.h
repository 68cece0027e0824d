// QueueService, without gRPC. Any broker serves every call.
#pragma once

#include <memory>

#include "broker/front/api/api_context.h"
#include "broker/front/api/stream.h"
#include "catamaran/v1/queue_service.pb.h"

namespace catamaran::broker {

class Groups;

// The calls of workers. Thread-safe. `context` must outlive it and the calls.
class QueueApi {
 public:
  explicit QueueApi(const ApiContext* context) : context_(context) {}

  std::shared_ptr<StreamSession<v1::ReceiveRequest>> Receive(
      const CallContext& call, std::shared_ptr<StreamWriter<v1::ReceiveResponse>> writer);
  void Pull(const CallContext& call, v1::PullRequest request, Reply<v1::PullResponse> reply);
  void Settle(const CallContext& call, v1::SettleRequest request, Reply<v1::SettleResponse> reply);

 private:
  const ApiContext* const context_;
};

// The calls of operators. Thread-safe. Its arguments must outlive it and the calls.
class QueueAdminApi {
 public:
  QueueAdminApi(const ApiContext* context, Groups* groups) : context_(context), groups_(groups) {}

  void CreateQueue(const CallContext& call, v1::CreateQueueRequest request,
                   Reply<v1::CreateQueueResponse> reply);
  void ListQueues(const CallContext& call, v1::ListQueuesRequest request,
                  Reply<v1::ListQueuesResponse> reply);
  void DescribeQueue(const CallContext& call, v1::DescribeQueueRequest request,
                     Reply<v1::DescribeQueueResponse> reply);
  void DeleteQueue(const CallContext& call, v1::DeleteQueueRequest request,
                   Reply<v1::DeleteQueueResponse> reply);
  void ResetQueue(const CallContext& call, v1::ResetQueueRequest request,
                  Reply<v1::ResetQueueResponse> reply);
  void RedriveQueue(const CallContext& call, v1::RedriveQueueRequest request,
                    Reply<v1::RedriveQueueResponse> reply);

 private:
  const ApiContext* const context_;
  Groups* const groups_;
};

}  // namespace catamaran::broker
