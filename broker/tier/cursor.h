// Goes through a manifest in the order of its offsets, and keeps one page of each height.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/tier/read/piece_cache.h"
#include "metadata/image/tier.h"

namespace catamaran::broker::tier {

enum class Visit : uint8_t { kSkip, kEnter, kTake, kEnd };

class Cursor : public std::enable_shared_from_this<Cursor> {
 public:
  // It sees only rows that end after the tier's start. kEnter takes a chunk.
  using Visitor = std::function<Visit(const Row&)>;

  // Without a cache, each page proves that the bucket still has it.
  Cursor(TierContext* context, PieceCache* cache, TopicPartitionId partition,
         const metadata::TierState& state);
  Cursor(Bucket bucket, TopicPartitionId partition, const Row& head, Offset start);

  // The next row that the visitor takes. nullopt: the end. `done` can run at once. After an error,
  // the next call continues behind the page row().
  void Next(Visitor visitor, Result<std::optional<Row>> done);
  void Load(const Row& row, Result<PieceRef> done);
  void MarkRead() { cache_->MarkRead(row_); }

  const Row& row() const { return row_; }             // the last one that the visitor saw
  int64_t bytes_left() const { return bytes_left_; }  // for a visitor: with those of its row

 private:
  const Bucket bucket_;
  PieceCache* const cache_;
  const TopicPartitionId partition_;
  const Offset start_;
  std::vector<std::pair<PieceRef, size_t>> path_;  // each page, and its next row
  Row row_;
  int64_t bytes_left_ = 0;
};

}  // namespace catamaran::broker::tier
