// Commands about leaders and in-sync sets.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/image/partition_codec.h"

namespace catamaran::metadata {
namespace {

// Writes the partition's state after a change.
void WriteNext(TopicId topic, size_t index, const PartitionState& state, Record* record) {
  auto* out = record->mutable_partition_change()->mutable_partition();
  WritePartition(topic, index, state, out);
  out->set_partition_epoch(state.partition_epoch + 1);
}

absl::StatusOr<TopicRef> FindAsked(const ElectLeadersCommand& command, const MetadataImage& image) {
  TopicRef topic = image.FindTopic(command.topic);
  if (topic == nullptr) {
    return MakeError(Reason::kUnknownTopic,
                     Cat("There is no topic '", command.topic, "'. List the topics first."),
                     {{"topic", command.topic}});
  }
  for (PartitionIndex index : command.partitions) {
    if (index.value() >= 0 && static_cast<size_t>(index.value()) < topic->partitions.size()) {
      continue;
    }
    return MakeError(Reason::kUnknownPartition,
                     Cat("Topic '", command.topic, "' has ", topic->partitions.size(),
                         " partitions, numbered from 0. It has no partition ", index.value(), "."),
                     {{"topic", command.topic}, {"partition", Cat(index.value())}});
  }
  return topic;
}

absl::Status Stale(Reason reason, std::string_view what, int64_t given, int64_t present) {
  return MakeError(reason,
                   Cat("The partition's ", what, " is ", present, ", not ", given,
                       ". The request was rejected, since the partition changed in the meantime. "
                       "Refresh the metadata first."),
                   {{"given", Cat(given)}, {"present", Cat(present)}});
}

absl::Status CheckBrokerEpoch(BrokerId broker, int64_t epoch, const MetadataImage& image) {
  const auto it = image.brokers().find(broker);
  if (it != image.brokers().end() && it->second.epoch == epoch && !it->second.fenced) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kFencedEpoch,
                   Cat("Broker ", broker.value(), " is no longer registered with epoch ", epoch,
                       ", or is fenced."),
                   {{"broker_id", Cat(broker.value())}});
}

absl::Status CheckEpochs(const AlterPartitionCommand& command, const PartitionState& state) {
  if (state.leader != command.broker) {
    return MakeError(Reason::kNotLeader,
                     Cat("Broker ", command.broker.value(), " isn't the leader of the partition."),
                     {{"leader_id", Cat(state.leader.value())}});
  }
  if (state.leader_epoch != command.leader_epoch) {
    return Stale(Reason::kFencedEpoch, "leader epoch", command.leader_epoch.value(),
                 state.leader_epoch.value());
  }
  if (state.partition_epoch != command.partition_epoch) {
    return Stale(Reason::kVersionMismatch, "partition epoch", command.partition_epoch,
                 state.partition_epoch);
  }
  return absl::OkStatus();
}

// KIP-841: a fenced broker can't join the in-sync set, nor can a broker with another epoch. A
// draining one can: it might drain for a long time, and leaves the set when it stops. Until then
// its replica counts.
absl::Status CheckMember(const AlterPartitionCommand::Member& member, const PartitionState& state,
                         const MetadataImage& image) {
  const std::string id = Cat(member.broker.value());
  if (!Holds(state.replicas, member.broker)) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("Broker ", id, " has no replica of the partition."), {{"broker_id", id}});
  }
  const auto it = image.brokers().find(member.broker);
  const bool other_life = it != image.brokers().end() && it->second.epoch != member.epoch;
  if (it == image.brokers().end() || it->second.fenced || other_life) {
    return MakeError(Reason::kNotEnoughReplicas,
                     Cat("Broker ", id,
                         " can't become an in-sync replica: it is fenced, or was restarted. Retry "
                         "when it is running."),
                     {{"broker_id", id}});
  }
  return absl::OkStatus();
}

Election TakeReport(const ReportLogEndsCommand& command, const ReportLogEndsCommand::Log& log,
                    Electorate electorate, PartitionState& state) {
  const bool is_late = log.leader_epoch.value_or(state.leader_epoch) != state.leader_epoch;
  const bool leads = state.leader == command.broker;
  const bool is_compared = state.leader == kNoBroker && Counts(command.broker, state);
  if (log.verified_at || is_late || (!leads && !is_compared)) return Election::kUnchanged;
  LogEnd end{command.broker, command.epoch, log.last_epoch, log.end};
  end.start = log.start;
  end.earlier = log.earlier;
  end.is_cut = log.is_cut;
  end.is_damaged = log.is_damaged;
  end.has_made_way = log.has_made_way;
  ReportBounds(log.committed, log.start, state);
  if (leads && !log.steps_down) return Election::kUnchanged;
  leads ? StepDown(end, state) : ReportLogEnd(end, state);
  if (log.has_waited) electorate.has_waited = command.broker;
  // The setting alone doesn't end the wait for the last-known replicas' reports.
  electorate.unclean &= !state.eligible_leader_replicas.empty();
  return Elect(electorate, state);
}

}  // namespace

bool AllowsUnclean(const TopicState& topic, const TopicDefaults& defaults) {
  static constexpr char kName[] = "unclean.leader.election.enable";
  if (auto it = topic.configs.find(kName); it != topic.configs.end()) return it->second == "true";
  const auto it = defaults.find(kName);
  return it != defaults.end() && it->second == "true";
}

PartitionChange AfterConfigChange(const MetadataImage& image, const TopicDefaults& defaults) {
  return [&image, &defaults](const TopicState& topic, int32_t min_in_sync, PartitionState& state) {
    SetInSync(state.in_sync_replicas, {}, min_in_sync, state);
    const bool lacks_leader = state.leader == kNoBroker && AllowsUnclean(topic, defaults);
    return lacks_leader ? Elect({image.brokers(), min_in_sync, /*unclean=*/true}, state)
                        : Election::kUnchanged;
  };
}

void ChangePartition(const TopicState& topic, size_t index, const MetadataImage& image,
                     const ControllerLimits& limits, const PartitionChange& change,
                     std::vector<Record>* records, bool is_verified,
                     const std::map<BrokerId, BrokerInfo>* brokers) {
  const PartitionState& before = topic.partitions[index];
  PartitionState after = before;
  const auto min_of = [&](const BrokerList& replicas) {
    return MinInSync(topic, limits.topic_defaults, replicas.size());
  };
  const int32_t min_in_sync = min_of(SettledReplicas(before));
  bool is_unclean = false;
  const auto note = [&](Election election) {
    if (election != Election::kMayHaveLost) return;
    is_unclean = true;
    after.unclean_epoch = after.leader_epoch;
  };
  note(change(topic, min_in_sync, after));
  const BrokerId elected = after.leader;
  if (is_verified || image.feature_level() < kFeatureLevelOfVerifiedCancels) {
    DropAbandonedReplicas(after);
  }
  AdvanceMove({image.brokers(), min_in_sync}, min_of(FinalReplicas(after)), after,
              /*may_end=*/is_verified || !AwaitsVerification(after));
  // The move has removed the successor. As in Elect(), no leader gives way to a broker that leaves.
  if (after.leader != elected && Holds(after.in_sync_replicas, before.leader)) {
    const auto next = image.brokers().find(after.leader);
    const bool leaves =
        next != image.brokers().end() && (next->second.draining || next->second.decommissioning);
    if (leaves) {
      after.leader = before.leader;
      after.leader_epoch = before.leader_epoch;
    }
  }
  // The election might have waited for a replica that the move has removed, or for a report that a
  // sole replica doesn't send.
  if (after.leader == kNoBroker && after.replicas != before.replicas)
    note(Elect({brokers ? *brokers : image.brokers(), min_of(SettledReplicas(after))}, after));
  if (after == before) return;
  Record& record = records->emplace_back();
  WriteNext(topic.id, index, after, &record);
  record.mutable_partition_change()->set_unclean(is_unclean);
}

void ChangePartitions(const TopicState& topic, const MetadataImage& image,
                      const ControllerLimits& limits, const PartitionChange& change,
                      std::vector<Record>* records) {
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    ChangePartition(topic, i, image, limits, change, records);
  }
}

void ChangeAllPartitions(std::optional<BrokerId> of, const MetadataImage& image,
                         const ControllerLimits& limits, const PartitionChange& change,
                         std::vector<Record>* records,
                         const std::map<BrokerId, BrokerInfo>* brokers) {
  for (const TopicRef& topic : image.stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      if (of && !Holds(topic->partitions[i].replicas, *of)) continue;
      ChangePartition(*topic, i, image, limits, change, records, /*is_verified=*/false, brokers);
    }
  }
}

void MoveLeadershipAway(BrokerId broker, const std::map<BrokerId, BrokerInfo>& after,
                        const MetadataImage& image, const ControllerLimits& limits,
                        std::vector<Record>* records) {
  ChangeAllPartitions(
      broker, image, limits,
      [&](const TopicState&, int32_t min_in_sync, PartitionState& state) {
        if (state.leader != broker) return Election::kUnchanged;
        return Elect({after, min_in_sync, false}, state);
      },
      records);
}

absl::StatusOr<Decision> Decide(const ElectLeadersCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  ElectionAnswer answer;
  const PartitionChange elect = [&](const TopicState&, int32_t min_in_sync, PartitionState& state) {
    const Electorate electorate{image.brokers(), min_in_sync, command.unclean, kNoBroker,
                                /*is_forced=*/command.unclean};
    Election outcome = Election::kUnchanged;
    if (command.unclean) {
      outcome = Elect(electorate, state);
    } else if (ElectPreferred(electorate, state)) {
      outcome = Election::kChanged;
    }
    if (outcome != Election::kUnchanged) ++answer.changed;
    if (state.leader == kNoBroker) ++answer.leaderless;
    return outcome;
  };
  Decision decision;
  if (command.topic.empty()) {
    ChangeAllPartitions(std::nullopt, image, limits, elect, &decision.records);
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(const TopicRef topic, FindAsked(command, image));
    if (command.partitions.empty()) {
      ChangePartitions(*topic, image, limits, elect, &decision.records);
    }
    std::vector<PartitionIndex> asked = command.partitions;
    std::sort(asked.begin(), asked.end());
    asked.erase(std::unique(asked.begin(), asked.end()), asked.end());
    for (PartitionIndex index : asked) {
      ChangePartition(*topic, static_cast<size_t>(index.value()), image, limits, elect,
                      &decision.records);
    }
  }
  decision.answer = answer;
  return decision;
}

absl::StatusOr<Decision> Decide(const AlterPartitionCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_RETURN_IF_ERROR(CheckBrokerEpoch(command.broker, command.epoch, image));
  const TopicRef topic = image.FindTopic(command.partition.topic);
  if (topic == nullptr) {
    return MakeError(Reason::kUnknownTopic, "The topic was deleted.",
                     {{"topic_id", command.partition.topic.uuid.ToString()}});
  }
  const int32_t index = command.partition.partition.value();
  if (index < 0 || static_cast<size_t>(index) >= topic->partitions.size()) {
    return MakeError(Reason::kUnknownPartition,
                     Cat("Topic '", topic->name, "' has no partition ", index, "."),
                     {{"topic", topic->name}, {"partition", Cat(index)}});
  }
  const PartitionState& state = topic->partitions[static_cast<size_t>(index)];
  CATAMARAN_RETURN_IF_ERROR(CheckEpochs(command, state));
  BrokerList in_sync;
  for (const AlterPartitionCommand::Member& member : command.in_sync) {
    CATAMARAN_RETURN_IF_ERROR(CheckMember(member, state, image));
    if (Holds(in_sync, member.broker)) continue;
    in_sync.push_back(member.broker);
  }
  if (in_sync.empty() && state.eligible_leader_replicas.empty()) {
    return MakeError(Reason::kInvalidArgument,
                     "The leader of a partition must be an in-sync replica.");
  }
  const bool resigns = !Holds(in_sync, command.broker);
  bool nobody_else = false;
  Decision decision;
  PartitionAnswer answer{state.partition_epoch};
  ChangePartition(
      *topic, static_cast<size_t>(index), image, limits,
      [&](const TopicState&, int32_t min_in_sync, PartitionState& next) {
        if (!resigns) {
          SetInSync(std::move(in_sync), command.lost, min_in_sync, next);
          return Elect({image.brokers(), min_in_sync}, next);  // a draining leader can give way now
        }
        DemoteReplica(command.broker, DemotionCause::kDirectoryLost, min_in_sync, next);
        const Election election = Elect({image.brokers(), min_in_sync, false}, next);
        const BrokerList& eligible = next.eligible_leader_replicas;
        nobody_else = next.leader == kNoBroker &&
                      std::all_of(eligible.begin(), eligible.end(), [&image](BrokerId id) {
                        const auto it = image.brokers().find(id);
                        return it == image.brokers().end() || it->second.fenced;
                      });
        return election;
      },
      &decision.records);
  if (nobody_else) {
    // It might have the only copy, and a restart might fix its problem.
    return MakeError(
        Reason::kNotEnoughReplicas,
        Cat("Broker ", command.broker.value(),
            " stays the leader, because no other running broker has all acknowledged records. Fix "
            "and restart it, or start another broker of this partition. If all others are lost "
            "permanently, stop it. 'catamaran cluster health' then says what to do."),
        {{"partition", Cat(index)}});
  }
  if (decision.records.empty()) {
    // Writes the same set with a new epoch. So an earlier request of this leader, whose answer it
    // might have missed, can't take effect any more.
    WriteNext(topic->id, static_cast<size_t>(index), state, &decision.records.emplace_back());
  }
  ++answer.partition_epoch;
  decision.answer = answer;
  return decision;
}

absl::StatusOr<Decision> Decide(const ReportLogEndsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  const auto it = image.brokers().find(command.broker);
  if (it == image.brokers().end() || it->second.epoch != command.epoch) {
    return MakeError(Reason::kFencedEpoch,
                     Cat("Broker ", command.broker.value(), " is no longer registered with epoch ",
                         command.epoch, "."),
                     {{"broker_id", Cat(command.broker.value())}});
  }
  if (command.logs.size() > kLogEndsPerReport) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("A report can have at most ", kLogEndsPerReport, " logs."),
                     {{"max", Cat(kLogEndsPerReport)}});
  }
  Decision decision;
  decision.answer = BrokerAnswer{command.epoch};
  std::set<TopicPartitionId> seen;  // no duplicates: the second change would ignore the first
  for (const ReportLogEndsCommand::Log& log : command.logs) {
    if (!seen.insert(log.partition).second) continue;
    const TopicRef topic = image.FindTopic(log.partition.topic);
    const PartitionState* const now = image.FindPartition(log.partition);
    if (topic == nullptr || now == nullptr) continue;
    const bool is_verified = log.verified_at == now->partition_epoch && now->move &&
                             Holds(now->move->target, command.broker) &&
                             Holds(now->in_sync_replicas, command.broker);
    ChangePartition(
        *topic, static_cast<size_t>(log.partition.partition.value()), image, limits,
        [&](const TopicState&, int32_t min_in_sync, PartitionState& state) {
          const Electorate electorate{image.brokers(), min_in_sync,
                                      AllowsUnclean(*topic, limits.topic_defaults)};
          return TakeReport(command, log, electorate, state);
        },
        &decision.records, is_verified);
  }
  return decision;
}

}  // namespace catamaran::metadata
