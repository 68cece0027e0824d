// Internal parts of Handle(), with one function per command. controller.cc has the commands for
// topics, controller_brokers.cc for brokers, controller_partitions.cc for leaders,
// controller_configs.cc for settings, controller_moves.cc for moves of partitions,
// controller_security.cc for users, ACLs and quotas, controller_schemas.cc for schemas,
// controller_tiers.cc for the bucket, trash.cc for deletions of topics, and controller_mirrors.cc
// for mirrors.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/random.h"
#include "metadata/controller/controller.h"
#include "metadata/image/commands.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::metadata {

absl::StatusOr<Decision> Decide(const RegisterBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UnfenceBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const FenceBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const DrainBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const ClaimControllerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const RaiseFeatureLevelCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const PublishStateHashCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const ElectLeadersCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const AlterPartitionCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const ReportLogEndsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const ReassignPartitionsCommand& command,
                                const MetadataImage& image, const ControllerLimits& limits,
                                Random& random);
absl::StatusOr<Decision> Decide(const DecommissionBrokerCommand& command,
                                const MetadataImage& image, const ControllerLimits& limits,
                                Random& random);
absl::StatusOr<Decision> Decide(const AdvanceMovesCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const RemoveBrokerCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const MarkSlowDisksCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UpdateSecurityCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const RegisterSchemaCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const DeleteSchemasCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UpdateSchemaSettingsCommand& command,
                                const MetadataImage& image, const ControllerLimits& limits,
                                Random& random);
absl::StatusOr<Decision> Decide(const UpdateTierCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UpdateBucketCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UpdateMirrorCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const MirrorTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UpdateFeedsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const PromoteTopicsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const DeleteTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UndeleteTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const PurgeTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const TendTrashCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
// `limits` are the broker's own in these two; everywhere else they have what the cluster has set.
absl::StatusOr<Decision> Decide(const ReportSettingsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);
absl::StatusOr<Decision> Decide(const UpdateConfigCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random);

// Decides a change of a topic's settings. `of_mirror`: they are its source's, which has checked
// that the keys of a `write` table are in the right partitions.
absl::StatusOr<Decision> DecideTopicSettings(const UpdateTopicConfigCommand& command,
                                             const MetadataImage& image,
                                             const ControllerLimits& limits, bool of_mirror);

// Changes one partition; `min_in_sync` is its MinInSync().
using PartitionChange =
    std::function<Election(const TopicState& topic, int32_t min_in_sync, PartitionState& state)>;

// Calls `change` with a copy of the partition, ends its move if that can end then, and records what
// came of it, with a partition epoch more. `is_verified`: see AwaitsVerification(). `brokers`:
// their states after the command, if it fences or unfences one.
void ChangePartition(const TopicState& topic, size_t index, const MetadataImage& image,
                     const ControllerLimits& limits, const PartitionChange& change,
                     std::vector<Record>* records, bool is_verified = false,
                     const std::map<BrokerId, BrokerInfo>* brokers = nullptr);
// All of `topic`.
void ChangePartitions(const TopicState& topic, const MetadataImage& image,
                      const ControllerLimits& limits, const PartitionChange& change,
                      std::vector<Record>* records);
// Of all topics, also in the trash; with `of`, those of which it holds a replica.
void ChangeAllPartitions(std::optional<BrokerId> of, const MetadataImage& image,
                         const ControllerLimits& limits, const PartitionChange& change,
                         std::vector<Record>* records,
                         const std::map<BrokerId, BrokerInfo>* brokers = nullptr);
// Gives `topic` exactly the settings `after`, and applies them to its partitions.
void ChangeTopicConfigs(const TopicState& topic, ConfigValues after, const MetadataImage& image,
                        const ControllerLimits& limits, std::vector<Record>* records);
// Elects another leader for each partition that `broker` leads, where one can lead. `after`: all
// brokers as they are after the change.
void MoveLeadershipAway(BrokerId broker, const std::map<BrokerId, BrokerInfo>& after,
                        const MetadataImage& image, const ControllerLimits& limits,
                        std::vector<Record>* records);

// kInvalidConfig if tiering forbids that `topic` gets these settings and defaults.
absl::Status CheckTierSettings(const TopicState& topic, const TopicDefaults& old_defaults,
                               const ConfigValues& configs, const TopicDefaults& defaults,
                               const MetadataImage& image);

// kInvalidArgument.
absl::Status CheckNotFollowing(const TopicState& topic);

// A topic that users can change. kInvalidTopicName, kUnknownTopic.
absl::StatusOr<TopicRef> FindForChange(const MetadataImage& image, const std::string& name);
// Whether a user's topic can get this name, if no topic has it. kInvalidTopicName.
absl::Status CheckNewTopicName(const std::string& name, const MetadataImage& image);
// kTopicInUse if `topic` is protected, and would keep fewer records with these settings and
// defaults.
absl::Status CheckProtection(const TopicState& topic, const TopicDefaults& old_defaults,
                             const ConfigValues& configs, const TopicDefaults& defaults);

// kFencedEpoch unless `broker` is registered with `epoch`.
absl::StatusOr<const BrokerInfo*> FindLife(BrokerId broker, int64_t epoch,
                                           const MetadataImage& image);
// kUnknownBroker.
absl::Status UnknownBroker(BrokerId broker);

inline constexpr char kMinInSync[] = "min.insync.replicas";

// The number of replicas of an internal topic, where `brokers` can have one.
int32_t InternalFactor(size_t brokers, const ControllerLimits& limits);
// Gives an internal topic with so many replicas the settings that no default must decide.
void PinInternalSettings(size_t replicas, ConfigValues* configs);
// Whether an internal topic has fewer replicas than the brokers allow, or lacks those settings:
// AdvanceMovesCommand fixes that.
bool InternalTopicsNeedCare(const MetadataImage& image, const ControllerLimits& limits);

// Whether unclean leader elections are allowed for `topic`.
bool AllowsUnclean(const TopicState& topic, const TopicDefaults& defaults);

// Applies changed settings to a partition. With a lower min.insync.replicas, it might no longer
// need eligible replicas outside the in-sync set. If unclean elections are now allowed, a partition
// without a leader gets one. `image` and `defaults`, the new ones, must outlive it.
PartitionChange AfterConfigChange(const MetadataImage& image, const TopicDefaults& defaults);

}  // namespace catamaran::metadata
