#include "client/producer.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/mutex.h"
#include "client/core/options.h"
#include "client/core/producer_core.h"
#include "client/driver/record_failures.h"
#include "client/driver/shared_timer.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_client.h"

namespace catamaran::client {
namespace {

// Send runs the core itself only while the buffer has at most this many bytes. That bounds what the
// caller's thread compresses and copies, and leaves bulk traffic to the executor.
constexpr size_t kCallerBytesMax = 32u << 10;
// A record that follows such a run within this time belongs to a burst. The executor takes it, so
// that the rest of the burst can join its request.
constexpr Duration kBurstPauseMax = std::chrono::microseconds(50);

absl::Status ClosedError() {
  return MakeError(Reason::kCancelled, "The producer is closed. Create another one to send more.");
}

absl::Status InCallbackError() {
  return MakeError(Reason::kInvalidArgument,
                   "A delivery callback can't flush or close the producer, because it runs on the "
                   "producer's own thread. Do this from another thread.");
}

absl::Status StillOnTheirWay() {
  return MakeError(Reason::kDeadlineExceeded,
                   "Some records weren't acknowledged before the timeout. Flush again, or close "
                   "the producer to stop sending them.");
}

}  // namespace

// Threads: user threads call Send, Flush and Close. The executor reads the answers from the
// network, runs the core, and calls the callbacks while it holds no lock. With little traffic, Send
// runs the core too, so a record reaches the socket without a change of thread.
class Producer::Impl {
 public:
  Impl(const ClientOptions& client, ProducerOptions options, uint64_t seed);
  ~Impl();

  absl::Status Send(const ProducerRecord& record, DeliveryCallback callback, bool wait);
  absl::Status Flush(Duration timeout);
  absl::Status Close(Duration timeout);
  ProducerStats stats() const;
  RecordFailures& failures() { return failures_; }

 private:
  // Returns whether all records that were accepted before this call have their results.
  bool AwaitResults(Duration timeout);
  // Returns whether the core has work to do.
  absl::StatusOr<bool> Accept(const ProducerRecord& record, TimestampMs wall,
                              DeliveryCallback* callback, bool wait)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool CallerCanStep() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void StepOnCaller();
  // Runs the core and sends its requests. Finished batches are added to completed_.
  void Step() ABSL_EXCLUSIVE_LOCKS_REQUIRED(core_mu_);
  void StartCalls(core::ProducerCore::Output* output) ABSL_EXCLUSIVE_LOCKS_REQUIRED(core_mu_);
  void PumpSoon() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // These run on the executor.
  template <class Handler, class Answer>
  void OnAnswer(Handler handler, core::CorrelationId correlation, Answer answer);
  void Pump();
  void Deliver(core::CompletedBatch* batch);
  void Settle(const std::vector<core::CompletedBatch>& completed, uint64_t settled_before);

  Clock& clock_ = SystemClock();
  const Duration block_max_;
  rpc::RpcClient rpc_;  // calls are started while core_mu_ is held
  Executor* const executor_;
  BatchCallback on_batch_;  // used only on the executor's thread
  RecordFailures failures_;

  Mutex core_mu_;  // taken before mu_
  core::ProducerCore core_ ABSL_GUARDED_BY(core_mu_);
  SharedTimer timer_ ABSL_GUARDED_BY(core_mu_);
  // Batches whose callbacks haven't run yet. They still count for the buffer's limit.
  std::vector<core::CompletedBatch> completed_ ABSL_GUARDED_BY(core_mu_);

  mutable Mutex mu_;
  CondVar space_;    // buffer space was freed
  CondVar settled_;  // settled_before_ has changed, or a close has finished
  core::RecordAccumulator accumulator_ ABSL_GUARDED_BY(mu_);
  bool pump_posted_ ABSL_GUARDED_BY(mu_) = false;
  // From when on Send can run the core. kNever: a Send is running it.
  MonotonicTime caller_steps_from_ ABSL_GUARDED_BY(mu_);
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
  bool abandon_ ABSL_GUARDED_BY(mu_) = false;
  int flushes_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t settled_before_ ABSL_GUARDED_BY(mu_) = 0;  // records with lower numbers are done
  ProducerStats stats_ ABSL_GUARDED_BY(mu_);
};

Producer::Impl::Impl(const ClientOptions& client, ProducerOptions options, uint64_t seed)
    : block_max_(options.block_max),
      rpc_(client, clock_, "producer"),
      executor_(rpc_.executor()),
      on_batch_(std::move(options.on_batch)),
      core_(core::MakeProducerCoreOptions(client, options), Random(seed)),
      timer_(executor_, [this] { Pump(); }),
      accumulator_(core::MakeAccumulatorOptions(options), Random(seed + 1)) {
  rpc_.set_append_done([this](core::CorrelationId correlation, core::AppendAnswer answer) {
    OnAnswer(&core::ProducerCore::OnAppend, correlation, std::move(answer));
  });
}

Producer::Impl::~Impl() {
  absl::Status lost = Close(kForever);
  if (lost.ok()) lost = failures_.Report();  // of futures that were made after an earlier Close
  if (!lost.ok()) {
    std::fprintf(stderr, "catamaran: a producer was destroyed, and %s (%s)\n",
                 std::string(lost.message()).c_str(),
                 std::string(ReasonName(ReasonOf(lost))).c_str());
  }
  rpc_.Stop();
}

absl::Status Producer::Impl::Send(const ProducerRecord& record, DeliveryCallback callback,
                                  bool wait) {
  const TimestampMs wall = record.timestamp == kNoTimestamp ? clock_.WallNow() : record.timestamp;
  {
    MutexLock lock(&mu_);
    CATAMARAN_ASSIGN_OR_RETURN(const bool has_work, Accept(record, wall, &callback, wait));
    if (!has_work) return absl::OkStatus();
    if (!CallerCanStep()) {
      PumpSoon();
      return absl::OkStatus();
    }
    caller_steps_from_ = kNever;
  }
  StepOnCaller();
  return absl::OkStatus();
}

absl::StatusOr<bool> Producer::Impl::Accept(const ProducerRecord& record, TimestampMs wall,
                                            DeliveryCallback* callback, bool wait) {
  MonotonicTime give_up = kNever;
  for (;;) {
    if (closed_) return ClosedError();
    core::RecordAccumulator::Accepted accepted = accumulator_.Append(
        record, wall, [&] { return clock_.Now(); }, callback);
    if (accepted.status.ok()) return accepted.wake;
    if (!wait || ReasonOf(accepted.status) != Reason::kOverloaded || executor_->IsCurrent()) {
      return accepted.status;
    }
    const MonotonicTime now = clock_.Now();
    if (give_up == kNever) give_up = now + block_max_;
    const Duration rest = give_up - now;
    if (rest <= Duration(0)) return accepted.status;
    space_.WaitFor(&mu_, rest);
  }
}

bool Producer::Impl::CallerCanStep() const {
  return !pump_posted_ && accumulator_.buffered_bytes() <= kCallerBytesMax &&
         !executor_->IsCurrent() && clock_.Now() >= caller_steps_from_;
}

void Producer::Impl::StepOnCaller() {
  MutexLock core_lock(&core_mu_);
  Step();
  MutexLock lock(&mu_);
  caller_steps_from_ = clock_.Now() + kBurstPauseMax;
  if (!completed_.empty()) PumpSoon();
}

void Producer::Impl::Step() {
  const MonotonicTime now = clock_.Now();
  bool abandon = false;
  {
    MutexLock lock(&mu_);
    if (executor_->IsCurrent()) pump_posted_ = false;
    abandon = abandon_;
    core_.SetFlushing(flushes_ > 0);
    if (abandon) {
      core_.Abandon(accumulator_, ClosedError(), now);
    } else {
      core_.Pull(accumulator_, now);
    }
  }
  core::ProducerCore::Output output = core_.Advance(now);
  if (abandon) {
    output.appends.clear();
    output.init_producer_ids.clear();
  }
  StartCalls(&output);
  timer_.Set(output.wake_at, now);
  for (core::CompletedBatch& batch : output.completed) completed_.push_back(std::move(batch));
  if (output.appends.empty()) return;
  MutexLock lock(&mu_);
  stats_.batches_sent = core_.stats().batches_sent;
  stats_.batches_retried = core_.stats().batches_retried;
  stats_.batch_bytes_sent = core_.stats().batch_bytes_sent;
}

void Producer::Impl::StartCalls(core::ProducerCore::Output* output) {
  for (const std::string& address : output->resets) rpc_.Reset(address);
  for (const core::SendMetadata& send : output->metadata) {
    rpc_.GetMetadata(send, [this, correlation = send.correlation](auto answer) {
      OnAnswer(&core::ProducerCore::OnMetadata, correlation, std::move(answer));
    });
  }
  for (const core::SendWatch& send : output->watches) {
    rpc_.Watch(send, [this, correlation = send.correlation](auto update) {
      OnAnswer(&core::ProducerCore::OnWatch, correlation, std::move(update));
    });
  }
  for (const core::SendInitProducerId& send : output->init_producer_ids) {
    rpc_.InitProducerId(send, [this, correlation = send.correlation](auto answer) {
      OnAnswer(&core::ProducerCore::OnInitProducerId, correlation, std::move(answer));
    });
  }
  for (core::SendAppend& send : output->appends) rpc_.Append(std::move(send));
}

void Producer::Impl::PumpSoon() {
  if (std::exchange(pump_posted_, true)) return;
  executor_->Post([this] { Pump(); });
}

template <class Handler, class Answer>
void Producer::Impl::OnAnswer(Handler handler, core::CorrelationId correlation, Answer answer) {
  {
    MutexLock core_lock(&core_mu_);
    (core_.*handler)(correlation, std::move(answer), clock_.Now());
  }
  Pump();
}

void Producer::Impl::Pump() {
  std::vector<core::CompletedBatch> completed;
  uint64_t settled_before = 0;
  {
    MutexLock core_lock(&core_mu_);
    Step();
    if (completed_.empty()) return;
    completed.swap(completed_);
    MutexLock lock(&mu_);
    settled_before = std::min(accumulator_.oldest_record(), core_.oldest_record());
  }
  for (core::CompletedBatch& batch : completed) Deliver(&batch);
  Settle(completed, settled_before);
}

void Producer::Impl::Deliver(core::CompletedBatch* batch) {
  const int64_t untold = batch->record_count - std::ssize(batch->callbacks);
  if (!batch->status.ok() && untold > 0) failures_.Add(batch->status, untold);
  for (core::RecordCallback& record : batch->callbacks) {
    if (!batch->status.ok()) {
      record.callback(batch->status);
      continue;
    }
    Delivery delivery;
    delivery.partition = batch->partition;
    if (batch->base_offset.value() >= 0) delivery.offset = batch->base_offset + record.index;
    delivery.timestamp =
        batch->log_append_time.value() >= 0 ? batch->log_append_time : record.timestamp;
    record.callback(delivery);
  }
  if (!on_batch_) return;
  BatchDelivery delivery;
  delivery.topic = batch->topic;
  delivery.partition = batch->partition;
  delivery.status = batch->status;
  delivery.base_offset = batch->base_offset;
  delivery.record_count = batch->record_count;
  delivery.batch_bytes = batch->batch_bytes;
  delivery.latency = batch->latency;
  on_batch_(delivery);
}

void Producer::Impl::Settle(const std::vector<core::CompletedBatch>& completed,
                            uint64_t settled_before) {
  {
    MutexLock lock(&mu_);
    settled_before_ = settled_before;
    for (const core::CompletedBatch& batch : completed) {
      accumulator_.Release(batch.accounted_bytes);
      const auto records = static_cast<uint64_t>(batch.record_count);
      if (batch.status.ok()) {
        stats_.records_delivered += records;
        continue;
      }
      stats_.records_failed += records;
      if (OutcomeOf(batch.status) == Outcome::kUnknown) stats_.records_unknown += records;
    }
  }
  // Without the lock, which a woken thread needs first.
  space_.SignalAll();
  settled_.SignalAll();
}

bool Producer::Impl::AwaitResults(Duration timeout) {
  const MonotonicTime start = clock_.Now();
  MutexLock lock(&mu_);
  const uint64_t target = accumulator_.records_accepted();
  ++flushes_;
  if (abandon_ || accumulator_.oldest_record() < target) PumpSoon();
  while (settled_before_ < target) {
    if (timeout == kForever) {
      settled_.Wait(&mu_);
      continue;
    }
    const Duration rest = timeout - (clock_.Now() - start);
    if (rest <= Duration(0)) break;
    settled_.WaitFor(&mu_, rest);
  }
  --flushes_;
  return settled_before_ >= target;
}

absl::Status Producer::Impl::Flush(Duration timeout) {
  if (executor_->IsCurrent()) return InCallbackError();
  return AwaitResults(timeout) ? failures_.Report() : StillOnTheirWay();
}

absl::Status Producer::Impl::Close(Duration timeout) {
  if (executor_->IsCurrent()) return InCallbackError();
  {
    MutexLock lock(&mu_);
    if (std::exchange(closed_, true)) return absl::OkStatus();
    space_.SignalAll();
  }
  AwaitResults(timeout);
  {
    MutexLock lock(&mu_);
    abandon_ = true;
  }
  return Flush(kForever);
}

ProducerStats Producer::Impl::stats() const {
  MutexLock lock(&mu_);
  ProducerStats stats = stats_;
  stats.records_accepted = accumulator_.records_accepted();
  stats.buffered_bytes = accumulator_.buffered_bytes();
  return stats;
}

// ---- public interface ----

absl::StatusOr<std::unique_ptr<Producer>> Producer::Create(const ClientOptions& client_options,
                                                           ProducerOptions options) {
  CATAMARAN_RETURN_IF_ERROR(rpc::CheckOptions(client_options));
  CATAMARAN_RETURN_IF_ERROR(core::ValidateProducerOptions(options));
  return std::unique_ptr<Producer>(new Producer(
      std::make_unique<Impl>(client_options, std::move(options), RandomSeedFromSystem())));
}

Producer::Producer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Producer::~Producer() = default;

absl::Status Producer::Send(const ProducerRecord& record) {
  return impl_->Send(record, nullptr, true);
}
absl::Status Producer::Send(const ProducerRecord& record, DeliveryCallback callback) {
  return impl_->Send(record, std::move(callback), true);
}
absl::Status Producer::TrySend(const ProducerRecord& record) {
  return impl_->Send(record, nullptr, false);
}
absl::Status Producer::TrySend(const ProducerRecord& record, DeliveryCallback callback) {
  return impl_->Send(record, std::move(callback), false);
}

struct DeliveryFuture::State {
  void Set(const absl::StatusOr<Delivery>& delivery, RecordFailures& failures) {
    if (!delivery.ok()) failure = failures.Add(delivery.status(), 1);
    promise.set_value(delivery);
  }

  std::promise<absl::StatusOr<Delivery>> promise;
  std::shared_ptr<RecordFailures::Entry> failure;  // written before the promise is set
};

absl::StatusOr<Delivery> DeliveryFuture::get() {
  absl::StatusOr<Delivery> delivery = future::get();
  if (!delivery.ok()) --state_->failure->untaken;
  return delivery;
}

DeliveryFuture Producer::SendFuture(const ProducerRecord& record) {
  DeliveryFuture result;
  result.state_ = std::make_shared<DeliveryFuture::State>();
  static_cast<std::future<absl::StatusOr<Delivery>>&>(result) = result.state_->promise.get_future();
  RecordFailures* const failures = &impl_->failures();
  const absl::Status accepted =
      Send(record, [state = result.state_, failures](const absl::StatusOr<Delivery>& delivery) {
        state->Set(delivery, *failures);
      });
  if (!accepted.ok()) result.state_->Set(accepted, *failures);
  return result;
}

absl::Status Producer::Flush(Duration timeout) { return impl_->Flush(timeout); }
absl::Status Producer::Close(Duration timeout) { return impl_->Close(timeout); }
ProducerStats Producer::stats() const { return impl_->stats(); }

}  // namespace catamaran::client
