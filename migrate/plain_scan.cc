#include "migrate/plain_scan.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"
#include "migrate/behind_damage.h"

namespace catamaran::migrate {
namespace {

using storage::IndexEntry;

// One ScanSegment().
class PlainScan {
 public:
  PlainScan(storage::PooledFile& log, BindFile& binds, SegmentPlan plan, const ScanFacts& facts)
      : log_(log),
        binds_(binds),
        facts_(facts),
        partition_(facts.key.partition),
        plan_(std::move(plan)),
        window_(log, plan_.bytes, storage::kScanWindowBytes, storage::kReadTriesBeforeChange),
        follows_seal_(facts.follows_lost_history) {
    if (facts.checkpoint == nullptr) return;
    for (const storage::CheckpointSegment& row : facts.checkpoint->segments) {
      if (row.name() == plan_.name) checked_ = {row.end, row.bytes};
    }
  }

  absl::StatusOr<SegmentPlan> Run() {
    for (IndexEntry at{plan_.name.base};
         at.position < plan_.bytes && at.offset < facts_.key.sealed_from;) {
      CATAMARAN_ASSIGN_OR_RETURN(std::optional<Found> found, Take(at, /*is_guess=*/false));
      if (!found.has_value()) {
        CATAMARAN_ASSIGN_OR_RETURN(found, Search(at));
      }
      if (!found.has_value()) break;
      if (found->place.position == 0) first_ = found;
      Add(*found);
      at = found->next();
    }
    CATAMARAN_RETURN_IF_ERROR(CheckOwner());
    return std::move(plan_);
  }

 private:
  using Proof = BatchRun::Proof;
  // A batch that has its checksum.
  struct Found {
    IndexEntry next() const {
      return {header.next_offset(), place.position + header.size_bytes(), place.ordinal + 1};
    }

    BatchHeader header;
    IndexEntry place;
    Proof proof = Proof::kSeal;
    BindEntry entry = {};
  };

  absl::StatusOr<std::string_view> Read(uint64_t position, size_t length) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window_.At(position, length));
    if (bytes.size() < length) plan_.read_error.Update(window_.read_error());
    return bytes;
  }

  // `is_guess`: only the position is known.
  absl::StatusOr<std::optional<Found>> Take(IndexEntry at, bool is_guess) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto head, Read(at.position, kBatchHeaderBytes));
    const auto stored = storage::ParseStoredHeader(facts_.key, {plan_.name, at.position}, head);
    if (!stored.has_value()) return std::nullopt;
    const BatchHeader& header = stored->header;
    // A header that is read a byte late claims 256 times its length, and too many records.
    const bool fits =
        is_guess ? header.record_count >= 0 && header.record_count - 1 <= header.last_offset_delta
                 : header.base_offset == at.offset;
    if (!fits || at.position + header.size_bytes() > plan_.bytes) return std::nullopt;
    CATAMARAN_ASSIGN_OR_RETURN(const auto batch, Read(at.position, header.size_bytes()));
    if (batch.size() < header.size_bytes() ||
        Crc32c(batch.substr(storage::kSealedHeadBytes)) != header.crc) {
      return std::nullopt;
    }
    at.offset = header.base_offset;
    Found found{header, at};
    if (stored->seal.has_value()) return found;
    if (is_guess) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto ordinal, binds_.Find(partition_, header, at.ordinal));
      found.place.ordinal = ordinal.value_or(at.ordinal);
    }
    CATAMARAN_ASSIGN_OR_RETURN(found.entry, binds_.At(found.place.ordinal));
    found.proof = ProofOfPlain(found);
    return found;
  }

  Proof ProofOfPlain(const Found& found) const {
    const auto& [header, place, proof, entry] = found;
    const LeaderEpoch epoch = header.leader_epoch;
    if (header.next_offset() > facts_.key.sealed_from) return Proof::kRefused;
    if (entry.Binds(partition_, header, epoch)) return Proof::kBindEntry;
    if (place.position < checked_.position) {
      const bool is_named = entry.is_blank() && header.next_offset() <= checked_.offset &&
                            Names(facts_.checkpoint->epochs, header);
      return is_named ? Proof::kCheckpoint : Proof::kRefused;
    }
    // Its epoch is damaged, or a later leader has replaced it.
    const bool is_of_another = entry.IsFor(place.offset);
    if (entry.Binds(partition_, header, entry.leader_epoch) ||
        (is_of_another && entry.leader_epoch > epoch) ||
        (facts_.checkpoint != nullptr && epoch < facts_.checkpoint->epochs.last_epoch()) ||
        (facts_.history != nullptr && !Names(*facts_.history, header))) {
      return Proof::kRefused;
    }
    // The entries can end before the disputed batches do.
    const bool continues_dispute = !plan_.runs.empty() &&
                                   plan_.runs.back().proof == Proof::kDisputed &&
                                   Continues(plan_.runs.back(), found);
    return follows_seal_ || continues_dispute ||
                   (is_of_another && !entry.IsTorn(partition_, header))
               ? Proof::kDisputed
               : Proof::kNone;
  }

  // Also if they begin behind the batch.
  static bool Names(const storage::EpochHistory& epochs, const BatchHeader& batch) {
    const LeaderEpoch named = epochs.At(batch.last_offset());
    return named == batch.leader_epoch || named == kNoLeaderEpoch;
  }

  static bool Continues(const BatchRun& run, const Found& found) {
    return run.epoch == found.header.leader_epoch && run.end.position == found.place.position &&
           run.end.offset == found.place.offset;
  }

  // The first batch behind the damage that begins `at`.
  absl::StatusOr<std::optional<Found>> Search(const IndexEntry& at) {
    using Belief = BehindDamage::Belief;
    constexpr int64_t kOffsetsPerSegmentMax = int64_t{1} << 40;
    // Refused batches can reach further than the true ones.
    const Offset after = plan_.runs.empty() ? plan_.name.base : plan_.runs.back().end.offset;
    BehindDamage surroundings(log_, plan_.bytes, binds_, partition_, at);
    std::optional<Found> last_resort;
    for (uint64_t position = at.position; position + kBatchHeaderBytes <= plan_.bytes; ++position) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto head, Read(position, kBatchHeaderBytes));
      if (head.size() < kBatchHeaderBytes) {
        position = storage::NextBlock(position + head.size()) - 1;
        continue;
      }
      const char magic = head[storage::kMagicPosition];
      const Offset offset(LoadBigEndian<int64_t>(head.data()));
      if (magic != kBatchMagic && !storage::IsSealedMagic(magic)) continue;
      if (offset <= after || offset - after > kOffsetsPerSegmentMax) continue;
      CATAMARAN_ASSIGN_OR_RETURN(const std::optional<Found> found,
                                 Take({offset, position, at.ordinal + 1}, /*is_guess=*/true));
      if (!found.has_value()) continue;
      if (found->proof <= Proof::kBindEntry) return found;
      CATAMARAN_ASSIGN_OR_RETURN(const Belief belief, surroundings.Judge(found->header, position));
      if (belief == Belief::kYes) return found;
      if (belief == Belief::kIfNoOther && !last_resort.has_value()) last_resort = found;
      plan_.Refuse(at);
      position = found->next().position - 1;
    }
    return last_resort;
  }

  void Add(Found found) {
    constexpr uint64_t kPlacesApartBytes = 256 << 10;
    if (found.proof == Proof::kRefused) {
      plan_.Refuse(found.place);
      if (!facts_.takes_any) return;
      found.proof = Proof::kDisputed;
    }
    follows_seal_ |= found.proof == Proof::kSeal && facts_.history == nullptr;
    std::vector<BatchRun>& runs = plan_.runs;
    if (runs.empty() || runs.back().proof != found.proof || !Continues(runs.back(), found)) {
      runs.push_back({found.proof, found.header.leader_epoch, found.place});
      if (!runs.back().is_proven()) plan_.Doubt(found.place);
    }
    runs.back().end = found.next();
    if (found.proof == Proof::kBindEntry) {
      runs.back().synced_end =
          std::max(runs.back().synced_end, std::min(found.entry.synced_end, found.place.offset));
    }
    if (found.place.position >= (plan_.places.size() + 1) * kPlacesApartBytes)
      plan_.places.push_back(found.place);
  }

  // The file is another log's if nothing proves any of its batches, and the first bind entry is
  // another batch's. If that has a later epoch, the file can also be an older copy, which appends
  // of that epoch have continued behind the last entry.
  absl::Status CheckOwner() {
    std::vector<BatchRun>& runs = plan_.runs;
    if (facts_.takes_any || !first_.has_value() ||
        std::any_of(runs.begin(), runs.end(), [](auto& run) { return run.is_proven(); })) {
      return absl::OkStatus();
    }
    const auto& [header, place, proof, entry] = *first_;
    // One of these fields can be damaged, too. Random bytes have neither right.
    const bool is_entry = entry.base_offset == plan_.name.base ||
                          (entry.synced_end >= Offset(0) && entry.synced_end <= plan_.name.base);
    if (!is_entry || entry.IsTorn(partition_, header) ||
        entry.Binds(partition_, header, entry.leader_epoch)) {
      return absl::OkStatus();
    }
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry last, binds_.Last());
    const LeaderEpoch latest = std::max(entry.leader_epoch, last.leader_epoch);
    for (BatchRun& run : runs) {
      const bool might_continue = entry.leader_epoch > header.leader_epoch && run.epoch >= latest &&
                                  run.begin.offset > last.base_offset;
      if (!might_continue) run.proof = Proof::kRefused;
    }
    return absl::OkStatus();
  }

  storage::PooledFile& log_;
  BindFile& binds_;
  const ScanFacts& facts_;
  const TopicPartitionId& partition_;
  SegmentPlan plan_;
  storage::FileWindow window_;
  IndexEntry checked_;  // the checkpoint has the segment up to there
  bool follows_seal_;
  std::optional<Found> first_;
};

}  // namespace

absl::StatusOr<SegmentPlan> ScanSegment(storage::PooledFile& log, BindFile& binds,
                                        const storage::SegmentName& name, uint64_t bytes,
                                        const ScanFacts& facts) {
  return PlainScan(log, binds, {name, bytes}, facts).Run();
}

}  // namespace catamaran::migrate
