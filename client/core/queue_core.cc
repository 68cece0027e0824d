#include "client/core/queue_core.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"

namespace catamaran::client::core {
namespace {

constexpr int kSilentIntervals = 3;
// The limit of silence doubles while it's reached again and again, since a large message can take
// longer on a slow network.
constexpr int kSilenceDoublingsMax = 3;
// A timer that is this late shows that this process stood still.
constexpr Duration kStandstill = std::chrono::milliseconds(500);

// Protobuf's strings must be UTF-8.
std::string FitReason(std::string_view reason) {
  constexpr size_t kCharacterBytesMax = 4;
  const std::string_view cut = reason.substr(0, QueueCore::kReasonBytesMax);
  const size_t tries = cut.size() < reason.size() ? kCharacterBytesMax : 1;
  for (size_t less = 0; less < tries; ++less) {
    const std::string_view whole = cut.substr(0, cut.size() - less);
    if (IsUtf8(whole)) return std::string(whole);
  }
  return Shown(cut);
}

bool CanTryAgain(const absl::Status& error) {
  return OutcomeOf(error) == Outcome::kUnknown || IsRetriable(ReasonOf(error));
}

}  // namespace

QueueCore::QueueCore(const ClientOptions& client, const QueueConsumerOptions& options,
                     Random random)
    : client_(client),
      options_(options),
      backoff_{client.retry_backoff_min, client.retry_backoff_max},
      random_(std::move(random)),
      addresses_(client.bootstrap),
      trouble_(MakeError(Reason::kLeaderUnknown, "No broker has answered yet.")) {}

// ---- the application ----

std::optional<QueueRecord> QueueCore::Take(MonotonicTime now) {
  if (untaken_.empty()) return std::nullopt;
  QueueRecord record = std::move(untaken_.front().record);
  const Held held{stream_number_, untaken_.front().delivered_at, std::make_shared<bool>(false)};
  untaken_.pop_front();
  if (held_.emplace(record.receipt, held).second) ++held_of_stream_;
  if (++taken_ == options_.records_max) Stop(now);
  return record;
}

QueueCore::Ticket QueueCore::Settle(Settlement settlement, MonotonicTime now) {
  const Ticket ticket = ++last_ticket_;
  const Duration duration = settlement.duration.value_or(Duration(0));
  if (duration < Duration(0) || duration > kQueueDurationMax) {
    Finish(ticket, MakeError(Reason::kInvalidArgument,
                             "A delay or an extension must be 0 to 12 h. Nothing was sent."));
    return ticket;
  }
  const auto held = held_.find(settlement.receipt);
  if (held != held_.end() && settlement.kind != Settlement::Kind::kExtend) {
    if (held->second.stream_number == stream_number_) --held_of_stream_;
    held_.erase(held);
  }
  settlement.reason = FitReason(settlement.reason);
  pending_.emplace(ticket, Pending{std::move(settlement), now + client_.request_timeout});
  unsent_.emplace(now, ticket);
  return ticket;
}

void QueueCore::Stop(MonotonicTime now) {
  stopped_ = true;
  ReturnUntaken(now);
}

void QueueCore::Close(MonotonicTime now, MonotonicTime deadline) {
  close_by_ = std::min(close_by_, deadline);
  Stop(now);
  while (!held_.empty()) {
    Lose(held_.begin()->first);
    Settle({held_.begin()->first, Settlement::Kind::kRelease, std::nullopt,
            "The worker was closed before it settled the record."},
           now);
  }
}

absl::Status QueueCore::Refusal() const {
  if (!failure_.ok()) return failure_;
  return MakeError(Reason::kInvalidArgument,
                   "The consumer is closed, so the settlement wasn't stored. The record is "
                   "delivered again.");
}

void QueueCore::ReturnUntaken(MonotonicTime now) {
  for (const Untaken& each : std::exchange(untaken_, {})) {
    Settle({std::string(each.record.receipt), Settlement::Kind::kReturn}, now);
  }
}

void QueueCore::Lose(std::string_view receipt) {
  const auto held = held_.find(receipt);
  if (held == held_.end() || *held->second.is_lost) return;
  *held->second.is_lost = true;
  output_.has_losses = true;
}

// ---- the stream ----

void QueueCore::OnEvent(QueueEvent event, MonotonicTime now) {
  std::visit([&](auto& each) { On(each, now); }, event);
  if (stream_ != Stream::kNone) silent_at_ = now + SilenceLimit();
}

void QueueCore::On(QueueAlive& alive, MonotonicTime) {
  if (!is_listening()) return;
  if (stream_ == Stream::kOpening) stream_ = Stream::kOpen;
  interval_ = alive.interval;
  failures_ = 0;
  warn_at_ = kNever;
  if (!alive.delay.ok() && alive.delay.message() != trouble_.message()) {
    output_.warnings.push_back(Cat("Some records of the queue ", options_.queue,
                                   " aren't delivered at present: ", alive.delay.message()));
  }
  trouble_ = std::move(alive.delay);
}

void QueueCore::On(QueueDelivered& delivered, MonotonicTime now) {
  silences_ = 0;
  for (QueueRecord& record : delivered.records) untaken_.push_back({std::move(record), now});
  // After a half-close, the broker returns them itself.
  if (is_done_) untaken_.clear();
  if (stopped_ || stream_ == Stream::kCanceled) ReturnUntaken(now);
}

void QueueCore::On(QueueSettled& settled, MonotonicTime now) {
  const auto message = in_flight_.extract(settled.settle_id);
  if (message.empty()) return;
  silences_ = 0;
  for (size_t i = 0; i < message.mapped().size(); ++i) {
    const Ticket ticket = message.mapped()[i];
    if (!pending_.contains(ticket)) continue;
    const absl::Status result = settled.failures.contains(i) ? settled.failures[i] : absl::Status();
    if (result.ok() || !CanTryAgain(result)) {
      if (!result.ok() && ReasonOf(result) == Reason::kLockLost)
        Lose(pending_.at(ticket).settlement.receipt);
      Finish(ticket, result);
      continue;
    }
    Pending& pending = pending_.at(ticket);
    if (OutcomeOf(result) == Outcome::kRejected) --pending.doubts;
    pending.last_error = result;
    unsent_.emplace(now + BackoffAfter(backoff_, ++pending.failures, random_), ticket);
  }
}

void QueueCore::On(QueueDeleted& deleted, MonotonicTime) {
  deleted_records_ += deleted.records;
  output_.warnings.push_back(Cat("Up to ", deleted.records, " records of ", deleted.partition.topic,
                                 "-", deleted.partition.partition.value(), " below offset ",
                                 deleted.before.value(), " were deleted before the queue ",
                                 options_.queue, " had finished them."));
}

void QueueCore::On(QueueLost& lost, MonotonicTime now) {
  const std::set<std::string_view> receipts(lost.receipts.begin(), lost.receipts.end());
  for (std::string_view receipt : receipts) Lose(receipt);
  // The application doesn't get a record whose lock is lost. Its settlement frees the credit.
  for (Untaken& each : std::exchange(untaken_, {})) {
    if (receipts.contains(each.record.receipt)) {
      Settle({std::string(each.record.receipt), Settlement::Kind::kReturn}, now);
    } else {
      untaken_.push_back(std::move(each));
    }
  }
}

void QueueCore::On(QueueBrokers& brokers, MonotonicTime) {
  addresses_ = client_.bootstrap;
  // The only broker of a cluster is the one that has answered, perhaps under another name.
  if (brokers.addresses.size() == 1) return;
  for (std::string& address : brokers.addresses) {
    if (address.empty() || std::count(addresses_.begin(), addresses_.end(), address) > 0) continue;
    addresses_.push_back(std::move(address));
  }
}

void QueueCore::On(QueueEnded& ended, MonotonicTime now) {
  const bool was_silent = std::exchange(stream_, Stream::kNone) == Stream::kCanceled;
  if (is_done_) return;
  ++failures_;
  if (!was_silent) {
    trouble_ = ended.status.ok() ? absl::UnavailableError(Cat(address_, " has ended the stream."))
                                 : ended.status;
  }
  if (IsFinal(trouble_)) {
    failure_ = trouble_;
    return End();
  }
  ReturnUntaken(now);
  for (const auto& [settle_id, tickets] : std::exchange(in_flight_, {})) {
    for (Ticket ticket : tickets) unsent_.emplace(now, ticket);
  }
  if (failures_ == 1) warn_at_ = now + kOutageWarningAfter;
  // The pause grows only when all brokers have failed.
  const int rounds = (failures_ - 1) / static_cast<int>(addresses_.size());
  open_at_ = now + BackoffAfter(backoff_, rounds + 1, random_);
}

bool QueueCore::IsFinal(const absl::Status& error) const {
  if (ReasonOf(error) != Reason::kTlsFailed) return !CanTryAgain(error);
  // Another broker can have a valid certificate, and a learned address needn't be in one.
  return failures_ >= std::ssize(addresses_) &&
         std::count(client_.bootstrap.begin(), client_.bootstrap.end(), address_) > 0;
}

// ---- time ----

QueueCore::Output QueueCore::Advance(MonotonicTime now) {
  ExpireSettlements(now);
  if (now >= close_by_) {
    End();
    Cancel();
  }
  WatchSilence(now);
  if (stream_ == Stream::kOpen) Send(now);
  if (is_done_ || (close_by_ != kNever && pending_.empty())) End();
  // Canceling would use up an attempt of records that are on their way here.
  if (is_done_ && (stream_ == Stream::kOpening || stream_ == Stream::kOpen)) {
    stream_ = Stream::kHalfClosed;
    output_.requests.emplace_back(HalfCloseQueue());
  }
  if (!is_done_ && stream_ == Stream::kNone && now >= open_at_) Open(now);
  if (now >= warn_at_) {
    warn_at_ = kNever;
    output_.warnings.push_back(Cat("No broker serves the queue ", options_.queue,
                                   " at present. Retrying. Last error: ", trouble_.message()));
  }
  output_.wake_at = WakeAt();
  return std::exchange(output_, {});
}

void QueueCore::ExpireSettlements(MonotonicTime now) {
  while (!pending_.empty() && pending_.begin()->second.deadline <= now) {
    const absl::Status& own = pending_.begin()->second.last_error;
    GiveUp(pending_.begin()->first,
           MakeError(Reason::kDeadlineExceeded,
                     Cat("The settlement wasn't stored in time. The record is delivered again. "
                         "Last error: ",
                         (own.ok() ? trouble_ : own).message())));
  }
  if (pending_.empty()) unsent_.clear();
}

void QueueCore::Finish(Ticket ticket, absl::Status result) {
  pending_.erase(ticket);
  output_.results.emplace_back(ticket, std::move(result));
}

void QueueCore::GiveUp(Ticket ticket, const absl::Status& refusal) {
  if (pending_.at(ticket).doubts == 0) return Finish(ticket, refusal);
  Finish(ticket, MakeError(Reason::kOutcomeUnknown,
                           "No broker has confirmed the settlement. It might have been stored. "
                           "Otherwise the record is delivered again."));
}

void QueueCore::End() {
  is_done_ = stopped_ = true;
  warn_at_ = kNever;
  while (!pending_.empty()) GiveUp(pending_.begin()->first, Refusal());
  unsent_.clear();
  untaken_.clear();
  for (const auto& [receipt, held] : held_) Lose(receipt);
}

void QueueCore::Cancel() {
  if (!is_listening()) return;
  stream_ = Stream::kCanceled;
  output_.requests.emplace_back(CancelQueue());
}

void QueueCore::WatchSilence(MonotonicTime now) {
  if (!is_listening() || now < silent_at_) return;
  if (now - silent_at_ > kStandstill) {
    silent_at_ = now + kStandstill;  // the broker's messages might be waiting in the socket
    return;
  }
  ++silences_;
  trouble_ = absl::UnavailableError(Cat(address_, " doesn't answer."));
  Cancel();
  ReturnUntaken(now);
}

void QueueCore::Open(MonotonicTime now) {
  const auto last = std::find(addresses_.begin(), addresses_.end(), address_);
  address_ = addresses_.end() - last > 1 ? *(last + 1) : addresses_.front();
  stream_ = Stream::kOpening;
  ++stream_number_;
  held_of_stream_ = 0;
  credit_ = Credit();
  silent_at_ = now + SilenceLimit();
  // Unconfirmed settlements need no renewal, since the stream sends them first.
  OpenQueue open{address_, credit_};
  for (const auto& [receipt, held] : held_) {
    if (!*held.is_lost) open.held.emplace_back(receipt, now - held.delivered_at);
  }
  output_.requests.emplace_back(std::move(open));
}

void QueueCore::Send(MonotonicTime now) {
  // First, since each settlement makes room for another record.
  if (const int32_t credit = Credit(); credit != credit_) {
    credit_ = credit;
    output_.requests.emplace_back(QueueCredit{credit});
  }
  std::vector<Settlement>* message = nullptr;
  while (!unsent_.empty() && unsent_.begin()->first <= now) {
    const auto it = pending_.find(unsent_.extract(unsent_.begin()).value().second);
    if (it == pending_.end()) continue;
    if (message == nullptr || message->size() == kSettlementsPerMessageMax) {
      QueueRequest& request = output_.requests.emplace_back(QueueSettle{++last_settle_id_, {}});
      message = &std::get<QueueSettle>(request).settlements;
    }
    message->push_back(it->second.settlement);
    in_flight_[last_settle_id_].push_back(it->first);
    ++it->second.doubts;
  }
}

int32_t QueueCore::Credit() const {
  if (stopped_) return 0;
  // The broker doesn't count the deliveries of earlier streams.
  const int64_t earlier = static_cast<int64_t>(held_.size()) - held_of_stream_;
  int64_t credit = std::max<int64_t>(options_.max_unsettled - earlier, 0);
  if (options_.records_max.has_value())
    credit = std::min(credit, *options_.records_max - taken_ + held_of_stream_);
  return static_cast<int32_t>(credit);
}

Duration QueueCore::SilenceLimit() const {
  const bool has_interval = failures_ == 0 && interval_ > Duration(0);
  const Duration limit = has_interval ? kSilentIntervals * interval_ : client_.connect_timeout;
  return limit * (1 << std::clamp(silences_ - 1, 0, kSilenceDoublingsMax));
}

MonotonicTime QueueCore::WakeAt() const {
  MonotonicTime at = warn_at_;
  if (is_listening()) at = std::min(at, silent_at_);
  if (is_listening() || !is_done_) at = std::min(at, close_by_);
  if (stream_ == Stream::kNone && !is_done_) at = std::min(at, open_at_);
  if (stream_ == Stream::kOpen && !unsent_.empty()) at = std::min(at, unsent_.begin()->first);
  if (!pending_.empty()) at = std::min(at, pending_.begin()->second.deadline);
  return at;
}

}  // namespace catamaran::client::core
