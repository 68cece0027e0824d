// Reads a manifest's chunks in order. Where a piece is lost, other objects with its offsets stand
// in.
#pragma once

#include <deque>
#include <map>

#include "broker/tier/cursor.h"

namespace catamaran::broker::tier {

// The offsets from a reader's position up to `end`.
struct Stretch {
  std::vector<PieceRef> chunks;  // can have more on both sides. Empty: all these offsets are lost
  Offset end{0};
};

class StoredReader : public Steps<StoredReader> {
 public:
  StoredReader(Bucket bucket, TopicPartitionId partition, const Row& head, Offset from);

  // One at a time, and none after an error or a loss. It reads up to 4 MiB, or one chunk.
  void Read(Result<Stretch> done);
  Offset position() const { return next_; }
  void Fail(const absl::Status& error) { std::exchange(done_, nullptr)(error); }

 private:
  using Pieces = std::vector<absl::StatusOr<PieceRef>>;

  std::deque<Row>& rows() { return next_ < lost_.end ? spare_rows_ : rows_; }
  void Advance();
  void LoadRows();
  void OnLoaded(Pieces pieces);
  void OnFailed(Row row, const absl::Status& error);
  void OnListed(StoredObjects objects);
  bool AskStandIn();
  void OnTrailer(std::optional<Trailer> trailer);
  void MoveTo(Offset offset);

  const Bucket bucket_;
  const TopicPartitionId partition_;
  const Offset end_;
  const std::shared_ptr<Cursor> cursor_;
  Result<Stretch> done_;
  Offset next_;
  bool has_skipped_ = false;  // then it only looks for the end of the loss
  std::deque<Row> rows_;      // a leaf, or its unread chunks

  // From the first lost piece on.
  Row lost_;
  std::deque<Row> spare_rows_;          // like `rows_`, of an object that stands in for it
  std::optional<StoredObjects> later_;  // they begin after `next_`, the first one last
  StoredObjects candidates_;
  std::map<ObjectName, Offset> useless_before_;
};

}  // namespace catamaran::broker::tier
