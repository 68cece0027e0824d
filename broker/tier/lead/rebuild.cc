// Makes a manifest of what the bucket still has of this history.
#include <algorithm>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "broker/tier/lead/jobs.h"
#include "storage/compaction/clean_history.h"

namespace catamaran::broker::tier {
namespace {

// The head, and a page that is lost from the beginning for the uploads that the metadata lacks.
std::vector<Row> RowsToRebuild(const LedLog& log) {
  const TierState& state = *log.state;
  std::vector<Row> rows;
  if (!state.is_empty()) rows.push_back(DecodeRow(state.manifest).value());
  if (log.local_start > state.end()) {
    const Row unknown{.last_epoch = std::max(state.uploaded.epoch, LeaderEpoch(0)),
                      .max_timestamp = log.now.wall,
                      .dates = {log.now.wall, storage::kUndated}};
    rows.push_back(HoleRow(unknown, state.end(), log.local_start));
  }
  return rows;
}

// One repair of one partition. It walks the manifest with a Salvage, and collects the leaves for a
// new one. It reads only the leaves that it has a reason to doubt. The new manifest ends where the
// disks can serve in the place of the bucket, and uploads do the rest. Offsets that nobody has stay
// in it as holes, until a person gives them up. Its requests own it.
class Rebuilder : public Steps<Rebuilder> {
 public:
  Rebuilder(TierContext* context, const LedLog& log, RepairTerms terms, Result<Rebuilt> done)
      : context_(context), log_(log), terms_(std::move(terms)), done_(std::move(done)) {}

  void Start() { bucket_.CheckMarker(Step(&Rebuilder::List)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  struct Part {
    Row row;
    std::optional<Row> lost;  // of a hole: the piece that had its offsets
  };

  void List() { bucket_.ListObjects(log_.partition, Step(&Rebuilder::OnListed)); }
  // After a rollback or a copy, an object without a rival can be all that is left of the other
  // side. Past the end, only this cluster's disks can have released records, so the uploads are its
  // own.
  void OnListed(StoredObjects objects) {
    const metadata::BucketRef bucket = context_->metadata->image()->bucket();
    if (bucket->is_contested || !bucket->abandoned.empty() || HaveOldRivals(objects))
      salvage_.DistrustBelow(state_.end());
    salvage_.SetObjects(std::move(objects));
    bucket_.CheckMarker(Step(&Rebuilder::Advance));  // an unmounted folder looks empty
  }

  Trust TrustOfRepair() const {
    Trust trust{.runs = state_.runs, .unproven_below = local_, .chosen = terms_.histories};
    if (terms_.is_asked) trust.unrivaled_from = Offset(0);
    return trust;
  }

  Offset next() const { return salvage_.position(); }

  void Advance() {
    while (const Salvage::Item* item = salvage_.Front()) {
      if (item->is_lost) {
        rebuilt_.is_new |=
            !item->is_salvaged() && (!item->row.is_leaf() || item->end() > state_.end());
        const auto replacement = salvage_.Replace();
        if (const auto* object = std::get_if<StoredObject>(&replacement))
          return bucket_.LoadTrailer(log_.partition, *object, Step(&Rebuilder::OnTrailer));
        if (!AddHole(std::get<Salvage::Hole>(replacement))) break;
      } else if (item->is_uncommitted() && DisksHaveNext() &&
                 salvage_.HasSibling(item->row.object)) {
        rebuilt_.is_new = true;
        break;
      } else if (!item->row.is_leaf() || IsSuspect(*item)) {
        return bucket_.Load(log_.partition, item->row,
                            std::bind_front(&Rebuilder::OnLoaded, shared_from_this()));
      } else {
        Keep(item->row, item->is_salvaged());
      }
    }
    DateHistories(bucket_, log_.partition, std::move(others_), Step(&Rebuilder::Finish));
  }

  void OnTrailer(std::optional<Trailer> trailer) {
    salvage_.OnTrailer(trailer);
    Advance();
  }

  // It's kept only if it can be read.
  bool IsSuspect(const Salvage::Item& item) const {
    const Row& row = item.row;
    const StoredObject* object = FindObject(*salvage_.objects(), row.object);
    const auto reported = terms_.suspects.lower_bound(row.base);
    return item.is_of_leaf || item.is_uncommitted() || item.end() < row.end || object == nullptr ||
           object->size < uint64_t{row.position} + row.length ||
           (reported != terms_.suspects.end() && *reported < row.end);
  }

  void OnLoaded(const absl::StatusOr<PieceRef>& piece) {
    const Salvage::Item item = *salvage_.Front();
    if (!piece.ok()) {
      if (!LossOf(piece.status()).has_value()) return Fail(piece.status());
      salvage_.Lose();
    } else if (!item.row.is_chunk()) {
      salvage_.Enter(**piece);
    } else if (item.end() == item.row.end) {
      Keep(item.row, item.is_salvaged());
    } else {
      KeepBeginning(item, **piece);
    }
    Advance();
  }

  void Keep(Row row, bool is_salvaged) {
    rebuilt_.is_new |= is_salvaged;
    row.base = next();
    parts_.push_back({row});
    rebuilt_.end = {row.last_epoch, row.end};
    salvage_.MoveTo(row.end);
  }

  // A row names a whole chunk, so the batches that count are copied. A full object takes no more of
  // them, and the next repair continues.
  void KeepBeginning(const Salvage::Item& item, const Piece& chunk) {
    std::optional<Row> copy;
    if (std::cmp_less(writer_.size(), log_.config.object_bytes)) {
      copy = writer_.AddChunk(next(), chunk.Read(next(), SIZE_MAX, item.end(), true), item.end(),
                              item.row.dates);
    }
    copy.has_value() ? Keep(*copy, /*is_salvaged=*/true) : salvage_.Lose();
  }

  // Then a new upload is safer than one that might have failed, which a late PUT can still change.
  // Any other object stays, since the disks can have damage that nobody has seen.
  bool DisksHaveNext() const {
    const auto& damage = log_.unreadable;
    return next() >= local_ && !(damage && damage->to > next() && damage->from < state_.end());
  }

  // False: the disks have its last offsets, so the manifest ends.
  bool AddHole(const Salvage::Hole& hole) {
    if (const Offset to = std::min(hole.to, local_); to > next()) {
      if (parts_.empty() || parts_.back().lost != hole.row)
        parts_.push_back({{.base = next()}, hole.row});
      parts_.back().row = HoleRow(hole.row, parts_.back().row.base, to);
      std::vector<storage::DamagedRange>& lost = rebuilt_.lost;
      if (lost.empty() || lost.back().to != next()) lost.push_back({next(), next()});
      lost.back().to = to;
      rebuilt_.suspects.insert(to - 1);
      const bool knows_epoch = to == hole.row.end && !hole.row.is_hole();
      rebuilt_.end = {knows_epoch ? hole.row.last_epoch : kNoLeaderEpoch, to};
      salvage_.MoveTo(to);
      NoteOthers(hole);
    }
    if (hole.to <= local_) return true;
    const auto& damage = log_.unreadable;
    needs_later_objects_ =
        damage && std::max(damage->from, hole.to) < std::min(damage->to, state_.end());
    rebuilt_.is_new = true;
    return false;
  }

  void NoteOthers(const Salvage::Hole& hole) {
    needs_choice_ |= hole.needs_choice;
    for (const History& other : hole.others) {
      const auto is_known = [&other](const History& each) { return each.id == other.id; };
      if (others_.size() < kHistoriesShownMax && absl::c_none_of(others_, is_known))
        others_.push_back(other);
    }
  }

  void Finish(std::vector<StoredHistory> others) {
    if (needs_later_objects_) {
      return Fail(
          MakeError(Reason::kCorruptLog,
                    "The bucket has lost records that the disks have, and the disks have lost "
                    "later ones that the bucket has. Nothing was changed, and consumers can read "
                    "both. Put the object back, or copy the records to another topic."));
    }
    rebuilt_.others = std::move(others);
    rebuilt_.gives_up = !rebuilt_.lost.empty() && terms_.Accepts(rebuilt_.lost);
    if (rebuilt_.gives_up) {
      rebuilt_.is_new = true;
    } else if (!rebuilt_.lost.empty()) {
      // A store that fails for a moment must not cause a hole, at which consumers would stop.
      rebuilt_.is_new &= !needs_choice_ && (terms_.is_asked || rebuilt_.lost == terms_.seen);
    }
    std::vector<Row> rows = rebuilt_.is_new ? TakeRows() : std::vector<Row>();
    if (rows.empty()) return done_(rebuilt_);
    writer_.SetName(context_->NameObject(rebuilt_.start, next(), log_.epoch));
    StoreObject(context_, log_, std::move(writer_), std::move(rows), std::nullopt,
                Step(&Rebuilder::OnStored));
  }

  // Offsets that are given up become empty batches, or fall below the start.
  std::vector<Row> TakeRows() {
    std::vector<Row> rows;
    for (const Part& part : parts_) {
      if (!part.lost || !rebuilt_.gives_up) {
        rows.push_back(part.row);
      } else if (rows.empty()) {
        rebuilt_.start = part.row.end;
      } else {
        rows.push_back(writer_.AddFiller(part.row.base, part.row.end, rows.back().last_epoch,
                                         rows.back().dates,
                                         context_->metadata->image()->feature_level()));
      }
    }
    if (rebuilt_.gives_up && parts_.back().lost) rebuilt_.end.epoch = kNoLeaderEpoch;
    return rows;
  }

  void OnStored(Row head) {
    rebuilt_.head = head;
    done_(rebuilt_);
  }

  TierContext* const context_;
  const LedLog log_;
  const TierState& state_ = *log_.state;
  const Offset local_ = std::max(state_.released, log_.local_start);  // the disks have the rest
  const RepairTerms terms_;
  const Bucket bucket_{context_};
  Result<Rebuilt> done_;
  Salvage salvage_{RowsToRebuild(log_), state_.start, TrustOfRepair()};
  std::vector<Part> parts_;  // from the start up to next()
  std::vector<History> others_;
  bool needs_choice_ = false;
  bool needs_later_objects_ = false;
  ObjectWriter writer_;
  Rebuilt rebuilt_{.start = state_.start, .end = {kNoLeaderEpoch, state_.start}};
};

}  // namespace

bool RepairTerms::Accepts(const std::vector<storage::DamagedRange>& lost) const {
  auto shown = accepted.begin();
  return std::all_of(lost.begin(), lost.end(), [&](const storage::DamagedRange& range) {
    while (shown != accepted.end() && shown->to < range.to) ++shown;
    return shown != accepted.end() && shown->from <= range.from;
  });
}

void Rebuild(TierContext* context, const LedLog& log, RepairTerms terms, Result<Rebuilt> done) {
  std::make_shared<Rebuilder>(context, log, std::move(terms), std::move(done))->Start();
}

}  // namespace catamaran::broker::tier
