// Returns the records of partitions that this broker leads. Each order passes through these phases.
// A check takes the left path, and a write the right one.
//
// clang-format off
//   phase          what it does                                   next in a check  next in a write
//   starting       waits for current metadata                     looking here     draining
//   draining       waits for the writes from before the fence                      looking here
//   looking here   finds our records since the promotion          looking there    looking there
//   looking there  reads the source's limits, end and last batch  vetting          first counting,
//                                                                                  later writing,
//                                                                                  at last done
//   vetting        finds records that the source would refuse     done
//   counting       counts the records, and translates offsets                      storing
//   storing        stores the plan in the metadata                                 looking there
//   writing        sends one batch at a time                                       looking there
// clang-format on
//
// After a failure at the source that a retry can cure, an order continues with "looking there". Any
// other failure ends it: with an obstacle, or with an error after which the controller asks again.
#pragma once

#include "base/polled.h"
#include "broker/mirror/feed/feeds.h"
#include "broker/mirror/return/pace.h"
#include "broker/mirror/return/scan.h"
#include "broker/mirror/service/returns.h"

namespace catamaran::broker::mirror {

// Runs the controller's orders for one mirror on this broker, at most kReturnedAtOnce. The orders
// of a new attempt end those of the earlier one, so only one of them writes to a partition. The
// mirror's entry in Mirrors owns it beside the Feeds, which must outlive it. It runs on their
// executor.
class PartitionReturns {
 public:
  // It shares the throttle of `feeds`, and their commands to the controller.
  explicit PartitionReturns(Feeds* feeds) : feeds_(*feeds) {}

  void Ask(const PartitionOrder& order, Reply<PartitionOutcome> reply);
  // Answers the callers. The destructor doesn't.
  void EndAll();

 private:
  class One;
  // What checks have read of a partition, so that the next one reads only the later records.
  struct Vetted {
    LeaderEpoch epoch = kNoLeaderEpoch;  // ours
    SourceLimits limits;
    Offset next{0};
    RecordDemands demands;
  };

  Feeds& feeds_;
  int64_t attempt_ = 0;
  // Of that attempt. One listing serves all partitions of a topic.
  std::optional<SourceClient> client_;
  std::map<TopicPartitionId, std::pair<int32_t, LeaderEpoch>> source_leaders_;
  std::map<TopicPartitionId, Vetted> vetted_;  // at most one for each partition of the mirror
  Polled<PartitionOrder, PartitionOutcome> runs_{feeds_.life,
                                                 {"returns of a mirror", kReturnedAtOnce}};
};

}  // namespace catamaran::broker::mirror
