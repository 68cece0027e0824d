// Admin manages topics, offsets, consumer groups, transactions, brokers, the metadata quorum and
// security. Each method is a blocking call to any broker.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/ids.h"
#include "client/client_options.h"
#include "client/cluster.h"
#include "client/consumer.h"
#include "client/group.h"
#include "client/quorum.h"
#include "client/security.h"
#include "client/transaction.h"

namespace google::protobuf {
class Message;
}

namespace catamaran::client {

struct PartitionDescription {
  PartitionIndex partition;
  BrokerId leader = kNoBroker;  // kNoBroker if there is none
  LeaderEpoch leader_epoch;
  std::vector<BrokerId> replicas;  // the preferred leader first
  std::vector<BrokerId> in_sync_replicas;
  std::vector<BrokerId> eligible_leader_replicas;
  std::vector<BrokerId> target_replicas;  // replicas after the current move; empty: it isn't moving
};

// The new replicas of a partition.
struct PartitionAssignment {
  TopicPartition partition;
  std::vector<BrokerId> replicas;        // the preferred leader first; empty: cancel its move
  std::optional<TopicId> topic_id = {};  // protects a recreated topic with the same name
  std::vector<BrokerId> expected_replicas =
      {};  // must be its current replicas, without a move; empty: not checked
};
// Bytes on disk by partition.
using ReplicaSizes = std::map<std::pair<std::string, PartitionIndex>, int64_t>;

// kBroker: from the configuration that a broker was started with. kBrokerOverride: set for the
// broker at run time.
enum class ConfigOrigin : uint8_t {
  kUnknown,
  kDefault,
  kCluster,
  kBroker,
  kTopic,
  kBrokerOverride,
  kGroup
};

struct ConfigValue {
  std::string name;
  std::string value;
  ConfigOrigin origin = ConfigOrigin::kUnknown;
  std::string description;  // empty for topic settings
  std::string note = {};    // why the value has no effect, or which one counts; empty: it counts
};

// Settings of the cluster, of a broker or of a group that take effect without a restart.
struct ConfigDescription {
  std::vector<ConfigValue> settings;  // all settings, sorted by name
  int64_t version = 0;                // for ConfigChange's expected_version
};

// How long a topic keeps its records, by its effective settings.
struct TopicRetention {
  int64_t age_ms = -1;           // -1: no limit
  int64_t partition_bytes = -1;  // -1: no limit
  bool is_compacted = false;
  bool is_protected = false;  // the cluster refuses to delete it or its records
};

struct TopicDescription {
  std::string name;
  TopicId topic_id;
  std::vector<PartitionDescription> partitions;  // by index
  std::vector<ConfigValue> configs;              // by name; empty from ListTopics
  int64_t version = 0;                           // for AlterTopicConfig's expected_version
  bool internal = false;
  std::optional<TopicRetention> retention = {};  // absent: the caller can't read its settings
};

struct NewTopic {
  std::string name;
  int32_t partition_count = 0;     // 0: the cluster's default
  int32_t replication_factor = 0;  // 0: the cluster's default
  std::map<std::string, std::string> configs;
  // The replicas of each partition, the preferred leader first. Empty: the cluster chooses. If set,
  // the two numbers above can be 0.
  std::vector<std::vector<BrokerId>> assignments;
};

struct ConfigChange {
  std::map<std::string, std::string> set;
  std::vector<std::string> remove;  // reset to the default
  std::optional<int64_t> expected_version;
};

struct OffsetQuery {
  TopicPartition partition;
  StartPosition at;  // Earliest, Latest or AtTime; At isn't allowed (kInvalidArgument)
};

struct OffsetAnswer {
  TopicPartition partition;
  absl::Status status;  // of this partition; the other fields are only valid if OK
  Offset offset{-1};    // -1 if no record is at or after the time
  TimestampMs timestamp = kNoTimestamp;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

// Thread-safe, with one thread. Calls are retried on other brokers, also if one hangs, until
// ClientOptions::request_timeout. A retry never makes a change twice. Besides its own errors, every
// call can return kDeadlineExceeded or kLeaderUnknown (no broker can be reached, and nothing was
// changed) and kOutcomeUnknown (the change might have been made), and kTlsFailed, kUnauthenticated,
// kLoginExpired and kPermissionDenied. kNotSupported: the cluster's feature level is below that of
// version 0.5.0. Calls about the cluster, its brokers and its quorum work at any level.
class Admin {
 public:
  static absl::StatusOr<std::unique_ptr<Admin>> Create(const ClientOptions& options);
  ~Admin();
  Admin(const Admin&) = delete;
  Admin& operator=(const Admin&) = delete;

  // Makes any call of proto/catamaran/v1 that isn't a stream. The request's type says which one:
  //   admin->Call<v1::ListBrokersResponse>(v1::ListBrokersRequest())
  // "Administration" in client/README.md says when it's retried. kInvalidArgument: no such call has
  // these two messages.
  template <class Response>
  absl::StatusOr<Response> Call(const google::protobuf::Message& request) {
    Response response;
    if (absl::Status status = Call(request, &response); !status.ok()) return status;
    return response;
  }
  absl::Status Call(const google::protobuf::Message& request, google::protobuf::Message* response);

  // With `validate_only`, this and all other methods only validate the request. kTopicExists,
  // kInvalidTopicName, kInvalidConfig, kInvalidArgument, kReplicationUnavailable,
  // kNotEnoughReplicas (no broker is running).
  absl::StatusOr<TopicDescription> CreateTopic(const NewTopic& topic, bool validate_only = false);
  // kUnknownTopic.
  absl::StatusOr<TopicDescription> DescribeTopic(std::string_view name);
  // All topics, sorted by name, without settings.
  absl::StatusOr<std::vector<TopicDescription>> ListTopics(bool include_internal = false);
  // kUnknownTopic, kInvalidConfig, kVersionMismatch.
  absl::StatusOr<TopicDescription> AlterTopicConfig(std::string_view name,
                                                    const ConfigChange& change,
                                                    bool validate_only = false);
  // `partition_count` is the new total number. `assignments` has the replicas of each new
  // partition, or is empty. kUnknownTopic, kInvalidArgument.
  absl::StatusOr<TopicDescription> CreatePartitions(
      std::string_view name, int32_t partition_count, bool validate_only = false,
      const std::vector<std::vector<BrokerId>>& assignments = {});
  // Deletes the topic. It stays in the trash for the cluster's trash.retention.ms. `topic_id`
  // protects a recreated topic with the same name. kUnknownTopic, kTopicInUse (a setting forbids
  // it).
  absl::StatusOr<TopicId> DeleteTopic(std::string_view name,
                                      std::optional<TopicId> topic_id = std::nullopt,
                                      bool validate_only = false);
  // Deletes the records before offset `before`. Absent: all records below the high watermark.
  // Returns the new log start offset. kOffsetOutOfRange, kUnknownTopic, kUnknownPartition,
  // kOutcomeUnknown (repeat the request with "before_offset" from its metadata).
  absl::StatusOr<Offset> DeleteRecords(const TopicPartition& partition,
                                       std::optional<Offset> before);
  // Returns one answer per query, in their order. Each has its own status. The requests go to the
  // partitions' leaders.
  absl::StatusOr<std::vector<OffsetAnswer>> ListOffsets(
      const std::vector<OffsetQuery>& queries,
      IsolationLevel isolation_level = IsolationLevel::kReadCommitted);
  absl::StatusOr<ClusterDescription> DescribeCluster();
  // The cluster's health, as the answering broker sees it.
  absl::StatusOr<HealthReport> CheckHealth();
  // The checks of `catamaran cluster doctor` that don't depend on this machine.
  absl::StatusOr<std::vector<CheckResult>> DiagnoseCluster();

  absl::StatusOr<ConfigDescription> DescribeClusterConfig();
  // kInvalidConfig, kNotSupported, kVersionMismatch, kUnsupportedVersion (an upgrade isn't
  // finalized).
  absl::StatusOr<ConfigDescription> AlterClusterConfig(const ConfigChange& change,
                                                       bool validate_only = false);
  // Reads the settings from this broker. If it can't be reached, settings that weren't set at run
  // time have no value and the origin kUnknown. kUnknownBroker.
  absl::StatusOr<ConfigDescription> DescribeBrokerConfig(BrokerId broker);
  // Like AlterClusterConfig. Also returns kUnknownBroker.
  absl::StatusOr<ConfigDescription> AlterBrokerConfig(BrokerId broker, const ConfigChange& change,
                                                      bool validate_only = false);
  // Of a consumer group, which needn't exist.
  absl::StatusOr<ConfigDescription> DescribeGroupConfig(std::string_view group);
  // Like AlterClusterConfig.
  absl::StatusOr<ConfigDescription> AlterGroupConfig(std::string_view group,
                                                     const ConfigChange& change,
                                                     bool validate_only = false);

  // Sorted by id.
  absl::StatusOr<std::vector<BrokerDetails>> ListBrokers();
  // kUnknownBroker.
  absl::StatusOr<BrokerDetails> DescribeBroker(BrokerId broker);
  // Moves partition leadership off the broker, or ends the draining. With `broker_epoch`, the
  // request applies only until the broker's next restart, and you can safely repeat it if its
  // outcome is unknown. kUnknownBroker, kVersionMismatch (another epoch).
  absl::StatusOr<BrokerChange> DrainBroker(BrokerId broker,
                                           std::optional<int64_t> broker_epoch = std::nullopt,
                                           bool validate_only = false);
  absl::StatusOr<BrokerChange> UndrainBroker(BrokerId broker,
                                             std::optional<int64_t> broker_epoch = std::nullopt,
                                             bool validate_only = false);
  // Whether the broker can be stopped, or after its restart, whether the next one can be.
  // kUnknownBroker.
  absl::StatusOr<RestartCheck> CheckRestart(BrokerId broker, RestartMoment moment);
  // Removes the broker from the cluster permanently, after its replicas have moved to other
  // brokers, or cancels that. After the removal, calls return kUnknownBroker.
  // kReplicationUnavailable (too few other brokers), kBrokerNotEmpty (it has the only replica of a
  // partition, and is down).
  absl::StatusOr<BrokerChange> DecommissionBroker(BrokerId broker, bool validate_only = false);
  absl::StatusOr<BrokerChange> RecommissionBroker(BrokerId broker, bool validate_only = false);

  // The broker's clock, and whether the broker deletes records by age. kUnknownBroker,
  // kLeaderUnknown (it can't be reached).
  absl::StatusOr<BrokerClock> DescribeClock(BrokerId broker);
  // Confirms that the broker's clock is right. The broker then deletes records by age until its
  // clock is changed or it restarts. Returns the same errors as DescribeClock.
  absl::StatusOr<ClockConfirmation> ConfirmClock(BrokerId broker, bool validate_only = false);

  // Moves partitions to other brokers. They stay available meanwhile, and
  // PartitionDescription::target_replicas shows the moves in progress. If one move is invalid, none
  // starts. Returns the number of partitions with a new target. kUnknownTopic, kUnknownPartition,
  // kUnknownBroker, kNotEnoughReplicas (a broker that would get a replica isn't running),
  // kReassignmentInProgress, kVersionMismatch (`expected_replicas`).
  absl::StatusOr<int32_t> ReassignPartitions(const std::vector<PartitionAssignment>& assignments,
                                             bool validate_only = false);
  // Computes moves that distribute replicas evenly over brokers and racks, for ReassignPartitions.
  // At most `copies_max` partitions are copied. 0: no limit.
  absl::StatusOr<std::vector<PartitionAssignment>> PlanRebalance(int32_t copies_max = 0);
  // The sizes of the replicas on each running broker. Brokers that can't be reached are missing.
  absl::StatusOr<std::map<BrokerId, ReplicaSizes>> ListReplicaSizes();

  // kUnknownTopic, kUnknownPartition, kInvalidArgument.
  absl::StatusOr<ElectionResult> ElectLeaders(const Election& election, bool validate_only = false);
  // Raises the cluster's feature level permanently. 0: to the highest level that all brokers
  // support. kUnsupportedVersion, kInvalidArgument (lower than the current level).
  absl::StatusOr<FeatureLevelChange> FinalizeUpgrade(int32_t feature_level = 0,
                                                     bool validate_only = false);

  // Sorted by name.
  absl::StatusOr<GroupList> ListGroups();
  // kUnknownGroup.
  absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group);
  // Changes committed offsets. Returns one result for each, first for set and then for removed
  // ones. kGroupNotEmpty: the group has members, and fence_members isn't set.
  absl::StatusOr<std::vector<PositionResult>> AlterGroupPositions(std::string_view group,
                                                                  const GroupPositionChange& change,
                                                                  bool validate_only = false);
  // Deletes the group and its committed offsets. kUnknownGroup, kGroupNotEmpty.
  absl::Status DeleteGroup(std::string_view group, bool validate_only = false);

  // The ids of writers and of Kafka's producers that this client can describe, sorted.
  absl::StatusOr<TransactionList> ListTransactions(const TransactionFilter& filter = {});
  // kUnknownTransaction.
  absl::StatusOr<TransactionDescription> DescribeTransaction(std::string_view id);
  // Aborts the transaction that is open now, in all its partitions and groups. kUnknownTransaction,
  // kInvalidTransactionState (none is open).
  absl::Status AbortTransaction(std::string_view id);
  // Deletes a writer with its state, or a transactional id. kUnknownTransaction,
  // kInvalidTransactionState (a transaction is open).
  absl::Status DeleteTransactionalId(std::string_view id);

  // The quorum as its leader sees it, confirmed by a majority. With `stale`, the local view of any
  // node, also without a leader. kLeaderUnknown, kNotSupported (a broker without a quorum).
  absl::StatusOr<QuorumDescription> DescribeQuorum(bool stale = false);
  // These changes are sent to the leader automatically, and return when they are committed.
  // kInvalidArgument (an unknown or ambiguous member, or the last voter), kVersionMismatch (another
  // change is in progress), kNotEnoughReplicas (the learner lags, or a majority of the new voters
  // doesn't answer).
  absl::StatusOr<QuorumChange> PromoteMember(const QuorumMemberName& learner,
                                             bool validate_only = false);
  absl::StatusOr<QuorumChange> DemoteMember(const QuorumMemberName& voter,
                                            bool validate_only = false);
  absl::StatusOr<QuorumChange> RemoveMember(const QuorumMemberName& member,
                                            bool validate_only = false);
  // Makes `voter` the leader. Absent: the voter with the most recent log. kOutcomeUnknown: no new
  // leader was elected in time.
  absl::StatusOr<QuorumChange> TransferLeadership(const std::optional<QuorumMemberName>& voter,
                                                  bool validate_only = false);

  // Says who this client is. It isn't needed before other calls: each one carries the login.
  absl::StatusOr<Identity> Login();
  // Sorted by name. The administrator from the brokers' configuration isn't a stored user.
  absl::StatusOr<std::vector<User>> ListUsers();
  // A new password ends the user's connections and tokens. kUserExists, kUnknownUser.
  absl::StatusOr<User> CreateUser(const UserChange& user);
  absl::StatusOr<User> AlterUser(const UserChange& change);
  // Also deletes the ACLs that allow the user something. kUnknownUser.
  absl::Status DeleteUser(std::string_view name);
  // Sorted by resource.
  absl::StatusOr<std::vector<Acl>> ListAcls(const Acl& filter = {});
  // Adds all or none. Returns how many didn't exist before.
  absl::StatusOr<int32_t> CreateAcls(const std::vector<Acl>& acls);
  // Removes the ACLs that match any of the filters, and returns them.
  absl::StatusOr<std::vector<Acl>> DeleteAcls(const std::vector<Acl>& filters);
  // A question about this client itself needs no permission.
  absl::StatusOr<AccessAnswer> CheckAccess(const AccessQuestion& question);
  // Sorted by user, then by client id.
  absl::StatusOr<std::vector<Quota>> ListQuotas();
  // Sets and removes limits, and returns the quota after the change.
  absl::StatusOr<Quota> AlterQuota(const QuotaEntity& entity, const QuotaLimits& set,
                                   const std::vector<std::string>& remove = {});
  // Those of `principal`, such as "User:ada", or of all if that is empty.
  absl::StatusOr<BudgetList> ListBudgets(std::string_view principal = "");

 private:
  friend class Writer;
  class Impl;
  explicit Admin(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace catamaran::client
