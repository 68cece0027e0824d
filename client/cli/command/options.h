// The parsed command line: plain values that client/cli/command/arguments.h has validated.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/batch/batch.h"
#include "base/clock.h"
#include "base/ids.h"
#include "client/admin.h"
#include "client/cli/failure.h"
#include "client/cli/record/offset_expression.h"
#include "client/cli/record/record_reader.h"
#include "client/cli/record/record_template.h"
#include "client/client_options.h"
#include "client/quorum.h"

namespace catamaran::cli {

inline constexpr const char* kDefaultBroker = "localhost:7400";
inline constexpr Duration kConnectTimeoutDefault = std::chrono::seconds(3);
inline constexpr Duration kTimeoutDefault = std::chrono::seconds(30);

struct GlobalOptions {
  std::vector<std::string> brokers = {kDefaultBroker};
  OutputFormat output = OutputFormat::kTable;
  Duration timeout = kTimeoutDefault;  // of one call, or of one record's delivery
  Duration connect_timeout = kConnectTimeoutDefault;
  bool quiet = false;
  bool no_colour = false;
};

// Replicas by partition, the preferred leader first.
using Assignments = std::vector<std::vector<BrokerId>>;

struct TopicCreate {
  std::vector<std::string> topics;
  int32_t partitions = 0;
  int32_t replication_factor = 0;
  Assignments assignments;  // empty: the cluster chooses
  std::map<std::string, std::string> configs;
  bool if_not_exists = false;
  bool dry_run = false;
};

struct TopicList {
  bool internal = false;
};

struct TopicDescribe {
  std::vector<std::string> topics;
};

struct TopicAlter {
  std::string topic;
  std::map<std::string, std::string> set;
  std::vector<std::string> remove;
  std::optional<int64_t> expected_version;
  bool dry_run = false;
};

struct TopicAddPartitions {
  std::string topic;
  int32_t partitions = 0;   // the new total
  Assignments assignments;  // of the new ones; empty: the cluster chooses
  bool dry_run = false;
};

struct TopicDelete {
  std::vector<std::string> topics;
  bool if_exists = false;
  bool yes = false;
  bool dry_run = false;
};

struct TopicDeleteRecords {
  std::string topic;
  std::vector<int32_t> partitions;
  OffsetPoint before;
  bool yes = false;
  bool dry_run = false;
};

// How records are sent: shared by produce and bench produce.
struct SendOptions {
  client::Acks acks = client::Acks::kAll;
  client::Durability durability = client::Durability::kTopicDefault;
  Codec compression = Codec::kNone;
  Duration linger = std::chrono::milliseconds(5);
  int64_t batch_bytes = 256 << 10;
};

struct HeaderOption {
  std::string name;
  std::optional<std::string> value;
};

struct Produce {
  std::string topic;
  RecordReaderOptions reader;
  std::optional<std::string> key;  // of every record
  std::vector<HeaderOption> headers;
  std::optional<int32_t> partition;
  std::optional<std::string> value;       // one record of this value
  std::optional<std::string> value_file;  // one record of this file
  bool tombstone = false;                 // one record with a null value
  bool receipts = false;                  // a line for each record stored
  SendOptions send;
};

struct Consume {
  std::string topic;
  // With a group: reads these topics as a member, from the group's committed offsets.
  std::string group;                // empty: no group
  std::vector<std::string> topics;  // `topic` and further ones
  std::vector<int32_t> partitions;  // empty: all
  OffsetRange offsets;
  std::optional<int64_t> num;
  std::optional<RecordTemplate> format;
  client::IsolationLevel isolation = client::IsolationLevel::kReadCommitted;
};

struct GroupListing {};

struct GroupDescribe {
  std::vector<std::string> groups;
  std::optional<Duration> until_read;  // wait this long until no group lags; absent: don't
};

// Where a group resumes. Exactly one of `point`, `shift` and `file` is set.
struct GroupResetOffsets {
  std::string group;
  std::vector<std::string> topics;   // empty: all with committed offsets
  std::vector<int32_t> partitions;   // of the one topic; empty: all
  std::optional<OffsetPoint> point;  // kStart, kEnd, kTime or kOffset
  std::optional<int64_t> shift;
  std::string file;  // -: standard input
  bool fence = false;
  bool yes = false;
  bool dry_run = false;
};

struct GroupDelete {
  std::vector<std::string> groups;
  bool yes = false;
  bool dry_run = false;
};

struct ClusterInfo {
  Duration wait{0};  // how long to wait for a broker
};

// A broker's default ports: for clients, HTTP and other brokers.
inline const std::vector<int32_t> kBrokerPorts = {7400, 7401, 7402};

struct ClusterDoctor {
  bool preflight = false;      // only this machine, before a broker runs on it
  std::string data;            // a directory for a broker's data; empty: none is looked at
  std::vector<int32_t> ports;  // of this machine; empty: kBrokerPorts
};

struct DevStart {
  std::optional<int32_t> brokers;    // absent: as many as there were, or three
  std::string data;                  // empty: the default; likewise below
  std::optional<int32_t> base_port;  // 0: any free ports; absent: as before, or 7400 if free
  std::string catamarand;            // empty: looked for
  Duration wait = std::chrono::seconds(60);
  bool detach = false;
};

struct DevStatus {
  std::string data;
  Duration wait{0};  // how long to wait until the brokers are ready
};

struct DevStop {
  std::string data;
};

struct DevReset {
  std::string data;
  bool yes = false;
  bool dry_run = false;
};

struct ClusterHealth {
  bool watch = false;
  std::optional<Duration> until_healthy;  // wait at most this long for it; absent: don't
};

struct ClusterFinalizeUpgrade {
  int32_t level = 0;  // 0: the highest that all brokers support
  bool yes = false;
  bool dry_run = false;
};

// Selects the settings of a broker, a topic or a group, or of the cluster if none is set.
struct ConfigScope {
  BrokerId broker = kNoBroker;
  std::string topic;
  std::string group = {};
};

struct ConfigList {
  ConfigScope scope;
};

struct ConfigGet {
  ConfigScope scope;
  std::vector<std::string> names;
};

struct ConfigSet {  // `unset`, too
  ConfigScope scope;
  client::ConfigChange change;
  bool dry_run = false;
};

struct BrokerList {};

struct BrokerDescribe {
  std::vector<BrokerId> brokers;
};

struct BrokerDrain {
  BrokerId broker = kNoBroker;
  // Until it leads only partitions that no other broker can lead. Absent: don't wait.
  std::optional<Duration> wait;
  bool dry_run = false;
};

struct BrokerUndrain {
  BrokerId broker = kNoBroker;
  bool dry_run = false;
};

struct BrokerCheckRestart {
  BrokerId broker = kNoBroker;
  client::RestartMoment moment = client::RestartMoment::kBefore;
  std::optional<Duration> wait;  // until the check has no obstacles; absent: don't
};

struct BrokerDecommission {
  BrokerId broker = kNoBroker;
  std::optional<Duration> wait;  // until it is removed; absent: don't
  bool cancel = false;           // cancels the decommissioning
  bool yes = false;
  bool dry_run = false;
};

struct BrokerConfirmClock {
  BrokerId broker = kNoBroker;
  bool yes = false;
  bool dry_run = false;
};

struct PartitionDescribe {
  std::vector<std::string> topics;  // empty: all
  bool moving = false;              // only partitions that are being moved
};

struct PartitionReassign {
  std::string topic;
  std::vector<int32_t> partitions;  // empty: all
  Assignments replicas;             // one list for all of them, or one for each
  bool cancel = false;              // cancels their moves
  std::optional<Duration> wait;     // until the moves are complete; absent: don't
  bool yes = false;
  bool dry_run = false;
};

struct PartitionRebalance {
  int32_t copies_max = 0;  // 0: no limit
  bool cancel = false;     // cancels all current moves
  std::optional<Duration> wait;
  bool yes = false;
  bool dry_run = false;
};

struct PartitionElectLeaders {
  std::string topic;                // empty: all
  std::vector<int32_t> partitions;  // of the topic; empty: all
  bool unclean = false;
  bool yes = false;
  bool dry_run = false;
};

struct QuorumStatus {
  bool stale = false;
};

struct QuorumAdd {
  client::QuorumMemberName member;
  std::optional<Duration> wait;  // how long to wait until it has caught up; absent: don't
  bool dry_run = false;
};

struct QuorumDemote {
  client::QuorumMemberName member;
  bool dry_run = false;
};

struct QuorumRemove {
  client::QuorumMemberName member;
  bool yes = false;
  bool dry_run = false;
};

struct QuorumTransfer {
  std::optional<client::QuorumMemberName> member;  // absent: the voter with the most recent log
  bool dry_run = false;
};

struct BenchProduce {
  std::string topic;
  int64_t records = 1'000'000;
  int64_t size = 100;
  int64_t keys = 0;             // 0: records without a key
  std::optional<int64_t> rate;  // records per second; absent: no limit
  bool one_at_a_time = false;
  std::optional<int32_t> partition;
  SendOptions send;
};

struct BenchConsume {
  std::string topic;
  std::optional<int64_t> records;  // absent: all that exist at the start
};

struct Completion {
  std::string shell;
};

// For the completion scripts: the words after "catamaran" up to the one under the cursor, which may
// be empty.
struct Complete {
  std::vector<std::string> words;
};

struct Reference {};  // prints docs/cli.md
struct Version {};

using Command =
    std::variant<TopicCreate, TopicList, TopicDescribe, TopicAlter, TopicAddPartitions, TopicDelete,
                 TopicDeleteRecords, Produce, Consume, GroupListing, GroupDescribe,
                 GroupResetOffsets, GroupDelete, ClusterInfo, ClusterDoctor, ClusterHealth,
                 ClusterFinalizeUpgrade, ConfigList, ConfigGet, ConfigSet, BrokerList,
                 BrokerDescribe, BrokerDrain, BrokerUndrain, BrokerCheckRestart, BrokerDecommission,
                 BrokerConfirmClock, PartitionDescribe, PartitionReassign, PartitionRebalance,
                 PartitionElectLeaders, QuorumStatus, QuorumAdd, QuorumDemote, QuorumRemove,
                 QuorumTransfer, BenchProduce, BenchConsume, DevStart, DevStatus, DevStop, DevReset,
                 Completion, Complete, Reference, Version>;

struct Invocation {
  GlobalOptions global;
  Command command;
};

}  // namespace catamaran::cli
