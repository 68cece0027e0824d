// `catamarand recover-quorum`: recovers from a lost majority, offline and for one directory at a
// time. docs/troubleshoot/quorum-recovery.md explains how to use it, raft/recovery/README.md why
// it's safe.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace catamaran::broker {

// The folder of the metadata quorum's Raft store in the data directory.
inline constexpr const char* kQuorumStoreFolder = "metadata";

std::string RecoverQuorumHelp();

// Runs the arguments after "recover-quorum", and returns the text for standard output. Locks the
// data directory meanwhile. Errors: kInvalidConfig for a wrong command line, kInvalidArgument for a
// report that can't be read; those of storage::DataDirectory::OpenStopped,
// raft::InspectRocksLogStore, raft::PlanRecovery and raft::ApplyRecovery; kVersionMismatch if the
// accepted plan isn't the current one.
absl::StatusOr<std::string> RunRecoverQuorum(const std::vector<std::string>& arguments);

}  // namespace catamaran::broker
