// BatchService without gRPC: encoded batches straight to and from partition leaders.
#pragma once

#include <memory>

#include "broker/front/api/api_context.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/fetch_answer.h"
#include "broker/front/api/stream.h"
#include "broker/service/call.h"
#include "catamaran/v1/batch_service.pb.h"

namespace catamaran::broker {

// The append in a request, whose batches are moved.
absl::StatusOr<AppendRequest> ToAppend(const ServiceContext& context, const CallContext& call,
                                       v1::AppendBatchesRequest* request);
void AddResults(const AppendAnswer& answer,
                google::protobuf::RepeatedPtrField<v1::AppendResult>* results);

// Thread-safe; keeps no state of its own. `context` must outlive it, the calls and the sessions.
class BatchApi {
 public:
  explicit BatchApi(const ApiContext* context) : context_(context) {}

  void AppendBatches(const CallContext& call, v1::AppendBatchesRequest request,
                     Reply<v1::AppendBatchesResponse> reply);
  void FetchBatches(const CallContext& call, v1::FetchBatchesRequest request,
                    Reply<FetchAnswer> reply);
  void ListOffsets(const CallContext& call, v1::ListOffsetsRequest request,
                   Reply<v1::ListOffsetsResponse> reply);

  std::shared_ptr<StreamSession<v1::AppendStreamRequest>> AppendStream(
      const CallContext& call, std::shared_ptr<StreamWriter<v1::AppendStreamResponse>> writer);
  std::shared_ptr<StreamSession<v1::FetchStreamRequest>> FetchStream(
      const CallContext& call, std::shared_ptr<StreamWriter<v1::FetchStreamResponse>> writer);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
