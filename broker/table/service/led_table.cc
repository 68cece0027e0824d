// LedTable: its life, the look-ups, the proof of its leadership, and the wait for markers.
#include "broker/table/service/led_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/service/read.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker {
namespace {

// The timer looks at all waiting calls, so deadlines within this time share it.
constexpr Duration kTableTick = std::chrono::milliseconds(10);
// Answers can be large. After so long, the shard's other work has its turn.
constexpr Duration kAnsweringTimeMax = std::chrono::milliseconds(2);

class LogChangeWatch final : public ReadWatch {
 public:
  explicit LogChangeWatch(std::function<void()> fired) : fired_(std::move(fired)) {}
  void OnFired() override { fired_(); }

 private:
  const std::function<void()> fired_;
};

TableShape ShapeOf(const CatalogTopic& topic, PartitionIndex partition) {
  return {topic.config.table == metadata::TableMode::kWrite, partition,
          static_cast<int32_t>(topic.topic->partitions.size())};
}

LeaderEpoch LeaderEpochOf(const CatalogTopic& topic, PartitionIndex partition) {
  return topic.topic->partitions[static_cast<size_t>(partition.value())].leader_epoch;
}

// Removes the elements for which `is_chosen` is true, and returns them. Both keep their order.
template <class Element, class Predicate>
std::vector<Element> TakeIf(std::vector<Element>& elements, const Predicate& is_chosen) {
  std::vector<Element> chosen;
  std::erase_if(elements, [&](Element& element) {
    if (!is_chosen(element)) return false;
    chosen.push_back(std::move(element));
    return true;
  });
  return chosen;
}

}  // namespace

LedTable::LedTable(const ServiceContext* context, Executor* shard,
                   std::atomic<int64_t>* broker_bytes, CatalogTopicRef topic,
                   PartitionIndex partition)
    : context_(context),
      shard_(shard),
      broker_bytes_(broker_bytes),
      topic_(std::move(topic)),
      shape_(ShapeOf(*topic_, partition)),
      epoch_(LeaderEpochOf(*topic_, partition)),
      lifeline_(shard, context->clock),
      watch_(std::make_shared<LogChangeWatch>(lifeline_.Bind([this] { Advance(); }))) {
  Publish();
  AdvanceSoon();
}

LedTable::~LedTable() = default;

bool LedTable::Follow(CatalogTopicRef topic) {
  if (ShapeOf(*topic, shape_.partition) != shape_ ||
      LeaderEpochOf(*topic, shape_.partition) != epoch_)
    return false;
  if (topic->config.table_bytes > topic_->config.table_bytes) {
    reached_ = TableSample::Limit::kNone;
    drops_ = 0;
    next_look_at_ = {};
    AdvanceSoon();
  }
  topic_ = std::move(topic);
  DropIfTooLarge(/*has_grown=*/false);
  Publish();
  return true;
}

void LedTable::Close(const absl::Status& why) {
  lifeline_.End();
  if (timer_ != kNoTimer) shard_->Cancel(timer_);
  FailLookUps(why);
  for (QueuedWrite& queued : std::exchange(writes_, {})) queued.reply(why);
  if (flight_ != nullptr && !flight_->is_at_replica)
    AnswerRound(*flight_, why, *context_->counters);
  DropCore();
}

// ---- steps and time ----

// Calls that arrive together share one step, and so one proof and one round.
void LedTable::AdvanceSoon() {
  if (std::exchange(advances_soon_, true)) return;
  lifeline_.Once([this] {
    advances_soon_ = false;
    Advance();
  })();
}

void LedTable::Advance() {
  ReleaseWaiters();
  MaybeBeginRound();
  MaybeLook();
  if (proof_wanted_ > proofs_begun_ && proofs_ended_ == proofs_begun_) Prove();
  if (wants_next_wait_ && !awaits_markers_) AwaitMarkers();
}

void LedTable::WakeBy(MonotonicTime time) {
  if (time == kNever || time + kTableTick >= wake_at_) return;
  time = std::max(time, Now() + kTableTick);
  if (time >= wake_at_) return;
  if (timer_ != kNoTimer) shard_->Cancel(timer_);
  wake_at_ = time;
  timer_ = shard_->PostAt(wake_at_, [this, alive = lifeline_.token()] {
    if (!alive.expired()) OnTimer();
  });
}

void LedTable::OnTimer() {
  const MonotonicTime now = Now();
  timer_ = kNoTimer;
  wake_at_ = kNever;
  for (Waiter& late : TakeIf(waiters_, [now](Waiter& each) { return each.deadline <= now; }))
    late.then(WhyNotReady());
  for (const Waiter& waiter : waiters_) WakeBy(waiter.deadline);
  while (!parked_until_.empty() && parked_until_.begin()->first.first <= now) {
    const Parked::iterator parked = parked_until_.begin()->second;
    // "Unchanged" needs a new proof: a replaced leader would say that forever.
    Unpark(parked, /*needs_proof=*/!parked->second.query.stale);
  }
  if (!parked_until_.empty()) WakeBy(parked_until_.begin()->first.first);
  ExpireWrites(now);
  if (core_ != nullptr) core_->ForgetOldIds(now);
  Publish();
  Advance();
}

// ---- look-ups ----

absl::Status LedTable::AdmitLookUp() const {
  if (is_dropped()) {
    context_->counters->Add(Counter::kTableRefusals);
    return TooLarge();
  }
  if (waiters_.size() + parked_.size() < kTableCallsMax) return absl::OkStatus();
  return MakeError(Reason::kOverloaded,
                   Cat(kTableCallsMax, " look-ups already wait at partition ", Name(),
                       ". Retry after a pause. To watch many keys, read the topic."),
                   {{"partition", Name()}, {"limit", Cat(kTableCallsMax)}});
}

void LedTable::Get(KeyQuery query, std::shared_ptr<CallCancellation> cancellation,
                   Reply<KeyAnswer> reply) {
  if (absl::Status admitted = AdmitLookUp(); !admitted.ok()) return reply(admitted);
  const bool needs_proof = !query.stale;
  AwaitKey({std::move(query), std::move(cancellation), std::move(reply)}, needs_proof);
}

void LedTable::List(PageQuery query, bool stale, Reply<PageAnswer> reply) {
  if (absl::Status admitted = AdmitLookUp(); !admitted.ok()) return reply(admitted);
  AwaitCurrent(!stale, [this, query = std::move(query),
                        reply = std::move(reply)](const absl::Status& status) mutable {
    status.ok() ? reply(PageAnswer{core_->keys().List(query), Moment()}) : reply(status);
  });
}

void LedTable::AwaitCurrent(bool needs_proof, absl::AnyInvocable<void(absl::Status)> then) {
  Waiter& waiter = waiters_.emplace_back();
  if (needs_proof) proof_wanted_ = waiter.proof = proofs_begun_ + 1;
  if (knows_end()) {
    TellEnd(waiter);
  } else {
    look_wanted_ = waiter.look = looks_begun_ + 1;
  }
  waiter.deadline = Now() + kTableWaitMax;
  waiter.then = std::move(then);
  WakeBy(waiter.deadline);
  AdvanceSoon();
}

void LedTable::AwaitKey(KeyCall call, bool needs_proof) {
  AwaitCurrent(needs_proof, [this, call = std::move(call)](const absl::Status& status) mutable {
    status.ok() ? AnswerOrPark(std::move(call)) : call.reply(status);
  });
}

void LedTable::AnswerOrPark(KeyCall call) {
  const KeyState* const state = core_->keys().Find(call.query.key);
  const Offset version = state != nullptr && state->value ? state->version : kNoVersion;
  if (call.query.after_version != version || call.query.until <= Now()) {
    return call.reply(KeyAnswer{state != nullptr ? std::optional(*state) : std::nullopt, Moment()});
  }
  WakeBy(call.query.until);
  const Parked::key_type key(call.query.key, ++parkings_);
  const Parked::iterator parked = parked_.emplace(key, std::move(call)).first;
  parked_until_.emplace(std::pair(parked->second.query.until, key.second), parked);
  if (parked->second.cancellation == nullptr) return;
  parked->second.cancellation->OnCancel(lifeline_.Once([this, key] {
    if (const auto still = parked_.find(key); still != parked_.end())
      TakeParked(still).reply(MakeError(Reason::kCancelled, "The client canceled the request."));
  }));
}

LedTable::KeyCall LedTable::TakeParked(Parked::iterator parked) {
  parked_until_.erase({parked->second.query.until, parked->first.second});
  return std::move(parked_.extract(parked).mapped());
}

void LedTable::Unpark(Parked::iterator parked, bool needs_proof) {
  AwaitKey(TakeParked(parked), needs_proof);
}

// They have had their proof, and whatever the core shows next was committed since.
void LedTable::UnparkAll() {
  while (!parked_.empty()) Unpark(parked_.begin(), /*needs_proof=*/false);
}

void LedTable::ReleaseWaiters() {
  if (!is_loaded()) return;
  const auto is_ready = [this](Waiter& waiter) {
    if (!waiter.end && waiter.look <= last_good_look_) TellEnd(waiter);
    return waiter.proof <= proofs_ended_ && waiter.wait == Waiter::Wait::kNone && waiter.end &&
           *waiter.end <= core_->position();
  };
  std::vector<Waiter> ready = TakeIf(waiters_, is_ready);
  if (ready.empty()) return;
  const MonotonicTime until = Now() + kAnsweringTimeMax;
  auto next = ready.begin();
  do {
    next->then(absl::OkStatus());
  } while (++next != ready.end() && Now() < until);
  if (next == ready.end()) return;
  waiters_.insert(waiters_.begin(), std::move_iterator(next), std::move_iterator(ready.end()));
  AdvanceSoon();
}

void LedTable::FailLookUps(const absl::Status& why) {
  for (Waiter& waiter : std::exchange(waiters_, {})) waiter.then(why);
  while (!parked_.empty()) TakeParked(parked_.begin()).reply(why);
}

// ---- the proof ----

void LedTable::Prove() {
  ++proofs_begun_;
  context_->metadata->Refresh(lifeline_.Once([this](bool current) { OnProof(current); }));
}

void LedTable::OnProof(bool current) {
  const absl::Status leads =
      current
          ? CheckStillLeads(*context_->catalog, topic_->topic->id, shape_.partition, epoch_)
          : MakeError(Reason::kLeaderUnknown,
                      Cat("The leader of ", Name(),
                          " can't reach the controller, so it might have been replaced. Retry "
                          "after a short pause. A stale look-up (--stale) needs no controller."),
                      {{"partition", Name()}});
  const uint64_t proof = ++proofs_ended_;
  if (!leads.ok()) {
    for (Waiter& failed : TakeIf(waiters_, [proof](Waiter& each) { return each.proof == proof; }))
      failed.then(leads);
  }
  Advance();
}

// ---- the wait for markers ----

// The core's bounds are from after the waiter's arrival. A stale look-up depends on no other
// broker.
void LedTable::TellEnd(Waiter& waiter) {
  waiter.end = core_->bounds().stable_end;
  if (waiter.proof == 0 || unstable_producer_ == kNoProducerId) return;
  waiter.wait = Waiter::Wait::kNext;
  wants_next_wait_ = true;
}

void LedTable::AwaitMarkers() {
  awaits_markers_ = true;
  wants_next_wait_ = false;
  for (Waiter& waiter : waiters_) {
    if (waiter.wait == Waiter::Wait::kNext) waiter.wait = Waiter::Wait::kRunning;
  }
  context_->transactions->AwaitMarkers(
      {topic_, shape_.partition, epoch_},
      lifeline_.Once([this](absl::StatusOr<PartitionView> view) { OnMarkers(view); }));
}

void LedTable::OnMarkers(const absl::StatusOr<PartitionView>& view) {
  awaits_markers_ = false;
  const auto has_waited = [](const Waiter& each) { return each.wait == Waiter::Wait::kRunning; };
  if (!view.ok()) {
    for (Waiter& failed : TakeIf(waiters_, has_waited)) failed.then(view.status());
    return Advance();
  }
  for (Waiter& waiter : waiters_) {
    if (!has_waited(waiter)) continue;
    waiter.wait = Waiter::Wait::kNone;
    waiter.end = view->last_stable;
    // The marker might have gone to a new leader, and the producer's next transaction be open.
    if (view->unstable_producer != kNoProducerId) proof_wanted_ = waiter.proof = proofs_begun_ + 1;
  }
  Advance();
}

// ---- what it tells ----

absl::Status LedTable::WhyNotReady() const {
  if (!look_failure_.ok() && !IsRetriable(ReasonOf(look_failure_)) &&
      OutcomeOf(look_failure_) == Outcome::kRejected)
    return look_failure_;
  const std::string why =
      !is_loaded() ? "is still being loaded by its leader"
      : unstable_producer_ != kNoProducerId
          ? Cat("waits for an open transaction of producer id ", unstable_producer_.value())
          : "waits for its replicas";
  return MakeError(Reason::kLeaderUnknown,
                   Cat("Partition ", Name(), " of the table ", why,
                       ". The request was rejected. Retry after a short pause."),
                   {{"partition", Name()}});
}

TableMoment LedTable::Moment() const {
  return {core_->position(), core_->bounds(), unstable_producer_, core_->keys().counts()};
}

void LedTable::Publish() {
  const int64_t bytes = core_ != nullptr ? core_->bytes() : 0;
  *broker_bytes_ += bytes - std::exchange(counted_bytes_, bytes);
  MutexLock lock(&mu_);
  sample_.topic = topic_->topic->name;
  sample_.shape = shape_;
  sample_.counts = core_ != nullptr ? core_->keys().counts() : KeyCounts();
  sample_.request_ids = core_ != nullptr ? core_->ids().size() : 0;
  sample_.bytes_max = topic_->config.table_bytes;
  sample_.is_loaded = is_loaded();
  sample_.reached = reached_;
}

TableSample LedTable::sample() const {
  MutexLock lock(&mu_);
  return sample_;
}

void LedTable::CheckInvariants() const {
  if (core_ != nullptr) core_->keys().CheckInvariants();
  CATAMARAN_CHECK(counted_bytes_ == (core_ != nullptr ? core_->bytes() : 0), Name());
  CATAMARAN_CHECK(parked_.empty() || core_ != nullptr, Name());
  CATAMARAN_CHECK(parked_.size() == parked_until_.size(), Name());
  const bool has_calls = !waiters_.empty() || !parked_.empty() || !writes_.empty();
  CATAMARAN_CHECK(!has_calls || timer_ != kNoTimer, Name());
}

}  // namespace catamaran::broker
