// All of a cluster that isn't records, as plain values. A file and a running cluster both become a
// Model. A section that is absent isn't managed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/ip_network.h"
#include "client/queue_admin.h"
#include "client/schema_registry.h"

namespace catamaran::cli::cluster_file {

inline constexpr int64_t kFormat = 1;
inline constexpr size_t kFileBytesMax = 128 << 20;
// In the order of the file. Offsets follow.
inline constexpr const char* kSections[] = {"settings", "brokers", "topics", "schemas", "queues",
                                            "groups",   "users",   "acls",   "quotas",  "mirrors"};

using Settings = std::map<std::string, std::string>;

struct Line {
  int number = 0;                                // 0: it isn't from a file, or is the whole file
  std::shared_ptr<const std::string> file = {};  // null: there is only one
};

// Where the file has something.
struct Place {
  Line line = {};
  std::map<std::string, Line> settings = {};
};

// The cluster, a broker or a group.
struct Scope {
  Settings settings;
  Place place;
  // Only of the cluster: the defaults that decide what is kept, where the brokers' configuration
  // sets them. A plan only compares them, since setting one would override that configuration.
  Settings broker_defaults = {};
};

struct Topic {
  int32_t partitions = 0;          // 0: the cluster's default, or as it is
  int32_t replication_factor = 0;  // likewise
  Settings settings;
  Place place;
};

struct Queue {
  std::vector<std::string> topics;
  Settings settings;  // without kQueueTopics
  Place place;
  // It was exported from a cluster that didn't have kQueueTimes yet, so it's created with `off`.
  bool predates_times = false;
};

struct Version {
  client::Schema schema;
  bool deleted = false;
  Line line = {};
};

struct Subject {
  client::SchemaSettings settings;
  std::map<int32_t, Version> versions;
  Line line = {};
};

struct Registry {
  client::SchemaSettings settings;  // without the reserved ids
  int32_t last_id = 0;              // the highest that was given out or reserved
  std::map<std::string, Subject> subjects;
  Line line = {};
};

struct PasswordHash {
  std::string mechanism;
  int32_t iterations = 0;
  std::string salt;
  std::string stored_key;
  std::string server_key;
};
using PasswordHashes = std::map<std::string, std::vector<PasswordHash>>;  // by user

struct User {
  std::set<std::string> groups;
  std::optional<bool> has_password;  // absent: as it is
  std::vector<PasswordHash> hashes;
  Line line = {};
};

struct AclOrder {
  static auto Key(const client::Acl& acl) {
    return std::tie(acl.principal, acl.resource, acl.name, acl.pattern, acl.operation, acl.effect);
  }
  // All spellings of a host are equal, as in the broker's filters.
  static std::string Host(const client::Acl& acl) {
    const std::optional<IpNetwork> network = IpNetwork::Parse(acl.host);
    return network.has_value() ? network->ToString() : acl.host;
  }
  bool operator()(const client::Acl& a, const client::Acl& b) const {
    return Key(a) != Key(b) ? Key(a) < Key(b) : a.host != b.host && Host(a) < Host(b);
  }
};
using Acls = std::set<client::Acl, AclOrder>;  // every field is set

// A user and a client id, as in client::QuotaEntity.
using QuotaKey = std::pair<std::optional<std::string>, std::optional<std::string>>;

// Names and patterns, as in the flags of `mirror create`.
struct MirrorSelection {
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  std::vector<std::string> subjects;
  bool acls = false;
  // The file lacks the key, so a mirror keeps its list, and a new one gets the default.
  bool omits_groups = false;
  bool omits_subjects = false;
  bool operator==(const MirrorSelection&) const = default;
};

struct Mirror {
  MirrorSelection selection;
  int64_t bytes_per_second = 0;  // 0: no limit
  std::optional<int64_t> from_ms;
  bool adopts = false;
  std::optional<bool> is_paused;  // absent: as it is
  // An export notes these two, and no plan changes them.
  bool is_promoted = false;
  std::set<std::string> copies;           // the topics that follow it
  std::set<std::string> promoted_topics;  // its other topics. No file has them
  Line line = {};
};

// A consumer group or a queue.
struct Reader {
  bool is_queue = false;
  std::string name;
  auto operator<=>(const Reader&) const = default;
};
struct Position {
  Offset offset{0};
  std::string metadata;
  Line line = {};
  std::optional<client::FinishedJobs> finished = {};  // of a queue. Only beyond `offset`
};
using Positions = std::map<client::TopicPartition, Position>;

using Prefixes = std::set<std::string, std::less<>>;

struct Model {
  std::vector<std::string> incomplete;  // what the export has left out, as sentences
  // By section: see ownership.h. Absent: the file names no prefixes.
  std::optional<std::map<std::string, Prefixes>> owns;
  std::optional<Scope> settings;
  std::optional<std::map<BrokerId, Scope>> brokers;
  std::optional<std::map<std::string, Topic>> topics;
  std::optional<Registry> schemas;
  std::optional<std::map<std::string, Queue>> queues;
  std::optional<std::map<std::string, Scope>> groups;  // without the settings in `queues`
  std::optional<std::map<std::string, User>> users;
  std::optional<Acls> acls;
  std::optional<std::map<QuotaKey, client::QuotaLimits>> quotas;
  std::optional<std::map<std::string, Mirror>> mirrors;
  std::optional<std::map<Reader, Positions>> offsets;
};

inline constexpr char kClusterName[] = "kafka-cluster";  // in ACLs
inline constexpr std::pair<const char*, client::AclResource> kAclResources[] = {
    {"topic", client::AclResource::kTopic},
    {"group", client::AclResource::kGroup},
    {"cluster", client::AclResource::kCluster},
    {"transactional-id", client::AclResource::kTransactionalId}};

inline constexpr char kQueueTopics[] = "share.topics";
inline constexpr char kDeadLetterTopic[] = "errors.deadletterqueue.topic.name";
inline constexpr char kQueueTimes[] = "share.times";
inline constexpr char kQueueDeadRecords[] = "share.dead.records";
inline bool IsOfQueues(std::string_view setting) {
  return setting.starts_with("share.") || setting.starts_with("errors.deadletterqueue.");
}

// The exports of all versions have these for each queue.
inline constexpr const char* kSettingsOfEachQueue[] = {
    "share.auto.offset.reset", "share.isolation.level", "share.retry.backoff.ms", kDeadLetterTopic,
    "errors.deadletterqueue.copy.record.enable"};

// The cluster itself sets these when it creates a topic or a queue. So a file that leaves one out
// doesn't reset it.
inline bool IsSetAtCreation(std::string_view setting) {
  return setting == "durability" || setting == kQueueTimes || setting == kQueueDeadRecords ||
         std::count(std::begin(kSettingsOfEachQueue), std::end(kSettingsOfEachQueue), setting) > 0;
}

inline constexpr char kProtected[] = "protected";  // a setting of topics

// Null: there is none.
template <class Map>
const typename Map::mapped_type* Lookup(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

}  // namespace catamaran::cli::cluster_file
