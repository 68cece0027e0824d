// The scrub and the sweep. No other code deletes an object with records.
#include "base/join.h"
#include "broker/tier/catalog.h"
#include "broker/tier/lead/jobs.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kDeletedAtATime = 16;

// A restore of deleted records reads objects that no manifest names any more.
bool IsBeingRestored(const metadata::MetadataImage& image, TopicId source) {
  for (const auto& [name, topic] : image.topics()) {
    if (topic->mirror && topic->mirror->is_restore() && topic->mirror->source_id == source &&
        !metadata::IsSealed(*topic))
      return true;
  }
  return false;
}

// One partition's daily check. It compares a listing with the manifest, reads a random chunk, and
// only then deletes the objects that nothing names. Its requests own it.
class Auditor : public Steps<Auditor> {
 public:
  Auditor(TierContext* context, const LedLog& log, const Sweep& sweep, Result<bool> done)
      : context_(context), log_(log), sweep_(sweep), done_(std::move(done)) {}

  void Start() { bucket_.ListObjects(log_.partition, Step(&Auditor::OnListed)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  void OnListed(StoredObjects objects) {
    objects_ = std::move(objects);
    is_named_.resize(objects_.size());
    cursor_->Next(std::bind_front(&Auditor::Compare, this), Step(&Auditor::OnCompared));
  }

  // Takes a leaf that the listing lacks.
  Visit Compare(const Row& row) {
    const StoredObject* object = FindObject(objects_, row.object);
    if (object != nullptr) is_named_[static_cast<size_t>(object - objects_.data())] = true;
    if (!row.is_leaf()) return Visit::kEnter;
    if (object == nullptr || row.is_hole() || object->size < uint64_t{row.position} + row.length)
      return Visit::kTake;
    if (context_->random.OneIn(++leaves_)) sample_ = row;
    return Visit::kSkip;
  }

  void OnCompared(std::optional<Row> unlisted) {
    if (unlisted.has_value()) return cursor_->Load(*unlisted, Step(&Auditor::OnUnlisted));
    StoredObjects archived;
    for (size_t i = 0; i < objects_.size(); ++i) {
      if (is_named_[i] && objects_[i].is_archived) archived.push_back(objects_[i]);
    }
    bucket_.CheckArchived(log_.partition, std::move(archived), Step(&Auditor::ReadSample));
  }

  void ReadSample() {
    sample_.has_value() ? cursor_->Load(*sample_, Step(&Auditor::OnSample)) : OnScrubbed();
  }

  void OnUnlisted(PieceRef) {
    Fail(StoreError({.problem = "The bucket's listing lacks an object that the bucket has.",
                     .advice = "Tiering needs a store whose listings are consistent."}));
  }

  void OnSample(PieceRef piece) {
    if (piece->rows.empty()) return OnScrubbed();
    cursor_->Load(piece->rows[context_->random.Below(piece->rows.size())],
                  Step(&Auditor::OnSample));
  }

  void OnScrubbed() {
    for (size_t i = objects_.size(); i-- > 0;) {
      if (!is_named_[i] && sweep_.Takes(objects_[i].name, log_))
        doomed_.push_back(objects_[i].name);
    }
    objects_ = {};
    if (doomed_.empty() && !sweep_.takes_all) return done_(true);
    ListCatalogs(context_, Step(&Auditor::OnCatalogs));
  }

  void OnCatalogs(Catalogs catalogs) { catalogs.foreign.empty() ? DeleteMore() : done_(false); }

  void DeleteMore() {
    const metadata::ImageRef image = context_->metadata->image();
    if (image->bucket()->is_contested || IsBeingRestored(*image, log_.partition.topic))
      return done_(false);
    if (doomed_.empty()) return done_(true);
    const size_t count = std::min(doomed_.size(), kDeletedAtATime);
    const auto join = Join<absl::Status>::Of(count, {}, Step(&Auditor::DeleteMore));
    for (size_t i = 0; i < count; ++i, doomed_.pop_back()) {
      bucket_.Delete(FolderOf(log_.partition) + doomed_.back().ToString(),
                     [join](const absl::Status& status) {
                       join->Add([&status](absl::Status& first) { first.Update(status); });
                     });
    }
  }

  TierContext* const context_;
  const LedLog log_;
  const Sweep sweep_;
  const Bucket bucket_{context_};
  const std::shared_ptr<Cursor> cursor_ =
      std::make_shared<Cursor>(context_, nullptr, log_.partition, *log_.state);
  Result<bool> done_;
  StoredObjects objects_;
  std::vector<bool> is_named_;  // by their index
  uint64_t leaves_ = 0;
  std::optional<Row> sample_;
  std::vector<ObjectName> doomed_;  // the oldest last
};

}  // namespace

void Audit(TierContext* context, const LedLog& log, const Sweep& sweep, Result<bool> done) {
  std::make_shared<Auditor>(context, log, sweep, std::move(done))->Start();
}

}  // namespace catamaran::broker::tier
