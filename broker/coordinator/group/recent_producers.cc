#include "broker/coordinator/group/recent_producers.h"

#include <algorithm>

namespace catamaran::broker {
namespace {

GroupRecordKey KeyOfEnded(const ProducerInGroup& who) {
  return {GroupRecordType::kEndedTransaction, who.group, "", {}, who.producer};
}

}  // namespace

void RecentProducers::Replay(const ProducerInGroup& who, std::optional<TransactionNumber> ended) {
  if (ended.has_value()) {
    producers_[who].ended = *ended;
  } else {
    producers_.erase(who);
  }
}

// A producer might have used a newer connection at an earlier coordinator.
void RecentProducers::FinishLoading(MonotonicTime now) {
  for (const auto& [who, recent] : producers_) Use(who, now).connected_at = now;
}

TransactionNumber RecentProducers::Ended(const ProducerInGroup& who) const {
  const auto it = producers_.find(who);
  return it == producers_.end() ? TransactionNumber(0) : it->second.ended;
}

void RecentProducers::End(const ProducerInGroup& who, TransactionNumber number, MonotonicTime now,
                          std::vector<GroupLogRecord>* records) {
  Use(who, now).ended = number;
  records->push_back(EncodeGroupRecord(KeyOfEnded(who), EndedValue{number}));
}

bool RecentProducers::UseConnection(const ProducerInGroup& who, MonotonicTime connected_at,
                                    MonotonicTime now) {
  Recent& recent = Use(who, now);
  recent.connected_at = std::max(recent.connected_at, connected_at);
  return recent.connected_at == connected_at;
}

void RecentProducers::ForgetOld(MonotonicTime now, std::vector<GroupLogRecord>* records) {
  while (!by_use_.empty()) {
    const auto& [used_at, who] = *by_use_.begin();
    if (now - used_at < kProducerRememberedFor && by_use_.size() <= kRecentProducersMax) return;
    if (producers_.extract(who).mapped().ended != TransactionNumber(0)) {
      records->push_back(EncodeGroupRecord(KeyOfEnded(who), std::nullopt));
    }
    by_use_.erase(by_use_.begin());
  }
}

RecentProducers::Recent& RecentProducers::Use(const ProducerInGroup& who, MonotonicTime now) {
  Recent& recent = producers_[who];
  by_use_.erase({std::exchange(recent.used_at, now), who});
  by_use_.emplace(now, who);
  return recent;
}

}  // namespace catamaran::broker
