#include "broker/replica/core/producer_search.h"

#include <algorithm>

#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {
namespace {

// Retention, compaction and checkpoints wait for the search, too.
constexpr Duration kSearchMax = std::chrono::minutes(10);

}  // namespace

ProducerSearch::ProducerSearch(ReplicaState& replica)
    : replica_(replica), ends_(replica.now.mono + kSearchMax) {}

void ProducerSearch::Ask(BrokerId follower, uint64_t session) {
  if (!replica_.log->lacks_producers()) return;
  asked_after_[follower] = kNoProducerId;
  replica_.SendToFollower(follower, ProducersRequest{session, kNoProducerId});
}

bool ProducerSearch::OnAnswer(BrokerId from, const ProducersAnswer& answer) {
  storage::PartitionLog& log = *replica_.log;
  const auto asked = asked_after_.find(from);
  if (!log.lacks_producers() || asked == asked_after_.end()) return true;
  const bool is_last = answer.next == kNoProducerId;
  if (!is_last && answer.next <= asked->second) return false;
  if (!log.LearnProducers(answer.producers.view()).ok()) return false;
  if (is_last) {
    log.TrustProducers();
  } else {
    asked->second = answer.next;
    ends_ = std::max(ends_, replica_.now.mono + kAbsentAfter);
    replica_.SendToFollower(from, ProducersRequest{answer.session, answer.next});
  }
  return true;
}

void ProducerSearch::Advance(bool produces_wait) {
  if (produces_wait || !lacking_.empty()) ends_ = std::min(ends_, replica_.now.mono + kAbsentAfter);
  const metadata::BrokerList& all = replica_.partition.replicas;
  const bool might_come = std::any_of(all.begin(), all.end(), [this](BrokerId id) {
    return id != replica_.self && !lacking_.contains(id);
  });
  if (might_come && replica_.config.seeks_intact_copies && replica_.now.mono < ends_) {
    return replica_.WakeBy(ends_);
  }
  replica_.log->TrustProducers();
}

}  // namespace catamaran::broker
