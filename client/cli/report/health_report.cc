#include "client/cli/report/health_report.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::ClusterCounts;
using client::HealthFinding;
using client::HealthFindingKind;
using client::HealthReport;
using client::HealthSeverity;
using client::HealthStatus;
using client::PartitionHealth;

std::string_view SeverityText(HealthSeverity severity) {
  switch (severity) {
    case HealthSeverity::kUnknown:
      return "unknown";
    case HealthSeverity::kInfo:
      return "info";
    case HealthSeverity::kWarning:
      return "warning";
    case HealthSeverity::kCritical:
      return "critical";
  }
  return "unknown";
}

// ---- documents ----

Value FindingDocument(const HealthFinding& finding) {
  return Members({{"kind", FindingKindText(finding.kind)},
                  {"severity", SeverityText(finding.severity)},
                  {"message", finding.message},
                  {"action", finding.action},
                  {"count", finding.count},
                  {"broker_ids", finding.brokers},
                  {"partitions", PartitionsDocument(finding.partitions)}});
}

Value CountsDocument(const ClusterCounts& counts) {
  return Members({{"brokers_running", counts.brokers_running},
                  {"brokers_fenced", counts.brokers_fenced},
                  {"brokers_draining", counts.brokers_draining},
                  {"partitions", counts.partitions},
                  {"partitions_leaderless", counts.partitions_leaderless},
                  {"partitions_below_min_in_sync", counts.partitions_below_min_in_sync},
                  {"partitions_at_min_in_sync", counts.partitions_at_min_in_sync},
                  {"partitions_under_replicated", counts.partitions_under_replicated},
                  {"partitions_not_preferred", counts.partitions_not_preferred},
                  {"partitions_preferred_offline", counts.partitions_preferred_offline}});
}

Value FindingsDocument(const HealthReport& health) {
  Value::Array findings;
  for (const HealthFinding& finding : health.findings) findings.push_back(FindingDocument(finding));
  return findings;
}

// ---- for people ----

// "3 running, 1 fenced". States without brokers are left out.
std::string BrokersText(const ClusterCounts& counts) {
  std::string text = Cat(FormatCount(counts.brokers_running), " running");
  if (counts.brokers_fenced > 0) text += Cat(", ", FormatCount(counts.brokers_fenced), " fenced");
  if (counts.brokers_draining > 0) {
    text += Cat(", ", FormatCount(counts.brokers_draining), " draining");
  }
  return text;
}

std::string PartitionsText(const ClusterCounts& counts) {
  std::string text = FormatCount(counts.partitions);
  const auto add = [&text](int64_t count, std::string_view what) {
    if (count > 0) text += Cat(", ", FormatCount(count), " ", what);
  };
  add(counts.partitions_leaderless, "without a leader");
  add(counts.partitions_below_min_in_sync, "below min.insync.replicas");
  add(counts.partitions_under_replicated, "under-replicated");
  return text;
}

std::string IdsText(const std::vector<BrokerId>& ids) { return ids.empty() ? "none" : TextOf(ids); }

std::string FindingText(const HealthFinding& finding, bool wide) {
  const std::string start = Cat("\n", SeverityText(finding.severity), ": ");
  // A line for each queue.
  const std::string lines =
      absl::StrReplaceAll(Printable(finding.message), {{". Queue '", Cat(".", start, "Queue '")}});
  std::string text = Cat(start, lines, "\n");
  if (!finding.action.empty()) text += Cat("  ", Printable(finding.action), "\n");
  if (finding.partitions.empty()) return text;
  if (!wide)
    return Cat(text, "  ", Printable(PartitionsInShort(finding.partitions, finding.count)), "\n");
  for (const PartitionHealth& partition : finding.partitions) {
    text += Cat("  ", Printable(partition.topic), "-", partition.partition.value(), ": leader ",
                Leader(partition.leader).text, ", replicas ", IdsText(partition.replicas),
                ", in sync ", IdsText(partition.in_sync_replicas), " (min.insync.replicas ",
                partition.min_in_sync_replicas, ")\n");
  }
  return text;
}

std::string WhereText(const client::Election& election) {
  if (election.topic.empty()) return "all topics";
  return Cat("topic ", Printable(election.topic));
}

}  // namespace

Value PartitionsDocument(const std::vector<PartitionHealth>& partitions) {
  Value::Array documents;
  for (const PartitionHealth& partition : partitions) {
    documents.push_back(Members({{"topic", partition.topic},
                                 {"partition", partition.partition},
                                 {"leader", partition.leader},
                                 {"replicas", partition.replicas},
                                 {"in_sync_replicas", partition.in_sync_replicas},
                                 {"min_in_sync_replicas", partition.min_in_sync_replicas}}));
  }
  return documents;
}

std::string PartitionsInShort(const std::vector<PartitionHealth>& partitions, int64_t count) {
  std::vector<std::string> places;
  for (const PartitionHealth& partition : partitions) {
    places.push_back(Cat(partition.topic, "-", partition.partition.value()));
  }
  const auto more = count - std::ssize(places);
  std::string text = Join(places, ", ");
  return more > 0 ? Cat(text, " and ", FormatCount(more), " more") : text;
}

std::string FindingKindText(HealthFindingKind kind) {
  const std::string& name = v1::HealthFindingKind_Name(static_cast<int>(kind));
  if (kind == HealthFindingKind::kUnknown || name.empty()) return "unknown";
  return absl::AsciiStrToLower(absl::StripPrefix(name, "HEALTH_FINDING_KIND_"));
}

std::string_view HealthStatusText(HealthStatus status) {
  switch (status) {
    case HealthStatus::kUnknown:
      return "unknown";
    case HealthStatus::kHealthy:
      return "healthy";
    case HealthStatus::kDegraded:
      return "degraded";
    case HealthStatus::kUnavailable:
      return "unavailable";
  }
  return "unknown";
}

Report HealthShown(const HealthReport& health) {
  // Only warnings about the work of applications leave a cluster healthy.
  const bool needs_attention = health.status == HealthStatus::kHealthy &&
                               !health.findings.empty() &&
                               health.findings[0].severity >= HealthSeverity::kWarning;
  Report report = Itemize(
      {Column("Health", "status", HealthStatusText(health.status))
           .As(Cat(HealthStatusText(health.status),
                   needs_attention ? ", but work needs attention" : "")),
       Field("findings", FindingsDocument(health)), Field("counts", CountsDocument(health.counts)),
       Column("Brokers", BrokersText(health.counts)),
       Column("Partitions", PartitionsText(health.counts)),
       Field("broker_id", health.answering_broker),
       Column("Controller", "controller_id", health.controller)
           .As(health.controller == kNoBroker ? "none" : Cat("broker ", health.controller.value())),
       Field("revision", health.revision),
       Column("Cluster", "cluster_id", health.cluster_id).Wide(),
       Column("Seen by", Cat("broker ", health.answering_broker.value(), " at revision ",
                             health.revision.value()))
           .Wide()});
  report.names.clear();
  if (health.counts.partitions_under_replicated > 0)
    report.next = "catamaran partition describe --under-replicated";
  if (health.counts.partitions_leaderless > 0)
    report.next = "catamaran partition describe --leaderless";
  for (const HealthFinding& finding : health.findings) {
    report.names.emplace_back(FindingKindText(finding.kind));
    report.table += FindingText(finding, /*wide=*/false);
    report.wide += FindingText(finding, /*wide=*/true);
  }
  return report;
}

bool LooksTheSame(const HealthReport& a, const HealthReport& b) {
  return a.status == b.status && a.counts == b.counts && a.controller == b.controller &&
         FindingsDocument(a) == FindingsDocument(b);
}

Report ElectionReport(const client::Election& election, bool dry_run,
                      const client::ElectionResult& result) {
  Report report;
  report.document = Members({{"outcome", dry_run ? "would_elect" : "elected"},
                             {"election_type", election.unclean ? "unclean" : "preferred"},
                             {"changed_count", result.changed_count},
                             {"leaderless_count", result.leaderless_count}});
  const std::string count = Plural(result.changed_count, "partition");
  report.table = result.changed_count == 0
                     ? Cat(dry_run ? "No leader would change" : "No leader changed",
                           election.topic.empty() ? "" : Cat(" in ", WhereText(election)), ".\n")
                     : Cat(count, " of ", WhereText(election), dry_run ? " would get" : " now ",
                           dry_run                     ? ""
                           : result.changed_count == 1 ? "has"
                                                       : "have",
                           election.unclean ? " a leader again.\n" : " the preferred leader.\n");
  if (result.leaderless_count > 0) {
    report.table += Cat(Plural(result.leaderless_count, "partition"),
                        result.leaderless_count == 1 ? " has" : " have", " no leader.\n");
    report.next = "catamaran cluster health";
  }
  if (dry_run && result.changed_count > 0) report.next = kRepeatForReal;
  return report;
}

std::string UncleanQuestion(const client::Election& election, int32_t count) {
  return Cat("Elect leaders for ", Plural(count, "partition"), " (", WhereText(election),
             ") from replicas that might lack acknowledged records? Records that a new leader "
             "lacks are lost permanently.");
}

Report FeatureLevelReport(const client::FeatureLevelChange& change, bool dry_run) {
  const bool changes = change.feature_level != change.previous_feature_level;
  const char* outcome = !changes ? "unchanged" : dry_run ? "would_finalize" : "finalized";
  const std::string level = std::to_string(change.feature_level);
  Report report;
  report.document = Members({{"outcome", outcome},
                             {"feature_level", change.feature_level},
                             {"previous_feature_level", change.previous_feature_level}});
  report.names = {level};
  if (!changes) {
    report.table = Cat("The cluster already has feature level ", level, ".\n");
  } else {
    report.table = Cat(dry_run ? "Would raise" : "Raised", " the cluster's feature level from ",
                       change.previous_feature_level, " to ", level, ".\n");
  }
  if (changes && dry_run) report.next = kRepeatForReal;
  return report;
}

std::string UnfinishedUpgrade(const std::vector<client::BrokerDescription>& brokers) {
  int32_t newest = 0;
  for (const client::BrokerDescription& broker : brokers) {
    newest = std::max(newest, broker.feature_level_max);
  }
  std::vector<std::string> older;
  for (const client::BrokerDescription& broker : brokers) {
    if (broker.feature_level_max < newest) {
      older.push_back(std::to_string(broker.broker_id.value()));
    }
  }
  if (older.empty()) return "";
  return Cat(
      "The upgrade isn't finished: some brokers support level ", newest, ", but ",
      older.size() == 1 ? "broker " : "brokers ", Join(older, ", "),
      " last ran an older version. Upgrade or remove each such broker, then repeat this command.");
}

std::string FinalizeQuestion(const client::FeatureLevelChange& change) {
  return Cat("Raise the cluster's feature level from ", change.previous_feature_level, " to ",
             change.feature_level,
             "? Afterwards, brokers can't be downgraded to a version that doesn't support it.");
}

}  // namespace catamaran::cli
