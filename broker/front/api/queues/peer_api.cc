#include "broker/front/api/queues/peer_api.h"

#include <utility>

#include "broker/front/api/peer_call.h"
#include "broker/front/api/queues/peer_messages.h"
#include "broker/service/queues/peer.h"

namespace catamaran::broker {
namespace {

// Calls serve(request, reply) with the values of the messages.
template <class Answer, class Request, class Response, class Serve>
void ServeQueuePeer(const CallContext& call, const Request& message, Reply<Response> reply,
                    Serve serve) {
  auto request = queue_messages::Parse(message);
  if (absl::Status status = CheckPeerCall(call, request.has_value()); !status.ok()) {
    return reply(status);
  }
  serve(*std::move(request), [done = std::move(reply)](absl::StatusOr<Answer> answer) mutable {
    if (!answer.ok()) return done(answer.status());
    done(queue_messages::Encode(*std::move(answer)));
  });
}

}  // namespace

void QueuePeerApi::StoreQueue(const CallContext& call, internal::v1::StoreQueueRequest request,
                              Reply<internal::v1::StoreQueueResponse> reply) {
  ServeQueuePeer<StoreQueueAnswer>(call, request, std::move(reply),
                                   [this](StoreQueueCommand command, Reply<StoreQueueAnswer> done) {
                                     command.reply = std::move(done);
                                     here_->Store(std::move(command));
                                   });
}

void QueuePeerApi::AcquireRecords(const CallContext& call,
                                  internal::v1::AcquireRecordsRequest request,
                                  Reply<internal::v1::AcquireRecordsResponse> reply) {
  ServeQueuePeer<AcquireAnswer>(call, request, std::move(reply), [&](auto asked, auto done) {
    here_->Acquire(std::move(asked), call.cancellation, std::move(done));
  });
}

void QueuePeerApi::SettleRecords(const CallContext& call,
                                 internal::v1::SettleRecordsRequest request,
                                 Reply<internal::v1::SettleRecordsResponse> reply) {
  ServeQueuePeer<std::vector<absl::Status>>(
      call, request, std::move(reply),
      [this](auto asked, auto done) { here_->Settle(std::move(asked), std::move(done)); });
}

void QueuePeerApi::InspectQueues(const CallContext& call,
                                 internal::v1::InspectQueuesRequest request,
                                 Reply<internal::v1::InspectQueuesResponse> reply) {
  ServeQueuePeer<QueueReports>(call, request, std::move(reply), [this](auto asked, auto done) {
    here_->Inspect(std::move(asked), std::move(done));
  });
}

}  // namespace catamaran::broker
