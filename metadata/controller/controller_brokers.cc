// Commands of brokers' lives: registering, unfencing, draining, fencing.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/controller/slow_disks.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/safe_defaults.h"
#include "metadata/image/stored_levels.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

using Brokers = std::map<BrokerId, BrokerInfo>;

absl::Status NotThatLife(BrokerId broker, int64_t epoch) {
  const std::string id = Cat(broker.value());
  return MakeError(Reason::kFencedEpoch,
                   Cat("Broker ", id, " is no longer registered with epoch ", epoch, "."),
                   {{"broker_id", id}});
}

absl::Status CheckBounds(const RegisterBrokerCommand& command) {
  const auto fits = [](const std::string& address) {
    return !address.empty() && address.size() <= kBrokerAddressBytesMax;
  };
  bool ok = command.broker.value() >= 0 && !command.directory.uuid.is_nil() &&
            !command.incarnation.uuid.is_nil() && fits(command.address) &&
            command.rack.size() <= kBrokerRackBytesMax;
  for (const auto& [listener, address] : command.endpoints) {
    ok = ok && fits(listener) && fits(address);
  }
  if (ok) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidArgument,
      "The registration of a broker isn't valid. It needs a broker id of 0 or more, a directory "
      "id, an incarnation id, and addresses and a rack within their length limits.");
}

absl::Status CheckEndpointCount(const RegisterBrokerCommand& command) {
  const size_t count = command.endpoints.size();
  if (count <= kBrokerEndpointsMax) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   Cat("Broker ", command.broker.value(), " has ", count,
                       " addresses besides the default one for clients, and the limit is ",
                       kBrokerEndpointsMax, ". Start it with fewer listeners."),
                   {{"max", Cat(kBrokerEndpointsMax)}});
}

absl::Status CheckRegistration(const RegisterBrokerCommand& command, const MetadataImage& image) {
  CATAMARAN_RETURN_IF_ERROR(CheckBounds(command));
  CATAMARAN_RETURN_IF_ERROR(CheckEndpointCount(command));
  const ClusterId cluster = image.cluster_id();
  if (!cluster.uuid.is_nil() && command.cluster != cluster) {
    return MakeError(Reason::kDirectoryMismatch,
                     Cat("Broker ", command.broker.value(), " belongs to cluster ",
                         command.cluster.uuid.ToString(), ", not to this cluster, ",
                         cluster.uuid.ToString(), "."),
                     {{"cluster_id", cluster.uuid.ToString()}});
  }
  if (command.cluster.uuid.is_nil()) {
    return MakeError(Reason::kInvalidArgument, "The registration of a broker has no cluster id.");
  }
  const int32_t level = image.feature_level();
  if (level != 0 && (command.feature_level_min > level || command.feature_level_max < level)) {
    return MakeError(
        Reason::kUnsupportedVersion,
        Cat("The cluster uses feature level ", level, ", but broker ", command.broker.value(),
            " supports only ", command.feature_level_min, " to ", command.feature_level_max,
            ". Start a version that supports the cluster's level."),
        {{"feature_level", Cat(level)}});
  }
  return absl::OkStatus();
}

void WriteBroker(const RegisterBrokerCommand& command, int64_t epoch,
                 internal::v1::BrokerRecord* record) {
  record->set_broker_id(command.broker.value());
  record->set_broker_epoch(epoch);
  record->set_directory_id(command.directory.uuid.ToBytes());
  record->set_incarnation_id(command.incarnation.uuid.ToBytes());
  record->set_address(command.address);
  for (const auto& [listener, address] : command.endpoints) {
    auto* endpoint = record->add_endpoints();
    endpoint->set_listener(listener);
    endpoint->set_address(address);
  }
  record->set_rack(command.rack);
  record->set_feature_level_min(command.feature_level_min);
  record->set_feature_level_max(command.feature_level_max);
  record->set_fenced(true);
}

// What a new registration means for the broker's previous replicas.
std::optional<DemotionCause> DemotionCauseOf(const RegisterBrokerCommand& command,
                                             const BrokerInfo& before) {
  if (before.directory != command.directory) return DemotionCause::kDirectoryLost;
  if (!before.fenced || !before.stopped_cleanly) return DemotionCause::kUnproven;
  return std::nullopt;
}

// Removes `broker` from the sets and the leadership of all its partitions, and elects other
// leaders. `brokers`: their states after the change.
void LeaveAll(BrokerId broker, DemotionCause why, const MetadataImage& image,
              const Brokers& brokers, const ControllerLimits& limits,
              std::vector<Record>* records) {
  ChangeAllPartitions(
      broker, image, limits,
      [&](const TopicState& topic, int32_t min_in_sync, PartitionState& state) {
        // If all acknowledged records were synced, no crash can lose them (P11 in
        // docs/invariants.md).
        const bool kept = why == DemotionCause::kUnproven && !topic.was_async;
        const bool was_in_sync = Holds(state.in_sync_replicas, broker);
        DemoteReplica(broker, kept ? DemotionCause::kFenced : why, min_in_sync, state);
        // After a power failure of the whole cluster, the other brokers might never come back. If
        // one of them does run and lead, it asks the controller to drop this replica before it
        // acknowledges anything (broker/replica/core/in_sync.h).
        const bool others_unheard = std::all_of(
            state.in_sync_replicas.begin(), state.in_sync_replicas.end(), [&](BrokerId id) {
              const auto& unheard = limits.without_heartbeat;
              return std::find(unheard.begin(), unheard.end(), id) != unheard.end();
            });
        if (why == DemotionCause::kUnproven && was_in_sync && others_unheard &&
            !Holds(state.eligible_leader_replicas, broker) &&
            !Holds(state.last_known_eligible, broker)) {
          BrokerList& may_lead = kept ? state.eligible_leader_replicas : state.last_known_eligible;
          may_lead.push_back(broker);
        }
        if (state.leader != broker && state.leader != kNoBroker) return Election::kUnchanged;
        return Elect({brokers, min_in_sync, AllowsUnclean(topic, limits.topic_defaults)}, state);
      },
      records, &brokers);
}

internal::v1::BrokerChangeRecord* ChangeBroker(const BrokerInfo& broker,
                                               std::vector<Record>* records) {
  auto* record = records->emplace_back().mutable_broker_change();
  record->set_broker_id(broker.id.value());
  record->set_broker_epoch(broker.epoch);
  return record;
}

void SetForCluster(const char* name, const char* value, std::vector<Record>* records) {
  auto* const setting = records->emplace_back().mutable_cluster_config();
  setting->set_name(name);
  setting->set_value(value);
}

// Adds the settings with which the raise of an older cluster's level changes nothing for its users.
void KeepOlderBehavior(const MetadataImage& image, std::vector<Record>* records) {
  // They might rely on a deletion erasing at once.
  if (image.feature_level() < kStoredLevelOfTrash) SetForCluster(kTrashRetentionName, "0", records);
  // Otherwise the upgrade would give the rights that a mirror has left out so far.
  if (image.feature_level() < kStoredLevelOfAclNetworks &&
      std::any_of(image.mirrors().begin(), image.mirrors().end(), [](const auto& each) {
        return each.second.copies_acls && !each.second.is_promoted;
      })) {
    SetForCluster(kMirroredNetworksName, "false", records);
  }
}

}  // namespace

absl::StatusOr<const BrokerInfo*> FindLife(BrokerId broker, int64_t epoch,
                                           const MetadataImage& image) {
  const auto it = image.brokers().find(broker);
  if (it == image.brokers().end() || it->second.epoch != epoch) return NotThatLife(broker, epoch);
  return &it->second;
}

absl::Status UnknownBroker(BrokerId broker) {
  const std::string id = Cat(broker.value());
  return MakeError(Reason::kUnknownBroker,
                   Cat("There is no broker ", id,
                       ". List the brokers with 'catamaran broker "
                       "list'."),
                   {{"broker_id", id}});
}

absl::StatusOr<Decision> Decide(const RegisterBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_RETURN_IF_ERROR(CheckRegistration(command, image));
  Decision decision;
  const auto before = image.brokers().find(command.broker);
  const bool known = before != image.brokers().end();
  if (known && before->second.incarnation == command.incarnation) {
    decision.answer = BrokerAnswer{before->second.epoch};  // a repeated request
    return decision;
  }
  if (image.cluster_id().uuid.is_nil()) {
    decision.records.emplace_back().mutable_cluster()->set_cluster_id(
        command.cluster.uuid.ToBytes());
  }
  // Higher than every earlier epoch, since revisions only rise.
  const int64_t epoch = image.revision().value() + 1;
  auto* record = decision.records.emplace_back().mutable_broker();
  WriteBroker(command, epoch, record);
  if (known) record->set_decommissioning(before->second.decommissioning);
  const std::optional<DemotionCause> why =
      known ? DemotionCauseOf(command, before->second) : std::nullopt;
  if (why) {
    Brokers after = image.brokers();
    after[command.broker].fenced = true;
    LeaveAll(command.broker, *why, image, after, limits, &decision.records);
  }
  decision.answer = BrokerAnswer{epoch};
  return decision;
}

absl::StatusOr<Decision> Decide(const UnfenceBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_ASSIGN_OR_RETURN(const BrokerInfo* broker,
                             FindLife(command.broker, command.epoch, image));
  if (command.revision.value() < command.epoch) {
    return MakeError(Reason::kFencedEpoch,
                     Cat("Broker ", command.broker.value(),
                         " hasn't received its own registration yet. Retry when it has."),
                     {{"broker_id", Cat(command.broker.value())}});
  }
  if (broker->stopped_cleanly) return NotThatLife(command.broker, command.epoch);  // a late request
  Decision decision;
  decision.answer = BrokerAnswer{command.epoch};
  if (!broker->fenced) return decision;
  auto* record = ChangeBroker(*broker, &decision.records);
  record->set_fenced(false);
  record->set_stopped_cleanly(false);
  Brokers after = image.brokers();
  after[command.broker].fenced = false;
  ChangeAllPartitions(
      command.broker, image, limits,
      [&](const TopicState& topic, int32_t min_in_sync, PartitionState& state) {
        if (state.leader != kNoBroker) return Election::kUnchanged;
        return Elect({after, min_in_sync, AllowsUnclean(topic, limits.topic_defaults)}, state);
      },
      &decision.records, &after);
  return decision;
}

absl::StatusOr<Decision> Decide(const FenceBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_ASSIGN_OR_RETURN(const BrokerInfo* broker,
                             FindLife(command.broker, command.epoch, image));
  Decision decision;
  decision.answer = BrokerAnswer{command.epoch};
  if (broker->fenced && broker->stopped_cleanly >= command.stopped_cleanly) return decision;
  auto* record = ChangeBroker(*broker, &decision.records);
  record->set_fenced(true);
  if (command.stopped_cleanly) record->set_stopped_cleanly(true);
  if (broker->fenced) return decision;
  Brokers after = image.brokers();
  after[command.broker].fenced = true;
  LeaveAll(command.broker, DemotionCause::kFenced, image, after, limits, &decision.records);
  return decision;
}

absl::StatusOr<Decision> Decide(const DrainBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  const auto it = image.brokers().find(command.broker);
  if (it == image.brokers().end()) return UnknownBroker(command.broker);
  const BrokerInfo& broker = it->second;
  if (command.epoch && *command.epoch != broker.epoch) {
    return NotThatLife(command.broker, *command.epoch);
  }
  Decision decision;
  decision.answer = BrokerAnswer{broker.epoch};
  if (broker.draining != command.draining) {
    ChangeBroker(broker, &decision.records)->set_draining(command.draining);
  }
  // A repeated request moves the partitions that other brokers can lead by now.
  if (!command.draining) return decision;
  Brokers after = image.brokers();
  after[command.broker].draining = true;
  MoveLeadershipAway(command.broker, after, image, limits, &decision.records);
  return decision;
}

absl::StatusOr<Decision> Decide(const MarkSlowDisksCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  Decision decision;
  decision.answer = BrokerAnswer{};
  Brokers after = image.brokers();
  for (auto& [id, broker] : after) {
    const bool is_slow = std::count(command.slow.begin(), command.slow.end(), id) > 0;
    const bool is_full = std::count(command.full.begin(), command.full.end(), id) > 0;
    if (std::exchange(broker.slow_disk, is_slow) != is_slow) {
      ChangeBroker(broker, &decision.records)->set_slow_disk(is_slow);
    }
    if (std::exchange(broker.full_disk, is_full) != is_full) {
      ChangeBroker(broker, &decision.records)->set_full_disk(is_full);
    }
  }
  ChangeAllPartitions(
      std::nullopt, image, limits,
      [&](const TopicState& topic, int32_t min_in_sync, PartitionState& state) {
        return SpareDisks(topic, {after, min_in_sync}, state);
      },
      &decision.records);
  return decision;
}

absl::StatusOr<Decision> Decide(const ClaimControllerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  Decision decision;
  decision.answer = BrokerAnswer{};
  if (image.feature_level() == 0) {
    decision.records.emplace_back().mutable_feature_level()->set_metadata_level(
        limits.first_feature_level);
  }
  if (image.controller() == command.broker) return decision;
  decision.records.emplace_back().mutable_controller_change()->set_controller_id(
      command.broker.value());
  return decision;
}

absl::StatusOr<Decision> Decide(const RaiseFeatureLevelCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  int32_t highest = kFeatureLevelMax;
  BrokerId oldest = kNoBroker;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.feature_level_max >= highest) continue;
    highest = broker.feature_level_max;
    oldest = id;
  }
  // The registrations of an older cluster are those from before its upgrade.
  const int32_t allowed = std::max(highest, kFeatureLevelMin);
  const int32_t level = command.level == 0 ? allowed : command.level;
  if (level < std::max(image.feature_level(), kFeatureLevelMin)) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The cluster uses feature level ", image.feature_level(),
                         ", which can't be lowered to ", level, "."),
                     {{"feature_level", Cat(image.feature_level())}});
  }
  if (level > allowed) {
    return MakeError(Reason::kUnsupportedVersion,
                     oldest == kNoBroker
                         ? Cat("This version supports only feature levels up to ", highest, ".")
                         : Cat("Broker ", oldest.value(), " supports only feature levels up to ",
                               highest, ". Upgrade it, or remove it from the cluster."),
                     {{"max", Cat(highest)}, {"broker_id", Cat(oldest.value())}});
  }
  Decision decision;
  decision.answer = FeatureLevelAnswer{level};
  if (level == image.feature_level()) return decision;
  decision.records.emplace_back().mutable_feature_level()->set_metadata_level(level);
  KeepOlderBehavior(image, &decision.records);
  // Users might rely on records leaving after a week. The cluster's setting would override a
  // broker's, which can be longer.
  constexpr char kDefaultRetentionName[] = "topic.retention.ms";
  if (image.configs().keeps_a_week && level >= kFeatureLevelOfSafeDefaults &&
      !MightBeSet(image, kDefaultRetentionName)) {
    SetForCluster(kDefaultRetentionName, kWeekMsText, &decision.records);
  }
  return decision;
}

absl::StatusOr<Decision> Decide(const PublishStateHashCommand&, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  Decision decision;
  decision.answer = BrokerAnswer{};
  decision.records.emplace_back().mutable_state_hash()->set_hash(image.StateHash());
  return decision;
}

}  // namespace catamaran::metadata
