#include "tests/sim/storage/stated_limits.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "base/varint.h"
#include "storage/log/history_file.h"
#include "storage/segment/binding.h"
#include "storage/segment/checkpoint_file.h"
#include "storage/segment/segment.h"

namespace catamaran::storage_sim {
namespace {

bool IsPlain(const Blow& blow) {
  return !blow.target.files.contains(Cat(blow.target.directory, "/", storage::kHistoryFile));
}

bool IsWrongEpoch(const Harm& harm) { return std::string_view(harm.aim) == "epoch"; }

// Whether a batch begins at or behind `position` of the harmed segment, or in a later one.
bool HasBatchFrom(const Blow& blow, size_t position, bool committed) {
  const Target& target = blow.target;
  for (auto file = target.files.find(blow.harm.path); file != target.files.end(); ++file) {
    if (!IsSegment(file->first)) continue;
    for (const Span& span : FindSpans(file->second, target.history)) {
      if (span.from >= position && (!committed || target.history.IsCommitted(*span.batch)))
        return true;
    }
    position = 0;
  }
  return false;
}

// Of any batch of the harmed segment. A power failure can still take those of a running broker.
bool MightLackBindEntry(const Blow& blow) {
  const Target& target = blow.target;
  const std::string& path = blow.harm.path;
  const auto bind = target.files.find(path.substr(0, path.rfind('.')).append(storage::kBindSuffix));
  if (blow.is_running || bind == target.files.end() || !blow.earlier.empty()) return true;
  const size_t batches = FindSpans(target.files.at(path), target.history).size();
  return bind->second.size() < std::max<size_t>(batches, 1) * storage::kBindEntryBytes ||
         bind->second.find(std::string(storage::kBindEntryBytes, '\0')) != std::string::npos;
}

// Whether no batch of the harmed log has a lower epoch than the one before it.
bool KeepsEpochsInOrder(const Blow& blow) {
  LeaderEpoch last = kNoLeaderEpoch;
  for (const auto& [path, bytes] : blow.after) {
    if (!IsSegment(path) || !path.starts_with(blow.target.directory)) continue;
    for (std::string_view rest = bytes;;) {
      const auto header = ParseBatchHeader(rest);
      if (!header.ok() || header->size_bytes() > rest.size()) break;
      if (std::exchange(last, header->leader_epoch) > header->leader_epoch) return false;
      rest.remove_prefix(header->size_bytes());
    }
  }
  return true;
}

// Nothing shows it in the last batch, nor where it moves the bound between two epochs. A later harm
// can remove the bind entry, or make that batch the last one.
bool IsWrongEpochOfUnboundBatch(const Blow& blow) {
  if (!IsPlain(blow)) return false;
  if (absl::c_any_of(blow.earlier, IsWrongEpoch)) return true;
  return IsWrongEpoch(blow.harm) && MightLackBindEntry(blow) &&
         (!blow.earlier.empty() || !HasBatchFrom(blow, blow.harm.from, /*committed=*/false) ||
          KeepsEpochsInOrder(blow));
}

// Of a segment's last batch. One wrong bit leaves enough of the batch before it to tell which
// offset follows. More damage might not.
bool IsWrongOffsetBehindErasedBatch(const Blow& blow) {
  const auto file = blow.after.find(blow.harm.path);
  if (!IsPlain(blow) || !IsSegment(blow.harm.path) || file == blow.after.end()) return false;
  std::vector<Harm> harms = blow.earlier;
  harms.push_back(blow.harm);
  std::erase_if(harms, [&](const Harm& harm) { return harm.path != blow.harm.path; });
  size_t intact_end = 0;  // of the last batch without a harm
  for (const Span& span : FindSpans(file->second, blow.target.history)) {
    const auto is_hit = [&span](const Harm& harm) {
      // Without the right offset behind it, not even an intact batch is believed.
      return harm.from < span.to + sizeof(int64_t) && std::max(harm.to, harm.from + 1) > span.from;
    };
    if (absl::c_none_of(harms, is_hit)) intact_end = span.to;
  }
  const auto is_unconfirmed = [&](const Harm& wrong) {
    int bits_before = 0;
    for (const Harm& harm : harms) {
      if (harm.from >= intact_end && harm.from < wrong.from)
        bits_before += harm.kind == HarmKind::kWrongBit ? 1 : 2;
    }
    return std::string_view(wrong.aim) == "base offset" && bits_before > 1;
  };
  return absl::c_any_of(harms, is_unconfirmed) && MightLackBindEntry(blow);
}

// The next segment continues it without a gap, and only a bind entry could refute its last batch.
bool IsReplacedEndOfOlderSegment(const Blow& blow) {
  const Harm& harm = blow.harm;
  if (harm.kind != HarmKind::kOlder || !IsSegment(harm.path) || !IsPlain(blow) ||
      !blow.target.files.contains(harm.path)) {
    return false;
  }
  const std::vector<Span> spans = FindSpans(blow.after.at(harm.path), blow.target.history);
  if (spans.empty() || blow.target.history.IsCommitted(*spans.back().batch)) return false;
  const Offset end = spans.back().batch->header.next_offset();
  return blow.after.contains(
             Cat(blow.target.directory, "/", storage::SegmentFileName(end, storage::kLogSuffix))) &&
         MightLackBindEntry(blow);
}

bool IsForeignSmallFileOfPlainLog(const Blow& blow) {
  const std::string& path = blow.harm.path;
  return blow.harm.kind == HarmKind::kForeign && IsPlain(blow) && !IsSegment(path) &&
         !path.ends_with(storage::kBindSuffix) && !path.ends_with(storage::kTopicIdFile);
}

// Only bind entries show that plain batches aren't this log's. None covers the rest of a longer
// file, which stays after a repair.
bool IsForeignSegmentWithoutBindEntries(const Blow& blow) {
  const auto is_foreign = [](const Harm& harm) {
    return harm.kind == HarmKind::kForeign && IsSegment(harm.path);
  };
  // A sealed log's earlier batches stay plain, but none can follow them.
  if (!IsPlain(blow) && is_foreign(blow.harm)) {
    storage::HistoryEnd end;
    const auto history = storage::DecodeHistory(
        blow.target.files.at(Cat(blow.target.directory, "/", storage::kHistoryFile)), &end);
    const auto first = ParseBatchHeader(blow.after.at(blow.harm.path));
    const bool is_in_plain_part = history.ok() && first.ok()
                                      ? first->next_offset() <= history->key.sealed_from
                                      : ParseBatchHeader(blow.target.files.at(blow.harm.path)).ok();
    return is_in_plain_part && MightLackBindEntry(blow);
  }
  return IsPlain(blow) &&
         (absl::c_any_of(blow.earlier, is_foreign) ||
          (is_foreign(blow.harm) &&
           (MightLackBindEntry(blow) ||
            blow.after.at(blow.harm.path).size() > blow.target.files.at(blow.harm.path).size())));
}

// Whether recovery meets the bad sector in the log's last batch, and so doesn't open the log.
bool IsInUncheckedEnd(const Blow& blow) {
  const Target& target = blow.target;
  if (blow.is_running || !blow.earlier.empty() || !IsSegment(blow.harm.path) ||
      HasBatchFrom(blow, blow.harm.to, /*committed=*/false))
    return false;
  const std::string& bytes = target.files.at(blow.harm.path);
  const auto spans = FindSpans(bytes, target.history);
  if (spans.empty()) return false;
  const auto last = LoadBigEndian<int64_t>(&bytes[spans.back().from]);
  return absl::c_none_of(storage::kCheckpointFiles, [&](std::string_view name) {
    const auto file = target.files.find(Cat(target.directory, "/", name));
    return file != target.files.end() &&
           (file->second.size() < storage::kFrameHeaderBytes + sizeof(last) ||
            LoadBigEndian<int64_t>(&file->second[storage::kFrameHeaderBytes]) > last);
  });
}

// Only a committed batch behind the sector keeps the log's end away from it, and another harm can
// take that batch.
bool MightAppendIntoBadSector(const Blow& blow) {
  const auto is_in_the_way = [](const Harm& harm) {
    return harm.kind == HarmKind::kBadSector &&
           (IsSegment(harm.path) || harm.path.ends_with(storage::kBindSuffix));
  };
  if (absl::c_any_of(blow.earlier, is_in_the_way)) return true;
  if (!is_in_the_way(blow.harm) || IsInUncheckedEnd(blow)) return false;
  const size_t behind = IsSegment(blow.harm.path) ? blow.harm.to : SIZE_MAX;
  return !blow.earlier.empty() || !HasBatchFrom(blow, behind, /*committed=*/true);
}

// A sealed log names its partition in its topic-id, in its history, and in each seal.
bool MightLoseLastProofOfOwner(const Blow& blow) {
  constexpr size_t kPartitionEnd = storage::kFrameHeaderBytes + 20;  // in both files
  std::vector<Harm> harms = blow.earlier;
  harms.push_back(blow.harm);
  const auto has_lost = [&harms](std::string_view file) {
    return absl::c_any_of(harms, [file](const Harm& harm) {
      return harm.path.ends_with(file) && harm.kind != HarmKind::kOlder &&
             harm.from < kPartitionEnd;
    });
  };
  return has_lost(storage::kTopicIdFile) && has_lost(storage::kHistoryFile) &&
         absl::c_any_of(harms, [](const Harm& harm) { return IsSegment(harm.path); });
}

}  // namespace

const char* FindLimit(const Blow& blow) {
  if (IsWrongEpochOfUnboundBatch(blow)) return "a wrong epoch in a plain log's unbound batch";
  if (IsWrongOffsetBehindErasedBatch(blow))
    return "a plain log's wrong offset behind an erased batch";
  if (IsReplacedEndOfOlderSegment(blow)) return "a replaced end of a plain log's older segment";
  if (IsForeignSmallFileOfPlainLog(blow)) return "a foreign small file in a plain log";
  if (IsForeignSegmentWithoutBindEntries(blow))
    return "foreign batches in the place of plain ones without bind entries";
  if (MightAppendIntoBadSector(blow)) return "a bad sector that appends must write into";
  return nullptr;
}

bool MightKeepLogFromOpening(const Blow& blow) {
  const Harm& harm = blow.harm;
  // Without bind entries and marks, nothing else shows whose a plain log is.
  if (IsPlain(blow) && harm.path.ends_with(storage::kTopicIdFile) &&
      (harm.kind != HarmKind::kWrongBit || !blow.earlier.empty()))
    return true;
  if (MightLoseLastProofOfOwner(blow)) return true;
  if (harm.kind != HarmKind::kBadSector) return false;
  return IsSegment(harm.path) && !HasBatchFrom(blow, harm.to, /*committed=*/false);
}

bool ErasesPlainBatch(const Blow& blow, const Span& span) {
  const auto after = blow.after.find(blow.harm.path);
  const auto stays = [&](size_t from, size_t to) {
    return after != blow.after.end() && after->second.size() >= to &&
           after->second.compare(from, to - from, blow.target.files.at(blow.harm.path), from,
                                 to - from) == 0;
  };
  const size_t body = span.from + kBodyAt;
  return IsPlain(blow) && MightLackBindEntry(blow) && !stays(body - sizeof(uint32_t), body) &&
         !stays(body, span.to);
}

bool MightDisputeNeighbor(const Blow& blow, const Span& span) {
  const size_t at = blow.harm.from;
  return IsPlain(blow) && IsWrongEpoch(blow.harm) && MightLackBindEntry(blow) &&
         at < span.to + kBodyAt && at + (span.to - span.from) >= span.from;
}

bool MightLeaveNoSign(const Blow& blow) {
  const Harm& harm = blow.harm;
  const std::string_view aim = harm.aim;
  if (harm.kind == HarmKind::kMissing || harm.kind == HarmKind::kOlder) return true;
  // Only its id shows that a record of the journal was ever written.
  if (IsJournal(harm.path)) return aim == "header";
  return aim == "between batches";
}

}  // namespace catamaran::storage_sim
