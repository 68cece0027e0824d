// Reads a stored partition's chunks in order.
#pragma once

#include "broker/tier/salvage.h"

namespace catamaran::broker::tier {

// The offsets from a reader's position up to `end`.
struct Stretch {
  std::vector<PieceRef> chunks;  // can have more on both sides. Empty: all these offsets are lost
  Offset end{0};
};

// What a restore keeps in the metadata to find a partition's records (docs/formats.md).
struct RestoreSource {
  static RestoreSource Decode(std::string_view bytes);  // of Encode()
  std::string Encode() const;

  Row head;
  // Only if the bucket might have a second history: the runs of this one. Then no object
  // stands in without a proof.
  std::optional<std::vector<metadata::TierRun>> runs;
};

// Downloads the records of one manifest for a restore. Where a piece is lost, other objects stand
// in if they are proven, or if no second history competes for their offsets (salvage.h). It runs on
// the tier's executor, and lives as long as its owner or one of its requests has it.
class StoredReader : public Steps<StoredReader> {
 public:
  StoredReader(Bucket bucket, TopicPartitionId partition, const RestoreSource& source, Offset from);

  // One at a time, and none after an error or a loss. It reads up to 4 MiB, or one chunk.
  void Read(Result<Stretch> done);
  Offset position() const { return salvage_.position(); }
  void Fail(const absl::Status& error) { std::exchange(done_, nullptr)(error); }

 private:
  using Pieces = std::vector<absl::StatusOr<PieceRef>>;

  void Advance();
  void Load(std::vector<Salvage::Item> items);
  void OnLoaded(Pieces pieces);
  void OnListed(StoredObjects objects);
  void OnTrailer(std::optional<Trailer> trailer);

  const Bucket bucket_;
  const TopicPartitionId partition_;
  Salvage salvage_;
  Result<Stretch> done_;
  std::vector<Salvage::Item> loading_;  // a page, or chunks that follow each other
  bool has_skipped_ = false;            // then it only looks for the end of the loss
};

}  // namespace catamaran::broker::tier
