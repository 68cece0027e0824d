// A unary call: identify the caller, take a credit, decode, hand over; the reply comes back on any
// thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "base/error.h"
#include "broker/front/admission.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/waiting_read.h"
#include "broker/front/grpc/callers.h"
#include "broker/front/grpc/interceptor.h"
#include "broker/front/grpc/message_codec.h"
#include "broker/front/grpc/status.h"
#include "broker/methods/call.h"
#include "broker/metrics/metrics.h"
#include "broker/routing/remote_calls.h"
#include "broker/service/streams/hand_over.h"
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
  ListenerKind listener = ListenerKind::kClients;
  std::shared_ptr<Interceptor> interceptor;
  std::shared_ptr<StreamHandOver> hand_over;
  // Of the calls of kWritePart in progress.
  std::shared_ptr<std::atomic<int64_t>> part_bytes = std::make_shared<std::atomic<int64_t>>(0);

  // Brokers forward no streams: on their listener, one would outlast the calls at a stop.
  absl::StatusOr<Admission::Ticket> AdmitStream(const Sender& connection) const {
    if (listener == ListenerKind::kClients) return admission->AdmitStream(connection);
    return MakeError(Reason::kNotSupported,
                     "This port is for other brokers, and takes no streams. Use the port for "
                     "clients.");
  }
  Sender SenderOf(const grpc::ServerContextBase& context, const Caller& caller) const {
    return {context.peer(), interceptor->OwnerOf(caller)};
  }
  // The first step of every call. An error means that the caller is rejected.
  absl::Status Identify(grpc::ServerContextBase& context, CallContext* call) const {
    call->deadline = DeadlineOf(context, *clock);
    call->caller = CallerOf(context, listener);
    call->forwarded = listener == ListenerKind::kBrokers;
    return call->forwarded ? absl::OkStatus() : interceptor->Identify(context, &call->caller);
  }
};

// Owned by gRPC: deletes itself in OnDone, after Answer() or End(), and after gRPC has got it.
class UnaryCall final : public grpc::ServerUnaryReactor {
 public:
  // Shared by two parties that could end the call. Only the first to exchange it for null does.
  using Claim = std::shared_ptr<std::atomic<UnaryCall*>>;

  UnaryCall(std::shared_ptr<const RpcShared> shared, Method method,
            grpc::CallbackServerContext* context, grpc::ByteBuffer* response);

  // Takes a credit, decodes `bytes` and frees them. False: the call was refused, and has ended.
  bool Begin(const MessageSizes& sizes, grpc::ByteBuffer* bytes,
             google::protobuf::Message* request);
  const CallContext& call() const { return call_; }
  // Ends the call if its login or the right to `read` ends before the handler's reply.
  Claim WhileAllowed(WaitingRead read);
  // The handler has returned.
  void Dispatched() const { shared_->interceptor->quotas().ChargeTime(call_.caller, identified_); }

  // Call either Answer or End, once, on any thread.
  template <class Response>
  void Answer(absl::StatusOr<Response> result) {
    if (!result.ok()) return End(result.status());
    if constexpr (std::is_base_of_v<google::protobuf::Message, Response>) {
      shared_->interceptor->UseOwnAddresses(&*result);
    }
    Send(Encode(*std::move(result)));
  }
  void End(const absl::Status& status);

  // Neither reaction blocks. Otherwise gRPC would wake one more thread for each.
  bool InternalInlineable() override { return true; }
  void OnCancel() override {
    cancellation_->Cancel();
    pause_.Cancel();
  }
  void OnDone() override;

 private:
  class UntakenAnswer;

  absl::Status CheckDebt() const {
    return shared_->interceptor->quotas().CheckDebt(call_.caller, method_);
  }
  absl::StatusOr<Admission::Ticket> Admit(const RequestSize& size);
  void Owe(Duration pause);
  void Send(grpc::ByteBuffer bytes);

  const std::shared_ptr<const RpcShared> shared_;
  const Method method_;
  grpc::CallbackServerContext* const context_;
  grpc::ByteBuffer* const response_;
  const MonotonicTime start_;
  Sender connection_ = "";  // once the caller is known
  const std::shared_ptr<CallCancellation> cancellation_ = std::make_shared<CallCancellation>();
  CallContext call_;
  MonotonicTime identified_;
  std::shared_ptr<const void> checking_;
  std::optional<MonotonicTime> answer_at_;  // because of a quota
  CallCancellation pause_;                  // ends the wait for `answer_at_`
  std::optional<Admission::Ticket> ticket_;
  StreamCredit part_;  // the bytes of a kWritePart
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
  if (!unary->Begin(SizesOf<Request>(), const_cast<grpc::ByteBuffer*>(bytes), &request)) {
    return unary;
  }
  UnaryCall::Claim claim;
  if constexpr (requires { request.max_wait_ms(); }) {
    if (shared->interceptor->rechecks()) {
      if (auto read =
              WaitingReadOf(shared->interceptor->service(), unary->call().caller, request)) {
        claim = unary->WhileAllowed(*std::move(read));
      }
    }
  }
  (api->*handler)(unary->call(), std::move(request),
                  [unary, claim](absl::StatusOr<Response> result) {
                    if (claim == nullptr || claim->exchange(nullptr) != nullptr) {
                      unary->Answer(std::move(result));
                    }
                  });
  unary->Dispatched();
  return unary;
}

}  // namespace catamaran::broker
