#include "broker/tier/cursor.h"

#include "base/check.h"

namespace catamaran::broker::tier {

Cursor::Cursor(TierContext* context, PieceCache* cache, TopicPartitionId partition,
               const metadata::TierState& state)
    : bucket_(context), cache_(cache), partition_(partition), start_(state.start) {
  if (state.is_empty()) return;
  const std::optional<Row> head = DecodeRow(state.manifest);
  CATAMARAN_CHECK(head.has_value() && head->end == state.end(), "a leader commits its head's row");
  bytes_left_ = head->bytes;
  path_.emplace_back(std::make_shared<Piece>(Piece{{*head}}), 0);
}

Cursor::Cursor(Bucket bucket, TopicPartitionId partition, const Row& head, Offset start)
    : bucket_(bucket),
      cache_(nullptr),
      partition_(partition),
      start_(start),
      bytes_left_(head.bytes) {
  path_.emplace_back(std::make_shared<Piece>(Piece{{head}}), 0);
}

void Cursor::Load(const Row& row, Result<PieceRef> done) {
  if (cache_ != nullptr) return cache_->LoadFirst(partition_, row, std::move(done));
  bucket_.Load(partition_, row, std::move(done));
}

void Cursor::Next(Visitor visitor, Result<std::optional<Row>> done) {
  while (!path_.empty()) {
    auto& [page, next] = path_.back();
    if (next == page->rows.size()) {
      path_.pop_back();
      continue;
    }
    row_ = page->rows[next++];
    const Visit visit = row_.end <= start_ ? Visit::kSkip : visitor(row_);
    if (visit == Visit::kEnd) break;
    if (visit != Visit::kEnter || row_.is_chunk()) {
      bytes_left_ -= row_.bytes;
      if (visit != Visit::kSkip) return done(row_);
    } else if (PieceRef cached = cache_ != nullptr ? cache_->Find(row_) : nullptr) {
      path_.emplace_back(std::move(cached), 0);
    } else {
      return Load(row_, [self = shared_from_this(), visitor,
                         done = std::move(done)](absl::StatusOr<PieceRef> loaded) mutable {
        if (!loaded.ok()) return done(loaded.status());
        self->path_.emplace_back(*std::move(loaded), 0);
        self->Next(visitor, std::move(done));
      });
    }
  }
  done(std::nullopt);
}

}  // namespace catamaran::broker::tier
