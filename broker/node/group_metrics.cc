#include "broker/node/group_metrics.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/crc32c.h"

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
      positions.push_back({topic->name, id.uuid.ToBytes(), partition, offset, has_one});
    }
    it = group.offsets.upper_bound({id, PartitionIndex(INT32_MAX)});
  }
  return positions;
}

}  // namespace

struct GroupMetrics::Round {
  metadata::ImageRef image;
  // A group without members is measured if its name's checksum has this remainder.
  size_t turn = 0;
  size_t turns = 1;
  size_t idle_positions = 0;
  bool has_all = false;  // no coordinator was loading
  std::map<std::string, Sample> groups;
  std::set<std::string> waiting;  // for their turn
  std::set<std::string> spare;    // measured, and GroupCoordinator::IsSpare()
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

void GroupMetrics::AddFindings(StorageTrouble* trouble) const {
  MutexLock lock(&mu_);
  if (HealthFinding finding = missed_.Finding(); finding.count > 0)
    trouble->losses[HealthKind::kRecordsMissed][context_->self] = std::move(finding);
}

void GroupMetrics::Measure(uint64_t number) {
  auto round = std::make_shared<Round>();
  {
    MutexLock lock(&mu_);
    if (stopped_ || number != planned_) return;
    earliest_ = kNever;
    round->turns = 1 + idle_positions_ / (kMeasuredPositionsMax / 2);
    round->turn = rounds_++ % round->turns;
  }
  round->image = context_->catalog->service()->image();
  coordinators_->Visit(
      [round](const GroupCoordinator& core) {
        for (const auto& [name, group] : core.groups()) AddToRound(core, group, round.get());
      },
      [self = shared_from_this(), round](bool has_all) {
        round->has_all = has_all;
        self->OnVisited(round);
      });
}

void GroupMetrics::AddToRound(const GroupCoordinator& core, const Group& group, Round* round) {
  Sample& sample = round->groups[group.name];
  sample = {group.name, static_cast<int64_t>(MemberCount(group)), -1, -1};
  std::vector<ReadPosition> positions = PositionsIn(group, *round->image);
  if (sample.members == 0) {
    round->idle_positions += positions.size();
    if (Crc32c(group.name) % round->turns != round->turn) {
      round->waiting.insert(group.name);
      return;
    }
  }
  if (round->positions.size() + positions.size() > kMeasuredPositionsMax) return;
  sample.lag_records = sample.lag_ms = 0;
  if (core.IsSpare(group)) round->spare.insert(group.name);
  for (ReadPosition& position : positions) {
    round->positions.push_back(std::move(position));
    round->group_of.push_back(group.name);
  }
}

void GroupMetrics::OnVisited(std::shared_ptr<Round> round) {
  LagProbe::Start(context_, round->positions,
                  [self = shared_from_this(), round](const std::vector<PartitionLag>& lags) {
                    self->MakeRoom(*round, lags);
                    self->RereadOffsets(round, lags);
                  });
}

// A group can have committed and then deleted its records meanwhile, as Kafka Streams does. So an
// offset that is below the log start counts only if the group still has it.
void GroupMetrics::RereadOffsets(std::shared_ptr<Round> round, std::vector<PartitionLag> lags) {
  std::vector<size_t> behind;
  for (size_t i = 0; i < lags.size(); ++i) {
    if (round->positions[i].is_committed && lags[i].log_start >= 0) behind.push_back(i);
  }
  if (behind.empty()) return OnMeasured(*round, lags);
  coordinators_->Visit(
      [round, behind = std::move(behind)](const GroupCoordinator& core) {
        for (const size_t i : behind) {
          const auto group = core.groups().find(round->group_of[i]);
          if (group == core.groups().end()) continue;
          ReadPosition& position = round->positions[i];
          const auto stored = group->second.offsets.find(
              {*ParseTopicId(position.topic_id), PartitionIndex(position.partition)});
          if (stored != group->second.offsets.end())
            position.offset = stored->second.offset.value();
        }
      },
      [self = shared_from_this(), round, lags = std::move(lags)](bool) {
        self->OnMeasured(*round, lags);
      });
}

// A group stays if any of its partitions hasn't answered. The coordinator refuses once it has room.
void GroupMetrics::MakeRoom(const Round& round, const std::vector<PartitionLag>& lags) {
  std::set<std::string> spare = round.spare;
  for (size_t i = 0; i < lags.size(); ++i) {
    if (lags[i].records != 0) spare.erase(round.group_of[i]);
  }
  for (const std::string& name : spare) {
    coordinators_->Submit(
        name, DeleteGroupCommand{.group = name, .reply = [](const auto&) {}, .for_room = true});
  }
}

void GroupMetrics::OnMeasured(const Round& round, const std::vector<PartitionLag>& lags) {
  std::map<std::string, Sample> groups = round.groups;
  const MonotonicTime now = context_->clock->Now();
  MutexLock lock(&mu_);
  for (size_t i = 0; i < lags.size(); ++i) {
    const PartitionLag& lag = lags[i];
    Sample& sample = groups[round.group_of[i]];
    sample.lag_records += std::max<int64_t>(lag.records, 0);
    sample.lag_ms = std::max(sample.lag_ms, lag.ms);
    const ReadPosition& position = round.positions[i];
    if (!position.is_committed || lag.records < 0) continue;
    const std::string line = missed_.Note(
        {sample.group, PartitionName(position.topic, PartitionIndex(position.partition)),
         position.offset, lag.log_start, lag.log_end - lag.records},
        now);
    if (!line.empty() && warn_ != nullptr) warn_(line);
  }
  missed_.Forget([&](const std::string& name) { return !round.has_all || groups.contains(name); },
                 now);
  for (const Sample& former : std::exchange(samples_, {})) {
    if (!round.waiting.contains(former.group)) continue;
    groups[former.group].lag_records = former.lag_records;
    groups[former.group].lag_ms = former.lag_ms;
  }
  for (auto& [name, sample] : groups) {
    sample.missed_records = missed_.Of(name);
    samples_.push_back(std::move(sample));
  }
  idle_positions_ = round.idle_positions;
  if (stopped_) return;
  earliest_ = now + std::min(kWatchedPause + std::ssize(lags) * kWatchedPausePerPosition,
                             kGroupMetricsInterval);
  MeasureAt(now + kGroupMetricsInterval);
}

}  // namespace catamaran::broker
