#include "broker/replica/driver/replica_check.h"

#include <algorithm>

#include "base/text.h"
#include "storage/log/log_jobs.h"

namespace catamaran::broker {

void ReplicaCheck::BeginPass(int64_t id, Offset log_start, Offset log_end) {
  ReplicaCheck fresh;
  fresh.partition = partition;
  fresh.log_id = id;
  fresh.passes = passes + 1;
  fresh.start = fresh.next = log_start;
  fresh.end = log_end;
  fresh.read_bytes = read_bytes;
  fresh.found_earlier = found();
  *this = fresh;
}

void ReplicaCheck::FitTo(Offset log_start, Offset log_end) {
  end = std::min(end, log_end);
  if (log_start <= next) return;
  start = next = log_start;
  if (awaits_repair()) --found_in_pass;  // it was deleted, and not repaired
  repairs = 0;
  seeks_intact = false;
}

void ReplicaCheck::StopWaiting() {
  if (awaits_repair()) ++lost_in_pass;
  repairs = 0;
}

bool ReplicaCheck::TakeRead(const storage::ScrubResult& read) {
  read_bytes += static_cast<int64_t>(read.bytes);
  if (read.next > next) {
    next = read.next;
    repairs = 0;
    seeks_intact = false;
  }
  if (!read.damaged) return false;
  if (!seeks_intact && TryRepair()) return true;
  // Only a read that begins inside the damage says where the next intact batch is.
  PassDamage(read.hidden.has_value() ? std::max(read.hidden->to, next + 1) : next + 1);
  seeks_intact = next < read.following;
  return false;
}

bool ReplicaCheck::TryRepair() {
  if (repairs >= kVerifyRepairsMax) return false;
  if (repairs++ == 0) ++found_in_pass;
  return true;
}

// The offsets from `next` up to `to` stay damaged.
void ReplicaCheck::PassDamage(Offset to) {
  if (awaits_repair()) ++lost_in_pass;
  repairs = 0;
  damaged_offsets += to - next;
  if (!damaged.empty() && damaged.back().to == next) {
    damaged.back().to = to;
  } else if (damaged.size() < kVerifyRangesMax) {
    damaged.push_back({next, to});
  }
  next = to;
}

ReplicaCheck ReplicaCheck::Concluded() const {
  ReplicaCheck concluded = *this;
  if (awaits_repair()) concluded.PassDamage(next + 1);
  return concluded;
}

int64_t ReplicaCheck::found() const { return std::max(found_earlier, found_in_pass); }

// Only a complete pass shows that the damage of earlier ones is gone.
int64_t ReplicaCheck::repaired() const {
  return (is_complete ? found() : found_in_pass) - lost_in_pass - (awaits_repair() ? 1 : 0);
}

ReplicaCheck::Verdict ReplicaCheck::verdict() const {
  if (damaged_offsets > 0) return Verdict::kDamaged;
  if (!is_complete) return Verdict::kUnchecked;
  return found() > 0 ? Verdict::kRepaired : Verdict::kIntact;
}

// A token is the topic's id, and then numbers, each after a dot.
std::string EncodeVerifyPlace(const VerifyPlace& place) {
  const ReplicaCheck& check = place.check;
  std::string token = check.partition.topic.uuid.ToString();
  const auto add = [&token](int64_t number) { token += Cat(".", number); };
  add(check.partition.partition.value());
  for (const Offset offset : {check.start, check.next, check.end}) add(offset.value());
  for (const int64_t count :
       {check.log_id, check.passes, check.read_bytes, check.found_in_pass, check.found_earlier,
        check.lost_in_pass, check.repairs, check.damaged_offsets, place.stalled_ms, place.stalls}) {
    add(count);
  }
  add(check.seeks_intact ? 1 : 0);
  for (const storage::DamagedRange& range : check.damaged) {
    add(range.from.value());
    add(range.to.value());
  }
  return token;
}

std::optional<VerifyPlace> DecodeVerifyPlace(std::string_view token) {
  constexpr size_t kTokenBytesMax = 8'192;
  constexpr int64_t kCountMax = int64_t{1} << 61;  // so that no sum overflows
  if (token.size() > kTokenBytesMax) return std::nullopt;
  const std::vector<std::string_view> fields = Split(token, '.');
  size_t taken = 1;
  // A field that is missing or out of range becomes another number, so the tokens differ below.
  const auto take = [&fields, &taken](int64_t max) {
    const std::string_view field = taken < fields.size() ? fields[taken++] : std::string_view("0");
    return std::clamp<int64_t>(ParseNumber<int64_t>(field).value_or(0), 0, max);
  };
  const auto take_offset = [&take] { return Offset(take(INT64_MAX - 1)); };

  VerifyPlace place;
  ReplicaCheck& check = place.check;
  check.partition.topic = TopicId{Uuid::FromString(fields.front()).value_or(Uuid())};
  check.partition.partition = PartitionIndex(static_cast<int32_t>(take(INT32_MAX)));
  for (Offset* offset : {&check.start, &check.next, &check.end}) *offset = take_offset();
  for (int64_t* count : {&check.log_id, &check.passes, &check.read_bytes, &check.found_in_pass,
                         &check.found_earlier, &check.lost_in_pass, &check.repairs,
                         &check.damaged_offsets, &place.stalled_ms, &place.stalls}) {
    *count = take(kCountMax);
  }
  check.seeks_intact = take(1) == 1;
  while (taken < fields.size() && check.damaged.size() < kVerifyRangesMax) {
    const Offset from = take_offset();
    check.damaged.push_back({from, take_offset()});
  }
  if (EncodeVerifyPlace(place) != token) return std::nullopt;
  return place;
}

}  // namespace catamaran::broker
