// The one way to read a segment's batches: for consumers, followers, uploads, look-ups by time,
// compaction, the scrub and recovery. So all of them agree on what is intact.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/check.h"
#include "storage/log/epoch_history.h"
#include "storage/segment/file_window.h"
#include "storage/segment/seal.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// A segment as its log knew it when a job was planned. Any thread can use it.
struct SegmentView {
  enum class Purpose : uint8_t {
    kRead,
    // The log knows neither the epochs nor the end yet, so `end` and `bytes` are only bounds.
    kRecovery,
  };

  Offset base() const { return files->name.base; }
  IndexEntry Begin() const { return {base(), 0, 0, kNoTimestamp}; }
  bool HasEpochOf(const BatchHeader& batch) const {
    const LeaderEpoch epoch = epochs.At(batch.last_offset());
    return epoch == batch.leader_epoch || epoch == kNoLeaderEpoch ||
           (batch.base_offset < key.sealed_from && epoch < batch.leader_epoch);
  }

  std::shared_ptr<SegmentFiles> files;
  LogKey key;
  Offset end{0};
  uint64_t bytes = 0;
  // An older copy of the file can have batches that a later leader has replaced. Only these show
  // it.
  EpochHistory epochs = {};
  int64_t index_interval = 0;
  Purpose purpose = Purpose::kRead;
};

// A stored batch that has its checksum and the seal of its place, lies within its view, and has the
// log's epoch for its offset. Only a cursor makes one, which lasts until that cursor's next step.
class ProvenBatch {
 public:
  ProvenBatch(const ProvenBatch&) = delete;

  const BatchHeader& header() const { return header_; }
  std::string_view bytes() const { return bytes_; }  // Kafka's
  const SealedHead& stored_head() const { return head_; }
  const SealNotes& notes() const { return notes_; }

 private:
  friend class SegmentCursor;
  ProvenBatch() = default;

  BatchHeader header_;
  std::string_view bytes_;
  SealedHead head_ = {};
  SealNotes notes_;
};

// Gives verified batches and damaged ranges, from front to back. Wrong bytes, a bad sector and a
// file that is short or missing are all damage, and only of the batches that they touch. Blocking;
// one owner. Errors are those of FileWindow.
class SegmentCursor {
 public:
  enum class Step : uint8_t {
    kBatch,
    kDamage,  // from place() to that of the next other step
    kEnd,
  };

  // A batch must begin `at`, unless it's damaged.
  SegmentCursor(SegmentView view, const IndexEntry& at, size_t window_bytes = kScanWindowBytes);

  // After kDamage, it searches the next batch within `reach` bytes. kDamage again: there is none.
  absl::StatusOr<Step> Next(uint64_t reach = UINT64_MAX);
  // For those who can't do without any batch: false at the end, and damage is an error.
  absl::StatusOr<bool> NextIntact();
  // Goes on to the batch or the damage that has `offset`, from an index's entry for it.
  absl::StatusOr<Step> SeekTo(Offset offset);
  // Continues at a later place.
  void MoveTo(const IndexEntry& at);

  const SegmentView& view() const { return view_; }
  const IndexEntry& place() const { return place_; }

  // ---- of a batch, until the next step ----
  const ProvenBatch& batch() const {
    CATAMARAN_CHECK(!batch_.bytes_.empty() && !search_from_ && !passed_, "no batch is proven");
    return batch_;
  }
  const IndexEntry& next_place() const { return next_; }
  // The size of the next batch, if the cursor can take it without giving up the earlier ones.
  std::optional<size_t> NextSizeAtHand() const;
  // Such batches, to keep.
  Buffer Share(uint64_t position, size_t length) const { return window_.Share(position, length); }

  // ---- of the last damage ----
  const absl::Status& read_error() const { return read_error_; }  // OK: all of it could be read
  absl::Status DamageError() const;                               // that, or kCorruptLog

 private:
  bool recovers() const { return view_.purpose == SegmentView::Purpose::kRecovery; }
  absl::StatusOr<std::string_view> Read(uint64_t position, size_t length);
  absl::StatusOr<Step> Search(uint64_t reach);
  bool MightBeBatch(const char* at, uint64_t position) const;
  // Makes the batch `at` the current one, if it's intact. `is_guess`: only the position is known.
  absl::StatusOr<bool> Take(IndexEntry at, bool is_guess);

  const SegmentView view_;
  const Offset first_;
  FileWindow window_;

  IndexEntry place_;
  IndexEntry next_;
  ProvenBatch batch_;

  IndexEntry damage_;
  std::optional<uint64_t> search_from_;  // set after kDamage
  std::optional<IndexEntry> passed_;     // the batch behind it, if SeekTo() has taken that already
  absl::Status read_error_;
};

}  // namespace catamaran::storage
