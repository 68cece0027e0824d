#include "broker/coordinator/group/expiry.h"

#include <algorithm>
#include <chrono>

#include "absl/algorithm/container.h"
#include "base/duration_text.h"
#include "base/text.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {

void GroupExpiry::Begin(const Times& now) {
  loaded_ = now;
  PutOff(now.mono);
}

void GroupExpiry::PutOff(MonotonicTime now) {
  const int64_t kept_ms = OffsetsKeptMs();
  spare_before_ = kNoTimestamp;
  expiry_at_ =
      now + std::clamp<Duration>(kept_ms < 0 ? table_.options.spare_after
                                             : Duration(std::chrono::milliseconds(kept_ms)),
                                 kExpiryInterval, kExpiryAfterLoadMax);
}

// ---- the clock ----

TimestampMs GroupExpiry::WallTime(const Times& now) const {
  return loaded_.wall +
         std::chrono::duration_cast<std::chrono::milliseconds>(now.mono - loaded_.mono).count();
}

// The clock was set. The difference doesn't count for the age of groups without members.
void GroupExpiry::HandleClockStep(const Times& now) {
  const int64_t step = now.wall - WallTime(now);
  if (std::abs(step) < kGroupClockStepMs) return;
  loaded_ = now;
  for (auto& [name, group] : table_.groups) {
    const TimestampMs last = std::max(group.last_commit, group.empty_since);
    group.last_commit = std::min(group.last_commit, now.wall);
    if (MemberCount(group) > 0) continue;  // set when the last one leaves
    if (group.empty_since == kUndated) continue;
    group.empty_since = std::min(last + std::max<int64_t>(step, 0), now.wall);
    group.write_group = true;
    table_.MarkChanged(group);
  }
}

void GroupExpiry::WriteEmptySince(Group& group, const Times& now) {
  group.vacant_looks = 0;
  group.empty_since = now.may_age ? WallTime(now) : kUndated;
  undated_ |= !now.may_age;
  table_.output.records.push_back(
      EncodeGroupRecord({GroupRecordType::kGroup, group.name, "", {}},
                        GroupValue{group.epoch, group.empty_since, group.owner}));
}

void GroupExpiry::NoteIdle(Group& group, const Times& now) {
  if (now.may_age || MemberCount(group) > 0 || group.empty_since == kUndated) return;
  group.empty_since = kUndated;
  group.write_group = true;
  undated_ = true;
  table_.MarkChanged(group);
}

// Times that are missing, or from a clock that was ahead, are set to the current time.
void GroupExpiry::DateIdleGroups(const Times& now) {
  if (!now.may_age || !std::exchange(undated_, false)) return;
  const TimestampMs wall = WallTime(now);
  for (auto& [name, group] : table_.groups) {
    if (std::max(group.last_commit, group.empty_since) <= wall + kGroupClockStepMs) continue;
    group.last_commit = std::min(group.last_commit, wall);
    if (MemberCount(group) > 0) continue;
    group.empty_since = wall;
    group.write_group = true;
    table_.MarkChanged(group);
  }
}

// ---- removing groups ----

void GroupExpiry::Tick(const Times& now) {
  DateIdleGroups(now);
  if (now.mono >= vacant_look_at_) {
    vacant_look_at_ = now.mono + kExpiryInterval;
    RemoveVacantGroups();
  }
  if (now.mono < expiry_at_ || !now.may_age) return;
  expiry_at_ = now.mono + kExpiryInterval;
  ExpireGroups(now);
}

void GroupExpiry::RemoveVacantGroups() {
  std::vector<std::string> over;
  for (auto& [name, group] : table_.groups) {
    group.vacant_looks = table_.IsVacant(group) ? group.vacant_looks + 1 : 0;
    if (group.vacant_looks >= kVacantLooksMax) over.push_back(name);
  }
  for (const std::string& name : over) table_.Remove(name);
}

void GroupExpiry::ExpireGroups(const Times& now) {
  spare_before_ = WallTime(now) - table_.options.spare_after / std::chrono::milliseconds(1);
  const int64_t kept_ms = OffsetsKeptMs();
  if (kept_ms < 0) return;
  std::vector<std::string> expired;
  for (const auto& [name, group] : table_.groups) {
    if (!IsIdleSince(group, WallTime(now) - kept_ms)) continue;
    expired.push_back(name);
    if (group.offsets.empty()) continue;
    table_.output.removals.push_back(
        Cat("Deleted group '", Shown(name), "' with its committed offsets: it was idle for ",
            InWords(std::chrono::milliseconds(kept_ms)), " (groups.offsets_retention_ms)."));
  }
  for (const std::string& name : expired) table_.Remove(name);
}

bool GroupExpiry::IsSpare(const Group& group) const {
  const auto is_near = [](int64_t used, int64_t limit) {
    return used * 100 >= limit * kCrowdedPercent;
  };
  const auto is_near_budget = [&](const Ledger& ledger) {
    return !group.owner.empty() && is_near(ledger.Used(group.owner), ledger.budget());
  };
  const bool is_crowded = is_near(std::ssize(table_.groups), kGroupsPerCoordinatorMax) ||
                          is_near(table_.offsets.bytes(), table_.options.position_bytes_max) ||
                          is_near_budget(*table_.own_groups) ||
                          is_near_budget(table_.offsets.own_bytes());
  return is_crowded && spare_before_ != kNoTimestamp && IsIdleSince(group, spare_before_);
}

int64_t GroupExpiry::OffsetsKeptMs() const {
  return metadata::OffsetsRetentionMs(
      table_.image->configs(), table_.options.offsets_retention / std::chrono::milliseconds(1));
}

bool GroupExpiry::IsIdleSince(const Group& group, TimestampMs time) const {
  // Never while the group has members, even if they haven't committed for a long time
  // (KAFKA-13636).
  if (MemberCount(group) > 0 || !group.pending.empty()) return false;
  if (std::max(group.last_commit, group.empty_since) > time) return false;
  const auto is_in_trash = [this](const auto& offset) {  // E1: the topic might return
    const metadata::TopicRef topic = table_.image->FindTopic(offset.first.topic);
    return topic != nullptr && topic->deletion;
  };
  return absl::c_none_of(group.offsets, is_in_trash) && !WasMirroredSince(group, time);
}

// Its members are at the source until the promotion.
bool GroupExpiry::WasMirroredSince(const Group& group, TimestampMs time) const {
  for (const TopicId id : TopicsWithCopies(group)) {
    const metadata::TopicRef topic = table_.image->FindTopic(id);
    if (topic == nullptr || !topic->mirror) continue;
    if (topic->mirror->follows() || topic->mirror->promoted_at > time) return true;
  }
  return false;
}

}  // namespace catamaran::broker
