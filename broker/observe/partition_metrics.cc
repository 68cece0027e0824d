#include "broker/observe/partition_metrics.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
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

// The numbers of one replica. Its shard only copies them, since labels take many allocations, and
// the shard serves no client meanwhile.
struct ReplicaSample {
  std::string name;                       // "<topic>-<partition>"
  std::array<int64_t, kLag> values = {};  // by Table
  absl::InlinedVector<std::pair<BrokerId, int64_t>, 2> lags;
};

ReplicaSample SampleOf(const ReplicaCore& core) {
  ReplicaSample sample;
  sample.name = core.config().name.empty() ? core.identity().directory : core.config().name;
  const PartitionView view = core.view();
  sample.values[kLogStart] = view.log_start.value();
  sample.values[kHighWatermark] = view.high_watermark.value();
  sample.values[kLogEnd] = view.log_end.value();
  sample.values[kProduced] = core.produced_records();
  sample.values[kBytes] = core.log()->stats().size_bytes;
  if (!core.leading()) return sample;
  sample.values[kLeads] = 1;
  sample.values[kInSync] = static_cast<int64_t>(core.in_sync().committed().in_sync_replicas.size());
  for (const FollowerState& follower : core.in_sync().followers()) {
    if (follower.written_end.value() < 0) continue;  // it isn't copying, so its lag is unknown
    const int64_t lag = std::max<int64_t>(0, view.log_end.value() - follower.written_end.value());
    sample.lags.emplace_back(follower.broker, lag);
  }
  return sample;
}

void AddSeries(const ReplicaSample& sample, std::vector<MetricTable>* tables) {
  const size_t dash = sample.name.rfind('-');
  const std::vector<std::pair<std::string, std::string>> labels = {
      {"topic", sample.name.substr(0, dash)}, {"partition", sample.name.substr(dash + 1)}};
  for (size_t table = 0; table < sample.values.size(); ++table) {
    if (table == kInSync && sample.values[kLeads] == 0) continue;
    (*tables)[table].series.push_back({labels, static_cast<double>(sample.values[table])});
  }
  for (const auto& [follower, lag] : sample.lags) {
    MetricTable::Series& series = (*tables)[kLag].series.emplace_back();
    series.labels = labels;
    series.labels.emplace_back("follower", std::to_string(follower.value()));
    series.value = static_cast<double>(lag);
  }
}

// The metrics of one shard. They might arrive after the scrape has continued without them.
struct Told {
  Latch ready;
  Mutex mu;
  std::vector<ReplicaSample> samples ABSL_GUARDED_BY(mu);
};

}  // namespace

std::vector<MetricTable> PartitionMetrics(const ReplicaManager& replicas) {
  std::vector<std::shared_ptr<Told>> all;
  for (const std::shared_ptr<ReplicaShard>& shard : replicas.shards()) {
    const std::shared_ptr<Told>& told = all.emplace_back(std::make_shared<Told>());
    shard->executor()->Post([shard, told] {
      std::vector<ReplicaSample> samples;
      shard->ForEachReplica([&samples](const ReplicaCore& core) {
        // Another topic can have the name of one in the trash.
        if (core.log() != nullptr && !core.config().is_deleted) samples.push_back(SampleOf(core));
      });
      {
        MutexLock lock(&told->mu);
        told->samples = std::move(samples);
      }
      told->ready.Set();
    });
  }
  const MonotonicTime deadline = SystemClock().Now() + kPartitionMetricsWait;
  std::vector<MetricTable> merged = EmptyTables();
  for (const std::shared_ptr<Told>& told : all) {
    if (!told->ready.WaitUntil(deadline).ok()) continue;
    MutexLock lock(&told->mu);
    for (const ReplicaSample& sample : told->samples) AddSeries(sample, &merged);
  }
  return merged;
}

}  // namespace catamaran::broker
