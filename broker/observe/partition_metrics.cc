#include "broker/observe/partition_metrics.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/runtime/latch.h"

namespace catamaran::broker {
namespace {

enum Table : size_t {
  kLogStart,
  kHighWatermark,
  kLogEnd,
  kProduced,
  kBytes,
  kLeads,
  kInSync,
  kLag,
  kTables
};

std::vector<MetricTable> EmptyTables() {
  std::vector<MetricTable> tables(kTables);
  const auto name = [&tables](Table table, const char* text, const char* help) {
    tables[table].name = text;
    tables[table].help = help;
  };
  name(kLogStart, "partition_log_start_offset", "First offset of the partition that can be read");
  name(kHighWatermark, "partition_high_watermark",
       "High watermark: consumers read the records below this offset");
  name(kLogEnd, "partition_log_end_offset", "Log end offset: the offset that the next record gets");
  name(kProduced, "partition_produced_records_total",
       "Records that producers wrote while this broker led the partition");
  tables[kProduced].is_counter = true;
  name(kBytes, "partition_log_size_bytes",
       "Size of the partition's segments on this broker, in bytes");
  name(kLeads, "partition_is_leader", "1 if this broker leads the partition");
  name(kInSync, "partition_in_sync_replicas",
       "In-sync replicas of the partition. Reported by its leader");
  name(kLag, "partition_follower_lag_records",
       "Records by which a follower lags behind the partition's leader. Reported by the leader");
  return tables;
}

// The metrics of one replica. Runs on its shard.
void AddReplica(const ReplicaCore& core, std::vector<MetricTable>* tables) {
  if (core.log() == nullptr) return;
  const std::string& directory = core.identity().directory;  // "<topic>-<partition>"
  const size_t dash = directory.rfind('-');
  const std::vector<std::pair<std::string, std::string>> labels = {
      {"topic", directory.substr(0, dash)}, {"partition", directory.substr(dash + 1)}};
  const auto add = [&](Table table, int64_t value) {
    (*tables)[table].series.push_back({labels, static_cast<double>(value)});
  };
  const PartitionView view = core.view();
  add(kLogStart, view.log_start.value());
  add(kHighWatermark, view.high_watermark.value());
  add(kLogEnd, view.log_end.value());
  add(kProduced, core.produced_records());
  add(kBytes, core.log()->stats().size_bytes);
  add(kLeads, core.leading() ? 1 : 0);
  if (!core.leading()) return;
  add(kInSync, static_cast<int64_t>(core.in_sync().committed().in_sync_replicas.size()));
  for (const FollowerState& follower : core.in_sync().followers()) {
    if (follower.written_end.value() < 0) continue;  // it isn't copying, so its lag is unknown
    const int64_t lag = std::max<int64_t>(0, view.log_end.value() - follower.written_end.value());
    MetricTable::Series& series = (*tables)[kLag].series.emplace_back();
    series.labels = labels;
    series.labels.emplace_back("follower", std::to_string(follower.broker.value()));
    series.value = static_cast<double>(lag);
  }
}

// The metrics of one shard. They might arrive after the scrape has continued without them.
struct Told {
  Latch ready;
  Mutex mu;
  std::vector<MetricTable> tables ABSL_GUARDED_BY(mu);
};

}  // namespace

std::vector<MetricTable> PartitionMetrics(const ReplicaManager& replicas) {
  std::vector<std::shared_ptr<Told>> all;
  for (const std::shared_ptr<ReplicaShard>& shard : replicas.shards()) {
    const std::shared_ptr<Told>& told = all.emplace_back(std::make_shared<Told>());
    shard->executor()->Post([shard, told] {
      std::vector<MetricTable> tables = EmptyTables();
      shard->ForEachReplica([&tables](const ReplicaCore& core) { AddReplica(core, &tables); });
      {
        MutexLock lock(&told->mu);
        told->tables = std::move(tables);
      }
      told->ready.Set();
    });
  }
  const MonotonicTime deadline = SystemClock().Now() + kPartitionMetricsWait;
  std::vector<MetricTable> merged = EmptyTables();
  for (const std::shared_ptr<Told>& told : all) {
    if (!told->ready.WaitUntil(deadline).ok()) continue;
    MutexLock lock(&told->mu);
    for (size_t i = 0; i < merged.size(); ++i) {
      std::vector<MetricTable::Series>& from = told->tables[i].series;
      merged[i].series.insert(merged[i].series.end(), std::make_move_iterator(from.begin()),
                              std::make_move_iterator(from.end()));
    }
  }
  return merged;
}

}  // namespace catamaran::broker
