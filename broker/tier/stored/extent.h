// Which offsets of a partition the bucket has, also after its last catalog.
#pragma once

#include "broker/tier/bucket.h"

namespace catamaran::broker::tier {

struct Extent {
  Offset end() const { return head ? head->end : start; }

  Offset start{0};
  std::optional<Row> head;
  Offset listed_end{0};  // of all objects
};

// `known` is the last catalog's state. Leaves before the first record of the time `from` are left
// out.
void FindExtent(Bucket bucket, TopicPartitionId partition, std::optional<metadata::TierState> known,
                TimestampMs from, Result<Extent> done);

}  // namespace catamaran::broker::tier
