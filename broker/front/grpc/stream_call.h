// A bidirectional stream: carries messages between gRPC and a session
// (broker/service/streams/stream.h).
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "broker/front/grpc/stream_carrier.h"
#include "broker/front/grpc/unary_call.h"
#include "broker/service/streams/stream.h"

namespace catamaran::broker {

// Owned by gRPC: deletes itself in OnDone.
template <class Request, class Response>
class StreamReactor final : public grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  using Session = StreamSession<Request>;
  using Open = absl::AnyInvocable<std::shared_ptr<Session>(
      const CallContext&, std::shared_ptr<StreamWriter<Response>>)>;

  StreamReactor(std::shared_ptr<const RpcShared> shared, Method method,
                grpc::CallbackServerContext* context, Open open)
      : shared_(std::move(shared)),
        method_(method),
        context_(context),
        start_(shared_->clock->Now()) {
    // The clients of these streams can resume on any broker, and do that if this one is silent.
    const bool movable = method == Method::kProduceSession || method == Method::kConsume ||
                         method == Method::kReceive;
    CallContext call;
    absl::Status allowed = shared_->Identify(*context, &call);
    if (allowed.ok() && movable) allowed = shared_->hand_over->CheckOpen();
    const Sender sender = shared_->SenderOf(*context, call.caller);
    carrier_ =
        std::make_shared<StreamCarrier<Response>>(this, *shared_, method, sender, call.caller);
    absl::StatusOr<Admission::Ticket> ticket =
        allowed.ok() ? shared_->AdmitStream(sender) : allowed;
    if (!ticket.ok()) {
      carrier_->Finish(ticket.status());
      return;
    }
    ticket_ = *std::move(ticket);
    session_ = open(call, carrier_);
    if (shared_->interceptor->rechecks()) {
      checking_ = shared_->interceptor->KeepChecking(
          call.caller,
          [session = session_](const absl::Status& login) { session->Recheck(login); });
    }
    if (movable) {
      // Its first message has no records, and begins the signs of life. A debt delays the second.
      entry_ = shared_->hand_over->Add([session = session_] { session->OnStopping(); });
    } else {
      carrier_->ChargeRequest(0);  // a new stream doesn't escape a debt
    }
    carrier_->ReadMore();
  }

  void OnReadDone(bool ok) override {
    carrier_->OnReadDone();
    if (session_ == nullptr) return;
    // A read also fails when the call is cancelled or its connection breaks, before OnCancel().
    if (!ok) return context_->IsCancelled() ? carrier_->Abort() : session_->OnReadsDone();
    carrier_->ChargeRequest(carrier_->request()->Length());
    const std::optional<int64_t> large = LargeBytesOf(*shared_->admission, carrier_->request());
    large.has_value() ? AwaitTurn(*large) : Deliver();
  }
  void OnWriteDone(bool ok) override {
    auto session = session_;  // Pump() may finish the stream
    const std::optional<size_t> bytes = carrier_->OnWriteDone(ok);
    if (session != nullptr && bytes.has_value()) session->OnSent(*bytes);
  }
  void OnCancel() override { carrier_->Abort(); }
  void OnDone() override {
    if (session_ != nullptr) session_->OnClosed();
    shared_->counters->CountCall(method_, static_cast<int>(carrier_->final_status().code()),
                                 shared_->clock->Now() - start_);
    delete this;
  }

 private:
  // A large message stays in gRPC's memory until it has its turn. It's decoded on the pool, since
  // gRPC's threads serve all calls.
  struct LargeMessage final : Admission::Waiter {
    explicit LargeMessage(StreamReactor* stream)
        : reactor(stream), carrier(stream->carrier_), shared(stream->shared_) {}
    void OnTurn(Admission::Ticket ticket) override {
      const ServiceContext& service = shared->interceptor->service();
      if (service.activity->stopping) return carrier->Abort();
      service.RunOnPool([to = reactor, by = carrier, ticket = std::move(ticket)]() mutable {
        by->DeliverInTurn(std::move(ticket), [to] { to->Deliver(); });
      });
    }

    StreamReactor* const reactor;  // valid within DeliverInTurn()
    const std::shared_ptr<StreamCarrier<Response>> carrier;
    const std::shared_ptr<const RpcShared> shared;
  };

  void AwaitTurn(int64_t bytes) {
    const auto large = large_ = std::make_shared<LargeMessage>(this);
    absl::StatusOr<Admission::Ticket> ticket =
        shared_->admission->AdmitInTurn(carrier_->peer(), bytes, Work::kWriting, large);
    if (!ticket.ok()) return large->carrier->Finish(ticket.status());
    if (*ticket) large->OnTurn(*std::move(ticket));
  }

  void Deliver() {
    const bool has_quotas = shared_->interceptor->quotas().any();
    const MonotonicTime begun = has_quotas ? shared_->clock->Now() : start_;
    absl::StatusOr<Request> request =
        DecodeStreamed<Request>(*shared_->admission, carrier_->request());
    if (!request.ok()) {
      carrier_->Finish(request.status());
      return;
    }
    session_->OnMessage(*std::move(request));
    if (has_quotas) shared_->interceptor->quotas().ChargeTime(carrier_->caller(), begun);
  }

  const std::shared_ptr<const RpcShared> shared_;
  const Method method_;
  grpc::CallbackServerContext* const context_;
  const MonotonicTime start_;
  std::shared_ptr<StreamCarrier<Response>> carrier_;
  Admission::Ticket ticket_;
  std::shared_ptr<Session> session_;  // null when the stream wasn't admitted
  std::shared_ptr<const void> checking_;
  StreamHandOver::Entry entry_;
  std::shared_ptr<LargeMessage> large_;  // the last one
};

}  // namespace catamaran::broker
