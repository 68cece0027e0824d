// Makes a manifest of what the bucket still has. Where pages are lost, the objects' trailers stand
// in for them.
#include <algorithm>
#include <deque>

#include "base/error.h"
#include "broker/tier/lead/jobs.h"

namespace catamaran::broker::tier {
namespace {

class Rebuilder : public Steps<Rebuilder> {
 public:
  Rebuilder(TierContext* context, const LedLog& log, RepairTerms terms, Result<Rebuilt> done)
      : context_(context), log_(log), terms_(terms), done_(std::move(done)) {}

  void Start() { bucket_.CheckMarker(Step(&Rebuilder::List)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  struct Item {
    Row row;                  // a leaf, or a page that is lost
    bool is_suspect = false;  // it's kept only if it can be read
  };

  void List() { bucket_.ListObjects(log_.partition, Step(&Rebuilder::OnListed)); }
  void OnListed(StoredObjects objects) {
    objects_ = std::move(objects);
    Collect();
  }

  // Damage is in a leaf, or in a page, which lies in the object of its last leaf.
  Item ItemOf(const Row& leaf) const {
    const auto has = [&leaf](Offset offset) { return leaf.base <= offset && offset < leaf.end; };
    const StoredObject* object = FindObject(objects_, leaf.object);
    return {leaf, has(state_.damaged_to - 1) || object == nullptr ||
                      object->size < uint64_t{leaf.position} + leaf.length};
  }

  void Collect() {
    const auto visit = [this](const Row& row) {
      if (!row.is_leaf()) return Visit::kEnter;
      items_.push_back(ItemOf(row));
      return Visit::kSkip;
    };
    cursor_->Next(visit,
                  [this, self = shared_from_this()](const absl::StatusOr<std::optional<Row>>& end) {
                    if (end.ok()) return OnCollected();
                    if (!LossOf(end.status()).has_value()) return Fail(end.status());
                    items_.push_back({cursor_->row()});
                    Collect();
                  });
  }

  void OnCollected() {
    if (log_.local_start > state_.end())
      items_.push_back({{.height = 2, .base = state_.end(), .end = log_.local_start}});
    Advance();
  }

  void Advance() {
    while (!items_.empty()) {
      const Item item = items_.front();
      if (item.row.end <= next_) {
        items_.pop_front();
      } else if (!item.row.is_leaf()) {
        if (Salvage(item.row)) return;
      } else if (item.is_suspect) {
        return cursor_->Load(item.row, std::bind_front(&Rebuilder::OnSuspect, shared_from_this()));
      } else {
        rows_.push_back(item.row);
        rows_.back().base = std::exchange(next_, item.row.end);
        rebuilt_.end = {item.row.last_epoch, next_};
      }
    }
    Finish();
  }

  void OnSuspect(const absl::StatusOr<PieceRef>& piece) {
    if (piece.ok()) {
      items_.front().is_suspect = false;
      const std::vector<Row>& chunks = (*piece)->rows;
      for (auto it = chunks.rbegin(); it != chunks.rend(); ++it) items_.push_front({*it, true});
    } else if (LossOf(piece.status()).has_value()) {
      const auto page = std::find_if(items_.begin(), items_.end(),
                                     [](const Item& item) { return !item.row.is_leaf(); });
      if (page != items_.end() && page->row.base <= next_ && FindCandidates(page->row)) {
        items_.erase(items_.begin(), page);
      } else {
        Lose(items_.front().row.end);
      }
    } else {
      return Fail(piece.status());
    }
    Advance();
  }

  // An orphan can have records that an unclean election has replaced. But then the committed object
  // with these offsets is of a later epoch.
  bool CanStandIn(const ObjectName& object, const Row& page) const {
    if (page.base >= state_.end()) return terms_.adopts && object.end <= log_.stable;
    const ObjectName& last = page.object;
    const bool has_failed = object != last && object.base == last.base &&
                            (page.base < last.base || object.end == last.end);
    if (has_failed && DisksHaveNext()) return false;
    const bool is_outdone =
        page.base < last.base && object.end > last.base && object.epoch < last.epoch;
    return object.end <= page.end && object.epoch <= last.epoch && !is_outdone;
  }

  bool FindCandidates(const Row& page) {
    for (; listed_ < objects_.size() && objects_[listed_].name.base <= next_; ++listed_)
      candidates_.push_back(objects_[listed_]);
    std::erase_if(candidates_, [&](const StoredObject& each) {
      return each.name.end <= next_ || each.size == 0 || !CanStandIn(each.name, page);
    });
    return !candidates_.empty();
  }

  // Returns true if it asks the bucket.
  bool Salvage(const Row& page) {
    rebuilt_.is_new = true;
    if (!FindCandidates(page)) {
      Lose(listed_ < objects_.size() ? std::min(objects_[listed_].name.base, page.end) : page.end);
      return false;
    }
    std::sort(candidates_.begin(), candidates_.end(), [](const auto& a, const auto& b) {
      return std::tie(a.name.epoch, a.name) < std::tie(b.name.epoch, b.name);
    });
    GetTrailer(candidates_.back(), Step(&Rebuilder::OnTrailer));
    return true;
  }

  void GetTrailer(const StoredObject& object, Result<Buffer> done) const {
    const uint64_t length = std::min<uint64_t>(object.size, kTrailerBytesMax);
    bucket_.Get(FolderOf(log_.partition) + object.name.ToString(),
                ObjectRange{object.size - length, length}, std::move(done));
  }

  void OnTrailer(Buffer bytes) {
    const Trailer trailer = DecodeTrailer(bytes.view()).value_or(Trailer());
    const std::optional<Row>& leaf = trailer.leaf;
    const bool is_its_own = trailer.partition == log_.partition && leaf && leaf->is_leaf() &&
                            leaf->object == candidates_.back().name;
    candidates_.pop_back();
    if (is_its_own &&
        (leaf->end <= log_.local_start || leaf->last_epoch == EpochBefore(log_, leaf->end))) {
      // It might be an upload that was never read back, or one that a repair has replaced.
      const auto is_rival = [&leaf](const StoredObject& other) {
        return other.name.base >= leaf->base && other.name.base < leaf->end;
      };
      const bool has_rival = std::any_of(candidates_.begin(), candidates_.end(), is_rival) ||
                             (listed_ < objects_.size() && is_rival(objects_[listed_]));
      const bool is_at_edge = next_ == state_.start || leaf->end > log_.local_start;
      items_.push_front({*leaf, /*is_suspect=*/true});
      const auto later =
          std::partition_point(objects_.begin(), objects_.end(),
                               [&leaf](const auto& each) { return each.name.base < leaf->end; });
      const bool is_plain = !has_rival && !is_at_edge && !ItemOf(*leaf).is_suspect;
      if ((is_plain || DisksHaveNext()) && later != objects_.end() && later->size > 0)
        return GetTrailer(*later, Step(&Rebuilder::OnLaterTrailer));
    }
    Advance();
  }

  // A leaf in a later object's manifest was committed, and so read back. That spares its download.
  void OnLaterTrailer(Buffer bytes) {
    const std::optional<Trailer> trailer = DecodeTrailer(bytes.view());
    if (!trailer.has_value()) return Advance();
    TierState later;
    later.start = next_;
    later.uploaded.end = trailer->head.end;
    later.manifest = EncodeRow(trailer->head);
    std::make_shared<Cursor>(context_, nullptr, log_.partition, later)
        ->Next([](const Row& row) { return row.is_leaf() ? Visit::kTake : Visit::kEnter; },
               [this, self = shared_from_this()](const absl::StatusOr<std::optional<Row>>& named) {
                 if (!named.ok() && !LossOf(named.status()).has_value())
                   return Fail(named.status());
                 OnNamed(named.value_or(std::nullopt));
               });
  }

  void OnNamed(const std::optional<Row>& named) {
    Item& item = items_.front();
    const bool is_it =
        named && named->object == item.row.object && named->position == item.row.position;
    item.is_suspect = !is_it || DisksHaveNext();
    if (named && named->object != item.row.object && DisksHaveNext()) items_.pop_front();
    Advance();
  }

  // Then a new upload is safer than one that has failed, which a late PUT can still change.
  bool DisksHaveNext() const {
    const auto& damage = log_.unreadable;
    return next_ >= std::max(state_.released, log_.local_start) &&
           !(damage && damage->to > next_ && damage->from < state_.end());
  }

  void Lose(Offset to) {
    rebuilt_.is_new = true;
    const Offset local = std::max(state_.released, log_.local_start);
    if (to > local) {
      items_.clear();
      const auto& damage = log_.unreadable;
      needs_later_objects_ =
          damage && std::max(damage->from, to) < std::min(damage->to, state_.end());
    }
    to = std::min(to, local);
    if (to <= next_) return;
    std::vector<storage::DamagedRange>& lost = rebuilt_.lost;
    if (lost.empty() || lost.back().to != next_) lost.push_back({next_, next_});
    lost.back().to = to;
    if (rows_.empty()) {
      rebuilt_.start = to;
    } else {
      rows_.push_back(writer_.AddGap(next_, to, rows_.back().last_epoch, rows_.back().dates));
    }
    rebuilt_.end = {kNoLeaderEpoch, next_ = to};
  }

  void Finish() {
    if (needs_later_objects_) {
      return Fail(
          MakeError(Reason::kCorruptLog,
                    "The bucket has lost records that the disks have, and the disks have lost "
                    "later ones that the bucket has. Nothing was changed, and consumers can read "
                    "both. Put the object back, or copy the records to another topic."));
    }
    rebuilt_.is_new &= terms_.Accepts(rebuilt_.lost);
    if (!rebuilt_.is_new || rows_.empty()) return done_(rebuilt_);
    writer_.SetName({rebuilt_.start, next_, log_.epoch, context_->NewName()});
    StoreObject(context_, log_, std::move(writer_), std::move(rows_), std::nullopt,
                Step(&Rebuilder::OnStored));
  }

  void OnStored(Row head) {
    rebuilt_.head = head;
    done_(rebuilt_);
  }

  TierContext* const context_;
  const LedLog log_;
  const TierState& state_ = *log_.state;
  const RepairTerms terms_;
  const Bucket bucket_{context_};
  const std::shared_ptr<Cursor> cursor_ =
      std::make_shared<Cursor>(context_, nullptr, log_.partition, state_);
  Result<Rebuilt> done_;
  StoredObjects objects_;
  size_t listed_ = 0;         // so many of them have been candidates
  StoredObjects candidates_;  // might have `next_`
  std::deque<Item> items_;
  Offset next_ = state_.start;  // the offsets below it are kept or lost
  bool needs_later_objects_ = false;
  ObjectWriter writer_;
  std::vector<Row> rows_;
  Rebuilt rebuilt_{.start = next_, .end = {kNoLeaderEpoch, next_}};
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
  std::make_shared<Rebuilder>(context, log, terms, std::move(done))->Start();
}

}  // namespace catamaran::broker::tier
