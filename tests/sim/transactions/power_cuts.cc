#include "tests/sim/transactions/power_cuts.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"

namespace catamaran::sim {

void PowerCuts::Observe(const std::vector<std::unique_ptr<SimBroker>>& brokers, MonotonicTime now) {
  const MetadataRevision before = image_->revision();
  for (const auto& broker : brokers) {
    Machine& machine = machines_[broker->id()];
    machine.is_out |= std::exchange(machine.cuts, broker->power_cuts()) != broker->power_cuts();
    if (machine.is_out) machine.out_until = now;
    machine.is_out &= broker->state() != SimBroker::State::kUp;
    metadata::ImageRef image = broker->newest_image();
    if (image->revision() > image_->revision()) image_ = std::move(image);
  }
  if (image_->revision() == before) return;
  for (const metadata::TopicRef& topic : image_->stored_topics()) {
    for (size_t i = 0; topic->was_async && i < topic->partitions.size(); ++i) {
      const metadata::PartitionState& state = topic->partitions[i];
      std::set<BrokerId> holders(state.in_sync_replicas.begin(), state.in_sync_replicas.end());
      holders.insert(state.eligible_leader_replicas.begin(), state.eligible_leader_replicas.end());
      auto& sets = holders_[{topic->id, PartitionIndex(static_cast<int32_t>(i))}];
      for (auto& [set, until] : sets) until = std::min(until, now);
      if (!holders.empty()) sets[holders] = kNever;
    }
  }
}

bool PowerCuts::HitAllReplicas(TopicPartitionId partition, MonotonicTime since) const {
  const auto sets = holders_.find(partition);
  const auto was_hit = [&](BrokerId id) {
    const Machine& machine = machines_.at(id);
    return machine.cuts > 0 && machine.out_until >= since;
  };
  return sets != holders_.end() && absl::c_any_of(sets->second, [&](const auto& each) {
           return each.second >= since && absl::c_all_of(each.first, was_hit);
         });
}

}  // namespace catamaran::sim
