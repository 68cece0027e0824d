// The cluster's settings that Kafka has as settings of brokers, with the same values and units.
// Kafka's admin clients use these names, and so does a server.properties.
#pragma once

#include <string_view>
#include <utility>

namespace catamaran::broker {

// Our name and Kafka's.
inline constexpr std::pair<std::string_view, std::string_view> kBrokerSettingNames[] = {
    {"cluster.default_partitions", "num.partitions"},
    {"cluster.default_replication_factor", "default.replication.factor"},
    {"topic.cleanup.policy", "log.cleanup.policy"},
    {"topic.compression.gzip.level", "compression.gzip.level"},
    {"topic.compression.lz4.level", "compression.lz4.level"},
    {"topic.compression.type", "compression.type"},
    {"topic.compression.zstd.level", "compression.zstd.level"},
    {"topic.delete.retention.ms", "log.cleaner.delete.retention.ms"},
    {"topic.file.delete.delay.ms", "log.segment.delete.delay.ms"},
    {"topic.flush.messages", "log.flush.interval.messages"},
    {"topic.flush.ms", "log.flush.interval.ms"},
    {"topic.index.interval.bytes", "log.index.interval.bytes"},
    {"topic.local.retention.bytes", "log.local.retention.bytes"},
    {"topic.local.retention.ms", "log.local.retention.ms"},
    {"topic.max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
    {"topic.max.decompressed.message.bytes", "max.decompressed.message.bytes"},
    {"topic.max.message.bytes", "message.max.bytes"},
    {"topic.message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
    {"topic.message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
    {"topic.message.timestamp.type", "log.message.timestamp.type"},
    {"topic.min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
    {"topic.min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
    {"topic.min.insync.replicas", "min.insync.replicas"},
    {"topic.preallocate", "log.preallocate"},
    {"topic.remote.copy.lag.bytes", "log.remote.copy.lag.bytes"},
    {"topic.remote.copy.lag.ms", "log.remote.copy.lag.ms"},
    {"topic.retention.bytes", "log.retention.bytes"},
    {"topic.retention.ms", "log.retention.ms"},
    {"topic.segment.bytes", "log.segment.bytes"},
    {"topic.segment.index.bytes", "log.index.size.max.bytes"},
    {"topic.segment.jitter.ms", "log.roll.jitter.ms"},
    {"topic.segment.ms", "log.roll.ms"},
    {"topic.unclean.leader.election.enable", "unclean.leader.election.enable"},
};

}  // namespace catamaran::broker
