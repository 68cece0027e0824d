// Writes the remaining records of some segments into a new segment, under a temporary name. As long
// as the result equals the single source segment, it writes nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/log/epoch_history.h"
#include "storage/segment/segment.h"
#include "storage/segment/segment_cursor.h"
#include "storage/segment/stored_batches.h"

namespace catamaran::storage {

// Blocking. One owner.
class SegmentWriter {
 public:
  // `name` must never have been used in this log. `source` is the segment from which all batches
  // come. None: there are several, which are joined in any case.
  SegmentWriter(FileSystem& fs, const std::string& directory, const LogKey& key,
                const SegmentName& name, int64_t index_interval_bytes,
                std::optional<SegmentView> source);

  // Adds the next batch. `same`: it is an unchanged batch of the source.
  absl::Status Add(std::string_view batch, const BatchHeader& header, bool same);
  // Writes and syncs everything.
  absl::Status Finish();

  // False: the source is unchanged and can stay.
  bool wrote() const { return log_ != nullptr; }
  // The new segment, with its indexes and its final file names.
  Segment& segment() { return segment_; }

 private:
  absl::Status Begin();
  absl::Status Flush();

  FileSystem& fs_;
  const int64_t index_interval_bytes_;
  const std::optional<SegmentView> source_;
  Segment segment_;
  EpochHistory epochs_;  // only needed by ApplyBatch
  AbortedIndexBuilder aborted_;
  std::shared_ptr<File> log_;
  // Data that isn't written yet, and the number of bytes that are.
  StoredBatches pending_;
  uint64_t log_written_ = 0;
};

// Removes the file of an unfinished segment. If that fails, it's removed when the log is
// opened again.
void RemoveUnfinished(const SegmentFiles& files);

}  // namespace catamaran::storage
