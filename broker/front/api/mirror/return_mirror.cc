// MirrorApi: the return of promoted topics to the source.
#include "broker/front/api/mirror/mirror_api.h"

namespace catamaran::broker {
namespace {

v1::ReturnMirrorResponse ReturnedOf(const mirror::ReturnResult& result) {
  v1::ReturnMirrorResponse response;
  response.set_finished(result.is_finished);
  response.mutable_obstacles()->Assign(result.obstacles.all().begin(),
                                       result.obstacles.all().end());
  response.mutable_notes()->Assign(result.notes.all().begin(), result.notes.all().end());
  response.set_record_count(result.records);
  response.set_group_count(result.groups);
  response.set_topic_count(result.topics);
  return response;
}

void ServeReturnMirror(const mirror::MirrorChange& change, const v1::ReturnMirrorRequest& request,
                       Reply<v1::ReturnMirrorResponse> reply) {
  mirror::ReturnRequest asked{{request.topics().begin(), request.topics().end()},
                              {request.groups().begin(), request.groups().end()},
                              request.validate_only(),
                              request.allow_scheduled_jobs()};
  change.Return(request.source(), std::move(asked),
                MirrorReply<mirror::ReturnResult>(std::move(reply), ReturnedOf));
}

}  // namespace

void MirrorApi::ReturnMirror(const CallContext& call, v1::ReturnMirrorRequest request,
                             Reply<v1::ReturnMirrorResponse> reply) {
  ServeMirrorChangeAtController(context_, call, Method::kReturnMirror, "return_mirror", request,
                                std::move(reply), ServeReturnMirror);
}

void PeerApi::ReturnRecords(const CallContext& call, internal::v1::ReturnRecordsRequest request,
                            Reply<internal::v1::ReturnRecordsResponse> reply) {
  mirror::kReturnRecordsCall.Receive(call, std::move(request), std::move(reply),
                                     std::bind_front(&Mirrors::ReturnRecords, mirrors_, self_));
}

}  // namespace catamaran::broker
