#include "broker/table/round.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

bool Holds(const KeyCondition& condition, const KeyState* state) {
  using enum KeyCondition::Kind;
  if (state == nullptr) return condition.kind == kAbsent;
  return condition.kind == kPresent ||
         (condition.kind == kVersion && state->version == condition.number) ||
         (condition.kind == kToken && state->token == condition.number);
}

absl::Status ConditionFails(size_t index, const KeyCondition& condition, const KeyState* state) {
  const int64_t version = (state != nullptr ? state->version : kNoVersion).value();
  const int64_t token = (state != nullptr ? state->token : kNoVersion).value();
  const int64_t asked = condition.number.value();
  std::string fact = "doesn't exist";
  if (state != nullptr) {
    fact = condition.kind == KeyCondition::Kind::kToken ? Cat("has token ", token, ", not ", asked)
           : condition.kind == KeyCondition::Kind::kVersion
               ? Cat("has version ", version, ", not ", asked)
               : Cat("exists, with version ", version);
  }
  return MakeError(
      Reason::kVersionMismatch,
      Cat("Key '", Shown(condition.key.substr(0, 100)), "' ", fact, ". Nothing was stored."),
      {{"condition", Cat(index)}, {"version", Cat(version)}, {"token", Cat(token)}});
}

// The token that the put keeps, if it's a renewal.
std::optional<Offset> KeptTokenOf(const KeyChange& change, const TableWrite& write) {
  for (const KeyCondition& condition : write.conditions) {
    if (condition.kind == KeyCondition::Kind::kToken && condition.key == change.key)
      return condition.number;
  }
  return std::nullopt;
}

bool OnlyRenewsOrDeletes(const TableWrite& write) {
  return std::all_of(write.changes.begin(), write.changes.end(), [&](const KeyChange& change) {
    return !change.value.has_value() || (change.ttl_ms > 0 && KeptTokenOf(change, write));
  });
}

// It follows from the request alone, so a repetition gets the same one.
WriteReceipt ReceiptAt(Offset offset, const TableWrite& write) {
  WriteReceipt receipt;
  for (const KeyChange& change : write.changes) {
    const Offset token = KeptTokenOf(change, write).value_or(offset);
    receipt.results.push_back({offset, change.value.has_value() ? token : kNoVersion});
    offset = offset + 1;
  }
  return receipt;
}

}  // namespace

TableRound::TableRound(TableCore* core, const RoundLimits& limits, const Times& now)
    : core_(core), limits_(limits), now_(now) {
  CATAMARAN_CHECK(core->is_whole(), "a round of a table that isn't loaded");
}

bool TableRound::HasRoomFor(const TableWrite& write) const {
  if (core_->expiries_wait_) return false;
  return records_.empty() || batch_bytes_ + BatchBytesOf(write.changes) <= limits_.batch_bytes;
}

const KeyState* TableRound::ValueOf(std::string_view key) const {
  const auto own = last_of_key_.find(key);
  const KeyState* const state =
      own != last_of_key_.end() ? &records_[own->second].state : core_->keys_.Find(key);
  return state != nullptr && state->value.has_value() ? state : nullptr;
}

std::optional<Offset> TableRound::EarlierOffsetOf(const WriteId& id) const {
  const auto own = ids_.find(id);
  return own != ids_.end() ? own->second : core_->ids_.Find(id);
}

absl::Status TableRound::CheckConditions(const TableWrite& write) const {
  for (size_t i = 0; i < write.conditions.size(); ++i) {
    const KeyState* const state = ValueOf(write.conditions[i].key);
    if (!Holds(write.conditions[i], state)) return ConditionFails(i, write.conditions[i], state);
  }
  return absl::OkStatus();
}

int64_t TableRound::GrowthOf(const TableWrite& write) const {
  int64_t growth = 0;
  for (const KeyChange& change : write.changes) {
    if (change.value) growth += KeyMap::BytesOf(change.key, {}) + std::ssize(*change.value);
    if (const KeyState* const old = ValueOf(change.key))
      growth -= KeyMap::BytesOf(change.key, *old);
  }
  return growth;
}

absl::Status TableRound::CheckRoom(const TableWrite& write, int64_t growth) const {
  const int64_t bytes = core_->keys_.counts().bytes + growth_ + growth;
  if (growth > 0 && bytes > limits_.table_bytes) {
    return MakeError(
        Reason::kLimitExceeded,
        Cat("The table's partition would take more memory than its table.bytes, which is ",
            limits_.table_bytes, ". Nothing was stored. Delete keys, or raise that setting."),
        {{"config", "table.bytes"}, {"limit", Cat(limits_.table_bytes)}});
  }
  if (growth > 0 && growth_ + growth > limits_.broker_room) {
    return MakeError(Reason::kLimitExceeded,
                     "The tables that the partition's broker leads take all of its "
                     "limits.table_bytes. Nothing was stored. Delete keys, move partitions to "
                     "other brokers, or raise that setting.",
                     {{"config", "limits.table_bytes"}});
  }
  const int64_t ids_max = OnlyRenewsOrDeletes(write) ? limits_.ids + limits_.ids / 4
                          : limits_.broker_room > 0
                              ? limits_.ids
                              : std::min(limits_.ids, limits_.ids_without_room);
  if (write.id.has_value() && core_->ids_.size() + std::ssize(ids_) >= ids_max) {
    return MakeError(
        Reason::kOverloaded,
        Cat("The table's partition remembers the request ids of two minutes, and its broker's "
            "limits.table_bytes has room for only ",
            ids_max,
            ". Nothing was stored. Retry after a pause, and write less often or raise that "
            "setting."),
        {{"limit", Cat(ids_max)}});
  }
  return absl::OkStatus();
}

void TableRound::Add(TableRecord record) {
  batch_bytes_ += BatchBytesOf(record.key, record.state.value);
  last_of_key_.insert_or_assign(record.key, records_.size());
  records_.push_back(std::move(record));
}

absl::StatusOr<WriteReceipt> TableRound::Decide(const TableWrite& write) {
  if (const std::optional<Offset> earlier = write.id ? EarlierOffsetOf(*write.id) : std::nullopt) {
    WriteReceipt receipt = ReceiptAt(*earlier, write);
    receipt.duplicate = true;
    return receipt;
  }
  CATAMARAN_RETURN_IF_ERROR(CheckConditions(write));
  const int64_t growth = GrowthOf(write);
  CATAMARAN_RETURN_IF_ERROR(CheckRoom(write, growth));
  growth_ += growth;
  if (write.id.has_value()) ids_.emplace(*write.id, next());
  WriteReceipt receipt = ReceiptAt(next(), write);
  for (size_t i = 0; i < write.changes.size(); ++i) {
    const KeyChange& change = write.changes[i];
    const Offset token = change.value.has_value() ? receipt.results[i].token : next();
    Add({.key = change.key,
         .state = {change.value, next(), token, now_.wall, change.ttl_ms},
         .id = i == 0 ? write.id : std::nullopt,
         .ids_from = core_->ids_.oldest_offset().value_or(base())});
  }
  return receipt;
}

int64_t TableRound::AddExpiries() {
  int64_t count = 0;
  bool is_full = false;
  core_->keys_.VisitExpired(now_.mono, [&](const std::string& key) {
    if (last_of_key_.contains(key)) return true;
    is_full = !records_.empty() && batch_bytes_ + BatchBytesOf(key, {}) > limits_.batch_bytes;
    if (is_full) return false;
    Add({.key = key, .state = {std::nullopt, next(), next(), now_.wall}, .is_expiry = true});
    ++count;
    return true;
  });
  core_->expiries_wait_ = is_full && count == 0;
  return count;
}

}  // namespace catamaran::broker
