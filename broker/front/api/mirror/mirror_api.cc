// MirrorApi: the calls that change something.
#include "broker/front/api/mirror/mirror_api.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/mirror/service/changes.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker {
namespace {

using mirror::Commands;

// Checks the right, and audits the outcome. Another broker might have made the last change.
template <class Request, class Response, class Serve>
void ServeMirrorChange(const ServiceContext* context, const CallContext& call,
                       std::string_view action, Request request, Reply<Response> reply,
                       Serve serve) {
  const auto image = ImageFor(*context, call.caller, Operation::kAlter);
  if (!image.ok()) return reply(image.status());
  if (!call.forwarded) {
    reply = Audited(context->security.audit, call.caller,
                    {{action, "cluster", "", request.ShortDebugString().substr(0, 1'000)}},
                    std::move(reply));
  }
  context->RunOnPoolWhenCurrent([context, call, request = std::move(request),
                                 reply = std::move(reply), serve](bool is_current) mutable {
    if (!is_current)
      return reply(MakeError(Reason::kLeaderUnknown,
                             "This broker can't reach the controller. Retry after a short pause."));
    const metadata::ImageRef current = context->metadata->image();
    absl::Status status = CheckMirrorsLevel(*current);
    if (status.ok())
      status = serve(call, *context, *current, request, reply);  // takes `reply` if it's OK
    if (!status.ok()) reply(status);
  });
}

template <class Response>
absl::Status SubmitForMirror(const ServiceContext& context, const CallContext& call,
                             Commands commands, Response response, Reply<Response>& reply) {
  mirror::SubmitChanges(context, call.caller, std::move(commands),
                        [response, then = std::move(reply)](const absl::Status& status) mutable {
                          status.ok() ? then(response) : then(status);
                        });
  return absl::OkStatus();
}

absl::Status SetRate(int64_t bytes_per_second, metadata::Mirror* mirror) {
  mirror->bytes_per_second = bytes_per_second;
  if (bytes_per_second == 0 || bytes_per_second >= 1'024) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   "Use a rate of 1,024 bytes per second or more, or 0 for no limit.");
}

absl::Status CreateChecked(const CallContext& call, const ServiceContext& context,
                           const metadata::MetadataImage& image,
                           const v1::CreateMirrorRequest& request,
                           Reply<v1::CreateMirrorResponse>& reply) {
  const metadata::Mirror known = FindMirror(image, request.source()).value_or(metadata::Mirror());
  metadata::Mirror state{request.source(), known.revision, known.cluster_id};
  CATAMARAN_RETURN_IF_ERROR(SetSelection(request.selection(), &state));
  CATAMARAN_RETURN_IF_ERROR(SetRate(request.bytes_per_second(), &state));
  if (request.from_ms() < 0)
    return MakeError(Reason::kInvalidArgument, "`from_ms` can't be negative.");
  if (request.has_from_ms()) state.from = TimestampMs(request.from_ms());
  if (request.adopt())
    state.adopts_since = known.adopts_since > 0 ? known.adopts_since : image.revision().value();
  v1::CreateMirrorResponse response;
  response.set_created(true);
  if (known.revision != 0) {
    if (state == known) return SubmitForMirror(context, call, {}, response, reply);
    return MakeError(Reason::kInvalidArgument, Cat("The mirror '", state.name,
                                                   "' exists already. 'catamaran mirror describe' "
                                                   "shows it, and 'mirror alter' changes it."));
  }
  v1::CheckSourceRequest check;
  check.set_source(request.source());
  *check.mutable_selection() = request.selection();
  MirrorApi(&context).CheckSource(
      call, check,
      [&context, call, state, response,
       then = std::move(reply)](const absl::StatusOr<v1::CheckSourceResponse>& checked) mutable {
        if (!checked.ok()) return then(checked.status());
        *response.mutable_check() = *checked;
        response.set_created(
            absl::c_all_of(checked->brokers(), std::mem_fn(&v1::SourceCheck::passed)));
        if (!response.created()) return then(response);
        state.cluster_id = checked->brokers(0).cluster_id();
        SubmitForMirror(context, call, {metadata::UpdateMirrorCommand{state}}, response, then)
            .IgnoreError();
      });
  return absl::OkStatus();
}

absl::Status UpdateKnown(const CallContext& call, const ServiceContext& context,
                         const metadata::MetadataImage& image,
                         const v1::UpdateMirrorRequest& request,
                         Reply<v1::UpdateMirrorResponse>& reply) {
  CATAMARAN_ASSIGN_OR_RETURN(metadata::Mirror state, FindMirror(image, request.source()));
  if ((request.has_selection() || request.adopt()) && state.is_promoted)
    return MakeError(Reason::kInvalidArgument,
                     "The mirror is promoted. To copy more, delete it and create it again.");
  if (request.has_selection()) CATAMARAN_RETURN_IF_ERROR(SetSelection(request.selection(), &state));
  if (request.has_bytes_per_second())
    CATAMARAN_RETURN_IF_ERROR(SetRate(request.bytes_per_second(), &state));
  if (request.has_paused()) state.is_paused = request.paused();
  if (request.has_adopt() && request.adopt() != (state.adopts_since > 0))
    state.adopts_since = request.adopt() ? image.revision().value() : 0;
  v1::UpdateMirrorResponse response;
  response.set_changed(state != image.mirrors().at(state.name));
  return SubmitForMirror(context, call, mirror::PlanUpdate({state}, image), response, reply);
}

absl::Status DeleteKnown(const CallContext& call, const ServiceContext& context,
                         const metadata::MetadataImage& image,
                         const v1::DeleteMirrorRequest& request,
                         Reply<v1::DeleteMirrorResponse>& reply) {
  const absl::StatusOr<metadata::Mirror> state = FindMirror(image, request.source());
  v1::DeleteMirrorResponse response;
  response.set_changed(state.ok());
  Commands commands;
  if (state.ok())
    commands = mirror::PlanUpdate({{state->name, state->revision}, /*removes=*/true}, image);
  return SubmitForMirror(context, call, commands, response, reply);
}

absl::Status ResumeTopic(const CallContext& call, const ServiceContext& context,
                         const metadata::MetadataImage& image,
                         const v1::ResumeMirrorRequest& request,
                         Reply<v1::ResumeMirrorResponse>& reply) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::Mirror mirror, FindMirror(image, request.source()));
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::TopicRef topic,
                             FindMirrored(image, mirror, request.topic()));
  if (!topic->mirror->follows())
    return MakeError(Reason::kInvalidArgument, Cat("Topic '", topic->name, "' is promoted."));
  const mirror::Resumption plan = mirror::PlanResumption(
      *topic, {request.accept_loss_revision(), request.rewind_revision()},
      request.has_follows_deletions() ? std::optional(request.follows_deletions()) : std::nullopt);
  v1::ResumeMirrorResponse response;
  response.set_resumed_count(static_cast<int32_t>(plan.partitions));
  return SubmitForMirror(context, call, plan.commands, response, reply);
}

absl::Status PromoteAtController(const CallContext& call, const ServiceContext& context,
                                 const metadata::MetadataImage& image,
                                 const v1::PromoteMirrorRequest& request,
                                 Reply<v1::PromoteMirrorResponse>& reply) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::Mirror state, FindMirror(image, request.source()));
  for (const std::string& name : request.topics())
    CATAMARAN_RETURN_IF_ERROR(FindMirrored(image, state, name).status());
  const Router& router = context.router;
  if (router.Forwards(call) && router.IsRemote(image.controller())) {
    router.Call<v1::PromoteMirrorResponse>(image.controller(), Method::kPromoteMirror, call.caller,
                                           request, router.DeadlineOf(call, Duration(0)),
                                           std::move(reply));
    return absl::OkStatus();
  }
  context.mirrors->Promote(
      state.name,
      {{request.topics().begin(), request.topics().end()},
       request.force(),
       request.writers_stopped()},
      [then = std::move(reply)](const absl::StatusOr<mirror::PromotionResult>& result) mutable {
        if (!result.ok()) return then(result.status());
        v1::PromoteMirrorResponse response;
        response.set_finished(result->is_finished);
        response.mutable_obstacles()->Assign(result->obstacles.begin(), result->obstacles.end());
        response.mutable_notes()->Assign(result->notes.begin(), result->notes.end());
        then(response);
      });
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<mirror::Selection> SelectionOf(const v1::SourceSelection& selected) {
  using enum mirror::SourceResource;
  const auto& topics = selected.topics();
  const auto& groups = selected.groups();
  const auto& subjects = selected.subjects();
  if (topics.empty())
    return MakeError(Reason::kInvalidArgument, "Select topics, or all of them with \"*\".");
  mirror::Selection selection{.acls = selected.acls()};
  CATAMARAN_ASSIGN_OR_RETURN(selection.topics,
                             mirror::NameChoice::Of(kTopic, {topics.begin(), topics.end()}));
  CATAMARAN_ASSIGN_OR_RETURN(selection.groups,
                             mirror::NameChoice::Of(kGroup, {groups.begin(), groups.end()}));
  CATAMARAN_ASSIGN_OR_RETURN(selection.subjects,
                             mirror::NameChoice::Of(kSubject, {subjects.begin(), subjects.end()}));
  return selection;
}

absl::Status SetSelection(const v1::SourceSelection& selected, metadata::Mirror* mirror) {
  CATAMARAN_RETURN_IF_ERROR(SelectionOf(selected).status());
  mirror->topics = {selected.topics().begin(), selected.topics().end()};
  mirror->groups = {selected.groups().begin(), selected.groups().end()};
  mirror->subjects = {selected.subjects().begin(), selected.subjects().end()};
  mirror->copies_acls = selected.acls();
  return absl::OkStatus();
}

void MirrorApi::CreateMirror(const CallContext& call, v1::CreateMirrorRequest request,
                             Reply<v1::CreateMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "create_mirror", std::move(request), std::move(reply),
                    CreateChecked);
}

void MirrorApi::UpdateMirror(const CallContext& call, v1::UpdateMirrorRequest request,
                             Reply<v1::UpdateMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "update_mirror", std::move(request), std::move(reply),
                    UpdateKnown);
}

void MirrorApi::DeleteMirror(const CallContext& call, v1::DeleteMirrorRequest request,
                             Reply<v1::DeleteMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "delete_mirror", std::move(request), std::move(reply),
                    DeleteKnown);
}

void MirrorApi::ResumeMirror(const CallContext& call, v1::ResumeMirrorRequest request,
                             Reply<v1::ResumeMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "resume_mirror", std::move(request), std::move(reply),
                    ResumeTopic);
}

void MirrorApi::PromoteMirror(const CallContext& call, v1::PromoteMirrorRequest request,
                              Reply<v1::PromoteMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "promote_mirror", std::move(request), std::move(reply),
                    PromoteAtController);
}

void MirrorApi::ReturnMirror(const CallContext& call, v1::ReturnMirrorRequest request,
                             Reply<v1::ReturnMirrorResponse> reply) {
  ServeMirrorChange(context_, call, "return_mirror", std::move(request), std::move(reply),
                    ReturnAtController);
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
