// The feature levels below kFeatureLevelMin that stored metadata still depends on. Logs and
// snapshots of every release replay to the same image and state hash as in that release. Only
// replay, and what a node writes to an older cluster, can use these. Persisted, never change.
#pragma once

#include <cstdint>

namespace catamaran::metadata {

inline constexpr int32_t kStoredLevelMin = 1;

// From this level on, the image lists deleted topics.
inline constexpr int32_t kStoredLevelOfRemovedTopics = 3;
// From this level on, entries say which controller has written them (lineage.h).
inline constexpr int32_t kStoredLevelOfReigns = 16;
// Below this level, mirrors left out ACLs for networks (acl_networks.h).
inline constexpr int32_t kStoredLevelOfAclNetworks = 22;

// Below these levels, a record of that kind is damage.
inline constexpr int32_t kStoredLevelOfSecurity = 6;
inline constexpr int32_t kStoredLevelOfSchemas = 9;
inline constexpr int32_t kStoredLevelOfLogouts = 12;
inline constexpr int32_t kStoredLevelOfTiers = 15;
inline constexpr int32_t kStoredLevelOfMirrors = 17;
inline constexpr int32_t kStoredLevelOfAgreedSettings = 19;
inline constexpr int32_t kStoredLevelOfTrash = 19;

}  // namespace catamaran::metadata
