#include "broker/queue/service/acquirer.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/queues.h"
#include "broker/service/invalid_field.h"
#include "broker/service/streams/held_rights.h"

namespace catamaran::broker {
namespace {

constexpr size_t kNamedTopicsMax = 1'000;
// No request waits for such a partition, so nothing else shows when it has a leader again.
constexpr Duration kLeaderlessLookInterval = std::chrono::milliseconds(250);
constexpr Duration kKeepAliveTimer = std::chrono::minutes(1);
// Of a delivery's receipt and numbers.
constexpr size_t kDeliveryOverheadBytes = 64;

absl::Status MetadataIsUnconfirmed() {
  return MakeError(Reason::kLeaderUnknown,
                   "This broker doesn't know the queue or one of its topics, and can't reach a "
                   "controller to learn whether they are new. Retry, or ask another broker.");
}

}  // namespace

Acquirer::Acquirer(const ServiceContext* context, Caller caller)
    : context_(context),
      caller_(std::move(caller)),
      executor_(context->ShardForStream()),
      turns_(static_cast<uint32_t>(context->random->Below(UINT32_MAX))) {}

void Acquirer::Post(Task event) {
  executor_->Post([self = shared_from_this(), event = std::move(event)]() mutable {
    event();
    self->Step();
  });
}

void Acquirer::Step() {
  const MonotonicTime now = context_->clock->Now();
  MonotonicTime when = Advance(now);
  when = std::min(when, turns_.WakeAt(now));
  if (routes_.has_value() && !routes_->leaderless.ok()) {
    when = std::min(when, now + kLeaderlessLookInterval);
  }
  if (!requests_.empty()) when = std::min(when, now + kKeepAliveTimer);
  if (when != kNever && when >= wake_at_) return;
  if (timer_ != kNoTimer) executor_->Cancel(std::exchange(timer_, kNoTimer));
  wake_at_ = when;
  if (when == kNever) return;
  timer_ = executor_->PostAt(when, [self = shared_from_this()] {
    self->timer_ = kNoTimer;
    self->wake_at_ = kNever;
    self->Step();
  });
}

absl::Status Acquirer::Open(const std::string& queue, const std::vector<std::string>& topics) {
  CATAMARAN_RETURN_IF_ERROR(AdmitWorker(*context_, caller_, queue));
  if (topics.size() > kNamedTopicsMax) {
    return InvalidField("topics", Cat("has ", topics.size(), " entries. Name at most 1,000."));
  }
  queue_ = queue;
  named_topics_ = topics;
  return absl::OkStatus();
}

void Acquirer::Close() {
  routes_.reset();
  turns_.SetPartitions({});
  for (const auto& [id, cancellation] : requests_) cancellation->Cancel();
}

absl::Status Acquirer::CheckRights() const {
  CATAMARAN_RETURN_IF_ERROR(
      CheckStillAllowed(*context_, caller_, Operation::kRead, GroupNamed(queue_)));
  if (!routes_.has_value()) return absl::OkStatus();
  for (const auto& [id, name] : routes_->topics) {
    CATAMARAN_RETURN_IF_ERROR(
        CheckStillAllowed(*context_, caller_, Operation::kRead, TopicNamed(name)));
  }
  return absl::OkStatus();
}

void Acquirer::FollowMetadata() {
  if (refresh_ == Refresh::kAsked) return;
  const metadata::ImageRef image = context_->metadata->image();
  if (std::exchange(revision_, image->revision()) == image->revision()) return;
  absl::StatusOr<QueueRoutes> found =
      FindQueueRoutes(*context_, *image, caller_, queue_, named_topics_);
  const bool lacks_some = found.ok() ? !found->missing.ok() : absl::IsNotFound(found.status());
  // They might just have been created through another broker. What goes missing later was deleted.
  if (lacks_some && refresh_ == Refresh::kNotAsked) {
    refresh_ = Refresh::kAsked;
    revision_.reset();
    context_->metadata->Refresh([self = shared_from_this()](bool current) {
      self->Post([acquirer = self.get(), current] {
        acquirer->refresh_ = current ? Refresh::kConfirmed : Refresh::kUnconfirmed;
      });
    });
  } else if (!found.ok()) {
    const bool is_unsure = lacks_some && refresh_ == Refresh::kUnconfirmed;
    failure_ = is_unsure ? MetadataIsUnconfirmed() : found.status();
  } else {
    routes_ = *std::move(found);
    turns_.SetPartitions(routes_->partitions);
  }
}

void Acquirer::Ask(MonotonicTime now, Demand demand) {
  if (failure_.ok()) FollowMetadata();
  if (!failure_.ok()) return;
  LeaderTurns::Output output = turns_.Plan(now, demand);
  for (const uint64_t id : output.cancel) requests_.at(id)->Cancel();
  for (LeaderTurns::Ask& ask : output.asks) Send(std::move(ask));
}

void Acquirer::Send(LeaderTurns::Ask ask) {
  const CallContext call{.caller = caller_, .cancellation = std::make_shared<CallCancellation>()};
  requests_[ask.id] = call.cancellation;
  ask.request.queue = queue_;
  ask.request.bytes_max = kDeliveriesBytes;
  const Holder holder = ask.request.holder = context_->queues->NewHolder();
  // Weak, since the cancellation can own the reply.
  auto reply = [weak = weak_from_this(), id = ask.id, leader = ask.leader,
                holder](absl::StatusOr<AcquireAnswer> answer) {
    const std::shared_ptr<Acquirer> self = weak.lock();
    if (self == nullptr) return;
    self->Post([acquirer = self.get(), id, leader, holder, result = std::move(answer)]() mutable {
      acquirer->OnAnswer(id, leader, holder, std::move(result));
    });
  };
  context_->queues->Acquire(call, ask.leader, std::move(ask.request), std::move(reply));
}

void Acquirer::FailIfPermanent(const absl::Status& status) {
  if (status.ok()) return;
  const Reason reason = ReasonOf(status);
  if (absl::IsPermissionDenied(status) || absl::IsUnauthenticated(status) ||
      absl::IsInvalidArgument(status) || reason == Reason::kUnknownQueue ||
      reason == Reason::kWrongGroupType) {
    failure_.Update(status);
  } else if (context_->activity->stopping) {
    // Not the leader's error: if that isn't retriable, a stream would release its worker's records.
    failure_.Update(MakeError(Reason::kShuttingDown,
                              "The broker is stopping. Send the request to another broker."));
  }
}

void Acquirer::OnAnswer(uint64_t id, BrokerId leader, Holder holder,
                        absl::StatusOr<AcquireAnswer> answer) {
  const MonotonicTime now = context_->clock->Now();
  const bool is_wanted = !requests_.extract(id).mapped()->cancelled();
  if (is_wanted) {
    turns_.OnAnswer(now, leader, answer);
    FailIfPermanent(answer.status());
  }
  if (!answer.ok()) return;
  if (answer->lock_duration > Duration(0)) lock_duration_ = answer->lock_duration;
  if (is_wanted && !answer->partitions.empty()) {
    for (const AcquiredPartition& part : answer->partitions) FailIfPermanent(part.status);
    failure_.Update(CheckRights());  // one might have ended during the wait
  }
  Settlements returned;
  for (AcquiredPartition& part : answer->partitions) {
    Deliver(now, holder, is_wanted, std::move(part), &returned);
  }
  SettleForWorker(std::move(returned));
}

void Acquirer::Deliver(MonotonicTime now, Holder holder, bool is_wanted, AcquiredPartition part,
                       Settlements* returned) {
  const bool is_read =
      failure_.ok() && routes_.has_value() && routes_->topics.contains(part.partition.topic);
  const std::string topic = is_read ? routes_->topics.at(part.partition.topic) : "";
  if (is_read && part.deleted > 0) {
    OnDeleted({topic, part.partition.partition, part.deleted_before, part.deleted});
  }
  bool is_taken = is_read && is_wanted;  // no record overtakes one that is returned
  for (QueueRecord& record : part.records) {
    const Receipt receipt{part.partition, holder, record.offset};
    const size_t bytes =
        kDeliveryOverheadBytes + topic.size() + static_cast<size_t>(BytesOf(record));
    is_taken = is_taken && HasRoomFor(bytes);
    if (!is_taken) {
      returned->push_back(receipt.ToRange(Verdict::kReturn));
      continue;
    }
    OnDelivery(now, receipt,
               {receipt.Serialize(queue_), topic, part.partition.partition, std::move(record)},
               bytes);
  }
}

void Acquirer::SettleForWorker(Settlements settlements) {
  SettleForWorker(std::move(settlements), Outcomes::kIgnored, [](const auto&) {});
}

void Acquirer::SettleForWorker(Settlements settlements, Outcomes outcomes,
                               absl::AnyInvocable<void(const std::vector<absl::Status>&)> then) {
  if (settlements.empty()) return;
  ++settling_;
  auto done = [self = shared_from_this(),
               then = std::move(then)](std::vector<absl::Status> answer) mutable {
    self->Post([acquirer = self.get(), tell = std::move(then), all = std::move(answer)]() mutable {
      --acquirer->settling_;
      tell(all);
    });
  };
  SettleAtLeaders(context_, BrokerItself(), queue_, std::move(settlements), outcomes,
                  std::move(done));
}

}  // namespace catamaran::broker
