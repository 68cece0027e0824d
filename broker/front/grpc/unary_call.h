// A unary call: decode, take a credit, hand over; the reply comes back on any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/mutex.h"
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
    call.forwarded =
        listener == Listener::kBrokers || context.client_metadata().count(kForwardedKey) > 0;
    return call;
  }
};

// Thread-safe. gRPC runs this call's reactions on its own threads, never within TryCancel(). But
// TryCancel() might run the handler of a new call, which might then need room, too.
class UntakenAnswer final : public Admission::Untaken {
 public:
  explicit UntakenAnswer(grpc::CallbackServerContext* context) : context_(context) {}
  void GiveUp() override {
    if (given_up_.exchange(true)) return;
    MutexLock lock(&mu_);
    if (context_ != nullptr) context_->TryCancel();
  }
  void Done() {  // the context is gone afterwards
    MutexLock lock(&mu_);
    context_ = nullptr;
  }

 private:
  std::atomic<bool> given_up_{false};
  Mutex mu_;
  grpc::CallbackServerContext* context_ ABSL_GUARDED_BY(mu_);
};

// Owned by gRPC: deletes itself in OnDone.
class UnaryReactor final : public grpc::ServerUnaryReactor {
 public:
  UnaryReactor(grpc::CallbackServerContext* context, std::shared_ptr<CallCancellation> cancellation)
      : context_(context), cancellation_(std::move(cancellation)) {}
  // Neither reaction blocks. Otherwise gRPC would wake one more thread for each.
  bool InternalInlineable() override { return true; }
  void OnCancel() override { cancellation_->Cancel(); }
  void OnDone() override {
    if (untaken_ != nullptr) untaken_->Done();
    delete this;
  }
  // Accounts an answer of `bytes` until gRPC has handed it to the connection.
  absl::Status HoldUntilSent(Admission& admission, const std::string& connection, int64_t bytes) {
    untaken_ = std::make_shared<UntakenAnswer>(context_);
    CATAMARAN_ASSIGN_OR_RETURN(answer_, admission.AdmitAnswer(connection, bytes, untaken_));
    return absl::OkStatus();
  }

 private:
  grpc::CallbackServerContext* const context_;
  std::shared_ptr<UntakenAnswer> untaken_;
  StreamCredit answer_;
  const std::shared_ptr<CallCancellation> cancellation_;
};

// Whether an answer of `method` can be large, and can be withheld since the call has no effect.
constexpr bool AnswersWithRecords(Method method) {
  return method == Method::kFetch || method == Method::kFetchBatches;
}

// Calls `(api->*handler)(call, request, reply)`. gRPC owns the bytes and keeps them until Finish(),
// which the reply calls exactly once. The request's bytes are freed after decoding, since nothing
// else reads them.
template <class Api, class Request, class Response>
grpc::ServerUnaryReactor* ServeUnary(const std::shared_ptr<const RpcShared>& shared, Method method,
                                     grpc::CallbackServerContext* context,
                                     const grpc::ByteBuffer* request, grpc::ByteBuffer* response,
                                     Api* api,
                                     void (Api::*handler)(const CallContext&, Request,
                                                          Reply<Response>)) {
  const MonotonicTime start = shared->clock->Now();
  const std::string connection = context->peer();
  CallContext call = shared->CallOf(*context);
  call.cancellation = std::make_shared<CallCancellation>();
  auto* reactor = new UnaryReactor(context, call.cancellation);
  auto refuse = [&](const absl::Status& status) {
    shared->counters->CountCall(method, static_cast<int>(status.code()), Duration(0));
    reactor->Finish(ToGrpcStatus(status));
    return reactor;
  };
  auto* bytes = const_cast<grpc::ByteBuffer*>(request);
  const absl::Status inflated = Inflate(shared->admission->message_bytes_max(), bytes);
  if (!inflated.ok()) return refuse(inflated);
  absl::StatusOr<Admission::Ticket> ticket = shared->admission->AdmitCall(
      connection, SizeOf<Request>(bytes),
      InfoOf(method).needs_metadata ? Admission::Needs::kMetadata : Admission::Needs::kNothing);
  if (!ticket.ok()) return refuse(ticket.status());
  absl::StatusOr<Request> message = Decode<Request>(bytes);
  if (!message.ok()) return refuse(message.status());
  (api->*handler)(
      call, *std::move(message),
      Reply<Response>([shared, method, start, reactor, response, connection,
                       ticket = *std::move(ticket)](absl::StatusOr<Response> result) mutable {
        if (AnswersWithRecords(method) && result.ok()) {
          absl::Status held = reactor->HoldUntilSent(*shared->admission, connection,
                                                     static_cast<int64_t>(result->ByteSizeLong()));
          if (!held.ok()) result = std::move(held);
        }
        shared->counters->CountCall(method, static_cast<int>(result.status().code()),
                                    shared->clock->Now() - start);
        // The credit is back before the client can know that the call has ended.
        { Admission::Ticket returned = std::move(ticket); }
        if (result.ok()) {
          *response = Encode(*std::move(result));
          reactor->Finish(grpc::Status::OK);
        } else {
          reactor->Finish(ToGrpcStatus(result.status()));
        }
      }));
  return reactor;
}

}  // namespace catamaran::broker
