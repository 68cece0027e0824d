#include "broker/front/api/queues/queue_api.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/leader_call.h"
#include "broker/front/api/queues/intake.h"
#include "broker/front/api/queues/receive_session.h"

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

class PullCall final : public Intake {
 public:
  PullCall(const ApiContext* context, const CallContext& call, Reply<v1::PullResponse> reply)
      : Intake(context, call.caller), cancellation_(call.cancellation), reply_(std::move(reply)) {}

  void Start(v1::PullRequest request) {
    Post([this, request = std::move(request)] {
      if (const absl::Status status = Begin(request); !status.ok()) return Fail(status);
      if (cancellation_ == nullptr) return;
      cancellation_->OnCancel([this, weak = weak_from_this()] {
        if (const auto keep = weak.lock()) Post([] {});
      });
    });
  }

 private:
  absl::Status Begin(const v1::PullRequest& request) {
    CATAMARAN_RETURN_IF_ERROR(Open(request.queue(), request.topics()));
    if (request.max_records() < 0 || request.max_records() > kDeliveriesMax) {
      return InvalidField("max_records", Cat("is ", request.max_records(), ". Use 0 to 10,000."));
    }
    if (request.max_wait_ms() < 0 || request.max_wait_ms() > kFetchWaitMsMax) {
      return InvalidField("max_wait_ms", Cat("is ", request.max_wait_ms(), ". Use 0 to 60,000."));
    }
    missing_ = std::max(request.max_records(), 1);
    const MonotonicTime now = context_->clock->Now();
    waits_until_ = now + std::chrono::milliseconds(request.max_wait_ms());
    retries_until_ = now + kPullRetryTime;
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
    const bool has_news = !receipts_.empty() || response_.deleted_size() > 0;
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
  void OnDelivery(MonotonicTime now, const Receipt& receipt, v1::Delivery delivery,
                  size_t bytes) override {
    answers_by_ = std::min(answers_by_, now + lock_duration() / kLockPartsPerGathering);
    missing_ = IsLastRetry(delivery) ? 0 : missing_ - 1;
    *response_.add_deliveries() = std::move(delivery);
    receipts_.push_back(receipt);
    bytes_ += bytes;
  }
  void OnDeleted(v1::DeletedRecords deleted) override {
    *response_.add_deleted() = std::move(deleted);
  }

  void Answer() {
    Close();
    response_.set_lock_duration_ms(lock_duration() / std::chrono::milliseconds(1));
    std::exchange(reply_, nullptr)(std::move(response_));
  }
  void Fail(absl::Status why) {
    Close();
    Settlements returned;
    for (const Receipt& receipt : receipts_) returned.push_back(receipt.ToRange(Verdict::kReturn));
    SettleForWorker(std::move(returned));
    std::exchange(reply_, nullptr)(std::move(why));
  }

  const std::shared_ptr<CallCancellation> cancellation_;
  Reply<v1::PullResponse> reply_;  // null once it's answered
  MonotonicTime waits_until_;
  MonotonicTime retries_until_;
  MonotonicTime answers_by_ = kNever;
  int32_t missing_ = 0;  // records
  v1::PullResponse response_;
  std::vector<Receipt> receipts_;  // of its deliveries
  size_t bytes_ = 0;               // likewise
};

}  // namespace

std::shared_ptr<StreamSession<v1::ReceiveRequest>> QueueApi::Receive(
    const CallContext& call, std::shared_ptr<StreamWriter<v1::ReceiveResponse>> writer) {
  return std::make_shared<ReceiveSession>(context_, call.caller, std::move(writer));
}

void QueueApi::Pull(const CallContext& call, v1::PullRequest request,
                    Reply<v1::PullResponse> reply) {
  std::make_shared<PullCall>(context_, call, std::move(reply))->Start(std::move(request));
}

void QueueApi::Settle(const CallContext& call, v1::SettleRequest request,
                      Reply<v1::SettleResponse> reply) {
  const absl::Status admitted = AdmitWorker(*context_, call.caller, request.queue());
  if (!admitted.ok()) return reply(admitted);
  absl::StatusOr<Settlements> settlements =
      ParseSettlements(request.queue(), request.settlements());
  if (!settlements.ok()) return reply(settlements.status());
  SettleAtLeaders(context_, call.caller, request.queue(), *std::move(settlements), Outcomes::kExact,
                  [reply = std::move(reply)](const std::vector<absl::Status>& statuses) mutable {
                    v1::SettleResponse response;
                    AddFailures(statuses, response.mutable_failures());
                    reply(std::move(response));
                  });
}

}  // namespace catamaran::broker
