// What one cluster's file has and the next one lacks. Pure.
#pragma once

#include "client/cli/cluster_file/model.h"

namespace catamaran::cli::backup {

// Such as "group billing". Topics aren't among them, and neither is a section that a file lacks.
std::vector<std::string> Vanished(const cluster_file::Model& before,
                                  const cluster_file::Model& after);

}  // namespace catamaran::cli::backup
