// ACLs whose host is a network (KIP-1276). base/ip_network.h has the syntax.
#pragma once

#include <string>

#include "metadata/image/security.h"

namespace catamaran::metadata {

// A setting of the cluster. Mirrors of earlier releases left such ACLs out, and with such a denial
// all rights on its name. An upgrade must not give these rights, so it sets this to false if a
// mirror copies ACLs.
inline constexpr char kMirroredNetworksName[] = "mirrors.copy_network_acls";

inline bool NamesNetwork(const Acl& acl) { return acl.host.find('/') != std::string::npos; }

}  // namespace catamaran::metadata
