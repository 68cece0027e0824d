// When a person can give up the comparison of a doubtful partition's keys (N5). Pure.
#pragma once

#include "metadata/image/image.h"

namespace catamaran::broker::mirror {

// The doubt then ends as soon as no transaction from before it is open.
inline bool IsDoubtAccepted(const metadata::FeedState& state) {
  return state.doubt.is_open() && state.copied.trusted_before >= state.doubt.before;
}

// Whether a description of the topic at `revision` offered its doubts, and still holds. A consent
// names only a revision. So doubts are offered only while no partition has stopped, and a consent
// to a loss never covers them.
inline bool OffersDoubts(const metadata::TopicState& topic, int64_t revision = INT64_MAX) {
  for (const metadata::PartitionState& each : topic.partitions) {
    if (each.feed && (each.feed->has_stopped() || each.feed->revision > revision)) return false;
  }
  return topic.mirror->follows();
}

}  // namespace catamaran::broker::mirror
