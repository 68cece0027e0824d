// A promoted topic's *descent* tells its former source how far each partition is a copy, so that
// the source can adopt its own topic (docs/formats.md). Pure.
#pragma once

#include "absl/status/statusor.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// A setting that Kafka's DescribeConfigs gives only by this name.
inline constexpr char kDescentName[] = "mirror.descent";
// Likewise: the revision of the metadata at which a promoted topic began to take writes.
inline constexpr char kPromotionRevisionName[] = "mirror.promotion.revision";

ConfigValues DescribeDescent(const TopicState& topic);
// The first states of our partitions. `theirs`: the other cluster's settings, with the descent.
absl::StatusOr<std::vector<FeedState>> ReadDescent(const TopicState& ours,
                                                   const ConfigValues& theirs);

}  // namespace catamaran::metadata
