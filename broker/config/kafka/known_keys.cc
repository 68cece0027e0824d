#include "broker/config/kafka/known_keys.h"

#include <algorithm>
#include <vector>

#include "base/edit_distance.h"
#include "base/text.h"
#include "broker/config/config_keys.h"
#include "broker/config/kafka/setting_names.h"
#include "metadata/image/nearest_name.h"

namespace catamaran::broker {
namespace {

struct KafkaKeyRow {
  KeyFate fate;
  std::string_view keys;  // separated by spaces; one that ends in '*' is a family
  std::string_view reason;
};

constexpr KeyFate kSpare = KeyFate::kNotNeeded;
constexpr KeyFate kLacks = KeyFate::kNoEqual;

// The rules read these keys, and those of setting_names.h, but not behind a listener's prefix.
constexpr KafkaKeyRow kRuledKeys = {
    kLacks,
    "advertised.listeners allow.everyone.if.no.acl.found authorizer.class.name "
    "auto.create.topics.enable auto.leader.rebalance.enable broker.id broker.rack "
    "broker.session.timeout.ms controller.quorum.voters delete.topic.enable "
    "leader.imbalance.check.interval.seconds listener.security.protocol.map listeners "
    "log.cleaner.enable log.message.timestamp.difference.max.ms log.retention.hours "
    "log.retention.minutes log.roll.hours max.connections.per.ip node.id offsets.retention.minutes "
    "process.roles socket.request.max.bytes super.users",
    "It can't be set for one listener. Set it without the prefix."};

// A key has the row that names it, or else that of its longest family. The keys that begin with
// "log." or "offsets." have no family, so that a misspelled limit of retention is unknown.
constexpr KafkaKeyRow kKafkaKeyRows[] = {
    kRuledKeys,

    // The cluster.
    {kSpare, "zookeeper.* zk.* broker.id.generation.enable reserved.broker.max.id",
     "The brokers keep the metadata themselves, without ZooKeeper."},
    {kSpare,
     "controller.quorum.* controller.performance.* controller.socket.timeout.ms metadata.log.* "
     "controller.message.queue.size metadata.max.* internal.metadata.* "
     "broker.heartbeat.interval.ms initial.broker.registration.timeout.ms "
     "server.max.startup.time.ms early.start.listeners unclean.leader.election.interval.ms "
     "leader.imbalance.per.broker.percentage",
     "The metadata quorum and the controller have their own timing and storage."},
    {kLacks, "controller.quorum.bootstrap.servers",
     "It has no broker ids. Name the first brokers in cluster.founders."},
    {kSpare,
     "controller.listener.names control.plane.listener.name inter.broker.listener.name "
     "security.inter.broker.protocol sasl.mechanism.inter.broker.protocol "
     "sasl.mechanism.controller.protocol",
     "Brokers have ports of their own for each other."},
    {kSpare,
     "inter.broker.protocol.version log.message.format.version unstable.* "
     "log.message.downconversion.enable",
     "The cluster has a feature level instead, and one format of records."},
    {kSpare, "controlled.shutdown.*", "A broker always hands its partitions over when it stops."},
    {kSpare, "config.providers config.providers.*",
     "Placeholders aren't resolved. Secrets are in files of their own."},
    {kSpare, "replica.fetch.max.bytes replica.fetch.response.max.bytes",
     "Followers take every batch. If a topic has batches above 8 MiB, set limits.batch_bytes."},
    {kSpare,
     "replica.fetch.* replica.socket.* replica.lag.* replica.high.watermark.checkpoint.interval.ms "
     "num.replica.fetchers follower.fetch.last.tiered.offset.enable",
     "Leaders push records to their followers, with their own timing."},
    {kSpare, "replica.selector.class", "A consumer with client.rack can always read in its rack."},
    {kLacks, "leader.replication.throttled.* follower.replication.throttled.*",
     "To limit the speed of moves, set the cluster's moves.bytes_per_second."},

    // Storage.
    {kLacks, "log.dir log.dirs",
     "A broker has one data.directory, and can't read Kafka's files. Join several disks into one "
     "volume, and copy the records with a mirror."},
    {kSpare,
     "cordoned.log.dirs log.dir.failure.timeout.ms alter.log.dirs.* "
     "num.replica.alter.log.dirs.threads replica.alter.log.dirs.io.max.bytes.per.second",
     "A broker has one data directory."},
    {kSpare,
     "log.cleaner.backoff.ms log.cleaner.dedupe.buffer.size log.cleaner.io.buffer.load.factor "
     "log.cleaner.io.buffer.size log.cleaner.io.max.bytes.per.second log.cleaner.threads "
     "log.retention.check.interval.ms log.cleanup.interval.mins log.initial.task.delay.ms "
     "log.roll.jitter.hours offsets.retention.check.interval.ms log.deletion.max.segments.per.run",
     "The broker schedules deletion and compaction itself."},
    {kSpare,
     "log.flush.offset.checkpoint.interval.ms log.flush.scheduler.interval.ms "
     "log.flush.start.offset.checkpoint.interval.ms",
     "The broker schedules syncs and checkpoints itself."},
    {kLacks, "remote.log.storage.* rsm.config.* confluent.tier.*",
     "Tiered storage has no plugins. Set tier.url, and run 'catamaran tier enable'. Until then, "
     "the disks keep all records."},
    {kSpare, "remote.log.* remote.fetch.* remote.list.* rlmm.config.*",
     "Tiered storage has its own threads, cache and metadata."},

    // Threads and connections.
    {kSpare,
     "background.threads num.io.threads num.network.threads num.recovery.threads.per.data.dir "
     "queued.max.* socket.send.buffer.bytes socket.receive.buffer.bytes socket.listen.backlog.size "
     "max.incremental.fetch.session.cache.slots fetch.purgatory.* producer.purgatory.* "
     "delete.records.purgatory.* share.fetch.* max.request.partition.size.limit",
     "The broker sizes its threads, buffers and caches for its machine."},
    {kSpare,
     "request.timeout.ms socket.connection.setup.* connection.failed.authentication.delay.ms "
     "sasl.server.max.receive.size",
     "Connections and logins have their own timeouts and limits."},
    {kSpare, "port host.name advertised.host.name advertised.port",
     "Kafka uses listeners or advertised.listeners instead."},
    {kLacks, "max.connections",
     "limits.connections counts only the connections with a request in progress. Set it if its "
     "default doesn't fit."},
    {kLacks, "max.connections.per.ip.overrides max.connection.creation.rate",
     "limits.connections_per_address is the same for all addresses. Use a firewall for more."},
    {kLacks, "connections.max.idle.ms",
     "Idle connections are closed after 10 minutes. Clients connect again."},
    {kLacks, "fetch.max.bytes", "A fetch returns 15 MiB by default. Consumers fetch again."},
    {kSpare, "quota.window.* replication.quota.* controller.quota.*",
     "Quotas are measured without windows."},
    {kLacks, "quota.producer.default quota.consumer.default client.quota.callback.*",
     "Set quotas with 'catamaran quota set'."},

    // Groups, queues and transactions.
    {kSpare,
     "offsets.topic.compression.codec offsets.topic.num.partitions offsets.topic.segment.bytes "
     "offsets.topic.replication.factor offsets.commit.required.acks offsets.commit.timeout.ms "
     "offsets.load.buffer.size transaction.state.log.* share.coordinator.* group.coordinator.*",
     "The cluster manages its coordinators and their topics itself."},
    {kSpare,
     "group.coordinator.rebalance.protocols group.consumer.migration.policy group.share.enable",
     "Classic, consumer and share groups are always on, and a group can change its protocol. There "
     "are no streams groups."},
    {kLacks, "group.streams.*", "There are no streams groups. Use group.protocol=classic."},
    {kLacks,
     "group.consumer.session.timeout.ms group.consumer.heartbeat.interval.ms "
     "group.share.session.timeout.ms group.share.heartbeat.interval.ms "
     "group.share.delivery.count.limit group.share.partition.max.record.locks "
     "group.share.record.lock.duration.ms",
     "Set it for each group, without the prefix 'group.': catamaran config set group/NAME."},
    {kLacks, "group.consumer.assignors",
     "The assignors are uniform and range. Choose one with the client's group.remote.assignor."},
    {kLacks, "group.max.size group.consumer.max.size group.share.max.size",
     "The limit of members is fixed. Limit untrusted clients by ACLs."},
    {kSpare,
     "group.consumer.* group.share.* group.initial.rebalance.delay.ms "
     "group.min.session.timeout.ms group.max.session.timeout.ms",
     "Coordinators have their own timing, and fixed ranges for the times of members."},
    {kLacks, "errors.deadletterqueue.*",
     "Name each queue's topic for dead letters, as 'catamaran queue create' does."},
    {kLacks, "offset.metadata.max.bytes", "The limit is 4,096 bytes. Commit no longer metadata."},
    {kLacks, "transaction.max.timeout.ms",
     "The limit is 1 hour. Give producers no higher transaction.timeout.ms."},
    {kLacks, "transactional.id.expiration.ms producer.id.expiration.ms",
     "An idle transactional id is kept for 7 days, and a producer's id for 1 day. Start a new "
     "producer after a longer pause."},
    {kLacks, "transaction.two.phase.commit.enable",
     "Two-phase commit isn't offered. Leave it off in producers."},
    {kSpare,
     "transaction.abort.* transaction.remove.* transaction.partition.verification.enable "
     "add.partitions.to.txn.* producer.id.expiration.check.interval.ms",
     "Transactions are always verified, and their coordinators have their own timing."},

    // Security.
    {kSpare,
     "sasl.enabled.mechanisms ssl.client.auth ssl.principal.mapping.rules principal.builder.class",
     "It changes no listener of the result."},
    {kLacks, "sasl.jaas.config",
     "Passwords aren't copied. Create each user with 'catamaran user create'. A user can log in "
     "on every listener that takes passwords."},
    {kLacks, "ssl.keystore.* ssl.key.password",
     "Keys aren't copied. tls.certificate and tls.key name PEM files, for all listeners."},
    {kLacks, "ssl.truststore.*",
     "tls.ca names a PEM file, for all listeners. Put only authorities there that all of them "
     "should trust."},
    {kLacks, "ssl.cipher.suites ssl.enabled.protocols ssl.protocol",
     "Listeners offer TLS 1.3 and 1.2. For another choice, end TLS in a proxy."},
    {kSpare,
     "ssl.allow.* ssl.endpoint.identification.algorithm ssl.keymanager.algorithm ssl.provider "
     "ssl.secure.random.implementation ssl.trustmanager.algorithm",
     "It sets up Java's TLS. Catamaran uses OpenSSL."},
    {kLacks, "sasl.kerberos.*",
     "There is no Kerberos. Give these clients passwords, certificates or OIDC tokens."},
    {kLacks, "delegation.token.*", "There are no delegation tokens. Use 'catamaran token'."},
    {kLacks, "ldap.*", "There is no LDAP. Use an OIDC provider, or 'catamaran user create'."},
    {kSpare, "sasl.oauthbearer.*", "The keys of [oidc] are all that the check of tokens needs."},
    {kSpare, "sasl.login.* sasl.client.callback.handler.class",
     "Brokers don't log in to each other by SASL."},
    {kSpare, "connections.max.reauth.ms",
     "A connection ends when its token or certificate expires, or its password is changed."},
    {kSpare, "password.encoder.*", "No setting of the cluster is a password."},
    {kLacks,
     "sasl.server.callback.handler.class sasl.oauthbearer.jwt.validator.class security.providers "
     "ssl.engine.factory.class",
     "There are no plugins. Logins use Catamaran's users, certificates and the keys of [oidc]."},
    {kLacks, "alter.config.policy.class.name create.topic.policy.class.name",
     "There are no plugins. Limit who can create and change topics by ACLs."},
    {kLacks, "strimzi.authorization.* opa.authorizer.*",
     "There are no plugins. Write these rights as ACLs."},

    // Monitoring, and vendors.
    {kLacks,
     "metric.reporters kafka.metrics.* kafka.csv.metrics.* auto.include.jmx.reporter "
     "confluent.metrics.reporter.* prometheus.metrics.reporter.* external.kafka.statsd.*",
     "There is no JMX, and there are no reporters. Let Prometheus read /metrics on listen.http."},
    {kSpare, "metrics.* telemetry.max.bytes confluent.support.* confluent.telemetry.*",
     "Brokers send no metrics anywhere, and collect none from clients."},
    {kSpare, "confluent.license confluent.license.*", "No license key is needed."},
    {kLacks, "confluent.balancer.* cruise.control.*",
     "To move partitions automatically, set cluster.rebalance_bytes_per_second."},
    {kLacks, "confluent.schema.registry.*",
     "Each broker is a registry. Set listen.schemas, and run 'catamaran schema import'."},
    {kLacks, "confluent.cluster.link.*", "Use a mirror: 'catamaran mirror create'."},
    {kLacks, "confluent.authorizer.* confluent.metadata.*",
     "There are no roles. Write these rights as ACLs."},
    {kLacks, "confluent.security.event.*", "For an audit log, set audit.file."},
    {kLacks, "confluent.* kafka.rest.*",
     "It belongs to Confluent's server. Check that no application depends on it."},
};

std::optional<KafkaKey> FindWithoutPrefix(std::string_view key) {
  for (const auto& [own, kafka] : kBrokerSettingNames) {
    if (kafka == key) return KafkaKey{kRuledKeys.fate, kRuledKeys.reason};
  }
  std::optional<KafkaKey> found;
  size_t longest = 0;
  for (const KafkaKeyRow& row : kKafkaKeyRows) {
    for (const std::string_view name : Split(row.keys, ' ')) {
      if (name == key) return KafkaKey{row.fate, row.reason};
      if (name.ends_with('*') && name.size() > longest &&
          key.starts_with(name.substr(0, name.size() - 1))) {
        found = KafkaKey{row.fate, row.reason};
        longest = name.size();
      }
    }
  }
  return found;
}

}  // namespace

std::optional<KafkaKey> FindKafkaKey(std::string_view key) {
  constexpr std::string_view kListenerPrefix = "listener.name.";
  if (!key.starts_with(kListenerPrefix)) return FindWithoutPrefix(key);
  key.remove_prefix(kListenerPrefix.size());
  for (int parts = 0; parts < 2; ++parts) {  // the listener's name, and then a mechanism
    key.remove_prefix(key.find('.') + 1);
    if (const std::optional<KafkaKey> found = FindWithoutPrefix(key)) return found;
  }
  return std::nullopt;
}

std::string SimilarKafkaKey(std::string_view key) {
  std::vector<std::string_view> names;
  for (const auto& [own, kafka] : kBrokerSettingNames) names.push_back(kafka);
  for (const KafkaKeyRow& row : kKafkaKeyRows) {
    for (const std::string_view name : Split(row.keys, ' ')) {
      const bool has_similar_size = name.size() <= key.size() + 4 && key.size() <= name.size() + 4;
      if (has_similar_size && !name.ends_with('*')) names.push_back(name);
    }
  }
  const std::string lower = LowerCase(key);
  const std::string_view nearest = metadata::NearestName(lower, names);
  return std::string(EditDistance(lower, nearest) <= 4 ? nearest : "");
}

std::string KafkaKeyOfVariable(std::string_view variable) {
  for (const std::string_view prefix : {"KAFKA_CFG_", "KAFKA_", "CATAMARAN_"}) {
    if (!variable.starts_with(prefix)) continue;
    std::string key = LowerCase(variable.substr(prefix.size()));
    std::replace(key.begin(), key.end(), '_', '.');
    return FindKafkaKey(key).has_value() ? key : "";
  }
  return "";
}

}  // namespace catamaran::broker
