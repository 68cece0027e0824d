#include "tests/sim/storage/history.h"

#include <algorithm>

#include "base/batch/marker.h"
#include "base/check.h"
#include "base/text.h"

namespace catamaran::storage_sim {
namespace {

// Whether the log that ended with `last` had this mark, or had deleted that place.
bool Precedes(const LogMark& mark, const Batch& last) {
  LeaderEpoch epoch = mark.epoch;
  for (const storage::EpochStart& each : last.epochs) {
    if (each.start_offset < mark.end) epoch = each.epoch;
  }
  return epoch == mark.epoch;
}

}  // namespace

std::vector<Batch> DecodeBatches(const storage::ReadResult& result) {
  std::vector<Batch> batches;
  for (const Buffer& run : result.batches_runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const auto header = ParseBatchHeader(rest);
      if (!header.ok() || header->size_bytes() > rest.size()) return batches;
      const std::string_view bytes = rest.substr(0, header->size_bytes());
      if (!BatchCrcMatches(bytes)) return batches;
      rest.remove_prefix(bytes.size());
      batches.push_back({*header, std::string(bytes)});
      if (header->is_control()) continue;
      const auto opened = BatchRecords::Open(bytes, kBatchBytesLimit);
      const auto records = opened->ReadAll();
      for (const Record& record : *records) {
        batches.back().items.push_back({record.offset, record.timestamp, std::string(*record.key),
                                        std::string(*record.value)});
      }
    }
  }
  return batches;
}

// The batches come from the tail cache, so no damage is in the way.
void History::OnAppended(storage::PartitionLog& log, Offset from) {
  const auto result = log.PlanRead(from, kBatchBytesLimit, log.end())->Run();
  CATAMARAN_CHECK(result.ok(), result.status().ToString());
  for (Batch& batch : DecodeBatches(*result)) {
    batch.epochs = log.epochs();
    const Place place(batch.header.base_offset, batch.header.leader_epoch);
    const std::string where = Cat(log.identity().directory, " offset ", place.first.value());
    if (place.first < committed_end()) outcome_->Fail("a committed offset is written again", where);
    if (!written_.emplace(place, std::move(batch)).second) {
      outcome_->Fail("an offset is written twice in one epoch", where);
    }
  }
}

void History::OnHighWatermark(const storage::PartitionLog& log, Offset high_watermark) {
  if (high_watermark <= high_watermark_ || !log.damage().holes().empty()) return;
  for (auto it = written_.lower_bound({high_watermark_, kNoLeaderEpoch});
       it != written_.end() && it->first.first < high_watermark; ++it) {
    if (log.EpochAt(it->first.first) == it->first.second) Commit(it->first);
  }
  high_watermark_ = high_watermark;
}

void History::Commit(const Place& place) {
  const Batch* const batch = &written_.at(place);
  if (committed_.emplace(place.first, batch).first->second == batch) return;
  outcome_->Fail("two batches are committed at one offset", Cat("offset ", place.first.value()));
}

void History::CheckReport(int broker, const metadata::ReportLogEndsCommand::Log& report) const {
  if (report.end <= report.start || report.last_epoch == kNoLeaderEpoch) return;
  const auto last = std::find_if(written_.begin(), written_.end(), [&](const auto& each) {
    return each.first.second == report.last_epoch && each.second.header.next_offset() == report.end;
  });
  // The controller doesn't rely on the earlier epochs of a damaged log.
  const auto fits = [&](const LogMark& mark) {
    return report.is_damaged || mark.epoch == kNoLeaderEpoch ||
           mark.end <= std::max(report.start, deletion_asked) || Precedes(mark, last->second);
  };
  if (last != written_.end() && std::all_of(report.earlier.begin(), report.earlier.end(), fits)) {
    return;
  }
  std::string text = Cat("broker ", broker, ", t-", report.partition.partition.value(), ":");
  for (const LogMark& mark : report.earlier) {
    text += Cat(" epoch ", mark.epoch.value(), " to ", mark.end.value(), ",");
  }
  outcome_->Fail("a replica reports a log that no leader had",
                 Cat(text, " epoch ", report.last_epoch.value(), " to ", report.end.value()));
}

bool History::IsCommitted(const Batch& batch) const {
  const auto it = committed_.find(batch.header.base_offset);
  return it != committed_.end() && it->second == &batch;
}

Offset History::committed_end() const {
  return committed_.empty() ? Offset(0) : committed_.rbegin()->second->header.next_offset();
}

// All transactions have the same producer.
Offset History::stable_end() const {
  Offset end = committed_end();
  for (auto it = committed_.rbegin(); it != committed_.rend(); ++it) {
    if (it->second->header.is_control()) break;
    if (it->second->header.is_transactional()) end = it->first;
  }
  return end;
}

std::vector<Item> History::Items(bool read_committed) const {
  const Offset end = read_committed ? stable_end() : committed_end();
  std::vector<Item> items;
  bool commits = false;
  for (auto it = committed_.rbegin(); it != committed_.rend(); ++it) {
    const Batch& batch = *it->second;
    if (batch.header.is_control()) commits = ParseMarker(batch.bytes)->commits;
    const bool is_hidden = read_committed && batch.header.is_transactional() && !commits;
    if (it->first >= end || is_hidden) continue;
    items.insert(items.end(), batch.items.rbegin(), batch.items.rend());
  }
  std::reverse(items.begin(), items.end());
  return items;
}

}  // namespace catamaran::storage_sim
