#include <cstdio>
#include <map>
#include <utility>

#include "absl/strings/cord.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/text.h"
#include "base/thread_executor.h"
#include "client/core/options.h"
#include "client/core/queue_core.h"
#include "client/core/queue_handler.h"
#include "client/driver/wake_timer.h"
#include "client/queue.h"
#include "client/rpc/credentials.h"
#include "client/rpc/receive_stream.h"

namespace catamaran::client {
namespace {

using SettlementKind = core::Settlement::Kind;

constexpr char kRejectionUrl[] = "catamaran/rejection";
constexpr int32_t kHandlerThreadsMax = 1'000;
constexpr Duration kShouldStopInterval = std::chrono::milliseconds(100);
constexpr Duration kQueueDestructorTimeout = std::chrono::seconds(1);

}  // namespace

// Runs the core: mu_ guards it, and the executor transfers requests and events. The consumer and
// its deliveries share it.
class QueueWorker : public std::enable_shared_from_this<QueueWorker> {
 public:
  QueueWorker(const ClientOptions& client, const QueueConsumerOptions& options)
      : client_(client), options_(options), core_(client, options, Random(RandomSeedFromSystem())) {
    MutexLock lock(&mu_);
    PumpSoon();
  }

  absl::StatusOr<std::optional<QueueDelivery>> Receive(Duration timeout);
  std::future<absl::Status> Settle(const QueueRecord& record, SettlementKind kind,
                                   std::optional<Duration> duration = std::nullopt,
                                   std::string_view reason = "");
  bool WaitForLoss(const bool* is_lost, Duration timeout);
  absl::Status Work(const QueueHandler& handler, const std::function<bool()>& should_stop);
  void Stop();
  void Close(Duration timeout);
  // After Close.
  void JoinThread() { executor_.Shutdown(); }
  absl::Status trouble() const {
    MutexLock lock(&mu_);
    return core_.trouble();
  }
  int64_t deleted_records() const {
    MutexLock lock(&mu_);
    return core_.deleted_records();
  }

 private:
  void PumpSoon() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (std::exchange(pump_posted_, true)) return;
    executor_.Post([this] { Pump(); });
  }
  void Handle(const QueueDelivery& delivery, const QueueHandler& handler,
              const std::function<bool()>& stops);
  void Warn(const std::string& text) const;

  // These run on the executor.
  void Pump();
  void OnEvent(core::QueueEvent event);

  const ClientOptions client_;
  const QueueConsumerOptions options_;
  Clock& clock_ = SystemClock();

  mutable Mutex mu_;
  CondVar receivable_;  // there is a record, or the core has stopped
  CondVar ending_;      // the core has stopped, or is over
  CondVar losing_;      // a lock is lost
  core::QueueCore core_ ABSL_GUARDED_BY(mu_);
  std::map<core::QueueCore::Ticket, std::promise<absl::Status>> promises_ ABSL_GUARDED_BY(mu_);
  bool pump_posted_ ABSL_GUARDED_BY(mu_) = false;
  bool is_over_ ABSL_GUARDED_BY(mu_) = false;  // the core is over, and every promise is kept

  // Used only on the executor's thread.
  WakeTimer timer_;
  rpc::KnownCluster cluster_{client_.bootstrap};
  std::unique_ptr<rpc::ReceiveStream> stream_;

  rpc::QueueExecutor executor_{"queue-consumer", clock_};
};

// ---- the user's threads ----

absl::StatusOr<std::optional<QueueDelivery>> QueueWorker::Receive(Duration timeout) {
  const MonotonicTime start = clock_.Now();
  MutexLock lock(&mu_);
  for (;;) {
    CATAMARAN_RETURN_IF_ERROR(core_.failure());
    const MonotonicTime now = clock_.Now();
    if (std::optional<QueueRecord> record = core_.Take(now)) {
      if (core_.has_records()) receivable_.Signal();
      if (core_.is_stopped()) PumpSoon();
      std::shared_ptr<const bool> is_lost = core_.LossOf(record->receipt);
      return std::optional(
          QueueDelivery(*std::move(record), shared_from_this(), std::move(is_lost)));
    }
    if (core_.is_stopped() || now - start >= timeout) return std::optional<QueueDelivery>();
    receivable_.WaitFor(&mu_, std::min<Duration>(timeout - (now - start), std::chrono::hours(1)));
  }
}

std::future<absl::Status> QueueWorker::Settle(const QueueRecord& record, SettlementKind kind,
                                              std::optional<Duration> duration,
                                              std::string_view reason) {
  std::promise<absl::Status> promise;
  std::future<absl::Status> future = promise.get_future();
  core::Settlement settlement{std::string(record.receipt), kind, duration, std::string(reason)};
  MutexLock lock(&mu_);
  if (is_over_) {
    promise.set_value(core_.Refusal());
  } else {
    promises_.emplace(core_.Settle(std::move(settlement), clock_.Now()), std::move(promise));
    PumpSoon();
  }
  return future;
}

bool QueueWorker::WaitForLoss(const bool* is_lost, Duration timeout) {
  const MonotonicTime start = clock_.Now();
  MutexLock lock(&mu_);
  for (Duration waited(0); !*is_lost && waited < timeout; waited = clock_.Now() - start) {
    losing_.WaitFor(&mu_, std::min<Duration>(timeout - waited, std::chrono::hours(1)));
  }
  return *is_lost;
}

absl::Status QueueWorker::Work(const QueueHandler& handler,
                               const std::function<bool()>& should_stop) {
  if (options_.max_unsettled > kHandlerThreadsMax) {
    return MakeError(Reason::kInvalidArgument,
                     "Option max_unsettled must be at most 1,000 for Work, which has a thread for "
                     "each record.",
                     {{"field", "max_unsettled"}});
  }
  const std::function<bool()> stops = [&] {
    if (!should_stop || !should_stop()) return false;
    Stop();
    return true;
  };
  std::vector<std::unique_ptr<Executor>> threads;
  for (int32_t i = 0; i < options_.max_unsettled; ++i) {
    threads.emplace_back(MakeThreadExecutor("queue-handler", clock_))->Post([&] {
      for (auto next = Receive(kForever); next.ok() && next->has_value(); next = Receive(kForever))
        Handle(**next, handler, stops);
    });
  }
  while (!stops()) {
    MutexLock lock(&mu_);
    if (core_.is_stopped()) break;
    ending_.WaitFor(&mu_, kShouldStopInterval);
  }
  threads.clear();  // waits for the handlers
  Close(client_.request_timeout);
  MutexLock lock(&mu_);
  return core_.failure();
}

void QueueWorker::Handle(const QueueDelivery& delivery, const QueueHandler& handler,
                         const std::function<bool()>& stops) {
  if (stops()) return void(delivery.Return());
  const auto place = [&] {
    return Cat("offset ", delivery.offset.value(), " of ", delivery.topic, "-",
               delivery.partition.value());
  };
  std::string exception;
  const std::optional<absl::Status> end = core::CallQueueHandler(handler, delivery, &exception);
  if (!end.has_value()) Warn(Cat("The handler threw an exception for ", place(), ": ", exception));
  const absl::Status result = end.has_value() ? *end : absl::UnknownError(exception);
  stops();  // before the settlement makes room for another record
  {
    MutexLock lock(&mu_);
    if (!core_.Holds(delivery.receipt)) return;
  }
  const SettlementKind kind = result.ok() ? SettlementKind::kAccept
                              : result.GetPayload(kRejectionUrl).has_value()
                                  ? SettlementKind::kReject
                                  : SettlementKind::kRelease;
  const absl::Status stored =
      Settle(delivery, kind, std::nullopt, FromAbsl(result.message())).get();
  if (stored.ok()) return;
  Warn(Cat("The result for ", place(), " wasn't confirmed: ", stored.message()));
}

void QueueWorker::Stop() {
  MutexLock lock(&mu_);
  if (core_.is_stopped()) return;
  core_.Stop(clock_.Now());
  PumpSoon();
}

void QueueWorker::Close(Duration timeout) {
  MutexLock lock(&mu_);
  if (is_over_) return;
  const MonotonicTime now = clock_.Now();
  core_.Close(now, now + std::clamp(timeout, Duration(0), kQueueDurationMax));
  PumpSoon();
  while (!is_over_) ending_.Wait(&mu_);
}

void QueueWorker::Warn(const std::string& text) const {
  if (options_.on_warning) return options_.on_warning(text);
  std::fprintf(stderr, "catamaran: %s\n", text.c_str());
}

// ---- the executor ----

void QueueWorker::Pump() {
  core::QueueCore::Output output;
  {
    MutexLock lock(&mu_);
    pump_posted_ = false;
    output = core_.Advance(clock_.Now());
    for (auto& [ticket, result] : output.results) {
      auto promise = promises_.extract(ticket);  // none for the core's own settlements
      if (!promise.empty()) promise.mapped().set_value(std::move(result));
    }
    is_over_ = core_.is_over();
    if (output.has_losses) losing_.SignalAll();
    if (core_.has_records()) receivable_.Signal();
    if (core_.is_stopped()) {
      receivable_.SignalAll();
      ending_.SignalAll();
    }
  }
  for (const core::QueueRequest& request : output.requests) {
    if (std::holds_alternative<core::OpenQueue>(request)) {
      stream_ = std::make_unique<rpc::ReceiveStream>(
          client_, options_, &cluster_, &executor_,
          [this](core::QueueEvent event) { OnEvent(std::move(event)); });
    }
    std::visit([this](const auto& each) { stream_->Send(each); }, request);
  }
  for (const std::string& warning : output.warnings) Warn(warning);
  timer_.Set(&executor_, output.wake_at, [this] { Pump(); });
}

void QueueWorker::OnEvent(core::QueueEvent event) {
  if (std::holds_alternative<core::QueueEnded>(event)) stream_.reset();
  {
    MutexLock lock(&mu_);
    core_.OnEvent(std::move(event), clock_.Now());
  }
  Pump();
}

// ---- public interface ----

std::future<absl::Status> QueueDelivery::Accept() const {
  return worker_->Settle(*this, SettlementKind::kAccept);
}

std::future<absl::Status> QueueDelivery::Release(std::optional<Duration> delay,
                                                 std::string_view reason) const {
  return worker_->Settle(*this, SettlementKind::kRelease, delay, reason);
}

std::future<absl::Status> QueueDelivery::Reject(std::string_view reason) const {
  return worker_->Settle(*this, SettlementKind::kReject, std::nullopt, reason);
}

std::future<absl::Status> QueueDelivery::Extend(std::optional<Duration> duration) const {
  return worker_->Settle(*this, SettlementKind::kExtend, duration);
}

std::future<absl::Status> QueueDelivery::Return() const {
  return worker_->Settle(*this, SettlementKind::kReturn);
}

bool QueueDelivery::WaitForLostLock(Duration timeout) const {
  return worker_->WaitForLoss(is_lost_.get(), timeout);
}

absl::Status Rejection(std::string_view reason) {
  absl::Status status = absl::InvalidArgumentError(ToAbsl(reason));
  status.SetPayload(kRejectionUrl, absl::Cord());
  return status;
}

absl::StatusOr<std::unique_ptr<QueueConsumer>> QueueConsumer::Create(
    const ClientOptions& client_options, const QueueConsumerOptions& options) {
  CATAMARAN_RETURN_IF_ERROR(rpc::CheckOptions(client_options));
  CATAMARAN_RETURN_IF_ERROR(core::ValidateQueueConsumerOptions(options));
  return std::unique_ptr<QueueConsumer>(
      new QueueConsumer(std::make_shared<QueueWorker>(client_options, options)));
}

QueueConsumer::~QueueConsumer() {
  worker_->Close(kQueueDestructorTimeout);
  worker_->JoinThread();
}

absl::StatusOr<std::optional<QueueDelivery>> QueueConsumer::Receive(Duration timeout) {
  return worker_->Receive(timeout);
}

absl::Status QueueConsumer::Work(const QueueHandler& handler,
                                 const std::function<bool()>& should_stop) {
  return worker_->Work(handler, should_stop);
}

void QueueConsumer::Stop() { worker_->Stop(); }
void QueueConsumer::Close(Duration timeout) { worker_->Close(timeout); }
absl::Status QueueConsumer::trouble() const { return worker_->trouble(); }
int64_t QueueConsumer::deleted_records() const { return worker_->deleted_records(); }

}  // namespace catamaran::client
