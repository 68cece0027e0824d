// The files of `dev start --secure`. OpenSSL makes the keys and certificates.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "client/cli/dev/dev_cluster.h"

namespace catamaran::cli {

// Makes the secrets unless they exist, and writes the clients' settings for the cluster's ports.
absl::Status PrepareDevSecrets(const std::string& directory, const DevCluster& cluster);

}  // namespace catamaran::cli
