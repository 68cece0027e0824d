#include "broker/tier/stored/reader.h"

#include "base/join.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kStretchBytesMax = 4 << 20;
constexpr size_t kStretchChunksMax = 4;

// An orphan of an earlier leader can have records that an unclean election has replaced.
bool IsOutdone(const ObjectName& object, const Row& lost) {
  const ObjectName& last = lost.object;
  return object.epoch < last.epoch &&
         (lost.is_leaf() || (lost.base < last.base && object.end > last.base));
}

}  // namespace

StoredReader::StoredReader(Bucket bucket, TopicPartitionId partition, const Row& head, Offset from)
    : bucket_(bucket),
      partition_(partition),
      end_(head.end),
      cursor_(std::make_shared<Cursor>(bucket, partition, head, from)),
      next_(from) {}

void StoredReader::Read(Result<Stretch> done) {
  done_ = std::move(done);
  Advance();
}

void StoredReader::Advance() {
  while (next_ < lost_.end && spare_rows_.empty()) {
    if (AskStandIn()) return;
  }
  if (next_ >= end_) return std::exchange(done_, nullptr)(Stretch{.end = end_});
  if (!rows().empty()) return LoadRows();
  cursor_->Next([](const Row& row) { return row.is_leaf() ? Visit::kTake : Visit::kEnter; },
                [this, self = shared_from_this()](const absl::StatusOr<std::optional<Row>>& leaf) {
                  if (!leaf.ok()) return OnFailed(cursor_->row(), leaf.status());
                  rows_ = {leaf->value()};
                  LoadRows();
                });
}

void StoredReader::MoveTo(Offset offset) {
  next_ = offset;
  for (std::deque<Row>* each : {&rows_, &spare_rows_}) {
    while (!each->empty() && each->front().end <= next_) each->pop_front();
  }
}

void StoredReader::LoadRows() {
  size_t count = 1;
  for (size_t bytes = rows()[0].length; count < std::min(rows().size(), kStretchChunksMax);
       ++count) {
    bytes += rows()[count].length;
    if (bytes > kStretchBytesMax) break;
  }
  const auto join = Join<Pieces>::Of(count, Pieces(count), Step(&StoredReader::OnLoaded));
  for (size_t i = 0; i < count; ++i) {
    bucket_.Load(partition_, rows()[i], [join, i](const absl::StatusOr<PieceRef>& piece) {
      join->Add([&](Pieces& all) { all[i] = piece; });
    });
  }
}

void StoredReader::OnLoaded(Pieces pieces) {
  if (!pieces[0].ok()) return OnFailed(rows()[0], pieces[0].status());
  if (const std::vector<Row>& chunks = (*pieces[0])->rows; !chunks.empty()) {
    rows().assign(chunks.begin(), chunks.end());
    MoveTo(next_);
    return Advance();
  }
  Stretch stretch{.end = next_};
  for (size_t i = 0; !has_skipped_ && i < pieces.size() && pieces[i].ok(); ++i) {
    stretch.chunks.push_back(*pieces[i]);
    stretch.end = std::min(rows()[i].end, next_ < lost_.end ? lost_.end : end_);
  }
  MoveTo(stretch.end);
  std::exchange(done_, nullptr)(std::move(stretch));
}

// ---- after a loss ----

void StoredReader::OnFailed(Row row, const absl::Status& error) {
  if (!LossOf(error).has_value()) return Fail(error);
  if (next_ >= lost_.end) lost_ = row;
  if (row.is_leaf()) useless_before_[row.object] = row.end;
  spare_rows_.clear();
  later_ ? Advance() : bucket_.ListObjects(partition_, Step(&StoredReader::OnListed));
}

void StoredReader::OnListed(StoredObjects objects) {
  later_.emplace(objects.rbegin(), objects.rend());
  bucket_.CheckMarker(Step(&StoredReader::Advance));
}

// False: there is none, so it has skipped to where one might be.
bool StoredReader::AskStandIn() {
  for (; !later_->empty() && later_->back().name.base <= next_; later_->pop_back())
    candidates_.push_back(later_->back());
  std::erase_if(candidates_, [this](const auto& each) { return each.name.end <= next_; });
  Offset hope = later_->empty() ? lost_.end : std::min(lost_.end, later_->back().name.base);
  const StoredObject* best = nullptr;
  for (const StoredObject& each : candidates_) {
    if (const Offset useful = useless_before_[each.name]; useful > next_) {
      hope = std::min(hope, useful);
    } else if (!IsOutdone(each.name, lost_) &&
               (best == nullptr || each.name.epoch >= best->name.epoch)) {
      best = &each;
    }
  }
  if (best == nullptr) {
    has_skipped_ = true;
    MoveTo(hope);
    return false;
  }
  useless_before_[best->name] = best->name.end;
  bucket_.LoadTrailer(partition_, *best, Step(&StoredReader::OnTrailer));
  return true;
}

void StoredReader::OnTrailer(std::optional<Trailer> trailer) {
  const std::optional<Row> leaf = trailer ? trailer->leaf : std::nullopt;
  if (leaf && leaf->is_leaf() && leaf->object == trailer->head.object && leaf->base <= next_ &&
      next_ < leaf->end) {
    useless_before_.erase(leaf->object);
    spare_rows_ = {*leaf};
  }
  Advance();
}

}  // namespace catamaran::broker::tier
