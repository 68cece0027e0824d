// A developer's cluster on this machine: the state in its directory, and the settings of its
// brokers. Pure except for reading and writing the directory. dev_start.h runs the cluster.
//
// clang-format off
//   DIR/cluster.json       the DevCluster of this file
//   DIR/lock               locked by the process that runs the brokers, and by the brokers
//   DIR/broker-1/log       log of the last start; log.old has the previous one
//   DIR/broker-1/restart   exists while `dev restart` waits for the command in the foreground
//   DIR/broker-1/data/     data directory of the broker
//   DIR/secrets/           with --secure: ca.pem, ca.key, broker.pem, broker.key, admin.password
//   DIR/clients/           with --secure: catamaran.toml, kcat.conf, java.properties
// clang-format on
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/cli/dev/process.h"
#include "client/cli/report/report.h"

namespace catamaran::cli {

inline constexpr const char* kDevHost = "127.0.0.1";
inline constexpr const char* kDevAdmin = "admin";
inline constexpr int kDevBrokersDefault = 3;
inline constexpr int kDevBrokersMax = 9;
// Broker i has client port base + 10 (i - 1). The next two ports are for HTTP and for peers.
inline constexpr int kDevBasePortDefault = 7400;
inline constexpr int kDevPortStep = 10;
inline constexpr int kDevConsoleAfterClient = 4;
inline constexpr int kDevBasePortMax = 65'535 - kDevPortStep * kDevBrokersMax;

struct DevBroker {
  int id = 0;
  int client_port = 0;
  int http_port = 0;
  int peer_port = 0;
  int kafka_port = 0;    // 0: none, since an older version started the broker
  ProcessId process;     // pid 0: it wasn't started, or has ended
  int console_port = 0;  // 0: as for kafka_port
  int schemas_port = 0;  // likewise

  bool operator==(const DevBroker&) const = default;
};

struct DevCluster {
  bool founded = false;  // broker 1 has been ready once, so no broker creates a cluster again
  bool started = false;  // the last start succeeded, and it hasn't been stopped since
  ProcessId supervisor;  // the command in the foreground; pid 0: detached
  std::vector<DevBroker> brokers;  // by id, from 1
  bool secure = false;             // it requires TLS, logins and permissions
  std::string tier = {};  // the absolute path of the folder that is its bucket; empty: none

  bool operator==(const DevCluster&) const = default;
};

std::string WriteDevCluster(const DevCluster& cluster);
// Internal (BAD_DEV_DIRECTORY, with `path` in the message): the text isn't from WriteDevCluster.
absl::StatusOr<DevCluster> ReadDevCluster(std::string_view text, const std::string& path);

// The absolute path, from --data or the environment variables XDG_STATE_HOME and HOME (null: not
// set).
absl::StatusOr<std::string> DevDirectory(const std::string& asked, const char* state_home,
                                         const char* home);
std::string DevStatePath(const std::string& directory);
std::string DevLockPath(const std::string& directory);
std::string DevSecretsFolder(const std::string& directory);
std::string DevClientsFolder(const std::string& directory);
std::string DevBrokerFolder(const std::string& directory, int id);
std::string DevLogPath(const std::string& directory, int id);

// The number of brokers to start: as many as in `remembered`, or more if `asked` is higher.
// FailedPrecondition: `asked` is lower, but the quorum needs the existing brokers.
absl::StatusOr<int> PlanBrokerCount(std::optional<int> asked, const DevCluster& remembered);

// Sets the broker's client, HTTP and peer ports.
void SetPortsFrom(int base, DevBroker* broker);

std::string ClientAddress(const DevBroker& broker);
std::string HttpAddress(const DevBroker& broker);
std::string PeerAddress(const DevBroker& broker);
std::string KafkaAddress(const DevBroker& broker);    // empty: none
std::string ConsoleAddress(const DevBroker& broker);  // likewise
std::string SchemasAddress(const DevBroker& broker);  // likewise
// "127.0.0.1:7400,127.0.0.1:7410": the value for CATAMARAN_BROKERS.
std::string BootstrapOf(const DevCluster& cluster);

// The flags for catamarand. They include all keys that identify the cluster, so that environment
// variables can't put the broker into another cluster. Environment variables can set all other
// keys.
std::vector<std::string> BrokerFlags(const DevCluster& cluster, const std::string& directory,
                                     const DevBroker& broker);

// Possible paths of catamarand. Use the first that exists. `own`: the path of this program.
// `search_path`: PATH, can be null.
std::vector<std::string> CatamarandCandidates(const std::string& own, const char* search_path);

// The state of a broker for `dev status`.
struct DevBrokerStatus {
  DevBroker broker;
  std::string state;   // "ready", "not ready", "ended", "not running"
  std::string detail;  // why it isn't ready; can be empty
};
Report DevReport(const std::string& directory, const DevCluster& cluster,
                 const std::vector<DevBrokerStatus>& brokers);

}  // namespace catamaran::cli
