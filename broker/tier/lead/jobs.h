// A leader's work in the bucket. Each job starts from one report of the log, and commits nothing.
// Its result can come at once.
#pragma once

#include <vector>

#include "broker/tier/cursor.h"
#include "broker/tier/lead/rules.h"
#include "broker/tier/salvage.h"

namespace catamaran::broker::tier {

// Stores the next object, of about `bytes_max` at most. It has a filler in the place of `given_up`.
void UploadObject(TierContext* context, const LedLog& log, int64_t bytes_max,
                  std::optional<storage::DamagedRange> given_up, Result<Upload> done);
// Completes and stores an object whose manifest has `rows`. Returns the head's row.
void StoreObject(TierContext* context, const LedLog& log, ObjectWriter writer,
                 std::vector<Row> rows, std::optional<Row> leaf, Result<Row> done);

// Checks that the bucket still has the records from the released offset on, and the pages that lead
// to them. Returns how far, up to `wanted`, and the latest timestamp of all records below that.
void VerifyObjects(TierContext* context, const LedLog& log, Offset wanted,
                   Result<metadata::TimeBound> done);

// What retention leaves.
struct Kept {
  Offset start{0};
  int64_t bytes = 0;
  std::optional<Row> first;  // leaf
};
void FindKept(TierContext* context, const LedLog& log, Result<Kept> done);

// The scrub compares a listing with the manifest, and reads one chunk. If it finds nothing wrong,
// the sweep follows (B7). False: there was no sweep, since the bucket is contested, or a restore
// reads these objects.
void Audit(TierContext* context, const LedLog& log, const Sweep& sweep, Result<bool> done);

// Reads the chunks from `from` on, for a few seconds.
void CheckChunks(TierContext* context, const LedLog& log, Offset from,
                 Result<TierVerification> done);

struct RepairTerms {
  std::set<Offset> suspects;                // the pieces with these offsets have failed a read
  std::vector<storage::DamagedRange> seen;  // what the repair before has found lost
  // By a person. Then objects without a proof count if nothing competes with them, such as those
  // whose commits the metadata has lost.
  bool is_asked = false;
  std::vector<uint32_t> histories;  // these count in any case
  // A person has seen that they are lost, and gives them up.
  std::vector<storage::DamagedRange> accepted;

  bool Accepts(const std::vector<storage::DamagedRange>& lost) const;  // both are sorted
};
void Rebuild(TierContext* context, const LedLog& log, RepairTerms terms, Result<Rebuilt> done);

}  // namespace catamaran::broker::tier
