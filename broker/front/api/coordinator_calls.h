// Takes calls about consumer groups and queues to their coordinators.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/join.h"
#include "broker/front/api/api_context.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/remote_calls.h"
#include "broker/service/groups.h"

namespace catamaran::broker {

// The time that another broker has to answer, in addition to the call's wait time.
inline constexpr Duration kCoordinatorCallTime = std::chrono::seconds(15);

// `coordinator` is another broker.
template <class Request, class Response>
void ForwardToCoordinator(const ApiContext& context, const CallContext& call, BrokerId coordinator,
                          Method method, const Request& request, Duration wait,
                          Reply<Response> reply) {
  if (call.forwarded || context.remote_calls == nullptr) {
    return reply(CoordinatorMoves("another broker is now the coordinator"));
  }
  const MonotonicTime until = context.clock->Now() + wait + kCoordinatorCallTime;
  CallRemote<Response>(*context.remote_calls, coordinator, method, call.caller, request,
                       std::min(call.deadline, until), std::move(reply));
}

// Collects the answers of all brokers that coordinate groups, in any order. `here` gives this
// broker's, which is the only one for a forwarded call.
template <class Response, class Request, class Here>
void AskAllCoordinators(const ApiContext& context, const Groups& groups, const CallContext& call,
                        Method method, const Request& request, Duration patience, const Here& here,
                        absl::AnyInvocable<void(std::vector<absl::StatusOr<Response>>)> done) {
  using Parts = std::vector<absl::StatusOr<Response>>;
  const bool is_alone = call.forwarded || context.remote_calls == nullptr;
  const std::set<BrokerId> leaders = is_alone ? std::set{context.self} : groups.Coordinators();
  const auto join = Join<Parts>::Of(leaders.size(), {}, std::move(done));
  const auto add = [join](absl::StatusOr<Response> part) {
    join->Add([&](Parts& parts) { parts.push_back(std::move(part)); });
  };
  const MonotonicTime deadline = std::min(call.deadline, context.clock->Now() + patience);
  for (BrokerId leader : leaders) {
    if (leader == context.self) {
      here(add);
    } else if (leader == kNoBroker) {
      add(CoordinatorMoves("some groups have no coordinator"));
    } else {
      CallRemote<Response>(*context.remote_calls, leader, method, call.caller, request, deadline,
                           add);
    }
  }
}

// A token is a letter, to tell tokens from names, and then the name after which the page begins.
inline std::string PageTokenAfter(const std::string& group) { return 'a' + group; }
inline absl::StatusOr<std::string> GroupBeforePage(const std::string& token) {
  if (token.empty()) return token;
  if (token[0] == 'a' && IsPrintableName(token.substr(1))) return token.substr(1);
  return InvalidPageToken();
}

}  // namespace catamaran::broker
