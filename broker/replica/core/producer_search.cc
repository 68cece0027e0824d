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

void ProducerSearch::Ask(BrokerId follower, uint64_t session, bool knows_all) {
  asked_[follower] = {knows_all};
  replica_.SendToFollower(follower, ProducersRequest{session, kNoProducerId});
}

bool ProducerSearch::OnAnswer(BrokerId from, const ProducersAnswer& answer) {
  const auto it = asked_.find(from);
  if (!replica_.log->producers().lacks_producers() || it == asked_.end()) return true;
  Asked& asked = it->second;
  const bool is_last = answer.next == kNoProducerId;
  if (!is_last && answer.next <= asked.after) return false;
  if (!replica_.log->producers().LearnProducers(answer.producers.view()).ok()) return false;
  asked.has_told_all = is_last;
  if (is_last) return true;
  asked.after = answer.next;
  ends_ = std::max(ends_, replica_.now.mono + kAbsentAfter);
  replica_.SendToFollower(from, ProducersRequest{answer.session, answer.next});
  return true;
}

bool ProducerSearch::Advance(bool produces_wait) {
  if (produces_wait || !asked_.empty()) ends_ = std::min(ends_, replica_.now.mono + kAbsentAfter);
  bool might_come = false;
  bool is_whole = false;
  for (BrokerId id : replica_.partition.replicas) {
    const auto it = asked_.find(id);
    const bool has_told = it != asked_.end() && it->second.has_told_all;
    might_come |= id != replica_.self && !has_told;
    is_whole |= has_told && it->second.knows_all;
  }
  if (might_come && !is_whole && replica_.now.mono < ends_) {
    replica_.WakeBy(ends_);
    return false;
  }
  replica_.log->producers().TrustProducers();
  return true;
}

}  // namespace catamaran::broker
