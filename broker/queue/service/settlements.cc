#include "broker/queue/service/settlements.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/queues.h"
#include "broker/queue/service/receipt.h"
#include "broker/queue/service/routes.h"
#include "broker/routing/router.h"
#include "broker/service/access.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {
namespace {

// Between two characters of UTF-8.
std::string CutReason(const std::string& reason) {
  size_t end = std::min(reason.size(), kDeathReasonBytesMax);
  while (end > 0 && (static_cast<uint8_t>(reason[end]) & 0xC0) == 0x80) --end;
  return reason.substr(0, end);
}

// `ended`: the deliveries that earlier settlements of the request end.
absl::StatusOr<SettledRange> ParseSettlement(const std::string& queue,
                                             const worker::Settlement& message,
                                             absl::flat_hash_set<Receipt>* ended) {
  CATAMARAN_ASSIGN_OR_RETURN(const Receipt receipt, Receipt::Parse(queue, message.receipt));
  if (!message.verdict.has_value()) {
    return InvalidField("outcome",
                        "isn't set to a valid value. Use OUTCOME_ACCEPT, OUTCOME_RELEASE, "
                        "OUTCOME_REJECT, OUTCOME_EXTEND or OUTCOME_RETURN.");
  }
  const Verdict verdict = *message.verdict;
  const int64_t duration_ms = message.duration_ms.value_or(0);
  if (duration_ms < 0 || duration_ms > kQueueDurationMax / std::chrono::milliseconds(1)) {
    return InvalidField("duration_ms",
                        Cat("is ", duration_ms, ". Use 0 to 43,200,000 (12 hours)."));
  }
  if (verdict == Verdict::kRenew ? ended->contains(receipt) : !ended->insert(receipt).second) {
    return InvalidField("receipt",
                        "is settled twice in this request, and only the first settlement counts. "
                        "Settle each delivery once.");
  }
  SettledRange range = receipt.ToRange(verdict);
  if (message.duration_ms.has_value() &&
      (verdict == Verdict::kRelease || verdict == Verdict::kRenew)) {
    range.duration = std::chrono::milliseconds(duration_ms);
  }
  if (verdict == Verdict::kRelease || verdict == Verdict::kReject) {
    range.reason = CutReason(message.reason);
  }
  return range;
}

// Works in rounds. The leaders' answers of a round come on any threads, each for its own items, and
// the last one ends the round.
class SettleCall : public std::enable_shared_from_this<SettleCall> {
 public:
  using Done = absl::AnyInvocable<void(std::vector<absl::Status>)>;
  SettleCall(const ServiceContext* context, Caller caller, std::string queue, Outcomes outcomes,
             Done done)
      : context_(context),
        call_{.caller = std::move(caller)},
        queue_(std::move(queue)),
        outcomes_(outcomes),
        patient_until_(context->clock->Now() + kLockHandoverTime),
        done_(std::move(done)) {}

  void Start(Settlements settlements) {
    items_.reserve(settlements.size());
    for (absl::StatusOr<SettledRange>& settlement : settlements) {
      statuses_.push_back(settlement.status());
      if (settlement.ok()) items_.push_back({statuses_.size() - 1, *std::move(settlement)});
    }
    std::stable_sort(items_.begin(), items_.end(), [](const Item& a, const Item& b) {
      return Receipt::OfFirst(a.range) < Receipt::OfFirst(b.range);
    });
    BeginRound();
  }

 private:
  struct Item {
    size_t index = 0;  // in statuses_
    SettledRange range;
    bool was_sent = false;   // in this round
    bool is_merged = false;  // likewise
    bool goes_alone = false;
    bool was_misrouted = false;
  };
  // For each range of a request, its first item and the one after its last.
  using ItemRanges = std::vector<std::pair<size_t, size_t>>;

  absl::StatusOr<BrokerId> FindLeader(TopicPartitionId id) const {
    CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                               FindTopic(*context_, call_.caller, Operation::kRead, id.topic));
    return context_->router.FindLeader(call_, *topic, id.partition);
  }

  bool Continues(const Item& before, const Item& item) const {
    const SettledRange& a = before.range;
    const SettledRange& b = item.range;
    const bool is_repeatable = b.verdict != Verdict::kRelease && b.verdict != Verdict::kReturn;
    return (is_repeatable || outcomes_ == Outcomes::kIgnored) && !before.goes_alone &&
           !item.goes_alone && a.partition == b.partition && a.holder == b.holder &&
           a.end == b.first && a.verdict == b.verdict && a.duration == b.duration &&
           a.reason == b.reason;
  }

  void BeginRound() {
    std::map<BrokerId, std::pair<std::vector<SettledRange>, ItemRanges>> requests;
    absl::StatusOr<BrokerId> leader;
    for (size_t i = 0; i < items_.size(); ++i) {
      Item& item = items_[i];
      if (i == 0 || item.range.partition != items_[i - 1].range.partition) {
        leader = FindLeader(item.range.partition);
      }
      statuses_[item.index] = leader.status();
      item.was_sent = leader.ok();
      if (!item.was_sent) continue;
      auto& [ranges, items] = requests[*leader];
      item.is_merged = i > 0 && Continues(items_[i - 1], item);
      if (item.is_merged) {
        items_[i - 1].is_merged = true;
        ranges.back().end = item.range.end;
        items.back().second = i + 1;
      } else {
        ranges.push_back(item.range);
        items.emplace_back(i, i + 1);
      }
    }
    unanswered_ = requests.size() + 1;
    for (auto& [broker, request] : requests) {
      Send(broker, std::move(request.first), std::move(request.second));
    }
    if (--unanswered_ == 0) EndRound();
  }

  void Send(BrokerId leader, std::vector<SettledRange> ranges, ItemRanges items) {
    context_->queues->Settle(
        call_, leader, {.queue = queue_, .ranges = std::move(ranges), .is_repeatable = true},
        [self = shared_from_this(),
         sent = std::move(items)](absl::StatusOr<std::vector<absl::Status>> answer) {
          for (size_t range = 0; range < sent.size(); ++range) {
            for (size_t i = sent[range].first; i < sent[range].second; ++i) {
              self->statuses_[self->items_[i].index] =
                  answer.ok() ? answer->at(range) : answer.status();
            }
          }
          if (--self->unanswered_ == 0) self->EndRound();
        });
  }

  void EndRound() {
    std::vector<Item> again;
    bool pauses = false;
    bool lacks_metadata = false;
    for (Item& item : items_) {
      absl::Status& status = statuses_[item.index];
      if (status.ok()) continue;
      if (ReasonOf(status) == Reason::kLockLost) {
        item.goes_alone = item.is_merged && outcomes_ == Outcomes::kExact;
        if (item.goes_alone) again.push_back(std::move(item));
      } else if (IsMisrouted(status)) {
        // By time, since a leader can take kSettleTimeMax for each refusal.
        const bool is_patient = outcomes_ == Outcomes::kIgnored && !absl::IsNotFound(status) &&
                                context_->clock->Now() < patient_until_;
        const bool is_first = !std::exchange(item.was_misrouted, true);
        if ((is_first || is_patient) && !context_->activity->stopping) {
          pauses = true;
          lacks_metadata |= !item.was_sent && absl::IsNotFound(status);
          again.push_back(std::move(item));
        } else if (item.was_sent) {
          status = MisroutedTwice(status);
        }
      }
    }
    items_ = std::move(again);
    if (items_.empty()) return done_(std::move(statuses_));
    const auto next = [self = shared_from_this()] { self->BeginRound(); };
    if (lacks_metadata) {
      context_->metadata->Refresh([next](bool) { next(); });
    } else if (pauses) {
      context_->router.RetrySoon(next);
    } else {
      next();
    }
  }

  const ServiceContext* const context_;
  const CallContext call_;
  const std::string queue_;
  const Outcomes outcomes_;
  const MonotonicTime patient_until_;
  Done done_;
  std::vector<Item> items_;  // of this round, sorted by receipt
  std::vector<absl::Status> statuses_;
  std::atomic<size_t> unanswered_{0};
};

}  // namespace

Settlements ParseSettlements(const std::string& queue,
                             const std::vector<worker::Settlement>& sent) {
  Settlements settlements;
  settlements.reserve(sent.size());
  absl::flat_hash_set<Receipt> ended(sent.size());
  for (const worker::Settlement& message : sent) {
    settlements.push_back(ParseSettlement(queue, message, &ended));
  }
  return settlements;
}

void SettleAtLeaders(const ServiceContext* context, Caller caller, std::string queue,
                     Settlements settlements, Outcomes outcomes,
                     absl::AnyInvocable<void(std::vector<absl::Status>)> done) {
  std::make_shared<SettleCall>(context, std::move(caller), std::move(queue), outcomes,
                               std::move(done))
      ->Start(std::move(settlements));
}

void SettleForCaller(const ServiceContext* context, const Caller& caller, const std::string& queue,
                     const worker::Settlements& settlements,
                     Reply<std::vector<absl::Status>> reply) {
  absl::Status status = AdmitWorker(*context, caller, queue);
  status.Update(settlements.status());
  if (!status.ok()) return reply(status);
  SettleAtLeaders(context, caller, queue, ParseSettlements(queue, *settlements), Outcomes::kExact,
                  std::move(reply));
}

}  // namespace catamaran::broker
