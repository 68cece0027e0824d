#include "broker/table/service/write_check.h"

#include <openssl/sha.h>

#include <array>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/service/invalid_field.h"
#include "broker/service/schemas/schema_rule.h"
#include "broker/table/service/led_table.h"

namespace catamaran::broker {
namespace {

absl::Status CheckChanges(const std::vector<KeyChange>& changes) {
  if (changes.empty() || changes.size() > kKeysPerWriteMax) {
    return InvalidField("changes",
                        Cat("has ", changes.size(), " entries. Use 1 to ", kKeysPerWriteMax, "."));
  }
  std::set<std::string_view> keys;
  for (const KeyChange& change : changes) {
    if (changes.size() > 1 && !keys.insert(change.key).second) {
      return InvalidField("changes", Cat("has the key '", Shown(change.key.substr(0, 100)),
                                         "' twice. Change each key once."));
    }
    if (change.ttl_ms == 0) continue;
    if (!change.value.has_value())
      return InvalidField("ttl_ms", "is set for a deletion. A lease needs a value.");
    if (change.ttl_ms < kLeaseMsMin || change.ttl_ms > kLeaseMsMax) {
      return InvalidField("ttl_ms", Cat("is ", change.ttl_ms, ". Use ", kLeaseMsMin, " to ",
                                        kLeaseMsMax, ", or 0 for a key that doesn't expire."));
    }
  }
  return absl::OkStatus();
}

// `first` is the key that has chosen the partition.
absl::Status CheckKey(const std::string& key, const std::string& first, int32_t partition_count) {
  if (key.empty() || key.size() > kTableKeyBytesMax) {
    return InvalidField("key",
                        Cat("has ", key.size(), " bytes. Use 1 to ", kTableKeyBytesMax, "."));
  }
  if (partition_count == 1 ||
      PartitionForKey(key, partition_count) == PartitionForKey(first, partition_count))
    return absl::OkStatus();
  return MakeError(
      Reason::kInvalidArgument,
      Cat("The keys '", Shown(first.substr(0, 100)), "' and '", Shown(key.substr(0, 100)),
          "' belong to different partitions, so one request can't have both. Nothing "
          "was stored. Use a table with one partition."),
      {{"field", "key"}});
}

absl::Status CheckWithSchemas(const ServiceContext& context, const CatalogTopic& topic,
                              const TableWrite& write) {
  SchemaRule rule(context, topic);
  int32_t index = 0;
  for (const KeyChange& change : write.changes)
    CATAMARAN_RETURN_IF_ERROR(rule.Check(index++, change.key, change.value, {}));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<PartitionIndex> CheckWrite(const ServiceContext& context, const Caller& caller,
                                          const CatalogTopic& topic, const TableWrite& write) {
  if (!write.conditions.empty()) {
    CATAMARAN_RETURN_IF_ERROR(
        context.authorizer->Authorize(caller, Operation::kRead, TopicNamed(topic.topic->name)));
  }
  CATAMARAN_RETURN_IF_ERROR(CheckChanges(write.changes));
  if (write.conditions.size() > kKeysPerWriteMax) {
    return InvalidField("conditions", Cat("has ", write.conditions.size(),
                                          " entries. The limit is ", kKeysPerWriteMax, "."));
  }
  const auto count = static_cast<int32_t>(topic.topic->partitions.size());
  const std::string& first = write.changes.front().key;
  for (const KeyChange& change : write.changes)
    CATAMARAN_RETURN_IF_ERROR(CheckKey(change.key, first, count));
  for (const KeyCondition& condition : write.conditions) {
    CATAMARAN_RETURN_IF_ERROR(CheckKey(condition.key, first, count));
    if (condition.number < Offset(0)) {
      return InvalidField("conditions",
                          "has a negative version or token. For a key that must not "
                          "exist, set `exists` to false.");
    }
  }
  const size_t size = BatchBytesOf(write.changes);
  const size_t limit = RoundBytesMax(topic.config);
  if (size <= limit) return PartitionForKey(first, count);
  const bool is_of_segments = topic.config.max_message_bytes == topic.config.segment_bytes;
  return MakeError(Reason::kRecordTooLarge,
                   Cat("With their headers, the changes have ", size, " bytes, and the topic's ",
                       is_of_segments ? "segment.bytes" : "max.message.bytes", " allows ", limit,
                       ". Nothing was stored. Write less at a time, or raise that setting."),
                   {{"size", Cat(size)}, {"limit", Cat(limit)}});
}

WriteId WriteIdOf(std::string_view principal, std::string_view request_id,
                  const TableWrite& write) {
  std::string all;
  const auto add = [&all](std::string_view part, int64_t number) {
    absl::StrAppend(&all, number, ",", part.size(), ",", ToAbsl(part));
  };
  add(principal, std::ssize(write.conditions));
  add(request_id, std::ssize(write.changes));
  for (const KeyCondition& condition : write.conditions) {
    add(condition.key, static_cast<int64_t>(condition.kind));
    add("", condition.number.value());
  }
  for (const KeyChange& change : write.changes) {
    add(change.key, change.ttl_ms);
    change.value.has_value() ? add(*change.value, 1) : add("", 0);
  }
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash;
  SHA256(reinterpret_cast<const unsigned char*>(all.data()), all.size(), hash.data());
  WriteId id;
  for (size_t i = 0; i < sizeof(uint64_t); ++i) {
    id.high = id.high << 8 | hash[i];
    id.low = id.low << 8 | hash[sizeof(uint64_t) + i];
  }
  return id;
}

void CheckSchemas(const ServiceContext& context, CatalogTopicRef topic, TableWrite write,
                  Reply<TableWrite> reply) {
  if (!topic->config.checks_schemas()) return reply(std::move(write));
  context.RunOnPool(
      [&context, topic, write = std::move(write), reply = std::move(reply)]() mutable {
        const absl::Status first = CheckWithSchemas(context, *topic, write);
        auto finish = [&context, topic, first, write = std::move(write),
                       reply = std::move(reply)](bool current) mutable {
          absl::Status status = first;
          if (LacksSchema(first))
            status = current ? CheckWithSchemas(context, *topic, write) : SchemasUnconfirmed();
          if (status.ok()) return reply(std::move(write));
          NoteIfRefusedBySchema(status, *context.counters);
          reply(status);
        };
        // The schema might have been registered a moment ago.
        LacksSchema(first) ? context.RunOnPoolWhenCurrent(std::move(finish)) : finish(true);
      });
}

}  // namespace catamaran::broker
