#include "broker/service/produce/topic_layout.h"

#include <algorithm>
#include <map>
#include <utility>

namespace catamaran::broker {
namespace {

// Records that can't be compressed grow by less than this part of their size.
constexpr int64_t kCodecGrowthDivisor = 64;

int64_t BatchBytesMax(const metadata::TopicConfig& config, Codec codec, const ApiLimits& limits) {
  int64_t bytes = config.max_message_bytes - int64_t{kBatchHeaderBytes};
  if (config.codec.value_or(codec) != Codec::kNone) bytes -= bytes / kCodecGrowthDivisor;
  return std::max<int64_t>(std::min(bytes, static_cast<int64_t>(limits.request_bytes_max / 2)), 1);
}

}  // namespace

produce::Layout LayoutOf(const metadata::MetadataImage& image, const CatalogTopic& topic,
                         Codec codec, const ApiLimits& limits) {
  produce::Layout layout = {image.revision().value(), BatchBytesMax(topic.config, codec, limits)};
  // From the image, since `topic` can be older than its revision.
  const metadata::TopicRef state = image.FindTopic(topic.topic->id);
  if (state == nullptr || image.brokers().size() == 1) return layout;
  std::map<BrokerId, std::vector<int32_t>> led;
  for (size_t i = 0; i < state->partitions.size(); ++i) {
    led[state->partitions[i].leader].push_back(static_cast<int32_t>(i));
  }
  for (auto& [id, partitions] : led) {
    const auto broker = image.brokers().find(id);
    if (broker == image.brokers().end()) continue;
    layout.leaders.push_back({id, broker->second.address, std::move(partitions)});
  }
  return layout;
}

}  // namespace catamaran::broker
