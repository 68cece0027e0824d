// Which controllers have written the metadata. A majority on old copies of its disks uses terms,
// indexes and revisions again, but not the random ids of reigns. So a node can tell whether an
// entry or a snapshot continues its own history (R21 in docs/invariants.md).
#pragma once

#include <cstdint>
#include <deque>

#include "catamaran/internal/v1/metadata_records.pb.h"

namespace catamaran::metadata {

inline constexpr size_t kReignsKept = 10'000;

// The writer of an entry.
struct Author {
  uint64_t reign = 0;    // 0: before kStoredLevelOfReigns
  uint64_t follows = 0;  // the reign of the last entry that it had applied
};

class Lineage {
 public:
  uint64_t last() const { return reigns_.empty() ? 0 : reigns_.back().id; }

  // False, without a change: the entry was written after another history.
  bool Add(const internal::v1::MetadataEntry& entry);
  // Whether `reign` has written `revision`, or this history doesn't reach back so far.
  bool MightHave(uint64_t reign, int64_t revision) const;

  void Write(internal::v1::MetadataSnapshotPart* part) const;
  void Read(const internal::v1::MetadataSnapshotPart& part);

 private:
  struct Reign {
    uint64_t id = 0;
    int64_t first_revision = 0;
  };

  std::deque<Reign> reigns_;  // the latest kReignsKept, the oldest first
};

}  // namespace catamaran::metadata
