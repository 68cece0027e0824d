#include "broker/config/config_keys.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/text.h"
#include "base/utf8.h"
#include "metadata/image/commands.h"
#include "metadata/image/nearest_name.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker {
namespace {

using Config = BrokerConfig;
using enum KeyType;

constexpr int64_t kKiB = 1 << 10;
constexpr int64_t kMiB = 1 << 20;
constexpr int64_t kGiB = 1 << 30;

constexpr ConfigKey Number(std::string_view section, std::string_view name, KeyType type,
                           std::string_view default_value, int64_t min, int64_t max,
                           std::string_view meaning, int64_t Config::*member) {
  return {section, name, type, default_value, min, max, "", meaning, member, nullptr, nullptr};
}
constexpr ConfigKey Text(std::string_view section, std::string_view name, KeyType type,
                         std::string_view default_value, std::string_view allowed,
                         std::string_view meaning, std::string Config::*member) {
  return {section, name, type, default_value, 0, 0, allowed, meaning, nullptr, member, nullptr};
}
constexpr ConfigKey Flag(std::string_view section, std::string_view name,
                         std::string_view default_value, std::string_view meaning,
                         bool Config::*member) {
  return {section, name, kBool, default_value, 0, 0, "", meaning, nullptr, nullptr, member};
}

constexpr ConfigKey kKeys[] = {
    Number("node", "id", kInteger, "1", 0, 2'147'483'647,
           "Id of this broker, unique in the cluster. A data directory keeps the id that it was "
           "created with.",
           &Config::node_id),
    Text("node", "rack", kString, "", "",
         "Location of the broker, such as an availability zone. The replicas of a partition are "
         "placed on brokers in different racks.",
         &Config::node_rack),
    Text("cluster", "id", kString, "", "",
         "UUID of the cluster that this broker must belong to. If it is set, a new broker joins "
         "only this cluster and doesn't create one. Empty: any cluster.",
         &Config::cluster_id),
    Text("cluster", "founders", kString, "", "",
         "The first voters of a new cluster, such as '1@a:7402,2@b:7402,3@c:7402'. Use the same "
         "list on each of them. It is read only at the first start. If it and cluster.seeds are "
         "empty, the broker creates a cluster of its own.",
         &Config::cluster_founders),
    Text("cluster", "seeds", kString, "", "",
         "Peer addresses of some brokers of an existing cluster, such as 'a:7402,b:7402'. A new "
         "broker joins through them. A broker also uses them to find the others after their "
         "addresses changed.",
         &Config::cluster_seeds),
    Number("cluster", "session_timeout_ms", kMilliseconds, "3s", 200, 300'000,
           "The controller fences a broker that sends no heartbeat for this long, and the broker's "
           "partitions fail over. If its connection was closed, one sixth of this time is enough. "
           "Use the same value on all brokers.",
           &Config::cluster_session_timeout_ms),
    Number("cluster", "leader_rebalance_interval_ms", kMilliseconds, "60s", 0, 86'400'000,
           "How often leadership moves back to the preferred leaders, which are the first replicas "
           "of the partitions. 0: never.",
           &Config::cluster_leader_rebalance_interval_ms),
    Number("quorum", "voters", kInteger, "0", 0, 7,
           "Number of voters in the metadata quorum: 1, 3, 5 or 7. The controller makes brokers "
           "voters as they join. 0: keeps the current number, rounded up to an odd number of at "
           "least 3.",
           &Config::quorum_voters),
    Number("quorum", "dead_after_ms", kMilliseconds, "30s", 1'000, 86'400'000,
           "If a voter doesn't answer for this long, another broker replaces it as a voter.",
           &Config::quorum_dead_after_ms),
    Number("quorum", "election_timeout_ms", kMilliseconds, "1s", 100, 60'000,
           "How long a voter waits for a heartbeat of the quorum's leader before it starts an "
           "election. The leader sends ten heartbeats in this time. Use the same value on all "
           "brokers.",
           &Config::quorum_election_timeout_ms),
    Text("data", "directory", kString, "./catamaran-data", "",
         "Directory of all data. It is created if it is missing. Only one process can use it at a "
         "time.",
         &Config::data_directory),
    Flag("data", "accept_loss", "false",
         "Confirms that the broker's previous data directory is lost permanently. Without this, a "
         "broker doesn't start with an empty directory while the previous one has the only copy of "
         "a partition, because a volume might just not be mounted.",
         &Config::data_accept_loss),
    Text("listen", "client", kAddress, "127.0.0.1:7400", "",
         "Address and port of the gRPC API. Port 0: any free port.", &Config::listen_client),
    Text("listen", "http", kAddress, "127.0.0.1:7401", "",
         "Address and port of /metrics, /livez, /readyz and /startupz. Port 0: any free port.",
         &Config::listen_http),
    Text("listen", "peer", kString, "", "",
         "Address and port for other brokers. It has no encryption and no authentication, so use "
         "it only on a trusted network. Empty: the address of listen.client, with its port plus 2. "
         "Port 0: any free port.",
         &Config::listen_peer),
    Text("listen", "replication", kString, "", "",
         "Address and port at which other brokers copy partitions and forward requests of clients. "
         "Like listen.peer, it has no encryption and no authentication. Empty: the address of "
         "listen.peer, with its port plus 1 or a free port. Port 0: any free port.",
         &Config::listen_replication),
    Text("listen", "kafka", kString, "", "",
         "Address and port for clients that use Kafka's protocol, such as 127.0.0.1:9092. Set it "
         "on all brokers or on none. Empty: off. Port 0: any free port.",
         &Config::listen_kafka),
    Text("advertised", "client", kString, "", "",
         "HOST:PORT at which clients connect to this broker. Empty: listen.client, or this "
         "machine's name if that is a wildcard address. Port 0: the port that the broker listens "
         "on.",
         &Config::advertised_client),
    Text("advertised", "peer", kString, "", "",
         "HOST:PORT at which other brokers connect to this broker. Empty: listen.peer, or this "
         "machine's name if that is a wildcard address. Port 0: the port that the broker listens "
         "on.",
         &Config::advertised_peer),
    Text("advertised", "replication", kString, "", "",
         "HOST:PORT at which other brokers copy partitions and forward requests of clients. Empty: "
         "the host of advertised.peer, with the port of listen.replication. Port 0: the port that "
         "the broker listens on.",
         &Config::advertised_replication),
    Text("advertised", "kafka", kString, "", "",
         "HOST:PORT at which Kafka clients connect to this broker. Empty: listen.kafka, or the "
         "host of advertised.client if that is a wildcard address. Port 0: the port that the "
         "broker listens on.",
         &Config::advertised_kafka),
    Flag("kafka", "auto_create_topics", "true",
         "Creates a topic with the default settings when a Kafka client uses it and allows that.",
         &Config::kafka_auto_create_topics),
    Number(
        "kafka", "request_bytes", kBytes, "100MiB", 9 * kMiB, kGiB,
        "Maximum size of a request of a Kafka client. limits.request_bytes counts if it's higher.",
        &Config::kafka_request_bytes),
    Text("log", "level", kEnum, "info", "debug|info|warning|error",
         "Lowest severity that is logged.", &Config::log_level),
    Text("log", "format", kEnum, "text", "text|json",
         "Format of the log, which has one line per event on standard error.", &Config::log_format),
    Number("limits", "request_bytes", kBytes, "16MiB", 9 * kMiB, 64 * kMiB,
           "Maximum size of a gRPC message, sent or received. It must be higher than the largest "
           "batch (8 MiB).",
           &Config::request_bytes),
    Number("limits", "connection_inflight_bytes", kBytes, "64MiB", kMiB, 4 * kGiB,
           "Limit for the bytes of one connection: requests in progress, and records that were "
           "sent but not yet received. Above it, requests are rejected (OVERLOADED) or wait.",
           &Config::connection_inflight_bytes),
    Number("limits", "inflight_bytes", kBytes, "256MiB", kMiB, 64 * kGiB,
           "The same limit for all connections together. When writes have filled it, reads have a "
           "quarter more, and other requests an eighth. It also limits, separately, the records "
           "that were read from the logs but not yet sent, and Kafka requests that haven't begun.",
           &Config::inflight_bytes),
    Number("limits", "connections", kInteger, "10000", 1, 1'000'000,
           "Maximum number of connections that have a request or stream in progress.",
           &Config::connections),
    Number("limits", "streams_per_connection", kInteger, "1000", 1, 100'000,
           "Maximum number of open streams per connection.", &Config::streams_per_connection),
    Number("limits", "streams", kInteger, "10000", 1, 1'000'000,
           "Maximum number of open streams, for all connections together.", &Config::streams),
    Number("limits", "calls", kInteger, "50000", 1, 1'000'000,
           "Maximum number of concurrent requests and streams, for all connections together.",
           &Config::calls),
    Number("limits", "partitions", kInteger, "20000", 1, 1'000'000,
           "Maximum number of partitions in the cluster.", &Config::partitions),
    Number("limits", "metadata_watches", kInteger, "1000", 1, 100'000,
           "Maximum number of concurrent WatchMetadata streams.", &Config::metadata_watches),
    Number("limits", "decompressed_bytes", kBytes, "64MiB", kMiB, kGiB,
           "Maximum size of a batch after decompression. Larger batches are rejected.",
           &Config::decompressed_bytes),
    Number("threads", "shards", kInteger, "0", 0, 64,
           "Number of threads that manage partitions. 0: one per processor core, at most 64.",
           &Config::shards),
    Number("threads", "io", kInteger, "2", 1, 64,
           "Number of threads for writes, for syncs and for reads from disk: this many for each.",
           &Config::io_threads),
    Text("durability", "sync_strategy", kEnum, "adaptive", "fdatasync|syncfs|adaptive",
         "How a group of writes is synced to disk. fdatasync: one call per file. syncfs: one call "
         "for the whole file system. adaptive: fdatasync for few files, syncfs for many.",
         &Config::sync_strategy),
    Number("storage", "free_bytes_reserve", kBytes, "64MiB", 0, 1024 * kGiB,
           "Free space to keep on the disk of the data directory. When less would be left, writes "
           "are rejected (STORAGE_FULL), while reads, deletion and metadata changes still work. 0: "
           "writes are rejected only when the disk is full.",
           &Config::free_bytes_reserve),
    Number("storage", "scrub_bytes_per_second", kBytes, "16MiB", 0, 1024 * kGiB,
           "Speed at which stored records are verified once a day, in bytes per second. 0: they "
           "aren't verified.",
           &Config::scrub_bytes_per_second),
    Number("groups", "offsets_retention_ms", kMilliseconds, "168h", 60'000, 315'360'000'000,
           "A consumer group without members is deleted, with its committed offsets, if it has "
           "committed none for this long. Use the same value on all brokers.",
           &Config::groups_offsets_retention_ms),
    Number("startup", "in_sync_timeout_ms", kMilliseconds, "600s", 0, 86'400'000,
           "How long /readyz fails after a start while the broker's replicas aren't in sync yet. A "
           "rolling restart waits for this. 0: /readyz doesn't wait for the replicas.",
           &Config::startup_in_sync_timeout_ms),
    Number("shutdown", "timeout_ms", kMilliseconds, "30s", 100, 600'000,
           "Time limit for a clean stop after SIGTERM or SIGINT. When it is over, the process "
           "exits immediately, as in a crash.",
           &Config::shutdown_timeout_ms),
    Flag("rpc", "reflection", "true",
         "Whether the broker serves gRPC reflection (v1alpha), for tools such as grpcurl.",
         &Config::reflection),
};

struct FriendlyFlag {
  std::string_view flag;
  std::string_view key;
};
constexpr FriendlyFlag kFriendlyFlags[] = {
    {"data", "data.directory"},  {"node-id", "node.id"},
    {"rack", "node.rack"},       {"cluster-id", "cluster.id"},
    {"listen", "listen.client"}, {"http", "listen.http"},
    {"peer", "listen.peer"},     {"founders", "cluster.founders"},
    {"seeds", "cluster.seeds"},  {"advertise", "advertised.client"},
    {"log-level", "log.level"},  {"log-format", "log.format"},
};

absl::Status Invalid(const ConfigKey& key, std::string_view text, std::string_view why) {
  std::string shown(text.substr(0, 100));
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", shown, "' isn't a valid value for '", FullName(key), "': ", why),
                   {{"key", FullName(key)}, {"value", shown}});
}

struct Unit {
  std::string_view suffix;
  int64_t factor;
};
// Longest suffixes first.
constexpr Unit kByteUnits[] = {{"GiB", kGiB}, {"MiB", kMiB}, {"KiB", kKiB}, {"B", 1}};
constexpr Unit kTimeUnits[] = {{"ms", 1}, {"min", 60'000}, {"s", 1'000}, {"h", 3'600'000}};

std::optional<int64_t> ParseWithUnit(std::string_view text, std::span<const Unit> units) {
  int64_t factor = 1;
  for (const Unit& unit : units) {
    if (!text.ends_with(unit.suffix)) continue;
    text = StripSpaces(text.substr(0, text.size() - unit.suffix.size()));
    factor = unit.factor;
    break;
  }
  std::optional<int64_t> number = ParseNumber<int64_t>(text);
  if (!number || *number > INT64_MAX / factor || *number < INT64_MIN / factor) return std::nullopt;
  return *number * factor;
}

absl::StatusOr<ParsedValue> ParseNumberValue(const ConfigKey& key, std::string_view text) {
  std::span<const Unit> units;
  if (key.type == kBytes) units = kByteUnits;
  if (key.type == kMilliseconds) units = kTimeUnits;
  std::optional<int64_t> number = ParseWithUnit(text, units);
  std::string range = Cat(key.min, " to ", key.max);
  if (key.type == kBytes) range = Cat(FormatBytes(key.min), " to ", FormatBytes(key.max));
  if (key.type == kMilliseconds) {
    range = Cat(FormatMilliseconds(key.min), " to ", FormatMilliseconds(key.max));
  }
  if (!number) {
    return Invalid(key, text, Cat("use ", TypeName(key.type), " from ", range, "."));
  }
  if (*number < key.min || *number > key.max) {
    return Invalid(key, text, Cat("it is out of range. Use ", range, "."));
  }
  ParsedValue value;
  value.number = *number;
  return value;
}

absl::Status CheckText(const ConfigKey& key, std::string_view text) {
  bool printable = std::all_of(text.begin(), text.end(),
                               [](char c) { return static_cast<unsigned char>(c) >= ' '; });
  if (!printable || !IsUtf8(text) || text.size() > 1'000) {
    return Invalid(key, "?", "use printable text in UTF-8 of at most 1,000 bytes.");
  }
  if (key.type == kEnum) {
    std::vector<std::string_view> allowed = Split(key.allowed, '|');
    if (std::find(allowed.begin(), allowed.end(), text) == allowed.end()) {
      std::string listed;
      for (std::string_view each : allowed) listed = Cat(listed, listed.empty() ? "" : ", ", each);
      return Invalid(key, text, Cat("use one of ", listed, "."));
    }
  }
  const bool may_be_empty = key.section == "listen" || key.section == "advertised";
  const bool is_address = key.type == kAddress || (may_be_empty && !text.empty());
  if (is_address && !ParseHostPort(text).ok()) {
    return Invalid(key, text, "use HOST:PORT, such as 127.0.0.1:7400 or [::]:7400.");
  }
  const bool is_advertised = key.section == "advertised" && !text.empty();
  if (is_advertised && IsWildcard(ParseHostPort(text)->host)) {
    return Invalid(key, text,
                   "it is a wildcard address, and others can't connect to it. Use a name or "
                   "address at which they can reach this broker.");
  }
  if (key.text == &Config::cluster_id && !text.empty() && !Uuid::FromString(text)) {
    return Invalid(key, text, "use a UUID of 36 characters.");
  }
  if (key.text == &Config::cluster_founders) {
    if (const absl::Status status = ParseFounders(text).status(); !status.ok()) {
      return Invalid(key, text,
                     Cat(FromAbsl(status.message()),
                         " Use up to seven entries ID@HOST:PORT with different broker ids and "
                         "addresses, separated by commas."));
    }
  }
  if (key.text == &Config::cluster_seeds) {
    if (const absl::Status status = ParseSeeds(text).status(); !status.ok()) {
      return Invalid(
          key, text,
          Cat(FromAbsl(status.message()), " Use up to 32 entries HOST:PORT, separated by commas."));
    }
  }
  if (key.text == &Config::data_directory) {
    if (text.empty()) return Invalid(key, text, "use the path of a directory.");
    if (const std::string trouble = PathTrouble(text); !trouble.empty()) {
      return Invalid(key, text, trouble);
    }
  }
  if (key.text == &Config::node_rack && text.size() > metadata::kBrokerRackBytesMax) {
    return Invalid(key, text, Cat("use at most ", metadata::kBrokerRackBytesMax, " characters."));
  }
  return absl::OkStatus();
}

}  // namespace

std::span<const ConfigKey> ConfigKeys() { return kKeys; }

std::string FullName(const ConfigKey& key) { return Cat(key.section, ".", key.name); }

std::string EnvironmentName(std::string_view full_name) {
  std::string name(kEnvironmentPrefix);
  for (char c : full_name) {
    bool is_letter = c >= 'a' && c <= 'z';
    name += is_letter ? static_cast<char>(c - 'a' + 'A') : (c == '.' || c == '-' ? '_' : c);
  }
  return name;
}

const ConfigKey* FindKey(std::string_view full_name) {
  for (const ConfigKey& key : kKeys) {
    if (FullName(key) == full_name) return &key;
  }
  return nullptr;
}

KeyHint HintForKey(std::string_view full_name) {
  std::vector<std::string> names;
  std::string of_section;
  const std::string_view section = full_name.substr(0, full_name.find('.'));
  for (const ConfigKey& key : kKeys) {
    names.push_back(FullName(key));
    if (key.section == section) of_section += Cat(of_section.empty() ? "" : ", ", key.name);
  }
  for (const auto& definition : metadata::TopicConfigDefinitions()) {
    names.push_back(Cat(kTopicSection, ".", definition.name));
  }
  const std::vector<std::string_view> views(names.begin(), names.end());
  const std::string_view nearest = metadata::NearestName(full_name, views);
  const bool is_near = nearest.starts_with(full_name) ||
                       metadata::EditDistance(full_name, nearest) <= 1 + full_name.size() / 8;
  if (!is_near && !of_section.empty()) {
    return {"", Cat("The keys of [", section, "] are ", of_section, ".")};
  }
  if (!is_near && metadata::DidYouMean(full_name, nearest).empty())
    return {"", "catamarand --help lists all keys."};
  return {std::string(nearest), Cat("Did you mean '", nearest, "'?")};
}

std::string_view KeyOfFriendlyFlag(std::string_view flag) {
  for (const FriendlyFlag& friendly : kFriendlyFlags) {
    if (friendly.flag == flag) return friendly.key;
  }
  return "";
}

absl::StatusOr<ParsedValue> ParseValue(const ConfigKey& key, std::string_view text) {
  if (key.number != nullptr) return ParseNumberValue(key, text);
  ParsedValue value;
  if (key.flag != nullptr) {
    if (text != "true" && text != "false") return Invalid(key, text, "use true or false.");
    value.flag = text == "true";
    return value;
  }
  CATAMARAN_RETURN_IF_ERROR(CheckText(key, text));
  value.text = std::string(text);
  return value;
}

void Store(const ConfigKey& key, const ParsedValue& value, BrokerConfig* config) {
  if (key.number != nullptr) config->*key.number = value.number;
  if (key.text != nullptr) config->*key.text = value.text;
  if (key.flag != nullptr) config->*key.flag = value.flag;
}

std::string QuoteToml(std::string_view text) {
  std::string out = "\"";
  for (char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"";
}

std::string AsToml(const ConfigKey& key, const BrokerConfig& config) {
  if (key.number != nullptr) return Cat(config.*key.number);
  if (key.flag != nullptr) return config.*key.flag ? "true" : "false";
  return QuoteToml(config.*key.text);
}

std::string AsNote(const ConfigKey& key, const BrokerConfig& config) {
  if (key.type == kBytes) return FormatBytes(config.*key.number);
  if (key.type == kMilliseconds) return FormatMilliseconds(config.*key.number);
  return "";
}

std::string FormatBytes(int64_t bytes) {
  for (const Unit& unit : kByteUnits) {
    if (bytes >= unit.factor && bytes % unit.factor == 0) {
      return Cat(bytes / unit.factor, " ", unit.suffix);
    }
  }
  return Cat(bytes, " B");
}

std::string FormatMilliseconds(int64_t ms) {
  return ms >= 1'000 && ms % 1'000 == 0 ? Cat(ms / 1'000, " s") : Cat(ms, " ms");
}

std::string_view TypeName(KeyType type) {
  switch (type) {
    case kString:
      return "text";
    case kInteger:
      return "a whole number";
    case kBytes:
      return "bytes (or with KiB, MiB, GiB)";
    case kMilliseconds:
      return "milliseconds (or with ms, s, min, h)";
    case kBool:
      return "true or false";
    case kEnum:
      return "one of";
    case kAddress:
      return "host:port";
  }
  return "";
}

}  // namespace catamaran::broker
