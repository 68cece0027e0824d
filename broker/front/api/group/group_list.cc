// GroupApi: all groups, of all coordinators.
#include <map>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/group/group_convert.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/routing/router.h"
#include "broker/routing/wire_error.h"
#include "broker/service/groups.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kListGroupsPageSizeMax = 1'000;

absl::Status CheckPage(const v1::ListGroupsRequest& request) {
  CATAMARAN_RETURN_IF_ERROR(
      PageSizeOf(request.page_size(), kListGroupsPageSizeMax, kListGroupsPageSizeMax).status());
  return GroupBeforePage(request.page_token()).status();
}

size_t PageSize(const v1::ListGroupsRequest& request) {
  return static_cast<size_t>(
      *PageSizeOf(request.page_size(), kListGroupsPageSizeMax, kListGroupsPageSizeMax));
}

using Summaries = std::map<std::string, v1::ListGroupsResponse::Summary>;

// The first page of `groups`. `has_more`: some source had more groups than it returned.
v1::ListGroupsResponse ToPage(const Summaries& groups, size_t size, bool has_more) {
  v1::ListGroupsResponse page;
  for (const auto& [name, group] : groups) {
    if (static_cast<size_t>(page.groups_size()) == size) {
      has_more = true;
      break;
    }
    *page.add_groups() = group;
  }
  if (has_more && page.groups_size() > 0) {
    page.set_next_page_token(PageTokenAfter(page.groups(page.groups_size() - 1).group()));
  }
  return page;
}

// What the brokers have said.
struct GatheredGroups {
  Summaries groups;
  bool has_more = false;
  std::optional<v1::Error> incomplete;

  void Add(const absl::StatusOr<v1::ListGroupsResponse>& part) {
    if (!part.ok()) return ToProto(part.status(), &incomplete.emplace());
    has_more = has_more || !part->next_page_token().empty();
    for (const auto& group : part->groups()) groups[group.group()] = group;
    if (part->has_incomplete()) incomplete = part->incomplete();
  }
};

void ListGroupsHere(const ServiceContext* context, const CallContext& call,
                    const v1::ListGroupsRequest& request, Reply<v1::ListGroupsResponse> reply) {
  const std::string after = *GroupBeforePage(request.page_token());
  const size_t size = PageSize(request);
  // One more than fits: so there's a next page.
  context->groups->List(
      call, after, size + 1,
      [context, size, reply = std::move(reply)](const GroupListing& listing) mutable {
        Summaries groups;
        for (const GroupSummary& group : listing.groups) {
          v1::ListGroupsResponse::Summary& summary = groups[group.name];
          summary.set_group(group.name);
          summary.set_state(ToProto(group.phase));
          summary.set_member_count(group.member_count);
          summary.set_owner(Shown(group.owner));
          summary.set_coordinator_broker_id(context->self.value());
        }
        v1::ListGroupsResponse page = ToPage(groups, size, /*has_more=*/false);
        if (!listing.is_whole) {
          ToProto(CoordinatorMoves("some groups are still being loaded"),
                  page.mutable_incomplete());
        }
        reply(std::move(page));
      },
      request.topic());
}

}  // namespace

void GroupApi::ListGroups(const CallContext& call, v1::ListGroupsRequest request,
                          Reply<v1::ListGroupsResponse> reply) {
  if (absl::Status status = CheckPage(request); !status.ok()) return reply(status);
  context_->router.AtAllCoordinators<v1::ListGroupsRequest, v1::ListGroupsResponse>(
      call, context_->groups->Coordinators(),
      {Method::kListGroups, kGroupSubject, request,
       std::bind_front(ListGroupsHere, context_, call)},
      [size = PageSize(request), reply = std::move(reply)](const auto& parts) mutable {
        GatheredGroups all;
        for (const auto& part : parts) all.Add(part);
        v1::ListGroupsResponse page = ToPage(all.groups, size, all.has_more);
        if (all.incomplete.has_value()) *page.mutable_incomplete() = *all.incomplete;
        reply(std::move(page));
      });
}

}  // namespace catamaran::broker
