// What one partition takes from its source, and when it stops (N1, N5). Pure.
#pragma once

#include "base/batch/batch.h"
#include "broker/mirror/source/bounds.h"

namespace catamaran::broker::mirror {

// After a forced promotion, no offset that the source has used names another record here.
inline constexpr int64_t kForcedLeap = 1'000'000'000;

// The end of our log.
struct Tail {
  LeaderEpoch own_epoch{0};
  Offset end{0};
  std::optional<BatchHeader> last;  // until it's compared with the source's
  std::vector<ProducerPair> open;   // the transactions without a marker, until the next batch
  bool has_late_commit = false;     // after the end that a promotion has stored
  std::optional<uint32_t> last_plain_crc;  // PlainChecksum() of `last`, if that might be converted
};

metadata::FeedState Stopped(metadata::FeedState state, metadata::FeedStop why, Offset from,
                            Offset to);

// What a person's consent to a stop with can_skip() changes, besides ending the stop.
metadata::FeedState WithLossAccepted(metadata::FeedState state);

// A person's consent counts from the stop on. It's void if our log has lost records before that.
metadata::FeedState WithinConsent(metadata::FeedState state, Offset end);

// The source's epoch of the last copied batch. kNoLeaderEpoch: there is nothing to compare.
LeaderEpoch LastSourceEpoch(const metadata::FeedState& state, Offset end);

// The state that notes its doubts from now on. An older version has stored none, so all that it has
// copied of a compacted topic is in doubt, unless a person has taken that risk already.
metadata::FeedState WithDoubtsTracked(metadata::FeedState state, Offset end, bool compacts);

// The state after a look at the source's leader.
metadata::FeedState Agree(metadata::FeedState state, Offset end, const Bounds& source,
                          bool follows_deletions, TimestampMs now);

struct Fetched {
  std::string_view batches;  // in any of Kafka's formats. The last one can be cut
  Offset high_watermark{0};
  LeaderEpoch source_epoch{0};  // that the fetch has named
  bool trusts_holes = true;     // no tombstone or marker after our end can be gone yet
  TimestampMs now{0};
  bool compacts = true;                       // either side
  int64_t batch_limit = kUsualBatchBytesMax;  // of this cluster
};

// Either a new state or batches. So an epoch or a doubt is stored before its batches, which are
// fetched again.
struct Copy {
  metadata::FeedState state;
  std::string batches;  // with our epoch, and without holes
  Offset end{0};
  bool has_compared = false;  // the answer had a whole batch
  bool is_refused = false;    // the first new batch isn't known to be committed
};
Copy PlanCopy(const metadata::FeedState& state, const Tail& tail, const Fetched& fetched);

// The next step of a promotion.
Copy PlanSeal(const metadata::FeedState& state, const Tail& tail, Offset start, Offset stable,
              bool is_forced, TimestampMs now);

// Aborts unless the state keeps the invariants of its fields.
void CheckFeedState(const metadata::FeedState& state);

// What an open doubt means for readers, and how it ends.
inline constexpr char kDoubtExplanation[] =
    "The source has compacted records before they were copied, so the mirror compares the keys of "
    "both sides once it has caught up. Until then, readers might get deleted keys or aborted "
    "records here, and a clean promotion waits.";

// What has happened, and what a person can do.
std::string ExplainStop(const metadata::FeedState& state, std::string_view mirror,
                        std::string_view topic);

}  // namespace catamaran::broker::mirror
