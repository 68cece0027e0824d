// The checks of `cluster doctor`. Each check is a small function from facts to findings. Pure:
// facts.h collects the facts. The brokers make the checks that need only what the cluster knows.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "client/admin.h"
#include "client/cli/doctor/machine.h"
#include "client/cli/doctor/prober.h"
#include "client/cluster.h"
#include "client/quorum.h"

namespace catamaran::cli {

// ---- facts ----

struct MachineFacts {
  OpenFilesLimit open_files;
  std::vector<PortFacts> ports;
  std::optional<DiskFacts> disk;
};

// The answer from one address.
struct AnswerFacts {
  std::string trouble;  // why it didn't answer; empty if it did
  Duration took{0};
  std::optional<client::ClusterDescription> cluster;
  std::optional<client::QuorumDescription> quorum;  // the node's own view
  std::string advice = {};  // if a broker is there, but doesn't let this client in
};

// Explains why no broker at `host` answered by gRPC within `took`, although the port accepts
// connections. `by_number`: a broker answers at the IP address to which this machine resolves the
// name.
std::string TroubleOfSilence(const std::string& host, Duration took, bool by_number);

struct AddressFacts {
  std::string address;
  AnswerFacts answer;
};

struct BrokerFacts {
  BrokerId id = kNoBroker;
  std::string address;             // the advertised one
  Resolution resolution;           // of the address's host
  AnswerFacts answer;              // at the address
  std::string kafka_address = {};  // empty: it has no listener for Kafka's clients
  std::string kafka_trouble = {};  // why this machine can't connect to it; empty if it can
  std::vector<std::string> client_addresses =
      {};  // of all its listeners for gRPC and Kafka's protocol
  // By address, of those that have shown a certificate. Empty: this machine accepts it.
  std::map<std::string, std::string> certificate_troubles = {};
};

struct ClusterFacts {
  std::vector<AddressFacts> bootstrap;  // --brokers
  bool from_own_machine = false;        // one of them is a loopback address
  std::string cluster_id;               // empty: not known
  std::vector<BrokerFacts> brokers;     // by id; empty: not known
  std::string quorum_trouble;           // why no leader of the quorum answered; empty: one did
  std::vector<client::Acl> acls;        // empty also if the caller can't list them
  std::vector<client::CheckResult> diagnosis;  // of the brokers
  std::string diagnosis_trouble;               // why there is none
  std::optional<int64_t> trash_retention_ms;   // missing: not known
};

struct DoctorFacts {
  std::optional<MachineFacts> machine;
  std::optional<ClusterFacts> cluster;
};

// ---- findings ----

enum class Level : uint8_t { kOk, kWarning, kFailure };
std::string_view LevelName(Level level);

struct Finding {
  std::string check;    // Check::name
  std::string subject;  // "broker 2", "port 7400"; empty: the check as a whole
  Level level = Level::kOk;
  std::string found;
  std::string advice;  // what to do; empty when it's ok
};

struct Check {
  const char* name;                                         // never renamed: scripts select by it
  std::vector<Finding> (*judge)(const DoctorFacts& facts);  // null: only the brokers check
};
// In the order of the report. A check without facts returns no findings.
const std::vector<Check>& DoctorChecks();

// The findings of all checks.
std::vector<Finding> Examine(const DoctorFacts& facts);

// The limits of the checks.
inline constexpr int64_t kOpenFilesWanted = 65'536;
inline constexpr int64_t kOpenFilesMin = 4'096;
inline constexpr int64_t kFreeBytesMin = int64_t{1} << 30;  // a segment of the default size
inline constexpr double kFreeShareWanted = 0.15;
inline constexpr Duration kSyncP99Wanted = std::chrono::milliseconds(50);
inline constexpr Duration kSyncP99Max = std::chrono::milliseconds(500);
static_assert(kOpenFilesMin < kOpenFilesWanted && kSyncP99Wanted < kSyncP99Max);

}  // namespace catamaran::cli
