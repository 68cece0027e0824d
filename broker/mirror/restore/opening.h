// The beginning of a restore: it searches the bucket, registers the schemas, and creates the topic.
#pragma once

#include "broker/mirror/restore/plan.h"

namespace catamaran::broker::mirror {

struct Opened {
  bool is_finished = false;
  std::vector<tier::StoredTopic> topics;
  std::vector<metadata::FeedState> feeds;
  Remarks notes;
};

// It stores no state of its own, so it can be repeated after any failure.
void OpenRestore(tier::TierContext* context, RestoreOrder order, metadata::ConfigValues defaults,
                 tier::Result<Opened> done);

}  // namespace catamaran::broker::mirror
