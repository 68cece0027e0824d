// What a leader remembers of the recent past. Pure.
#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <utility>

#include "broker/queue/leader/partition_core.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// What has become of a partition's deliveries in the last 55 to 60 s.
class RecentOutcomes {
 public:
  void Add(MonotonicTime now, const QueueTally& tally) {
    Slot& slot = slots_[static_cast<size_t>(StepOf(now)) % slots_.size()];
    if (slot.step != StepOf(now)) slot = {StepOf(now)};
    slot.accepted += tally.accepted;
    slot.failed += tally.released + tally.expired;
    slot.died += tally.died;
  }
  void AddTo(MonotonicTime now, QueueCounts* counts) const {
    for (const Slot& slot : slots_) {
      if (slot.step + std::ssize(slots_) <= StepOf(now)) continue;
      counts->accepted_last_minute += slot.accepted;
      counts->failed_last_minute += slot.failed;
      counts->died_last_minute += slot.died;
    }
  }

 private:
  struct Slot {
    int64_t step = 0;
    int64_t accepted = 0;
    int64_t failed = 0;
    int64_t died = 0;
  };
  static int64_t StepOf(MonotonicTime now) { return now.since_start / std::chrono::seconds(5); }

  std::array<Slot, 12> slots_ = {};
};

// Who has led the partitions in the last kLockHandoverTime.
class RecentLeaders {
 public:
  void Add(MonotonicTime now, metadata::ImageRef image) {
    while (images_.size() > 1 && images_[1].first + kLockHandoverTime <= now) images_.pop_front();
    if (images_.size() > 1 && now < images_.back().first + kLockHandoverTime / kImagesMax) {
      images_.back().second = std::move(image);
    } else {
      images_.emplace_back(now, std::move(image));
    }
  }
  // Whether the partition had an earlier leader in that time, which still runs. `image` is the
  // current one, and might not be added yet.
  bool MightHandOver(MonotonicTime now, const metadata::MetadataImage& image,
                     const TopicPartitionId& id) const {
    const metadata::PartitionState* const current = image.FindPartition(id);
    for (auto it = images_.rbegin(); it != images_.rend() && current != nullptr; ++it) {
      const metadata::PartitionState* const before = it->second->FindPartition(id);
      if (before != nullptr && before->leader_epoch != current->leader_epoch) {
        const auto broker = image.brokers().find(before->leader);
        if (broker != image.brokers().end() && !broker->second.fenced) return true;
      }
      if (it->first + kLockHandoverTime <= now) break;
    }
    return false;
  }

 private:
  static constexpr int kImagesMax = 10;

  std::deque<std::pair<MonotonicTime, metadata::ImageRef>> images_;  // each with its first time
};

}  // namespace catamaran::broker
