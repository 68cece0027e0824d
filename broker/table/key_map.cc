#include "broker/table/key_map.h"

#include <chrono>

#include "base/batch/batch.h"
#include "base/check.h"

namespace catamaran::broker {

int64_t KeyMap::BytesOf(std::string_view key, const KeyState& state) {
  constexpr size_t kEntryBytes = 192;
  return static_cast<int64_t>(kEntryBytes + key.size() + (state.value ? state.value->size() : 0));
}

void KeyMap::Count(const Entries::value_type& entry, int sign, KeyCounts* counts) const {
  const auto& [key, last] = entry;
  if (last.state.value.has_value()) counts->keys += sign;
  if (last.state.ttl_ms > 0) counts->leases += sign;
  if (shape_.partition_count > 1 &&
      PartitionForKey(key, shape_.partition_count) != shape_.partition)
    counts->misplaced += sign;
  counts->bytes += sign * BytesOf(key, last.state);
}

void KeyMap::Enter(const Entries::value_type& entry) {
  Count(entry, 1, &counts_);
  if (entry.second.state.ttl_ms > 0) deadlines_.emplace(entry.second.deadline, entry.first);
}

void KeyMap::Leave(const Entries::value_type& entry) {
  Count(entry, -1, &counts_);
  if (entry.second.state.ttl_ms > 0) deadlines_.erase({entry.second.deadline, entry.first});
}

void KeyMap::Set(std::string key, KeyState state, MonotonicTime now) {
  const auto [it, is_new] = entries_.try_emplace(std::move(key));
  if (!is_new) Leave(*it);
  if (shape_.takes_writes && !state.value.has_value()) {
    entries_.erase(it);
    return;
  }
  it->second.deadline = now + std::chrono::milliseconds(state.ttl_ms);
  it->second.state.value.reset();  // a short value must not keep the memory of a long one
  it->second.state = std::move(state);
  Enter(*it);
}

bool KeyMap::DropBelow(Offset log_start, Offset tombstones_from) {
  const bool has_tombstones = std::ssize(entries_) > counts_.keys;
  if (std::exchange(log_start_, log_start) == log_start && !has_tombstones) return false;
  const int64_t keys_before = counts_.keys;
  std::erase_if(entries_, [&](const Entries::value_type& entry) {
    const KeyState& state = entry.second.state;
    const bool stays =
        state.version >= log_start && (state.value.has_value() || state.version >= tombstones_from);
    if (!stays) Leave(entry);
    return !stays;
  });
  return counts_.keys != keys_before;
}

// A restart of the lifetimes costs nothing until a lease's former deadline has come.
void KeyMap::VisitExpired(MonotonicTime now, absl::FunctionRef<bool(const std::string&)> visit) {
  for (auto it = deadlines_.begin(); it != deadlines_.end() && it->first <= now;) {
    auto& [key, lease] = *entries_.find(it->second);
    const MonotonicTime restarted = lifetimes_from_ + std::chrono::milliseconds(lease.state.ttl_ms);
    if (restarted <= now) {
      if (!visit(key)) return;
      ++it;
      continue;
    }
    const auto former = *it;
    deadlines_.erase(it);
    lease.deadline = restarted;
    deadlines_.emplace(restarted, key);
    it = deadlines_.upper_bound(former);
  }
}

const KeyState* KeyMap::Find(std::string_view key) const {
  const auto it = entries_.find(key);
  return it == entries_.end() ? nullptr : &it->second.state;
}

KeyPage KeyMap::List(const PageQuery& query) const {
  constexpr int32_t kPassedTombstonesMax = 10'000;
  KeyPage page;
  int64_t bytes = 0;
  int32_t tombstones = 0;
  auto it = query.after.has_value() && *query.after >= query.prefix
                ? entries_.upper_bound(*query.after)
                : entries_.lower_bound(query.prefix);
  for (; it != entries_.end() && it->first.starts_with(query.prefix); ++it) {
    const KeyState& state = it->second.state;
    if (std::ssize(page.entries) >= query.size || bytes >= query.bytes_max ||
        tombstones >= kPassedTombstonesMax) {
      page.last_key = std::prev(it)->first;
      break;
    }
    if (!state.value.has_value()) {
      ++tombstones;
      continue;
    }
    page.entries.emplace_back(
        it->first, KeyState{query.keys_only ? std::string() : *state.value, state.version,
                            state.token, state.timestamp, state.ttl_ms});
    bytes += std::ssize(it->first) + std::ssize(*page.entries.back().second.value);
  }
  return page;
}

MonotonicTime KeyMap::next_deadline() const {
  return deadlines_.empty() ? kNever : deadlines_.begin()->first;
}

void KeyMap::CheckInvariants() const {
  KeyCounts counted;
  for (const Entries::value_type& entry : entries_) {
    const auto& [key, last] = entry;
    Count(entry, 1, &counted);
    CATAMARAN_CHECK(last.state.token <= last.state.version, key);
    CATAMARAN_CHECK((last.state.ttl_ms > 0) == deadlines_.contains({last.deadline, key}), key);
  }
  CATAMARAN_CHECK(counted == counts_ && std::ssize(deadlines_) == counts_.leases, "table counts");
}

}  // namespace catamaran::broker
