#include "tests/sim/tables/checker.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "broker/methods/call.h"
#include "broker/table/service/write_check.h"

namespace catamaran::sim::tables {
namespace {

// A committed record, with what follows from the requests.
struct Version {
  const Committed* record = nullptr;
  int64_t token = 0;
  int32_t ttl_ms = 0;
  const Write* write = nullptr;
};

// `version` is -1 without a key.
bool Holds(const v1::KeyCondition& condition, int64_t version, int64_t token) {
  if (condition.has_exists()) return condition.exists() == (version >= 0);
  return version >= 0 &&
         (condition.has_version() ? condition.version() == version : condition.token() == token);
}

// kNever: all attempts were rejected.
MonotonicTime FirstSent(const Write& write) {
  for (const Attempt& attempt : write.attempts) {
    using enum Attempt::Result;
    if (attempt.result == kStored || attempt.result == kUnknown) return attempt.call;
  }
  return kNever;
}

std::string Describe(const Write& write) {
  std::string text = absl::StrCat("write ", write.number, " of client ", write.client);
  for (const v1::KeyCondition& each : write.request.conditions())
    absl::StrAppend(&text, ", if ", each.ShortDebugString());
  for (const v1::KeyChange& each : write.request.changes())
    absl::StrAppend(&text, each.has_value() ? ", put " : ", delete ", each.key());
  for (const Attempt& attempt : write.attempts) {
    constexpr const char* kResults[] = {"unknown", "stored", "mismatch", "rejected"};
    absl::StrAppend(&text, "\n  sent at ", ToString(attempt.call), ", ",
                    kResults[static_cast<size_t>(attempt.result)], " at ",
                    ToString(attempt.answer.time));
    for (const auto& result : attempt.response.results())
      absl::StrAppend(&text, ", version ", result.version(), " token ", result.token());
  }
  return text;
}

// Replays one partition's log, and compares all answers with it.
class Judge {
 public:
  Judge(const Chronicle& chronicle, const Partition& partition)
      : chronicle_(chronicle), partition_(partition) {}

  void Run();

 private:
  void Violate(const std::string& rule, const std::string& what) const {
    chronicle_.Violate(absl::StrCat(rule, " in ", partition_.name(), ": ", what));
  }
  // The key's last record below `position`. Null: it has none.
  const Version* LastOf(const std::string& key, int64_t position) const;
  void ReplayRounds();
  const Write* FindWrite(const Committed& first) const;
  void ReplayExpiry(const Committed& record);
  void ReplayWrite(const Write& write, size_t first);
  void CheckAnswers(const Write& write) const;
  void CheckSight(const Sight& sight) const;
  bool Shows(const Sight& sight, const Shown& shown, int64_t position, bool with_token) const;
  bool IsTrueBetween(const Sight& sight, int64_t from, int64_t to, bool with_token) const;
  std::string Story(const Sight& sight) const;

  const Chronicle& chronicle_;
  const Partition& partition_;
  std::map<std::string, std::vector<Version>> versions_;
  std::map<broker::WriteId, const Write*> by_id_;
  std::map<int64_t, int64_t> stored_at_;  // by the write's number
};

void Judge::Run() {
  if (partition_.table->takes_writes) {
    ReplayRounds();
  } else {
    for (const Committed& record : partition_.log)
      versions_[record.key].push_back({&record, record.offset});
  }
  if (!chronicle_.world.history->violation().empty()) return;
  for (const Write& write : chronicle_.writes) {
    if (write.partition == &partition_) CheckAnswers(write);
  }
  for (const Sight& sight : chronicle_.sights) {
    if (sight.partition == &partition_) CheckSight(sight);
  }
}

const Version* Judge::LastOf(const std::string& key, int64_t position) const {
  const auto found = versions_.find(key);
  if (found == versions_.end()) return nullptr;
  const auto after = absl::c_partition_point(
      found->second, [position](const Version& each) { return each.record->offset < position; });
  return after == found->second.begin() ? nullptr : &*std::prev(after);
}

// ---- the log of a `write` table ----

void Judge::ReplayRounds() {
  for (const Write& write : chronicle_.writes) {
    if (write.partition == &partition_ && !write.request.request_id().empty())
      by_id_[IdInLog(write.request)] = &write;
  }
  for (size_t next = 0; next < partition_.log.size();) {
    const Committed& record = partition_.log[next];
    if (record.is_expiry) {
      ReplayExpiry(record);
      ++next;
      continue;
    }
    const Write* const write = FindWrite(record);
    if (write == nullptr)
      return Violate("K2", absl::StrCat("no request begins with offset ", record.offset));
    ReplayWrite(*write, next);
    next += static_cast<size_t>(write->request.changes_size());
  }
}

const Write* Judge::FindWrite(const Committed& first) const {
  if (first.id.has_value()) return by_id_.contains(*first.id) ? by_id_.at(*first.id) : nullptr;
  size_t number = 0;
  const bool is_known =
      absl::SimpleAtoi(first.value.value_or(""), &number) && number < chronicle_.writes.size();
  return is_known ? &chronicle_.writes[number] : nullptr;
}

void Judge::ReplayExpiry(const Committed& record) {
  chronicle_.Count("lease expired");
  const Version* const lease = LastOf(record.key, record.offset);
  const std::string what = absl::StrCat(record.key, " expires at offset ", record.offset,
                                        ", committed at ", ToString(record.time));
  if (lease == nullptr || lease->ttl_ms == 0) {
    Violate("K5", what + ", and isn't a lease");
  } else if (FirstSent(*lease->write) == kNever ||
             record.time < FirstSent(*lease->write) + chronicle_.plan.Shortest(lease->ttl_ms)) {
    Violate("K5", absl::StrCat(what, ", within its lifetime of ", lease->ttl_ms,
                               " ms: ", Describe(*lease->write)));
  }
  versions_[record.key].push_back({&record, -1});
}

void Judge::ReplayWrite(const Write& write, size_t first) {
  const int64_t offset = partition_.log[first].offset;
  const auto blame = [&](const char* rule, const std::string& what) {
    Violate(rule, absl::StrCat(what, " at offset ", offset, ": ", Describe(write)));
  };
  if (!stored_at_.emplace(write.number, offset).second) blame("K4", "a request is stored again");
  if (FirstSent(write) > partition_.log[first].time) blame("K2", "a rejected request is stored");
  std::map<std::string, int64_t> kept_tokens;
  for (const v1::KeyCondition& condition : write.request.conditions()) {
    const Version* const last = LastOf(condition.key(), offset);
    const bool exists = last != nullptr && last->record->value.has_value();
    if (!Holds(condition, exists ? last->record->offset : -1, exists ? last->token : -1))
      blame("K2", "a request is stored against its condition on " + condition.key());
    if (condition.has_token()) kept_tokens[condition.key()] = condition.token();
  }
  for (const v1::KeyChange& change : write.request.changes()) {
    const Committed* const record =
        first < partition_.log.size() ? &partition_.log[first] : nullptr;
    ++first;
    if (record == nullptr || record->key != change.key() ||
        record->value != (change.has_value() ? std::optional(change.value()) : std::nullopt))
      return blame("K2", "a request is stored in part, or changed");
    const bool is_renewal = kept_tokens.contains(change.key());
    if (is_renewal && change.ttl_ms() > 0) chronicle_.Count("lease renewed");
    const int64_t token = is_renewal ? kept_tokens[change.key()] : record->offset;
    versions_[record->key].push_back(
        {record, change.has_value() ? token : -1, change.ttl_ms(), &write});
  }
}

void Judge::CheckAnswers(const Write& write) const {
  const auto stored = stored_at_.find(write.number);
  const auto blame = [&](const char* rule, const std::string& what) {
    Violate(rule, what + ": " + Describe(write));
  };
  bool is_answered = false;
  for (const Attempt& attempt : write.attempts) {
    if (attempt.result == Attempt::Result::kMismatch &&
        Holds(write.request.conditions(static_cast<int>(attempt.failed_condition)),
              attempt.failed_key.version, attempt.failed_key.token))
      blame("K2", "a mismatch reports a key for which its condition holds");
    if (attempt.result != Attempt::Result::kStored) continue;
    is_answered = true;
    if (stored == stored_at_.end()) return blame("K2", "an acknowledged request is lost");
    if (attempt.response.results_size() != write.request.changes_size())
      return blame("K2", "an answer lacks results");
    int64_t offset = stored->second;
    for (int i = 0; i < write.request.changes_size(); ++i, ++offset) {
      const auto& result = attempt.response.results(i);
      if (result.version() != offset) blame("K2", absl::StrCat("the log has version ", offset));
      if (offset >= attempt.answer.end) blame("K2", "a request is acknowledged before its commit");
      const int64_t token = LastOf(write.request.changes(i).key(), offset + 1)->token;
      if (result.token() != token) blame("K6", absl::StrCat("the token must be ", token));
    }
  }
  if (!is_answered && FirstSent(write) != kNever)
    chronicle_.Count(stored != stored_at_.end() ? "unknown write stored" : "unknown write lost");
  if (stored == stored_at_.end()) return;
  const MonotonicTime committed = partition_.ends.upper_bound(stored->second)->second;
  if (absl::c_all_of(write.attempts, [&](const Attempt& each) {
        return each.call > committed || each.answer.time < committed;
      }))
    chronicle_.Count("write committed after its caller had given up");
}

// ---- what answers show ----

bool Judge::Shows(const Sight& sight, const Shown& shown, int64_t position, bool with_token) const {
  using enum Shown::Kind;
  const Version* const last = LastOf(shown.key, position);
  const bool lacks_value = shown.kind == kNothing || shown.kind == kTombstoneOrNothing;
  if (last == nullptr) return lacks_value;
  const Committed& record = *last->record;
  if (lacks_value && record.offset < sight.answer.log_start) return true;
  if (!record.value.has_value()) {
    return shown.kind == kNothing ? record.offset < sight.answer.tombstones_from
                                  : shown.kind != kValue;
  }
  if (sight.is_final && record.offset < sight.call.common_start) return false;
  return shown.kind == kValue && shown.version == record.offset &&
         (!with_token || shown.token == last->token) &&
         (!shown.value.has_value() || shown.value == record.value) &&
         shown.ttl_ms.value_or(last->ttl_ms) == last->ttl_ms;
}

bool Judge::IsTrueBetween(const Sight& sight, int64_t from, int64_t to, bool with_token) const {
  if (sight.position.has_value()) {
    from = std::max(from, *sight.position);
    to = std::min(to, *sight.position);
  }
  for (int64_t position = to; position >= from; --position) {
    const auto shows = [&](const Shown& each) { return Shows(sight, each, position, with_token); };
    if (absl::c_all_of(sight.keys, shows)) return true;
  }
  return false;
}

// A write takes effect with its commit. So an answer is linearizable if it was true at some end
// that the committed log had between the call and the answer.
void Judge::CheckSight(const Sight& sight) const {
  const int64_t from = sight.is_stale ? 0 : sight.call.end;
  const int64_t to = sight.answer.end;
  if (sight.kind == Sight::Kind::kWatch) {
    if (!IsTrueBetween(sight, from, to, /*with_token=*/false))
      Violate("K7", "a watch has missed a change: " + Story(sight));
    return;
  }
  if (!IsTrueBetween(sight, from, to, /*with_token=*/true)) {
    if (IsTrueBetween(sight, from, to, /*with_token=*/false))
      return Violate("K6", "an answer has a wrong token: " + Story(sight));
    if (IsTrueBetween(sight, 0, from, /*with_token=*/true))
      return Violate("K2", "an answer is outdated: " + Story(sight));
    return Violate("K3", "an answer isn't what the committed log gives: " + Story(sight));
  }
  if (!sight.is_stale && sight.call.acknowledged_end > from) {
    chronicle_.Count("look-up between a commit and its marker");
    if (!IsTrueBetween(sight, sight.call.acknowledged_end, to, /*with_token=*/true))
      return Violate("T7", "an answer misses an acknowledged transaction: " + Story(sight));
  }
  if (sight.refused != nullptr && stored_at_.contains(sight.refused->number) &&
      !IsTrueBetween(sight, from, std::min(to, stored_at_.at(sight.refused->number)), true))
    Violate("K4", "a stored request gets a mismatch: " + Describe(*sight.refused));
  if (!sight.position.has_value()) return;
  for (const auto& [key, versions] : versions_) {
    const Version* const last = LastOf(key, *sight.position);
    if (last != nullptr && last->write != nullptr &&
        stored_at_.at(last->write->number) + last->write->request.changes_size() > *sight.position)
      Violate("K2", "a page shows a part of a request: " + Story(sight));
  }
}

std::string Judge::Story(const Sight& sight) const {
  constexpr const char* kKinds[] = {"get", "page", "mismatch", "watch"};
  constexpr std::ptrdiff_t kRecordsShown = 4;
  std::string text =
      absl::StrCat(sight.is_stale ? "stale " : "", kKinds[static_cast<size_t>(sight.kind)],
                   " of client ", sight.client);
  if (sight.position.has_value()) absl::StrAppend(&text, " at offset ", *sight.position);
  for (const Moment& moment : {sight.call, sight.answer}) {
    absl::StrAppend(&text, "\n  at ", ToString(moment.time), " the log has ", moment.log_start,
                    " to ", moment.end, ", and tombstones from ", moment.tombstones_from);
  }
  for (const Shown& shown : sight.keys) {
    absl::StrAppend(&text, "\n  it shows ", ToString(shown), "; the last records:");
    const Version* const last = LastOf(shown.key, sight.position.value_or(sight.answer.end));
    if (last == nullptr) continue;
    const std::ptrdiff_t earlier = last - versions_.at(shown.key).data();
    for (const Version* each = last - std::min(earlier, kRecordsShown - 1); each <= last; ++each) {
      absl::StrAppend(&text, " ", each->record->offset, "=",
                      ShortValue(each->record->value.value_or("deleted")));
    }
  }
  return text;
}

void CheckExpectedOffsets(const Chronicle& chronicle) {
  std::map<std::string_view, int64_t> expected;
  for (const Expectation& each : chronicle.expectations) expected[each.value] = each.offset;
  for (const Partition& partition : chronicle.read_table.partitions) {
    for (const Committed& record : partition.log) {
      const auto found = record.value.has_value() ? expected.find(*record.value) : expected.end();
      if (found == expected.end()) continue;
      chronicle.Count("record at its expected offset");
      if (found->second == record.offset) continue;
      chronicle.Violate(absl::StrCat("K1 in ", partition.name(), ": a record that expected offset ",
                                     found->second, " is stored at ", record.offset));
    }
  }
}

}  // namespace

broker::WriteId IdInLog(const v1::WriteKeysRequest& request) {
  using enum broker::KeyCondition::Kind;
  broker::TableWrite write;
  for (const v1::KeyCondition& each : request.conditions()) {
    const auto kind = each.has_version() ? kVersion
                      : each.has_token() ? kToken
                      : each.exists()    ? kPresent
                                         : kAbsent;
    write.conditions.push_back({each.key(), kind, Offset(each.version() + each.token())});
  }
  for (const v1::KeyChange& each : request.changes()) {
    write.changes.push_back(
        {each.key(), each.has_value() ? std::optional(each.value()) : std::nullopt, each.ttl_ms()});
  }
  return broker::WriteIdOf(broker::Caller().principal, request.request_id(), write);
}

void CheckChronicle(const Chronicle& chronicle) {
  for (const Table* table : {&chronicle.write_table, &chronicle.read_table}) {
    for (const Partition& partition : table->partitions) Judge(chronicle, partition).Run();
  }
  CheckExpectedOffsets(chronicle);
}

}  // namespace catamaran::sim::tables
