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
      start_(shared_->clock->Now()),
      connection_(context->peer()) {}

std::optional<CallContext> UnaryCall::Begin(const MessageSizes& sizes, grpc::ByteBuffer* bytes,
                                            google::protobuf::Message* request) {
  const absl::Status taken = [&]() -> absl::Status {
    Admission& admission = *shared_->admission;
    CATAMARAN_RETURN_IF_ERROR(Inflate(admission.message_bytes_max(), bytes));
    const auto needs =
        InfoOf(method_).needs_metadata ? Admission::Needs::kMetadata : Admission::Needs::kNothing;
    CATAMARAN_ASSIGN_OR_RETURN(ticket_, admission.AdmitCall(connection_, SizeOf(sizes, bytes),
                                                            InfoOf(method_).work(), needs));
    return Decode(bytes, request);
  }();
  if (!taken.ok()) {
    End(taken);
    return std::nullopt;
  }
  CallContext call = shared_->CallOf(*context_);
  call.cancellation = cancellation_;
  return call;
}

void UnaryCall::Answer(grpc::ByteBuffer bytes) {
  // These answers can be large, and can be withheld since the call has no effect.
  if (method_ == Method::kFetch || method_ == Method::kFetchBatches) {
    untaken_ = std::make_shared<UntakenAnswer>(context_);
    absl::StatusOr<StreamCredit> held = shared_->admission->AdmitAnswer(
        connection_, static_cast<int64_t>(bytes.Length()), Work::kReading, untaken_);
    if (!held.ok()) return End(held.status());
    answer_ = *std::move(held);
  }
  response_->Swap(&bytes);
  End(absl::OkStatus());
}

void UnaryCall::End(const absl::Status& status) {
  shared_->counters->CountCall(method_, static_cast<int>(status.code()),
                               shared_->clock->Now() - start_);
  ticket_.reset();  // the credit is back before the client can know that the call has ended
  Finish(status.ok() ? grpc::Status::OK : ToGrpcStatus(status));
}

void UnaryCall::OnDone() {
  if (untaken_ != nullptr) untaken_->Done();
  delete this;
}

}  // namespace catamaran::broker
