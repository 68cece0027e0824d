#include "client/driver/silence_watch.h"

#include <grpcpp/impl/client_unary_call.h>

#include <utility>

#include "base/mutex.h"
#include "base/thread_executor.h"
#include "client/core/patience.h"

namespace catamaran::client {
namespace {

// It needs no login, and no quota delays it. Any answer will do, also an error.
constexpr char kHealthCheck[] = "/grpc.health.v1.Health/Check";

}  // namespace

struct SilenceWatch::Watched {
  std::shared_ptr<grpc::Channel> channel;
  Mutex mu;
  grpc::ClientContext* call ABSL_GUARDED_BY(mu) = nullptr;   // null: it has ended
  grpc::ClientContext* check ABSL_GUARDED_BY(mu) = nullptr;  // null: none runs
  TimerId timer ABSL_GUARDED_BY(mu) = kNoTimer;
  bool silent ABSL_GUARDED_BY(mu) = false;
};

SilenceWatch::SilenceWatch(Clock& clock, Duration limit)
    : clock_(clock), limit_(limit), executor_(MakeThreadExecutor("admin", clock)) {}

bool SilenceWatch::Run(std::shared_ptr<grpc::Channel> channel, grpc::ClientContext* context,
                       absl::FunctionRef<void()> call) {
  const auto watched = std::make_shared<Watched>();
  watched->channel = std::move(channel);
  {
    MutexLock lock(&watched->mu);
    watched->call = context;
  }
  CheckLater(watched);
  call();
  MutexLock lock(&watched->mu);
  watched->call = nullptr;
  if (watched->check != nullptr) watched->check->TryCancel();
  executor_->Cancel(watched->timer);
  return watched->silent;
}

void SilenceWatch::CheckLater(const std::shared_ptr<Watched>& watched) {
  MutexLock lock(&watched->mu);
  if (watched->call == nullptr) return;
  watched->timer =
      executor_->PostAt(clock_.Now() + core::kOverdueAfter, [this, watched] { Check(watched); });
}

void SilenceWatch::Check(const std::shared_ptr<Watched>& watched) {
  grpc::ClientContext context;
  context.set_deadline(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                    gpr_time_from_nanos(limit_.count(), GPR_TIMESPAN)));
  {
    MutexLock lock(&watched->mu);
    if (watched->call == nullptr) return;
    watched->check = &context;
  }
  const grpc::Slice empty;
  grpc::ByteBuffer ignored;
  const grpc::Status status = grpc::internal::BlockingUnaryCall(
      watched->channel.get(), {kHealthCheck, grpc::internal::RpcMethod::NORMAL_RPC}, &context,
      grpc::ByteBuffer(&empty, 1), &ignored);
  {
    MutexLock lock(&watched->mu);
    watched->check = nullptr;
    if (watched->call != nullptr && status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) {
      watched->silent = true;
      return watched->call->TryCancel();
    }
  }
  CheckLater(watched);
}

}  // namespace catamaran::client
