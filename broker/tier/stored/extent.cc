#include "broker/tier/stored/extent.h"

#include <set>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/tier/cursor.h"

namespace catamaran::broker::tier {
namespace {

// Leaves out the uploads after the known end that can't be of the history that counts.
StoredObjects WithoutAbandoned(const StoredObjects& objects, const ExtentTerms& terms) {
  const Offset known_end = terms.known ? terms.known->end() : Offset(0);
  StoredObjects kept;
  std::set<Offset> kept_ends;
  std::set<Offset> abandoned_ends;
  for (const StoredObject& each : objects) {
    const ObjectName& name = each.name;
    const auto seen = terms.abandoned.find(name.history());
    const bool is_abandoned =
        name.end > known_end &&
        (terms.is_current || (seen != terms.abandoned.end() && seen->second > known_end) ||
         (abandoned_ends.contains(name.base) && !kept_ends.contains(name.base)));
    (is_abandoned ? abandoned_ends : kept_ends).insert(name.end);
    if (!is_abandoned) kept.push_back(each);
  }
  return kept;
}

// The head and the start of one partition's restore. It lists the folder, chooses the object with
// the newest manifest, and then moves the start. Its requests own it.
class ExtentFinder : public Steps<ExtentFinder> {
 public:
  ExtentFinder(Bucket bucket, TopicPartitionId partition, ExtentTerms terms, Result<Extent> done)
      : bucket_(bucket), partition_(partition), terms_(std::move(terms)), done_(std::move(done)) {
    if (terms_.known) extent_ = {terms_.known->start, DecodeRow(terms_.known->manifest)};
    known_head_ = extent_.head;
  }

  void Start() { bucket_.ListObjects(partition_, Step(&ExtentFinder::OnListed)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  // An unmounted folder looks empty.
  void OnListed(StoredObjects objects) {
    histories_ = LastHistories(objects);
    for (const History& each : terms_.takes_continued ? AllHistories(objects) : histories_) {
      if (!chosen_ && IsChosen(each.id)) chosen_ = each;
    }
    objects_ = WithoutAbandoned(objects, terms_);
    extent_.has_rivals = HaveOldRivals(objects_);
    bucket_.CheckMarker(Step(&ExtentFinder::ChooseHead));
  }

  void ChooseHead() {
    if (terms_.includes_deleted && !objects_.empty()) {
      const auto oldest = absl::c_min_element(objects_, [](const auto& a, const auto& b) {
        return std::tie(a.name.end, b.name.base) < std::tie(b.name.end, a.name.base);
      });
      oldest_ = oldest->name.base;
      extent_.start = terms_.known ? std::min(extent_.start, oldest_) : oldest_;
    }
    if (chosen_) return TakeChosen(*chosen_);
    // To choose the known head is to refuse what the other side has added to it.
    extent_.is_chosen = (terms_.has_fork || extent_.has_rivals) && known_head_ &&
                        IsChosen(known_head_->object.history());
    extent_.is_chosen ? NameOthers() : TakeNewest();
  }

  bool IsChosen(uint32_t id) const { return absl::c_linear_search(terms_.chosen, id); }
  bool IsKnown(uint32_t id) const {
    return (known_head_ && known_head_->object.history() == id) ||
           (terms_.known && absl::c_any_of(terms_.known->runs,
                                           [id](const auto& run) { return run.history == id; }));
  }

  // What the known history has deleted says nothing about another one.
  void TakeChosen(const History& chosen) {
    extent_.is_chosen = true;
    extent_.is_unproven = !IsKnown(chosen.id);
    if (extent_.is_unproven) extent_.start = terms_.includes_deleted ? oldest_ : Offset(0);
    heads_ = {chosen.last};
    LoadHead();
  }

  // An upload has only committed records, also if it's an orphan. But an election can replace them,
  // so the epoch counts first. A repair's object begins before the upload whose end it shares.
  // Epochs say nothing between two sides of a fork, so there a person chooses between rivals.
  void TakeNewest() {
    StoredObjects later;
    absl::c_copy_if(objects_, std::back_inserter(later),
                    [this](const StoredObject& each) { return each.name.end > extent_.end(); });
    const auto newest = absl::c_max_element(later, [](const auto& a, const auto& b) {
      return std::tie(a.name.epoch, a.name.end) < std::tie(b.name.epoch, b.name.end);
    });
    if (newest == later.end() || (extent_.head && newest->name.epoch < extent_.head->object.epoch))
      return NameOthers();
    extent_.is_unproven = terms_.has_fork && !IsKnown(newest->name.history());
    // Before a confirmation, a person usually wants the uploads that a rollback has cut off. But
    // who chooses in one partition doesn't want the other side's records in the next.
    const bool might_be_unwanted =
        terms_.is_contested ? !terms_.chosen.empty() : known_head_.has_value();
    extent_.needs_choice =
        extent_.is_unproven && (might_be_unwanted || LastHistories(later).size() > 1);
    std::copy_if(
        later.rbegin(), later.rend(), std::back_inserter(heads_), [&](const StoredObject& each) {
          return each.name.epoch == newest->name.epoch && each.name.end == newest->name.end;
        });
    LoadHead();
  }

  void LoadHead() {
    bucket_.LoadTrailer(partition_, heads_.back(), Step(&ExtentFinder::OnTrailer));
  }

  // A head still names objects that retention has deleted.
  void OnTrailer(std::optional<Trailer> trailer) {
    const ObjectName name = heads_.back().name;
    heads_.pop_back();
    if (!trailer && !heads_.empty()) return LoadHead();
    // Without its trailer, the head counts as a lost page.
    extent_.head =
        trailer ? trailer->head
                : Row{.height = 2, .end = name.end, .object = name, .length = kTrailerBytesMax};
    Offset& start = extent_.start;
    if (!terms_.includes_deleted) start = std::max(start, extent_.head->base);
    const auto first =
        absl::c_find_if(objects_, [&](const auto& each) { return each.name.end > start; });
    if (!terms_.known && first != objects_.end()) start = std::max(start, first->name.base);
    start = std::min(start, name.end);
    NameOthers();
  }

  // A confirmation below feature level 20 wasn't stored, so only rivals show that fork, and a
  // catalog can be of either side. One with runs is younger than such a confirmation.
  bool MightBeOfForgottenFork() const {
    if (!extent_.has_rivals || !extent_.head || terms_.is_current) return false;
    return !terms_.known || terms_.known->runs.empty() || !IsKnown(extent_.head->object.history());
  }

  void NameOthers() {
    const bool is_disputed = terms_.is_contested || MightBeOfForgottenFork();
    const auto is_taken = [this](const History& each) {
      return extent_.head && each.id == extent_.head->object.history() && each.to <= extent_.end();
    };
    // A history can also seem to end since a later object of the known one is lost or an orphan.
    // In a dispute, the start can be the other side's.
    std::erase_if(histories_, [&](const History& each) {
      const auto has_it = [&](const metadata::TierRun& run) {
        return run.history == each.id && each.to <= run.to && run.to < terms_.known->end();
      };
      return (each.to <= extent_.start && !is_disputed) ||
             (terms_.known && absl::c_any_of(terms_.known->runs, has_it));
    });
    const bool leaves_out = absl::c_any_of(histories_, [&](const History& each) {
      return !is_taken(each) && (terms_.has_fork || is_disputed || each.to > extent_.end());
    });
    extent_.needs_choice |= leaves_out && is_disputed && !extent_.is_chosen;
    if (!leaves_out && !extent_.needs_choice) histories_.clear();
    if (extent_.needs_choice && known_head_) OfferKnownHead();
    DateHistories(bucket_, partition_, std::move(histories_), Step(&ExtentFinder::OnDated));
  }

  void OfferKnownHead() {
    const ObjectName& name = known_head_->object;
    if (absl::c_any_of(histories_, [&](const History& each) { return each.id == name.history(); }))
      return;
    const StoredObject* const object = FindObject(objects_, name);
    History& known = histories_.emplace_back(History{{name.history(), name.base}});
    known.to = known_head_->end;
    known.last = object == nullptr ? StoredObject{name} : *object;
  }

  void OnDated(std::vector<StoredHistory> histories) {
    extent_.histories = std::move(histories);
    if (terms_.from == kNoTimestamp || !extent_.head) return done_(extent_);
    SkipOlderDeleted();
  }

  // The head no longer has their rows, so each object tells its own time. Offsets without an object
  // are passed only if a later one is too old.
  void SkipOlderDeleted() {
    if (extent_.start >= extent_.head->base) return SkipOlder();
    const auto next = absl::c_partition_point(
        objects_, [this](const auto& each) { return each.name.base < extent_.start; });
    if (next == objects_.end()) return done_(extent_);
    bucket_.LoadTrailer(partition_, *next, Step(&ExtentFinder::OnDeleted));
  }

  void OnDeleted(std::optional<Trailer> trailer) {
    if (!trailer || trailer->head.max_timestamp >= terms_.from) return done_(extent_);
    extent_.start = std::min(trailer->head.end, extent_.head->base);
    SkipOlderDeleted();
  }

  void SkipOlder() {
    const auto visit = [this](const Row& row) {
      if (row.bytes == 0 || row.max_timestamp >= terms_.from)
        return row.is_leaf() ? Visit::kEnd : Visit::kEnter;
      extent_.start = row.end;
      return Visit::kSkip;
    };
    std::make_shared<Cursor>(bucket_, partition_, *extent_.head, extent_.start)
        ->Next(visit, [this, self = shared_from_this()](const auto& end) {
          if (end.ok()) return done_(extent_);
          if (!LossOf(end.status())) return Fail(end.status());
          Fail(MakeError(Reason::kInvalidArgument,
                         Cat("The bucket has lost the times of partition ",
                             partition_.partition.value(), ". Restore the topic without --from.")));
        });
  }

  const Bucket bucket_;
  const TopicPartitionId partition_;
  const ExtentTerms terms_;
  Result<Extent> done_;
  std::optional<Row> known_head_;
  Offset oldest_{0};                // where the objects begin, if deleted records are included
  StoredObjects objects_;           // without abandoned ones
  std::vector<History> histories_;  // with them
  std::optional<History> chosen_;
  StoredObjects heads_;  // that end alike; the next one to try is last
  Extent extent_;
};

}  // namespace

void FindExtent(Bucket bucket, TopicPartitionId partition, ExtentTerms terms, Result<Extent> done) {
  std::make_shared<ExtentFinder>(bucket, partition, std::move(terms), std::move(done))->Start();
}

}  // namespace catamaran::broker::tier
