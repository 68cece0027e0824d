#include "broker/queue/service/receive_session.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/periodic.h"
#include "base/text.h"
#include "broker/queue/service/queues.h"
#include "broker/routing/router.h"
#include "broker/service/invalid_field.h"
#include "broker/service/streams/held_rights.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {
namespace {

constexpr Duration kProcessingTimeoutDefault = std::chrono::minutes(5);
// Asking again costs an idle stream a call to each leader. A leader ends the wait early to report a
// delay, and the connection's pings find a leader that has gone.
constexpr Duration kReceiveWait = std::chrono::minutes(4);
// Signs of life are due at multiples of this, so that the streams of a shard share their wake-ups.
constexpr Duration kReceiveAliveStep = std::chrono::seconds(1);
// Enough for a record to crash its worker. A slow one then holds up no others.
constexpr Duration kLastAttemptAloneTime = std::chrono::seconds(5);
// Shorter trouble is normal, such as while a leader changes.
constexpr Duration kLastingTrouble = std::chrono::seconds(2);
constexpr Duration kReceiveEndTime = kSettleTimeMax + 2 * kRemoteAnswerGrace;
// Before the worker is sent to another broker.
constexpr Duration kReceiveHandOverTime = kHandOverTime * 9 / 10;

// About what a message takes besides its texts, and a failure with its reason and metadata.
constexpr size_t kEventOverheadBytes = 16;
constexpr size_t kFailureOverheadBytes = 64;

size_t AnswerBytesOf(const std::vector<absl::Status>& outcomes) {
  size_t bytes = kEventOverheadBytes;
  int failures = 0;
  for (const absl::Status& outcome : outcomes) {
    if (outcome.ok()) continue;
    bytes += kFailureOverheadBytes;
    if (++failures <= worker::kExplainedFailuresMax) bytes += outcome.message().size();
  }
  return bytes;
}

// The broker renews in its own name, also for topics that the stream doesn't read.
absl::Status CheckHeldTopics(const ServiceContext& context, const Caller& caller,
                             const Settlements& renewals) {
  const metadata::ImageRef image = context.metadata->image();
  std::optional<TopicId> checked;
  for (const absl::StatusOr<SettledRange>& renewal : renewals) {
    const TopicId id = renewal->partition.topic;
    if (std::exchange(checked, id) == id) continue;
    if (const metadata::TopicRef topic = image->FindNamedTopic(id)) {
      CATAMARAN_RETURN_IF_ERROR(
          CheckStillAllowed(context, caller, Operation::kRead, TopicNamed(topic->name)));
    }
  }
  return absl::OkStatus();
}

absl::Status WorkerMustMove(Reason reason, const char* why) {
  return MakeError(reason, Cat(why,
                               " Open the stream again on another broker, and settle the "
                               "remaining deliveries there."));
}

}  // namespace

ReceiveSession::ReceiveSession(const ServiceContext* context, Caller caller,
                               std::shared_ptr<Writer> writer)
    : Acquirer(context, std::move(caller)),
      buffer_(*context, kReceiveBufferBytesMax),
      writer_(std::move(writer)) {}

// ---- events of the transport ----

void ReceiveSession::OnMessage(worker::Request message) {
  Post([this, message = std::move(message)] {
    if (phase_ >= Phase::kEnding) return;
    if (const absl::Status status = Apply(message); !status.ok()) End(status, kReceiveEndTime);
    wants_message_ = true;
  });
}

void ReceiveSession::OnReadsDone() {
  Post([this] { End(absl::OkStatus(), kReceiveEndTime); });
}

void ReceiveSession::OnSent(size_t bytes) {
  Post([this, bytes] { unsent_bytes_ -= static_cast<int64_t>(bytes); });
}

void ReceiveSession::OnClosed() {
  Post([this] { End(absl::CancelledError(), Duration(0)); });
}

void ReceiveSession::Recheck(const absl::Status& login) {
  Post([this, login] {
    const absl::Status end = login.ok() && phase_ == Phase::kServing ? CheckRights() : login;
    if (!end.ok()) End(end, kReceiveEndTime);
  });
}

void ReceiveSession::OnStopping() {
  Post([this] {
    End(WorkerMustMove(Reason::kShuttingDown, "The broker is stopping."), kReceiveHandOverTime);
  });
}

// ---- the worker's messages ----

absl::Status ReceiveSession::Apply(const worker::Request& message) {
  if (std::holds_alternative<worker::Open>(message) != (phase_ == Phase::kNew)) {
    return InvalidField("open",
                        "must be the first message of the stream, and must be sent only once.");
  }
  if (const auto* open = std::get_if<worker::Open>(&message)) return Begin(*open);
  if (const auto* credit = std::get_if<worker::Credit>(&message)) return SetCredit(*credit);
  if (const auto* settle = std::get_if<worker::Settle>(&message)) return Settle(*settle);
  return InvalidField("kind", "isn't set. Set one of the message's kinds.");
}

absl::Status ReceiveSession::Begin(const worker::Open& open) {
  CATAMARAN_RETURN_IF_ERROR(Open(open.queue, open.topics));
  if (open.credit.has_value()) CATAMARAN_RETURN_IF_ERROR(SetCredit(*open.credit));
  const int64_t timeout_ms = open.processing_timeout_ms;
  if (timeout_ms < 0 || timeout_ms > kQueueDurationMax / std::chrono::milliseconds(1)) {
    return InvalidField(
        "processing_timeout_ms",
        Cat("is ", timeout_ms, ". Use 1 to 43,200,000 (12 hours), or 0 for 5 minutes."));
  }
  processing_timeout_ =
      timeout_ms == 0 ? kProcessingTimeoutDefault : std::chrono::milliseconds(timeout_ms);
  resumes_ = open.resumes;
  CATAMARAN_RETURN_IF_ERROR(open.held.status());
  CATAMARAN_RETURN_IF_ERROR(Resume(*open.held));
  presence_ = context_->queues->workers().AddStream(queue(), caller_, context_->clock->Now());
  phase_ = Phase::kServing;
  return absl::OkStatus();
}

absl::Status ReceiveSession::Resume(const std::vector<worker::Held>& deliveries) {
  if (deliveries.empty()) return absl::OkStatus();
  const MonotonicTime now = context_->clock->Now();
  const metadata::ImageRef image = context_->metadata->image();
  const Duration lock =
      metadata::EffectiveQueueConfig(image->configs().OfGroup(queue()).values).lock_duration;
  HeldDeliveries resumed;
  for (const worker::Held& held : deliveries) {
    CATAMARAN_ASSIGN_OR_RETURN(const Receipt receipt, Receipt::Parse(queue(), held.receipt));
    if (held.held_ms < 0) return InvalidField("held_ms", "must not be negative.");
    // The broker renews in its own name. Only a topic that was deleted, or is new, isn't checked.
    if (const metadata::TopicRef topic = image->FindNamedTopic(receipt.partition.topic)) {
      CATAMARAN_RETURN_IF_ERROR(
          CheckStillAllowed(*context_, caller_, Operation::kRead, TopicNamed(topic->name)));
    }
    const std::chrono::milliseconds used(
        std::min<int64_t>(held.held_ms, processing_timeout_ / std::chrono::milliseconds(1)));
    resumed.Resume(now, receipt, lock, now + (processing_timeout_ - used));
  }
  held_ = std::move(resumed);
  return absl::OkStatus();
}

absl::Status ReceiveSession::SetCredit(const worker::Credit& credit) {
  if (credit.records < 0 || credit.records > kDeliveriesMax) {
    return InvalidField("credit", Cat("is ", credit.records, " records. Use 0 to 10,000."));
  }
  credit_ = credit.records;
  return absl::OkStatus();
}

absl::Status ReceiveSession::Settle(const worker::Settle& settle) {
  CATAMARAN_RETURN_IF_ERROR(settle.settlements.status());
  Settlements settlements = ParseSettlements(queue(), *settle.settlements);
  for (const absl::StatusOr<SettledRange>& range : settlements) {
    if (range.ok() && range->verdict != Verdict::kRenew) held_.Remove(Receipt::OfFirst(*range));
  }
  ++open_messages_;
  open_settlements_ += static_cast<int>(settlements.size());
  auto done = [this, keep = shared_from_this(), id = settle.settle_id,
               memory = writer_->Account(settle.message_bytes)](std::vector<absl::Status> answer) {
    Post([this, id, statuses = std::move(answer)]() mutable {
      --open_messages_;
      open_settlements_ -= static_cast<int>(statuses.size());
      const size_t bytes = AnswerBytesOf(statuses);
      Send(worker::Settled{id, std::move(statuses)}, bytes);
    });
  };
  SettleAtLeaders(context_, caller_, queue(), std::move(settlements), Outcomes::kExact,
                  std::move(done));
  return absl::OkStatus();
}

// ---- after every event ----

MonotonicTime ReceiveSession::Advance(MonotonicTime now) {
  SendDeliveries();
  if (phase_ == Phase::kServing) Serve(now);
  if (phase_ == Phase::kServing) {
    const MonotonicTime alone_until = held_.alone_until();
    return std::min({alive_at_, held_.renew_at(), alone_until > now ? alone_until : kNever});
  }
  if (phase_ != Phase::kEnding) return kNever;
  if (now < end_by_ && (open_messages_ > 0 || is_busy())) {
    if (now >= alive_at_) SendAlive(now);
    return std::min(alive_at_, end_by_);
  }
  phase_ = Phase::kEnded;
  if (open_messages_ > 0) {  // a good end says that all settlements were answered
    end_status_.Update(
        WorkerMustMove(Reason::kLeaderUnknown, "Some settlements weren't confirmed in time."));
  }
  std::exchange(writer_, nullptr)->Finish(end_status_);
  return kNever;
}

void ReceiveSession::Serve(MonotonicTime now) {
  presence_->store(held_.size(), std::memory_order_relaxed);
  if (now >= held_.renew_at()) Renew(now);
  if (phase_ != Phase::kServing) return;
  if (now >= alive_at_) is_cut_off_ = context_->is_cut_off();
  const bool has_room = unsent_bytes_ < buffer_.bytes() && now >= held_.alone_until();
  // Short waits show whether the leaders still answer a broker that is cut off.
  Ask(now, {.records = has_room ? std::max(credit_ - held_.used_credit(), 0) : 0,
            .wait = is_cut_off_ ? kAcquireProbeWait : kReceiveWait});
  if (!failure().ok()) return End(failure(), kReceiveEndTime);
  if (routes() == nullptr) return;
  if (is_cut_off_ && (!routes()->leaderless.ok() || !turns().Delay().ok() ||
                      !turns().Trouble(now - kLastingTrouble).ok())) {
    return End(
        WorkerMustMove(Reason::kLeaderUnknown, "This broker can't reach the rest of its cluster."),
        kReceiveHandOverTime);
  }
  if (now >= alive_at_ || alive_at_ == kNever) SendAlive(now);
  if (open_messages_ < kStreamRequestsMax && open_settlements_ < kSettlementsPerRequestMax &&
      std::exchange(wants_message_, false)) {
    writer_->ReadMore();
  }
}

void ReceiveSession::Renew(MonotonicTime now) {
  const Settlements renewals = held_.TakeRenewals(now, /*probes=*/resumes_);
  if (const absl::Status allowed = CheckHeldTopics(*context_, caller_, renewals); !allowed.ok()) {
    return End(allowed, kReceiveEndTime);
  }
  SettleForWorker(renewals, Outcomes::kExact,
                  [this, renewals](const auto& outcomes) { OnRenewed(renewals, outcomes); });
}

void ReceiveSession::OnRenewed(const Settlements& renewals,
                               const std::vector<absl::Status>& outcomes) {
  worker::Lost lost;
  size_t bytes = kEventOverheadBytes;
  bool has_failures = false;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    if (outcomes[i].ok()) continue;
    const Reason reason = ReasonOf(outcomes[i]);
    const Receipt receipt = Receipt::OfFirst(*renewals[i]);
    // A broker that is cut off can miss a new topic.
    const bool is_gone = reason == Reason::kUnknownTopic && !context_->is_cut_off();
    if (reason != Reason::kLockLost && !is_gone) {
      has_failures = true;
    } else if (held_.OnLost(receipt)) {
      bytes += lost.receipts.emplace_back(receipt.Serialize(queue())).size();
    }
  }
  held_.OnRenewed(context_->clock->Now(), has_failures);
  if (resumes_ && !lost.receipts.empty()) Send(std::move(lost), bytes);
}

void ReceiveSession::SendAlive(MonotonicTime now) {
  alive_at_ = NextPeriod(now + (kReceiveAliveInterval - kReceiveAliveStep), kReceiveAliveStep);
  absl::Status delay = turns().Trouble(now - kLastingTrouble);
  delay.Update(turns().LastingDelay(now, kLastingTrouble));
  if (routes() != nullptr) {
    delay.Update(routes()->leaderless);
    delay.Update(routes()->missing);
  }
  writer_->SendSignOfLife(worker::Alive{kReceiveAliveInterval, std::move(delay)});
}

void ReceiveSession::OnDelivery(MonotonicTime now, const Receipt& receipt,
                                worker::Delivery delivery, size_t bytes) {
  held_.Add(now, receipt, lock_duration(), now + processing_timeout_);
  if (IsLastRetry(delivery)) held_.KeepAlone(receipt, now + kLastAttemptAloneTime);
  if (deliveries_bytes_ + bytes > kDeliveriesBytes) SendDeliveries();
  deliveries_.push_back(std::move(delivery));
  deliveries_bytes_ += bytes;
}

void ReceiveSession::OnDeleted(worker::DeletedRecords deleted) {
  const size_t bytes = kEventOverheadBytes + deleted.topic.size();
  Send(std::move(deleted), bytes);
}

void ReceiveSession::SendDeliveries() {
  if (deliveries_bytes_ == 0) return;
  Send(std::exchange(deliveries_, {}), std::exchange(deliveries_bytes_, 0));
}

void ReceiveSession::Send(worker::Event event, size_t bytes) {
  if (phase_ == Phase::kEnded) return;
  unsent_bytes_ += static_cast<int64_t>(bytes);
  writer_->Send(std::move(event), bytes);
}

// ---- the end ----

void ReceiveSession::End(const absl::Status& why, Duration patience) {
  const MonotonicTime now = context_->clock->Now();
  end_by_ = std::min(end_by_, now + patience);
  if (phase_ >= Phase::kEnding) return;
  phase_ = Phase::kEnding;
  end_status_ = why;
  presence_.reset();
  Close();
  if (why.ok()) {
    SettleForWorker(held_.TakeAll(Verdict::kReturn));
  } else if (IsRetriable(ReasonOf(why))) {
    const Duration to_move = resumes_ ? kReceiveHandOverTime + kResumeTime : Duration(0);
    SettleForWorker(held_.TakeRenewals(now, /*probes=*/false, to_move));
  } else if (absl::IsCancelled(why) && resumes_) {
    SettleForWorker(held_.TakeAll(Verdict::kLinger));
  } else {
    SettleForWorker(held_.TakeAll(Verdict::kRelease));
  }
}

}  // namespace catamaran::broker
