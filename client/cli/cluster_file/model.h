// All of a cluster that isn't records, as plain values. A file and a running cluster both become a
// Model. A section that is absent isn't managed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "client/schema_registry.h"

namespace catamaran::cli::cluster_file {

inline constexpr int64_t kFormat = 1;
inline constexpr size_t kFileBytesMax = 128 << 20;
// In the order of the file. Offsets follow.
inline constexpr const char* kSections[] = {"settings", "brokers", "topics", "schemas", "queues",
                                            "groups",   "users",   "acls",   "quotas"};

using Settings = std::map<std::string, std::string>;

// Where the file has something. 0: it isn't from a file.
struct Place {
  int line = 0;
  std::map<std::string, int> settings = {};
};

// The cluster, a broker or a group.
struct Scope {
  Settings settings;
  Place place;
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
};

struct Version {
  client::Schema schema;
  bool deleted = false;
  int line = 0;
};

struct Subject {
  client::SchemaSettings settings;
  std::map<int32_t, Version> versions;
  int line = 0;
};

struct Registry {
  client::SchemaSettings settings;  // without the reserved ids
  int32_t last_id = 0;              // the highest that was given out or reserved
  std::map<std::string, Subject> subjects;
  int line = 0;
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
  int line = 0;
};

struct AclOrder {
  static auto Key(const client::Acl& acl) {
    return std::tie(acl.principal, acl.resource, acl.name, acl.pattern, acl.operation, acl.effect,
                    acl.host);
  }
  bool operator()(const client::Acl& a, const client::Acl& b) const { return Key(a) < Key(b); }
};
using Acls = std::set<client::Acl, AclOrder>;  // every field is set

// A user and a client id, as in client::QuotaEntity.
using QuotaKey = std::pair<std::optional<std::string>, std::optional<std::string>>;

// A consumer group or a queue.
struct Reader {
  bool is_queue = false;
  std::string name;
  auto operator<=>(const Reader&) const = default;
};
struct Position {
  Offset offset{0};
  std::string metadata;
  int line = 0;
};
using Positions = std::map<client::TopicPartition, Position>;

struct Model {
  std::vector<std::string> incomplete;  // what the export has left out, as sentences
  std::optional<Scope> settings;
  std::optional<std::map<BrokerId, Scope>> brokers;
  std::optional<std::map<std::string, Topic>> topics;
  std::optional<Registry> schemas;
  std::optional<std::map<std::string, Queue>> queues;
  std::optional<std::map<std::string, Scope>> groups;  // without the settings in `queues`
  std::optional<std::map<std::string, User>> users;
  std::optional<Acls> acls;
  std::optional<std::map<QuotaKey, client::QuotaLimits>> quotas;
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
inline bool IsOfQueues(std::string_view setting) {
  return setting.starts_with("share.") || setting.starts_with("errors.deadletterqueue.");
}

// The cluster itself sets these when it creates a topic or a queue. So a file that leaves one out
// doesn't reset it.
inline bool IsSetAtCreation(std::string_view setting) {
  return setting == "durability" || setting == "share.auto.offset.reset" ||
         setting == "share.isolation.level" || setting == "share.retry.backoff.ms" ||
         setting == kDeadLetterTopic || setting == "errors.deadletterqueue.copy.record.enable";
}

// These decide which records a topic keeps.
inline constexpr const char* kKeepingSettings[] = {"cleanup.policy", "retention.ms",
                                                   "retention.bytes", "delete.retention.ms",
                                                   "min.compaction.lag.ms"};

// Null: there is none.
template <class Map>
const typename Map::mapped_type* Lookup(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

}  // namespace catamaran::cli::cluster_file
