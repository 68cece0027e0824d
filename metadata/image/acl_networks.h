// ACLs whose host is a network (KIP-1276). base/ip_network.h has the syntax.
#pragma once

#include <cstdint>

#include "metadata/image/security.h"

namespace catamaran::metadata {

// From this level on, an ACL's host can be a network.
inline constexpr int32_t kFeatureLevelOfAclNetworks = 22;

// A setting of the cluster. Below that level, a mirror leaves such ACLs out, and with such a denial
// all rights on its name. The upgrade must not give these rights, so it sets this to false if a
// mirror copies ACLs.
inline constexpr char kMirroredNetworksName[] = "mirrors.copy_network_acls";

inline bool NamesNetwork(const Acl& acl) { return acl.host.find('/') != std::string::npos; }

}  // namespace catamaran::metadata
