#include "broker/service/admin/partition_findings.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/text.h"
#include "metadata/image/log_comparison.h"
#include "metadata/image/partition_rules.h"
#include "metadata/image/topic_places.h"

namespace catamaran::broker {
namespace {

using metadata::PartitionState;

// The partitions found for one kind of finding.
struct Gathered {
  int64_t count = 0;
  std::set<BrokerId> brokers;
  std::vector<PartitionHealth> examples;
  std::vector<std::string> shortfalls;  // of some lost ones: what their longest log lacks
  std::string of_trash;                 // advice, if some are in the trash
  bool has_tiered = false;
  bool has_mirrored = false;  // that still follow a mirror
};

// Whether its logs are being compared, since a broker with an eligible replica is running.
bool IsCompared(const PartitionState& state, const metadata::MetadataImage& image) {
  const auto& eligible = state.eligible_leader_replicas;
  return std::any_of(eligible.begin(), eligible.end(), [&image](BrokerId id) {
    const auto it = image.brokers().find(id);
    return it != image.brokers().end() && !it->second.fenced;
  });
}

// The brokers that could lead the partition if they weren't fenced.
const metadata::BrokerList& Awaited(const PartitionState& state, HealthKind kind) {
  if (kind == HealthKind::kPartitionAwaitsAll) return state.last_known_eligible;
  return state.in_sync_replicas.empty() ? state.eligible_leader_replicas : state.in_sync_replicas;
}

// Why it has no leader, by the rules of metadata/image/partition_rules.h.
HealthKind LeaderlessKind(const PartitionState& state, const metadata::MetadataImage& image) {
  if (IsCompared(state, image)) {
    const metadata::LogComparison logs = metadata::CompareLogs(image.brokers(), state);
    const bool is_lost = logs.best.empty() && logs.absent.empty() && !logs.is_pending;
    return is_lost ? HealthKind::kPartitionLost : HealthKind::kPartitionAwaitsAll;
  }
  if (!state.in_sync_replicas.empty() || !state.eligible_leader_replicas.empty()) {
    return HealthKind::kPartitionAwaitsOne;
  }
  return state.last_known_eligible.empty() ? HealthKind::kPartitionLost
                                           : HealthKind::kPartitionAwaitsAll;
}

// Empty if it isn't known what a lost partition lacks.
std::string ShortfallOf(const WalkedPartition& partition) {
  const PartitionState& state = partition.state;
  Offset end(0);
  for (const metadata::LogEnd& log : state.log_ends) end = std::max(end, log.end);
  end = std::max(end, state.log_start);
  if (end >= state.committed.end) return "";
  const std::string name = Cat(partition.topic.name, "-", partition.index.value());
  if (state.tier) end = std::max(end, state.tier->end());
  if (end >= state.committed.end)
    return Cat("The bucket has ", name, " up to offset ", end.value() - 1, ".");
  return Cat(name, " lacks at least the offsets ", end.value(), " to ",
             state.committed.end.value() - 1, ".");
}

// kUnspecified: the partition has no problem to report.
HealthKind KindOf(const WalkedPartition& partition, const metadata::MetadataImage& image) {
  const PartitionState& state = partition.state;
  if (state.leader == kNoBroker) return LeaderlessKind(state, image);
  const size_t in_sync = state.in_sync_replicas.size();
  if (in_sync < static_cast<size_t>(partition.min_in_sync)) {
    return HealthKind::kPartitionBelowMinInSync;
  }
  if (in_sync < metadata::SettledReplicas(state).size()) {
    return HealthKind::kPartitionUnderReplicated;
  }
  return state.leader == state.replicas.front() ? HealthKind::kUnspecified
                                                : HealthKind::kPartitionNotPreferred;
}

// The brokers that a finding about this partition names.
void AddBrokers(const PartitionState& state, HealthKind kind, const metadata::MetadataImage& image,
                std::set<BrokerId>* brokers) {
  switch (kind) {
    case HealthKind::kPartitionLost:
      brokers->insert(state.replicas.begin(), state.replicas.end());
      return;
    case HealthKind::kPartitionAwaitsAll:
    case HealthKind::kPartitionAwaitsOne:
      if (IsCompared(state, image)) {
        for (BrokerId id : state.replicas) {
          const metadata::LogEnd* log = metadata::FindLogEnd(image.brokers(), id, state);
          const bool is_read = log != nullptr && log->end != metadata::kUnreadableLogEnd;
          if (metadata::Counts(id, state) && (!is_read || image.brokers().at(id).fenced))
            brokers->insert(id);
        }
        return;
      }
      for (BrokerId id : Awaited(state, kind)) {
        const auto it = image.brokers().find(id);
        if (it == image.brokers().end() || it->second.fenced) brokers->insert(id);
      }
      return;
    case HealthKind::kPartitionNotPreferred:
      brokers->insert(state.replicas.front());
      return;
    default:  // the replicas that aren't in sync
      for (BrokerId id : metadata::SettledReplicas(state)) {
        const auto& in_sync = state.in_sync_replicas;
        if (std::find(in_sync.begin(), in_sync.end(), id) == in_sync.end()) brokers->insert(id);
      }
  }
}

// The last resort for partitions without a leader, and what it costs. It names the partition, since
// the topic's other partitions might only wait for a broker.
std::string UncleanElectionAdvice(const Gathered& gathered) {
  return Cat(
      "run 'catamaran partition elect-leaders --topic TOPIC --partition N --unclean'. The longest "
      "running replica then leads, and the records that it lacks, possibly all, are lost "
      "permanently. New records get their offsets, so reset the groups and queues that are past "
      "the new end.",
      gathered.has_tiered ? " A tiered partition keeps the records that the bucket has." : "",
      gathered.has_mirrored ? " A mirror copies the lost records again if its source has them."
                            : "");
}

// The severity and texts of a finding about partitions of one kind.
struct Words {
  HealthSeverity severity = HealthSeverity::kCritical;
  std::string message;
  std::string action;
};
Words WordsOf(HealthKind kind, const Gathered& gathered) {
  const bool one = gathered.count == 1;
  const std::string what = Plural(gathered.count, "partition");
  const std::string unled = Cat(what, one ? " has" : " have", " no leader");
  const std::string names = NamesOf(gathered.brokers);
  constexpr const char* kBringBack =
      "Start these brokers if they are down, or make room if their disks are full. Their replicas "
      "catch up automatically.";
  switch (kind) {
    case HealthKind::kPartitionLost: {
      std::string message = Cat(unled,
                                gathered.shortfalls.empty()
                                    ? Cat(": every data directory with ", one ? "its" : "their",
                                          " acknowledged records was lost.")
                                    : ": every replica has lost acknowledged records.",
                                " The replicas are on ", names, ".");
      for (const std::string& shortfall : gathered.shortfalls) message += Cat(" ", shortfall);
      return {HealthSeverity::kCritical, message,
              Cat("If you have the partition's directory, stop the broker, put the directory back "
                  "and start the broker. If you don't, or the partition still has no leader, ",
                  UncleanElectionAdvice(gathered))};
    }
    case HealthKind::kPartitionAwaitsAll:
      return {HealthSeverity::kCritical,
              Cat(unled,
                  ": the running replicas might have lost acknowledged records in a crash or to "
                  "damage, so the election waits for the other replicas' logs. Missing: ",
                  names, "."),
              Cat("Check again in ten seconds, since most elections end by themselves. Otherwise, "
                  "start these brokers with their data directories. If one is running, its log "
                  "says why it can't read its replica. If one is lost permanently, ",
                  UncleanElectionAdvice(gathered))};
    case HealthKind::kPartitionAwaitsOne:
      return {HealthSeverity::kCritical,
              Cat(unled, " and can't be read or written. ",
                  one ? "It needs one broker that has all its"
                      : "Each needs one broker that has all its",
                  " acknowledged records. Missing: ", names, "."),
              Cat("Start these brokers with their data directories: one for each partition is "
                  "enough. If all are lost permanently, ",
                  UncleanElectionAdvice(gathered),
                  " If a partition has no running replica, first start one of these brokers with "
                  "an empty directory and --data.accept_loss=true, and keep the old directory.")};
    case HealthKind::kPartitionBelowMinInSync:
      return {
          HealthSeverity::kCritical,
          Cat(what, one ? " has" : " have", " fewer in-sync replicas than min.insync.replicas and ",
              one ? "rejects" : "reject", " writes with acks=all. Not in sync: ", names, "."),
          kBringBack};
    case HealthKind::kPartitionUnderReplicated:
      return {HealthSeverity::kWarning,
              Cat(what, one ? " has" : " have", " a replica that isn't in sync, on ", names, "."),
              kBringBack};
    default:
      return {HealthSeverity::kInfo,
              Cat(what, one ? " is" : " are", " not led by the preferred leader (", names, ")."),
              "The preferred leader takes over automatically when it is running and in sync. "
              "'catamaran partition elect-leaders' does this now."};
  }
}

}  // namespace

std::string Plural(int64_t count, std::string_view singular) {
  return Cat(count, " ", singular, count == 1 ? "" : "s");
}

std::string NamesOf(const std::set<BrokerId>& brokers) {
  std::string names = brokers.size() == 1 ? "broker " : "brokers ";
  size_t named = 0;
  for (BrokerId id : brokers) {
    if (named == kHealthBrokersMax) return Cat(names, " and ", brokers.size() - named, " more");
    if (named++ > 0) names += ", ";
    names += Cat(id.value());
  }
  return names;
}

std::string Capital(std::string text) {
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - 32);
  return text;
}

void NameBrokers(const std::set<BrokerId>& brokers, HealthFinding* finding) {
  for (BrokerId id : brokers) {
    if (finding->brokers.size() == kHealthBrokersMax) break;
    finding->brokers.push_back(id);
  }
}

PartitionHealth ExampleOf(const WalkedPartition& partition) {
  const PartitionState& state = partition.state;
  return {partition.topic.name, partition.index,        state.leader,
          state.replicas,       state.in_sync_replicas, partition.min_in_sync};
}

void AddPartitionFindings(const HealthInputs& inputs, std::vector<HealthFinding>* findings) {
  std::map<HealthKind, Gathered> gathered;
  WalkPartitions(inputs.image, inputs.defaults, [&](const WalkedPartition& partition) {
    const HealthKind kind = KindOf(partition, inputs.image);
    if (kind == HealthKind::kUnspecified) return;
    Gathered& all = gathered[kind];
    ++all.count;
    const auto& mirror = partition.topic.mirror;
    all.has_tiered |= static_cast<bool>(partition.state.tier);
    all.has_mirrored |= mirror && mirror->follows() && !mirror->is_restore();
    if (all.of_trash.empty()) all.of_trash = metadata::AdviceIfInTrash(partition.topic);
    AddBrokers(partition.state, kind, inputs.image, &all.brokers);
    if (all.examples.size() < kHealthPartitionsMax) {
      all.examples.push_back(ExampleOf(partition));
      std::string shortfall = kind == HealthKind::kPartitionLost ? ShortfallOf(partition) : "";
      if (!shortfall.empty()) all.shortfalls.push_back(std::move(shortfall));
    }
  });
  for (const auto& [kind, all] : gathered) {
    Words words = WordsOf(kind, all);
    if (words.severity == HealthSeverity::kCritical) words.action += all.of_trash;
    findings->push_back({kind, words.severity, std::move(words.message), std::move(words.action)});
    findings->back().count = all.count;
    findings->back().partitions = all.examples;
    NameBrokers(all.brokers, &findings->back());
  }
}

}  // namespace catamaran::broker
