#include "broker/observe/process_gauges.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "base/clock.h"
#include "broker/queue/service/watch.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/admin/brokers.h"
#include "broker/service/admin/cluster_tally.h"
#include "broker/service/transactions/transactions.h"
#include "broker/table/service/tables.h"
#include "metadata/image/agreed_settings.h"

namespace catamaran::broker {
namespace {

double ResidentBytes() {
  std::ifstream statm("/proc/self/statm");
  double pages = 0;
  double resident = 0;
  statm >> pages >> resident;
  return resident * static_cast<double>(sysconf(_SC_PAGESIZE));
}

double CpuSeconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

double OpenFiles() {
  // From Linux 6.2 on, the size is the number of entries.
  if (struct stat info{}; stat("/proc/self/fd", &info) == 0 && info.st_size > 0) {
    return static_cast<double>(info.st_size);
  }
  DIR* const directory = opendir("/proc/self/fd");
  if (directory == nullptr) return 0;
  int64_t entries = 0;
  while (readdir(directory) != nullptr) ++entries;
  closedir(directory);
  return static_cast<double>(entries - 3);  // ".", ".." and the directory itself
}

double OpenFilesMax() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<double>(limit.rlim_cur);
}

void AddProcessGauges(std::vector<SampledGauge>* gauges) {
  gauges->push_back({"resident_memory_bytes",
                     "Resident memory of the broker's process in bytes",
                     [] { return ResidentBytes(); },
                     {}});
  gauges->push_back(
      {"open_files", "Open files and sockets of the broker's process", &OpenFiles, {}});
  gauges->push_back({"open_files_max",
                     "Limit of open files and sockets for the broker's process",
                     &OpenFilesMax,
                     {}});
}

void AddTransactionGauges(const Transactions* transactions, std::vector<SampledGauge>* gauges) {
  gauges->push_back({"transactions_open",
                     "Open transactions in the partitions and groups that this broker leads. Each "
                     "counts once for each of them",
                     [transactions] { return static_cast<double>(transactions->stats().open); },
                     {}});
  gauges->push_back(
      {"transaction_oldest_open_seconds",
       "Age of the oldest open transaction of this broker's partitions and groups. 0 if none is "
       "open",
       [transactions] {
         return std::chrono::duration<double>(transactions->stats().oldest_age).count();
       },
       {}});
}

// Metrics of the whole cluster, which every broker exports. One pass over the partitions is enough
// for all of them, and for all scrapes until the metadata changes.
void AddClusterGauges(const GaugeSources& sources, std::vector<SampledGauge>* gauges) {
  metadata::MetadataService* const metadata = sources.metadata;
  const auto tallies = std::make_shared<TallyCache>(sources.topic_defaults);
  const auto count = [metadata, tallies](int64_t ClusterTally::*of) {
    return [metadata, tallies, of] {
      return static_cast<double>((*tallies->Of(*metadata->image())).*of);
    };
  };
  for (const auto& [state, of] : {std::pair("running", &ClusterTally::brokers_running),
                                  std::pair("fenced", &ClusterTally::brokers_fenced),
                                  std::pair("draining", &ClusterTally::brokers_draining)}) {
    gauges->push_back(
        {"brokers", "Registered brokers of the cluster by state", count(of), {{"state", state}}});
  }
  gauges->push_back({"partition_leaderless",
                     "Partitions of the cluster without a leader. They can't be read or written",
                     count(&ClusterTally::leaderless),
                     {}});
  gauges->push_back({"partition_under_min_isr",
                     "Partitions of the cluster with fewer in-sync replicas than "
                     "min.insync.replicas. They reject writes with acks=all",
                     count(&ClusterTally::below_min_in_sync),
                     {}});
  gauges->push_back({"partition_at_min_isr",
                     "Partitions of the cluster with exactly min.insync.replicas in-sync replicas "
                     "and at least one that isn't in sync",
                     count(&ClusterTally::at_min_in_sync),
                     {}});
  gauges->push_back({"partition_under_replicated",
                     "Partitions of the cluster with a replica that isn't in sync",
                     count(&ClusterTally::under_replicated),
                     {}});
  gauges->push_back({"partition_not_preferred_leader",
                     "Partitions of the cluster that aren't led by their preferred leader",
                     count(&ClusterTally::not_preferred),
                     {}});
  gauges->push_back({"partition_preferred_leader_offline",
                     "Partitions of the cluster whose preferred leader is fenced",
                     count(&ClusterTally::preferred_offline),
                     {}});
  gauges->push_back({"controller_is_active",
                     "1 while this broker is the active controller",
                     [metadata] {
                       const raft::Leadership leadership = metadata->leadership();
                       const bool active =
                           leadership.leads && leadership.leader.has_value() &&
                           metadata->image()->controller() == leadership.leader->node;
                       return active ? 1.0 : 0.0;
                     },
                     {}});
  gauges->push_back(
      {"schemas",
       "Ids that the schema registry has given out. Its limit is 500,000",
       [metadata] { return static_cast<double>(metadata->image()->schemas().schemas.size()); },
       {}});
  gauges->push_back({"schema_bytes",
                     "Size of all schemas in the registry in bytes. Its limit is 64 MiB",
                     [metadata] { return static_cast<double>(metadata->image()->schemas().bytes); },
                     {}});
  gauges->push_back({"metadata_state_differs",
                     "1 if the metadata of this broker differed from the controller's. One of the "
                     "two copies is damaged",
                     [metadata] { return metadata->state_differs().has_value() ? 1.0 : 0.0; },
                     {}});
}

}  // namespace

std::vector<SampledGauge> MakeProcessGauges(const GaugeSources& sources) {
  std::vector<SampledGauge> gauges;
  metadata::MetadataService* const metadata = sources.metadata;
  auto space = [node = sources.node](bool total) {
    FreeSpace free = node->replicas().free_space();
    return static_cast<double>(total ? free.total_bytes : free.free_bytes);
  };
  gauges.push_back({"storage_free_bytes",
                    "Free space on the file system of the data directory in bytes",
                    [space] { return space(false); },
                    {}});
  gauges.push_back({"storage_total_bytes",
                    "Size of the file system of the data directory in bytes",
                    [space] { return space(true); },
                    {}});
  gauges.push_back(
      {"storage_full",
       "1 while writes are rejected because free disk space is down to storage.free_bytes_reserve",
       [node = sources.node] { return node->replicas().storage_full() ? 1.0 : 0.0; },
       {}});
  gauges.push_back({"scrub_oldest_check_age_seconds",
                    "No stored record has gone longer without being verified. It's usually below "
                    "two days. 0 if the daily check is off",
                    [node = sources.node] {
                      return static_cast<double>(ToMillis(node->replicas().OldestCheckAge()) /
                                                 1000);
                    },
                    {}});
  gauges.push_back(
      {"disk_slow",
       "1 while this broker's disk is slow: its syncs hold up writes, or its reads hang",
       [disk = sources.disk, node = sources.node] {
         const auto image = node->context().metadata->image();
         const auto own = image->brokers().find(node->context().self);
         const bool is_marked = own != image->brokers().end() && own->second.slow_disk;
         const metadata::DiskReport report = disk->Report();
         return report.pace == metadata::DiskPace::kSlow || (is_marked && report.drags) ? 1.0 : 0.0;
       },
       {}});
  gauges.push_back(
      {"disk_sync_seconds",
       "How long a sync of this broker's disk takes at present",
       [disk = sources.disk] { return std::chrono::duration<double>(disk->Latency()).count(); },
       {}});
  const auto clock = [context = &sources.node->context()](auto of) {
    return [context, of] { return of(OwnClock(*context)); };
  };
  gauges.push_back({"clock_contradicted",
                    "1 while the clocks of most other brokers contradict this broker's clock. It "
                    "then deletes no records by age",
                    clock([](const BrokerClock& own) {
                      return own.report.verdict.state == ClockState::kContradicted ? 1.0 : 0.0;
                    }),
                    {}});
  gauges.push_back(
      {"clock_confirmed",
       "1 while this broker deletes records by age (retention.ms)",
       clock([](const BrokerClock& own) { return own.report.verdict.may_age() ? 1.0 : 0.0; }),
       {}});
  gauges.push_back({"clock_ahead_seconds",
                    "Seconds by which this broker's clock is ahead of the other brokers' clocks. "
                    "Negative if it is behind",
                    clock([](const BrokerClock& own) {
                      return static_cast<double>(own.report.verdict.ahead_ms) / 1000.0;
                    }),
                    {}});
  gauges.push_back({"storage_full_in_seconds",
                    "Seconds until the disk is full at the rate of the last hour. +Inf if that "
                    "takes more than a year",
                    clock([](const BrokerClock& own) {
                      return own.disk_full_in.has_value()
                                 ? static_cast<double>(ToMillis(*own.disk_full_in)) / 1000.0
                                 : std::numeric_limits<double>::infinity();
                    }),
                    {}});
  gauges.push_back(
      {"metadata_revision",
       "Revision of the cluster metadata that this broker uses",
       [metadata] { return static_cast<double>(metadata->image()->revision().value()); },
       {}});
  gauges.push_back({"metadata_topics",
                    "Topics of the cluster, including internal ones",
                    [metadata] { return static_cast<double>(metadata->image()->topics().size()); },
                    {}});
  gauges.push_back(
      {"metadata_partitions",
       "Partitions of the cluster",
       [metadata] { return static_cast<double>(metadata->image()->partition_count()); },
       {}});
  gauges.push_back({"metadata_trash_topics",
                    "Deleted topics that can still be brought back",
                    [metadata] { return static_cast<double>(metadata->image()->trash().size()); },
                    {}});
  gauges.push_back(
      {"metadata_differing_settings",
       "Settings that the brokers must agree on, and in which their configurations differ",
       [metadata] { return static_cast<double>(FindDifferences(*metadata->image()).size()); },
       {}});
  gauges.push_back({"metadata_pending_commands",
                    "Metadata changes that are waiting or being written",
                    [metadata] { return static_cast<double>(metadata->pending_commands()); },
                    {}});
  const auto quorum = [status = sources.quorum](auto of) {
    return [status, of] { return static_cast<double>(of(status())); };
  };
  using Status = raft::RaftNodeStatus;
  gauges.push_back({"quorum_is_leader",
                    "1 while this broker leads the metadata quorum",
                    [metadata] { return metadata->leadership().leads ? 1.0 : 0.0; },
                    {}});
  gauges.push_back({"quorum_has_leader",
                    "1 while this broker knows a leader of the metadata quorum",
                    [metadata] { return metadata->leadership().leader ? 1.0 : 0.0; },
                    {}});
  gauges.push_back({"quorum_leader_id",
                    "Id of the broker that leads the metadata quorum. -1 if none is known",
                    [metadata] {
                      const auto leader = metadata->leadership().leader;
                      return leader ? static_cast<double>(leader->node.value()) : -1.0;
                    },
                    {}});
  gauges.push_back({"quorum_term",
                    "Current term of the metadata quorum. It rises with each election",
                    [metadata] { return static_cast<double>(metadata->leadership().term.value()); },
                    {}});
  gauges.push_back({"quorum_voters",
                    "Number of voters in the metadata quorum",
                    quorum([](const Status& status) {
                      return std::count_if(status.members.begin(), status.members.end(),
                                           [](const auto& member) { return member.voter; });
                    }),
                    {}});
  gauges.push_back({"quorum_commit_index",
                    "Last index of the metadata log that this broker knows to be committed",
                    quorum([](const Status& status) { return status.commit.value(); }),
                    {}});
  gauges.push_back({"quorum_applied_index",
                    "Last index of the metadata log that this broker has applied",
                    quorum([](const Status& status) { return status.applied.value(); }),
                    {}});
  gauges.push_back({"metadata_healthy",
                    "1 while this broker takes part in the metadata quorum. 0 after a failure of "
                    "its metadata store",
                    [metadata] { return metadata->health().ok() ? 1.0 : 0.0; },
                    {}});
  gauges.push_back(
      {"metadata_watchers",
       "Open metadata watches of clients",
       [metadata] { return static_cast<double>(metadata->watch_hub().watcher_count()); },
       {}});
  gauges.push_back({"compaction_lag_seconds",
                    "Time in seconds for which the oldest records have been waiting for compaction",
                    [node = sources.node] {
                      int64_t lag_ms = 0;
                      for (const auto& shard : node->replicas().shards()) {
                        lag_ms = std::max(lag_ms, shard->compaction_lag_ms());
                      }
                      return static_cast<double>(lag_ms) / 1000.0;
                    },
                    {}});
  AddTransactionGauges(sources.node->context().transactions, &gauges);
  AddClusterGauges(sources, &gauges);
  double start = static_cast<double>(SystemClock().WallNow().value()) / 1000.0;
  gauges.push_back({"node_incarnation_start_timestamp_seconds",
                    "Start time of the broker's process, in seconds since 1970",
                    [start] { return start; },
                    {}});
  gauges.push_back({"node_draining",
                    "1 while the broker is stopping",
                    [stopping = sources.stopping] { return stopping->load() ? 1.0 : 0.0; },
                    {}});
  AddProcessGauges(&gauges);
  return gauges;
}

static std::vector<MetricTable> GroupTables(const GroupMetrics& metrics) {
  MetricTable members{.name = "group_members", .help = "Members of a consumer group", .series = {}};
  MetricTable records{
      .name = "group_lag_records",
      .help = "Records by which a consumer group lags behind the end of its partitions",
      .series = {}};
  MetricTable seconds{
      .name = "group_lag_seconds",
      .help = "Age in seconds of the oldest record that a consumer group hasn't read yet",
      .series = {}};
  MetricTable missed{.name = "group_missed_records",
                     .help =
                         "Records that were deleted before a consumer group had committed "
                         "them. Absent a day after the group has moved on",
                     .series = {}};
  constexpr double kMsPerSecond = 1'000;
  for (const GroupMetrics::Sample& group : metrics.samples()) {
    const std::vector<std::pair<std::string, std::string>> labels = {{"group", group.group}};
    members.series.push_back({labels, static_cast<double>(group.members)});
    if (group.missed_records > 0)
      missed.series.push_back({labels, static_cast<double>(group.missed_records)});
    if (group.lag_records < 0) continue;  // not measured
    records.series.push_back({labels, static_cast<double>(group.lag_records)});
    seconds.series.push_back({labels, static_cast<double>(group.lag_ms) / kMsPerSecond});
  }
  return {std::move(members), std::move(records), std::move(seconds), std::move(missed)};
}

static void AddQueueTables(const QueueWatch& watch, std::vector<MetricTable>* tables) {
  using Sample = QueueWatch::Sample;
  const std::vector<Sample> samples = watch.samples();
  const auto add = [&](const char* name, const char* help, const auto& value_of) {
    MetricTable& table =
        tables->emplace_back(MetricTable{.name = name, .help = help, .series = {}});
    for (const Sample& queue : samples) {
      table.series.push_back({{{"queue", queue.queue}}, static_cast<double>(value_of(queue))});
    }
  };
  const auto count = [](int64_t QueueCounts::*field) {
    return [field](const Sample& queue) { return queue.counts.*field; };
  };
  add("queue_waiting_records", "Records of a queue that wait for a worker",
      count(&QueueCounts::waiting));
  add("queue_locked_records", "Records of a queue that are with a worker",
      count(&QueueCounts::locked));
  add("queue_delayed_records", "Records of a queue that wait for the end of their backoff",
      count(&QueueCounts::delayed));
  add("queue_scheduled_records", "Records of a queue that wait for their time",
      count(&QueueCounts::scheduled));
  add("queue_jobs_at_risk",
      "1 while jobs of a queue wait for a limit or a clock, can be deleted before they are due, or "
      "were deleted unfinished or had an invalid time in the last day",
      [](const Sample& queue) { return !queue.jobs_at_risk.empty(); });
  add("queue_dying_records", "Dead records of a queue whose dead letters aren't written yet",
      count(&QueueCounts::dying));
  add("queue_dead_records", "Dead records of a queue that can be redriven",
      count(&QueueCounts::dead));
  add("queue_deleted_records",
      "At most so many unfinished records of a queue were removed by retention, compaction or a "
      "deletion since its last reset",
      count(&QueueCounts::deleted));
  add("queue_behind_transactions_records",
      "Waiting records of a queue that no worker can get until an open transaction ends",
      count(&QueueCounts::behind_transactions));
  add("queue_accepted_last_minute", "Records of a queue that were accepted in the last minute",
      count(&QueueCounts::accepted_last_minute));
  add("queue_failed_last_minute", "Attempts of a queue that failed in the last minute",
      count(&QueueCounts::failed_last_minute));
  add("queue_died_last_minute", "Records of a queue that died in the last minute",
      count(&QueueCounts::died_last_minute));
  add("queue_held_up", "1 while the work of a queue is held up for a cause that brokers know",
      [](const Sample& queue) { return !queue.held_up.empty(); });
  add("queue_oldest_age_seconds",
      "Age in seconds of the oldest record of a queue that is waiting, locked or delayed, counted "
      "from when it was due",
      [](const Sample& queue) { return static_cast<double>(queue.counts.oldest_age_ms) / 1'000; });
  add("queue_counts_complete",
      "1 if the gauges of a queue cover all its partitions, 0 if a leader didn't answer",
      [](const Sample& queue) { return queue.is_whole; });
  MetricTable workers{.name = "queue_workers",
                      .help = "Workers of a queue, including Kafka's clients. Absent if not known",
                      .series = {}};
  for (const Sample& queue : samples) {
    if (!queue.workers.has_value()) continue;
    workers.series.push_back({{{"queue", queue.queue}}, static_cast<double>(*queue.workers)});
  }
  tables->push_back(std::move(workers));
}

// By topic, for the partitions that this broker leads.
static void AddGaugesOfTables(const ServiceContext& context, std::vector<MetricTable>* tables) {
  const std::vector<TableSample> samples = context.tables->samples();
  const auto add = [&](const char* name, const char* help, const auto& value_of) {
    std::map<std::string, int64_t> sums;
    for (const TableSample& table : samples) sums[table.topic] += value_of(table);
    MetricTable& gauge =
        tables->emplace_back(MetricTable{.name = name, .help = help, .series = {}});
    for (const auto& [topic, sum] : sums)
      gauge.series.push_back({{{"topic", topic}}, static_cast<double>(sum)});
  };
  add("table_keys", "Keys in the partitions of a table that this broker leads",
      [](const TableSample& table) { return table.counts.keys; });
  add("table_leases", "Keys of a table that are leases, in the same partitions",
      [](const TableSample& table) { return table.counts.leases; });
  add("table_misplaced_keys",
      "Keys and tombstones of a table that murmur2 places in another partition, in the same "
      "partitions",
      [](const TableSample& table) { return table.counts.misplaced; });
  add("table_bytes", "Memory of a table's keys and values in bytes, in the same partitions",
      [](const TableSample& table) { return table.counts.bytes; });
  add("table_request_ids", "Request ids that a table remembers, in the same partitions",
      [](const TableSample& table) { return table.request_ids; });
  add("table_partitions_loading", "Partitions of a table that this broker leads, and hasn't loaded",
      [](const TableSample& table) { return table.is_loaded ? 0 : 1; });
  add("table_partitions_full",
      "Partitions of a table that refuse look-ups, or have refused growth in the last 5 minutes, "
      "because of a limit of memory",
      [](const TableSample& table) { return table.reached != TableSample::Limit::kNone ? 1 : 0; });
  tables->push_back({.name = "table_memory_bytes",
                     .help = "Memory of all tables on this broker in bytes, with their request ids",
                     .series = {{{}, static_cast<double>(context.tables->bytes())}}});
  tables->push_back({.name = "table_memory_limit_bytes",
                     .help = "The broker's limits.table_bytes",
                     .series = {{{}, static_cast<double>(context.limits.table_bytes_max)}}});
}

std::vector<MetricTable> ProcessTables(const GaugeSources& sources) {
  MetricTable lag{
      .name = "quorum_follower_lag_entries",
      .help = "Entries of the metadata log by which a member lags. Reported by the quorum's leader",
      .series = {}};
  const raft::RaftNodeStatus status = sources.quorum();
  for (const raft::MemberView& member : status.members) {
    const bool self = member.member.id == status.self;
    const bool leads =
        status.role == raft::RoleName::kLeader && status.state == raft::NodeState::kRunning;
    if (!leads || self) continue;
    lag.series.push_back({{{"peer", std::to_string(member.member.id.node.value())}},
                          static_cast<double>(member.lag_entries)});
  }
  const metadata::MetadataService::CommandCounts counts = sources.metadata->command_counts();
  MetricTable commands{.name = "metadata_commands_total",
                       .help = "Requests to this broker to change metadata, by outcome",
                       .is_counter = true,
                       .series = {}};
  for (const auto& [outcome, count] :
       {std::pair("done", counts.done), std::pair("refused", counts.refused),
        std::pair("failed", counts.failed)}) {
    commands.series.push_back({{{"outcome", outcome}}, static_cast<double>(count)});
  }
  MetricTable cpu{.name = "cpu_seconds_total",
                  .help = "Processor time that the broker's process has used, in seconds",
                  .is_counter = true,
                  .series = {{{}, CpuSeconds()}}};
  std::vector<MetricTable> tables = GroupTables(sources.node->group_metrics());
  AddQueueTables(sources.node->queue_watch(), &tables);
  AddGaugesOfTables(sources.node->context(), &tables);
  tables.push_back(std::move(lag));
  tables.push_back(std::move(commands));
  tables.push_back(std::move(cpu));
  return tables;
}

}  // namespace catamaran::broker
