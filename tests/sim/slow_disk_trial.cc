#include "tests/sim/slow_disk_trial.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "metadata/controller/slow_disks.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::sim {

bool SlowDiskTrial::IsQuorumWhole(const Brokers& brokers) {
  for (const auto& broker : brokers) {
    if (broker->metadata() == nullptr || !broker->metadata()->leadership().leads) continue;
    const std::vector<raft::MemberView> members = broker->metadata()->node()->status().members;
    return std::all_of(members.begin(), members.end(), [](const raft::MemberView& member) {
      return !member.voter || member.caught_up;
    });
  }
  return false;
}

void SlowDiskTrial::Begin() {
  SlowSyncs(plan_.by);
  // One change of the metadata, which every disk has to store, shows it.
  brokers_.front()->metadata()->AllocateProducerIds(brokers_.front()->id(), [](const auto&) {});
}

void SlowDiskTrial::End() { SlowSyncs(Duration(0)); }

void SlowDiskTrial::SlowSyncs(Duration by) {
  for (const auto& broker : brokers_) {
    if (plan_.broker == 0 || broker->id().value() == plan_.broker) broker->node().SlowSyncs(by);
  }
}

metadata::ImageRef SlowDiskTrial::Newest() const {
  metadata::ImageRef newest = brokers_.front()->newest_image();
  for (const auto& broker : brokers_) {
    metadata::ImageRef image = broker->newest_image();
    if (image->revision() > newest->revision()) newest = std::move(image);
  }
  return newest;
}

std::string SlowDiskTrial::Check(MonotonicTime now) {
  const metadata::ImageRef image = Newest();
  if (plan_.broker == 0) return WhoIsMarked(*image);
  std::string waits = WhoWaits(*image);
  if (waits.empty() || !waits_since_.has_value()) waits_since_ = now;
  return now - *waits_since_ >= kSlowDiskMoment ? waits : "";
}

std::string SlowDiskTrial::WhoWaits(const metadata::MetadataImage& image) const {
  const BrokerId slow(plan_.broker);
  const std::string whose = absl::StrCat(" the slow disk of broker ", slow.value());
  const metadata::MetadataService* metadata =
      brokers_[static_cast<size_t>(plan_.broker - 1)]->metadata();
  if (metadata != nullptr && metadata->leadership().leads) {
    return "changes of the metadata wait for" + whose;
  }
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    if (!metadata::IsSynced(*topic)) continue;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionState& state = topic->partitions[i];
      if (!metadata::Holds(state.in_sync_replicas, slow)) continue;
      const auto others = static_cast<int32_t>(state.in_sync_replicas.size()) - 1;
      const int32_t min_in_sync =
          metadata::MinInSync(*topic, {}, metadata::SettledReplicas(state).size());
      if (others >= min_in_sync || (others > 0 && state.leader == slow)) {
        return absl::StrCat(topic->name, "-", i, " waits for", whose);
      }
    }
  }
  return "";
}

std::string SlowDiskTrial::WhoIsMarked(const metadata::MetadataImage& image) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.slow_disk) continue;
    return absl::StrCat("broker ", id.value(), " is left out, and all disks are as slow");
  }
  return "";
}

}  // namespace catamaran::sim
