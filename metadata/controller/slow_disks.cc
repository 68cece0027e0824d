#include "metadata/controller/slow_disks.h"

#include <algorithm>
#include <vector>

#include "metadata/image/topic_config.h"

namespace catamaran::metadata {
namespace {

DiskReport ReportOf(BrokerId broker, const std::map<BrokerId, DiskReport>& reports) {
  const auto it = reports.find(broker);
  return it == reports.end() ? DiskReport() : it->second;
}

// D9. The usual sync of the others is their median, if at least half of them know theirs. If many
// drag, they are busy, and the others are idle.
bool DragsBehindOthers(BrokerId id, const std::map<BrokerId, DiskReport>& reports,
                       const std::map<BrokerId, BrokerInfo>& brokers) {
  constexpr int kTimesToCome = 8;
  constexpr int kTimesToStay = 4;
  const DiskReport own = ReportOf(id, reports);
  if (!own.drags) return false;
  size_t others = 0;
  size_t dragging = 1;
  std::vector<Duration> known;
  for (const auto& [other, broker] : brokers) {
    if (other == id || broker.fenced) continue;
    ++others;
    const DiskReport report = ReportOf(other, reports);
    if (report.drags) ++dragging;
    if (report.usual_sync > Duration(0)) known.push_back(report.usual_sync);
  }
  if (known.empty() || 2 * known.size() < others || 2 * dragging > others) return false;
  std::sort(known.begin(), known.end());
  const int times = brokers.at(id).slow_disk ? kTimesToStay : kTimesToCome;
  return own.usual_sync >= times * known[known.size() / 2];
}

// The in-sync replicas whose broker has this mark.
BrokerList Marked(bool BrokerInfo::*mark, const Electorate& electorate,
                  const PartitionState& state) {
  BrokerList marked;
  for (BrokerId id : state.in_sync_replicas) {
    const auto it = electorate.brokers.find(id);
    if (it != electorate.brokers.end() && it->second.*mark) marked.push_back(id);
  }
  return marked;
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
    if (DragsBehindOthers(id, reports, brokers)) found.insert(id);
    if (report.pace != DiskPace::kSlow) continue;
    const size_t others = serving - 1;
    const bool stays = broker.slow_disk && 2 * (slow - 1) <= others;
    const bool comes = others > 0 && 2 * quick >= others && report.slow_for >= grace;
    if (stays || comes) found.insert(id);
  }
  return found;
}

std::set<BrokerId> FindFullDisks(const std::map<BrokerId, DiskReport>& reports,
                                 const std::map<BrokerId, BrokerInfo>& brokers, Duration grace) {
  const bool adds = std::any_of(reports.begin(), reports.end(), [grace](const auto& each) {
    return each.second.full_for >= grace;
  });
  std::set<BrokerId> found;
  for (const auto& [id, broker] : brokers) {
    const DiskReport report = ReportOf(id, reports);
    const bool is_full = report.full_for.has_value();
    const bool has_news = !broker.fenced && (is_full || report.pace != DiskPace::kUnknown);
    if (has_news ? is_full && (adds || broker.full_disk) : broker.full_disk) found.insert(id);
  }
  return found;
}

Election SpareSlowDisks(const Electorate& electorate, PartitionState& state) {
  const BrokerList slow = Marked(&BrokerInfo::slow_disk, electorate, state);
  const BrokerList full = Marked(&BrokerInfo::full_disk, electorate, state);
  const auto quick =
      std::count_if(state.in_sync_replicas.begin(), state.in_sync_replicas.end(),
                    [&](BrokerId id) { return !Holds(slow, id) && !Holds(full, id); });
  if (slow.empty() || quick == 0 || state.leader == kNoBroker) return Election::kUnchanged;
  if (quick >= electorate.min_in_sync) {
    for (BrokerId id : slow) {
      DemoteReplica(id, DemotionCause::kFenced, electorate.min_in_sync, state);
    }
  }
  return ElectQuicker(electorate, state) ? Election::kChanged : Election::kUnchanged;
}

Election SpareFullDisks(const Electorate& electorate, PartitionState& state) {
  const BrokerList full = Marked(&BrokerInfo::full_disk, electorate, state);
  const size_t others = state.in_sync_replicas.size() - full.size();
  if (full.empty() || others < static_cast<size_t>(electorate.min_in_sync)) {
    return Election::kUnchanged;
  }
  for (BrokerId id : full) DemoteReplica(id, DemotionCause::kFenced, electorate.min_in_sync, state);
  return Elect(electorate, state);
}

Election SpareDisks(const TopicState& topic, const Electorate& electorate, PartitionState& state) {
  const Election for_room = SpareFullDisks(electorate, state);
  const Election for_pace = IsSynced(topic) ? SpareSlowDisks(electorate, state) : for_room;
  return std::max(for_room, for_pace);
}

bool IsSynced(const TopicState& topic) {
  const auto it = topic.configs.find(kDurabilityName);
  return it == topic.configs.end() || it->second != "async";
}

bool AnyWaitsForSlowDisk(const MetadataImage& image, const TopicDefaults& defaults) {
  const auto& brokers = image.brokers();
  if (std::none_of(brokers.begin(), brokers.end(), [](const auto& each) {
        return each.second.slow_disk || each.second.full_disk;
      })) {
    return false;
  }
  for (const TopicRef& topic : image.stored_topics()) {
    for (const PartitionState& partition : topic->partitions) {
      PartitionState spared = partition;
      const int32_t min_in_sync = MinInSync(*topic, defaults, SettledReplicas(partition).size());
      SpareDisks(*topic, {brokers, min_in_sync}, spared);
      if (!(spared == partition)) return true;
    }
  }
  return false;
}

}  // namespace catamaran::metadata
