#include "tests/sim/tables/scribe.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/record_walk.h"
#include "broker/service/transactions/marker_waits.h"
#include "broker/table/records.h"

namespace catamaran::sim::tables {
namespace {

constexpr size_t kCopyBytes = 1 << 20;

bool IsUncompacted(const storage::ReadResult& data, Offset next) {
  for (const Buffer& run : data.batches_runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const BatchHeader header = *ParseBatchHeader(rest);
      if (header.base_offset > next || header.record_count <= header.last_offset_delta)
        return false;
      next = header.next_offset();
      rest.remove_prefix(header.size_bytes());
    }
  }
  return next == data.next_offset;
}

// False if this replica's disk fails. Another replica, or a later event, will do.
bool CopyNext(const storage::PartitionLog& log, Offset end, Partition* partition) {
  const Offset from(partition->copied);
  // A read changes only the log's caches.
  auto job = const_cast<storage::PartitionLog&>(log).PlanRead(from, kCopyBytes, end,
                                                              /*lists_aborted=*/true);
  if (!job.ok()) return false;
  const absl::StatusOr<storage::ReadResult> data = job->Run();
  if (!data.ok() || data->next_offset <= from || !IsUncompacted(*data, from)) return false;
  std::vector<Committed> records;
  const auto add = [&](const Record& record, LeaderEpoch) {
    const auto is_expiry = [](const RecordHeader& each) { return each.key == "catamaran.expired"; };
    broker::TableRecord decoded = broker::ToTableRecord(record, /*reads_headers=*/true);
    records.push_back({record.offset.value(), std::move(decoded.key),
                       std::move(decoded.state.value),
                       partition->ends.upper_bound(record.offset.value())->second, decoded.id,
                       absl::c_any_of(record.headers, is_expiry), decoded.state.ttl_ms > 0});
  };
  const auto walked = broker::WalkRecords(*data, {from, INT32_MAX, INT64_MAX}, add);
  if (!walked.ok()) return false;
  absl::c_move(records, std::back_inserter(partition->log));
  partition->copied = walked->offset.value();
  return true;
}

void NoteReplica(BrokerId broker, const broker::ReplicaCore& core, Chronicle* chronicle) {
  Partition* const partition = chronicle->FindPartition(core.identity().partition);
  const bool serves = core.phase() == broker::ReplicaPhase::kServing;
  // A leader that closes still commits and answers what is in flight.
  const bool closes = core.phase() == broker::ReplicaPhase::kClosing && core.log() != nullptr;
  if (partition == nullptr || !(serves || closes) || core.truncating()) return;
  const broker::PartitionView view = core.view();
  Moment& now = partition->now;
  if (view.last_stable.value() > now.end) {
    now.end = view.last_stable.value();
    partition->ends[now.end] = chronicle->Now();
  }
  // Also while it closes: the next start can compact these records before its broker serves.
  while (partition->copied < view.last_stable.value() &&
         CopyNext(*core.log(), view.last_stable, partition)) {
  }
  if (closes) return;
  now.log_start = std::max(now.log_start, view.log_start.value());
  partition->starts[broker] = now.common_start = view.log_start.value();
  for (const auto& [each, start] : partition->starts)
    now.common_start = std::min(now.common_start, start);
  now.tombstones_from =
      std::max(now.tombstones_from, view.tombstones_from.value_or(Offset(0)).value());
}

}  // namespace

void NoteCommits(const Trial::Brokers& brokers, Chronicle* chronicle) {
  const auto awaits_markers = [](const auto& broker) {
    const metadata::ImageRef image = broker->newest_image();
    return image != nullptr && image->feature_level() >= broker::kFeatureLevelOfMarkerWaits;
  };
  chronicle->awaits_markers = chronicle->awaits_markers || absl::c_all_of(brokers, awaits_markers);
  for (const auto& broker : brokers) {
    if (broker->broker_node() == nullptr) continue;
    const auto note = [&](const broker::ReplicaCore& core) {
      NoteReplica(broker->id(), core, chronicle);
    };
    for (const auto& shard : broker->broker_node()->replicas().shards()) {
      shard->ForEachReplica(note);
      shard->ForEachClosing(note);
    }
  }
}

}  // namespace catamaran::sim::tables
