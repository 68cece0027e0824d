#include "storage/log/partition_log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_impl.h"
#include "storage/recovery/recovery.h"

namespace catamaran::storage {

absl::Status StorageError(const absl::Status& status, std::string_view doing) {
  if (ReasonOf(status) == Reason::kStorageFull) {
    return MakeError(Reason::kStorageFull,
                     Cat("The disk is full: ", doing,
                         " was rejected and changed nothing. Free disk space and retry."));
  }
  if (absl::IsNotFound(status)) {
    return MakeError(Reason::kCorruptLog,
                     Cat("A file of the log was missing while ", doing, " (", status.message(),
                         "). The replica has to be copied again from another replica."));
  }
  return MakeError(
      Reason::kStorageFailed,
      Cat("The disk failed while ", doing, ": ", status.message(),
          " The partition accepts no writes on this broker until its log is opened again."));
}

size_t LogImpl::SegmentOf(Offset offset) const {
  const auto& segments = state.segments;
  auto it = std::upper_bound(segments.begin(), segments.end(), offset,
                             [](Offset o, const Segment& s) { return o < s.end; });
  return static_cast<size_t>(it - segments.begin());
}

PartitionLog::PartitionLog(std::unique_ptr<LogImpl> impl) : impl_(std::move(impl)) {}
PartitionLog::~PartitionLog() = default;

absl::StatusOr<std::unique_ptr<PartitionLog>> PartitionLog::Open(FileSystem& fs,
                                                                 LogIdentity identity,
                                                                 LogConfig config, TimestampMs now,
                                                                 Offset synced_before,
                                                                 bool between_syncs) {
  CATAMARAN_ASSIGN_OR_RETURN(
      LogState state, LoadLog(fs, identity, config, now,
                              {.synced_before = synced_before, .between_syncs = between_syncs}));
  auto impl = std::make_unique<LogImpl>(fs, std::move(identity), config, std::move(state));
  impl->producers_checked = now;
  impl->unchecked_bytes = static_cast<uint64_t>(impl->state.recovered_bytes);
  // The scanned data was written before this start, whose clock might be wrong. If this clock is
  // behind, its time would make the data too old for the next clock.
  if (impl->state.recovered_bytes > 0) {
    for (Segment& segment : impl->state.segments) {
      if (segment.appended >= now) segment.appended = kUndated;
    }
  }
  for (auto& [id, producer] : impl->state.producers) {
    if (producer.last_seen >= now) producer.last_seen = kUndated;
  }
  return std::unique_ptr<PartitionLog>(new PartitionLog(std::move(impl)));
}

const LogIdentity& PartitionLog::identity() const { return impl_->identity; }
const LogConfig& PartitionLog::config() const { return impl_->config; }
void PartitionLog::SetConfig(const LogConfig& config) { impl_->config = config; }
void PartitionLog::SetAging(bool may_age) { impl_->may_age = may_age; }
Offset PartitionLog::log_start() const { return impl_->state.log_start; }
Offset PartitionLog::synced_end() const { return impl_->state.synced_end; }
Offset PartitionLog::end() const { return impl_->state.end; }
Offset PartitionLog::known_high_watermark() const { return impl_->state.high_watermark; }
void PartitionLog::SetHighWatermark(Offset to) { impl_->state.RaiseHighWatermark(to); }
LeaderEpoch PartitionLog::last_epoch() const { return impl_->state.epochs.last_epoch(); }
const absl::Status& PartitionLog::health() const { return impl_->health; }
bool PartitionLog::write_in_flight() const { return impl_->write_in_flight; }
bool PartitionLog::maintenance_in_flight() const { return impl_->maintenance_in_flight; }
Offset PartitionLog::recovery_point() const { return impl_->state.recovery_end; }
const std::vector<EpochStart>& PartitionLog::epochs() const {
  return impl_->state.epochs.entries();
}

LogStats PartitionLog::stats() const {
  LogStats stats;
  for (const Segment& segment : impl_->state.segments) {
    stats.size_bytes += static_cast<int64_t>(segment.bytes);
  }
  stats.segments = static_cast<int>(impl_->state.segments.size());
  stats.producers = impl_->state.producers.size();
  if (impl_->config.compact) {
    const DirtyPart part = FindDirtyPart(impl_->state, impl_->config, TimestampMs(INT64_MAX / 2),
                                         impl_->state.high_watermark);
    stats.cleanable_bytes = static_cast<int64_t>(part.bytes);
    stats.dirty_bytes = static_cast<int64_t>(part.dirty_bytes);
    if (part.dirty_bytes > 0) stats.dirty_since = part.since;
  }
  stats.recovered_bytes = impl_->state.recovered_bytes;
  stats.truncated_bytes = impl_->state.truncated_bytes;
  stats.has_set_aside = impl_->state.has_set_aside;
  stats.torn_end = impl_->state.torn_end;
  stats.recovery_rules = impl_->state.recovery_rules;
  return stats;
}

EpochStart PartitionLog::EndOfEpoch(LeaderEpoch epoch) const {
  return impl_->state.epochs.EndOf(epoch, impl_->state.log_start, impl_->state.end);
}

LeaderEpoch PartitionLog::EpochAt(Offset offset) const { return impl_->state.epochs.At(offset); }

bool PartitionLog::Has(const LogMark& mark) const {
  return mark.end <= end() && (mark.end <= log_start() || EpochAt(mark.end - 1) == mark.epoch);
}

StableEnd PartitionLog::LastStable(Offset high_watermark) const {
  const StableEnd stable = impl_->state.transactions.LastStable(high_watermark);
  if (stable.offset >= impl_->state.log_start) return stable;
  // A follower can delete the beginning of a transaction before it has the marker.
  const Offset start = std::min(impl_->state.log_start, high_watermark);
  return {start, start < high_watermark ? stable.producer : kNoProducerId};
}

// ---- durability ----

SyncTarget PartitionLog::TakeSync() {
  const LogState& state = impl_->state;
  SyncTarget target;
  target.entries = std::exchange(impl_->unsynced, {}).entries;
  target.end = state.end;
  for (size_t i = impl_->SegmentOf(state.synced_end); i < state.segments.size(); ++i) {
    const auto& files = state.segments[i].files;
    target.files.push_back(std::shared_ptr<File>(files, &files->log));
  }
  if (state.history.unsynced_from >= state.synced_end) target.files.push_back(state.history.file);
  return target;
}

void PartitionLog::FinishSync(const SyncTarget& target, const absl::Status& status) {
  if (absl::IsNotFound(status)) return impl_->Latch(StorageError(status, "syncing"));
  if (!status.ok()) {
    impl_->Latch(MakeError(
        Reason::kStorageFailed,
        Cat("A sync to disk failed, and the latest records might not be durable: ",
            status.message(),
            " The partition accepts no writes on this broker until the broker is restarted.")));
    return;
  }
  LogState& state = impl_->state;
  state.synced_end = std::max(state.synced_end, std::min(target.end, state.end));
}

// ---- invariants ----

void PartitionLog::CheckInvariants() const {
  const LogState& state = impl_->state;
  CATAMARAN_CHECK(state.log_start <= state.end, "log start is past the end");
  CATAMARAN_CHECK(state.synced_end <= state.end, "synced end is past the end");
  CATAMARAN_CHECK(state.recovery_end <= state.synced_end, "recovery point isn't synced");
  CATAMARAN_CHECK(state.high_watermark <= state.end, "the high watermark is past the end");
  CATAMARAN_CHECK(state.cleaned.clean_end() <= state.end &&
                      state.cleaned.tombstones_complete_from() <= state.end,
                  "compaction was past the end");
  if (!state.segments.empty()) {
    CATAMARAN_CHECK(state.segments.front().base <= state.log_start, "first segment is missing");
    CATAMARAN_CHECK(state.segments.back().end == state.end, "end isn't the last segment's");
  }
  for (size_t i = 0; i < state.segments.size(); ++i) {
    const Segment& segment = state.segments[i];
    const bool last = i + 1 == state.segments.size();
    CATAMARAN_CHECK(segment.base <= segment.end, "a segment ends before it begins");
    CATAMARAN_CHECK(last || segment.bytes > 0, "an empty segment isn't the last");
    CATAMARAN_CHECK(last || segment.end == state.segments[i + 1].base, "segments have a gap");
    CATAMARAN_CHECK((segment.bytes == 0) == (segment.batches == 0), "batches without bytes");
    CATAMARAN_CHECK(segment.files->name.base == segment.base, "a segment has another's files");
    CATAMARAN_CHECK(!segment.has_aborted_on_disk() || (segment.finished && !last),
                    "aborted transactions are in no file and not in memory");
  }
  for (const auto& [first_offset, id] : state.transactions.open()) {
    CATAMARAN_CHECK(producers_.HasOpenTransaction(id) &&
                        state.producers.at(id).open_from == first_offset &&
                        first_offset < state.end,
                    "an open transaction isn't its producer's");
  }
  for (size_t i = 1; i < state.epochs.entries().size(); ++i) {
    const EpochStart& previous = state.epochs.entries()[i - 1];
    const EpochStart& entry = state.epochs.entries()[i];
    CATAMARAN_CHECK(previous.epoch < entry.epoch && previous.start_offset < entry.start_offset,
                    "leader epochs don't rise");
  }
}

}  // namespace catamaran::storage
