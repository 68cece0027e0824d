// Calls that any broker takes and the leader of a partition answers.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/front/api/api_context.h"
#include "broker/front/api/remote_calls.h"
#include "broker/service/call.h"

namespace catamaran::broker {

// The pause before retrying a call that went to the wrong broker, so that new metadata can arrive.
inline constexpr Duration kRouteAgainAfter = std::chrono::milliseconds(50);
// How much longer this broker waits than the broker that it called, whose answer says more than a
// timeout would.
inline constexpr Duration kRemoteAnswerGrace = std::chrono::seconds(1);

// Whether calls that this broker can't serve are forwarded to one that can.
bool SendsOn(const ApiContext& context, const CallContext& call);

// The broker that serves a call for the partition, according to the metadata of `topic`: this one,
// or the leader if the call can be forwarded. Errors: as TopicCatalog::CheckLeader.
absl::StatusOr<BrokerId> FindServer(const ApiContext& context, const CallContext& call,
                                    const CatalogTopic& topic, PartitionIndex partition);

// Whether stale metadata on either broker might have caused this rejection. Nothing was done.
bool IsMisrouted(const absl::Status& status);
// What a client is told when a call was misrouted twice: kLeaderUnknown.
absl::Status MisroutedTwice(const absl::Status& status);

// One unary call, served here or forwarded. If it went to the wrong broker, it is retried once with
// the current metadata.
template <class Request, class Response>
class LeaderCall : public std::enable_shared_from_this<LeaderCall<Request, Response>> {
 public:
  struct Parts {
    Method method;
    // Returns the broker that serves the call now.
    std::function<absl::StatusOr<BrokerId>()> find;
    // Builds the request for the current attempt.
    std::function<Request()> request;
    // The handler of this broker.
    std::function<void(const CallContext&, Request, Reply<Response>)> here;
    // Returns an error inside the response that applies to all of it. Can be empty.
    std::function<absl::Status(const Response&)> error_in;
    MonotonicTime deadline = kNever;  // of another broker's answer
    // The call is idempotent, so it is also retried after an unknown outcome.
    bool repeatable = false;
  };

  // `context` must outlive the call.
  static void Start(const ApiContext* context, const CallContext& call, Parts parts,
                    Reply<Response> reply) {
    auto self = std::make_shared<LeaderCall>(context, call, std::move(parts), std::move(reply));
    self->Try(/*may_try_again=*/SendsOn(*context, call));
  }
  LeaderCall(const ApiContext* context, const CallContext& call, Parts parts, Reply<Response> reply)
      : context_(context), call_(call), parts_(std::move(parts)), reply_(std::move(reply)) {}

 private:
  void Try(bool may_try_again) {
    const absl::StatusOr<BrokerId> server = parts_.find();
    if (!server.ok()) {
      reply_(server.status());
      return;
    }
    auto answer = [self = this->shared_from_this(),
                   may_try_again](absl::StatusOr<Response> response) {
      self->OnAnswer(std::move(response), may_try_again);
    };
    if (*server == context_->catalog->self()) {
      parts_.here(call_, parts_.request(), std::move(answer));
      return;
    }
    RemoteCalls::CancelCall cancel =
        CallRemote<Response>(*context_->remote_calls, *server, parts_.method, call_.caller,
                             parts_.request(), parts_.deadline, std::move(answer));
    if (call_.cancellation != nullptr) call_.cancellation->OnCancel(std::move(cancel));
  }

  void OnAnswer(absl::StatusOr<Response> response, bool may_try_again) {
    absl::Status status = response.status();
    if (status.ok() && parts_.error_in != nullptr) status = parts_.error_in(*response);
    const bool again =
        IsMisrouted(status) || (parts_.repeatable && ReasonOf(status) == Reason::kOutcomeUnknown);
    if (status.ok() || !again || !SendsOn(*context_, call_)) {
      reply_(std::move(response));
    } else if (!may_try_again || context_->activity->stopping) {
      reply_(MisroutedTwice(status));
    } else {
      context_->executor->PostAt(
          context_->clock->Now() + kRouteAgainAfter,
          [self = this->shared_from_this()] { self->Try(/*may_try_again=*/false); });
    }
  }

  const ApiContext* const context_;
  const CallContext call_;
  const Parts parts_;
  Reply<Response> reply_;
};

}  // namespace catamaran::broker
