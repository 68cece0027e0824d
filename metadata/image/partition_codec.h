// Converts a partition's state to a record, and back.
#pragma once

#include <cstddef>

#include "base/ids.h"
#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// `record` is empty before.
void WritePartition(TopicId topic, size_t index, const PartitionState& state,
                    internal::v1::PartitionRecord* record);
PartitionState ReadPartition(const internal::v1::PartitionRecord& record);

// Whether the invariants hold that stand on PartitionState.
bool IsSound(const PartitionState& state);

}  // namespace catamaran::metadata
