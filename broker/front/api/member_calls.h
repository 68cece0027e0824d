// Translates the requests of a member's core (client/core) into calls of the group handlers, and
// their answers into the core's events.
#pragma once

#include <functional>
#include <string>

#include "broker/front/api/group_api.h"
#include "broker/service/call.h"
#include "client/member/member_core.h"

namespace catamaran::broker {

// Sends a member's requests; `answered` gets the core's event, on any thread.
class MemberCalls {
 public:
  using Event = std::function<void(client::core::MemberCore&, MonotonicTime now)>;

  // `api` must outlive the calls.
  MemberCalls(GroupApi* api, Clock* clock, Caller caller, std::string group, std::string member_id)
      : api_(api),
        clock_(clock),
        caller_(std::move(caller)),
        group_(std::move(group)),
        member_id_(std::move(member_id)) {}

  void Heartbeat(client::core::SendHeartbeat request, std::function<void(Event)> answered) const;
  void Commit(const client::core::SendCommit& request, std::function<void(Event)> answered) const;
  void FetchPositions(const client::core::SendFetchPositions& request,
                      std::function<void(Event)> answered) const;

 private:
  CallContext ContextFor(Duration timeout) const {
    return {.deadline = clock_->Now() + timeout, .caller = caller_, .cancellation = nullptr};
  }

  GroupApi* const api_;
  Clock* const clock_;
  const Caller caller_;
  const std::string group_;
  const std::string member_id_;
};

}  // namespace catamaran::broker
