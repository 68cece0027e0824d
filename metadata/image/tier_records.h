// The states of tier.h as records.
#pragma once

#include <string>

#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

void WriteTier(const TierState& state, internal::v1::TierStateRecord* record);
TierState ReadTier(const internal::v1::TierStateRecord& record);
void WriteBucket(const BucketState& state, internal::v1::BucketRecord* record);
BucketState ReadBucket(const internal::v1::BucketRecord& record);

// Whether the invariants hold that stand on TierState. Either can be null.
bool CanFollow(const TierRef& before, const TierRef& after);

// A MetadataSnapshotPart with the tiered topics, the cluster's settings and the schemas. It has no
// users and no secret. Equal content gives equal bytes. It says which catalogs are abandoned, and
// whether the bucket is contested, or `becomes_contested` with it.
std::string EncodeCatalog(const MetadataImage& image, bool becomes_contested = false);

}  // namespace catamaran::metadata
