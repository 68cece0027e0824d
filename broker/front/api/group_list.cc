// GroupApi: all groups, of all coordinators.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/mutex.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/group_api.h"
#include "broker/front/api/group_convert.h"
#include "broker/front/api/remote_calls.h"

namespace catamaran::broker {
namespace {

constexpr Duration kListPatience = std::chrono::seconds(5);
// A token is a letter, to tell tokens from names, and then the name after which the page begins.
constexpr char kGroupTokenMark = 'a';

absl::Status CheckPage(const v1::ListGroupsRequest& request) {
  if (request.page_size() < 0) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("page_size is ", request.page_size(),
                                  ". Use 1 or more, or 0 for the default."),
                     {{"page_size", absl::StrCat(request.page_size())}});
  }
  const std::string& token = request.page_token();
  if (token.empty() || (token[0] == kGroupTokenMark && IsPrintableName(token.substr(1)))) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kInvalidArgument,
                   "The page token isn't valid. Pass next_page_token from the previous page, or "
                   "leave it empty for the first page.");
}

size_t PageSize(const v1::ListGroupsRequest& request) {
  const int32_t wanted = request.page_size() == 0 ? kListGroupsPageSizeMax : request.page_size();
  return static_cast<size_t>(std::min(wanted, kListGroupsPageSizeMax));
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
    page.set_next_page_token(kGroupTokenMark + page.groups(page.groups_size() - 1).group());
  }
  return page;
}

// Collects what each broker says, on any thread.
class GatheredGroups {
 public:
  GatheredGroups(size_t waiting, size_t page_size, Reply<v1::ListGroupsResponse> reply)
      : page_size_(page_size), waiting_(waiting), reply_(std::move(reply)) {}

  void Add(const absl::StatusOr<v1::ListGroupsResponse>& part) {
    v1::ListGroupsResponse page;
    {
      MutexLock lock(&mu_);
      if (part.ok()) {
        has_more_ = has_more_ || !part->next_page_token().empty();
        for (const auto& group : part->groups()) groups_[group.group()] = group;
        if (part->has_incomplete()) incomplete_ = part->incomplete();
      } else {
        incomplete_.emplace();
        ToProto(part.status(), &*incomplete_);
      }
      if (--waiting_ > 0) return;
      page = ToPage(groups_, page_size_, has_more_);
      if (incomplete_.has_value()) *page.mutable_incomplete() = *incomplete_;
    }
    reply_(std::move(page));
  }

 private:
  const size_t page_size_;
  Mutex mu_;
  size_t waiting_ ABSL_GUARDED_BY(mu_);
  Summaries groups_ ABSL_GUARDED_BY(mu_);
  bool has_more_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<v1::Error> incomplete_ ABSL_GUARDED_BY(mu_);
  Reply<v1::ListGroupsResponse> reply_;  // called by the last answer
};

}  // namespace

void GroupApi::ListGroups(const CallContext& call, v1::ListGroupsRequest request,
                          Reply<v1::ListGroupsResponse> reply) {
  if (absl::Status status = CheckPage(request); !status.ok()) return reply(status);
  RemoteCalls* const others = context_->remote_calls;
  if (call.forwarded || others == nullptr) return ListHere(request, std::move(reply));
  const metadata::TopicRef topic = image()->FindTopic(kOffsetsTopic);
  std::set<BrokerId> leaders;
  if (topic != nullptr) {
    for (const metadata::PartitionState& partition : topic->partitions) {
      leaders.insert(partition.leader);
    }
  }
  if (leaders.empty()) return reply(v1::ListGroupsResponse());
  auto gather =
      std::make_shared<GatheredGroups>(leaders.size(), PageSize(request), std::move(reply));
  const MonotonicTime deadline = std::min(call.deadline, context_->clock->Now() + kListPatience);
  const auto add = [gather](const absl::StatusOr<v1::ListGroupsResponse>& part) {
    gather->Add(part);
  };
  for (BrokerId leader : leaders) {
    if (leader == kNoBroker) {
      add(CoordinatorMoves("some groups have no coordinator"));
    } else if (leader == context_->catalog->self()) {
      ListHere(request, add);
    } else {
      CallRemote<v1::ListGroupsResponse>(*others, leader, Method::kListGroups, call.caller, request,
                                         deadline, add);
    }
  }
}

void GroupApi::ListHere(const v1::ListGroupsRequest& request, Reply<v1::ListGroupsResponse> reply) {
  const std::string after = request.page_token().empty() ? "" : request.page_token().substr(1);
  const size_t size = PageSize(request);
  auto groups = std::make_shared<Summaries>();
  groups_->Visit(
      [groups, after, size, self = context_->catalog->self()](const GroupCoordinator& core) {
        size_t count = 0;
        for (auto it = core.groups().upper_bound(after); it != core.groups().end(); ++it) {
          if (++count > size + 1) break;  // one more than fits: so there's a next page
          v1::ListGroupsResponse::Summary& summary = (*groups)[it->first];
          summary.set_group(it->first);
          summary.set_state(ToProto(PhaseOf(it->second)));
          summary.set_member_count(static_cast<int32_t>(MemberCount(it->second)));
          summary.set_coordinator_broker_id(self.value());
        }
      },
      [groups, size, reply = std::move(reply)](bool all) mutable {
        v1::ListGroupsResponse page = ToPage(*groups, size, /*has_more=*/false);
        if (!all)
          ToProto(CoordinatorMoves("some groups are still being loaded"),
                  page.mutable_incomplete());
        reply(std::move(page));
      });
}

}  // namespace catamaran::broker
