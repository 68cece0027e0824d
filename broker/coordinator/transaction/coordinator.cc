// TransactionCoordinator: loading, time, commands that wait, and the limits of ids.
#include "broker/coordinator/transaction/coordinator.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;

constexpr Duration kTickForProducerId = milliseconds(10);
constexpr Duration kTickWhileBusy = milliseconds(100);
constexpr Duration kTickWhileIdle = std::chrono::seconds(20);
// The next transaction of an id usually comes sooner, and its record does that as well.
constexpr Duration kStoreOutdatedInterval = std::chrono::seconds(1);
constexpr Duration kForgetOldInterval = std::chrono::minutes(1);
constexpr Duration kMakeRoomInterval = std::chrono::seconds(1);
// Ids get this long to come back after the whole cluster was off.
constexpr Duration kKeepAfterLoad = std::chrono::hours(12);
// A producer gets this long to find the new coordinator, even if its timeout has passed.
constexpr Duration kOpenAfterLoad = std::chrono::seconds(3);

// Of a command that can wait.
std::string WaitingId(const TransactionCommand& any) {
  return std::visit(
      [](const auto& command) -> std::string {
        if constexpr (requires { command.id; }) return command.id;
        return "";
      },
      any);
}

absl::Status WaitedTooLong(const std::string& id) {
  return MakeError(Reason::kTransactionPending,
                   Cat("The request has waited too long for an earlier transaction of '", Shown(id),
                       "', or for a producer id. A partition might have no leader. Retry after a "
                       "short pause."),
                   {{"id", Shown(id)}});
}

IdCost CostOfId(const IdState& state) {
  size_t participants = state.open ? state.open->participants.all.size() : 0;
  for (const Transaction& ending : state.ending) participants += ending.participants.all.size();
  IdCost cost = {.ids = 1, .participant_bytes = ParticipantBytes(participants)};
  if (const WriterCommit* const writer = state.writer()) {
    cost.writer_bytes = std::ssize(writer->state) + std::ssize(writer->answer);
    cost.writes = std::ssize(state.ending) + state.open.has_value();
  }
  return cost;
}

}  // namespace

absl::Status UnknownTransactionalId(const std::string& id) {
  return MakeError(Reason::kUnknownTransaction,
                   Cat("No writer or producer uses the transactional id '", Shown(id),
                       "'. It never had a transaction, or was idle for so long that it was "
                       "forgotten."),
                   {{"id", Shown(id)}});
}

// ---- loading ----

absl::Status TransactionCoordinator::Replay(std::string_view key,
                                            std::optional<std::string_view> value) {
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<ParsedIdRecord> record, ParseIdRecord(key, value));
  if (!record.has_value()) return absl::OkStatus();
  if (record->state.has_value()) {
    ids_[record->id] = *std::move(record->state);
  } else {
    ids_.erase(record->id);
  }
  return absl::OkStatus();
}

// No broker's clock is confirmed in the first minutes after a restart, which is when coordinators
// move. So the age that is shown uses any clock, unless the result shows that one is wrong.
static MonotonicTime ShownStartOf(const Transaction& transaction, const Times& now) {
  constexpr milliseconds kPlausibleAgeMax = std::chrono::hours(24);
  const TimestampMs stamp = std::max(transaction.began_at, transaction.began_unconfirmed);
  if (stamp <= TimestampMs(0) || stamp > now.wall) return now.mono;
  const milliseconds age(now.wall - stamp);
  return age > kPlausibleAgeMax ? now.mono : now.mono - age;
}

void TransactionCoordinator::FinishLoading(const metadata::ImageRef&, const Times& now) {
  now_ = now;
  loaded_ = now.mono;
  for (Id& id : ids_) {
    IdState& state = id.second;
    for (Transaction& ending : state.ending) {
      ending.began = ending.due = loaded_;
      ending.shown_from = ShownStartOf(ending, now);
    }
    if (ProducerState* producer = state.producer()) producer->newest_connection = loaded_;
    if (state.open.has_value()) {
      state.open->began = loaded_;
      state.open->shown_from = ShownStartOf(*state.open, now);
      state.open->due = loaded_ + state.producer()->timeout;
    }
    Account(id);
  }
}

// Otherwise each failover would give a transaction its whole timeout again.
void TransactionCoordinator::DateLoadedTransactions() {
  const auto date = [this](Transaction& transaction) {
    if (transaction.began_at == kNoTimestamp) return;
    const int64_t age_ms = std::clamp<int64_t>(now_.wall - transaction.began_at, 0, INT32_MAX);
    transaction.began = std::min(transaction.began, now_.mono - milliseconds(age_ms));
    transaction.shown_from = transaction.began;
  };
  for (const std::string& name : busy_) {
    IdState& state = ids_.at(name);
    for (Transaction& ending : state.ending) date(ending);
    if (!state.open.has_value() || state.producer() == nullptr) continue;
    date(*state.open);
    const MonotonicTime due = state.open->began + state.producer()->timeout;
    state.open->due = std::min(state.open->due, std::max(due, loaded_ + kOpenAfterLoad));
  }
}

// ---- commands ----

void TransactionCoordinator::Handle(Command command, const Times& now) {
  now_ = now;
  if (std::visit([this](auto& one) { return Decide(one); }, command)) return;
  if (held_count_ >= kHeldCommandsMax) {
    return Reject(std::move(command),
                  MakeError(Reason::kOverloaded,
                            Cat(kHeldCommandsMax,
                                " requests wait for earlier transactions, which is the limit of a "
                                "coordinator. Retry after a short pause.")));
  }
  const std::string name = WaitingId(command);
  const Id* const id = Find(name);
  auto credit = own_held_->Take(id == nullptr ? "" : id->second.owner);
  if (!credit.ok()) return Reject(std::move(command), credit.status());
  ++held_count_;
  held_[name].push_back({std::move(command), now.mono + kTransactionWaitMax, *std::move(credit)});
}

void TransactionCoordinator::RetryHeld(const std::string& name) {
  const auto it = held_.find(name);
  if (it == held_.end()) return;
  held_count_ -= std::erase_if(it->second, [&](Held& held) {
    if (std::visit([this](auto& one) { return Decide(one); }, held.command)) return true;
    if (held.until > now_.mono) return false;
    Reject(std::move(held.command), WaitedTooLong(name));
    return true;
  });
  if (it->second.empty()) held_.erase(it);
}

void TransactionCoordinator::Reject(Command command, const absl::Status& status) {
  std::visit(
      [&](auto& one) {
        if constexpr (requires { one.reply; }) one.reply(status);
      },
      command);
}

void TransactionCoordinator::Close(const absl::Status& reason) {
  held_count_ = 0;
  for (auto& [name, commands] : std::exchange(held_, {})) {
    for (Held& held : commands) Reject(std::move(held.command), reason);
  }
}

// ---- time ----

void TransactionCoordinator::Tick(const Times& now) {
  now_ = now;
  if (now.may_age && !std::exchange(is_dated_, true)) DateLoadedTransactions();
  std::vector<Id*> late;
  for (const std::string& name : busy_) {
    Id& id = *Find(name);
    const IdState& state = id.second;
    if (state.open.has_value() && state.open->due <= now.mono) late.push_back(&id);
    for (const Transaction& ending : state.ending) {
      if (ending.due <= now.mono) woken_.insert(name);
    }
  }
  output_.timed_out += std::ssize(late);
  for (Id* id : late) Abort(*id);
  awaits_producer_id_ = false;
  for (const auto& [name, commands] : held_) woken_.insert(name);
  if (now.mono >= store_outdated_at_) {
    store_outdated_at_ = now.mono + kStoreOutdatedInterval;
    changed_.merge(outdated_);
    outdated_.clear();
  }
  if (now.may_age && now.mono >= forget_old_at_) ForgetOldIds();
}

Duration TransactionCoordinator::tick_interval() const {
  if (awaits_producer_id_) return kTickForProducerId;
  if (!busy_.empty() || !held_.empty()) return kTickWhileBusy;
  return outdated_.empty() ? kTickWhileIdle : kStoreOutdatedInterval;
}

TransactionCoordinator::Output TransactionCoordinator::TakeOutput(const Times& now) {
  now_ = now;
  while (!woken_.empty()) {
    const std::string name = std::move(woken_.extract(woken_.begin()).value());
    RetryHeld(name);
    Id* const id = Find(name);
    if (id == nullptr) continue;
    SendMarkers(*id);
    const WriterCommit* const writer = id->second.writer();
    if (writer == nullptr || writer->sequence > 0 || id->second.is_busy()) continue;
    SetCost(id->second, {});
    ids_.erase(name);
  }
  for (const std::string& name : std::exchange(changed_, {})) {
    outdated_.erase(name);
    const Id* const id = Find(name);
    // A forgotten id can be back as a writer that has committed nothing.
    const bool has_record =
        id != nullptr && (id->second.writer() == nullptr || id->second.writer()->sequence > 0);
    output_.records.push_back(EncodeIdRecord(name, has_record ? &id->second : nullptr));
  }
  if (std::exchange(needs_proof_, false) && output_.records.empty()) {
    output_.records.push_back(Mark());
  }
  return std::exchange(output_, {});
}

// ---- ids ----

TransactionCoordinator::Id* TransactionCoordinator::Find(const std::string& name) {
  const auto it = ids_.find(name);
  return it == ids_.end() ? nullptr : &*it;
}

void TransactionCoordinator::Store(Id& id) {
  id.second.updated_at = ConfirmedTime();
  changed_.insert(id.first);
  Account(id);
}

void TransactionCoordinator::Account(Id& id) {
  auto& [name, state] = id;
  state.touched = now_.mono;
  SetCost(state, CostOfId(state));
  if (state.is_busy()) {
    busy_.insert(name);
  } else {
    busy_.erase(name);
  }
  woken_.insert(name);
}

void TransactionCoordinator::SetCost(IdState& state, const IdCost& cost) {
  const auto count = [&](int64_t IdCost::*part, Ledger& ledger) {
    const int64_t change = cost.*part - std::exchange(state.cost.*part, cost.*part);
    cost_.*part += change;
    ledger.Add(state.owner, change);
  };
  count(&IdCost::ids, *own_ids_);
  count(&IdCost::participant_bytes, *own_participant_bytes_);
  count(&IdCost::writer_bytes, *own_writer_bytes_);
  count(&IdCost::writes, *own_writes_);
}

// A writer's state might be the only copy of its position in a source.
bool TransactionCoordinator::CanForget(const Id& id) const {
  const WriterCommit* const writer = id.second.writer();
  return !id.second.is_busy() && (writer == nullptr || writer->state.empty());
}

void TransactionCoordinator::Forget(const std::string& name) {
  SetCost(ids_.at(name), {});
  ids_.erase(name);
  changed_.insert(name);
}

void TransactionCoordinator::ForgetOldIds() {
  forget_old_at_ = now_.mono + kForgetOldInterval;
  const bool may_forget = now_.mono - loaded_ >= std::min(kKeepAfterLoad, options_.retention);
  std::vector<std::string> old;
  for (Id& id : ids_) {
    if (!CanForget(id)) continue;
    if (id.second.updated_at == kNoTimestamp) {
      Store(id);
    } else if (may_forget &&
               now_.wall - id.second.updated_at >= options_.retention / milliseconds(1)) {
      old.push_back(id.first);
    }
  }
  for (const std::string& name : old) Forget(name);
}

bool TransactionCoordinator::HasRoom(const IdCost& growth) const {
  const auto fits = [&](int64_t IdCost::*part, int64_t max) {
    return growth.*part <= 0 || cost_.*part + growth.*part <= max;
  };
  return fits(&IdCost::ids, static_cast<int64_t>(options_.ids_max)) &&
         fits(&IdCost::participant_bytes, options_.bytes_max) &&
         fits(&IdCost::writer_bytes, options_.bytes_max);
}

absl::Status TransactionCoordinator::CheckBudgets(const IdCost& growth,
                                                  const std::string& owner) const {
  CATAMARAN_RETURN_IF_ERROR(own_ids_->Check(owner, growth.ids));
  return own_writer_bytes_->Check(owner, growth.writer_bytes);
}

absl::Status TransactionCoordinator::MakeRoom(const IdCost& growth, const std::string& owner,
                                              const std::string& keep) {
  // Idle ids have none of these.
  CATAMARAN_RETURN_IF_ERROR(own_participant_bytes_->Check(owner, growth.participant_bytes));
  CATAMARAN_RETURN_IF_ERROR(own_writes_->Check(owner, growth.writes));
  const auto has_room = [&] { return HasRoom(growth) && CheckBudgets(growth, owner).ok(); };
  if (has_room()) return absl::OkStatus();
  std::erase_if(make_room_at_, [this](const auto& each) { return now_.mono >= each.second; });
  if (!make_room_at_.contains(owner) && HasRoom({.participant_bytes = growth.participant_bytes})) {
    const bool only_own = !CheckBudgets(growth, owner).ok();
    std::vector<std::pair<MonotonicTime, std::string>> idle;
    for (const Id& id : ids_) {
      if (only_own && id.second.owner != owner) continue;
      if (growth.writer_bytes > 0 && id.second.cost.writer_bytes == 0) continue;  // in vain
      if (CanForget(id) && id.first != keep && now_.mono - id.second.touched >= kIdIdleMin) {
        idle.emplace_back(id.second.touched, id.first);
      }
    }
    std::sort(idle.begin(), idle.end());
    // More than needed, so that the next ids find room without this search.
    for (size_t i = 0; i < idle.size() && (i <= options_.ids_max / 20 || !has_room()); ++i) {
      Forget(idle[i].second);
    }
    if (!has_room()) make_room_at_[owner] = now_.mono + kMakeRoomInterval;
  }
  CATAMARAN_RETURN_IF_ERROR(CheckBudgets(growth, owner));
  if (HasRoom(growth)) return absl::OkStatus();
  return MakeError(
      Reason::kLimitExceeded,
      Cat("The coordinator of '", Shown(keep), "' has reached its limit of ", options_.ids_max,
          " transactional ids and writers, or of ", options_.bytes_max,
          " bytes for their partitions, or for their states. Ids that are idle for 15 minutes make "
          "room, except writers with a state. Use the same ids again, or delete some with "
          "'catamaran transaction delete'."),
      {{"ids_max", Cat(options_.ids_max)}, {"bytes_max", Cat(options_.bytes_max)}});
}

void TransactionCoordinator::CheckInvariants() const {
  int64_t bytes = 0;
  size_t busy = 0;
  for (const auto& [name, state] : ids_) {
    CATAMARAN_CHECK(state.cost == CostOfId(state) && state.is_busy() == busy_.contains(name), name);
    CATAMARAN_CHECK(state.ending.size() + state.open.has_value() <= kEndingTransactionsMax, name);
    if (const ProducerState* producer = state.producer(); producer != nullptr && state.open) {
      CATAMARAN_CHECK(
          state.open->producer == producer->current && state.open->number == producer->number,
          name);
    }
    bytes += state.cost.participant_bytes + state.cost.writer_bytes;
    busy += state.is_busy();
  }
  size_t held = 0;
  for (const auto& [name, commands] : held_) held += commands.size();
  CATAMARAN_CHECK(bytes == cost_.participant_bytes + cost_.writer_bytes &&
                      cost_.ids == std::ssize(ids_) && busy == busy_.size() && held == held_count_,
                  "the sums hold");
}

}  // namespace catamaran::broker
