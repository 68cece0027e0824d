// Formats the cluster's health, elections and feature levels for the output. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/report/report.h"
#include "client/cluster.h"

namespace catamaran::cli {

// For example "partition_lost". "unknown" for a kind of a newer version.
std::string FindingKindText(client::HealthFindingKind kind);
std::string_view HealthStatusText(client::HealthStatus status);

Report HealthShown(const client::HealthReport& health);

// Examples of partitions, as a document and as a short text: "cars/7, cars/9 and 3 more", of
// `count` in total.
Value PartitionsDocument(const std::vector<client::PartitionHealth>& partitions);
std::string PartitionsInShort(const std::vector<client::PartitionHealth>& partitions,
                              int64_t count);

// "partition_loses_leader".
std::string_view ObstacleKindText(client::RestartObstacleKind kind);
// Whether broker `id` can be restarted, or after its restart, whether the next one can be.
Report RestartReport(BrokerId id, client::RestartMoment moment, const client::RestartCheck& check);

// Whether two reports are equal except for the revision and the answering broker. `--watch` prints
// a report only if this is false.
bool LooksTheSame(const client::HealthReport& a, const client::HealthReport& b);

Report ElectionReport(const client::Election& election, bool dry_run,
                      const client::ElectionResult& result);
// "Let 3 partitions of all topics be led by replicas that may lack acknowledged records? ..."
std::string UncleanQuestion(const client::Election& election, int32_t count);

Report FeatureLevelReport(const client::FeatureLevelChange& change, bool dry_run);
std::string FinalizeQuestion(const client::FeatureLevelChange& change);
// What keeps the cluster from a higher feature level that some brokers support. Empty: nothing.
std::string UnfinishedUpgrade(const std::vector<client::BrokerDescription>& brokers);

}  // namespace catamaran::cli
