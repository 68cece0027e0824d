// A piece of a partition's log that a queue keeps in memory, since many small deliveries can come
// from one batch.
#pragma once

#include <memory>
#include <vector>

#include "base/batch/batch.h"
#include "broker/queue/leader/partition_core.h"
#include "storage/log/log_values.h"

namespace catamaran::broker {

// Not thread-safe. Decode is the only slow method.
class LogWindow {
 public:
  struct Batch {
    BatchHeader header;
    Buffer bytes;
    // Decode sets these two fields.
    std::unique_ptr<BatchRecords> opened = {};
    std::vector<Record> records = {};
  };

  // `data` is the result of a read at `from`. The window leaves out markers and aborted batches.
  // Only with `shows_compaction` does it set LogExtents::thinned.
  LogWindow(Offset from, const storage::ReadResult& data, bool shows_compaction = false);

  // Whether compaction has removed records within a batch. If so, extents() is wrong until Decode.
  bool has_thinned_batch() const { return has_thinned_batch_; }
  bool is_decoded() const { return is_decoded_; }
  bool is_quick_to_decode() const;
  // Before Decode: leaves out all records but those from `from` to before `to`.
  void Narrow(Offset from, Offset to);
  bool is_narrow() const { return is_narrow_; }
  // Gives extents() the keys and terms that `config` needs. Only with `keeps_records` is the window
  // decoded afterwards. Ends the window early if its records need much memory. It then becomes
  // narrow if a single batch needs too much, but still covers `from`. Errors: those of
  // BatchRecords.
  absl::Status Decode(const metadata::QueueConfig& config, bool keeps_records,
                      size_t decompressed_bytes_max);

  LogExtents extents() const { return {from_, to_, extents_, thinned_}; }
  LogExtents ExtentsOf(const Batch& batch) const;
  bool Covers(Offset offset) const { return from_ <= offset && offset < to_; }
  // The first batch that ends after `offset`. Null: none.
  const Batch* BatchFrom(Offset offset) const;
  // Returns null if the queue has no record at `offset`. Needs a decoded window.
  const Record* RecordAt(Offset offset) const;
  // Returns null if the queue has no record at `offset`.
  const Extent* ExtentAt(Offset offset) const;
  bool Has(Offset offset) const { return ExtentAt(offset) != nullptr; }
  int64_t bytes() const { return bytes_; }

 private:
  void Extend(const Extent& extent);
  // Returns the memory that the batch's records need.
  absl::StatusOr<int64_t> DecodeBatch(const metadata::QueueConfig& config,
                                      size_t decompressed_bytes_max, Batch* batch);

  Offset asked_;  // the offset of the read
  Offset from_;
  Offset to_;
  std::vector<Batch> batches_;
  std::vector<Extent> extents_;
  std::vector<Extent> thinned_;
  int64_t bytes_ = 0;
  bool has_thinned_batch_ = false;
  bool is_compressed_ = false;
  bool is_decoded_ = false;
  bool is_narrow_ = false;
};

// Whether a window that was decoded for one of them also serves the other.
inline bool DecodeAlike(const metadata::QueueConfig& a, const metadata::QueueConfig& b) {
  return a.jobs == b.jobs && a.orders_by_key == b.orders_by_key;
}

QueueRecord CopyOf(const Record& record);

}  // namespace catamaran::broker
