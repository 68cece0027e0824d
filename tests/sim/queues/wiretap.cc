#include "tests/sim/queues/wiretap.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/routing/wire_error.h"
#include "catamaran/internal/v1/queues.pb.h"

namespace catamaran::sim::queues {
namespace {

TopicPartitionId IdOf(const internal::v1::QueuePlace& place) {
  return {TopicId{*Uuid::FromBytes(place.topic_id())}, PartitionIndex(place.partition())};
}

}  // namespace

class Wiretap::Stream final : public StreamTap {
 public:
  explicit Stream(Wiretap* tap)
      : tap_(*tap), opened_at_(tap->chronicle_.Now()), open_(tap->chronicle_.open_request) {}

  void OnRequest(std::string_view bytes) override {
    const auto request = ParseOrDie<v1::ReceiveRequest>(bytes);
    if (!request.has_settle()) return;
    unanswered_[request.settle().settle_id()] = tap_.OnSettle(request.settle().settlements());
  }

  void OnResponse(std::string_view bytes) override {
    const auto response = ParseOrDie<v1::ReceiveResponse>(bytes);
    for (const v1::Delivery& each : response.deliveries().deliveries()) {
      if (Delivery* delivery = tap_.OnDelivery(each, "Receive", opened_at_)) {
        delivery->let_go = ended_at_;
        deliveries_.push_back(delivery);
      }
    }
    if (response.has_deleted()) tap_.chronicle_.Count("worker told of a deletion");
    if (!response.has_settled()) return;
    const auto answered = unanswered_.extract(response.settled().settle_id());
    if (answered.empty())
      return tap_.chronicle_.Violate("a stream answers a Settle that isn't open");
    tap_.OnSettled(answered.mapped(), response.settled().failures());
  }

  void OnEnd() override {
    open_.reset();
    ended_at_ = std::min(ended_at_, tap_.chronicle_.Now());
    for (Delivery* delivery : deliveries_) delivery->let_go = ended_at_;
  }

 private:
  Wiretap& tap_;
  const MonotonicTime opened_at_;
  std::shared_ptr<void> open_;
  MonotonicTime ended_at_ = kNever;
  std::vector<Delivery*> deliveries_;
  std::map<int64_t, Settlements> unanswered_;
};

std::shared_ptr<StreamTap> Wiretap::OnStream(Method method) {
  return method == Method::kReceive ? std::make_shared<Stream>(this) : nullptr;
}

ServerTap::OnAnswer Wiretap::OnCall(Method method, std::string_view request) {
  const MonotonicTime asked_at = chronicle_.Now();
  switch (method) {
    case Method::kPull:
      return [this, asked_at, open = std::shared_ptr<void>(chronicle_.open_request)](
                 const absl::StatusOr<std::string_view>& bytes) mutable {
        open.reset();
        if (!bytes.ok()) return;
        const auto response = ParseOrDie<v1::PullResponse>(*bytes);
        for (const v1::Delivery& each : response.deliveries()) OnDelivery(each, "Pull", asked_at);
        if (!response.deleted().empty()) chronicle_.Count("worker told of a deletion");
      };
    case Method::kSettle:
      return [this, settlements = OnSettle(ParseOrDie<v1::SettleRequest>(request).settlements())](
                 const absl::StatusOr<std::string_view>& bytes) {
        if (bytes.ok()) OnSettled(settlements, ParseOrDie<v1::SettleResponse>(*bytes).failures());
      };
    case Method::kAcquireRecords:
      return [this, asked_at](const absl::StatusOr<std::string_view>& bytes) {
        if (bytes.ok()) OnAcquired(*bytes, asked_at);
      };
    case Method::kStoreQueue:
      return OnStore(request);
    default:
      return nullptr;
  }
}

Delivery* Wiretap::OnDelivery(const v1::Delivery& delivery, const char* way,
                              MonotonicTime asked_at) {
  chronicle_.Count(absl::StrCat("delivery by ", way));
  Delivery* const added = chronicle_.OnDelivered(
      chronicle_.FindPartition(delivery.topic(), delivery.partition()), delivery.record(),
      {.way = way, .count = delivery.delivery_count(), .locked = {asked_at, chronicle_.Now()}});
  if (!by_receipt_.emplace(delivery.receipt(), added).second) {
    chronicle_.Violate("Q1: two deliveries have the same receipt");
  }
  return added;
}

// The broker that has asked can return these at once. If it hands them on, they are seen again.
void Wiretap::OnAcquired(std::string_view bytes, MonotonicTime asked_at) {
  const auto response = ParseOrDie<internal::v1::AcquireRecordsResponse>(bytes);
  for (const auto& partition : response.partitions()) {
    for (int i = 0; i < partition.records_size(); ++i) {
      chronicle_.Count("delivery to another broker");
      chronicle_.OnDelivered(chronicle_.FindPartition(IdOf(partition.place())),
                             partition.records(i),
                             {.way = "AcquireRecords",
                              .count = partition.delivery_counts(i),
                              .locked = {asked_at, chronicle_.Now()},
                              .let_go = asked_at});
    }
  }
}

Wiretap::Settlements Wiretap::OnSettle(const Repeated<v1::Settlement>& settlements) {
  Settlements added;
  for (const v1::Settlement& each : settlements) {
    Settlement& settlement = by_receipt_.at(each.receipt())->settlements.emplace_back();
    settlement = {.verdict = each.outcome(), .reason = each.reason(), .span = {chronicle_.Now()}};
    if (each.has_duration_ms()) settlement.duration = std::chrono::milliseconds(each.duration_ms());
    added.push_back(&settlement);
  }
  return added;
}

void Wiretap::OnSettled(const Settlements& settlements,
                        const Repeated<v1::SettleFailure>& failures) {
  Settlements confirmed = settlements;
  for (const v1::SettleFailure& failure : failures) {
    Settlement* const failed =
        std::exchange(confirmed.at(static_cast<size_t>(failure.index())), nullptr);
    const absl::Status status = broker::FromProto(failure.error());
    failed->is_refused = ReasonOf(status) == Reason::kLockLost;
    failed->is_refused ? chronicle_.Count("lock lost") : chronicle_.OnError("a settlement", status);
  }
  for (Settlement* settlement : confirmed) {
    if (settlement == nullptr) continue;
    settlement->span.to = chronicle_.Now();
    chronicle_.Count("confirmed " + v1::Settlement::Outcome_Name(settlement->verdict));
  }
}

// Once a load was confirmed, the coordinator confirms nothing that an earlier leader sends later.
ServerTap::OnAnswer Wiretap::OnStore(std::string_view bytes) {
  auto request = ParseOrDie<internal::v1::StoreQueueRequest>(bytes);
  for (const auto& load : request.loads()) leader_epochs_[load.session()] = load.leader_epoch();
  return [this, request = std::move(request),
          before = loaded_epochs_](const absl::StatusOr<std::string_view>& answer) {
    if (!answer.ok()) return;
    const auto response = ParseOrDie<internal::v1::StoreQueueResponse>(*answer);
    const auto check = [&](const auto& asked, const v1::Error& error) {
      const auto loaded = before.find(IdOf(asked.place()));
      const auto epoch = leader_epochs_.find(asked.session());
      if (epoch == leader_epochs_.end() || loaded == before.end()) return;
      if (epoch->second >= loaded->second) return;
      if (!error.reason().empty()) return chronicle_.Count("deposed leader refused");
      chronicle_.Violate("Q4: the coordinator confirms a request of a deposed leader");
    };
    for (int i = 0; i < request.writes_size(); ++i) check(request.writes(i), response.written(i));
    for (int i = 0; i < request.loads_size(); ++i) {
      check(request.loads(i), response.loaded(i).error());
      if (!response.loaded(i).error().reason().empty()) continue;
      int32_t& epoch = loaded_epochs_[IdOf(request.loads(i).place())];
      epoch = std::max(epoch, request.loads(i).leader_epoch());
      if (response.loaded(i).quiet_ms() > 0) chronicle_.Count("leader waited out a lease");
      for (const auto& page : response.loaded(i).pages()) {
        for (const auto& run : page.runs()) {
          if (run.holder() != 0) chronicle_.Count("locks handed over");
        }
      }
    }
  };
}

}  // namespace catamaran::sim::queues
