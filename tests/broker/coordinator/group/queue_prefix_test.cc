// Random commands for a queue, against a model. The records of each command are cut at every
// prefix, compacted and shuffled, and the next coordinator must find a state that the model allows.
#include <map>
#include <optional>
#include <set>

#include "base/random.h"
#include "tests/broker/coordinator/group/queue_rig.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kModelOffsets = 3 * kQueuePageOffsets;

struct ModelState {
  Offset end{0};
  std::map<Offset, int32_t> attempts = {};  // of the unfinished records
  bool operator==(const ModelState&) const = default;

  std::optional<int32_t> At(Offset offset) const {
    const auto it = attempts.find(offset);
    return it == attempts.end() ? std::nullopt : std::optional(it->second);
  }
  void Add(const QueuePage& page) {
    for (const StoredRun& run : page.runs) {
      for (Offset at = run.first; at < run.end; at += 1) attempts[at] = run.attempts;
    }
  }
};

struct QueueModel {
  bool exists = false;
  std::set<std::string> members = {};
  std::map<TopicPartitionId, ModelState> states = {};
  bool operator==(const QueueModel&) const = default;

  std::optional<ModelState> Of(const TopicPartitionId& partition) const {
    const auto it = states.find(partition);
    return it == states.end() ? std::nullopt : std::optional(it->second);
  }
};

using LatestValues = std::map<std::string, std::optional<std::string>>;

LatestValues LatestIn(const QueueRig::Records& log) {
  LatestValues latest;
  for (const GroupLogRecord& record : log) latest[record.key] = record.value;
  return latest;
}

// What the log has, also where a coordinator would ignore it.
QueueModel StoredIn(const QueueRig::Records& log) {
  QueueModel stored;
  for (const auto& [bytes, value] : LatestIn(log)) {
    if (!value.has_value()) continue;
    const QueueRecordKey key = ParseQueueKey(bytes).value();
    if (key.type == QueueRecordType::kQueue) {
      stored.exists = true;
    } else if (key.type == QueueRecordType::kMember) {
      stored.members.insert(key.member);
    } else if (key.type == QueueRecordType::kHead) {
      stored.states[key.partition].end = ParseQueueHead(*value)->end;
    } else {
      stored.states[key.partition].Add(ParseQueuePage(key.page, *value)->page);
    }
  }
  return stored;
}

// What leaders and clients would get. It ends the sessions.
QueueModel ServedBy(QueueRig& rig) {
  const absl::StatusOr<QueueDescription> queue = rig.Ask(DescribeQueueCommand{"q"});
  if (!queue.ok()) return {};
  QueueModel served{.exists = true};
  for (const QueueMember& member : queue->members) served.members.insert(member.id);
  for (const auto& [partition, epoch] : queue->outline.state_epochs) {
    const QueueLoad load{partition, LeaderEpoch(0), UINT64_MAX};
    const LoadedQueue loaded = rig.Ask(StoreQueueCommand{"q", {}, {load}})->loaded.at(0).value();
    ModelState& state = served.states[partition] = {loaded.end};
    for (const QueuePage& page : loaded.pages) state.Add(page);
  }
  return served;
}

// Whether each record below `end` is as in `before` or `after`, in one whose `end` is above it.
bool IsMixture(const ModelState& state, const ModelState& before, const ModelState& after) {
  if (state.end != before.end && state.end != after.end) return false;
  for (const ModelState* any : {&state, &before, &after}) {
    for (const auto& [at, attempts] : any->attempts) {
      const auto is_as_in = [&, at = at](const ModelState& other) {
        return at < other.end && state.At(at) == other.At(at);
      };
      if (at >= state.end ? state.At(at).has_value() : !is_as_in(before) && !is_as_in(after)) {
        return false;
      }
    }
  }
  return true;
}

class PrefixRun {
 public:
  explicit PrefixRun(uint64_t seed) : random_(seed) {
    for (const char* name : {"a", "b"}) {
      const TopicId topic = topics_.Create(name, 2);
      for (const int32_t index : {0, 1}) partitions_.push_back({topic, PartitionIndex(index)});
    }
    rig_.SetTopics(topics_.image());
  }

  void Step() {
    const QueueModel before = model_;
    QueueRig::Records log = rig_.log();
    const size_t acknowledged = log.size();
    written_to_.reset();
    Act();
    const size_t all = rig_.log().size();
    for (size_t size = acknowledged; size <= all; ++size) {
      if (size > acknowledged) log.push_back(rig_.log()[size - 1]);
      QueueRig next(random_.OneIn(2) ? Compacted(log) : log, topics_.image(), rig_.now());
      const QueueModel stored = StoredIn(next.log());
      const QueueModel served = ServedBy(next);
      ASSERT_TRUE(served == stored) << "the log keeps something void after " << rig_.Written();
      ASSERT_TRUE(size == all ? served == model_ : IsBetween(served, before))
          << "after " << size - acknowledged << " of " << rig_.Written();
      if (!random_.OneIn(12)) continue;
      // The run continues from here, after a failover.
      rig_ = QueueRig(Compacted(log), topics_.image(), rig_.now());
      model_ = served;
      if (size < all) sessions_.clear();
      return;
    }
  }

 private:
  bool IsBetween(const QueueModel& served, const QueueModel& before) const {
    if (served.exists != before.exists && served.exists != model_.exists) return false;
    if (served.members != before.members && served.members != model_.members) return false;
    // A queue or a topic is removed as a whole.
    if (model_.states.size() < before.states.size()) return served == before || served == model_;
    return std::all_of(partitions_.begin(), partitions_.end(), [&](const TopicPartitionId& each) {
      const std::optional<ModelState> state = served.Of(each);
      if (each != written_to_) return state == before.Of(each) || state == model_.Of(each);
      return state.has_value() && IsMixture(*state, *before.Of(each), *model_.Of(each));
    });
  }

  // The last record of each key, in any order, and without some tombstones.
  QueueRig::Records Compacted(const QueueRig::Records& log) {
    QueueRig::Records kept;
    for (const auto& [key, value] : LatestIn(log)) {
      if (!value.has_value() && random_.OneIn(2)) continue;
      kept.push_back({key, value});
      std::swap(kept.back(), kept[random_.Below(kept.size())]);
    }
    return kept;
  }

  void Act() {
    const TopicPartitionId partition = partitions_[random_.Below(partitions_.size())];
    const uint64_t dice = random_.Below(20);
    if (dice < 2) return JoinOrLeave();
    if (!model_.members.empty() && dice < 6) return JoinOrLeave();
    if (!model_.exists || dice < 4) return Reset(partition);
    if (dice == 4) return Remove(partition.topic);
    if (dice == 6 || !sessions_.contains(partition)) return Load(partition);
    Write(partition);
  }

  void JoinOrLeave() {
    const std::string id = random_.OneIn(2) ? "m" : "n";
    const bool leaves = model_.members.erase(id) > 0;
    if (!leaves) model_.members.insert(id);
    model_.exists = true;
    const std::vector<std::string> topics = {"a"};
    EXPECT_TRUE(rig_.Ask(QueueHeartbeatCommand{"q", id, leaves ? -1 : 0, topics}).ok());
  }

  void Reset(const TopicPartitionId& partition) {
    const Offset start(random_.Between(0, kModelOffsets));
    EXPECT_TRUE(rig_.Ask(ResetQueueCommand{"q", {{partition, start}}, {}, /*creates=*/true}).ok());
    model_.exists = true;
    model_.states[partition] = {start};
    sessions_.erase(partition);
  }

  void Remove(TopicId topic) {
    if (random_.OneIn(2)) {
      EXPECT_TRUE(rig_.Ask(DeleteQueueCommand{"q"}).ok());
      model_ = {};
    } else {
      EXPECT_TRUE(rig_.Ask(ResetQueueCommand{"q", {}, {topic}}).ok());
      std::erase_if(model_.states, [&](const auto& entry) { return entry.first.topic == topic; });
    }
    std::erase_if(sessions_, [&](const auto& of) { return !model_.states.contains(of.first); });
  }

  void Load(const TopicPartitionId& partition) {
    const Offset start(random_.Between(0, kModelOffsets));
    const QueueLoad load{partition, LeaderEpoch(0), ++counter_, 2, start, start};
    EXPECT_TRUE(rig_.Ask(StoreQueueCommand{"q", BrokerId(1), {load}})->loaded.at(0).ok());
    model_.states.try_emplace(partition, ModelState{start});
    sessions_[partition] = load.session;
  }

  void Write(const TopicPartitionId& partition) {
    ModelState& state = model_.states.at(partition);
    // Often by a few offsets, so that `end` falls into runs.
    const int64_t end = random_.OneIn(2) ? random_.Between(0, kModelOffsets)
                                         : state.end.value() + random_.Between(-4, 8);
    state.end = Offset(std::clamp<int64_t>(end, 0, kModelOffsets));
    state.attempts.erase(state.attempts.lower_bound(state.end), state.attempts.end());
    QueueWrite write{partition, sessions_.at(partition), static_cast<int64_t>(++counter_),
                     state.end};
    for (int64_t index = 0; index * kQueuePageOffsets < state.end.value(); ++index) {
      if (random_.OneIn(3)) continue;
      const Offset first(index * kQueuePageOffsets);
      const Offset last = std::min(first + kQueuePageOffsets, state.end);
      state.attempts.erase(state.attempts.lower_bound(first), state.attempts.lower_bound(last));
      write.pages.push_back({index});
      for (Offset at = std::max(first, last - 12); at < last && !random_.OneIn(4);) {
        const Offset run_end = std::min(last, at + random_.Between(1, 8));
        const auto attempts = static_cast<int32_t>(random_.Below(100));
        write.pages.back().runs.push_back({at, run_end, Fate::kWaiting, attempts});
        at = run_end + random_.Between(0, 2);
      }
      state.Add(write.pages.back());
    }
    EXPECT_TRUE(rig_.Ask(StoreQueueCommand{"q", BrokerId(1), {}, {write}})->written.at(0).ok());
    written_to_ = partition;
  }

  Random random_;
  TestTopics topics_;
  std::vector<TopicPartitionId> partitions_;
  QueueRig rig_{{}, topics_.image(), kQueueRigStart};
  QueueModel model_;
  std::map<TopicPartitionId, uint64_t> sessions_;
  std::optional<TopicPartitionId> written_to_;  // by the last command
  uint64_t counter_ = 0;                        // for sessions and numbers
};

TEST(QueuePrefixTest, EveryPrefixOfTheRecordsIsConsistent) {
  for (uint64_t seed = 1; seed <= 30 && !HasFailure(); ++seed) {
    SCOPED_TRACE(Cat("seed ", seed));
    PrefixRun run(seed);
    for (int step = 0; step < 80 && !HasFailure(); ++step) run.Step();
  }
}

}  // namespace
}  // namespace catamaran::broker
