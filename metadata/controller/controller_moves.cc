// Reassigns partitions and decommissions brokers.
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/controller/placement.h"
#include "metadata/controller/replica_book.h"
#include "metadata/image/kafka_settings.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

using Target = ReassignPartitionsCommand::Target;

std::string Text(const BrokerList& ids) {
  std::string text;
  for (BrokerId id : ids) text += Cat(text.empty() ? "" : ",", id.value());
  return text;
}

std::string NameOf(const Target& target) {
  return Cat(target.topic, "-", target.partition.value());
}

// Whether the partition is being copied. A partition that waits for failed brokers doesn't count.
bool IsBusy(const PartitionState& state, const MetadataImage& image) {
  if (state.leader == kNoBroker) return false;  // there is no replica to copy from
  const auto copies = [&](BrokerId id) {
    const auto it = image.brokers().find(id);
    return !Holds(state.in_sync_replicas, id) && it != image.brokers().end() && !it->second.fenced;
  };
  const BrokerList& target = state.move->target;
  return IsCopying(state) && std::any_of(target.begin(), target.end(), copies);
}

// How many more partitions can be copied at the same time.
int32_t RoomFor(const MetadataImage& image, const ControllerLimits& limits) {
  const auto busy = std::count_if(
      image.moving().begin(), image.moving().end(),
      [&image](const TopicPartitionId& id) { return IsBusy(*image.FindPartition(id), image); });
  return std::max<int32_t>(0, limits.moves_max - static_cast<int32_t>(busy));
}

// Starts the move if the limit allows it.
void MaybeBegin(PartitionState& state, int32_t& room) {
  if (!state.move || IsCopying(state) || room == 0) return;
  BeginCopying(state);
  --room;
}

// ---- reassignments ------------------------------------------------------------------------------

absl::StatusOr<TopicRef> FindTopic(const Target& target, const MetadataImage& image) {
  TopicRef topic = image.FindTopic(target.topic);
  if (topic == nullptr) {
    return MakeError(Reason::kUnknownTopic,
                     Cat("There is no topic '", target.topic, "'. List the topics first."),
                     {{"topic", target.topic}});
  }
  if (target.id && *target.id != topic->id) {
    return MakeError(Reason::kTopicIdMismatch,
                     Cat("Topic '", target.topic, "' has the id ", topic->id.uuid.ToString(),
                         " now: it was deleted and recreated. Refresh the metadata, then retry."),
                     {{"topic", target.topic}, {"topic_id", topic->id.uuid.ToString()}});
  }
  const int32_t index = target.partition.value();
  if (index < 0 || static_cast<size_t>(index) >= topic->partitions.size()) {
    return MakeError(Reason::kUnknownPartition,
                     Cat("Topic '", target.topic, "' has ", topic->partitions.size(),
                         " partitions, numbered from 0. It has no partition ", index, "."),
                     {{"topic", target.topic}, {"partition", Cat(index)}});
  }
  return topic;
}

// Checks that a broker that gets a replica can copy it and join the in-sync set.
absl::Status CheckAdded(BrokerId id, const MetadataImage& image) {
  const auto it = image.brokers().find(id);
  if (it == image.brokers().end()) return UnknownBroker(id);
  const BrokerInfo& broker = it->second;
  if (!broker.fenced && !broker.draining && !broker.decommissioning) return absl::OkStatus();
  const std::string_view state = broker.decommissioning ? "is being decommissioned"
                                 : broker.fenced        ? "is down or still starting"
                                                 : "is draining ('broker undrain' ends this)";
  return MakeError(Reason::kNotEnoughReplicas,
                   Cat("Broker ", id.value(), " ", state,
                       ", so no partition can move there. Use another broker, or retry when this "
                       "one is running."),
                   {{"broker_id", Cat(id.value())}});
}

absl::Status CheckReplicas(const Target& target, const PartitionState& state,
                           const MetadataImage& image) {
  if (target.replicas.size() > kReplicasPerPartitionMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("A partition can have at most ", kReplicasPerPartitionMax, " replicas."),
                     {{"max", Cat(kReplicasPerPartitionMax)}});
  }
  std::set<BrokerId> seen;
  for (BrokerId id : target.replicas) {
    if (!seen.insert(id).second) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("Broker ", id.value(), " appears twice in the replicas for ",
                           NameOf(target), ". A broker can have only one replica of a partition."),
                       {{"partition", NameOf(target)}, {"broker_id", Cat(id.value())}});
    }
    if (Holds(state.replicas, id)) continue;
    CATAMARAN_RETURN_IF_ERROR(CheckAdded(id, image));
  }
  return absl::OkStatus();
}

absl::Status CheckExpected(const Target& target, const PartitionState& state) {
  if (target.expected.empty()) return absl::OkStatus();
  if (state.move) {
    return MakeError(Reason::kReassignmentInProgress,
                     Cat(NameOf(target), " is already moving to brokers ", Text(state.move->target),
                         ". Wait until this move is done, or cancel it."),
                     {{"partition", NameOf(target)}, {"target", Text(state.move->target)}});
  }
  if (state.replicas == BrokerList(target.expected)) return absl::OkStatus();
  return MakeError(Reason::kVersionMismatch,
                   Cat(NameOf(target), " has replicas on brokers ", Text(state.replicas),
                       ", not on ", Text(target.expected),
                       ": it was moved in the meantime. Nothing was changed by this request. Check "
                       "the partition, then retry."),
                   {{"partition", NameOf(target)}, {"replicas", Text(state.replicas)}});
}

// Sets the partition's target, and starts the move if the limit allows it.
void SendTo(const BrokerList& target, const TopicState& topic, size_t partition,
            const MetadataImage& image, const ControllerLimits& limits, int32_t& room,
            std::vector<Record>* records) {
  ChangePartition(
      topic, partition, image, limits,
      [&](const TopicState&, int32_t, PartitionState& state) {
        SetTarget(target, state);
        MaybeBegin(state, room);
        return Election::kUnchanged;
      },
      records);
}

// ---- the cluster's own topics -------------------------------------------------------------------

// Adds replicas to internal topics. These topics are created when they're first needed, perhaps on
// the first of many brokers.
void GrowInternalTopics(const MetadataImage& image, const ControllerLimits& limits, int32_t& room,
                        std::vector<Record>* records) {
  const auto factor = static_cast<size_t>(InternalFactor(UsableBrokers(image).size(), limits));
  ReplicaBook book(image, {});
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->internal) continue;
    TopicShares shares = SharesOf(*topic);
    for (size_t i = 0; i < topic->partitions.size() && room > 0; ++i) {
      const PartitionState& now = topic->partitions[i];
      if (now.move || now.leader == kNoBroker || now.replicas.size() >= factor) continue;
      BrokerList wanted = now.replicas;
      while (wanted.size() < factor) wanted.push_back(kNoBroker);  // a replica without a broker yet
      const std::optional<BrokerList> target = book.Replace(
          wanted, [](BrokerId id) { return id == kNoBroker; }, {}, &shares);
      if (!target) continue;
      SendTo(*target, *topic, i, image, limits, room, records);
    }
  }
}

constexpr size_t kReplicasForMinimumOfTwo = 3;

// The minimum falls only when the last partition has shrunk: the moves of the others must not end
// before two replicas have all records.
ConfigValues SettingsOfInternal(const TopicState& topic) {
  size_t most = 0;
  bool moves = false;
  for (const PartitionState& state : topic.partitions) {
    most = std::max(most, SettledReplicas(state).size());
    if (state.move) moves = true;
  }
  ConfigValues pinned = topic.configs;
  PinInternalSettings(most, &pinned);
  const auto minimum = topic.configs.find(kMinInSync);
  if (moves && most < kReplicasForMinimumOfTwo && minimum != topic.configs.end()) {
    pinned[kMinInSync] = minimum->second;
  }
  return pinned;
}

// ---- brokers that are being decommissioned ------------------------------------------------------

// Whether `broker` might be the only one with all acknowledged records.
bool HangsOn(BrokerId broker, const PartitionState& state) {
  if (state.leader != kNoBroker) return false;
  return Holds(state.in_sync_replicas, broker) || Holds(state.eligible_leader_replicas, broker) ||
         Holds(state.last_known_eligible, broker);
}

// Counts the brokers that aren't being decommissioned, including those that are down for a moment.
size_t CountStaying(const MetadataImage& image, BrokerId leaves = kNoBroker) {
  return static_cast<size_t>(
      std::count_if(image.brokers().begin(), image.brokers().end(), [leaves](const auto& entry) {
        return entry.first != leaves && !entry.second.decommissioning;
      }));
}

absl::Status CheckCanLeave(BrokerId broker, const MetadataImage& image) {
  const std::string id = Cat(broker.value());
  const auto leaves = [&](BrokerId other) {
    const auto it = image.brokers().find(other);
    return other == broker || (it != image.brokers().end() && it->second.decommissioning);
  };
  const auto stays = [&](const auto& entry) {
    return !entry.second.fenced && !leaves(entry.first);
  };
  const auto others = std::count_if(image.brokers().begin(), image.brokers().end(), stays);
  const auto too_few = [&](const std::string& why) {
    return MakeError(Reason::kReplicationUnavailable,
                     Cat("Broker ", id, " can't be decommissioned: ", why,
                         " Add a broker first, or reduce the number of replicas with 'catamaran "
                         "partition reassign'."),
                     {{"broker_id", id}, {"brokers", Cat(others)}});
  };
  if (others == 0) return too_few("no other broker is running.");
  for (const TopicRef& topic : image.stored_topics()) {
    const std::string& name = topic->name;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionState& state = topic->partitions[i];
      const BrokerList& replicas = FinalReplicas(state);
      if (!Holds(replicas, broker) && !Holds(state.replicas, broker)) continue;
      const std::string partition = Cat(name, "-", i);
      if (HangsOn(broker, state)) {
        return MakeError(
            Reason::kBrokerNotEmpty,
            Cat(partition, " has no leader, and broker ", id,
                " might have records that no other broker has. Start the partition's other "
                "brokers. If they are lost permanently, elect another replica with the records "
                "that it has ('catamaran partition elect-leaders --topic ",
                name, " --partition ", i,
                " --unclean'), which loses those that it lacks. Then retry.",
                AdviceIfInTrash(*topic)),
            {{"broker_id", id}, {"partition", partition}});
      }
      const auto free = std::count_if(
          image.brokers().begin(), image.brokers().end(),
          [&](const auto& entry) { return stays(entry) && !Holds(replicas, entry.first); });
      const auto needed = std::count_if(replicas.begin(), replicas.end(), leaves);
      // Internal topics have as many replicas as the number of brokers allows.
      const bool shrinks = topic->internal && replicas.size() > static_cast<size_t>(needed) &&
                           CountStaying(image, broker) < replicas.size();
      if (free < needed && !shrinks) {
        return too_few(
            Cat(partition, " has ", replicas.size(), " replicas, and only ", others,
                others == 1 ? " other broker is running." : " other brokers are running.",
                AdviceIfInTrash(*topic)));
      }
    }
  }
  return absl::OkStatus();
}

// Finds new brokers for replicas on brokers that are being decommissioned, while the limit of
// concurrent copies allows it.
class Evacuation {
 public:
  Evacuation(const MetadataImage& image, const std::vector<BrokerId>& dead,
             const ClusterSizes& sizes)
      : image_(image), dead_(dead), sizes_(sizes), book_(image, sizes) {}

  static bool IsNeeded(const MetadataImage& image) {
    return std::any_of(image.brokers().begin(), image.brokers().end(),
                       [](const auto& entry) { return entry.second.decommissioning; });
  }
  // The largest partitions go first, so that the small ones can level what those leave.
  void Plan(const ControllerLimits& limits, int32_t& room, std::vector<Record>* records) {
    struct Affected {
      const TopicState* topic;
      size_t index;
      ReplicaBook::Partition size;
    };
    std::vector<Affected> affected;
    for (const TopicRef& topic : image_.stored_topics()) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        if (HasLeaving(topic->partitions[i]))
          affected.push_back({topic.get(), i, BookEntryOf(*topic, i, sizes_)});
      }
    }
    std::stable_sort(affected.begin(), affected.end(), [](const Affected& a, const Affected& b) {
      return a.size.bytes / kSmallPartitionBytesMax > b.size.bytes / kSmallPartitionBytesMax;
    });
    for (const auto& [topic, index, size] : affected) {
      if (room == 0) return;
      const std::optional<BrokerList> target = TargetOf(*topic, index, size);
      if (target) SendTo(*target, *topic, index, image_, limits, room, records);
    }
  }

 private:
  bool Leaves(BrokerId id) const {
    const auto it = image_.brokers().find(id);
    return it != image_.brokers().end() && it->second.decommissioning;
  }
  bool IsDead(BrokerId id) const {
    return std::find(dead_.begin(), dead_.end(), id) != dead_.end();
  }

  bool HasLeaving(const PartitionState& state) const {
    const BrokerList& settled = SettledReplicas(state);
    const auto leaves = [this](BrokerId id) { return Leaves(id); };
    return std::any_of(settled.begin(), settled.end(), leaves) ||
           std::any_of(state.replicas.begin(), state.replicas.end(), leaves);
  }

  // nullopt: no change.
  std::optional<BrokerList> TargetOf(const TopicState& topic, size_t index,
                                     const ReplicaBook::Partition& size) {
    const PartitionState& state = topic.partitions[index];
    const BrokerList& settled = SettledReplicas(state);
    const BrokerList& planned = FinalReplicas(state);
    // Also replaces a broker that died while the partition was being copied to it.
    const auto is_lost = [&](BrokerId id) {
      return Leaves(id) ||
             (IsDead(id) && !Holds(settled, id) && !Holds(state.in_sync_replicas, id));
    };
    if (std::none_of(planned.begin(), planned.end(), is_lost)) return std::nullopt;
    if (!shares_.contains(topic.id)) shares_[topic.id] = SharesOf(topic);
    TopicShares* const shares = &shares_[topic.id];
    std::optional<BrokerList> target = book_.Replace(planned, is_lost, size, shares);
    // Removes one replica at a time: for the others there might be enough brokers.
    BrokerList fewer = planned;
    while (!target && topic.internal && CountStaying(image_) < fewer.size()) {
      const auto lost = std::find_if(fewer.begin(), fewer.end(), is_lost);
      fewer.erase(lost, lost + 1);
      if (fewer.empty()) return std::nullopt;
      target = book_.Replace(fewer, is_lost, size, shares);
    }
    return target;
  }

  const MetadataImage& image_;
  const std::vector<BrokerId>& dead_;
  const ClusterSizes& sizes_;
  ReplicaBook book_;
  std::map<TopicId, TopicShares> shares_;  // of the topics that it has met
};

}  // namespace

absl::StatusOr<Decision> Decide(const ReassignPartitionsCommand& command,
                                const MetadataImage& image, const ControllerLimits& limits,
                                Random&) {
  if (command.targets.empty()) {
    return MakeError(
        Reason::kInvalidArgument,
        "The request has no partitions. Set the partitions to move and their new brokers.");
  }
  const absl::Status too_many =
      MakeError(Reason::kLimitExceeded,
                Cat("At most ", kMovesMax, " partitions can move at the same time, and ",
                    image.moving().size(),
                    " are already moving. Nothing was changed. Move fewer partitions at a time."),
                {{"max", Cat(kMovesMax)}, {"moving", Cat(image.moving().size())}});
  if (command.targets.size() > kMovesMax) return too_many;
  size_t moving = image.moving().size();
  Decision decision;
  MovesAnswer answer;
  int32_t room = RoomFor(image, limits);
  std::set<std::pair<std::string, PartitionIndex>> seen;
  for (const Target& target : command.targets) {
    CATAMARAN_ASSIGN_OR_RETURN(const TopicRef topic, FindTopic(target, image));
    if (!seen.emplace(target.topic, target.partition).second) {
      return MakeError(
          Reason::kInvalidArgument,
          Cat(NameOf(target), " appears twice in the request. Set its new brokers only once."),
          {{"partition", NameOf(target)}});
    }
    const auto index = static_cast<size_t>(target.partition.value());
    const PartitionState& now = topic->partitions[index];
    const BrokerList replicas =
        target.replicas.empty() ? SettledReplicas(now) : BrokerList(target.replicas);
    if (replicas == FinalReplicas(now)) continue;
    CATAMARAN_RETURN_IF_ERROR(CheckExpected(target, now));
    CATAMARAN_RETURN_IF_ERROR(CheckReplicas(target, now, image));
    // A partition that is being moved can always get another target, or be moved back.
    const auto is_new = [&now](BrokerId id) { return !Holds(now.replicas, id); };
    const bool begins = !now.move && std::any_of(replicas.begin(), replicas.end(), is_new);
    if (begins && ++moving > kMovesMax) return too_many;
    ++answer.changed;
    ChangePartition(
        *topic, index, image, limits,
        [&](const TopicState&, int32_t, PartitionState& state) {
          SetTarget(replicas, state);
          MaybeBegin(state, room);
          return Election::kUnchanged;
        },
        &decision.records);
  }
  decision.answer = answer;
  return decision;
}

absl::StatusOr<Decision> Decide(const DecommissionBrokerCommand& command,
                                const MetadataImage& image, const ControllerLimits& limits,
                                Random&) {
  const auto it = image.brokers().find(command.broker);
  if (it == image.brokers().end()) return UnknownBroker(command.broker);
  Decision decision;
  decision.answer = BrokerAnswer{it->second.epoch};
  if (it->second.decommissioning == command.decommissioning) return decision;
  if (command.decommissioning) {
    CATAMARAN_RETURN_IF_ERROR(CheckCanLeave(command.broker, image));
  }
  auto* record = decision.records.emplace_back().mutable_broker_change();
  record->set_broker_id(command.broker.value());
  record->set_broker_epoch(it->second.epoch);
  record->set_decommissioning(command.decommissioning);
  if (!command.decommissioning) return decision;
  std::map<BrokerId, BrokerInfo> after = image.brokers();
  after[command.broker].decommissioning = true;
  MoveLeadershipAway(command.broker, after, image, limits, &decision.records);
  return decision;
}

absl::StatusOr<Decision> Decide(const AdvanceMovesCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  Decision decision;
  decision.answer = MovesAnswer{};
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->internal) continue;
    const ConfigValues pinned = SettingsOfInternal(*topic);
    if (pinned != topic->configs)
      ChangeTopicConfigs(*topic, pinned, image, limits, &decision.records);
  }
  if (!decision.records.empty()) return decision;  // the next steps depend on these
  int32_t room = RoomFor(image, limits);
  bool begun = false;
  for (const TopicPartitionId& id : image.moving()) {
    if (room == 0) return decision;
    if (IsCopying(*image.FindPartition(id))) continue;
    begun = true;
    ChangePartition(
        *image.FindTopic(id.topic), static_cast<size_t>(id.partition.value()), image, limits,
        [&](const TopicState&, int32_t, PartitionState& state) {
          MaybeBegin(state, room);
          return Election::kUnchanged;
        },
        &decision.records);
  }
  // Moves that have just started are considered when their records are in the image.
  if (begun) return decision;
  if (Evacuation::IsNeeded(image)) {
    if (room == 0 || (limits.sizes == nullptr && limits.awaits_sizes)) return decision;
    const ClusterSizes unknown;
    Evacuation(image, command.dead, limits.sizes != nullptr ? *limits.sizes : unknown)
        .Plan(limits, room, &decision.records);
  } else if (InternalTopicsNeedCare(image, limits)) {
    GrowInternalTopics(image, limits, room, &decision.records);
  }
  return decision;
}

int32_t InternalFactor(size_t brokers, const ControllerLimits& limits) {
  return std::min(static_cast<int32_t>(brokers),
                  std::max(kDefaultReplicationFactorMax, limits.default_replication_factor));
}

void PinInternalSettings(size_t replicas, ConfigValues* configs) {
  // A coordinator's load must see each tombstone, and takes long if the log isn't compacted.
  ConfigValues pinned = {{kDurabilityName, "sync"},
                         {"delete.retention.ms", "86400000"},
                         {"min.cleanable.dirty.ratio", "0.5"},
                         {"min.compaction.lag.ms", "0"},
                         {"unclean.leader.election.enable", "false"}};
  pinned[kMinInSync] = Cat((replicas + 1) / 2);  // of two replicas, one must be able to restart
  for (const auto& [name, value] : WithoutSchemaChecks(std::move(pinned))) (*configs)[name] = value;
}

bool InternalTopicsNeedCare(const MetadataImage& image, const ControllerLimits& limits) {
  const auto factor = static_cast<size_t>(InternalFactor(UsableBrokers(image).size(), limits));
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->internal) continue;
    if (SettingsOfInternal(*topic) != topic->configs) return true;
    for (const PartitionState& partition : topic->partitions) {
      if (!partition.move && partition.leader != kNoBroker && partition.replicas.size() < factor) {
        return true;
      }
    }
  }
  return false;
}

absl::StatusOr<Decision> Decide(const RemoveBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  const auto it = image.brokers().find(command.broker);
  if (it == image.brokers().end()) return UnknownBroker(command.broker);
  const std::string id = Cat(command.broker.value());
  if (it->second.epoch != command.epoch) {
    return MakeError(Reason::kFencedEpoch,
                     Cat("Broker ", id,
                         " was restarted. Check whether you still want to remove it, then retry."),
                     {{"broker_id", id}});
  }
  if (!IsEmptied(command.broker, image)) {
    return MakeError(Reason::kBrokerNotEmpty,
                     Cat("Broker ", id,
                         " has replicas, or is about to get some. Move them to other brokers "
                         "first, with 'catamaran broker decommission ",
                         id, "'."),
                     {{"broker_id", id}});
  }
  Decision decision;
  decision.answer = BrokerAnswer{command.epoch};
  decision.records.emplace_back().mutable_broker_removed()->set_broker_id(command.broker.value());
  return decision;
}

}  // namespace catamaran::metadata
