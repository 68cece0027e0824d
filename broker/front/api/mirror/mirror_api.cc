// MirrorApi: the calls that change something.
#include "broker/front/api/mirror/mirror_api.h"

#include "absl/algorithm/container.h"

namespace catamaran::broker {
namespace {

using mirror::MirrorChange;

// The response has the brokers' check, also if that has failed.
void ServeCreateMirror(const ServiceContext* context, const CallContext& call,
                       const MirrorChange& change, const v1::CreateMirrorRequest& request,
                       Reply<v1::CreateMirrorResponse> reply) {
  mirror::NewMirror wanted{.source = request.source(),
                           .selection = SelectedNamesOf(request.selection()),
                           .bytes_per_second = request.bytes_per_second(),
                           .adopts = request.adopt()};
  if (request.has_from_ms()) wanted.from = TimestampMs(request.from_ms());
  v1::CheckSourceRequest check;
  check.set_source(request.source());
  *check.mutable_selection() = request.selection();
  const auto response = std::make_shared<v1::CreateMirrorResponse>();
  const auto cluster_of = [response](const v1::CheckSourceResponse& checked) {
    *response->mutable_check() = checked;
    const bool passed = absl::c_all_of(checked.brokers(), std::mem_fn(&v1::SourceCheck::passed));
    return passed ? std::optional(checked.brokers(0).cluster_id()) : std::nullopt;
  };
  const auto check_everywhere = [=](Reply<std::optional<std::string>> done) {
    MirrorApi(context).CheckSource(
        call, check, MirrorReply<v1::CheckSourceResponse>(std::move(done), cluster_of));
  };
  const auto convert = [response](bool is_created) {
    response->set_created(is_created);
    return *response;
  };
  change.Create(wanted, check_everywhere, MirrorReply<bool>(std::move(reply), convert));
}

template <class Response>
Response MirrorChanged(bool has_changed) {
  Response response;
  response.set_changed(has_changed);
  return response;
}

void ServeUpdateMirror(const MirrorChange& change, const v1::UpdateMirrorRequest& request,
                       Reply<v1::UpdateMirrorResponse> reply) {
  mirror::MirrorUpdate update{request.source()};
  if (request.has_selection()) update.selection = SelectedNamesOf(request.selection());
  if (request.has_bytes_per_second()) update.bytes_per_second = request.bytes_per_second();
  if (request.has_paused()) update.is_paused = request.paused();
  if (request.has_adopt()) update.adopts = request.adopt();
  change.Update(update,
                MirrorReply<bool>(std::move(reply), &MirrorChanged<v1::UpdateMirrorResponse>));
}

void ServeDeleteMirror(const MirrorChange& change, const v1::DeleteMirrorRequest& request,
                       Reply<v1::DeleteMirrorResponse> reply) {
  change.Delete(request.source(),
                MirrorReply<bool>(std::move(reply), &MirrorChanged<v1::DeleteMirrorResponse>));
}

void ServeResumeMirror(const MirrorChange& change, const v1::ResumeMirrorRequest& request,
                       Reply<v1::ResumeMirrorResponse> reply) {
  mirror::ResumeRequest asked{request.source(),
                              request.topic(),
                              {request.accept_loss_revision(), request.rewind_revision()}};
  if (request.has_follows_deletions()) asked.follows_deletions = request.follows_deletions();
  const auto convert = [](size_t partitions) {
    v1::ResumeMirrorResponse response;
    response.set_resumed_count(static_cast<int32_t>(partitions));
    return response;
  };
  change.Resume(asked, MirrorReply<size_t>(std::move(reply), convert));
}

v1::PromoteMirrorResponse PromotedOf(const mirror::PromotionResult& result) {
  v1::PromoteMirrorResponse response;
  response.set_finished(result.is_finished);
  response.mutable_obstacles()->Assign(result.obstacles.begin(), result.obstacles.end());
  response.mutable_notes()->Assign(result.notes.begin(), result.notes.end());
  return response;
}

void ServePromoteMirror(const MirrorChange& change, const v1::PromoteMirrorRequest& request,
                        Reply<v1::PromoteMirrorResponse> reply) {
  mirror::PromotionRequest asked{.topics = {request.topics().begin(), request.topics().end()},
                                 .is_forced = request.force(),
                                 .writers_stopped = request.writers_stopped(),
                                 .is_dry_run = request.validate_only(),
                                 .keeps_own = request.keep_own()};
  change.Promote(request.source(), std::move(asked),
                 MirrorReply<mirror::PromotionResult>(std::move(reply), PromotedOf));
}

}  // namespace

mirror::SelectedNames SelectedNamesOf(const v1::SourceSelection& selected) {
  return {.topics = {selected.topics().begin(), selected.topics().end()},
          .groups = {selected.groups().begin(), selected.groups().end()},
          .subjects = {selected.subjects().begin(), selected.subjects().end()},
          .acls = selected.acls(),
          .no_groups = selected.no_groups(),
          .no_subjects = selected.no_subjects()};
}

void MirrorApi::CreateMirror(const CallContext& call, v1::CreateMirrorRequest request,
                             Reply<v1::CreateMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "create_mirror", request, std::move(reply),
                    std::bind_front(ServeCreateMirror, context_, call));
}

void MirrorApi::UpdateMirror(const CallContext& call, v1::UpdateMirrorRequest request,
                             Reply<v1::UpdateMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "update_mirror", request, std::move(reply), ServeUpdateMirror);
}

void MirrorApi::DeleteMirror(const CallContext& call, v1::DeleteMirrorRequest request,
                             Reply<v1::DeleteMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "delete_mirror", request, std::move(reply), ServeDeleteMirror);
}

void MirrorApi::ResumeMirror(const CallContext& call, v1::ResumeMirrorRequest request,
                             Reply<v1::ResumeMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "resume_mirror", request, std::move(reply), ServeResumeMirror);
}

void MirrorApi::PromoteMirror(const CallContext& call, v1::PromoteMirrorRequest request,
                              Reply<v1::PromoteMirrorResponse> reply) {
  ServeMirrorChangeAtController(context_, call, Method::kPromoteMirror, "promote_mirror", request,
                                std::move(reply), ServePromoteMirror);
}

void PeerApi::ReportMirror(const CallContext& call, internal::v1::ReportMirrorRequest request,
                           Reply<internal::v1::ReportMirrorResponse> reply) {
  mirror::kReportMirrorCall.Receive(call, std::move(request), std::move(reply),
                                    std::bind_front(&Mirrors::Report, mirrors_));
}

void PeerApi::CopyOffsets(const CallContext& call, internal::v1::CopyOffsetsRequest request,
                          Reply<internal::v1::CopyOffsetsResponse> reply) {
  mirror::kCopyOffsetsCall.Receive(call, std::move(request), std::move(reply),
                                   std::bind_front(&Mirrors::CopyOffsets, mirrors_, self_));
}

}  // namespace catamaran::broker
