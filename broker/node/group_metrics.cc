#include "broker/node/group_metrics.h"

#include <algorithm>
#include <map>
#include <utility>

namespace catamaran::broker {

namespace {

// While somebody watches: the least pause after a round, and its increase for each partition.
constexpr Duration kWatchedPause = std::chrono::seconds(1);
constexpr Duration kWatchedPausePerPosition = std::chrono::milliseconds(2);

// Of all partitions of the topics in which the group has a position: those without one are read
// from their start.
std::vector<ReadPosition> PositionsIn(const Group& group, const metadata::MetadataImage& image) {
  std::vector<ReadPosition> positions;
  for (auto it = group.offsets.begin(); it != group.offsets.end();) {
    const TopicId id = it->first.topic;
    const metadata::TopicRef topic = image.FindNamedTopic(id);
    const size_t count = topic == nullptr ? 0 : topic->partitions.size();
    for (size_t i = 0; i < count; ++i) {
      const auto partition = static_cast<int32_t>(i);
      const bool has_one =
          it != group.offsets.end() && it->first == TopicPartitionId{id, PartitionIndex(partition)};
      const int64_t offset = has_one ? (it++)->second.offset.value() : 0;
      positions.push_back({topic->name, id.uuid.ToBytes(), partition, offset});
    }
    it = group.offsets.upper_bound({id, PartitionIndex(INT32_MAX)});
  }
  return positions;
}

}  // namespace

struct GroupMetrics::Round {
  std::map<std::string, Sample> groups;
  std::vector<ReadPosition> positions;
  std::vector<std::string> group_of;  // by position
};

void GroupMetrics::Start() {
  MutexLock lock(&mu_);
  earliest_ = context_->clock->Now();
  MeasureAt(earliest_ + kGroupMetricsInterval);
}

void GroupMetrics::MeasureAt(MonotonicTime when) {
  executor_->PostAt(when,
                    [self = shared_from_this(), number = ++planned_] { self->Measure(number); });
}

void GroupMetrics::Stop() {
  MutexLock lock(&mu_);
  stopped_ = true;
}

std::vector<GroupMetrics::Sample> GroupMetrics::samples() const {
  MutexLock lock(&mu_);
  return samples_;
}

std::map<std::string, ActivityApi::Lag> GroupMetrics::Watch() {
  MutexLock lock(&mu_);
  if (earliest_ != kNever) MeasureAt(std::exchange(earliest_, kNever));
  std::map<std::string, ActivityApi::Lag> lags;
  for (const Sample& sample : samples_) lags[sample.group] = {sample.lag_records, sample.lag_ms};
  return lags;
}

void GroupMetrics::Measure(uint64_t number) {
  {
    MutexLock lock(&mu_);
    if (stopped_ || number != planned_) return;
    earliest_ = kNever;
  }
  auto round = std::make_shared<Round>();
  const metadata::ImageRef image = context_->catalog->service()->image();
  coordinators_->Visit(
      [round, image](const GroupCoordinator& core) {
        for (const auto& [name, group] : core.groups()) {
          Sample& sample = round->groups[name];
          sample.group = name;
          sample.members = static_cast<int64_t>(MemberCount(group));
          std::vector<ReadPosition> positions = PositionsIn(group, *image);
          if (round->positions.size() + positions.size() > kMeasuredPositionsMax) {
            sample.lag_records = sample.lag_ms = -1;
            continue;
          }
          for (ReadPosition& position : positions) {
            round->positions.push_back(std::move(position));
            round->group_of.push_back(name);
          }
        }
      },
      [self = shared_from_this(), round](bool) { self->OnVisited(round); });
}

void GroupMetrics::OnVisited(std::shared_ptr<Round> round) {
  std::vector<ReadPosition> positions = std::move(round->positions);
  LagProbe::Start(context_, std::move(positions),
                  [self = shared_from_this(), round](const std::vector<PartitionLag>& lags) {
                    self->OnMeasured(*round, lags);
                  });
}

void GroupMetrics::OnMeasured(const Round& round, const std::vector<PartitionLag>& lags) {
  std::map<std::string, Sample> groups = round.groups;
  for (size_t i = 0; i < lags.size(); ++i) {
    Sample& sample = groups[round.group_of[i]];
    sample.lag_records += std::max<int64_t>(lags[i].records, 0);
    sample.lag_ms = std::max(sample.lag_ms, lags[i].ms);
  }
  MutexLock lock(&mu_);
  samples_.clear();
  for (auto& [name, sample] : groups) samples_.push_back(std::move(sample));
  if (stopped_) return;
  const MonotonicTime now = context_->clock->Now();
  earliest_ = now + std::min(kWatchedPause + std::ssize(lags) * kWatchedPausePerPosition,
                             kGroupMetricsInterval);
  MeasureAt(now + kGroupMetricsInterval);
}

}  // namespace catamaran::broker
