#include "broker/tier/salvage.h"

#include "absl/algorithm/container.h"
#include "base/check.h"

namespace catamaran::broker::tier {
namespace {

bool Overlaps(const ObjectName& object, Offset from, Offset to) {
  return object.base < to && object.end > from;
}

}  // namespace

Salvage::Salvage(const std::vector<Row>& rows, Offset from, Trust trust)
    : from_(from), trust_(std::move(trust)), next_(from) {
  for (const Row& row : rows) items_.push_back({row, row.end});
  if (!rows.empty()) first_row_ = rows.front();
  for (const metadata::TierRun& run : trust_.runs) {
    Offset& to = proven_to_[{run.history, run.epoch}];
    to = std::max(to, run.to);
  }
}

void Salvage::SetObjects(StoredObjects objects) { objects_ = std::move(objects); }

void Salvage::DistrustBelow(Offset offset) {
  if (trust_.unrivaled_from) trust_.unrivaled_from = std::max(*trust_.unrivaled_from, offset);
}

// ---- the walk ----

const Salvage::Item* Salvage::Front() {
  while (!items_.empty() && items_.front().end() <= next_) items_.pop_front();
  if (items_.empty()) return nullptr;
  // A manifest lacks the rows that retention had dropped by then.
  if (const Offset base = std::min(items_.front().row.base, items_.front().end()); base > next_) {
    const auto lost = absl::c_find_if(items_, std::mem_fn(&Item::is_lost));
    Item missing = lost != items_.end() ? *lost : Item{first_row_};
    missing.row.base = std::min(missing.row.base, next_);
    missing.limit = base;
    missing.is_lost = true;
    Prove(missing.row.object, missing.end());
    items_.push_front(missing);
  }
  const Row& row = items_.front().row;
  if (row.is_hole() || lost_.contains({row.object, row.position, row.crc})) Lose();
  return &items_.front();
}

std::vector<Salvage::Item> Salvage::NextChunks(size_t count_max, size_t bytes_max) const {
  std::vector<Item> chunks;
  size_t bytes = 0;
  for (const Item& item : items_) {
    bytes += item.row.length;
    const bool follows = chunks.empty() || (item.row.base == chunks.back().end() &&
                                            bytes <= bytes_max && chunks.size() < count_max);
    if (!follows || !item.row.is_chunk() || item.is_lost) break;
    chunks.push_back(item);
  }
  return chunks;
}

void Salvage::Enter(const Piece& page) {
  const Item parent = items_.front();
  items_.pop_front();
  for (auto row = page.rows.rbegin(); row != page.rows.rend(); ++row) {
    if (row->base < parent.end())
      items_.push_front({*row, parent.end(), parent.stand_in, parent.row.is_leaf()});
  }
}

void Salvage::Lose() {
  Item& item = items_.front();
  item.is_lost = true;
  lost_.emplace(item.row.object, item.row.position, item.row.crc);
  Prove(item.row.object, item.end());
}

// ---- stand-ins ----

bool Salvage::HasSibling(const ObjectName& object) const {
  const auto is_sibling = [&object](const ObjectName& other) {
    return other.base == object.base && other != object;
  };
  auto listed = absl::c_partition_point(
      *objects_, [&object](const StoredObject& each) { return each.name.base < object.base; });
  for (; listed != objects_->end() && listed->name.base == object.base; ++listed) {
    if (is_sibling(listed->name)) return true;
  }
  return absl::c_any_of(lost_, [&](const Place& each) { return is_sibling(std::get<0>(each)); });
}

void Salvage::Prove(const ObjectName& object, Offset to) {
  Offset& known = proven_to_[{object.history(), object.epoch}];
  known = std::max(known, to);
}

Offset Salvage::ProvenTo(const ObjectName& object) const {
  const auto known = proven_to_.find({object.history(), object.epoch});
  return known == proven_to_.end() ? Offset(0) : known->second;
}

template <class IsWanted>
const StoredObject* Salvage::FindBefore(Offset to, const IsWanted& is_wanted) {
  const StoredObjects& all = *objects_;
  for (; passed_ < all.size() && all[passed_].name.base < next_; ++passed_)
    reaching_here_.push_back(all[passed_]);
  std::erase_if(reaching_here_, [this](const auto& each) { return each.name.end <= next_; });
  if (to <= next_) return nullptr;
  const auto fits = [&](const StoredObject& each) {
    return !tried_.contains({each.name, items_.front().end()}) && is_wanted(each);
  };
  const auto last =
      absl::c_partition_point(all, [to](const auto& each) { return each.name.base < to; });
  for (auto i = static_cast<size_t>(last - all.begin()); i > passed_; --i) {
    if (fits(all[i - 1])) return &all[i - 1];
  }
  const auto found = std::find_if(reaching_here_.rbegin(), reaching_here_.rend(), fits);
  return found == reaching_here_.rend() ? nullptr : &*found;
}

std::variant<StoredObject, Salvage::Hole> Salvage::Replace() {
  CATAMARAN_CHECK(items_.front().is_lost && objects_, "only a lost piece needs a stand-in");
  const Offset to = items_.front().end();
  // The last one has the newest manifest.
  if (const StoredObject* proven = FindBefore(to, [this](const StoredObject& each) {
        return ProvenTo(each.name) > std::max(next_, each.name.base);
      }))
    return Try(*proven, std::min(to, ProvenTo(proven->name)));
  const Offset open_to = std::min(to, trust_.unproven_below);
  StoredObjects unproven;
  FindBefore(open_to, [&unproven](const StoredObject& each) {
    unproven.push_back(each);
    return false;
  });
  absl::c_reverse(unproven);
  if (const StoredObject* taken = Choose(unproven)) return Try(*taken, open_to);
  return Hole{LostRow(), to, LastHistories(unproven),
              absl::c_any_of(unproven, [this](const auto& each) { return !IsRefuted(each.name); })};
}

// Another leader is known to have uploaded some of its offsets in this history.
bool Salvage::IsRefuted(const ObjectName& object) const {
  const auto refutes = [&object](Leader leader, Offset from, Offset to) {
    return Overlaps(object, from, to) && leader != Leader(object.history(), object.epoch);
  };
  const Row lost = LostRow();
  // A repair's object begins at the start, and has no records of its own.
  const bool is_of_upload = (lost.is_leaf() && !lost.is_hole()) || lost.object.base > from_;
  if (is_of_upload &&
      refutes({lost.object.history(), lost.object.epoch}, lost.object.base, lost.object.end))
    return true;
  return absl::c_any_of(trust_.runs, [&](const metadata::TierRun& run) {
    return refutes({run.history, run.epoch}, run.from, run.to);
  });
}

const StoredObject* Salvage::Choose(const StoredObjects& unproven) const {
  const StoredObject* chosen = nullptr;
  for (const StoredObject& each : unproven) {
    if (absl::c_linear_search(trust_.chosen, each.name.history()) &&
        (chosen == nullptr || each.name.epoch >= chosen->name.epoch))
      chosen = &each;
  }
  const bool takes_unrivaled = trust_.unrivaled_from && next_ >= *trust_.unrivaled_from;
  if (chosen != nullptr || unproven.empty() || !takes_unrivaled) return chosen;
  if (next_ < trust_.deleted_below) return NewestUnrefuted(unproven);
  const bool is_disputed =
      HaveRivals(unproven) ||
      absl::c_any_of(unproven, [this](const auto& each) { return IsRefuted(each.name); });
  return is_disputed ? nullptr : &unproven.back();
}

// An orphan has only committed records, but an election can have replaced them. So the epoch counts
// first, as it does for the head of a restore. The object's manifest then names the earlier ones.
// None counts if a later leader has uploaded some of the offsets that it would give, even if that
// object is unusable.
const StoredObject* Salvage::NewestUnrefuted(const StoredObjects& unproven) const {
  const StoredObject* newest = nullptr;
  for (const StoredObject& each : unproven) {
    if (!IsRefuted(each.name) && (newest == nullptr || each.name.epoch >= newest->name.epoch))
      newest = &each;
  }
  if (newest == nullptr) return nullptr;
  const ObjectName& name = newest->name;
  const Offset needed_to = std::min(name.end, items_.front().end());
  const bool is_outdated = absl::c_any_of(*objects_, [&](const StoredObject& other) {
    return other.name.epoch > name.epoch && Overlaps(other.name, name.base, needed_to);
  });
  return is_outdated ? nullptr : newest;
}

StoredObject Salvage::Try(const StoredObject& object, Offset limit) {
  tried_.emplace(object.name, items_.front().end());
  tried_limit_ = limit;
  return object;
}

void Salvage::OnTrailer(const std::optional<Trailer>& trailer) {
  if (!trailer.has_value()) return;
  const ObjectName& name = trailer->head.object;
  Offset limit = tried_limit_;
  // The leaf serves also if the head is damaged.
  if (const auto& leaf = trailer->leaf; leaf && leaf->is_leaf() && leaf->object == name) {
    items_.push_front({*leaf, limit, name});
    limit = std::min(limit, leaf->base);
  }
  items_.push_front({trailer->head, limit, name});
}

// The outermost lost leaf that a manifest has named, or else the outermost lost page.
Row Salvage::LostRow() const {
  const Row* row = nullptr;
  for (auto item = items_.rbegin(); item != items_.rend(); ++item) {
    if (!item->is_lost || item->is_uncommitted()) continue;
    if (row == nullptr || (!row->is_leaf() && item->row.is_leaf())) row = &item->row;
  }
  return row != nullptr ? *row : items_.front().row;
}

}  // namespace catamaran::broker::tier
