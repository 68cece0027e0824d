// Starts the brokers of a developer's cluster, watches them and stops them.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/cli/console.h"
#include "client/cli/dev/dev_cluster.h"
#include "client/cli/dev/dev_directory.h"
#include "client/cli/dev/port_claims.h"
#include "client/cli/dev/process.h"
#include "client/cli/doctor/local_ports.h"

namespace catamaran::cli {

// Longer than a broker's own limit (shutdown.timeout_ms), after which it exits automatically.
inline constexpr Duration kDevStopGrace = std::chrono::seconds(40);

std::vector<Process> RunningBrokers(const DevCluster& cluster);

// Why a broker isn't ready, from its /readyz. Empty: it is ready.
std::string ReadinessTrouble(const DevBroker& broker, Duration timeout);

struct DevOptions {
  std::optional<int32_t> brokers;    // absent: as many as there were, or three
  std::string data;                  // empty: the default
  std::optional<int32_t> base_port;  // 0: any free ports; absent: as before, or 7400 if free
  std::string catamarand;            // empty: looked for
  Duration wait = std::chrono::seconds(60);
  bool detach = false;
  bool secure = false;  // false: as before
  std::string tier;     // a folder, as typed; empty: as before
};

// One run of `dev start`. It has the directory's lock, and its brokers inherit it, so a detached
// cluster stays locked. One thread, which must be the process's first: see SpawnRequest.
class DevStarter {
 public:
  // Locks the directory, chooses ports and finds catamarand. After an error, no broker was started.
  static absl::StatusOr<DevStarter> Open(const std::string& directory, const DevOptions& command);

  // For a cluster that was started before, with a share of its lock.
  static absl::StatusOr<DevStarter> Reopen(const std::string& directory, const DevOptions& command,
                                           Descriptor lock);
  // Starts a broker that isn't running, with its old ports.
  absl::Status StartOne(int id) { return Launch(&cluster_.brokers[static_cast<size_t>(id - 1)]); }

  // Starts the brokers. Waits until all are ready, and until a cluster of three tolerates the loss
  // of one. After an error, some might still be running.
  absl::Status StartAll(Console* console);
  // Waits until Ctrl-C (returns OK) or until no broker is running. Reports each broker that ends,
  // unless `dev restart` asks to start it again.
  absl::Status Watch(Console* console);
  // Stops the running brokers, and reports it.
  void StopAll(Console* console);

  Report MakeReport() const;

 private:
  DevStarter(std::string directory, const DevOptions& command, Descriptor lock)
      : directory_(std::move(directory)), command_(command), lock_(std::move(lock)) {}

  absl::Status PlanBrokers();
  absl::Status PrepareTier();
  absl::Status EnableTiering() const;
  absl::Status FindProgram();
  absl::Status Launch(DevBroker* broker);
  // Checks the brokers that aren't ready yet. Returns an error if one has ended.
  absl::Status LookAtAll(std::vector<std::string>* troubles);
  absl::Status Save() const { return SaveDevCluster(directory_, cluster_); }
  // Waits until a cluster of three or more brokers has three voters, with a time limit.
  void AwaitVoters(Console* console) const;
  void TellEnd(const DevBroker& broker, const std::string& end, Console* console) const;

  std::string directory_;
  DevOptions command_;
  Descriptor lock_;
  std::string program_;
  DevCluster cluster_;
  PortClaims claims_;        // until the brokers listen
  std::vector<bool> ready_;  // by broker
};

}  // namespace catamaran::cli
