// The commands that the controller accepts, and its answers. Each command has its own struct, so
// that a missing case doesn't compile.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/ids.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// Replicas by partition, the preferred leader first. Empty: the controller chooses.
using Assignments = std::vector<std::vector<BrokerId>>;

struct CreateTopicCommand {
  std::string name;
  int32_t partition_count = 0;     // 0: the cluster's default
  int32_t replication_factor = 0;  // 0: the cluster's default
  std::map<std::string, std::string> configs;
  bool internal = false;       // for the cluster's own topics; never set from a client's request
  Assignments assignments;     // if set, the two counts must match it or be 0
  std::string principal = {};  // its topics in the trash make room, if that is needed
};

// Puts a topic into the trash, or erases it (metadata/controller/trash.h). kTopicInUse: a setting
// forbids that.
struct DeleteTopicCommand {
  std::string name;
  std::optional<TopicId> id;  // if set, must match the topic's id
  bool purge = false;         // erases it in any case
  std::string principal = {};
};

// Gives a topic in the trash a name again. kUnknownTopic, kTopicExists, kPermissionDenied,
// and with `swap` the errors of a deletion.
struct UndeleteTopicCommand {
  std::string name;
  std::optional<TopicId> id = {};  // absent: the one of this name that was deleted last
  std::string new_name = {};       // empty: `name`
  bool swap = false;               // the topic that has the name goes into the trash
  std::string principal = {};
  bool needs_deleter = false;  // only if `principal` has deleted the topic
};

// Erases a topic in the trash. kUnknownTopic, kVersionMismatch, kTopicInUse.
struct PurgeTopicCommand {
  std::string name;
  TopicId id;
  std::optional<MetadataRevision> deletion = {};  // if set, must match TopicDeletion::revision
};

// The controller sends this to itself. Dates deletions, and purges the topics whose time is over.
// For each of ControllerLimits::filling, it also purges the oldest topics with a replica there.
struct TendTrashCommand {
  size_t for_room = 0;  // so many of those
};

// A broker's own values of the settings that all must agree on (agreed_settings.h). kFencedEpoch.
struct ReportSettingsCommand {
  BrokerId broker = kNoBroker;
  int64_t epoch = 0;
  ConfigValues settings;
};

struct CreatePartitionsCommand {
  std::string name;
  int32_t partition_count = 0;  // the new total
  Assignments assignments;      // of the new partitions, in order
  bool of_mirror = false;       // only within the controller
  std::string principal = {};   // as in CreateTopicCommand
};

struct UpdateTopicConfigCommand {
  std::string name;
  std::map<std::string, std::string> set;
  std::vector<std::string> remove;
  std::optional<MetadataRevision> expected_version;
};

// Changes settings that take effect without a restart (metadata/image/dynamic_config.h).
struct UpdateConfigCommand {
  BrokerId broker = kNoBroker;  // kNoBroker: settings of the whole cluster
  ConfigValues set;
  std::vector<std::string> remove;
  std::optional<MetadataRevision> expected_version;  // ScopedConfigs::version
  // Set: the settings are this group's (metadata/image/group_config.h), and `broker` is ignored.
  std::optional<std::string> group = {};
  std::string owner = {};  // of a group's first settings
};

// Allocates kProducerIdsPerBlock producer ids. Each is allocated only once.
struct AllocateProducerIdsCommand {
  BrokerId broker = kNoBroker;
};

// Registers a start of a broker. The broker gets a higher broker epoch, and is fenced until it
// sends UnfenceBrokerCommand. If the incarnation is already registered, it keeps its epoch. The end
// of the previous run decides whether its replicas can still lead (P11 in docs/invariants.md).
// After a clean stop (FenceBrokerCommand), nothing changes. After any other end, they aren't in
// sync anymore, and count as last known. With another directory, they count as lost, so that an
// empty log is never taken for the old one.
struct RegisterBrokerCommand {
  BrokerId broker = kNoBroker;
  DirectoryId directory;
  IncarnationId incarnation;
  std::string address;
  std::map<std::string, std::string> endpoints = {};  // other listeners
  std::string rack;
  ClusterId cluster;  // becomes the cluster's id if it has none, otherwise must match it
  int32_t feature_level_min = kFeatureLevelMin;
  int32_t feature_level_max = kFeatureLevelMax;
  // The broker's former directory is lost permanently, and the operator accepts the loss of
  // replicas that existed only there.
  bool accepts_loss = false;
  // Not nil: the cluster rejected this directory, and the broker itself has abandoned it. So no
  // process uses it, except on another copy.
  DirectoryId former;
};

// Unfences a registered broker: it can then lead partitions and get new replicas. kFencedEpoch: the
// broker has registered again, or hasn't seen its own registration in the metadata yet.
struct UnfenceBrokerCommand {
  BrokerId broker = kNoBroker;
  int64_t epoch = 0;
  MetadataRevision revision{0};  // of the broker's image
};

// Fences a broker that has failed or stopped. Its partitions fail over.
struct FenceBrokerCommand {
  BrokerId broker = kNoBroker;
  int64_t epoch = 0;             // of the registration that ends; later ones aren't affected
  bool stopped_cleanly = false;  // all of its data is durable
};

// Starts or ends draining a broker: partitions that other brokers can lead get another leader, and
// the broker gets no new replicas. Ends automatically when the broker registers again.
struct DrainBrokerCommand {
  BrokerId broker = kNoBroker;
  std::optional<int64_t> epoch;  // only for this registration; nullopt: for the current one
  bool draining = true;
};

// Elects the preferred leader of each partition, if that replica is in sync. With `unclean`, elects
// any running replica for partitions without a leader.
struct ElectLeadersCommand {
  std::string topic;                       // empty: all
  std::vector<PartitionIndex> partitions;  // of the topic; empty: all
  bool unclean = false;
};

// Sets the in-sync replicas that a leader reports: compare-and-set on the epochs (M4 in
// docs/invariants.md). A leader that can't serve anymore omits itself. Then another in-sync replica
// is elected, and the old leader's log isn't used for elections. Each change raises the partition
// epoch. kUnknownTopic, kUnknownPartition, kNotLeader, kFencedEpoch (broker or leader epoch),
// kVersionMismatch (partition epoch), kInvalidArgument, kNotEnoughReplicas (a replica is fenced, or
// has registered again).
struct AlterPartitionCommand {
  struct Member {
    BrokerId broker = kNoBroker;
    int64_t epoch = 0;  // of its registration, as the leader saw it
  };
  BrokerId broker = kNoBroker;  // the leader
  int64_t epoch = 0;            // of its registration
  TopicPartitionId partition;
  LeaderEpoch leader_epoch{0};
  int32_t partition_epoch = 0;
  std::vector<Member> in_sync;
  BrokerList lost;  // other replicas whose logs are damaged and aren't used for elections
};

// The logs of a broker's partitions without a leader, which are compared before one leads
// (log_comparison.h). A leader reports its bounds while too few replicas are in sync, and its log
// if it must not lead with it. kFencedEpoch for another registration.
struct ReportLogEndsCommand {
  struct Log {
    TopicPartitionId partition;
    LeaderEpoch last_epoch{-1};
    Offset end{0};
    // Set: the partition has a leader, and this log was verified for the move that the partition
    // had at this partition epoch (MustVerifyForMove).
    std::optional<int32_t> verified_at = {};
    // A report of another leader epoch is ignored.
    std::optional<LeaderEpoch> leader_epoch = {};
    Offset start{0};  // this and the next four as in LogEnd
    std::vector<LogMark> earlier = {};
    bool is_cut = false;
    bool is_damaged = false;
    bool has_made_way = false;
    LogMark committed = {};   // as far as the replica knows, whether its log has that or not
    bool has_waited = false;  // absent brokers have had the time to start
    bool steps_down = false;  // the replica was elected, but lacks committed records
  };
  BrokerId broker = kNoBroker;
  int64_t epoch = 0;  // of its registration
  std::vector<Log> logs;
};
inline constexpr size_t kLogEndsPerReport = 1'000;  // at most

// Reassigns partitions (metadata/controller/partition_moves.h), all or none. If a partition already
// has the target, or is being moved there, the command succeeds without a change. kUnknownTopic,
// kTopicIdMismatch, kUnknownPartition, kUnknownBroker, kInvalidArgument, kNotEnoughReplicas (a
// broker that would get a replica is fenced, draining or being decommissioned),
// kReassignmentInProgress and kVersionMismatch (`expected`), kLimitExceeded.
struct ReassignPartitionsCommand {
  struct Target {
    std::string topic;
    std::optional<TopicId> id;  // if set, must match the topic's id
    PartitionIndex partition{0};
    // The preferred leader first. Empty: cancel the current reassignment, and return to the
    // previous replicas.
    std::vector<BrokerId> replicas;
    // If set, these must be the current replicas, without a reassignment in progress.
    std::vector<BrokerId> expected = {};
  };
  std::vector<Target> targets;  // each partition once
};

// Decommissions a broker, also across its restarts: its partitions get other leaders, its replicas
// move to other brokers, then it leaves the metadata quorum and is removed from the cluster. Or
// cancels that. Reassignments that have started then continue. kUnknownBroker,
// kReplicationUnavailable (too few other brokers), kBrokerNotEmpty (it has the only replica of a
// partition, and is down).
struct DecommissionBrokerCommand {
  BrokerId broker = kNoBroker;
  bool decommissioning = true;
};

// The controller sends this to itself repeatedly while replicas move. Starts waiting moves, up to
// ControllerLimits::moves_max at the same time, and plans moves for decommissioned brokers.
struct AdvanceMovesCommand {
  std::vector<BrokerId> dead;  // fenced for so long that they aren't expected back
};

// The controller sends this to itself when a decommissioned broker has left the quorum.
// kBrokerNotEmpty, kUnknownBroker, kFencedEpoch (the broker has restarted).
struct RemoveBrokerCommand {
  BrokerId broker = kNoBroker;
  int64_t epoch = 0;
};

// The controller sends this to itself. Sets the brokers that have slow or full disks
// (slow_disks.h). If possible, partitions stop waiting for them.
struct MarkSlowDisksCommand {
  std::vector<BrokerId> slow;
  std::vector<BrokerId> full = {};
};

// Allows metadata records of a newer feature level, which older versions can't read. The level
// never falls. kUnsupportedVersion: a registered broker doesn't support it. The leader of an older
// cluster sends this to itself, with kFeatureLevelMin (metadata/controller/roll_call.h).
struct RaiseFeatureLevelCommand {
  int32_t level = 0;  // 0: the highest one that all registered brokers support
};

// Publishes a hash of the metadata image, which all nodes compare with their own (M1 in
// docs/invariants.md).
struct PublishStateHashCommand {};

// Makes this node the active controller.
struct ClaimControllerCommand {
  BrokerId broker = kNoBroker;
};

using CommandVariant = std::variant<
    ClaimControllerCommand, CreateTopicCommand, DeleteTopicCommand, CreatePartitionsCommand,
    UpdateTopicConfigCommand, UpdateConfigCommand, AllocateProducerIdsCommand,
    RegisterBrokerCommand, UnfenceBrokerCommand, FenceBrokerCommand, DrainBrokerCommand,
    ElectLeadersCommand, AlterPartitionCommand, ReportLogEndsCommand, ReassignPartitionsCommand,
    DecommissionBrokerCommand, AdvanceMovesCommand, RemoveBrokerCommand, RaiseFeatureLevelCommand,
    PublishStateHashCommand, MarkSlowDisksCommand, UpdateSecurityCommand, RegisterSchemaCommand,
    DeleteSchemasCommand, UpdateSchemaSettingsCommand, UpdateTierCommand, UpdateBucketCommand,
    UpdateMirrorCommand, MirrorTopicCommand, UpdateFeedsCommand, PromoteTopicsCommand,
    UndeleteTopicCommand, PurgeTopicCommand, TendTrashCommand, ReportSettingsCommand>;

// Any one of the commands. It isn't an alias, so that only commands.cc compiles the thousands of
// functions that copy, move and destroy so large a variant.
struct Command : CommandVariant {
  using CommandVariant::CommandVariant;
  Command();
  Command(const Command&);
  Command(Command&&) noexcept;
  Command& operator=(const Command&);
  Command& operator=(Command&&) noexcept;
  ~Command();
};

struct CommandOptions {
  // At most kRequestIdBytesMax. A repeated request with the same id gets the first answer, or is
  // rejected if its content differs. Empty: none. Only commands for topics and settings support it.
  std::string request_id;
  bool validate_only = false;  // only validates, and returns the expected result
  // Maximum wait for the outcome. nullopt: the default from the service's options.
  std::optional<Duration> timeout;
  // When the caller stops waiting. The answer comes slightly earlier, so that the caller gets the
  // latest state.
  MonotonicTime caller_deadline = kNever;
};

// Answers. `topic` is the topic after the command (for validate_only: as it would be).
struct TopicAnswer {
  TopicRef topic;
};
struct TopicDeletedAnswer {
  TopicId id;
  int64_t kept_ms = 0;                 // in the trash. 0: the topic was erased
  std::vector<BrokerId> filling = {};  // these brokers have its replicas, and need room soon
};
struct ProducerIdBlock {
  ProducerId first{0};
  int64_t count = 0;
};
struct BrokerAnswer {
  int64_t epoch = 0;
};
struct ElectionAnswer {
  int32_t changed = 0;     // partitions with a new leader
  int32_t leaderless = 0;  // requested partitions that have no leader
};
struct PartitionAnswer {
  int32_t partition_epoch = 0;
};
struct MovesAnswer {
  int32_t changed = 0;  // partitions whose target was changed or cancelled
};
struct FeatureLevelAnswer {
  int32_t level = 0;
};
struct ConfigAnswer {
  ScopedConfigs configs;
};
using Answer = std::variant<TopicAnswer, TopicDeletedAnswer, ProducerIdBlock, BrokerAnswer,
                            ElectionAnswer, PartitionAnswer, MovesAnswer, FeatureLevelAnswer,
                            ConfigAnswer, SecurityAnswer, SchemaAnswer, TierAnswer, MirrorAnswer>;

// Limits, as in docs/configuration.md.
inline constexpr size_t kTopicNameBytesMax = 249;
inline constexpr int32_t kPartitionsPerTopicMax = 10'000;
inline constexpr int32_t kDefaultPartitionCount = 1;
inline constexpr size_t kRequestIdBytesMax = 36;
inline constexpr int64_t kProducerIdsPerBlock = 1'000;
inline constexpr size_t kBrokerAddressBytesMax = 300;
inline constexpr size_t kBrokerRackBytesMax = 128;
inline constexpr size_t kBrokerEndpointsMax = 32;
inline constexpr size_t kMovesMax = 10'000;  // in progress or waiting, and in one command
inline constexpr size_t kReplicasPerPartitionMax = 100;

struct ClusterSizes;  // metadata/controller/cluster_sizes.h

// Limits from the configuration of one broker (limits.partitions, topic.*). Settings of the cluster
// override them (WithClusterLimits).
struct ControllerLimits {
  int64_t partitions_max = 100'000;                   // of all topics together
  std::map<std::string, std::string> topic_defaults;  // checked; origin kBroker
  int32_t default_partition_count = kDefaultPartitionCount;
  int32_t default_replication_factor = 0;  // 0: see placement.h
  int32_t moves_max = 20;                  // partitions that are copied at the same time
  std::vector<BrokerId>
      without_heartbeat;  // brokers without a heartbeat since this controller started
  std::vector<BrokerId>
      removed_from_quorum;  // down, and removed from the quorum: they get no new replicas
  int32_t first_feature_level = kFeatureLevelMax;  // of a new cluster; lower only in tests
  std::vector<BrokerId> members = {};              // of the quorum; only for ReportSettingsCommand
  std::vector<BrokerId> filling = {};              // the trash must yield on their disks
  std::map<BrokerId, int64_t> log_bytes = {};      // of the brokers that send heartbeats
  // For a decommissioning. Null: not known. Then nothing moves for it while it `awaits_sizes`.
  std::shared_ptr<const ClusterSizes> sizes = nullptr;
  bool awaits_sizes = false;
  TimestampMs now{0};             // by the controller's clock
  bool is_now_confirmed = false;  // things can be deleted by their age
};

// kInvalidTopicName unless the name has 1 to 249 characters of [a-zA-Z0-9._-], isn't "." or "..",
// and isn't reserved for the cluster's own topics (allowed if `internal`). (A new topic's name
// can't begin with '-' either.)
absl::Status ValidateTopicName(std::string_view name, bool internal);

}  // namespace catamaran::metadata
