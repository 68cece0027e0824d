// The directory of a developer's cluster on disk: its lock and its files.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/cli/dev/dev_cluster.h"
#include "client/cli/doctor/local_ports.h"

namespace catamaran::cli {

// Whether a cluster was started there.
bool HasDevCluster(const std::string& directory);
// Reads the saved cluster. If there is none, returns a cluster without brokers.
absl::StatusOr<DevCluster> LoadDevCluster(const std::string& directory);
// Replaces the saved cluster atomically.
absl::Status SaveDevCluster(const std::string& directory, const DevCluster& cluster);

// Creates the directory. FailedPrecondition (NOT_A_DEV_DIRECTORY): it has other content.
absl::Status PrepareDevDirectory(const std::string& directory);

// Locks the directory until the returned descriptor and all copies that child processes inherited
// are closed, which also happens when a process is killed. AlreadyExists (ALREADY_RUNNING): another
// process has the lock.
absl::StatusOr<Descriptor> LockDevDirectory(const std::string& directory);

// The locks for starting one broker of a running cluster.
struct DevShare {
  Descriptor lock;  // a share of LockDevDirectory's, for the broker to inherit
  Descriptor turn;  // keeps two restarts from overwriting each other's cluster.json
};
absl::StatusOr<DevShare> ShareDevDirectory(const std::string& directory);

// Asks the command in the foreground to start broker `id` again as soon as it isn't running.
absl::Status AskForRestart(const std::string& directory, int id);
// Whether that was asked for since the last call.
bool TakeRestart(const std::string& directory, int id);

// Creates the folder of broker `id`, and renames the log of its last run.
absl::Status PrepareBrokerFolder(const std::string& directory, int id);

// Deletes only what `dev start` has created there. The caller must have the lock.
absl::Status DeleteDevCluster(const std::string& directory);

}  // namespace catamaran::cli
