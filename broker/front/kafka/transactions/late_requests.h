// Requests that might be late ones of an earlier transaction (coordinator/rules/old_connection.h).
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "broker/coordinator/rules/old_connection.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/handler.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::kafka {

// The end of a connection that its client has given up arrives right behind its last request.
inline constexpr Duration kGivenUpWait = std::chrono::milliseconds(500);

// Calls `submit` with the connection's age, and `reply` with its result. If the request is a late
// one, it closes the connection in the place of that. A connection that is only older than the
// coordinator counts as new if it stays open, since kafkajs doesn't retry after a close.
template <class Answer>
void SubmitUnlessLate(const Call& call,
                      std::function<void(MonotonicTime connected_at, Reply<Answer>)> submit,
                      Reply<Answer> reply) {
  auto on_result = [call, submit, reply = std::move(reply)](absl::StatusOr<Answer> result) mutable {
    if (!IsOldConnection(result.status())) return reply(std::move(result));
    const std::string why(result.status().message());
    if (IsSurelyOldConnection(result.status())) return call.turn->Disconnect(why);
    const MonotonicTime now = call.context->service->clock->Now();
    call.executor->PostAt(now + kGivenUpWait, [=, reply = std::move(reply)]() mutable {
      if (call.cancellation->cancelled()) return call.turn->Disconnect(why);
      call.conversation->accepted_at = now;
      SubmitUnlessLate(call, submit, std::move(reply));
    });
  };
  submit(call.conversation->accepted_at, std::move(on_result));
}

}  // namespace catamaran::broker::kafka
