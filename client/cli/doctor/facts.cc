#include "client/cli/doctor/facts.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <utility>

#include "client/admin.h"
#include "client/cli/command/session.h"
#include "client/cli/doctor/doctor_checks.h"
#include "client/cli/doctor/handshake.h"
#include "client/cli/doctor/machine.h"
#include "client/cli/doctor/prober.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// A broker that is down or paused must not delay the checks of the others.
constexpr Duration kConnectPatience = std::chrono::seconds(2);
constexpr Duration kAnswerPatience = std::chrono::seconds(2);
// The leader contacts a majority before it answers.
constexpr Duration kLeaderPatience = std::chrono::seconds(5);

absl::StatusOr<std::unique_ptr<client::Admin>> AdminFor(const GlobalOptions& global,
                                                        const std::vector<std::string>& addresses,
                                                        Duration patience) {
  client::ClientOptions options = MakeClientOptions(global);
  options.bootstrap = addresses;
  options.connect_timeout = std::min(global.connect_timeout, kConnectPatience);
  options.request_timeout = std::min(global.timeout, patience);
  return client::Admin::Create(options);
}

std::string TroubleOf(const absl::Status& status) { return DescribeFailure(status).message; }

// Queries each address once.
class Examiner {
 public:
  explicit Examiner(const GlobalOptions& global) : global_(global) {}

  // The answer of each address, in order. Addresses that can't be connected to aren't queried.
  std::vector<AnswerFacts> AskAll(const std::vector<std::string>& addresses) {
    const Duration patience = std::min(global_.connect_timeout, kConnectPatience);
    Prober prober;
    for (const std::string& address : addresses) {
      if (answers_.count(address) == 0) prober.Begin(address);
    }
    prober.WaitForAll(patience);
    std::vector<AnswerFacts> answers;
    for (const std::string& address : addresses) {
      auto [known, fresh] = answers_.try_emplace(address);
      if (fresh && prober.connected(address)) known->second = Ask(address);
      if (fresh && !prober.connected(address)) {
        known->second.trouble = prober.TroubleOf(address, patience);
      }
      answers.push_back(known->second);
    }
    return answers;
  }

 private:
  // Whether a broker answers at the IP address to which this machine resolves the name. gRPC has
  // its own resolver.
  bool AnswersByNumber(const std::string& address) const {
    const HostPort parts = *SplitHostPort(address);
    for (const std::string& number : ResolveHost(parts.host).addresses) {
      if (number == parts.host) return false;
      const bool is_six = number.find(':') != std::string::npos;
      const std::string port = std::to_string(parts.port);
      const std::string numeric = is_six ? Cat("[", number, "]:", port) : Cat(number, ":", port);
      auto admin = AdminFor(global_, {numeric}, kAnswerPatience);
      if (admin.ok() && (*admin)->DescribeCluster().ok()) return true;
    }
    return false;
  }

  AnswerFacts Ask(const std::string& address) const {
    AnswerFacts answer;
    auto admin = AdminFor(global_, {address}, kAnswerPatience);
    if (!admin.ok()) {
      answer.trouble = TroubleOf(admin.status());
      return answer;
    }
    const MonotonicTime began = SystemClock().Now();
    absl::StatusOr<client::ClusterDescription> cluster = (*admin)->DescribeCluster();
    answer.took = SystemClock().Now() - began;
    if (cluster.ok()) {
      answer.cluster = *std::move(cluster);
    } else if (ExitCodeOf(cluster.status()) == ExitCode::kDenied ||
               WasTurnedAway(cluster.status())) {
      answer.trouble = TroubleOf(cluster.status());
      answer.advice = DescribeFailure(cluster.status()).hint;
      return answer;
    } else if (FoundNobody(cluster.status())) {
      const std::string host = SplitHostPort(address)->host;
      const std::string proxy = GrpcProxyText();
      answer.trouble = Cat(TroubleOfSilence(host, answer.took, AnswersByNumber(address)),
                           proxy.empty() ? "" : ". ", proxy);
      return answer;
    } else {
      answer.trouble = TroubleOf(cluster.status());
    }
    absl::StatusOr<client::QuorumDescription> quorum = (*admin)->DescribeQuorum(/*stale=*/true);
    if (quorum.ok()) answer.quorum = *std::move(quorum);
    return answer;
  }

  const GlobalOptions global_;
  std::map<std::string, AnswerFacts> answers_;
};

// The newest description of the cluster among the answers; nullptr if there is none.
const client::ClusterDescription* NewestOf(const std::vector<const AnswerFacts*>& answers) {
  const client::ClusterDescription* newest = nullptr;
  for (const AnswerFacts* answer : answers) {
    if (!answer->cluster.has_value()) continue;
    if (newest == nullptr || answer->cluster->revision > newest->revision) {
      newest = &*answer->cluster;
    }
  }
  return newest;
}

// The cluster's members, according to the first addresses' answers.
void ListBrokers(ClusterFacts* facts) {
  std::vector<const AnswerFacts*> answers;
  for (const AddressFacts& address : facts->bootstrap) answers.push_back(&address.answer);
  if (const client::ClusterDescription* newest = NewestOf(answers)) {
    facts->cluster_id = newest->cluster_id;
    for (const client::BrokerDescription& broker : newest->brokers) {
      BrokerFacts one;
      one.id = broker.broker_id;
      one.address = broker.address;
      if (broker.listeners.contains("kafka")) one.kafka_address = broker.listeners.at("kafka");
      one.client_addresses = {broker.address};
      for (const auto& [name, address] : broker.listeners) {
        if (name.starts_with("kafka") || name.starts_with("client/"))
          one.client_addresses.push_back(address);
      }
      facts->brokers.push_back(std::move(one));
    }
    return;
  }
  // A broker that doesn't serve yet still knows its quorum.
  for (const AnswerFacts* answer : answers) {
    if (!answer->quorum.has_value() || !facts->brokers.empty()) continue;
    facts->cluster_id = answer->quorum->cluster_id;
    for (const client::QuorumMember& member : answer->quorum->members) {
      BrokerFacts one;
      one.id = member.node_id;
      one.address = member.address;
      facts->brokers.push_back(std::move(one));
    }
  }
}

void ConnectToKafkaAddresses(ClusterFacts* facts) {
  Prober prober;
  for (const BrokerFacts& broker : facts->brokers) {
    if (!broker.kafka_address.empty()) prober.Begin(broker.kafka_address);
  }
  prober.WaitForAll(kConnectPatience);
  for (BrokerFacts& broker : facts->brokers) {
    if (broker.kafka_address.empty() || prober.connected(broker.kafka_address)) continue;
    broker.kafka_trouble = prober.TroubleOf(broker.kafka_address, kConnectPatience);
  }
}

void LookAtBrokers(Examiner* examiner, ClusterFacts* facts) {
  ConnectToKafkaAddresses(facts);
  std::vector<std::string> addresses;
  for (BrokerFacts& broker : facts->brokers) {
    addresses.push_back(broker.address);
    const std::optional<HostPort> parts = SplitHostPort(broker.address);
    if (parts.has_value()) broker.resolution = ResolveHost(parts->host);
  }
  std::vector<AnswerFacts> answers = examiner->AskAll(addresses);
  for (size_t i = 0; i < answers.size(); ++i) facts->brokers[i].answer = std::move(answers[i]);
}

void ShakeHands(const GlobalOptions& global, ClusterFacts* facts) {
  if (!client::UsesTls(MakeClientOptions(global))) return;
  Prober prober;
  for (const BrokerFacts& broker : facts->brokers) {
    for (const std::string& address : broker.client_addresses) prober.Begin(address);
  }
  prober.WaitForAll(kConnectPatience);
  for (BrokerFacts& broker : facts->brokers) {
    for (const std::string& address : broker.client_addresses) {
      if (!prober.connected(address)) continue;
      const auto trouble = CertificateTroubleAt(address, global.tls, kAnswerPatience);
      if (trouble.has_value()) broker.certificate_troubles[address] = *trouble;
    }
  }
}

// Facts that only a working cluster can report.
void LookAtWhole(const GlobalOptions& global, ClusterFacts* facts) {
  std::vector<const AnswerFacts*> answers;
  for (const BrokerFacts& broker : facts->brokers) {
    const auto& cluster = broker.answer.cluster;
    if (cluster.has_value() && cluster->cluster_id == facts->cluster_id)
      answers.push_back(&broker.answer);
  }
  // The broker with the newest metadata is asked first.
  const client::ClusterDescription* newest = NewestOf(answers);
  std::vector<std::string> addresses;
  for (const BrokerFacts& broker : facts->brokers) {
    if (!broker.answer.trouble.empty() && !broker.answer.quorum.has_value()) continue;
    const bool is_newest = broker.answer.cluster.has_value() && &*broker.answer.cluster == newest;
    addresses.insert(is_newest ? addresses.begin() : addresses.end(), broker.address);
  }
  for (const AddressFacts& address : facts->bootstrap) {
    if (addresses.empty() && address.answer.quorum.has_value()) {
      addresses.push_back(address.address);
    }
  }
  if (addresses.empty()) {
    facts->quorum_trouble = "no broker can be reached";
    return;
  }
  auto admin = AdminFor(global, addresses, kLeaderPatience);
  if (!admin.ok()) {
    facts->quorum_trouble = TroubleOf(admin.status());
    return;
  }
  // Waits for an election, and needs no broker that serves.
  const absl::Status leader = (*admin)->DescribeQuorum().status();
  if (!leader.ok()) facts->quorum_trouble = TroubleOf(leader);
  if (leader.ok()) facts->acls = (*admin)->ListAcls().value_or(std::vector<client::Acl>());
  absl::StatusOr<std::vector<client::CheckResult>> diagnosis = (*admin)->DiagnoseCluster();
  if (!diagnosis.ok()) {
    facts->diagnosis_trouble = TroubleOf(diagnosis.status());
    return;
  }
  facts->diagnosis = *std::move(diagnosis);
  if (!leader.ok()) return;
  const auto config = (*admin)->DescribeClusterConfig().value_or(client::ConfigDescription());
  for (const client::ConfigValue& setting : config.settings) {
    if (setting.name == "trash.retention.ms") facts->trash_retention_ms = ParseInt64(setting.value);
  }
}

bool IsOwnMachine(const std::string& address) {
  const std::optional<HostPort> parts = SplitHostPort(address);
  if (!parts.has_value()) return false;
  const Resolution resolution = ResolveHost(parts->host);
  return std::any_of(
      resolution.addresses.begin(), resolution.addresses.end(),
      [](const std::string& numeric) { return numeric.rfind("127.", 0) == 0 || numeric == "::1"; });
}

}  // namespace

MachineFacts LookAtMachine(const std::vector<int>& ports, const std::string& data) {
  MachineFacts machine;
  machine.open_files = LookAtOpenFiles();
  for (int port : ports) {
    machine.ports.push_back(LookAtPort(port));
  }
  if (!data.empty()) machine.disk = LookAtDisk(data);
  return machine;
}

ClusterFacts LookAtCluster(const GlobalOptions& global) {
  Examiner examiner(global);
  ClusterFacts facts;
  std::vector<AnswerFacts> answers = examiner.AskAll(global.brokers);
  for (size_t i = 0; i < answers.size(); ++i) {
    facts.bootstrap.push_back({global.brokers[i], std::move(answers[i])});
    facts.from_own_machine |= IsOwnMachine(global.brokers[i]);
  }
  ListBrokers(&facts);
  if (facts.brokers.empty()) return facts;
  LookAtBrokers(&examiner, &facts);
  ShakeHands(global, &facts);
  LookAtWhole(global, &facts);
  return facts;
}

}  // namespace catamaran::cli
