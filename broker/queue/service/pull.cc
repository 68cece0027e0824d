#include "broker/queue/service/pull.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/acquirer.h"
#include "broker/queue/service/queues.h"
#include "broker/queue/service/worker_list.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {
namespace {

// Unless the first delivery is larger. gRPC's clients accept 4 MiB by default.
constexpr size_t kPullBytesMax = 3 << 20;
// Even a Pull that doesn't wait retries for this long, such as while a new topic gets its leaders.
constexpr Duration kPullRetryTime = std::chrono::seconds(1);
// For changes of the metadata and of rights.
constexpr Duration kPullLookInterval = std::chrono::seconds(1);
// Records wait for those of other leaders for this part of their lock, which nobody renews.
constexpr int kLockPartsPerGathering = 4;

class PullCall final : public Acquirer {
 public:
  PullCall(const ServiceContext* context, const CallContext& call, Reply<worker::PullAnswer> reply)
      : Acquirer(context, call.caller),
        cancellation_(call.cancellation),
        reply_(std::move(reply)) {}

  void Start(worker::PullRequest request) {
    Post([this, request = std::move(request)] {
      if (const absl::Status status = Begin(request); !status.ok()) return Fail(status);
      if (cancellation_ == nullptr) return;
      cancellation_->OnCancel([this, weak = weak_from_this()] {
        if (const auto keep = weak.lock()) Post([] {});
      });
    });
  }

 private:
  absl::Status Begin(const worker::PullRequest& request) {
    CATAMARAN_RETURN_IF_ERROR(Open(request.queue, request.topics));
    if (request.records_max < 0 || request.records_max > kDeliveriesMax) {
      return InvalidField("max_records", Cat("is ", request.records_max, ". Use 0 to 10,000."));
    }
    if (request.wait_ms < 0 || request.wait_ms > kFetchWaitMsMax) {
      return InvalidField("max_wait_ms", Cat("is ", request.wait_ms, ". Use 0 to 60,000."));
    }
    missing_ = std::max(request.records_max, 1);
    const MonotonicTime now = context_->clock->Now();
    waits_until_ = now + std::chrono::milliseconds(request.wait_ms);
    retries_until_ = now + kPullRetryTime;
    context_->queues->workers().AddPull(queue(), caller_, now, waits_until_ - now);
    return absl::OkStatus();
  }

  MonotonicTime Advance(MonotonicTime now) override {
    if (reply_ != nullptr) Decide(now);
    if (reply_ == nullptr) return kNever;
    return std::min({now + kPullLookInterval, now < waits_until_ ? waits_until_ : kNever,
                     now < answers_by_ ? answers_by_ : kNever});
  }

  void Decide(MonotonicTime now) {
    if (cancellation_ != nullptr && cancellation_->cancelled()) {
      return Fail(MakeError(Reason::kCancelled, "The client canceled the request."));
    }
    if (const absl::Status allowed = CheckRights(); !allowed.ok()) return Fail(allowed);
    const bool has_news = !receipts_.empty() || !answer_.deleted.empty();
    if (has_news) waits_until_ = std::min(waits_until_, now);
    const int32_t wanted = bytes_ < kDeliveriesBytes ? missing_ : 0;
    Ask(now, {wanted, std::max<Duration>(waits_until_ - now, Duration(0))});
    if (!failure().ok()) return Fail(failure());
    if (routes() == nullptr) return;
    if (routes()->topics.empty()) return Fail(routes()->missing);
    const bool is_over = now >= waits_until_ + kAcquirePatience + kAcquireLateAfter;
    if (has_news) {
      if (wanted == 0 || turns().Expected(now) == 0 || is_over || now >= answers_by_) Answer();
    } else if (now >= waits_until_ && (!turns().is_asking() || is_over)) {
      EndWithoutRecords(now);
    }
  }

  // An empty answer says that no record waits. After an error, that isn't known.
  void EndWithoutRecords(MonotonicTime now) {
    absl::Status trouble = turns().Trouble(now);
    trouble.Update(routes()->leaderless);
    if (trouble.ok()) {
      const absl::Status delay = turns().Delay();
      return IsRetriable(ReasonOf(delay)) ? Fail(delay) : Answer();
    }
    if (now < retries_until_) return;
    const Reason reason = ReasonOf(trouble);
    const bool is_routing = reason != Reason::kLeaderUnknown &&
                            (IsMisrouted(trouble) || reason == Reason::kOutcomeUnknown);
    Fail(is_routing ? MisroutedTwice(trouble) : trouble);
  }

  bool HasRoomFor(size_t bytes) const override {
    return missing_ > 0 && (receipts_.empty() || bytes_ + bytes <= kPullBytesMax);
  }
  void OnDelivery(MonotonicTime now, const Receipt& receipt, worker::Delivery delivery,
                  size_t bytes) override {
    answers_by_ = std::min(answers_by_, now + lock_duration() / kLockPartsPerGathering);
    missing_ = IsLastRetry(delivery) ? 0 : missing_ - 1;
    answer_.deliveries.push_back(std::move(delivery));
    receipts_.push_back(receipt);
    bytes_ += bytes;
  }
  void OnDeleted(worker::DeletedRecords deleted) override {
    answer_.deleted.push_back(std::move(deleted));
  }

  void Answer() {
    Close();
    answer_.lock_duration = lock_duration();
    std::exchange(reply_, nullptr)(std::move(answer_));
  }
  void Fail(absl::Status why) {
    Close();
    Settlements returned;
    for (const Receipt& receipt : receipts_) returned.push_back(receipt.ToRange(Verdict::kReturn));
    SettleForWorker(std::move(returned));
    std::exchange(reply_, nullptr)(std::move(why));
  }

  const std::shared_ptr<CallCancellation> cancellation_;
  Reply<worker::PullAnswer> reply_;  // null once it's answered
  MonotonicTime waits_until_;
  MonotonicTime retries_until_;
  MonotonicTime answers_by_ = kNever;
  int32_t missing_ = 0;  // records
  worker::PullAnswer answer_;
  std::vector<Receipt> receipts_;  // of its deliveries
  size_t bytes_ = 0;               // likewise
};

}  // namespace

void PullRecords(const ServiceContext* context, const CallContext& call,
                 worker::PullRequest request, Reply<worker::PullAnswer> reply) {
  std::make_shared<PullCall>(context, call, std::move(reply))->Start(std::move(request));
}

}  // namespace catamaran::broker
