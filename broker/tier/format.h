// The objects of a partition (docs/formats.md). Pure.
//
// An object has *pieces*: chunks of batches, and pages of rows. Each row names one piece, so the
// pages form a tree, the *manifest*. The newest object has its head, and the metadata that row.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "storage/log/log_part.h"
#include "storage/log/log_values.h"

namespace catamaran::broker::tier {

struct ObjectName {
  static std::optional<ObjectName> Parse(std::string_view text);
  std::string ToString() const;
  uint32_t history() const { return static_cast<uint32_t>(random >> 32); }  // histories.h

  Offset base{0};
  Offset end{0};         // no piece in it is needed once the log starts here
  LeaderEpoch epoch{0};  // of the leader that wrote it
  uint64_t random = 0;   // its history, and then a number within that. Never 0
  auto operator<=>(const ObjectName&) const = default;
};

struct Row {
  bool is_chunk() const { return height == 0; }
  // A chunk, or the page with the chunks of one object. Retention deletes whole leaves.
  bool is_leaf() const { return height <= 1; }
  // A leaf in the place of records that nobody has. A read of it fails.
  bool is_hole() const { return height == 1 && bytes == 0; }

  uint8_t height = 0;  // Invariant: above that of each row in its page
  // Of all batches below it. The first one can begin before `base`.
  Offset base{0};
  Offset end{0};
  LeaderEpoch last_epoch{0};
  int64_t bytes = 0;
  TimestampMs max_timestamp = kNoTimestamp;
  storage::RecordDates dates;
  // Of its piece.
  ObjectName object;
  uint32_t position = 0;
  uint32_t length = 0;
  uint32_t crc = 0;
  bool operator==(const Row&) const = default;
};
// What stays in a manifest for the offsets of `lost` from `from` to `to`. If it can, that is the
// row itself, so that a read succeeds as soon as its object is back.
Row HoleRow(const Row& lost, Offset from, Offset to);
std::string EncodeRow(const Row& row);
std::optional<Row> DecodeRow(std::string_view bytes);

struct Piece {
  struct Batch {
    Offset end;
    LeaderEpoch epoch;
    uint32_t position;
  };
  // The batch that contains `offset`, which is below the chunk's end.
  size_t IndexOf(Offset offset) const;
  Buffer BytesOf(size_t first, size_t count = 1) const;
  // As PartitionLog::PlanRead.
  storage::ReadResult Read(Offset from, size_t bytes_max, Offset limit, bool lists_aborted) const;

  std::vector<Row> rows;  // of a page: at least one, without a hole or an overlap
  // Of a chunk.
  Buffer bytes;
  std::vector<Batch> batches;
  std::vector<storage::AbortedTransaction> aborted;
};
using PieceRef = std::shared_ptr<const Piece>;
// Null unless these are the bytes that the row names.
PieceRef DecodePiece(const Row& row, const Buffer& bytes);
uint32_t CrcOfPiece(std::string_view bytes);

// Ends each object, so that it can be understood without the metadata.
struct Trailer {
  TopicPartitionId partition;
  std::string topic;
  Row head;
  std::optional<Row> leaf;  // none: a repair wrote it
};
inline constexpr size_t kTrailerBytesMax = 512;
std::optional<Trailer> DecodeTrailer(std::string_view last_bytes);

// From this level on, the batches in the place of lost records tell readers so (base/batch/loss.h).
inline constexpr int32_t kFeatureLevelOfMarkedLosses = 25;

// Add chunks, then set the name, then add pages.
class ObjectWriter {
 public:
  explicit ObjectWriter(size_t expected_bytes = 0) { bytes_.reserve(expected_bytes); }

  // Takes the batches below `limit` of a committed read from `base`. nullopt: there are none.
  std::optional<Row> AddChunk(Offset base, const storage::ReadResult& read, Offset limit,
                              storage::RecordDates dates);
  // A chunk of empty batches, in the place of records that were given up.
  Row AddFiller(Offset base, Offset end, LeaderEpoch epoch, storage::RecordDates dates,
                int32_t feature_level);
  void SetName(const ObjectName& name) { name_ = name; }
  Row AddLeaf(std::span<const Row> chunks) { return AddPage(1, chunks); }
  // Each `page_rows` rows of one height become a page, so the head stays small.
  Row AddHead(std::span<const Row> rows, size_t page_rows);
  Buffer Finish(const Trailer& trailer);

  size_t size() const { return bytes_.size(); }

 private:
  Row AddPage(uint8_t height, std::span<const Row> rows);
  Row Place(Row row, size_t position) const;

  std::string bytes_;
  ObjectName name_;
};

}  // namespace catamaran::broker::tier
