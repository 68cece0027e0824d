// A test per finding.
#include "broker/service/admin/cluster_health.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/health_convert.h"
#include "broker/service/admin/other_brokers.h"
#include "broker/service/admin/work_findings.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/broker/image_fixture.h"

namespace catamaran::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ClusterHealthTest : public ImageTest {
 protected:
  v1::GetClusterHealthResponse Assess() {
    const ClusterTally tally = TallyCluster(*image_, {});
    const HealthReport report = AssessHealth({.image = *image_,
                                              .defaults = {},
                                              .tally = tally,
                                              .self = BrokerId(1),
                                              .controller = controller_,
                                              .metadata_health = metadata_health_,
                                              .state_differs = state_differs_,
                                              .voters = voters_,
                                              .feature_level_max = feature_level_max_,
                                              .storage = storage_});
    v1::GetClusterHealthResponse response;
    ToProto(report, &response);
    return response;
  }
  // The only finding, of this kind.
  v1::HealthFinding Only(v1::HealthFindingKind kind, v1::ClusterHealthStatus status) {
    const v1::GetClusterHealthResponse health = Assess();
    EXPECT_EQ(health.status(), status);
    EXPECT_EQ(health.findings_size(), 1) << health.DebugString();
    return Find(health, kind);
  }
  static v1::HealthFinding Find(const v1::GetClusterHealthResponse& health,
                                v1::HealthFindingKind kind) {
    for (const v1::HealthFinding& finding : health.findings()) {
      if (finding.kind() == kind) return finding;
    }
    ADD_FAILURE() << "no " << v1::HealthFindingKind_Name(kind) << " in\n" << health.DebugString();
    return {};
  }

  std::optional<BrokerId> controller_ = BrokerId(1);
  absl::Status metadata_health_;
  std::optional<MetadataRevision> state_differs_;
  std::optional<int32_t> voters_;
  int32_t feature_level_max_ = kFeatureLevel;
  StorageTrouble storage_;
};

TEST_F(ClusterHealthTest, AllIsWell) {
  Brokers(3);
  Topic("cars", 4, {1, 2, 3}, "2");
  voters_ = 3;
  const v1::GetClusterHealthResponse health = Assess();
  EXPECT_EQ(health.status(), v1::CLUSTER_HEALTH_STATUS_HEALTHY);
  EXPECT_EQ(health.findings_size(), 0) << health.DebugString();
  EXPECT_EQ(health.counts().brokers_running(), 3);
  EXPECT_EQ(health.counts().partitions(), 4);
  EXPECT_EQ(health.controller_id(), 1);
  EXPECT_EQ(health.broker_id(), 1);
  EXPECT_EQ(health.revision(), image_->revision().value());
  EXPECT_EQ(health.cluster_id(), TestCluster().uuid.ToString());
}

TEST_F(ClusterHealthTest, WorkThatIsHeldUpIsAWarningThatLeavesTheStatus) {
  Brokers(1);
  std::vector<QueueWatch::Sample> queues(5);
  for (size_t i = 0; i < queues.size(); ++i) queues[i].queue = Cat("q", i);
  AddWorkFindings(queues, {.open = 1}, *image_, BrokerId(1), &storage_);
  EXPECT_EQ(Assess().findings_size(), 0);

  for (QueueWatch::Sample& queue : queues) queue.held_up = "Why.";
  queues[4].counts.dead = 7;
  const OpenTransactionStats open = {1, 1, std::chrono::seconds(1'000), std::string("bills"),
                                     ProducerId(9)};
  AddWorkFindings(queues, open, *image_, BrokerId(1), &storage_);
  const v1::GetClusterHealthResponse health = Assess();
  EXPECT_EQ(health.status(), v1::CLUSTER_HEALTH_STATUS_HEALTHY);
  const v1::HealthFinding held = Find(health, v1::HEALTH_FINDING_KIND_QUEUE_HELD_UP);
  EXPECT_EQ(held.severity(), v1::HEALTH_SEVERITY_WARNING);
  EXPECT_EQ(held.count(), 5);
  EXPECT_THAT(held.message(),
              HasSubstr("'q2' is held up. Why. This also concerns 2 other queues."));
  EXPECT_EQ(Find(health, v1::HEALTH_FINDING_KIND_QUEUE_HAS_DEAD_RECORDS).message(),
            "Queue 'q4' has 7 dead records.");
  EXPECT_THAT(Find(health, v1::HEALTH_FINDING_KIND_TRANSACTION_OPEN_LONG).message(),
              HasSubstr("id 9, open for 16 minutes, holds up the offsets of group 'bills'."));
  storage_.outdated.insert(BrokerId(1));
  EXPECT_EQ(Assess().status(), v1::CLUSTER_HEALTH_STATUS_DEGRADED);
}

TEST_F(ClusterHealthTest, NoController) {
  Brokers(1);
  controller_ = std::nullopt;
  const auto finding =
      Only(v1::HEALTH_FINDING_KIND_NO_CONTROLLER, v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  EXPECT_EQ(finding.severity(), v1::HEALTH_SEVERITY_CRITICAL);
  EXPECT_THAT(finding.action(), HasSubstr("quorum status --stale"));
  EXPECT_EQ(Assess().controller_id(), -1);
}

TEST_F(ClusterHealthTest, MetadataStoppedHidesThatNoControllerIsKnown) {
  Brokers(1);
  controller_ = std::nullopt;
  metadata_health_ = MakeError(Reason::kStorageFailed, "A write failed.");
  const auto finding =
      Only(v1::HEALTH_FINDING_KIND_METADATA_STOPPED, v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  EXPECT_THAT(finding.message(), HasSubstr("A write failed."));
  EXPECT_THAT(finding.broker_ids(), ElementsAre(1));
}

TEST_F(ClusterHealthTest, MetadataDiffers) {
  Brokers(1);
  state_differs_ = MetadataRevision(77);
  const auto finding =
      Only(v1::HEALTH_FINDING_KIND_METADATA_DIFFERS, v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  EXPECT_THAT(finding.message(), HasSubstr("revision 77"));
}

TEST_F(ClusterHealthTest, VotersOfTheQuorum) {
  Brokers(1);
  voters_ = 1;
  EXPECT_EQ(Assess().findings_size(), 0) << "one broker can't do better";
  voters_ = 2;
  EXPECT_EQ(Only(v1::HEALTH_FINDING_KIND_QUORUM_SMALL, v1::CLUSTER_HEALTH_STATUS_DEGRADED).count(),
            2);
  voters_ = 4;
  EXPECT_EQ(Only(v1::HEALTH_FINDING_KIND_QUORUM_EVEN, v1::CLUSTER_HEALTH_STATUS_HEALTHY).count(),
            4);
  Brokers(3);
  voters_ = 1;
  Only(v1::HEALTH_FINDING_KIND_QUORUM_SMALL, v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  voters_ = 5;
  EXPECT_EQ(Assess().findings_size(), 0);
}

TEST_F(ClusterHealthTest, FencedAndStoppedBrokers) {
  Brokers(4);
  Fence(2);
  Fence(4);
  Fence(3, /*stopped_cleanly=*/true);
  const v1::GetClusterHealthResponse health = Assess();
  EXPECT_EQ(health.status(), v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  const auto fenced = Find(health, v1::HEALTH_FINDING_KIND_BROKER_FENCED);
  EXPECT_EQ(fenced.count(), 2);
  EXPECT_THAT(fenced.broker_ids(), ElementsAre(2, 4));
  EXPECT_THAT(fenced.message(), HasSubstr("Brokers 2, 4 are fenced"));
  const auto stopped = Find(health, v1::HEALTH_FINDING_KIND_BROKER_STOPPED);
  EXPECT_THAT(stopped.broker_ids(), ElementsAre(3));
  EXPECT_THAT(stopped.message(), HasSubstr("Broker 3 was stopped cleanly"));
  EXPECT_EQ(health.counts().brokers_fenced(), 3);
  EXPECT_EQ(health.counts().brokers_running(), 1);
}

TEST_F(ClusterHealthTest, DisksThatAreFullOrFailed) {
  Brokers(3);
  storage_.full = {BrokerId(2), BrokerId(3)};
  const v1::HealthFinding full =
      Only(v1::HEALTH_FINDING_KIND_STORAGE_FULL, v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  EXPECT_THAT(full.broker_ids(), ElementsAre(2, 3));
  EXPECT_THAT(full.message(), HasSubstr("Brokers 2, 3 reject writes"));
  storage_ = {.full = {}, .failed = {BrokerId(1)}};
  const v1::HealthFinding failed =
      Only(v1::HEALTH_FINDING_KIND_STORAGE_FAILED, v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  EXPECT_THAT(failed.action(), HasSubstr("restart the broker"));
}

TEST_F(ClusterHealthTest, BrokersWithoutOpenFiles) {
  Brokers(3);
  storage_.out_of_files = {BrokerId(3)};
  const v1::HealthFinding finding =
      Only(v1::HEALTH_FINDING_KIND_FILES_EXHAUSTED, v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  EXPECT_THAT(finding.message(), HasSubstr("Broker 3 has reached the limit of open files"));
  EXPECT_THAT(finding.action(), HasSubstr("ulimit -n"));
}

TEST_F(ClusterHealthTest, AClockThatOthersContradict) {
  Brokers(3);
  BrokerClock clock{.disk_full_in = std::chrono::hours(5)};
  clock.report.verdict.ahead_ms = int64_t{30} * 86'400'000;
  storage_.clocks[BrokerId(3)] = clock;
  const v1::HealthFinding finding =
      Only(v1::HEALTH_FINDING_KIND_CLOCK_CONTRADICTED, v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(3));
  EXPECT_EQ(finding.message(),
            "The clock of broker 3 is 30 days ahead of the other brokers' clocks, and its disk "
            "will be full in 5 hours. This broker deletes no records by age (retention.ms).");
  EXPECT_THAT(finding.action(), HasSubstr("catamaran broker confirm-clock ID"));
  ASSERT_EQ(finding.clocks_size(), 1);
  EXPECT_EQ(finding.clocks(0).ahead_ms(), clock.report.verdict.ahead_ms);
  // Another broker reads it from this answer.
  const BrokerClock read = FindingsFromProto(Assess()).at(0).clocks.at(BrokerId(3));
  EXPECT_EQ(read.report.verdict.ahead_ms, clock.report.verdict.ahead_ms);
  EXPECT_EQ(read.disk_full_in, clock.disk_full_in);
}

TEST_F(ClusterHealthTest, ASlowDiskIsNamedWithItsLatency) {
  Brokers(3);
  storage_.slow_disks[BrokerId(2)] = std::chrono::milliseconds(1'240);
  const v1::HealthFinding finding =
      Only(v1::HEALTH_FINDING_KIND_DISK_SLOW, v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(2));
  EXPECT_THAT(finding.message(),
              HasSubstr("The disk of broker 2 is slow: a sync takes 1.2 s. Partitions"));
  ASSERT_EQ(finding.disks_size(), 1);
  EXPECT_EQ(finding.disks(0).sync_ms(), 1'240);
}

TEST_F(ClusterHealthTest, ADirectoryThatTheOthersReject) {
  Brokers(3);
  storage_.outdated = {BrokerId(2)};
  const v1::HealthFinding finding =
      Only(v1::HEALTH_FINDING_KIND_DATA_OUTDATED, v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(2));
  EXPECT_THAT(finding.message(), HasSubstr("The data of broker 2 is outdated"));
}

TEST_F(ClusterHealthTest, AMarkedBrokerIsNamedAlsoWhenItDoesNotAnswer) {
  Brokers(3);
  Run(metadata::MarkSlowDisksCommand{{BrokerId(2)}});
  EXPECT_THAT(Only(v1::HEALTH_FINDING_KIND_DISK_SLOW, v1::CLUSTER_HEALTH_STATUS_DEGRADED).message(),
              HasSubstr("The disk of broker 2 is slow. Partitions"));
}

TEST_F(ClusterHealthTest, DrainingIsNoFault) {
  Brokers(2);
  Drain(2, true);
  const auto finding =
      Only(v1::HEALTH_FINDING_KIND_BROKER_DRAINING, v1::CLUSTER_HEALTH_STATUS_HEALTHY);
  EXPECT_EQ(finding.severity(), v1::HEALTH_SEVERITY_INFO);
  EXPECT_EQ(Assess().counts().brokers_draining(), 1);
}

TEST_F(ClusterHealthTest, APartitionAwaitsOne) {
  Brokers(3);
  Topic("cars", 2, {2});
  Topic("vans", 1, {2, 3});
  Fence(2);
  Fence(3);
  const v1::GetClusterHealthResponse health = Assess();
  EXPECT_EQ(health.status(), v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  const auto finding = Find(health, v1::HEALTH_FINDING_KIND_PARTITION_AWAITS_ONE);
  EXPECT_EQ(health.findings(0).kind(), finding.kind()) << "the gravest comes first";
  EXPECT_EQ(finding.count(), 3);
  ASSERT_EQ(finding.partitions_size(), 3);
  EXPECT_EQ(finding.partitions(0).topic(), "cars");
  EXPECT_EQ(finding.partitions(1).partition(), 1);
  EXPECT_EQ(finding.partitions(0).leader(), -1);
  EXPECT_THAT(finding.partitions(2).replicas(), ElementsAre(2, 3));
  EXPECT_EQ(health.counts().partitions_leaderless(), 3);
  EXPECT_EQ(health.findings_size(), 2) << "a partition is told of once";
}

TEST_F(ClusterHealthTest, APartitionAwaitsAll) {
  Brokers(2);
  Topic("cars", 1, {2});
  // What was acknowledged may not be on disk.
  Run(metadata::UpdateTopicConfigCommand{"cars", {{"durability", "async"}}, {}, {}});
  Restart(2);  // without a clean stop, and doesn't serve yet
  const auto finding = Find(Assess(), v1::HEALTH_FINDING_KIND_PARTITION_AWAITS_ALL);
  EXPECT_EQ(finding.count(), 1);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(2));
  Unfence(2);
  EXPECT_EQ(Assess().findings_size(), 0) << Assess().DebugString();
}

TEST_F(ClusterHealthTest, APartitionIsLost) {
  Brokers(2);
  Topic("cars", 1, {2});
  Restart(2, DirectoryId{Uuid::FromRandom(8, 8)});
  Unfence(2);
  const auto finding =
      Only(v1::HEALTH_FINDING_KIND_PARTITION_LOST, v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE);
  EXPECT_THAT(finding.message(),
              HasSubstr("every data directory with its acknowledged records was lost"));
  EXPECT_THAT(finding.action(), HasSubstr("--unclean"));
  EXPECT_THAT(finding.broker_ids(), ElementsAre(2));
  Run(metadata::ElectLeadersCommand{.topic = "cars", .partitions = {}, .unclean = true});
  EXPECT_EQ(Assess().findings_size(), 0);
}

TEST_F(ClusterHealthTest, CutLogsAwaitTheAbsentOneAndThenNameWhatIsLost) {
  Brokers(3);
  Topic("cars", 1, {1, 2, 3}, "3");
  for (int32_t id : {1, 2, 3}) Fence(id);
  const auto report = [this](int32_t id, int64_t end) {
    ComeBack(id);
    const metadata::ReportLogEndsCommand::Log log{
        .partition = {image_->FindTopic("cars")->id, PartitionIndex(0)},
        .last_epoch = LeaderEpoch(0),
        .end = Offset(end),
        .is_cut = true,
        .committed = {LeaderEpoch(0), Offset(id == 3 ? 20 : end)},
        .has_waited = true};
    Run(metadata::ReportLogEndsCommand{BrokerId(id), EpochOf(id), {log}});
  };
  report(1, 15);
  report(2, 17);
  const auto waits = Find(Assess(), v1::HEALTH_FINDING_KIND_PARTITION_AWAITS_ALL);
  EXPECT_THAT(waits.broker_ids(), ElementsAre(3));
  EXPECT_THAT(waits.action(), HasSubstr("--unclean"));
  report(3, 12);
  EXPECT_THAT(Find(Assess(), v1::HEALTH_FINDING_KIND_PARTITION_LOST).message(),
              HasSubstr("cars-0 lacks at least the offsets 17 to 19."));
}

TEST_F(ClusterHealthTest, BelowMinInSync) {
  Brokers(3);
  Topic("cars", 1, {1, 2, 3}, "2");
  Fence(2);
  Fence(3);
  const auto finding = Find(Assess(), v1::HEALTH_FINDING_KIND_PARTITION_BELOW_MIN_IN_SYNC);
  EXPECT_EQ(finding.severity(), v1::HEALTH_SEVERITY_CRITICAL);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(2, 3));
  ASSERT_EQ(finding.partitions_size(), 1);
  EXPECT_EQ(finding.partitions(0).min_in_sync_replicas(), 2);
  EXPECT_THAT(finding.partitions(0).in_sync_replicas(), ElementsAre(1));
  EXPECT_EQ(Assess().counts().partitions_below_min_in_sync(), 1);
}

TEST_F(ClusterHealthTest, UnderReplicated) {
  Brokers(3);
  Topic("cars", 1, {1, 2, 3}, "2");
  Fence(3);
  const v1::GetClusterHealthResponse health = Assess();
  EXPECT_EQ(health.status(), v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  const auto finding = Find(health, v1::HEALTH_FINDING_KIND_PARTITION_UNDER_REPLICATED);
  EXPECT_EQ(finding.severity(), v1::HEALTH_SEVERITY_WARNING);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(3));
  EXPECT_EQ(health.counts().partitions_under_replicated(), 1);
  EXPECT_EQ(health.counts().partitions_at_min_in_sync(), 1);
  EXPECT_EQ(health.counts().partitions_below_min_in_sync(), 0);
}

TEST_F(ClusterHealthTest, NotPreferred) {
  Brokers(2);
  Topic("cars", 2, {2, 1});
  Drain(2, true);
  Drain(2, false);
  const auto finding =
      Only(v1::HEALTH_FINDING_KIND_PARTITION_NOT_PREFERRED, v1::CLUSTER_HEALTH_STATUS_HEALTHY);
  EXPECT_EQ(finding.count(), 2);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(2));
  EXPECT_EQ(Assess().counts().partitions_not_preferred(), 2);
  Run(metadata::ElectLeadersCommand{});
  EXPECT_EQ(Assess().findings_size(), 0);
}

TEST_F(ClusterHealthTest, AnUpgradeIsntFinalized) {
  Brokers(1);
  feature_level_max_ = kFeatureLevel + 1;
  EXPECT_EQ(Assess().findings_size(), 0) << "the only broker understands no more";
  Restart(1, TestDirectory(), kFeatureLevel + 1);
  Unfence(1);
  const auto finding =
      Only(v1::HEALTH_FINDING_KIND_UPGRADE_NOT_FINALIZED, v1::CLUSTER_HEALTH_STATUS_HEALTHY);
  EXPECT_THAT(finding.message(),
              HasSubstr("and all brokers support " + std::to_string(kFeatureLevel + 1)));
}

TEST_F(ClusterHealthTest, ManyPartitionsAndBrokersMakeAFewLines) {
  Brokers(30);
  for (int32_t id = 2; id <= 30; ++id) Topic("t" + std::to_string(id), 300, {id});
  for (int32_t id = 2; id <= 30; ++id) Fence(id);
  const v1::GetClusterHealthResponse health = Assess();
  EXPECT_EQ(health.findings_size(), 2);
  const auto finding = Find(health, v1::HEALTH_FINDING_KIND_PARTITION_AWAITS_ONE);
  EXPECT_EQ(finding.count(), 29 * 300);
  EXPECT_EQ(finding.partitions_size(), static_cast<int>(kHealthPartitionsMax));
  EXPECT_EQ(finding.broker_ids_size(), static_cast<int>(kHealthBrokersMax));
  EXPECT_THAT(finding.message(), HasSubstr("and 9 more"));
  EXPECT_LT(health.ByteSizeLong(), 4096u);
}

TEST_F(ClusterHealthTest, TopicsOfUsersAreNamedFirst) {
  Brokers(2);
  Topic("__consumer_offsets", 50, {2});
  Topic("cars", 1, {2});
  Fence(2);
  const auto finding = Find(Assess(), v1::HEALTH_FINDING_KIND_PARTITION_AWAITS_ONE);
  EXPECT_EQ(finding.partitions(0).topic(), "cars");
}

TEST_F(ClusterHealthTest, SharesOfBrokers) {
  Brokers(3);
  Topic("cars", 2, {2, 3});
  Topic("vans", 1, {2});
  Topic("buses", 1, {3});
  ClusterTally tally = TallyCluster(*image_, {});
  EXPECT_EQ(tally.shares.size(), 3u);
  const BrokerShare two = tally.shares[BrokerId(2)];
  EXPECT_EQ(two.replicas, 3);
  EXPECT_EQ(two.in_sync, 3);
  EXPECT_EQ(two.leaders, 3);
  EXPECT_EQ(two.preferred_leaders, 3);
  EXPECT_EQ(two.movable_leaders, 2) << "nobody else holds vans";
  Drain(3, true);
  tally = TallyCluster(*image_, {});
  EXPECT_EQ(tally.shares[BrokerId(2)].movable_leaders, 0) << "who drains doesn't take over";
  Drain(3, false);
  Drain(2, true);
  tally = TallyCluster(*image_, {});
  EXPECT_EQ(tally.shares[BrokerId(2)].leaders, 1);
  EXPECT_EQ(tally.shares[BrokerId(2)].movable_leaders, 0);
  EXPECT_EQ(tally.shares[BrokerId(3)].leaders, 3);
  Fence(3);
  tally = TallyCluster(*image_, {});
  EXPECT_EQ(tally.shares[BrokerId(3)].leaderless_replicas, 1);
  EXPECT_EQ(tally.shares[BrokerId(3)].in_sync, 0);
  EXPECT_EQ(tally.preferred_offline, 1);
}

TEST_F(ClusterHealthTest, ANamedListenerThatARunningBrokerLacks) {
  Brokers(2);
  for (const int32_t id : {1, 2}) {
    Fence(id);
    Restart(id, TestDirectory(), kFeatureLevel,
            {{"client/both", Cat("b:", id)}, {id == 1 ? "kafka/outside" : "http", "a:1"}});
    Unfence(id);
  }
  const v1::HealthFinding finding = Find(Assess(), v1::HEALTH_FINDING_KIND_LISTENER_MISSING);
  EXPECT_THAT(finding.broker_ids(), ElementsAre(2));
  EXPECT_TRUE(
      finding.message().starts_with("The Kafka listener 'outside' is missing on broker 2. The cl"))
      << finding.message();
  Fence(2);
  Only(v1::HEALTH_FINDING_KIND_BROKER_FENCED, v1::CLUSTER_HEALTH_STATUS_DEGRADED);
}

TEST_F(ClusterHealthTest, TheWorstOfTheBrokersOwnFindingsDecides) {
  Brokers(2);
  auto& own = storage_.losses[HealthKind::kCertificateExpiring];
  own[BrokerId(1)] = {.severity = HealthSeverity::kWarning, .message = "Soon.", .action = "Plan."};
  Only(v1::HEALTH_FINDING_KIND_CERTIFICATE_EXPIRING, v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  own[BrokerId(2)] = {.severity = HealthSeverity::kCritical, .message = "Now.", .action = "Act."};
  const v1::HealthFinding finding = Find(Assess(), v1::HEALTH_FINDING_KIND_CERTIFICATE_EXPIRING);
  EXPECT_EQ(finding.severity(), v1::HEALTH_SEVERITY_CRITICAL);
  EXPECT_EQ(finding.message(), "Soon. Now.");
  EXPECT_EQ(finding.action(), "Act.");
}

TEST_F(ClusterHealthTest, TalliesAreKeptUntilTheRevisionMoves) {
  Brokers(1);
  TallyCache cache({});
  const auto first = cache.Of(*image_);
  EXPECT_EQ(cache.Of(*image_), first);
  Topic("cars", 3, {1});
  const auto second = cache.Of(*image_);
  EXPECT_NE(second, first);
  EXPECT_EQ(second->partitions, 3);
}

}  // namespace
}  // namespace catamaran::broker
