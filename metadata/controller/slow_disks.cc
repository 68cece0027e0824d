#include "metadata/controller/slow_disks.h"

#include <algorithm>

#include "metadata/image/topic_config.h"

namespace catamaran::metadata {
namespace {

DiskReport ReportOf(BrokerId broker, const std::map<BrokerId, DiskReport>& reports) {
  const auto it = reports.find(broker);
  return it == reports.end() ? DiskReport() : it->second;
}

}  // namespace

std::set<BrokerId> FindSlowDisks(const std::map<BrokerId, DiskReport>& reports,
                                 const std::map<BrokerId, BrokerInfo>& brokers, Duration grace) {
  size_t serving = 0;
  size_t quick = 0;
  size_t slow = 0;
  for (const auto& [id, broker] : brokers) {
    if (broker.fenced) continue;
    const DiskPace pace = ReportOf(id, reports).pace;
    ++serving;
    if (pace == DiskPace::kQuick) ++quick;
    if (pace == DiskPace::kSlow) ++slow;
  }
  std::set<BrokerId> found;
  for (const auto& [id, broker] : brokers) {
    const DiskReport report = ReportOf(id, reports);
    if (broker.fenced || report.pace == DiskPace::kUnknown) {
      if (broker.slow_disk) found.insert(id);  // no new information
      continue;
    }
    if (report.pace != DiskPace::kSlow) continue;
    const size_t others = serving - 1;
    const bool stays = broker.slow_disk && 2 * (slow - 1) <= others;
    const bool comes = others > 0 && 2 * quick >= others && report.slow_for >= grace;
    if (stays || comes) found.insert(id);
  }
  return found;
}

Election SpareSlowDisks(const Electorate& electorate, PartitionState& state) {
  const auto is_slow = [&electorate](BrokerId id) {
    const auto it = electorate.brokers.find(id);
    return it != electorate.brokers.end() && it->second.slow_disk;
  };
  const BrokerList before = state.in_sync_replicas;
  const auto slow = static_cast<size_t>(std::count_if(before.begin(), before.end(), is_slow));
  const size_t quick = before.size() - slow;
  if (slow == 0 || quick == 0 || state.leader == kNoBroker) return Election::kUnchanged;
  if (quick >= static_cast<size_t>(electorate.min_in_sync)) {
    for (BrokerId id : before) {
      if (is_slow(id)) DemoteReplica(id, DemotionCause::kFenced, electorate.min_in_sync, state);
    }
  }
  return ElectQuicker(electorate, state) ? Election::kChanged : Election::kUnchanged;
}

bool IsSynced(const TopicState& topic) {
  const auto it = topic.configs.find(kDurabilityName);
  return it == topic.configs.end() || it->second != "async";
}

bool AnyWaitsForSlowDisk(const MetadataImage& image, const TopicDefaults& defaults) {
  const auto& brokers = image.brokers();
  if (std::none_of(brokers.begin(), brokers.end(),
                   [](const auto& each) { return each.second.slow_disk; })) {
    return false;
  }
  for (const auto& [name, topic] : image.topics()) {
    if (!IsSynced(*topic)) continue;
    for (const PartitionState& partition : topic->partitions) {
      PartitionState spared = partition;
      const int32_t min_in_sync = MinInSync(*topic, defaults, SettledReplicas(partition).size());
      SpareSlowDisks({brokers, min_in_sync}, spared);
      if (!(spared == partition)) return true;
    }
  }
  return false;
}

}  // namespace catamaran::metadata
