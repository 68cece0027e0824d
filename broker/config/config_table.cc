// The table of keys.
#include "broker/config/config_keys.h"

namespace catamaran::broker {
namespace {

using Config = BrokerConfig;
using enum KeyType;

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
    Text("cluster", "missing_brokers", kString, "", "",
         "Only for an upgrade that needs a stop of all brokers: the ids of those that can't be "
         "started, such as '3,4'. The upgrade doesn't wait for them. Use the same value on all "
         "other brokers.",
         &Config::cluster_missing_brokers),
    Number("cluster", "session_timeout_ms", kMilliseconds, "3s", 200, 300'000,
           "The controller fences a broker that sends no heartbeat for this long, and the broker's "
           "partitions fail over. If its connection was closed, one sixth of this time is enough. "
           "Use the same value on all brokers.",
           &Config::cluster_session_timeout_ms),
    Number("cluster", "leader_rebalance_interval_ms", kMilliseconds, "60s", 0, 86'400'000,
           "How often leadership moves back to the preferred leaders, which are the first replicas "
           "of the partitions. 0: never.",
           &Config::cluster_leader_rebalance_interval_ms),
    Number(
        "cluster", "rebalance_bytes_per_second", kBytes, "0", 0, 1024 * kGiB,
        "Above 0, the cluster moves partitions by itself when its data is spread unevenly, as "
        "after a broker was added. Each broker then sends the copies for all moves at this speed, "
        "unless moves.bytes_per_second is set. Use the same value on all brokers.",
        &Config::cluster_rebalance_bytes_per_second),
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
         "Address and port for other brokers. Without tls.brokers, use "
         "it only on a trusted network. Empty: the address of listen.client, with its port plus 2. "
         "Port 0: any free port.",
         &Config::listen_peer),
    Text("listen", "replication", kString, "", "",
         "Address and port at which other brokers copy partitions and forward requests of clients. "
         "tls.brokers protects it. Empty: the address of "
         "listen.peer, with its port plus 1 or a free port. Port 0: any free port.",
         &Config::listen_replication),
    Text("listen", "kafka", kString, "", "",
         "Address and port for clients that use Kafka's protocol, such as 127.0.0.1:9092. Set it "
         "on all brokers or on none. Empty: off. Port 0: any free port.",
         &Config::listen_kafka),
    Text("listen", "console", kString, "", "",
         "Address and port of the web console and the HTTP API, such as 127.0.0.1:7404. Empty: "
         "off. Port 0: any free port.",
         &Config::listen_console),
    Text("listen", "schemas", kString, "", "",
         "Address and port of the schema registry's REST API, such as 127.0.0.1:8081. Empty: off. "
         "Port 0: any free port.",
         &Config::listen_schemas),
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
    Text("tls", "certificate", kString, "", "",
         "PEM file with this broker's certificate, then those that issued it. The broker notices "
         "within seconds when the files of this section are replaced.",
         &Config::tls_certificate),
    Text("tls", "key", kString, "", "",
         "PEM file with the certificate's private key, without a passphrase.", &Config::tls_key),
    Text("tls", "ca", kString, "", "",
         "PEM file with the authorities that issue the certificates of clients and brokers. Empty: "
         "clients can't log in by certificate.",
         &Config::tls_ca),
    Text("tls", "client", kEnum, "off", "off|optional|required",
         "TLS on listen.client. optional: with and without it, on the same port.",
         &Config::tls_client),
    Text("tls", "kafka", kEnum, "off", "off|optional|required", "TLS on listen.kafka.",
         &Config::tls_kafka),
    Text("tls", "http", kEnum, "off", "off|optional|required", "TLS on listen.http.",
         &Config::tls_http),
    Text("tls", "console", kEnum, "off", "off|optional|required", "TLS on listen.console.",
         &Config::tls_console),
    Text("tls", "schemas", kEnum, "off", "off|optional|required", "TLS on listen.schemas.",
         &Config::tls_schemas),
    Text("tls", "brokers", kEnum, "off", "off|optional|required",
         "Mutual TLS on listen.peer and listen.replication. A running cluster goes to optional on "
         "all brokers first.",
         &Config::tls_brokers),
    Text(
        "tls", "broker_name", kString, "broker.catamaran.internal", "",
        "A DNS name that each broker's certificate must have, and no client's. It needn't resolve.",
        &Config::tls_broker_name),
    Text("tls", "broker_certificate", kString, "", "",
         "The certificate for other brokers. Empty: tls.certificate.",
         &Config::tls_broker_certificate),
    Text("tls", "broker_key", kString, "", "", "Its private key.", &Config::tls_broker_key),
    Text("tls", "broker_ca", kString, "", "",
         "The authorities of the brokers' certificates. Empty: tls.ca.", &Config::tls_broker_ca),
    Text("security", "profile", kEnum, "production", "open|production",
         "production: the broker doesn't start while a listener beyond loopback lacks TLS, logins "
         "or permissions. open: it starts, and whoever reaches such a listener can read, change "
         "and delete everything.",
         &Config::security_profile),
    Text("security", "login", kEnum, "off", "off|optional|required",
         "Whether clients log in. optional: a client without a login is User:ANONYMOUS.",
         &Config::security_login),
    Text("security", "mechanisms", kString,
         "certificate,scram-sha-256,scram-sha-512,plain,oauthbearer", "",
         "The kinds of login, separated by commas. On gRPC and HTTP, plain is a password and "
         "oauthbearer is an OIDC token.",
         &Config::security_mechanisms),
    Text(
        "security", "certificate_name", kEnum, "subject", "subject|cn|uri|dns|email",
        "What names the user of a client's certificate: its subject, its common name, or its first "
        "alternative name of that kind. Use the same on all brokers.",
        &Config::security_certificate_name),
    Text("security", "permissions", kEnum, "off", "off|log|enforce",
         "Whether ACLs decide what a client can do. log: allows everything, and counts and audits "
         "what enforce would deny. The default is enforce if a listener requires logins.",
         &Config::security_permissions),
    Text(
        "security", "admins", kString, "", "",
        "Principals that can do everything, separated by semicolons, such as 'User:ada;Group:ops'.",
        &Config::security_admins),
    Text("security", "admin_user", kString, "admin", "",
         "Name of the first administrator, who exists while there is a password for it.",
         &Config::security_admin_user),
    Text("security", "admin_password_file", kString, "", "",
         "File with the first administrator's password. Or set the variable "
         "CATAMARAN_ADMIN_PASSWORD. Use the same password on all brokers.",
         &Config::security_admin_password_file),
    Number("security", "token_lifetime_ms", kMilliseconds, "15min", 1'000, 86'400'000,
           "How long the tokens of the call Login are valid.", &Config::security_token_lifetime_ms),
    Number("security", "stale_after_ms", kMilliseconds, "5min", 5'000, 604'800'000,
           "A broker that enforces permissions and has had no contact with the controller for this "
           "long refuses all but administrators, since their rights might have changed.",
           &Config::security_stale_after_ms),
    Flag("security", "metrics_login", "false",
         "Whether /metrics needs a login, and the right to describe the cluster. Probes answer "
         "anybody. The default is true if security.login is required.",
         &Config::security_metrics_login),
    Text("oidc", "issuer", kString, "", "",
         "URL of the OIDC provider whose tokens are logins, exactly as in their claim iss. Empty: "
         "off.",
         &Config::oidc_issuer),
    Text("oidc", "audience", kString, "", "",
         "What a token's claim aud must contain, or client_id if it has no aud. Separate several "
         "by commas.",
         &Config::oidc_audience),
    Text("oidc", "keys_url", kString, "", "",
         "URL of the provider's keys (JWKS). Empty: the one that the issuer names.",
         &Config::oidc_keys_url),
    Text("oidc", "keys_file", kString, "", "",
         "File with the provider's keys (JWKS), instead of a URL. It's read again as they would be "
         "fetched.",
         &Config::oidc_keys_file),
    Text("oidc", "token_file", kString, "", "",
         "File with a token for fetching the provider's keys, as Kubernetes requires. Empty: none.",
         &Config::oidc_token_file),
    Text("oidc", "ca", kString, "", "",
         "PEM file with the authorities of the provider's certificate. Empty: the system's.",
         &Config::oidc_ca),
    Text("oidc", "user_claim", kString, "sub", "", "The claim with the user's name.",
         &Config::oidc_user_claim),
    Text("oidc", "groups_claim", kString, "groups", "", "The claim with the user's groups.",
         &Config::oidc_groups_claim),
    Text("console", "hosts", kString, "", "",
         "Names by which browsers and curl reach listen.console, separated by commas, such as "
         "'logs.example.org'. IP addresses, localhost and this broker's advertised names always "
         "work.",
         &Config::console_hosts),
    Number("console", "login_lifetime_ms", kMilliseconds, "8h", 1'000, 86'400'000,
           "How long a login to the console by password lasts.",
           &Config::console_login_lifetime_ms),
    Text("console", "oidc_client_id", kString, "", "",
         "The console's client id at oidc.issuer. Empty: the console offers no login there.",
         &Config::console_oidc_client_id),
    Text("console", "oidc_secret_file", kString, "", "",
         "File with that client's secret. Empty: it is a public client.",
         &Config::console_oidc_secret_file),
    Text("console", "oidc_scopes", kString, "openid", "",
         "The scopes that the console asks the provider for, separated by spaces.",
         &Config::console_oidc_scopes),
    Text("console", "oidc_parameters", kString, "", "",
         "Further parameters of the console's login at the provider, separated by spaces, such as "
         "'audience=https://logs.example.org' for Auth0.",
         &Config::console_oidc_parameters),
    Text("audit", "file", kString, "", "",
         "File of the audit log, which has JSON lines. '-': standard output. Empty: off.",
         &Config::audit_file),
    Number("audit", "file_bytes", kBytes, "100MiB", 64 * kKiB, 1024 * kGiB,
           "Size at which the file is renamed to FILE.1, and a new one begins.",
           &Config::audit_file_bytes),
    Number("audit", "files", kInteger, "10", 2, 1'000, "Number of files to keep.",
           &Config::audit_files),
    Flag("kafka", "auto_create_topics", "true",
         "Creates a topic with the default settings when a Kafka client uses it and allows that.",
         &Config::kafka_auto_create_topics),
    Number("kafka", "request_bytes", kBytes, "100MiB", 9 * kMiB, kGiB,
           "Maximum size of a request of a Kafka client. The limit for a gRPC message counts if "
           "it's higher.",
           &Config::kafka_request_bytes),
    Text("log", "level", kEnum, "info", "debug|info|warning|error",
         "Lowest severity that is logged.", &Config::log_level),
    Text("log", "format", kEnum, "text", "text|json",
         "Format of the log, which has one line per event on standard error.", &Config::log_format),
    Number(
        "limits", "memory_bytes", kBytes, "auto", 128 * kMiB, 65'536 * kGiB,
        "The memory that the broker sizes its caches and limits for. auto: that of its container "
        "or machine.",
        &Config::memory_bytes),
    Number("limits", "request_bytes", kBytes, "16MiB", 9 * kMiB, 64 * kMiB,
           "Maximum size of a gRPC message. While the cluster's limits.batch_bytes is above 8 MiB, "
           "a message can also have 4 MiB more than that.",
           &Config::request_bytes),
    Number("limits", "connection_inflight_bytes", kBytes, "auto", kMiB, 4 * kGiB,
           "Limit for the bytes of one connection: requests in progress, and records that were "
           "sent but not yet received. Above it, requests are rejected (OVERLOADED) or wait. auto: "
           "64 MiB, or less with under 4 GiB of memory, but at least limits.request_bytes.",
           &Config::connection_inflight_bytes),
    Number("limits", "inflight_bytes", kBytes, "auto", kMiB, 64 * kGiB,
           "The same limit for all connections together. When writes have filled it, reads have a "
           "quarter more, and other requests an eighth. It also limits, separately, the records "
           "that were read from the logs but not yet sent, Kafka requests that haven't begun, "
           "requests above 16 MiB, and such answers. "
           "auto: a sixteenth of the memory, from limits.request_bytes to 256 MiB. With over "
           "8 cores, it can be up to 32 MiB for each.",
           &Config::inflight_bytes),
    Number("limits", "connections", kInteger, "10000", 1, 1'000'000,
           "Maximum number of connections that have a request or stream in progress.",
           &Config::connections),
    Number("limits", "connections_per_address", kInteger, "0", 0, 1'000'000,
           "Maximum number of open connections of clients from one IP address. 0: no limit.",
           &Config::connections_per_address),
    Number("limits", "login_timeout_ms", kMilliseconds, "10s", 100, 600'000,
           "Time that a new connection has for its TLS handshake and its login.",
           &Config::login_timeout_ms),
    Number("limits", "streams_per_connection", kInteger, "1000", 1, 100'000,
           "Maximum number of open streams per connection.", &Config::streams_per_connection),
    Number("limits", "streams", kInteger, "10000", 1, 1'000'000,
           "Maximum number of open streams, for all connections together.", &Config::streams),
    Number("limits", "calls", kInteger, "50000", 1, 1'000'000,
           "Maximum number of concurrent requests and streams, for all connections together.",
           &Config::calls),
    Number("limits", "partitions", kInteger, "100000", 1, 1'000'000,
           "Maximum number of partitions in the cluster.", &Config::partitions),
    Number("limits", "metadata_watches", kInteger, "1000", 1, 100'000,
           "Maximum number of concurrent WatchMetadata streams.", &Config::metadata_watches),
    Number("limits", "decompressed_bytes", kBytes, "64MiB", kMiB, kGiB,
           "Maximum size of a batch after decompression. Larger batches are rejected. While the "
           "cluster's limits.batch_bytes is above 8 MiB, a batch can also have eight times that, "
           "up to 120 MiB.",
           &Config::decompressed_bytes),
    Number("limits", "table_bytes", kBytes, "auto", kMiB, 1024 * kGiB,
           "Memory for the keys, values and request ids of all tables' partitions that this broker "
           "leads. Past it, write tables refuse growth, and read tables refuse look-ups. auto: a "
           "sixteenth of the memory, at most 512 MiB.",
           &Config::table_bytes),
    Number(
        "threads", "cores", kInteger, "auto", 1, 64,
        "The processor cores that the broker sizes its threads for. auto: those that it can use, "
        "but at most one for each 256 MiB of memory.",
        &Config::cores),
    Number("threads", "shards", kInteger, "0", 0, 64,
           "Number of threads that manage partitions. 0: one for each of threads.cores.",
           &Config::shards),
    Number("threads", "io", kInteger, "auto", 1, 64,
           "Number of threads for each of: small writes, large writes, syncs and reads from disk. "
           "Reads of old data have twice as many. auto: one for four cores, from 2 to 16.",
           &Config::io_threads),
    Text("durability", "sync_strategy", kEnum, "adaptive", "fdatasync|syncfs|adaptive",
         "How a group of writes is synced to disk. fdatasync: one call per file. syncfs: one call "
         "for the whole file system. adaptive: a journal for small writes; otherwise fdatasync for "
         "few files, syncfs for many.",
         &Config::sync_strategy),
    Number("storage", "free_bytes_reserve", kBytes, "64MiB", 0, 1024 * kGiB,
           "Free space to keep on the disk of the data directory. When less would be left, writes "
           "are rejected (STORAGE_FULL), while reads, deletion and metadata changes still work. 0: "
           "writes are rejected only when the disk is full.",
           &Config::free_bytes_reserve),
    Number("storage", "scrub_bytes_per_second", kBytes, "auto", 0, 1024 * kGiB,
           "Speed at which stored records are verified once a day, in bytes per second. 0: they "
           "aren't verified. auto: 16 MiB, or enough for all records in 12 hours.",
           &Config::scrub_bytes_per_second),
    Number("storage", "old_reads_percent", kInteger, "20", 1, 100,
           "Part of the time in which old records are read while that slows writes down, in "
           "percent. A higher value makes a replay faster, and the slowest writes slower. 100: no "
           "limit.",
           &Config::old_reads_percent),
    Number("groups", "offsets_retention_ms", kMilliseconds, "-1", 60'000, 315'360'000'000,
           "A consumer group is deleted, with its committed offsets, if it has had no members and "
           "no commits for this long. -1: offsets stay as long as their topic. Use the same value "
           "on all brokers.",
           &Config::groups_offsets_retention_ms),
    Number("startup", "in_sync_timeout_ms", kMilliseconds, "600s", 0, 86'400'000,
           "How long /readyz fails after a start while the broker's replicas aren't in sync yet. A "
           "rolling restart waits for this. 0: /readyz doesn't wait for the replicas.",
           &Config::startup_in_sync_timeout_ms),
    Number("shutdown", "timeout_ms", kMilliseconds, "30s", 100, 600'000,
           "Time limit for a clean stop after SIGTERM or SIGINT. When it is over, the process "
           "exits immediately, as in a crash.",
           &Config::shutdown_timeout_ms),
    Text("tier", "url", kString, "", "",
         "The bucket: s3://BUCKET/PREFIX for Amazon, https://HOST:PORT/BUCKET/PREFIX for another "
         "server, or file:///FOLDER. Empty: none.",
         &Config::tier_url),
    Text("tier", "region", kString, "", "",
         "Region of the bucket, which s3:// requires. Empty: us-east-1.", &Config::tier_region),
    Text("tier", "ca", kString, "", "",
         "PEM file with the authorities of the certificates of the store and of STS. Empty: the "
         "system's.",
         &Config::tier_ca),
    Text("tier", "keys_file", kString, "", "",
         "File with aws_access_key_id and aws_secret_access_key. A change needs no restart.",
         &Config::tier_keys_file),
    Text("tier", "role", kString, "", "",
         "ARN of the role for web identity. Empty: AWS_ROLE_ARN, for s3://.", &Config::tier_role),
    Text("tier", "token_file", kString, "", "",
         "File with the token for web identity. Empty: AWS_WEB_IDENTITY_TOKEN_FILE, for s3://.",
         &Config::tier_token_file),
    Text("tier", "sts_url", kString, "", "",
         "Where the token is exchanged for keys. Empty: Amazon's STS in the region, for s3://.",
         &Config::tier_sts_url),
    Text("tier", "encryption", kEnum, "default", "default|AES256|aws:kms|aws:kms:dsse",
         "Server-side encryption that each upload asks for. default: none is named, so the "
         "bucket's own setting applies.",
         &Config::tier_encryption),
    Text("tier", "kms_key", kString, "", "",
         "Id or ARN of the key for aws:kms and aws:kms:dsse. Empty: the store's default key.",
         &Config::tier_kms_key),
    Text("tier", "storage_class", kString, "", "",
         "Storage class of new objects, such as STANDARD_IA. It must serve reads at once. Empty: "
         "the bucket's default.",
         &Config::tier_storage_class),
    Text("tier", "checksum", kEnum, "crc32c", "crc32c|md5|none",
         "Checksum in the headers of each upload. Use md5 if the store refuses CRC-32C. The broker "
         "reads each upload back with any of them.",
         &Config::tier_checksum),
    Number("tier", "connect_timeout_ms", kMilliseconds, "10s", 100, 25'000,
           "Time limit for a connection to the store or to STS, including the look-up of its "
           "name. Raise it if name servers are slow.",
           &Config::tier_connect_timeout_ms),
    Number("tier", "object_bytes", kBytes, "64MiB", 64 * kKiB, 128 * kMiB,
           "A partition's records are uploaded when they fill an object of this size.",
           &Config::tier_object_bytes),
    Number("tier", "upload_after_ms", kMilliseconds, "15min", 1'000, 86'400'000,
           "Fewer records are uploaded when they have waited for this long.",
           &Config::tier_upload_after_ms),
    Number("tier", "cache_bytes", kBytes, "auto", 32 * kMiB, 1024 * kGiB,
           "Memory for records that consumers read from the bucket. auto: an eighth of the memory, "
           "at most 256 MiB.",
           &Config::tier_cache_bytes),
    Text("mirror", "sources", kString, "", "",
         "Folder with a file NAME.toml for each cluster that this broker can read. Empty: none.",
         &Config::mirror_sources),
    Flag("rpc", "reflection", "true",
         "Whether the broker serves gRPC reflection (v1alpha), for tools such as grpcurl.",
         &Config::reflection),
};

}  // namespace

std::span<const ConfigKey> ConfigKeys() { return kKeys; }

}  // namespace catamaran::broker
