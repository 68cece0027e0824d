#include "tests/sim/storage/stated_limits.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "base/varint.h"
#include "storage/segment/checkpoint_file.h"
#include "storage/segment/segment.h"

namespace catamaran::storage_sim {
namespace {

bool LacksHistory(const Blow& blow) {
  return !blow.target.files.contains(Cat(blow.target.directory, "/", storage::kHistoryFile));
}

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
    return harm.kind == HarmKind::kBadSector && IsSegment(harm.path);
  };
  if (absl::c_any_of(blow.earlier, is_in_the_way)) return true;
  if (!is_in_the_way(blow.harm) || IsInUncheckedEnd(blow)) return false;
  return !blow.earlier.empty() || !HasBatchFrom(blow, blow.harm.to, /*committed=*/true);
}

// A log names its partition in its topic-id, in its history, and in each seal.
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
  if (MightAppendIntoBadSector(blow)) return "limit 5: a bad sector that appends must write into";
  return nullptr;
}

bool MightKeepLogFromOpening(const Blow& blow) {
  const Harm& harm = blow.harm;
  // Then only a seal shows whose log it is, and the log might have no intact batch.
  if (LacksHistory(blow) && harm.path.ends_with(storage::kTopicIdFile) &&
      (harm.kind != HarmKind::kWrongBit || !blow.earlier.empty()))
    return true;
  if (MightLoseLastProofOfOwner(blow)) return true;
  if (harm.kind != HarmKind::kBadSector) return false;
  return IsSegment(harm.path) && !HasBatchFrom(blow, harm.to, /*committed=*/false);
}

bool ErasesBatch(const Blow& blow, const Span& span) {
  const auto after = blow.after.find(blow.harm.path);
  const auto stays = [&](size_t from, size_t to) {
    return after != blow.after.end() && after->second.size() >= to &&
           after->second.compare(from, to - from, blow.target.files.at(blow.harm.path), from,
                                 to - from) == 0;
  };
  const size_t body = span.from + kBodyAt;
  return LacksHistory(blow) && !stays(body - sizeof(uint32_t), body) && !stays(body, span.to);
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
