// Reads partitions that this broker leads and their source, for a LogComparison.
#pragma once

#include "base/semaphore.h"
#include "broker/mirror/feed/feeds.h"
#include "broker/mirror/verify/verifications.h"

namespace catamaran::broker::mirror {

// The comparisons of records that callers have asked this broker for, for one mirror.
//
// Over a long link, the rate is the bytes in flight for each round trip. So up to 16 comparisons
// read at a time, each with a fetch of 4 MiB. That is as much as the feeds ask for at most, and
// twice as much for one partition. The others have read their ends, and wait in the order in which
// they came. One that keeps many keys counts as up to four, which bounds the memory of all keys.
//
// Mirrors owns it, and uses it on its executor. `feeds` must outlive it. The comparisons share the
// feeds' throttle, but not their connections, on which fetches wait for new records.
class RecordsVerifications {
 public:
  explicit RecordsVerifications(Feeds* feeds);

  void Ask(const VerifyRequest& request, Reply<VerifyResult> reply);
  // Answers the callers. The destructor doesn't.
  void EndAll() { runs_.EndAll(); }

 private:
  Feeds& feeds_;
  Lifeline life_;
  SourceClient client_;
  Semaphore readers_;
  Verifications runs_;  // the last member: a run that ends leaves `readers_`
};

}  // namespace catamaran::broker::mirror
