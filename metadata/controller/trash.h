// The trash. A deleted topic only loses its name: it keeps its id, directories, replicas and
// leaders until it's *purged*, which erases it. So no file moves, and an undelete is one record.
// The rules are E1 to E6 in docs/invariants.md, and ../README.md has the failures. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "metadata/controller/controller.h"

namespace catamaran::metadata {

inline constexpr size_t kTrashTopicsMax = 10'000;

// Adds the purges of the oldest topics that `principal` has deleted, until they have `partitions`.
// False: they have fewer, and nothing was added.
bool PurgeForPartitions(int64_t partitions, const std::string& principal,
                        const MetadataImage& image, Decision* decision);

// Whether `command` would change something.
bool TrashNeedsTending(const TendTrashCommand& command, const MetadataImage& image,
                       const ControllerLimits& limits);

}  // namespace catamaran::metadata
