// A unary call: decode, take a credit, hand over; the reply comes back on any thread.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "broker/front/admission.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/remote_calls.h"
#include "broker/front/grpc/callers.h"
#include "broker/front/grpc/message_codec.h"
#include "broker/front/grpc/status.h"
#include "broker/metrics/metrics.h"
#include "broker/service/call.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {

// The caller's deadline on our clock; kNever when there is none.
inline MonotonicTime DeadlineOf(grpc::ServerContextBase& context, Clock& clock) {
  gpr_timespec deadline = context.raw_deadline();
  if (gpr_time_cmp(deadline, gpr_inf_future(deadline.clock_type)) >= 0) return kNever;
  gpr_timespec left = gpr_time_sub(deadline, gpr_now(deadline.clock_type));
  return clock.Now() + std::chrono::seconds(left.tv_sec) + std::chrono::nanoseconds(left.tv_nsec);
}

// What every reactor of a listener needs.
struct RpcShared {
  Clock* clock = nullptr;
  Counters* counters = nullptr;
  ApiHandlers handlers;
  std::shared_ptr<Admission> admission;
  Listener listener = Listener::kClients;

  // Brokers forward no streams: on their listener, one would outlast the calls at a stop.
  absl::StatusOr<Admission::Ticket> AdmitStream(const std::string& connection) const {
    if (listener == Listener::kClients) return admission->AdmitStream(connection);
    return MakeError(Reason::kNotSupported,
                     "This port is for other brokers, and takes no streams. Use the port for "
                     "clients.");
  }
  CallContext CallOf(grpc::ServerContextBase& context) const {
    CallContext call;
    call.deadline = DeadlineOf(context, *clock);
    call.caller = CallerOf(context, listener);
    call.forwarded = listener == Listener::kBrokers;
    return call;
  }
};

// Owned by gRPC: deletes itself in OnDone, after Answer() or End().
class UnaryCall final : public grpc::ServerUnaryReactor {
 public:
  UnaryCall(std::shared_ptr<const RpcShared> shared, Method method,
            grpc::CallbackServerContext* context, grpc::ByteBuffer* response);

  // Takes a credit, decodes `bytes` and frees them. nullopt: the call was refused, and has ended.
  std::optional<CallContext> Begin(const MessageSizes& sizes, grpc::ByteBuffer* bytes,
                                   google::protobuf::Message* request);
  // One of these, once, on any thread.
  void Answer(grpc::ByteBuffer bytes);
  void End(const absl::Status& status);

  // Neither reaction blocks. Otherwise gRPC would wake one more thread for each.
  bool InternalInlineable() override { return true; }
  void OnCancel() override { cancellation_->Cancel(); }
  void OnDone() override;

 private:
  class UntakenAnswer;

  const std::shared_ptr<const RpcShared> shared_;
  const Method method_;
  grpc::CallbackServerContext* const context_;
  grpc::ByteBuffer* const response_;
  const MonotonicTime start_;
  const std::string connection_;
  const std::shared_ptr<CallCancellation> cancellation_ = std::make_shared<CallCancellation>();
  std::optional<Admission::Ticket> ticket_;
  // An answer with records is accounted until gRPC has handed it to the connection.
  std::shared_ptr<UntakenAnswer> untaken_;
  StreamCredit answer_;
};

// Calls `(api->*handler)(call, request, reply)`. It's compiled for each method, so all that doesn't
// depend on the types is in UnaryCall.
template <class Api, class Request, class Response>
grpc::ServerUnaryReactor* ServeUnary(
    const std::shared_ptr<const RpcShared>& shared, Method method,
    grpc::CallbackServerContext* context, const grpc::ByteBuffer* bytes, grpc::ByteBuffer* response,
    Api* api, void (Api::*handler)(const CallContext&, Request, Reply<Response>)) {
  auto* const unary = new UnaryCall(shared, method, context, response);
  Request request;
  if (const auto call =
          unary->Begin(SizesOf<Request>(), const_cast<grpc::ByteBuffer*>(bytes), &request)) {
    (api->*handler)(*call, std::move(request), [unary](absl::StatusOr<Response> result) {
      result.ok() ? unary->Answer(Encode(*std::move(result))) : unary->End(result.status());
    });
  }
  return unary;
}

}  // namespace catamaran::broker
