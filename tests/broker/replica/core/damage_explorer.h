// A small world of one partition with three replicas whose disks fail, in which every order of
// events is tried: the real ruling on damage (broker/replica/core/ruling.h), the real comparison of
// logs and the real agreement, over logs that are lists of numbers. Its steps are coarser than
// those of explorer.h, so that a search ends. All brokers see the controller's decisions at once,
// each log's history names its epochs, and nothing is deleted or compacted.
//
// It checks:
// - No step of a broker destroys the last intact copy of an acknowledged record.
// - While each such record has an intact copy, a leader that takes writes has them all, and steps
//   without a fault lead to three whole logs in sync.
// - Crashes and power failures alone set nothing aside.
#pragma once

#include <cstddef>

#include "tests/broker/replica/core/search.h"

namespace catamaran::broker::explorer {

struct DamageBounds {
  int records = 2;  // that producers send
  int stops = 3;    // of one broker each
  int tears = 1;    // of writes that weren't synced, by a power failure
  int harms = 2;    // of synced batches
  int min_in_sync = 2;
};

Exploration ExploreDamage(const DamageBounds& bounds, size_t worlds_max);

}  // namespace catamaran::broker::explorer
