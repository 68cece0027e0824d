// The error for a request that only a partition's leader can answer, at another broker.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "base/ids.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// `name` is the partition's. `leader_address` is empty if the metadata doesn't have it.
absl::Status NotLeadingError(BrokerId self, const std::string& name,
                             const metadata::PartitionState& state,
                             const std::string& leader_address);

// kPermissionDenied. `subject` names a topic or partition.
absl::Status ReadOnlyError(const std::string& subject, bool follows_mirror);
// The same for a producer of a topic with table=write.
absl::Status WriteTableError(const std::string& subject);

}  // namespace catamaran::broker
