#include "broker/tier/stored/extent.h"

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/tier/cursor.h"

namespace catamaran::broker::tier {
namespace {

class ExtentFinder : public Steps<ExtentFinder> {
 public:
  ExtentFinder(Bucket bucket, TopicPartitionId partition,
               const std::optional<metadata::TierState>& known, TimestampMs from,
               Result<Extent> done)
      : bucket_(bucket),
        partition_(partition),
        knows_start_(known.has_value()),
        from_(from),
        done_(std::move(done)) {
    if (known) extent_ = {known->start, DecodeRow(known->manifest)};
  }

  void Start() { bucket_.ListObjects(partition_, Step(&ExtentFinder::OnListed)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  // An unmounted folder looks empty.
  void OnListed(StoredObjects objects) {
    objects_ = std::move(objects);
    bucket_.CheckMarker(Step(&ExtentFinder::ChooseHead));
  }

  // An upload has only committed records, also if it's an orphan. But an election can replace them,
  // so the epoch counts first. A repair's object begins before the upload whose end it shares.
  void ChooseHead() {
    for (const StoredObject& each : objects_)
      extent_.listed_end = std::max(extent_.listed_end, each.name.end);
    const auto newest = absl::c_max_element(objects_, [](const auto& a, const auto& b) {
      return std::tie(a.name.epoch, a.name.end, b.name.base) <
             std::tie(b.name.epoch, b.name.end, a.name.base);
    });
    if (newest == objects_.end() || newest->name.end <= extent_.end() ||
        (extent_.head && newest->name.epoch < extent_.head->object.epoch))
      return SkipOlder();
    // Without its trailer, the head counts as a lost page.
    extent_.head = Row{
        .height = 2, .end = newest->name.end, .object = newest->name, .length = kTrailerBytesMax};
    bucket_.LoadTrailer(partition_, *newest, Step(&ExtentFinder::OnTrailer));
  }

  // A head still names objects that retention has deleted.
  void OnTrailer(std::optional<Trailer> trailer) {
    if (trailer) extent_.head = trailer->head;
    Offset& start = extent_.start;
    start = std::max(start, extent_.head->base);
    const auto first =
        absl::c_find_if(objects_, [&](const auto& each) { return each.name.end > start; });
    if (!knows_start_) start = std::max(start, first->name.base);
    SkipOlder();
  }

  void SkipOlder() {
    if (from_ == kNoTimestamp || !extent_.head) return done_(extent_);
    const auto visit = [this](const Row& row) {
      if (row.bytes == 0 || row.max_timestamp >= from_)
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
  const bool knows_start_;
  const TimestampMs from_;
  Result<Extent> done_;
  StoredObjects objects_;
  Extent extent_;
};

}  // namespace

void FindExtent(Bucket bucket, TopicPartitionId partition, std::optional<metadata::TierState> known,
                TimestampMs from, Result<Extent> done) {
  std::make_shared<ExtentFinder>(bucket, partition, known, from, std::move(done))->Start();
}

}  // namespace catamaran::broker::tier
