// MirrorApi: the calls that compare this cluster with a source.
#include "broker/front/api/mirror/mirror_api.h"
#include "metadata/image/security_rules.h"

namespace catamaran::broker {
namespace {

constexpr int kPreviewedAclsMax = 1'000;

v1::PreviewMirrorAclsResponse PreviewOf(mirror::AclPlan plan) {
  v1::PreviewMirrorAclsResponse response;
  for (const metadata::UpdateSecurityCommand& command : plan.commands) {
    for (const metadata::Acl& acl : command.add_acls) {
      response.set_acl_count(response.acl_count() + 1);
      if (response.acls_size() < kPreviewedAclsMax) response.add_acls(Describe(acl));
    }
  }
  plan.problems.AddAll(plan.notes.all());
  response.mutable_notes()->Assign(plan.problems.all().begin(), plan.problems.all().end());
  return response;
}

v1::VerifyMirrorResponse VerifiedOf(const mirror::VerifyResult& result) {
  v1::VerifyMirrorResponse response;
  response.set_finished(result.is_finished);
  response.set_record_count(result.records);
  if (!result.is_finished) return response;
  response.mutable_differences()->Assign(result.differences.all().begin(),
                                         result.differences.all().end());
  response.mutable_notes()->Assign(result.notes.all().begin(), result.notes.all().end());
  response.set_group_count(result.groups);
  response.set_partial(result.is_partial);
  response.set_unreadable(result.is_unreadable);
  return response;
}

}  // namespace

void MirrorApi::PreviewMirrorAcls(const CallContext& call, v1::PreviewMirrorAclsRequest request,
                                  Reply<v1::PreviewMirrorAclsResponse> reply) {
  const auto inspection = mirror::MirrorInspection::Begin(context_, call);
  if (!inspection.ok()) return reply(inspection.status());
  inspection->PreviewAcls(request.source(), SelectedNamesOf(request.selection()),
                          MirrorReply<mirror::AclPlan>(std::move(reply), PreviewOf));
}

void MirrorApi::VerifyMirror(const CallContext& call, v1::VerifyMirrorRequest request,
                             Reply<v1::VerifyMirrorResponse> reply) {
  const auto inspection = mirror::MirrorInspection::Begin(context_, call);
  if (!inspection.ok()) return reply(inspection.status());
  const auto found =
      std::make_shared<mirror::VerifyRequest>(mirror::VerifyRequest{.attempt = request.attempt()});
  const auto find = [inspection, request, found] {
    return inspection->FindVerifier(request.source(), request.topic(),
                                    PartitionIndex(request.partition()), found.get());
  };
  const auto here = [inspection, found](const v1::VerifyMirrorRequest& asked,
                                        Reply<v1::VerifyMirrorResponse> done) {
    inspection->Verify(asked.source(), *found,
                       MirrorReply<mirror::VerifyResult>(std::move(done), VerifiedOf));
  };
  context_->router.AtLeader<v1::VerifyMirrorRequest, v1::VerifyMirrorResponse>(
      call,
      {.method = Method::kVerifyMirror,
       .find = find,
       .request = [request] { return request; },
       .here = here,
       .deadline = context_->router.DeadlineOf(call, Duration(0)),
       .repeatable = true},
      std::move(reply));
}

}  // namespace catamaran::broker
