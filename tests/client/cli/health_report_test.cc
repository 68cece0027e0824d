#include "client/cli/report/health_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

namespace catamaran::cli {
namespace {

using client::HealthFinding;
using client::HealthFindingKind;
using client::HealthReport;
using client::HealthSeverity;
using client::HealthStatus;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

HealthReport SickCluster() {
  HealthReport health;
  health.status = HealthStatus::kUnavailable;
  health.answering_broker = BrokerId(1);
  health.controller = BrokerId(2);
  health.revision = MetadataRevision(120);
  health.counts.brokers_running = 2;
  health.counts.brokers_fenced = 1;
  health.counts.partitions = 9;
  health.counts.partitions_leaderless = 4;
  HealthFinding& finding = health.findings.emplace_back();
  finding.kind = HealthFindingKind::kPartitionAwaitsOne;
  finding.severity = HealthSeverity::kCritical;
  finding.message = "4 partitions have no leader.";
  finding.action = "Start broker 3.";
  finding.count = 4;
  finding.brokers = {BrokerId(3)};
  finding.partitions = {
      {"cars", PartitionIndex(7), kNoBroker, {BrokerId(3), BrokerId(1)}, {BrokerId(3)}, 2}};
  return health;
}

TEST(HealthReport, WhatIsWrongAndWhatToDo) {
  const Report report = HealthShown(SickCluster());
  EXPECT_THAT(report.names, ElementsAre("partition_awaits_one"));
  EXPECT_THAT(report.table, HasSubstr("Health:      unavailable\n"));
  EXPECT_THAT(report.table, HasSubstr("2 running, 1 fenced\n"));
  EXPECT_THAT(report.table, HasSubstr("9, 4 without a leader\n"));
  EXPECT_THAT(report.table, HasSubstr("critical: 4 partitions have no leader.\n"
                                      "  Start broker 3.\n  cars-7 and 3 more\n"));
  EXPECT_THAT(report.wide,
              HasSubstr("cars-7: leader none, replicas 3,1, in sync 3 (min.insync.replicas 2)"));
  EXPECT_THAT(report.wide, HasSubstr("broker 1 at revision 120"));
  const Value& finding = (*report.document.Find("findings")->array())[0];
  EXPECT_EQ(*finding.Find("kind")->string(), "partition_awaits_one");
  EXPECT_EQ(*finding.Find("severity")->string(), "critical");
  EXPECT_EQ(*finding.Find("count")->integer(), 4);
  const Value& example = (*finding.Find("partitions")->array())[0];
  EXPECT_EQ(*example.Find("leader")->integer(), -1);
  EXPECT_EQ(example.Find("replicas")->array()->size(), 2u);
}

TEST(HealthReport, AHealthyClusterIsShort) {
  HealthReport health;
  health.status = HealthStatus::kHealthy;
  health.counts.brokers_running = 3;
  const Report report = HealthShown(health);
  EXPECT_THAT(report.table, HasSubstr("Health:      healthy\n"));
  EXPECT_THAT(report.table, HasSubstr("Controller:  none"));
  EXPECT_THAT(report.table, Not(HasSubstr("fenced")));
  EXPECT_TRUE(report.names.empty());
}

TEST(HealthReport, EveryKindHasANameOfItsOwn) {
  std::set<std::string> names;
  for (int kind = 0; kind <= static_cast<int>(client::kHealthFindingKindLast); ++kind) {
    names.insert(FindingKindText(static_cast<HealthFindingKind>(kind)));
  }
  EXPECT_EQ(names.size(), static_cast<size_t>(client::kHealthFindingKindLast) + 1);
}

TEST(HealthReport, AWatcherIsToldOfChangesOnly) {
  const HealthReport before = SickCluster();
  HealthReport after = before;
  after.revision = MetadataRevision(121);
  after.answering_broker = BrokerId(2);
  EXPECT_TRUE(LooksTheSame(before, after));
  after.findings[0].count = 5;
  EXPECT_FALSE(LooksTheSame(before, after));
  after = before;
  after.counts.partitions = 10;
  EXPECT_FALSE(LooksTheSame(before, after));
  after = before;
  after.controller = BrokerId(1);
  EXPECT_FALSE(LooksTheSame(before, after));
}

TEST(HealthReport, Elections) {
  Report report = ElectionReport({}, /*dry_run=*/false, {2, 0});
  EXPECT_EQ(report.table, "2 partitions of all topics now have the preferred leader.\n");
  report = ElectionReport({.topic = "cars", .partitions = {}, .unclean = true}, true, {1, 1});
  EXPECT_EQ(report.table,
            "1 partition of topic cars would get a leader again.\n1 partition has no leader.\n");
  EXPECT_EQ(*report.document.Find("outcome")->string(), "would_elect");
  EXPECT_EQ(*report.document.Find("election_type")->string(), "unclean");
  report = ElectionReport({}, /*dry_run=*/false, {0, 0});
  EXPECT_EQ(report.table, "No leader changed.\n");
  EXPECT_THAT(UncleanQuestion({.topic = "cars", .partitions = {}, .unclean = true}, 3),
              HasSubstr("Elect leaders for 3 partitions (topic cars)"));
}

TEST(HealthReport, FeatureLevels) {
  EXPECT_EQ(FeatureLevelReport({2, 2}, false).table, "The cluster already has feature level 2.\n");
  client::BrokerDescription old_one{.broker_id = BrokerId(3), .feature_level_max = 2};
  client::BrokerDescription new_one{.broker_id = BrokerId(1), .feature_level_max = 3};
  EXPECT_EQ(UnfinishedUpgrade({old_one, old_one}), "");
  EXPECT_THAT(UnfinishedUpgrade({new_one, old_one}),
              testing::HasSubstr("broker 3 last ran an older"));
  const Report report = FeatureLevelReport({3, 2}, /*dry_run=*/true);
  EXPECT_EQ(report.table, "Would raise the cluster's feature level from 2 to 3.\n");
  EXPECT_EQ(*report.document.Find("outcome")->string(), "would_finalize");
  EXPECT_THAT(FinalizeQuestion({3, 2}), HasSubstr("from 2 to 3?"));
}

}  // namespace
}  // namespace catamaran::cli
