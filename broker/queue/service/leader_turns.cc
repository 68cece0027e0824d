#include "broker/queue/service/leader_turns.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

// A worker with credit asks a delayed leader again within this time. One without doesn't.
constexpr Duration kDelayKnownFor = kAcquireProbeWait + kAcquirePatience + kAcquireLateAfter;

}  // namespace

void LeaderTurns::SetPartitions(const PartitionsByLeader& partitions) {
  for (auto it = leaders_.begin(); it != leaders_.end();) {
    const auto found = partitions.find(it->first);
    if (found != partitions.end() && found->second == it->second.partitions) {
      ++it;
    } else {
      Cancel(&it->second);
      it = leaders_.erase(it);
    }
  }
  for (const auto& [id, led] : partitions) {
    if (!leaders_.contains(id)) leaders_[id].partitions = led;
  }
}

void LeaderTurns::Cancel(Leader* leader) {
  if (leader->request.has_value()) cancelled_.push_back(leader->request->id);
  leader->request.reset();
}

bool LeaderTurns::CanAsk(MonotonicTime now, const Leader& leader) const {
  if (leader.request.has_value() || now < leader.rests_until) return false;
  size_t paused = 0;
  for (const auto& [partition, failure] : leader.failures) paused += now < failure.retry_at ? 1 : 0;
  if (paused == leader.partitions.size()) return false;
  return leader.has_records || wait_ > Duration(0) || paused < leader.failures.size();
}

bool LeaderTurns::Locks(const Leader& leader) const {
  return leader.has_records || leaders_.size() == 1 || wait_ == Duration(0);
}

LeaderTurns::Output LeaderTurns::Plan(MonotonicTime now, Demand demand) {
  wait_ = demand.wait;
  for (auto& [id, leader] : leaders_) {
    const std::optional<Request>& request = leader.request;
    if (!request.has_value() || request->wait == Duration(0)) continue;
    const int32_t records_max = leaders_.size() == 1 ? demand.records : 0;
    if (request->records > records_max || request->sent_at + request->wait > now + wait_) {
      Cancel(&leader);
    }
  }
  Output output{.cancel = std::exchange(cancelled_, {})};
  if (demand.records <= 0) return output;

  std::vector<std::pair<size_t, BrokerId>> locking;  // by their distance from the turn
  const size_t count = leaders_.size();
  size_t place = 0;
  for (const auto& [id, leader] : leaders_) {
    const size_t distance = (place++ + count - turn_ % count) % count;
    if (!CanAsk(now, leader)) continue;
    if (Locks(leader)) {
      locking.emplace_back(distance, id);
    } else {
      output.asks.push_back(Begin(now, id, 0));
    }
  }
  std::sort(locking.begin(), locking.end());
  const size_t first_turn = turn_;
  int32_t left = demand.records - Expected(now);
  for (size_t i = 0; i < locking.size() && left > 0; ++i) {
    const auto sharers = static_cast<int32_t>(locking.size() - i);
    const int32_t share = (left + sharers - 1) / sharers;
    output.asks.push_back(Begin(now, locking[i].second, share));
    left -= share;
    turn_ = first_turn + locking[i].first + 1;
  }
  return output;
}

LeaderTurns::Ask LeaderTurns::Begin(MonotonicTime now, BrokerId id, int32_t records) {
  Leader& leader = leaders_.at(id);
  AcquireRequest request{.records_max = records, .wait = wait_, .patience = kAcquirePatience};
  if (records > 0 && leaders_.size() > 1) request.wait = Duration(0);
  if (!leader.has_answered || !leader.failures.empty() || !leader.delay.ok()) {
    request.wait = std::min(request.wait, kAcquireProbeWait);
  }
  request.partitions.reserve(leader.partitions.size());
  for (const TopicPartitionId& partition : leader.partitions) {
    const auto failure = leader.failures.find(partition);
    if (failure == leader.failures.end() || failure->second.retry_at <= now) {
      request.partitions.push_back(partition);
    } else {
      request.wait = std::min<Duration>(request.wait, failure->second.retry_at - now);
    }
  }
  leader.request = Request{++last_id_, records, now, request.wait};
  return {last_id_, id, std::move(request)};
}

void LeaderTurns::OnAnswer(MonotonicTime now, BrokerId from,
                           const absl::StatusOr<AcquireAnswer>& answer) {
  Leader& leader = leaders_.at(from);
  const Request request = *std::exchange(leader.request, std::nullopt);
  const auto fail = [&](const TopicPartitionId& partition, const absl::Status& status) {
    Failure& failure = leader.failures.try_emplace(partition, Failure{status, now}).first->second;
    if (failure.retry_at > request.sent_at) return;  // it wasn't asked for
    failure.status = status;
    failure.retry_at =
        now + std::clamp<Duration>(now - failure.since, kAcquirePauseMin, kAcquirePauseMax);
  };
  if (!answer.ok()) {
    for (const TopicPartitionId& partition : leader.partitions) fail(partition, answer.status());
    leader.has_records = false;
    return;
  }
  size_t records = 0;
  for (const AcquiredPartition& part : answer->partitions) {
    records += part.records.size();
    if (!part.status.ok()) fail(part.partition, part.status);
  }
  std::erase_if(leader.failures,
                [&](const auto& entry) { return entry.second.retry_at <= request.sent_at; });
  // A worker that can't wait doesn't ask again for what a leader has just lacked.
  const bool is_drained = wait_ == Duration(0) && std::cmp_less(records, request.records);
  leader.has_records = answer->has_ready || (records > 0 && !is_drained);
  leader.has_answered = true;
  if (leader.delay.ok() || now > leader.answered_at + kDelayKnownFor) leader.delay_since = now;
  leader.delay = answer->delay;
  leader.answered_at = now;
  // A wait that ends early without a result must not become a busy loop.
  if (request.wait > Duration(0) && !answer->has_ready && answer->partitions.empty()) {
    leader.rests_until = request.sent_at + std::min(request.wait, kAcquirePauseMin);
  }
}

MonotonicTime LeaderTurns::WakeAt(MonotonicTime now) const {
  MonotonicTime wake_at = kNever;
  const auto consider = [&](MonotonicTime when) {
    if (when > now) wake_at = std::min(wake_at, when);
  };
  for (const auto& [id, leader] : leaders_) {
    if (leader.request.has_value()) {
      if (leader.request->records > 0) consider(leader.request->late_at());
      continue;
    }
    consider(leader.rests_until);
    for (const auto& [partition, failure] : leader.failures) consider(failure.retry_at);
  }
  return wake_at;
}

bool LeaderTurns::is_asking() const {
  return std::any_of(leaders_.begin(), leaders_.end(),
                     [](const auto& entry) { return entry.second.request.has_value(); });
}

int32_t LeaderTurns::Expected(MonotonicTime now) const {
  int32_t records = 0;
  for (const auto& [id, leader] : leaders_) {
    if (leader.request.has_value() && now < leader.request->late_at()) {
      records += leader.request->records;
    }
  }
  return records;
}

absl::Status LeaderTurns::Trouble(MonotonicTime since) const {
  for (const auto& [id, leader] : leaders_) {
    for (const auto& [partition, failure] : leader.failures) {
      if (failure.since <= since) return failure.status;
    }
    if (leader.request.has_value() && leader.request->late_at() <= since) {
      return MakeError(Reason::kLeaderUnknown,
                       Cat("Broker ", id.value(),
                           " leads partitions of the queue, and hasn't answered in time. If that "
                           "lasts, run 'catamaran cluster health'."));
    }
  }
  return absl::OkStatus();
}

absl::Status LeaderTurns::Delay() const {
  absl::Status delay;
  for (const auto& [id, leader] : leaders_) delay.Update(leader.delay);
  return delay;
}

absl::Status LeaderTurns::LastingDelay(MonotonicTime now, Duration time) const {
  absl::Status delay;
  for (const auto& [id, leader] : leaders_) {
    const bool is_current = now <= leader.answered_at + kDelayKnownFor;
    if (is_current && leader.delay_since + time <= leader.answered_at) delay.Update(leader.delay);
  }
  return delay;
}

}  // namespace catamaran::broker
