#include "broker/service/admin/cluster_tally.h"

#include <algorithm>
#include <vector>

#include "metadata/image/dynamic_config.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::broker {
namespace {

using metadata::BrokerInfo;
using metadata::MetadataImage;
using metadata::PartitionState;

// The brokers, as a leader election sees them.
class Brokers {
 public:
  explicit Brokers(const MetadataImage& image) : brokers_(image.brokers()) {}

  bool IsFenced(BrokerId id) const {
    const auto it = brokers_.find(id);
    return it == brokers_.end() || it->second.fenced;
  }
  // Whether the broker serves and can be given more partitions.
  bool Stays(BrokerId id) const {
    const auto it = brokers_.find(id);
    return it != brokers_.end() && !it->second.fenced && !it->second.draining &&
           !it->second.decommissioning;
  }

 private:
  const std::map<BrokerId, BrokerInfo>& brokers_;
};

void CountPartition(const WalkedPartition& partition, const Brokers& brokers, ClusterTally* tally) {
  const PartitionState& state = partition.state;
  const int64_t in_sync = static_cast<int64_t>(state.in_sync_replicas.size());
  const int64_t replicas = static_cast<int64_t>(metadata::SettledReplicas(state).size());
  const BrokerId preferred = replicas == 0 ? kNoBroker : state.replicas.front();
  const bool led = state.leader != kNoBroker;
  ++tally->partitions;
  tally->leaderless += led ? 0 : 1;
  tally->below_min_in_sync += in_sync < partition.min_in_sync ? 1 : 0;
  tally->at_min_in_sync += in_sync == partition.min_in_sync && in_sync < replicas ? 1 : 0;
  tally->under_replicated += in_sync < replicas ? 1 : 0;
  tally->not_preferred += led && state.leader != preferred ? 1 : 0;
  tally->preferred_offline += brokers.IsFenced(preferred) ? 1 : 0;
}

void CountShares(const PartitionState& state, const Brokers& brokers, ClusterTally* tally) {
  for (BrokerId id : state.replicas) {
    BrokerShare& share = tally->shares[id];
    ++share.replicas;
    share.leaderless_replicas += state.leader == kNoBroker ? 1 : 0;
  }
  for (BrokerId id : state.in_sync_replicas) ++tally->shares[id].in_sync;
  if (!state.replicas.empty()) ++tally->shares[state.replicas.front()].preferred_leaders;
  if (state.leader == kNoBroker) return;
  BrokerShare& leader = tally->shares[state.leader];
  ++leader.leaders;
  const auto may_take_over = [&](BrokerId id) { return id != state.leader && brokers.Stays(id); };
  const auto& in_sync = state.in_sync_replicas;
  leader.movable_leaders += std::any_of(in_sync.begin(), in_sync.end(), may_take_over) ? 1 : 0;
}

}  // namespace

void WalkPartitions(const MetadataImage& image, const metadata::TopicDefaults& defaults,
                    const std::function<void(const WalkedPartition&)>& visit) {
  // The setting is read once per topic, since that takes a search in two maps.
  const metadata::TopicDefaults in_force = metadata::WithClusterDefaults(image.configs(), defaults);
  for (const bool internal : {false, true}) {  // findings name users' topics first
    for (const metadata::TopicRef& topic : image.stored_topics()) {
      if (topic->internal != internal) continue;
      const std::optional<int32_t> wanted = metadata::ConfiguredMinInSync(*topic, in_force);
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        const PartitionState& state = topic->partitions[i];
        visit({*topic, PartitionIndex(static_cast<int32_t>(i)), state,
               metadata::MinInSync(wanted, metadata::SettledReplicas(state).size())});
      }
    }
  }
}

ClusterTally TallyCluster(const MetadataImage& image, const metadata::TopicDefaults& defaults) {
  ClusterTally tally;
  for (const auto& [id, broker] : image.brokers()) {
    tally.shares[id];
    ++(broker.fenced     ? tally.brokers_fenced
       : broker.draining ? tally.brokers_draining
                         : tally.brokers_running);
  }
  const Brokers brokers(image);
  WalkPartitions(image, defaults, [&](const WalkedPartition& partition) {
    CountPartition(partition, brokers, &tally);
    CountShares(partition.state, brokers, &tally);
  });
  return tally;
}

std::shared_ptr<const ClusterTally> TallyCache::Of(const MetadataImage& image) {
  MutexLock lock(&mu_);
  if (revision_ != image.revision()) {
    tally_ = std::make_shared<const ClusterTally>(TallyCluster(image, defaults_));
    revision_ = image.revision();
  }
  return tally_;
}

}  // namespace catamaran::broker
