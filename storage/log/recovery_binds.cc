// Loader: the bind entries of a log's plain batches. Appends don't sync them, so recovery writes
// them again. In a log without a history, they are also all that tells the epochs of a hole.
#include <algorithm>

#include "base/error.h"
#include "storage/log/loader.h"

namespace catamaran::storage {
namespace {

// The hole begins with a whole batch, and has the entry of another one of the same epoch. No leader
// writes both.
bool HasForeignFile(const LogHole& hole, PooledFile& file, const BindEntry& entry,
                    const TopicPartitionId& partition) {
  FileWindow log(file, hole.position + hole.bytes);
  const auto header = ParseBatchHeader(log.At(hole.position, kBatchHeaderBytes).value_or(""));
  if (!header.ok() || header->leader_epoch != entry.leader_epoch ||
      !IsEntryOfAnother(entry, partition, *header)) {
    return false;
  }
  const std::string_view batch = log.At(hole.position, header->size_bytes()).value_or("");
  return batch.size() == header->size_bytes() && BatchCrcMatches(batch);
}

}  // namespace

absl::StatusOr<Loader::SegmentBinds> Loader::ReadBinds(const Segment& segment) {
  SegmentBinds binds{.from_ordinal = segment.batches, .are_needed = !state_.key.seals()};
  BindReader reader(segment.files->bind);
  const uint64_t count = FileSize(segment.files->name, kBindSuffix) / kBindEntryBytes;
  for (uint64_t ordinal = segment.batches; ordinal < count; ++ordinal) {
    CATAMARAN_ASSIGN_OR_RETURN(binds.old.emplace_back(), reader.At(ordinal));
  }
  binds.are_needed |=
      !binds.old.empty() || (segment.end < state_.key.sealed_from &&
                             Has(SegmentFileName(segment.files->name, kBindSuffix)));
  return binds;
}

// The hole keeps the entries that it has, so that the later ones stay in their places.
void Loader::BindHole(LogHole& hole, SegmentBinds& binds) {
  const size_t first = state_.segments.back().batches - binds.from_ordinal;
  hole.has_foreign_file = !hole.is_named && first < binds.old.size() &&
                          HasForeignFile(hole, state_.segments.back().files->log, binds.old[first],
                                         identity_.partition);
  size_t last = first;
  for (size_t i = first; i < binds.old.size() && binds.old[i].base_offset < hole.to; ++i) last = i;
  for (size_t i = first; i <= last; ++i) {
    const BindEntry entry = i < binds.old.size() ? binds.old[i] : BindEntry();
    if (binds.are_needed && hole.from < state_.key.sealed_from)
      AppendBindEntry(entry, &binds.bytes);
    ++state_.segments.back().batches;
    if (hole.is_named || IsBlank(entry)) continue;
    hole.bindings.push_back(entry.binding);
    // Otherwise, a replica with a batch of an earlier epoch here would seem to agree.
    if (entry.base_offset >= hole.from && entry.base_offset < hole.to &&
        entry.leader_epoch <= hole.next.epoch) {
      state_.epochs.Assign(entry.leader_epoch, entry.base_offset);
      if (entry.binding != 0) hole.bound_before = entry.base_offset + 1;
    }
  }
  std::sort(hole.bindings.begin(), hole.bindings.end());
}

// Stores those of the batches with an offset in [from, to), as if the first one began at `from`. If
// no entry shows that it reaches there, it has no binding: its epoch is only the lowest possible.
absl::Status Loader::MoveBinds(const SegmentBinds& binds, Offset from, Offset to) {
  const std::vector<BindEntry>& all = binds.old;
  std::string bytes;
  bool is_past_first = false;
  for (size_t i = 0; i < all.size(); ++i) {
    BindEntry entry = all[i];
    if (entry == BindEntry() || entry.base_offset >= to) continue;
    if (entry.base_offset > from) {
      is_past_first = true;
    } else if (!is_past_first) {
      bytes.clear();
      const bool is_followed =
          i + 1 < all.size() && all[i + 1].base_offset > from && all[i + 1].base_offset < to;
      if (entry.base_offset < from && !is_followed) entry.binding = 0;
      entry.base_offset = from;
    } else {
      continue;  // it's damaged
    }
    AppendBindEntry(entry, &bytes);
  }
  const std::string name = SegmentFileName(from, kBindSuffix);
  files_[name] = bytes.size();
  return WriteFileAtomically(fs_, Path(name), bytes);
}

// The log starts within a segment that is missing. Its bind file might still be there.
absl::Status Loader::InheritBinds(Offset to) {
  std::optional<SegmentName> last;
  for (const auto& [file, size] : files_) {
    const std::optional<SegmentName> name = ParseSegmentFileName(file, kBindSuffix);
    if (name.has_value() && name->base <= state_.end) last = name;
  }
  if (state_.key.seals() || !last.has_value() || last->base == state_.end) return absl::OkStatus();
  Segment missing;
  missing.files = ViewOf(*last).files;
  CATAMARAN_ASSIGN_OR_RETURN(const SegmentBinds binds, ReadBinds(missing));
  return MoveBinds(binds, state_.end, to);
}

// Writes them even if they are there already, for the same reason as the batches.
absl::Status Loader::WriteBinds(const Segment& segment, const SegmentBinds& binds) {
  if (!binds.are_needed) return absl::OkStatus();
  PooledFile& file = segment.files->bind;
  const auto write = [&]() -> absl::Status {
    CATAMARAN_RETURN_IF_ERROR(MakeBindFile(*segment.files));
    CATAMARAN_RETURN_IF_ERROR(
        OverwriteDamage(file, binds.from_ordinal * kBindEntryBytes, binds.bytes));
    return file.Truncate(binds.from_ordinal * kBindEntryBytes + binds.bytes.size());
  };
  absl::Status written = write();
  // Consumers must be able to read on a full disk, too. Indexes are rebuilt when they are needed.
  if (ReasonOf(written) == Reason::kStorageFull) {
    for (const SegmentName& name : names_) {
      for (std::string_view suffix : {kIndexSuffix, kTimeIndexSuffix}) {
        CATAMARAN_RETURN_IF_ERROR(IfThere(fs_.Remove(Path(SegmentFileName(name, suffix)))));
      }
    }
    written = write();
  }
  // No entry of a removed batch must come back, and the proof of a hole must last.
  const bool syncs = config_.opens_damaged && (state_.is_cut || !state_.holes.empty());
  return written.ok() && syncs ? file.SyncData() : written;
}

absl::Status Loader::MakeBindFile(SegmentFiles& files) {
  const std::string name = SegmentFileName(files.name, kBindSuffix);
  if (Has(name)) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(files.bind.Create());
  files_[name] = 0;
  return fs_.SyncDirectory(identity_.directory);
}

// Entries behind the log's end have outlived their batches. A part of one counts, too: if it came
// back, it would refute the same batch of a later epoch.
std::set<SegmentName> Loader::WithLostBinds(Offset end) const {
  std::set<SegmentName> lost;
  if (!config_.opens_damaged) return lost;
  for (const auto& [file, size] : files_) {
    const std::optional<SegmentName> name = ParseSegmentFileName(file, kBindSuffix);
    if (name.has_value() && name->base >= end && size > 0) lost.insert(*name);
  }
  return lost;
}

}  // namespace catamaran::storage
