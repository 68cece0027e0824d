#include "tests/sim/tables/chronicle.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::sim::tables {

std::string Partition::name() const { return absl::StrCat(table->topic->name, "-", index); }

Chronicle::Chronicle(const ClientWorld& clients) : world(clients), plan(*clients.plan) {
  write_table.topic = &plan.topics.front();
  write_table.takes_writes = true;
  read_table.topic = &plan.topics.back();
}

Moment Chronicle::MomentOf(const Partition& partition) const {
  Moment moment = partition.now;
  moment.time = Now();
  return moment;
}

void Chronicle::OnError(std::string_view call, const Table& table,
                        const absl::Status& status) const {
  if (!GetErrorDetail(status).has_value()) return;  // of the network
  const Reason reason = ReasonOf(status);
  const std::string what = absl::StrCat(std::string(ReasonName(reason)), " in ", std::string(call));
  Count(what);
  // A broker that lags doesn't know a new topic or setting.
  constexpr Reason kOfFaults[] = {Reason::kOutcomeUnknown, Reason::kStorageFailed,
                                  Reason::kUnknownTopic};
  if (IsRetriable(reason) || absl::c_linear_search(kOfFaults, reason)) return;
  if (reason == Reason::kNotATable && !table.takes_writes && plan.converts) return;
  const bool is_small = table.takes_writes ? plan.write_table_bytes > 0 && call == "WriteKeys"
                                           : plan.read_table_bytes > 0 && call != "Produce";
  if (reason == Reason::kLimitExceeded && is_small) return;
  Violate(absl::StrCat(what, " of ", table.topic->name,
                       " has no cause: ", std::string(status.message())));
}

void Chronicle::OnTopic(Table* table, TopicId id) const {
  const int32_t count = table->topic->partitions;
  for (int32_t index = 0; index < count; ++index)
    table->partitions.push_back(
        {.table = table, .index = index, .id = {id, PartitionIndex(index)}});
  for (int i = 0; std::ssize(table->keys) < count * plan.keys_per_partition; ++i) {
    const std::string key = absl::StrCat(i % 2 == 0 ? "a" : "b", i);
    auto& keys = table->partitions[static_cast<size_t>(PartitionForKey(key, count).value())].keys;
    if (std::ssize(keys) == plan.keys_per_partition) continue;
    keys.push_back(key);
    table->keys.push_back(key);
  }
  absl::c_sort(table->keys);
}

Partition* Chronicle::FindPartition(TopicPartitionId id) {
  for (Table* table : {&write_table, &read_table}) {
    if (!table->partitions.empty() && table->partitions.front().id.topic == id.topic)
      return &table->partitions[static_cast<size_t>(id.partition.value())];
  }
  return nullptr;
}

std::string Chronicle::NewValue(int64_t number, Random& random) const {
  return absl::StrCat(number, std::string(random.Below(plan.padding_max), ' '));
}

std::pair<std::string, std::optional<std::string>> Chronicle::NewRecord(const Partition& partition,
                                                                        Random& random) {
  // The second partitioner gives each partition the last key of the next one.
  const auto& all = read_table.partitions;
  const std::string& key =
      plan.has_second_partitioner && random.OneIn(6)
          ? all[static_cast<size_t>(partition.index + 1) % all.size()].keys.back()
          : partition.keys[random.Below(partition.keys.size())];
  if (random.OneIn(3)) return {key, std::nullopt};
  return {key, NewValue(produced++, random)};
}

std::string ToString(const Shown& shown) {
  if (shown.kind != Shown::Kind::kValue) {
    return shown.key + (shown.kind == Shown::Kind::kTombstone ? " deleted"
                        : shown.kind == Shown::Kind::kNothing ? " without a record"
                                                              : " absent");
  }
  return absl::StrCat(shown.key, "=", ShortValue(shown.value.value_or("?")), " version ",
                      shown.version, " token ", shown.token);
}

std::string ToString(MonotonicTime time) {
  return absl::StrCat(time.since_start / std::chrono::milliseconds(1), " ms");
}

std::string ShortValue(const std::string& value) { return value.substr(0, value.find(' ')); }

}  // namespace catamaran::sim::tables
