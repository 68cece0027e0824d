#include "broker/mirror/service/returns.h"

#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {

metadata::FeedState FeedOf(const metadata::TopicState& topic, int32_t partition) {
  const auto& feed = topic.partitions[static_cast<size_t>(partition)].feed;
  if (feed) return *feed;
  return {.seal = {.start = Offset(0), .stable = Offset(0), .end = Offset(0), .is_done = true}};
}

bool HasWritesOff(const metadata::TopicState& topic) {
  const auto writes = topic.configs.find(metadata::kWritesName);
  return writes != topic.configs.end() && writes->second == "off";
}

bool IsReturned(const metadata::TopicState& topic) {
  const auto is_done = [](const auto& each) { return each.feed && each.feed->returned.is_done; };
  return HasWritesOff(topic) &&
         std::all_of(topic.partitions.begin(), topic.partitions.end(), is_done);
}

Offset ExpectedSourceEnd(const metadata::TopicState& topic, const metadata::FeedState& feed) {
  if (feed.returned.is_done && HasWritesOff(topic)) return Offset(INT64_MAX);
  return feed.seal.end + feed.returned.records;
}

std::string DescribeReturn(const metadata::TopicState& topic) {
  if (IsReturned(topic)) return "It was returned to the source, and is read-only here.";
  for (const metadata::PartitionState& each : topic.partitions) {
    if (each.feed && HasBegun(each.feed->returned))
      return "It's partly returned to the source. 'catamaran mirror return' continues, or says why "
             "it can't.";
  }
  return "";
}

}  // namespace catamaran::broker::mirror
