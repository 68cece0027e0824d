// A place where recovery's scan finds no intact batch: where it ends, and what it looks like.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/log/recovery_rules.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// Blocking. One owner; the view must outlive it.
class DamagedPlace {
 public:
  DamagedPlace(const SegmentView& segment, const IndexEntry& begin);

  // Moves the cursor, which is at this damage, to the first batch behind it, or to the end. A batch
  // with a proof ends the search. A plain one without a bind entry can be a record's value, or
  // have a damaged offset, so its surroundings must speak for it.
  absl::StatusOr<SegmentCursor::Step> FindNextBatch(SegmentCursor& cursor);
  // After that, up to the position `end`.
  absl::StatusOr<Stretch> Describe(uint64_t end);
  const absl::Status& read_error() const { return read_error_; }

 private:
  enum class Belief : uint8_t { kNo, kIfNoOther, kYes };

  absl::StatusOr<std::optional<StoredHeader>> HeaderAt(const IndexEntry& at);
  absl::StatusOr<bool> EndsAt(uint64_t end);
  absl::StatusOr<std::optional<bool>> IsFollowedBy(const IndexEntry& place);
  absl::StatusOr<Belief> Judge(const SegmentCursor& unproven);
  absl::StatusOr<bool> IsMovedLastBatch(const BatchHeader& header);
  absl::StatusOr<bool> HasLostSector(const IndexEntry& from, uint64_t end);
  absl::StatusOr<bool> HasWrongLength(uint64_t end);

  const SegmentView& segment_;
  const IndexEntry begin_;
  FileWindow window_;
  absl::Status read_error_;
  bool has_rival_ = false;  // an intact batch that isn't believed

  // Of the batch that should begin here.
  uint64_t declared_end_;  // if its header has the right offset
  uint32_t crc_ = 0;
  uint64_t summed_to_;
  uint32_t sum_ = 0;
};

}  // namespace catamaran::storage
