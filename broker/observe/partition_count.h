// Counts the partitions that have a property, such as those that a broker leads.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "base/ids.h"
#include "metadata/image/image.h"
#include "metadata/image/list_changes.h"

namespace catamaran::broker {

// Looks only at the partitions that a delta changes: when a broker comes back, there can be a delta
// for each of its replicas. One owner.
class PartitionCount {
 public:
  using Property = std::function<bool(const metadata::PartitionState&)>;
  explicit PartitionCount(Property has) : has_(std::move(has)) {}

  // Call it with each delta of a subscription, in order. Returns the change of the count.
  int64_t Apply(const metadata::MetadataDelta& delta) {
    const int64_t before = count_;
    for (const metadata::TopicRef& topic : delta.topics_removed) {
      const Partitions& counted = counted_[topic->id];
      count_ -= std::count_if(counted.begin(), counted.end(), has_);
      counted_.erase(topic->id);
    }
    for (const metadata::TopicRef& topic : delta.topics_updated) {
      Partitions& counted = counted_[topic->id];
      for (size_t i : metadata::ChangedIndexes(counted, topic->partitions)) {
        if (i < counted.size() && has_(counted[i])) --count_;
        if (has_(topic->partitions[i])) ++count_;
      }
      counted = topic->partitions;
    }
    return count_ - before;
  }

  int64_t count() const { return count_; }

 private:
  using Partitions = metadata::ChunkedList<metadata::PartitionState>;

  Property has_;
  std::map<TopicId, Partitions> counted_;  // they share their chunks with the image
  int64_t count_ = 0;
};

}  // namespace catamaran::broker
