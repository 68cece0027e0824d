#include "client/cli/doctor/doctor_checks.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "client/cli/doctor/machine_checks.h"
#include "client/cli/report/health_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::BrokerState;
using client::QuorumMember;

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

Findings JudgeSettings(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || !facts.cluster->topics.has_value()) return {};
  std::vector<std::string> misleading;
  std::vector<std::string> weakened;
  for (const client::TopicDescription& topic : *facts.cluster->topics) {
    std::vector<std::string> noted;
    bool is_async = false;
    bool flushes = false;
    for (const client::ConfigValue& setting : topic.configs) {
      is_async |= setting.name == "durability" && setting.value == "async";
      flushes |=
          setting.name == "flush.messages" && setting.origin != client::ConfigOrigin::kDefault;
      // More syncs than flush.* asks for keep its promise.
      if (!setting.note.empty() && !setting.name.starts_with("flush."))
        noted.push_back(setting.name);
    }
    if (topic.internal) continue;
    if (!noted.empty()) misleading.push_back(Cat(topic.name, " (", Join(noted, ", "), ")"));
    if (is_async && flushes) weakened.push_back(topic.name);
  }
  Findings findings;
  if (!misleading.empty()) {
    findings.push_back(Warning("",
                               Cat("no effect, or counts as another value: ", Names(misleading)),
                               "'catamaran topic describe TOPIC' says what counts."));
  }
  if (!weakened.empty()) {
    findings.push_back(
        Warning("", Cat("durability=async with flush.messages: ", Names(weakened)),
                "Version 0.2.0 made a topic async when flush.messages was set. Unless you want "
                "these topics to acknowledge unsynced records, run 'catamaran topic alter TOPIC "
                "--set durability=sync'."));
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

Findings JudgeVersions(const DoctorFacts& facts) {
  if (!facts.cluster.has_value()) return {};
  std::map<std::string, std::vector<std::string>> by_version;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    if (!broker.answer.cluster.has_value()) continue;
    by_version[broker.answer.cluster->version].push_back(Number(broker.id.value()));
  }
  if (by_version.empty()) return {};
  if (by_version.size() == 1) return {Ok("", by_version.begin()->first)};
  std::vector<std::string> parts;
  for (const auto& [version, brokers] : by_version) {
    parts.push_back(Cat(version, " (", Names(brokers), ")"));
  }
  return {Warning("", Join(parts, ", "),
                  "Finish the upgrade, so that all brokers run the same version.")};
}

Findings JudgeBrokers(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value()) return findings;
  int64_t running = 0;
  for (const BrokerFacts& broker : facts.cluster->brokers) {
    const std::string subject = BrokerText(broker.id);
    if (broker.state == BrokerState::kFenced) {
      findings.push_back(Failed(subject, "fenced: it is down, unreachable or still starting",
                                Cat("Start ", subject, ", or wait until it has started.")));
    } else if (broker.state == BrokerState::kDraining) {
      findings.push_back(
          Warning(subject, "draining: its partition leadership moves to other brokers",
                  Cat("Stop ", subject,
                      " for maintenance, or end the draining with catamaran broker undrain.")));
    } else if (broker.state == BrokerState::kRunning) {
      ++running;
    }
  }
  if (findings.empty() && running > 0)
    findings.push_back(Ok("", Plural(running, "broker") + " running"));
  return findings;
}

// ---- the quorum ----

Findings JudgeLeader(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || facts.cluster->brokers.empty()) return {};
  const std::optional<client::QuorumDescription>& quorum = facts.cluster->quorum;
  if (!quorum.has_value() || !quorum->leader.has_value()) {
    const std::string& why = facts.cluster->quorum_trouble;
    return {Failed("", why.empty() ? "none" : why,
                   "A majority of the voters must be running and must reach each other's peer "
                   "ports. catamaran quorum status --stale shows the local view of a broker. If a "
                   "majority is lost permanently, follow docs/quorum-recovery.md.")};
  }
  return {Ok("", Cat("broker ", Number(quorum->leader->node_id.value()), " leads in term ",
                     Number(quorum->term)))};
}

bool IsHeard(const client::QuorumDescription& quorum, const QuorumMember& member) {
  if (member.node_id == quorum.node_id && member.directory_id == quorum.directory_id) return true;
  // A process that was paused keeps its connections.
  return member.connected && member.silent_for.has_value() && *member.silent_for <= kSilenceMax;
}

Findings JudgeVoters(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || !facts.cluster->quorum.has_value()) return {};
  const client::QuorumDescription& quorum = *facts.cluster->quorum;
  int64_t voters = 0;
  std::vector<std::string> unheard;
  for (const QuorumMember& member : quorum.members) {
    if (!member.voter) continue;
    ++voters;
    if (!IsHeard(quorum, member)) unheard.push_back(Number(member.node_id.value()));
  }
  const int64_t heard = voters - static_cast<int64_t>(unheard.size());
  const int64_t spare = heard - (voters / 2 + 1);  // how many more failures the quorum tolerates
  if (!unheard.empty()) {
    const std::string found =
        Cat("no contact with voter", unheard.size() == 1 ? " " : "s ", Names(unheard), " (",
            Plural(voters, "voter"), " in all), tolerates ", Number(std::max<int64_t>(spare, 0)),
            spare == 1 ? " more failure" : " more failures");
    const std::string advice =
        "Start these brokers. If one is lost permanently, replace it: catamaran quorum remove, "
        "then catamaran quorum add.";
    return {spare > 0 ? Warning("", found, advice) : Failed("", found, advice)};
  }
  const bool could_be_more = facts.cluster->brokers.size() > static_cast<size_t>(voters);
  const std::string found = Cat(Plural(voters, "voter"), ", tolerates ",
                                spare == 0 ? "no failure" : Plural(spare, "failure"));
  if (spare > 0 || (voters == 1 && !could_be_more)) return {Ok("", found)};
  return {Warning("", found,
                  "Run at least three brokers: three voters tolerate one failure. The controller "
                  "makes brokers voters automatically, up to quorum.voters.")};
}

Findings JudgeLearners(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.cluster.has_value() || !facts.cluster->quorum.has_value()) return findings;
  const client::QuorumDescription& quorum = *facts.cluster->quorum;
  for (const QuorumMember& member : quorum.members) {
    if (member.voter) continue;
    const std::string subject = Cat("broker ", Number(member.node_id.value()));
    const bool late = member.lag_time.has_value() && *member.lag_time > kLagMax;
    if (!IsHeard(quorum, member)) {
      findings.push_back(Warning(
          subject, "no contact with the leader",
          "Start this broker. If it is lost permanently, remove it with catamaran quorum remove."));
    } else if (late) {
      findings.push_back(Warning(
          subject,
          Cat("lags by ", FormatDuration(*member.lag_time),
              " behind the metadata of the controller"),
          "Wait until it has caught up. If the lag doesn't shrink, check the log of this broker."));
    } else {
      findings.push_back(Ok(subject, "follows"));
    }
  }
  return findings;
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
  const std::optional<client::QuorumDescription>& quorum = facts.cluster->quorum;
  if (quorum.has_value() && quorum->joint) {
    findings.push_back(Warning("", "a change of voters is in progress",
                               "If this doesn't end soon, a majority of the old or of the new "
                               "voters is down. catamaran quorum status shows them."));
  }
  return findings;
}

// ---- topics ----

// The names ("cars-3") of partitions with each problem.
struct PartitionTroubles {
  std::vector<std::string> leaderless;
  std::vector<std::string> led_by_fenced;
  std::vector<std::string> under_replicated;
  int64_t partitions = 0;
};

PartitionTroubles SortPartitions(const ClusterFacts& cluster) {
  std::set<BrokerId> fenced;
  for (const BrokerFacts& broker : cluster.brokers) {
    if (broker.state == BrokerState::kFenced) fenced.insert(broker.id);
  }
  PartitionTroubles troubles;
  for (const client::TopicDescription& topic : *cluster.topics) {
    for (const client::PartitionDescription& partition : topic.partitions) {
      ++troubles.partitions;
      const std::string name = Cat(topic.name, "-", Number(partition.partition.value()));
      if (partition.leader == kNoBroker) {
        troubles.leaderless.push_back(name);
      } else if (fenced.count(partition.leader) > 0) {
        troubles.led_by_fenced.push_back(name);
      }
      // While a partition is being moved, it has both its old and its new replicas.
      size_t wanted = partition.replicas.size();
      if (!partition.target_replicas.empty()) {
        wanted = std::min(wanted, partition.target_replicas.size());
      }
      if (partition.in_sync_replicas.size() < wanted) {
        troubles.under_replicated.push_back(name);
      }
    }
  }
  return troubles;
}

std::string CountedNames(const std::vector<std::string>& names) {
  return Cat(Plural(static_cast<int64_t>(names.size()), "partition"), ": ", Names(names));
}

Findings JudgePartitions(const DoctorFacts& facts) {
  if (!facts.cluster.has_value()) return {};
  const ClusterFacts& cluster = *facts.cluster;
  if (!cluster.topics.has_value()) {
    if (cluster.topics_trouble.empty()) return {};
    return {Failed("", cluster.topics_trouble, "Repeat this check when a broker answers.")};
  }
  const PartitionTroubles troubles = SortPartitions(cluster);
  Findings findings;
  if (!troubles.leaderless.empty()) {
    findings.push_back(Failed("no leader", CountedNames(troubles.leaderless),
                              "These partitions can't be read or written. Start the brokers of "
                              "their replicas: catamaran topic describe lists them."));
  }
  if (!troubles.led_by_fenced.empty()) {
    findings.push_back(
        Failed("leader fenced", CountedNames(troubles.led_by_fenced),
               "These partitions can't be read or written until their leader is back."));
  }
  if (!troubles.under_replicated.empty()) {
    findings.push_back(
        Failed("under-replicated", CountedNames(troubles.under_replicated),
               "One more failure might make these partitions unavailable. Start the brokers that "
               "are missing in the column IN-SYNC of catamaran topic describe."));
  }
  if (findings.empty()) {
    findings.push_back(Ok("", Cat(Plural(troubles.partitions, "partition"),
                                  ", each with a leader and all replicas in sync")));
  }
  return findings;
}

Findings JudgeReplication(const DoctorFacts& facts) {
  if (!facts.cluster.has_value() || !facts.cluster->topics.has_value()) return {};
  std::vector<std::string> single;
  for (const client::TopicDescription& topic : *facts.cluster->topics) {
    const bool one = std::any_of(topic.partitions.begin(), topic.partitions.end(),
                                 [](const client::PartitionDescription& partition) {
                                   return partition.replicas.size() == 1;
                                 });
    if (one) single.push_back(topic.name);
  }
  if (single.empty()) return {Ok("", "every topic has more than one replica")};
  const std::string found = Cat(Plural(static_cast<int64_t>(single.size()), "topic"),
                                " with one replica: ", Names(single));
  // There can't be more replicas than brokers.
  if (facts.cluster->brokers.size() < 2) return {Ok("", found)};
  return {Warning("", found,
                  "Topics with one replica are unavailable while their broker restarts, and lost "
                  "if its disk fails.")};
}

// ---- findings of the brokers themselves ----

bool HasOwnCheck(client::HealthFindingKind kind) {
  using Kind = client::HealthFindingKind;
  switch (kind) {
    case Kind::kNoController:              // quorum-leader
    case Kind::kQuorumEven:                // quorum-voters
    case Kind::kQuorumSmall:               // quorum-voters
    case Kind::kBrokerFenced:              // broker-state
    case Kind::kBrokerStopped:             // broker-state
    case Kind::kBrokerDraining:            // broker-state
    case Kind::kPartitionLost:             // partitions
    case Kind::kPartitionAwaitsAll:        // partitions
    case Kind::kPartitionAwaitsOne:        // partitions
    case Kind::kPartitionUnderReplicated:  // partitions
      return true;
    default:
      return false;
  }
}

// If `cluster health` reports a problem, the doctor does, too.
Findings JudgeHealth(const DoctorFacts& facts) {
  if (!facts.cluster.has_value()) return {};
  const ClusterFacts& cluster = *facts.cluster;
  if (!cluster.health.has_value()) {
    // Without a leader there is no report; quorum-leader says so.
    if (cluster.health_trouble.empty() || !cluster.quorum.has_value()) return {};
    return {Warning("", cluster.health_trouble, "Run catamaran cluster health.")};
  }
  Findings findings;
  for (const client::HealthFinding& finding : cluster.health->findings) {
    if (finding.severity == client::HealthSeverity::kInfo || HasOwnCheck(finding.kind)) continue;
    findings.push_back(
        Failed(std::string(FindingKindText(finding.kind)), finding.message, finding.action));
  }
  return findings;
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
      {"open-files", JudgeOpenFiles},    {"port", JudgePorts},
      {"disk-space", JudgeDiskSpace},    {"file-system", JudgeFileSystem},
      {"disk-sync", JudgeDiskSync},      {"bootstrap", JudgeBootstrap},
      {"advertised-name", JudgeNames},   {"reachable", JudgeReachable},
      {"identity", JudgeIdentity},       {"version", JudgeVersions},
      {"broker-state", JudgeBrokers},    {"quorum-leader", JudgeLeader},
      {"quorum-voters", JudgeVoters},    {"quorum-learner", JudgeLearners},
      {"quorum-node", JudgeNodes},       {"partitions", JudgePartitions},
      {"replication", JudgeReplication}, {"kafka-address", JudgeKafkaAddresses},
      {"settings", JudgeSettings},       {"health", JudgeHealth},
  };
  return *checks;
}

std::vector<Finding> Examine(const DoctorFacts& facts) {
  Findings findings;
  for (const Check& check : DoctorChecks()) {
    for (Finding& finding : check.judge(facts)) {
      finding.check = check.name;
      findings.push_back(std::move(finding));
    }
  }
  return findings;
}

}  // namespace catamaran::cli
