// The bytes that recovery has cut off a log's end. A power failure leaves such bytes, which nobody
// has acknowledged. But damage can look the same, so they are kept in the log's directory, without
// an alarm:
//
//   <segment>.log.<number>.torn   a segment's bytes from the cut on, at their old positions
//
// The files of one cut have the same number. No broker reads them, but `catamarand inspect-log`
// does. They are removed when records that were written after them are deleted. Those without an
// intact batch can go earlier (LogDamage::ForgetCut()). All functions are blocking.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/segment/destruction.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

struct TornFile {
  SegmentName segment;
  int32_t number = 0;  // from 1
};
std::string TornSuffix(int32_t number);
std::optional<TornFile> ParseTornFileName(std::string_view name);
absl::StatusOr<std::vector<TornFile>> ListTornFiles(FileSystem& fs, const std::string& directory);

// One cut of one log. Used by one job.
// Invariant: bytes leave their segment only when their copy is durable.
class TornEnd {
 public:
  enum class Keeping : uint8_t {
    kNever,    // the cluster's feature level doesn't have these files
    kInPlace,  // nothing is appended to a log in `aside`, so nothing has to be cut
    kIfRoom,   // a full disk must not keep the log from opening, since only that frees space
    kAlways,   // they might be the last copies of intact batches. A full disk is an error
  };
  explicit TornEnd(Keeping keeping) : keeping_(keeping) {}

  // Takes a whole segment out of its log. The directory isn't synced.
  absl::Status TakeSegment(SegmentFiles& files);
  // Truncates a segment to the position `from`. The truncation isn't synced.
  absl::Status TakeRest(SegmentFiles& files, uint64_t from);
  int32_t number() const { return number_; }  // 0: nothing was kept

 private:
  absl::StatusOr<int32_t> NumberFor(const SegmentFiles& files) const;
  absl::StatusOr<Cause> Keep(SegmentFiles& files, uint64_t from);
  bool MayDropAfter(const absl::Status& error) const;

  const Keeping keeping_;
  int32_t number_ = 0;
};

// Removes those that `goes` accepts. Not synced.
absl::Status DestroyTornEnds(FileSystem& fs, const std::string& directory, Cause cause,
                             absl::FunctionRef<bool(const TornFile&)> goes);

// Creates a segment's file, empty. If somebody has put one with that name into the directory of an
// open log, it's kept like a torn end. The directory isn't synced.
absl::Status CreateSegment(SegmentFiles& files);

}  // namespace catamaran::storage
