// Which batches of a segment get a seal. Plain values, which grow with the segment's epochs and
// damaged places, and by one place for each 256 KiB.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "storage/segment/segment.h"

namespace catamaran::migrate {

// Consecutive whole batches of one leader epoch, for which the same speaks.
struct BatchRun {
  enum class Proof : uint8_t {
    kSeal,
    kBindEntry,
    kCheckpoint,  // has their epoch, and their bind entries are lost
    kNone,        // but their offsets are continuous, and nothing refutes their epoch
    kDisputed,    // the same, but another batch's bind entry or a seal speaks against them
    kRefused,     // they were one of the last two, and have lost a vote
  };
  bool is_proven() const { return proof <= Proof::kCheckpoint; }
  bool gets_seals() const { return proof != Proof::kSeal && proof != Proof::kRefused; }

  Proof proof = Proof::kNone;
  LeaderEpoch epoch = kNoLeaderEpoch;
  storage::IndexEntry begin = {};
  storage::IndexEntry end = {};
  // The log was durable below this offset. In the scan's result, as the run's bind entries say.
  Offset synced_end{0};
};

struct SegmentPlan {
  bool changes() const {
    return std::any_of(runs.begin(), runs.end(), [](auto& run) { return run.gets_seals(); });
  }
  void Doubt(const storage::IndexEntry& place) {
    if (!doubt.has_value() || place.position < doubt->position) doubt = place;
  }
  void Refuse(const storage::IndexEntry& place) {
    has_refused = true;
    Doubt(place);
  }

  storage::SegmentName name;
  uint64_t bytes = 0;
  std::vector<BatchRun> runs = {};               // by position
  std::vector<storage::IndexEntry> places = {};  // where some of their batches begin
  // The first whole plain batch that nothing proves. The original is kept from there on.
  std::optional<storage::IndexEntry> doubt = {};
  bool has_refused = false;      // such a batch gets no seal
  absl::Status read_error = {};  // of the first block that can't be read
};

}  // namespace catamaran::migrate
