// Loader: what becomes of the surplus (recovery_scan.h). An older segment under a name that the log
// doesn't have overlaps another one, and either can have the last copies of acknowledged records.
// So a batch that the log lacks gets a new segment if it fits between the others, and is set aside
// otherwise.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "storage/log/aside_copy.h"
#include "storage/log/loader.h"

namespace catamaran::storage {
namespace {

// Whether `kept`, which ascends, has these batches from `from` on, or those that have replaced
// them.
bool Covers(const std::vector<Stretch>& kept, const Stretch& batches, Offset from) {
  from = std::max(from, batches.begin.offset);
  for (const Stretch& each : kept) {
    if (each.begin.offset <= from && each.epoch >= batches.epoch)
      from = std::max(from, each.end.offset);
  }
  return from >= batches.end.offset;
}

// The offsets between a file that ends with an intact batch and the next file.
struct BreakBetweenFiles {
  LogMark before;
  Offset end;
};

// None is behind compacted batches, where older ones could bring back deleted values.
std::vector<BreakBetweenFiles> FindBreaksBetweenFiles(const LogScan& scan) {
  std::vector<BreakBetweenFiles> breaks;
  auto segment = scan.segments.begin();
  for (const Stretch& each : scan.stretches) {
    while (segment->files->name.base != each.segment) ++segment;
    if (each.has_batches() && each.end.position == segment->bytes &&
        each.end.offset < segment->end && segment->files->name.generation == 0) {
      breaks.push_back({{each.epoch, each.end.offset}, segment->end});
    }
  }
  return breaks;
}

// Seals the cursor's batch and those after it for a segment of their own, as far as they end by
// `end` and the history backs them. Returns the size of the synced file.
absl::StatusOr<uint64_t> WriteAsSegment(SegmentCursor& cursor, Offset end,
                                        const LogHistory& history, File& file) {
  SealPlace place{{cursor.place().offset}};
  while (cursor.next_place().offset <= end && IsBackedBy(history, cursor.header())) {
    const SealedHead head = SealBatch(cursor.view().key, place, cursor.header(), cursor.notes());
    const std::string_view parts[] = {{head.data(), head.size()},
                                      cursor.bytes().substr(kSealedHeadBytes)};
    CATAMARAN_RETURN_IF_ERROR(file.WriteAt(place.position, parts));
    place.position += cursor.bytes().size();
    if (cursor.next_place().offset == end) break;
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_there, cursor.NextIntact());
    if (!is_there) break;
  }
  CATAMARAN_RETURN_IF_ERROR(file.SyncData());
  return place.position;
}

}  // namespace

// The new segments are judged like any other. A crash leaves each one whole or not at all, and the
// surplus stays in its file until the plan has kept it. Returns whether there are any.
absl::StatusOr<bool> Loader::FillBreaksWithSurplus(const LogScan& scan) {
  if (scan.surplus.empty() || !history_.has_value() || config_.is_aside) return false;
  const size_t count = names_.size();
  const std::vector<BreakBetweenFiles> breaks = FindBreaksBetweenFiles(scan);
  for (const auto& [files, stretches, kind] : scan.surplus) {
    if (kind != Surplus::Kind::kCutOff || files->name.generation != 0) continue;
    // Twice, since the surplus might still have to be set aside.
    const uint64_t bytes = FileSize(files->name, kLogSuffix) - stretches.front().begin.position;
    if (!CheckRoomForCopy(fs_, 2 * bytes).ok()) continue;
    for (const Stretch& batches : stretches) {
      for (const BreakBetweenFiles& place : breaks) {
        if (batches.epoch < place.before.epoch) continue;
        const absl::Status added =
            AddSegmentOf(ViewOf(files), batches, place.before.end, place.end);
        if (ReasonOf(added) != Reason::kStorageFull) CATAMARAN_RETURN_IF_ERROR(added);
      }
    }
  }
  return names_.size() > count;
}

// With those of these batches that lie between the offsets `from` and `to`, if there are any.
absl::Status Loader::AddSegmentOf(const SegmentView& source, const Stretch& batches, Offset from,
                                  Offset to) {
  to = std::min(to, batches.end.offset);
  if (batches.last.offset < from || batches.begin.offset >= to) return absl::OkStatus();
  SegmentCursor cursor(source, batches.begin);
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_there, cursor.NextIntact());
    if (!is_there) return cursor.DamageError();
  } while (cursor.place().offset < from);
  const SegmentName name{cursor.place().offset};
  const std::string file = SegmentFileName(name, kLogSuffix);
  if (Has(file) || cursor.next_place().offset > to || !IsBackedBy(*history_, cursor.header())) {
    return absl::OkStatus();
  }
  CATAMARAN_RETURN_IF_ERROR(NoteCut());
  CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(name));  // indexes of a former one
  const std::string unfinished = Cat(Path(file), kUnfinishedSuffix);
  CATAMARAN_ASSIGN_OR_RETURN(const auto out, fs_.Open(unfinished, OpenMode::kCreateNew));
  const absl::StatusOr<uint64_t> bytes = WriteAsSegment(cursor, to, *history_, *out);
  const absl::Status named = bytes.ok() ? fs_.Rename(unfinished, Path(file)) : bytes.status();
  if (!named.ok()) {
    fs_.Remove(unfinished).IgnoreError();  // it might fill the disk
    return named;
  }
  files_[file] = *bytes;
  names_.insert(std::upper_bound(names_.begin(), names_.end(), name), name);
  return fs_.SyncDirectory(identity_.directory);
}

// Unless the checkpoint or the plan has all of it, or what has replaced it.
absl::Status Loader::SetSurplusAside(const Surplus& surplus) {
  const auto is_kept = [this](const Stretch& each) {
    return Covers(plan_.kept, each, std::max(state_.log_start, state_.end));
  };
  if (surplus.kind != Surplus::Kind::kReplaced &&
      std::all_of(surplus.batches.begin(), surplus.batches.end(), is_kept)) {
    // The sign also has the batches that stay synced, before their copies are removed.
    return surplus.kind == Surplus::Kind::kCopy ? NoteCut() : absl::OkStatus();
  }
  const IndexEntry& begin = surplus.batches.front().begin;
  if (config_.is_aside) {
    return Damage(
        Cat("another segment overlaps its batches from offset ", begin.offset.value(), " on."));
  }
  const Offset start = std::max(surplus.files->name.base, state_.log_start);
  AsideCopy copy{{surplus.files}, start, {state_.key}, /*is_rival=*/true};
  state_.has_set_aside = true;
  absl::Status copied = copy.Write(fs_, identity_);
  if (ReasonOf(copied) == Reason::kStorageFull) {
    copy.skipped_bytes = begin.position;
    copied = copy.Write(fs_, identity_);
  }
  CATAMARAN_RETURN_IF_ERROR(copied);
  // Otherwise they could stay within a hole, and each load would copy them again. Only EndSegment()
  // cuts the file, when a break behind it can no longer look like a torn end.
  for (SegmentView& segment : tail_) {
    if (segment.files == surplus.files) segment.bytes = begin.position;
  }
  return NoteCut();
}

}  // namespace catamaran::storage
