#include "broker/process/process_options.h"

#include <sys/utsname.h>

#include <cstdio>

#include "broker/observe/probes.h"
#include "broker/runtime/logging.h"
#include "broker/service/admin/brokers.h"
#include "metadata/image/batch_limit.h"

namespace catamaran::broker {
namespace {

// Before Linux 5.8, syncfs() doesn't report write errors.
bool SyncfsTellsErrors() {
  struct utsname kernel {};
  int major = 0, minor = 0;
  if (uname(&kernel) != 0 || std::sscanf(kernel.release, "%d.%d", &major, &minor) != 2) return true;
  return major > 5 || (major == 5 && minor >= 8);
}

}  // namespace

NodeOptions MakeNodeOptions(const BrokerConfig& config) {
  NodeOptions options;
  options.topic_defaults = config.topic_defaults;
  options.replicas.free_bytes_min = static_cast<uint64_t>(config.free_bytes_reserve);
  options.replicas.scrub.grows_with_size = config.scrub_bytes_per_second == kAutomatic;
  if (!options.replicas.scrub.grows_with_size)
    options.replicas.scrub.bytes_per_second = config.scrub_bytes_per_second;
  options.replicas.tail_cache_bytes = config.sizing.tail_cache_bytes;
  options.replicas.move_bytes_per_second = config.cluster_rebalance_bytes_per_second;
  options.sizing = SizingInWords(config.sizing);
  options.replicas.old_reads.percent = config.old_reads_percent;
  options.limits.request_bytes_max = static_cast<size_t>(config.request_bytes);
  options.limits.stream_window_bytes =
      std::min(options.limits.stream_window_bytes, config.request_bytes * 15 / 16);
  options.limits.fetch_buffers_bytes = config.inflight_bytes;
  options.replicas.io_threads = static_cast<int>(config.io_threads);
  options.replicas.read_bytes_max = config.inflight_bytes;
  options.limits.decompressed_bytes_max = static_cast<size_t>(config.decompressed_bytes);
  options.tier.object_bytes = config.tier_object_bytes;
  options.tier.upload_after = std::chrono::milliseconds(config.tier_upload_after_ms);
  options.limits.table_bytes_max = config.table_bytes;
  options.tier.cache_bytes = config.tier_cache_bytes;
  options.groups.offsets_retention = std::chrono::milliseconds(config.groups_offsets_retention_ms);
  return options;
}

RpcOptions MakeRpcOptions(const BrokerConfig& config) {
  RpcOptions options;
  options.streams_per_connection_max = static_cast<int32_t>(config.streams_per_connection);
  options.reflection = config.reflection;
  return options;
}

AdmissionOptions MakeAdmissionOptions(const BrokerConfig& config,
                                      std::shared_ptr<BudgetBook> budgets) {
  AdmissionOptions options;
  options.budgets = std::move(budgets);
  options.message_bytes_max = static_cast<size_t>(config.request_bytes);
  options.raised_message_bytes_max =
      static_cast<size_t>(metadata::RequestLimitFor(metadata::kBatchLimitMax, 0));
  options.inflight_bytes_max = config.inflight_bytes;
  options.connection_inflight_bytes_max = config.connection_inflight_bytes;
  options.calls_max = static_cast<int32_t>(config.calls);
  options.streams_max = static_cast<int32_t>(config.streams);
  options.connections_max = static_cast<int32_t>(config.connections);
  options.closed_at_first = true;
  return options;
}

storage::JournalOptions MakeJournalOptions(FileSystem& files, uint64_t start, Counters* counters) {
  constexpr uint64_t kPartOfDisk = 128;
  storage::JournalOptions options{.start = start};
  if (const absl::StatusOr<FreeSpace> space = files.GetFreeSpace(); space.ok()) {
    options.file_bytes = std::min(options.file_bytes, space->total_bytes / kPartOfDisk);
    options.wide_file_bytes = std::min(options.wide_file_bytes, space->total_bytes / kPartOfDisk);
  }
  options.on_appended = [counters](uint64_t bytes) {
    counters->Add(Counter::kJournalBytes, static_cast<int64_t>(bytes));
  };
  options.on_retired = [counters] { counters->Add(Counter::kJournalRetirements); };
  return options;
}

storage::SyncStrategy SyncStrategyOf(std::string_view name, const FileSystem& files) {
  if (name == "fdatasync") return storage::SyncStrategy::kFdatasync;
  if (!files.SyncAllIsReliable()) {
    Log(LogLevel::kInfo, "sync_strategy",
        "On the file system of the data directory, syncfs() might not make data durable. Each file "
        "is synced separately instead.");
    return storage::SyncStrategy::kFdatasync;
  }
  if (!SyncfsTellsErrors()) {
    Log(LogLevel::kWarning, "sync_strategy",
        "Before Linux 5.8, syncfs() doesn't report all write errors. Each file is synced "
        "separately instead.");
    return storage::SyncStrategy::kFdatasync;
  }
  return name == "syncfs" ? storage::SyncStrategy::kSyncfs : storage::SyncStrategy::kAdaptive;
}

StorageTrouble TroubleOf(BrokerNode& node, const Counters& counters, const DiskWatch& disk,
                         BrokerId self) {
  StorageTrouble trouble;
  if (node.replicas().storage_full()) trouble.full.insert(self);
  if (counters.Get(Counter::kLogSyncErrors) > 0) trouble.failed.insert(self);
  if (LacksOpenFiles(SystemClock().Now())) trouble.out_of_files.insert(self);
  const BrokerClock clock = OwnClock(node.context());
  if (clock.report.verdict.state == ClockState::kContradicted) trouble.clocks[self] = clock;
  const metadata::ImageRef image = node.context().metadata->image();
  const bool is_marked = image->brokers().contains(self) && image->brokers().at(self).slow_disk;
  const metadata::DiskReport report = disk.Report();
  if (report.pace == metadata::DiskPace::kSlow || (is_marked && report.drags))
    trouble.slow_disks[self] = disk.Latency();
  return trouble;
}

std::unique_ptr<DiskWatch> MakeDiskWatch(IoPool* pool, FileSystem* files) {
  DiskWatchOptions options;
  options.clock = &SystemClock();
  options.pool = pool;
  options.fs = files;
  options.tell = [](const std::string& text) { Log(LogLevel::kWarning, "disk_pace", text); };
  return std::make_unique<DiskWatch>(std::move(options));
}

}  // namespace catamaran::broker
