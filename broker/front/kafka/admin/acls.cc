// DescribeAcls, CreateAcls and DeleteAcls.
#include "broker/front/kafka/admin/changes.h"
#include "broker/front/kafka/admin/handlers.h"
#include "broker/service/admin/security.h"

namespace catamaran::broker::kafka {
namespace {

using metadata::Acl;

// Kafka's kinds of resources that Catamaran doesn't have: delegation tokens and users.
constexpr int8_t kForeignResourceMin = 6;
constexpr int8_t kForeignResourceMax = 7;

Acl ToAcl(const CreateAclsRequest::Creation& entry) {
  return {static_cast<metadata::AclResource>(entry.resource_type),
          static_cast<metadata::AclPattern>(entry.resource_pattern_type),
          entry.resource_name,
          entry.principal,
          entry.host,
          static_cast<metadata::AclOperation>(entry.operation),
          static_cast<metadata::AclEffect>(entry.permission_type)};
}

// None: no ACL can match. To Kafka, only null matches anything, and an empty text matches nothing.
template <class Filter>
std::optional<Acl> ToAclFilter(const Filter& entry) {
  const int8_t type = entry.resource_type_filter;
  if (entry.resource_name_filter == "" || entry.principal_filter == "" || entry.host_filter == "" ||
      (type >= kForeignResourceMin && type <= kForeignResourceMax)) {
    return std::nullopt;
  }
  return ToAcl({type, entry.resource_name_filter.value_or(""), entry.pattern_type_filter,
                entry.principal_filter.value_or(""), entry.host_filter.value_or(""),
                entry.operation, entry.permission_type});
}

DeleteAclsResponse::MatchingAcl ToMatchingAcl(const Acl& acl) {
  return {.resource_type = static_cast<int8_t>(acl.resource),
          .resource_name = acl.name,
          .pattern_type = static_cast<int8_t>(acl.pattern),
          .principal = acl.principal,
          .host = acl.host,
          .operation = static_cast<int8_t>(acl.operation),
          .permission_type = static_cast<int8_t>(acl.effect)};
}

DescribeAclsResponse DescribeMatchingAcls(const Call& call, const DescribeAclsRequest& request) {
  const ServiceContext& service = *call.context->service;
  const std::optional<Acl> filter = ToAclFilter(request);
  DescribeAclsResponse response;
  if (!filter.has_value()) {
    SetOutcome(ImageFor(service, call.caller, Operation::kDescribe).status(), &response);
    return response;
  }
  const absl::StatusOr<std::vector<Acl>> acls = ListAcls(service, call.caller, *filter);
  SetOutcome(acls.status(), &response);
  if (!acls.ok()) return response;
  auto& resources = response.resources;
  for (const Acl& acl : *acls) {
    const DeleteAclsResponse::MatchingAcl one = ToMatchingAcl(acl);
    if (resources.empty() || resources.back().resource_type != one.resource_type ||
        resources.back().resource_name != acl.name ||
        resources.back().pattern_type != one.pattern_type) {
      resources.push_back({one.resource_type, acl.name, one.pattern_type});
    }
    resources.back().acls.push_back({acl.principal, acl.host, one.operation, one.permission_type});
  }
  return response;
}

}  // namespace

// On the pool, since a cluster can have too many ACLs for a shard.
void ServeDescribeAcls(const Call& call, DescribeAclsRequest request,
                       Respond<DescribeAclsResponse> respond) {
  call.context->service->RunOnPool(
      [call, request = std::move(request), respond = std::move(respond)]() mutable {
        respond(DescribeMatchingAcls(call, request));
      });
}

void ServeCreateAcls(const Call& call, CreateAclsRequest request,
                     Respond<CreateAclsResponse> respond) {
  const ServiceContext& service = *call.context->service;
  const auto response = Gather(std::move(respond));
  response->results.resize(request.creations.size(), {kUnanswered});
  JointChange<CreateAclsResponse::Result> change(call, Operation::kAlter);
  std::vector<Acl> acls;
  for (size_t i = 0; i < request.creations.size(); ++i) {
    Acl acl = ToAcl(request.creations[i]);
    if (change.Add(metadata::CheckAcl(acl), &response->results[i])) acls.push_back(std::move(acl));
  }
  if (acls.empty()) return;
  CreateAcls(service, call.caller, std::move(acls), OptionsWithoutTimeout(call),
             [response, change](const auto& answer) { change.End(answer.status()); });
}

void ServeDeleteAcls(const Call& call, DeleteAclsRequest request,
                     Respond<DeleteAclsResponse> respond) {
  const ServiceContext& service = *call.context->service;
  const auto response = Gather(std::move(respond));
  response->filter_results.resize(request.filters.size(), {kUnanswered});
  JointChange<DeleteAclsResponse::FilterResult> change(call, Operation::kAlter);
  std::vector<Acl> filters;
  for (size_t i = 0; i < request.filters.size(); ++i) {
    const std::optional<Acl> filter = ToAclFilter(request.filters[i]);
    if (!filter.has_value()) {
      SetOutcome(change.allowed(), &response->filter_results[i]);
    } else if (change.Add(metadata::CheckAclFilter(*filter), &response->filter_results[i])) {
      filters.push_back(*filter);
    }
  }
  if (filters.empty()) return;
  auto done = [response, change, filters](const absl::StatusOr<metadata::SecurityAnswer>& answer) {
    change.End(answer.status());
    if (!answer.ok()) return;
    // An ACL is listed once, for the first filter that matches it.
    metadata::SecurityState::Acls left(answer->acls_removed.begin(), answer->acls_removed.end());
    for (size_t i = 0; i < filters.size(); ++i) {
      std::vector<Acl> matched;
      metadata::ForEachMatch(left, filters[i], [&](const Acl& acl) { matched.push_back(acl); });
      for (const Acl& acl : matched) {
        change.entries()[i]->matching_acls.push_back(ToMatchingAcl(acl));
        left.erase(acl);
      }
    }
  };
  DeleteAcls(service, call.caller, std::move(filters), OptionsWithoutTimeout(call),
             std::move(done));
}

}  // namespace catamaran::broker::kafka
