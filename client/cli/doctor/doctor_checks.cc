#include "client/cli/doctor/doctor_checks.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "client/cli/acl_check.h"
#include "client/cli/doctor/machine_checks.h"
#include "client/cli/report/security_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kNamesShown = 5;

std::string BrokerText(BrokerId id) { return Cat("broker ", Number(id.value())); }

// "a, b, c, d, e and 7 more".
std::string Names(const std::vector<std::string>& names) {
  if (names.size() <= kNamesShown) return Join(names, ", ");
  const std::vector<std::string> shown(names.begin(), names.begin() + kNamesShown);
  return Cat(Join(shown, ", "), " and ", Number(static_cast<int64_t>(names.size() - kNamesShown)),
             " more");
}

// ---- connections to the brokers ----

Findings JudgeBootstrap(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  const std::vector<AddressFacts>& all = facts.cluster->bootstrap;
  const bool some_answer = std::any_of(all.begin(), all.end(), [](const AddressFacts& address) {
    return address.answer.trouble.empty();
  });
  for (const AddressFacts& address : all) {
    if (address.answer.trouble.empty()) {
      findings.push_back(Ok(address.address, "answers"));
    } else if (!some_answer && !address.answer.advice.empty()) {
      findings.push_back(Failed(address.address, address.answer.trouble, address.answer.advice));
    } else if (some_answer) {
      findings.push_back(Warning(address.address, address.answer.trouble,
                                 "Clients use another address from --brokers, as long as one "
                                 "answers. Start this broker, or remove its address."));
    } else {
      findings.push_back(Failed(address.address, address.answer.trouble,
                                "Check that a broker is running there. Set its address with "
                                "--brokers or CATAMARAN_BROKERS."));
    }
  }
  return findings;
}

bool IsLoopback(const std::string& address) {
  return address.rfind("127.", 0) == 0 || address == "::1";
}
bool IsWildcard(const std::string& address) { return address == "0.0.0.0" || address == "::"; }

Finding JudgeName(const ClusterFacts& cluster, const BrokerFacts& broker) {
  const std::string subject = BrokerText(broker.id);
  const std::vector<std::string>& addresses = broker.resolution.addresses;
  const std::string advice = Cat("Set advertised.client of ", subject,
                                 " to a name or address that all clients can reach.");
  if (broker.address.empty()) return Failed(subject, "has no advertised address", advice);
  if (addresses.empty()) {
    return Failed(subject, Cat(broker.address, ": ", broker.resolution.trouble),
                  Cat(advice, " Or fix the name resolution of this machine."));
  }
  const bool is_numeric = broker.address.find(addresses[0]) != broker.address.npos;
  const std::string found =
      is_numeric ? broker.address : Cat(broker.address, " resolves to ", Join(addresses, ", "));
  if (std::any_of(addresses.begin(), addresses.end(), IsWildcard)) {
    return Failed(subject, Cat(found, ", which no other machine can reach"), advice);
  }
  if (!cluster.from_own_machine && std::all_of(addresses.begin(), addresses.end(), IsLoopback)) {
    return Failed(subject, Cat(found, ", which is each client's own machine"), advice);
  }
  return Ok(subject, found);
}

Findings JudgeNames(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    findings.push_back(JudgeName(*facts.cluster, broker));
  }
  return findings;
}

Findings JudgeKafkaAddresses(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    // `reachable` reports a broker that is down.
    if (broker.kafka_address.empty() || !broker.answer.trouble.empty()) continue;
    const std::string subject = BrokerText(broker.id);
    if (broker.kafka_trouble.empty()) {
      findings.push_back(Ok(subject, Cat(broker.kafka_address, " accepts connections")));
      continue;
    }
    findings.push_back(
        Failed(subject, Cat(broker.kafka_address, ": ", broker.kafka_trouble),
               Cat("Kafka clients on this machine can't use ", subject,
                   ". Check its listen.kafka and advertised.kafka, and the network in between.")));
  }
  return findings;
}

Findings JudgeCertificates(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    const std::string subject = BrokerText(broker.id);
    for (const auto& [address, trouble] : broker.certificate_troubles) {
      findings.push_back(
          trouble.empty()
              ? Ok(subject, Cat(address, " has a valid certificate"))
              : Failed(subject, Cat(address, ": ", trouble),
                       "Give the broker a certificate with all its advertised names, from the "
                       "authority in --tls-ca. It takes new files without a restart."));
    }
  }
  return findings;
}

Findings JudgeReachable(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    const std::string subject = BrokerText(broker.id);
    if (broker.answer.trouble.empty()) {
      findings.push_back(
          Ok(subject, Cat(broker.address, " answers in ", FormatDuration(broker.answer.took))));
    } else {
      findings.push_back(
          Failed(subject, Cat(broker.address, ": ", broker.answer.trouble),
                 Cat("If ", subject,
                     " is down, start it; its log shows why it stopped. If it is running, check "
                     "the network between this machine and its advertised.client.")));
    }
  }
  return findings;
}

Findings JudgeIdentity(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  int64_t fitting = 0;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    if (!broker.answer.cluster.has_value()) continue;
    const client::ClusterDescription& answer = *broker.answer.cluster;
    if (answer.cluster_id != facts.cluster->cluster_id) {
      findings.push_back(
          Failed(BrokerText(broker.id),
                 Cat(broker.address, " belongs to a broker of cluster ", answer.cluster_id),
                 "Brokers of two clusters advertise this address. Correct advertised.client of "
                 "one of them."));
    } else if (answer.answering_broker != broker.id) {
      findings.push_back(
          Failed(BrokerText(broker.id),
                 Cat(broker.address, " belongs to ", BrokerText(answer.answering_broker)),
                 "Two brokers advertise this address. Correct advertised.client of one of them."));
    } else {
      ++fitting;
    }
  }
  if (findings.empty() && fitting > 0) {
    findings.push_back(
        Ok("", Cat(Plural(fitting, "broker"), " of cluster ", facts.cluster->cluster_id)));
  }
  return findings;
}

// Each version that brokers have told. If there are several, with these brokers: "0.1.0 (1, 2)".
std::vector<std::string> VersionsOfBrokers(const DoctorFacts& facts,
                                           std::string client::ClusterDescription::*field) {
  if (!facts.cluster.has_value()) return {};
  std::map<std::string, std::vector<std::string>> by_version;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    if (!broker.answer.cluster.has_value()) continue;
    const std::string& version = (*broker.answer.cluster).*field;
    by_version[version.empty() ? "unknown" : version].push_back(Number(broker.id.value()));
  }
  std::vector<std::string> found;
  for (const auto& [version, brokers] : by_version) {
    found.push_back(by_version.size() == 1 ? version : Cat(version, " (", Names(brokers), ")"));
  }
  return found;
}

Findings JudgeVersions(const DoctorFacts& facts) {
  const auto found = VersionsOfBrokers(facts, &client::ClusterDescription::version);
  if (found.empty()) return {};
  if (found.size() == 1) return {Ok("", found[0])};
  return {Warning("", Join(found, ", "),
                  "Finish the upgrade, so that all brokers run the same version.")};
}

// Never a warning: builds can be mixed, and Debian's packages have no other gRPC.
Findings JudgeGrpcVersions(const DoctorFacts& facts) {
  const auto found = VersionsOfBrokers(facts, &client::ClusterDescription::grpc_version);
  if (found.empty()) return {};
  const bool has_holes = std::any_of(found.begin(), found.end(), [](const std::string& version) {
    return version.starts_with("1.51.");
  });
  return {Ok("", Cat(Join(found, ", "), has_holes ? "; 1.51 has known holes (SECURITY.md)" : ""))};
}

// Brokers on equal machines share a line.
Findings JudgeMachines(const DoctorFacts& facts) {
  if (!facts.cluster.has_value()) return {};
  std::map<std::string, std::vector<std::string>> by_sizing;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    if (!broker.answer.cluster.has_value() || broker.answer.cluster->sizing.empty()) continue;
    by_sizing[broker.answer.cluster->sizing].push_back(Number(broker.id.value()));
  }
  Findings findings;
  for (const auto& [sizing, brokers] : by_sizing) {
    findings.push_back(
        Ok(Cat(brokers.size() == 1 ? "broker " : "brokers ", Names(brokers)), sizing));
  }
  return findings;
}

// ---- permissions ----

// The command line refuses such ACLs, but the API and Kafka's clients can store them.
Findings JudgeAcls(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || facts.cluster->acls.empty()) return {};
  Findings findings;
  int64_t others = 0;
  // Denials first, since they look like a protection.
  for (const client::AclEffect effect : {client::AclEffect::kDeny, client::AclEffect::kAllow}) {
    for (const client::Acl& acl : facts.cluster->acls) {
      const std::string why = acl.effect == effect ? WhyAclCantMatch(acl) : "";
      if (why.empty()) continue;
      if (findings.size() == kNamesShown) {
        ++others;
        continue;
      }
      findings.push_back(Warning("", Cat("can't match: ", AclText(acl)),
                                 Cat(why, " Then remove this ACL with catamaran acl remove.")));
    }
  }
  if (others > 0) {
    findings.push_back(Warning("", Cat(Plural(others, "more ACL"), " can't match"),
                               "catamaran acl list marks them."));
  }
  if (findings.empty()) return {Ok("", Plural(std::ssize(facts.cluster->acls), "ACL"))};
  return findings;
}

// ---- the quorum ----

Findings JudgeLeader(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || facts.cluster->quorum_trouble.empty()) return {};
  return {Failed("", facts.cluster->quorum_trouble,
                 "A majority of the voters must be running and must reach each other's peer "
                 "ports. catamaran quorum status --stale shows the local view of a broker. If a "
                 "majority is lost permanently, see catamarand recover-quorum --help.")};
}

// Problems in a node's view of itself.
Findings JudgeNode(const std::string& subject, const client::QuorumDescription& node) {
  Findings findings;
  if (!node.failure.empty()) {
    findings.push_back(Failed(
        subject, Cat("its part of the metadata quorum stopped after a failure: ", node.failure),
        "Fix this problem, then restart the broker."));
  }
  if (node.storage_full) {
    findings.push_back(Failed(subject, "its disk is full, so it can't store new metadata",
                              "Free space on its disk."));
  }
  if (node.removed) {
    findings.push_back(Failed(subject, "it was removed from the quorum",
                              "Stop this broker, or start it with an empty data directory."));
  }
  if (!node.founding.empty()) {
    findings.push_back(Failed(subject, Cat("not in a cluster yet: ", node.founding),
                              "Start the brokers that it is waiting for."));
  }
  if (!node.last_refusal.empty()) {
    findings.push_back(Warning(subject,
                               Cat("it refused a connection, or was refused: ", node.last_refusal),
                               "Check whether a broker of another cluster uses the same address."));
  }
  return findings;
}

Findings JudgeNodes(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    if (!broker.answer.quorum.has_value()) continue;
    Findings own = JudgeNode(BrokerText(broker.id), *broker.answer.quorum);
    std::move(own.begin(), own.end(), std::back_inserter(findings));
  }
  return findings;
}

// ---- settings ----

Findings JudgeTrash(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || !facts.cluster->trash_retention_ms.has_value()) return {};
  const std::chrono::milliseconds kept(*facts.cluster->trash_retention_ms);
  if (kept.count() > 0) return {Ok("", Cat("keeps deleted topics for ", FormatDuration(kept)))};
  return {Warning("", "is off, so the deletion of a topic can't be undone",
                  "Unless deletions must erase records at once, run catamaran config set cluster "
                  "trash.retention.ms=1d.")};
}

// ---- if the brokers make no diagnosis ----

Findings JudgeDiagnosis(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || facts.cluster->diagnosis_trouble.empty()) return {};
  return {Failed("", facts.cluster->diagnosis_trouble, "Repeat this check when a broker answers.")};
}

Finding ToFinding(const client::CheckResult& result) {
  Level level = Level::kWarning;
  if (result.level == client::CheckLevel::kOk) level = Level::kOk;
  if (result.level == client::CheckLevel::kFailure) level = Level::kFailure;
  return {result.check, result.subject, level, result.found, result.advice};
}

}  // namespace

std::string TroubleOfSilence(const std::string& host, Duration took, bool by_number) {
  if (!by_number) {
    return Cat("the port accepts connections, but no broker answered within ",
               FormatDuration(took));
  }
  return Cat("gRPC can't resolve the name ", host,
             ": it uses only the hosts file and DNS. Add the name there, or set "
             "GRPC_DNS_RESOLVER=native for clients and brokers");
}

std::string_view LevelName(Level level) {
  switch (level) {
    case Level::kOk:
      return "ok";
    case Level::kWarning:
      return "warning";
    case Level::kFailure:
      return "failure";
  }
  return "";
}

const std::vector<Check>& DoctorChecks() {
  static const auto* checks = new std::vector<Check>{
      {"open-files", JudgeOpenFiles},
      {"port", JudgePorts},
      {"disk-space", JudgeDiskSpace},
      {"file-system", JudgeFileSystem},
      {"disk-sync", JudgeDiskSync},
      {"bootstrap", JudgeBootstrap},
      {"advertised-name", JudgeNames},
      {"reachable", JudgeReachable},
      {"identity", JudgeIdentity},
      {"version", JudgeVersions},
      {"grpc-version", JudgeGrpcVersions},
      {"machine", JudgeMachines},
      {"broker-state", nullptr},
      {"quorum-leader", JudgeLeader},
      {"quorum-voters", nullptr},
      {"quorum-learner", nullptr},
      {"quorum-node", JudgeNodes},
      {"partitions", JudgeDiagnosis},
      {"replication", nullptr},
      {"kafka-address", JudgeKafkaAddresses},
      {"certificate", JudgeCertificates},
      {"settings", nullptr},
      {"trash", JudgeTrash},
      {"health", nullptr},
      {"acls", JudgeAcls},
      {"cleartext-logins", nullptr},
      {"open-names", nullptr},
  };
  return *checks;
}

std::vector<Finding> Examine(const DoctorFacts& facts) {
  Findings findings;
  std::vector<client::CheckResult> told;
  if (facts.cluster.has_value()) told = facts.cluster->diagnosis;
  for (const Check& check : DoctorChecks()) {
    const Findings own = check.judge == nullptr ? Findings() : check.judge(facts);
    for (const Finding& finding : own) findings.emplace_back(finding).check = check.name;
    // This machine has waited longer for a leader than the broker did, and says so once.
    const bool is_settled = check.judge == JudgeLeader && !own.empty();
    for (const client::CheckResult& result : told) {
      if (result.check == check.name && !is_settled) findings.push_back(ToFinding(result));
    }
    std::erase_if(told, [&](const auto& result) { return result.check == check.name; });
  }
  for (const client::CheckResult& of_newer_broker : told)
    findings.push_back(ToFinding(of_newer_broker));
  return findings;
}

}  // namespace catamaran::cli
