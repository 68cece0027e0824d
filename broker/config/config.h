// The broker's configuration: one table of keys (config_keys.cc) drives the file, the environment,
// the flags, --print-config and docs/configuration.md.
//
// Precedence: flag, then environment, then file, then default. A key is "section.name"; its
// environment variable is CATAMARAN_SECTION_NAME, its flag --section.name=value. The section
// `topic` has a key for every topic setting of metadata/image/topic_config.h: the default for
// topics that don't set it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/config/sizing.h"
#include "broker/runtime/host_port.h"

namespace catamaran::broker {

struct BrokerConfig {
  // node
  int64_t node_id = 0;
  std::string node_rack;
  // cluster
  std::string cluster_id;  // UUID, or empty: any
  std::string cluster_founders;
  std::string cluster_seeds;
  std::string cluster_missing_brokers;
  int64_t cluster_session_timeout_ms = 0;
  int64_t cluster_leader_rebalance_interval_ms = 0;  // 0: never
  int64_t cluster_rebalance_bytes_per_second = 0;    // 0: only by command
  // quorum
  int64_t quorum_voters = 0;  // 0: as many as founders, at least 3
  int64_t quorum_dead_after_ms = 0;
  int64_t quorum_election_timeout_ms = 0;
  // data
  std::string data_directory;
  bool data_accept_loss = false;
  // listen, advertised
  std::string listen_client;
  std::string listen_http;
  std::string listen_peer;             // empty: derived from listen_client
  std::string listen_replication;      // empty: derived from listen_peer
  std::string advertised_client;       // empty: derived from listen_client
  std::string advertised_peer;         // empty: derived from listen_peer
  std::string advertised_replication;  // empty: derived from both
  std::string listen_kafka;            // empty: off
  std::string advertised_kafka;        // empty: derived from listen_kafka
  std::string listen_console;          // empty: off
  std::string listen_schemas;          // empty: off
  // listeners
  struct Listener {
    std::string protocol;
    std::string listen;
    std::string advertised;
    std::string tls;               // empty: that of the protocol's default listener
    std::string login;             // empty: security.login
    std::string mechanisms;        // empty: security.mechanisms
    std::string cleartext_logins;  // empty: false
  };
  std::map<std::string, Listener> listeners;
  // tls
  std::string tls_certificate;
  std::string tls_key;
  std::string tls_ca;
  std::string tls_client;
  std::string tls_kafka;
  std::string tls_http;
  std::string tls_console;
  std::string tls_schemas;
  std::string tls_brokers;
  std::string tls_broker_name;
  std::string tls_broker_certificate;  // empty: tls_certificate, and so on
  std::string tls_broker_key;
  std::string tls_broker_ca;
  // security
  std::string security_profile;
  std::string security_login;
  std::string security_mechanisms;
  std::string security_permissions;
  std::string security_admins;
  std::string security_admin_user;
  std::string security_admin_password_file;
  std::string security_certificate_name;
  std::string admin_password;  // from the environment; it has no key, so that nothing prints it
  int64_t security_token_lifetime_ms = 0;
  int64_t security_stale_after_ms = 0;
  bool security_metrics_login = false;
  // The keys that no source sets, and that required logins have given a stricter default.
  std::vector<std::string> closed_by_logins;
  // oidc
  std::string oidc_issuer;
  std::string oidc_audience;
  std::string oidc_keys_url;
  std::string oidc_keys_file;
  std::string oidc_token_file;
  std::string oidc_ca;
  std::string oidc_user_claim;
  std::string oidc_groups_claim;
  // console
  std::string console_hosts;
  int64_t console_login_lifetime_ms = 0;
  std::string console_oidc_client_id;
  std::string console_oidc_secret_file;
  std::string console_oidc_scopes;
  std::string console_oidc_parameters;
  // audit
  std::string audit_file;
  int64_t audit_file_bytes = 0;
  int64_t audit_files = 0;
  // kafka
  bool kafka_auto_create_topics = true;
  int64_t kafka_request_bytes = 0;
  // log
  std::string log_level;
  std::string log_format;
  // limits
  int64_t memory_bytes = 0;
  int64_t request_bytes = 0;
  int64_t connection_inflight_bytes = 0;
  int64_t inflight_bytes = 0;
  int64_t connections = 0;
  int64_t connections_per_address = 0;
  int64_t login_timeout_ms = 0;
  int64_t streams_per_connection = 0;
  int64_t streams = 0;
  int64_t calls = 0;
  int64_t partitions = 0;
  int64_t metadata_watches = 0;
  int64_t decompressed_bytes = 0;
  int64_t table_bytes = 0;
  // threads
  int64_t cores = 0;
  int64_t shards = 0;
  int64_t io_threads = 0;
  // durability
  std::string sync_strategy;
  // storage
  int64_t free_bytes_reserve = 0;
  int64_t scrub_bytes_per_second = 0;  // can be kAutomatic
  int64_t old_reads_percent = 0;
  // tier
  std::string tier_url;  // empty: no bucket
  std::string tier_region;
  std::string tier_ca;
  std::string tier_keys_file;
  std::string tier_role;
  std::string tier_token_file;
  std::string tier_sts_url;
  std::string tier_encryption;
  std::string tier_kms_key;
  std::string tier_storage_class;
  std::string tier_checksum;
  int64_t tier_connect_timeout_ms = 0;
  int64_t tier_object_bytes = 0;
  int64_t tier_upload_after_ms = 0;
  int64_t tier_cache_bytes = 0;
  // mirror
  std::string mirror_sources;  // empty: none
  // groups
  int64_t groups_offsets_retention_ms = 0;
  // startup, shutdown
  int64_t startup_in_sync_timeout_ms = 0;  // 0: /readyz doesn't wait
  int64_t shutdown_timeout_ms = 0;
  // rpc
  bool reflection = false;
  // topic
  std::map<std::string, std::string> topic_defaults;

  // LoadConfig() also gives its numbers to the keys above that were "auto".
  Sizing sizing;
};

enum class KeyType : uint8_t { kString, kInteger, kBytes, kMilliseconds, kBool, kEnum, kAddress };

struct ConfigKey {
  std::string_view section;
  std::string_view name;
  KeyType type;
  std::string_view default_value;
  int64_t min;  // of numbers
  int64_t max;
  std::string_view allowed;  // of kEnum, separated by '|'
  std::string_view meaning;
  // Exactly one is set, as the type says (bool for kBool).
  int64_t BrokerConfig::*number;
  std::string BrokerConfig::*text;
  bool BrokerConfig::*flag;
};
std::span<const ConfigKey> ConfigKeys();

// A configuration and the source of each value.
struct LoadedConfig {
  BrokerConfig config;
  struct Value {
    std::string key;   // "limits.request_bytes"
    std::string text;  // as TOML, e.g. 16777216 or "sync"
    std::string note;  // e.g. "16 MiB"; can be empty
    std::string
        origin;  // "default", "file broker.toml:12", "environment CATAMARAN_...", "flag --..."
  };
  std::vector<Value> values;  // in the order of the table, topic settings last
};

struct ConfigSources {
  std::string file_name;  // for messages; empty: no file
  std::string file_text;
  std::map<std::string, std::string> environment;  // all variables; other programs' are ignored
  std::vector<std::pair<std::string, std::string>> flags;  // "section.name", value
  Machine machine = {};
};
inline constexpr size_t kConfigFileBytesMax = 1 << 20;

// kInvalidConfig: an unknown key (with the most similar one, and file and line), a value of the
// wrong type or out of range, or values that contradict each other. Pure.
absl::StatusOr<LoadedConfig> LoadConfig(const ConfigSources& sources);

// The "section.name" of a short flag such as "data" or "node-id"; empty if there is none.
std::string_view KeyOfFriendlyFlag(std::string_view flag);

// The table of keys and --help, as text.
std::string PrintConfig(const LoadedConfig& loaded);  // TOML with a comment per line
std::string ConfigReference();                        // the tables of docs/configuration.md
std::string SampleConfig();                           // a file with every key explained
std::string HelpText();

// Whether `host` means all addresses of a machine, as 0.0.0.0 and :: do. A server can listen on it,
// but other machines can't connect to it.
bool IsWildcard(const std::string& host);

// Explains why `path` is probably a mistake: it begins with '~' or a variable, which only a shell
// replaces. Empty: the path is fine.
std::string PathTrouble(std::string_view path);

// An entry of cluster.founders.
struct ConfiguredFounder {
  int32_t node = 0;
  std::string endpoint;
};
// "1@a:7402,2@b:7402,3@c:7402"; empty: none. kInvalidConfig for anything else, for a node or an
// address that is listed twice, and for more than seven founders.
absl::StatusOr<std::vector<ConfiguredFounder>> ParseFounders(std::string_view text);
// "a:7402,b:7402"; empty: none. kInvalidConfig for anything else and for more than 32.
absl::StatusOr<std::vector<std::string>> ParseSeeds(std::string_view text);
// "3,4"; empty: none. nullopt for anything else.
std::optional<std::vector<int32_t>> ParseBrokerIds(std::string_view text);
// Where peers connect: listen.peer, or the address derived from listen.client.
HostPort PeerListenAddress(const BrokerConfig& config);
// Where followers connect: listen.replication, or the address derived from listen.peer.
HostPort ReplicationListenAddress(const BrokerConfig& config);

}  // namespace catamaran::broker
