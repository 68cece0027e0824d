#include "broker/service/admin/cluster_health.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/duration_text.h"
#include "base/text.h"
#include "broker/service/admin/partition_findings.h"
#include "broker/service/admin/settings_finding.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/partition_rules.h"
#include "metadata/image/retention_rules.h"

namespace catamaran::broker {
namespace {

using metadata::BrokerInfo;

// Three is the smallest number of voters that tolerates a failure.
constexpr int32_t kVotersMin = 3;

bool IsLoopback(std::string_view address) {
  return address.starts_with("127.") || address.starts_with("[::1]");
}

struct MisleadingAddresses {
  std::set<BrokerId> brokers;
  std::string text, settings;
};

// Of running brokers: one that is down might have left its address to another.
MisleadingAddresses FindMisleadingAddresses(const metadata::MetadataImage& image) {
  MisleadingAddresses found;
  for (const bool of_kafka : {false, true}) {
    std::map<std::string, std::set<BrokerId>> users;
    for (const auto& [id, broker] : image.brokers()) {
      const auto kafka = broker.endpoints.find("kafka");
      if (broker.fenced || (of_kafka && kafka == broker.endpoints.end())) continue;
      std::string address = of_kafka ? kafka->second : broker.address;
      if (address.starts_with("localhost:")) address.replace(0, address.find(':'), "127.0.0.1");
      users[address].insert(id);
    }
    const bool has_remote = std::any_of(users.begin(), users.end(),
                                        [](const auto& entry) { return !IsLoopback(entry.first); });
    size_t named = 0;
    for (const auto& [address, ids] : users) {
      if (ids.size() == 1 && !(has_remote && IsLoopback(address))) continue;
      found.brokers.insert(ids.begin(), ids.end());
      if (++named > kHealthBrokersMax) continue;
      found.text +=
          Cat(Capital(NamesOf(ids)),
              ids.size() > 1 ? " advertise the same address" : " advertises a loopback address",
              of_kafka ? " to Kafka clients, " : " to clients, ", address,
              ids.size() > 1 ? ". " : ", unlike other brokers. ");
    }
    if (named == 0) continue;
    found.settings += Cat(found.settings.empty() ? "" : " and ",
                          of_kafka ? "listen.kafka or advertised.kafka" : "advertised.client");
  }
  return found;
}

// The kinds of topics on some brokers, as far as they need different advice for making room.
struct TopicKinds {
  bool in_trash = false;
  bool tiered = false;
  bool is_protected = false;
  bool compacted = false;  // and without retention
  bool plain = false;      // none of the above
  bool mirrored = false;   // whatever else it is
};

TopicKinds FindTopicKinds(const HealthInputs& inputs, const std::set<BrokerId>& brokers) {
  const auto is_there = [&brokers](const metadata::PartitionState& partition) {
    return std::any_of(partition.replicas.begin(), partition.replicas.end(),
                       [&brokers](BrokerId id) { return brokers.contains(id); });
  };
  const metadata::TopicDefaults defaults =
      metadata::WithClusterDefaults(inputs.image.configs(), inputs.defaults);
  TopicKinds kinds;
  for (const metadata::TopicRef& topic : inputs.image.stored_topics()) {
    const auto& partitions = topic->partitions;
    if (topic->internal || std::none_of(partitions.begin(), partitions.end(), is_there)) continue;
    kinds.mirrored |= topic->mirror && topic->mirror->follows();
    if (topic->deletion) {
      kinds.in_trash = true;
    } else if (metadata::IsTiered(*topic)) {
      kinds.tiered = true;
    } else if (metadata::IsProtected(topic->configs)) {
      kinds.is_protected = true;
    } else if (metadata::EffectiveTopicSetting("cleanup.policy", topic->configs, defaults)
                   .find("delete") == std::string_view::npos) {
      kinds.compacted = true;
    } else {
      kinds.plain = true;
    }
  }
  return kinds;
}

// The ways that lose nothing come first. No topic is named, since the caller might not have the
// right to describe it.
std::string AdviceForRoom(const HealthInputs& inputs) {
  const TopicKinds kinds = FindTopicKinds(inputs, inputs.storage.full);
  std::string advice =
      "Enlarge the disk, or move partitions to other brokers. That loses no records, and writes "
      "then resume automatically. 'catamaran broker describe ID' shows the largest topics.";
  if (kinds.tiered) {
    for (const auto& [kind, name] : {std::pair(HealthKind::kTierStalled, "tier_stalled"),
                                     std::pair(HealthKind::kTierDamaged, "tier_damaged"),
                                     std::pair(HealthKind::kBucketContested, "bucket_contested")}) {
      if (!inputs.storage.losses.contains(kind)) continue;
      advice +=
          Cat(" Fix the finding ", name, ", which keeps records of tiered topics on the disks.");
    }
    advice +=
        " For a tiered topic, run 'catamaran topic alter TOPIC --set local.retention.bytes=SIZE', "
        "which frees only records that the bucket has. Don't lower its retention.ms or "
        "retention.bytes, and don't delete its records: that deletes the bucket's records first.";
  }
  if (kinds.in_trash) {
    advice +=
        " Deleted topics use space until they are purged: 'catamaran topic list --deleted' shows "
        "their sizes.";
  }
  if (kinds.plain) {
    advice += Cat(" A topic", kinds.tiered ? " that isn't tiered" : "",
                  " can give up its oldest segments permanently: 'catamaran topic alter TOPIC "
                  "--set retention.bytes=SIZE --dry-run' says how many records that deletes.");
  }
  if (kinds.compacted) {
    advice +=
        " Retention frees nothing in a compacted topic, and deleting its records deletes the "
        "current values of keys.";
  }
  if (kinds.is_protected) advice += " A protected topic refuses to give up records.";
  if (kinds.mirrored) {
    advice +=
        " Records that you delete from a mirror's copy aren't copied again, so a failover lacks "
        "them.";
  }
  return advice;
}

class Assessor {
 public:
  explicit Assessor(const HealthInputs& inputs) : inputs_(inputs) {}

  HealthReport Run() {
    AssessController();
    AssessQuorum();
    AssessBrokers();
    AddPartitionFindings(inputs_, &findings_);
    AddSettingsFinding(inputs_.image, &findings_);
    AssessUpgrade();
    AssessClocks();
    AssessDisks();
    AssessKafkaListeners();
    AssessNamedListeners();
    AssessAddresses();
    AssessLosses();
    return Finish();
  }

 private:
  void AssessController();
  void AssessQuorum();
  void AssessBrokers();
  void AssessUpgrade();
  void AssessClocks();
  void AssessAddresses();
  void AssessLosses();
  void AssessDisks();
  void AssessKafkaListeners();
  void AssessNamedListeners();
  void TellBrokers(HealthKind kind, const std::set<BrokerId>& brokers);
  HealthFinding* Add(HealthKind kind, HealthSeverity severity, std::string message,
                     std::string action);
  HealthReport Finish();

  const HealthInputs& inputs_;
  std::vector<HealthFinding> findings_;
};

HealthFinding* Assessor::Add(HealthKind kind, HealthSeverity severity, std::string message,
                             std::string action) {
  findings_.push_back({kind, severity, std::move(message), std::move(action)});
  return &findings_.back();
}

void Assessor::AssessController() {
  const std::string self = Cat("broker ", inputs_.self.value());
  if (!inputs_.metadata_health.ok()) {
    Add(HealthKind::kMetadataStopped, HealthSeverity::kCritical,
        Cat(Capital(self), " stopped taking part in the metadata quorum: ",
            FromAbsl(inputs_.metadata_health.message()),
            " It no longer receives metadata updates."),
        Cat("Fix this problem, then restart ", self, ". Use another broker until then."))
        ->brokers = {inputs_.self};
  } else if (!inputs_.controller.has_value()) {
    Add(HealthKind::kNoController, HealthSeverity::kCritical,
        Cat(Capital(self),
            " can't reach a controller: the metadata quorum has no majority. Partitions with a "
            "running leader still accept reads, and also writes if all their in-sync replicas are "
            "running. Topics and settings can't be changed, and failed leaders aren't replaced. "
            "The states of brokers and partitions are the last known ones."),
        "'catamaran quorum status --stale' shows the voters. Start the voters that are down, or "
        "fix the network between them.");
  }
  if (inputs_.state_differs.has_value()) {
    Add(HealthKind::kMetadataDiffers, HealthSeverity::kCritical,
        Cat("The metadata of ", self, " differs from the controller's (detected at revision ",
            inputs_.state_differs->value(), "). One of the two copies is damaged."),
        "Run 'catamaran -b HOST:PORT cluster health' for each broker. If only this broker differs, "
        "restart it. If all others differ, the controller's copy is damaged: restart the "
        "controller, then the others, which report this problem until their restart. Report this "
        "bug, and attach the broker's log.")
        ->brokers = {inputs_.self};
  }
}

void Assessor::AssessQuorum() {
  if (!inputs_.voters.has_value()) return;
  const int32_t voters = *inputs_.voters;
  const bool could_be_more = inputs_.image.brokers().size() >= static_cast<size_t>(kVotersMin);
  if (voters == 2 || (voters < kVotersMin && could_be_more)) {
    Add(HealthKind::kQuorumSmall, HealthSeverity::kWarning,
        Cat("The metadata quorum has ", Plural(voters, "voter"), ". While ",
            voters == 1 ? "it" : "one of them",
            " is down, topics and settings can't be changed, and failed leaders aren't replaced."),
        "'catamaran quorum add BROKER' makes a learner a voter. The setting quorum.voters is the "
        "number of voters that the controller maintains.")
        ->count = voters;
  } else if (voters > 2 && voters % 2 == 0) {
    Add(HealthKind::kQuorumEven, HealthSeverity::kInfo,
        Cat("The metadata quorum has ", voters, " voters, which tolerate no more failures than ",
            voters - 1, "."),
        "Set quorum.voters to an odd number.")
        ->count = voters;
  }
}

void Assessor::TellBrokers(HealthKind kind, const std::set<BrokerId>& brokers) {
  if (brokers.empty()) return;
  const bool one = brokers.size() == 1;
  const std::string names = Capital(NamesOf(brokers));
  HealthSeverity severity = HealthSeverity::kWarning;
  std::string message;
  std::string action;
  switch (kind) {
    case HealthKind::kBrokerFenced:
      message = Cat(names, one ? " is" : " are", " fenced: ", one ? "it is" : "they are",
                    " down, unreachable, hanging or still starting. Other brokers lead ",
                    one ? "its" : "their", " partitions where they can.");
      action =
          "If the broker is running, /readyz on its HTTP port shows what it is waiting for. If it "
          "isn't running, start it again; its log shows why it stopped.";
      break;
    case HealthKind::kBrokerStopped:
      message = Cat(names, one ? " was" : " were", " stopped cleanly. Other brokers lead ",
                    one ? "its" : "their", " partitions where they can.");
      action = "Start the broker again when the maintenance is done. The stop has lost no data.";
      break;
    case HealthKind::kStorageFull:
      severity = HealthSeverity::kCritical;
      message = Cat(
          names, one ? " rejects" : " reject",
          " writes: the free disk space is down to storage.free_bytes_reserve. Reads still work.");
      action = AdviceForRoom(inputs_);
      break;
    case HealthKind::kStorageFailed:
      severity = HealthSeverity::kCritical;
      message = Cat(names, one ? " rejects" : " reject", " all writes: a sync to disk failed.");
      action =
          "Check the broker's log and the kernel's log. If the file system has stopped after an "
          "error, repair it with fsck. If the disk is sound, restart the broker. "
          "Otherwise replace the disk, but keep the old one: it can have the only complete replica "
          "of the partitions that 'catamaran partition describe --leaderless' lists.";
      break;
    case HealthKind::kFilesExhausted:
      severity = HealthSeverity::kCritical;
      message = Cat(names, one ? " has" : " have",
                    " reached the limit of open files. Partitions can't be opened there, and new "
                    "connections are refused.");
      action =
          "Raise the limit of open files (LimitNOFILE, ulimit -n) and restart the broker, or "
          "reduce the number of client connections.";
      break;
    case HealthKind::kDataOutdated:
      severity = HealthSeverity::kWarning;
      message = Cat("The data of ", NamesOf(brokers),
                    " is outdated: it's an older copy, or the disk has lost data after a sync. The "
                    "other brokers reject it.");
      action =
          "The broker restarts and joins again as a new replica by itself. If it doesn't within "
          "some minutes, its log says what it needs. If you start it on an empty directory, keep "
          "the old one, which can have a partition's only replica.";
      break;
    default:
      severity = HealthSeverity::kInfo;
      message = Cat(names, one ? " is draining: it leads" : " are draining: they lead",
                    " only partitions that no other broker can lead.");
      action = "'catamaran broker undrain ID' ends the draining. A restart ends it, too.";
  }
  HealthFinding* finding = Add(kind, severity, std::move(message), std::move(action));
  finding->count = static_cast<int64_t>(brokers.size());
  NameBrokers(brokers, finding);
}

void Assessor::AssessBrokers() {
  std::map<HealthKind, std::set<BrokerId>> brokers;
  for (const auto& [id, broker] : inputs_.image.brokers()) {
    if (broker.fenced) {
      brokers[broker.stopped_cleanly ? HealthKind::kBrokerStopped : HealthKind::kBrokerFenced]
          .insert(id);
    } else if (broker.draining) {
      brokers[HealthKind::kBrokerDraining].insert(id);
    }
  }
  for (const auto& [kind, ids] : brokers) TellBrokers(kind, ids);
  TellBrokers(HealthKind::kStorageFull, inputs_.storage.full);
  TellBrokers(HealthKind::kStorageFailed, inputs_.storage.failed);
  TellBrokers(HealthKind::kFilesExhausted, inputs_.storage.out_of_files);
  TellBrokers(HealthKind::kDataOutdated, inputs_.storage.outdated);
}

void Assessor::AssessUpgrade() {
  int32_t highest = inputs_.feature_level_max;
  for (const auto& [id, broker] : inputs_.image.brokers()) {
    highest = std::min(highest, broker.feature_level_max);
  }
  const int32_t level = inputs_.image.feature_level();
  if (level == 0 || level >= highest) return;
  Add(HealthKind::kUpgradeNotFinalized, HealthSeverity::kInfo,
      Cat("The cluster uses feature level ", level, ", and all brokers support ", highest, "."),
      "Run 'catamaran cluster finalize-upgrade' when you are sure that you won't downgrade.");
}

void Assessor::AssessClocks() {
  if (inputs_.storage.clocks.empty()) return;
  std::string message;
  std::set<BrokerId> brokers;
  for (const auto& [id, clock] : inputs_.storage.clocks) {
    brokers.insert(id);
    if (brokers.size() > kHealthBrokersMax) continue;
    const int64_t ahead_ms = clock.report.verdict.ahead_ms;
    message += Cat("The clock of broker ", id.value(), " is ",
                   InWords(std::chrono::milliseconds(ahead_ms)),
                   ahead_ms >= 0 ? " ahead of" : " behind", " the other brokers' clocks",
                   clock.disk_full_in.has_value()
                       ? Cat(", and its disk will be full in ", InWords(*clock.disk_full_in), ". ")
                       : std::string(". "));
  }
  message += brokers.size() == 1 ? "This broker deletes no records by age (retention.ms)."
                                 : "These brokers delete no records by age (retention.ms).";
  HealthFinding* finding =
      Add(HealthKind::kClockContradicted, HealthSeverity::kWarning, std::move(message),
          "Correct the clock, preferably with NTP. Deletion resumes 10 minutes later. If this "
          "clock is right and the others are wrong, run 'catamaran broker confirm-clock ID'. A "
          "confirmed clock that is ahead deletes records that much too early, also in the bucket "
          "and in protected topics.");
  finding->count = static_cast<int64_t>(brokers.size());
  NameBrokers(brokers, finding);
  for (BrokerId id : finding->brokers) finding->clocks[id] = inputs_.storage.clocks.at(id);
}

void Assessor::AssessDisks() {
  std::map<BrokerId, Duration> disks = inputs_.storage.slow_disks;
  for (const auto& [id, broker] : inputs_.image.brokers()) {
    if (broker.slow_disk) disks.try_emplace(id);  // it may not have answered
  }
  if (disks.empty()) return;
  std::string message;
  std::set<BrokerId> brokers;
  for (const auto& [id, sync_time] : disks) {
    brokers.insert(id);
    if (brokers.size() > kHealthBrokersMax) continue;
    message += Cat("The disk of broker ", id.value(), " is slow");
    if (ToMillis(sync_time) > 0) {
      message += absl::StrFormat(": a sync takes %.1f s",
                                 static_cast<double>(ToMillis(sync_time)) / 1000.0);
    }
    message += ". ";
  }
  message +=
      "Partitions do without a slow disk where min.insync.replicas others are in sync. Otherwise "
      "writes wait for it.";
  HealthFinding* finding = Add(
      HealthKind::kDiskSlow, HealthSeverity::kWarning, std::move(message),
      "Check the disk and the kernel's log for errors, and look for other programs that use the "
      "disk. If the disk stays slow, replace it.");
  finding->count = static_cast<int64_t>(brokers.size());
  NameBrokers(brokers, finding);
  for (BrokerId id : finding->brokers) finding->sync_times[id] = disks.at(id);
}

void Assessor::AssessKafkaListeners() {
  std::set<BrokerId> with;
  std::set<BrokerId> without;
  for (const auto& [id, broker] : inputs_.image.brokers()) {
    if (!broker.fenced) (broker.endpoints.contains("kafka") ? with : without).insert(id);
  }
  if (with.empty() || without.empty()) return;
  HealthFinding* finding =
      Add(HealthKind::kKafkaListenerMissing, HealthSeverity::kWarning,
          Cat(Capital(NamesOf(without)), without.size() == 1 ? " has" : " have",
              " no listener for Kafka clients, unlike ", NamesOf(with),
              ". Kafka clients can't use a partition whose leader has no listener "
              "(LEADER_NOT_AVAILABLE), or a group whose coordinator has none."),
          "Set listen.kafka on all brokers or on none, and restart the changed ones.");
  finding->count = static_cast<int64_t>(without.size());
  NameBrokers(without, finding);
}

void Assessor::AssessNamedListeners() {
  std::set<std::string> listeners;
  for (const auto& [id, broker] : inputs_.image.brokers()) {
    for (const auto& [name, address] : broker.endpoints) {
      const bool named = name.starts_with("client/") || name.starts_with("kafka/");
      if (named && !broker.fenced) listeners.insert(name);
    }
  }
  std::string message;
  std::set<BrokerId> brokers;
  for (const std::string& name : listeners) {
    std::set<BrokerId> without;
    for (const auto& [id, broker] : inputs_.image.brokers()) {
      if (!broker.fenced && !broker.endpoints.contains(name)) without.insert(id);
    }
    if (without.empty()) continue;
    brokers.insert(without.begin(), without.end());
    message += Cat("The ", name.starts_with("kafka/") ? "Kafka" : "gRPC", " listener '",
                   name.substr(name.find('/') + 1), "' is missing on ", NamesOf(without), ". ");
  }
  if (brokers.empty()) return;
  HealthFinding* finding =
      Add(HealthKind::kListenerMissing, HealthSeverity::kWarning,
          Cat(message, "The clients of a listener get no address for a broker that lacks it."),
          "Give all brokers the same [listeners.NAME] sections, and restart the changed ones.");
  finding->count = std::ssize(brokers);
  NameBrokers(brokers, finding);
}

void Assessor::AssessAddresses() {
  const MisleadingAddresses found = FindMisleadingAddresses(inputs_.image);
  if (found.brokers.empty()) return;
  HealthFinding* finding = Add(
      HealthKind::kAddressUnreachable, HealthSeverity::kWarning,
      Cat(found.text, "Clients can't use the partitions of a broker that they don't reach."),
      Cat("Set ", found.settings,
          " on each broker to an address of its own that all clients can reach, and restart "
          "the changed ones. The address of a load balancer works only for the first contact."));
  finding->count = std::ssize(found.brokers);
  NameBrokers(found.brokers, finding);
}

void Assessor::AssessLosses() {
  for (const auto& [kind, of_brokers] : inputs_.storage.losses) {
    if (kind == HealthKind::kDataSkewed || kind == HealthKind::kNoRoomForMoves) {
      // The controller tells these, and they aren't about itself.
      findings_.push_back(of_brokers.begin()->second);
      findings_.back().kind = kind;
      continue;
    }
    std::string message;
    std::set<BrokerId> brokers;
    int64_t count = 0;
    const HealthFinding* worst = &of_brokers.begin()->second;
    for (const auto& [id, own] : of_brokers) {
      if (own.severity > worst->severity) worst = &own;
      brokers.insert(id);
      count += own.count;
      if (brokers.size() <= kHealthBrokersMax)
        message += Cat(message.empty() ? "" : " ", own.message);
    }
    HealthFinding* finding = Add(kind, worst->severity, std::move(message), worst->action);
    finding->count = count;
    NameBrokers(brokers, finding);
  }
}

HealthReport Assessor::Finish() {
  std::stable_sort(findings_.begin(), findings_.end(), [](const auto& a, const auto& b) {
    return a.severity != b.severity ? a.severity > b.severity : a.kind < b.kind;
  });
  return {.findings = std::move(findings_),
          .tally = inputs_.tally,
          .self = inputs_.self,
          .controller = inputs_.controller.value_or(kNoBroker),
          .revision = inputs_.image.revision(),
          .cluster = inputs_.image.cluster_id()};
}

}  // namespace

HealthReport AssessHealth(const HealthInputs& inputs) { return Assessor(inputs).Run(); }

}  // namespace catamaran::broker
