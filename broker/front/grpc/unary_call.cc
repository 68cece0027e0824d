#include "broker/front/grpc/unary_call.h"

#include <atomic>

#include "base/mutex.h"
#include "broker/front/grpc/status.h"

namespace catamaran::broker {

// Thread-safe. gRPC runs this call's reactions on its own threads, never within TryCancel(). But
// TryCancel() might run the handler of a new call, which might then need room, too.
class UnaryCall::UntakenAnswer final : public Admission::Untaken {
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

UnaryCall::UnaryCall(std::shared_ptr<const RpcShared> shared, Method method,
                     grpc::CallbackServerContext* context, grpc::ByteBuffer* response)
    : shared_(std::move(shared)),
      method_(method),
      context_(context),
      response_(response),
      start_(shared_->clock->Now()) {}

bool UnaryCall::Begin(const MessageSizes& sizes, grpc::ByteBuffer* bytes,
                      google::protobuf::Message* request) {
  const absl::Status taken = [&]() -> absl::Status {
    CATAMARAN_RETURN_IF_ERROR(shared_->Identify(*context_, &call_));
    connection_ = shared_->SenderOf(*context_, call_.caller);
    identified_ = shared_->interceptor->quotas().any() ? shared_->clock->Now() : start_;
    CATAMARAN_RETURN_IF_ERROR(CheckDebt());
    CATAMARAN_RETURN_IF_ERROR(Inflate(shared_->admission->message_bytes_max(), bytes));
    CATAMARAN_ASSIGN_OR_RETURN(ticket_, Admit(SizeOf(sizes, bytes)));
    Owe(shared_->interceptor->quotas().ChargeRequest(call_.caller, method_, bytes->Length()));
    return Decode(bytes, request);
  }();
  call_.cancellation = cancellation_;
  if (!taken.ok()) End(taken);
  return taken.ok();
}

// The parts of other brokers' transactions have a limit of their own. Otherwise clients would crowd
// one out while other brokers store the rest. A part still counts against the limit of clients.
absl::StatusOr<Admission::Ticket> UnaryCall::Admit(const RequestSize& size) {
  Admission& admission = *shared_->admission;
  const auto needs =
      InfoOf(method_).needs_metadata ? Admission::Needs::kMetadata : Admission::Needs::kNothing;
  if (method_ == Method::kWritePart) {
    CATAMARAN_RETURN_IF_ERROR(admission.CheckSize(size));
    const int64_t bytes = size.counted();
    if ((*shared_->part_bytes += bytes) <= admission.options().inflight_bytes_max) {
      part_ = StreamCredit(nullptr, [all = shared_->part_bytes, bytes,
                                     counted = admission.Account(connection_, bytes)](const void*) {
        *all -= bytes;
      });
      return admission.AdmitCall(connection_, {}, Work::kControl, needs);
    }
    *shared_->part_bytes -= bytes;
  }
  return admission.AdmitCall(connection_, size, InfoOf(method_).work(), needs);
}

UnaryCall::Claim UnaryCall::WhileAllowed(WaitingRead read) {
  const auto claim = std::make_shared<std::atomic<UnaryCall*>>(this);
  checking_ = shared_->interceptor->KeepChecking(
      call_.caller, [claim, read = std::move(read), service = &shared_->interceptor->service(),
                     caller = call_.caller](const absl::Status& login) {
        const absl::Status end = login.ok() ? read.Check(*service, caller) : login;
        UnaryCall* const unary = end.ok() ? nullptr : claim->exchange(nullptr);
        if (unary == nullptr) return;
        unary->cancellation_->Cancel();
        unary->End(end);
      });
  return claim;
}

void UnaryCall::Owe(Duration pause) {
  if (pause <= Duration(0)) return;
  const MonotonicTime now = shared_->clock->Now();
  // Well before the deadline, so that the client learns the outcome. The rest stays as a debt.
  if (call_.deadline != kNever) pause = std::min(pause, (call_.deadline - now) * 3 / 4);
  answer_at_ = std::max(answer_at_.value_or(now), now + pause);
}

void UnaryCall::Send(grpc::ByteBuffer bytes) {
  // These answers can be large, and can be withheld since the call has no effect.
  if (method_ == Method::kFetch || method_ == Method::kFetchBatches || method_ == Method::kGetKey ||
      method_ == Method::kListKeys) {
    if (const absl::Status debt = CheckDebt(); !debt.ok()) return End(debt);
    untaken_ = std::make_shared<UntakenAnswer>(context_);
    absl::StatusOr<StreamCredit> held = shared_->admission->AdmitAnswer(
        connection_, static_cast<int64_t>(bytes.Length()), Work::kReading, untaken_);
    if (!held.ok()) return End(held.status());
    answer_ = *std::move(held);
  } else if (method_ == Method::kPull) {  // its records are locked
    answer_ = shared_->admission->Account(connection_, static_cast<int64_t>(bytes.Length()),
                                          Work::kReading);
  }
  Owe(shared_->interceptor->quotas().ChargeAnswer(call_.caller, method_, bytes.Length()));
  response_->Swap(&bytes);
  End(absl::OkStatus());
}

void UnaryCall::End(const absl::Status& status) {
  const MonotonicTime now = shared_->clock->Now();
  shared_->counters->CountCall(method_, static_cast<int>(status.code()), now - start_);
  part_ = nullptr;
  ticket_.reset();  // the credit is back before the client can know that the call has ended
  const grpc::Status end = shared_->interceptor->ToGrpc(status);
  const Duration pause = answer_at_.value_or(now) - now;
  if (pause <= Duration(0)) return Finish(end);
  const auto finish = [end, claim = std::make_shared<std::atomic<UnaryCall*>>(this)] {
    if (UnaryCall* const unary = claim->exchange(nullptr)) unary->Finish(end);
  };
  const std::shared_ptr<Interceptor> interceptor = shared_->interceptor;
  pause_.OnCancel(finish);  // from here on, the call can be gone
  interceptor->RunAfter(pause, finish);
}

void UnaryCall::OnDone() {
  if (untaken_ != nullptr) untaken_->Done();
  delete this;
}

}  // namespace catamaran::broker
