// A place where recovery's scan finds no intact batch: where it ends, and what it looks like.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/recovery/rules.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// Blocking. One owner; the view must outlive it.
class DamagedPlace {
 public:
  DamagedPlace(const SegmentView& segment, const IndexEntry& begin);

  // Moves the cursor, which is at this damage, to the first batch behind it, or to the end.
  absl::StatusOr<SegmentCursor::Step> FindNextBatch(SegmentCursor& cursor);
  // After that, up to the position `end`.
  absl::StatusOr<Stretch> Describe(uint64_t end);
  const absl::Status& read_error() const { return read_error_; }

 private:
  absl::StatusOr<std::optional<StoredHeader>> HeaderAt(const IndexEntry& at);
  absl::StatusOr<bool> HasLostSector(const IndexEntry& from, uint64_t end);
  absl::StatusOr<bool> HasWrongLength(uint64_t end);

  const SegmentView& segment_;
  const IndexEntry begin_;
  FileWindow window_;
  absl::Status read_error_;
};

}  // namespace catamaran::storage
