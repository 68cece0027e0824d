#include "client/cli/doctor/doctor_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "client/cli/report/doctor_report.h"

namespace catamaran::cli {
namespace {

using client::CheckLevel;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr const char* kClusterId = "9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11";

std::string AddressOf(int id) { return "host" + std::to_string(id) + ":7400"; }

TEST(DoctorChecks, ANameThatGrpcDoesntKnowIsTold) {
  EXPECT_THAT(TroubleOfSilence("a.local", seconds(2), /*by_number=*/true),
              AllOf(HasSubstr("a.local"), HasSubstr("GRPC_DNS_RESOLVER=native")));
  EXPECT_THAT(TroubleOfSilence("a.local", seconds(2), /*by_number=*/false),
              HasSubstr("no broker answered within 2"));
}

BrokerFacts Broker(int id) {
  BrokerFacts broker;
  broker.id = BrokerId(id);
  broker.address = AddressOf(id);
  broker.resolution.addresses = {"10.0.0." + std::to_string(id)};
  broker.answer.took = milliseconds(2);
  broker.answer.cluster.emplace();
  broker.answer.cluster->cluster_id = kClusterId;
  broker.answer.cluster->answering_broker = BrokerId(id);
  broker.answer.cluster->version = "0.1.0";
  broker.answer.quorum.emplace();
  return broker;
}

// Three brokers. tests/broker/service has the checks that they make.
DoctorFacts Healthy() {
  DoctorFacts facts;
  MachineFacts& machine = facts.machine.emplace();
  machine.open_files = {1'024, 1'048'576};
  for (int port : {7400, 7401}) machine.ports.push_back({port, true, std::nullopt});
  DiskFacts& disk = machine.disk.emplace();
  disk.directory = "/data";
  disk.free_bytes = int64_t{60} << 30;
  disk.total_bytes = int64_t{100} << 30;
  disk.syncs = 100;
  disk.sync_median = milliseconds(1);
  disk.sync_p99 = milliseconds(4);
  disk.sync_longest = milliseconds(9);
  ClusterFacts& cluster = facts.cluster.emplace();
  cluster.cluster_id = kClusterId;
  cluster.brokers = {Broker(1), Broker(2), Broker(3)};
  cluster.bootstrap = {{AddressOf(1), cluster.brokers[0].answer},
                       {AddressOf(2), cluster.brokers[1].answer}};
  for (const char* check :
       {"broker-state", "quorum-leader", "quorum-voters", "partitions", "replication"}) {
    cluster.diagnosis.push_back({check, "", CheckLevel::kOk, "fine", ""});
  }
  return facts;
}

// Those of one check.
std::vector<Finding> FindingsOf(const DoctorFacts& facts, std::string_view check) {
  std::vector<Finding> found;
  for (const Finding& finding : Examine(facts)) {
    if (finding.check == check) found.push_back(finding);
  }
  return found;
}

// The only one of a check.
Finding Only(const DoctorFacts& facts, std::string_view check) {
  std::vector<Finding> found = FindingsOf(facts, check);
  EXPECT_EQ(found.size(), 1u) << check;
  return found.empty() ? Finding() : found[0];
}

// What isn't ok, as "check/subject".
std::vector<std::string> Troubles(const DoctorFacts& facts) {
  std::vector<std::string> troubles;
  for (const Finding& finding : Examine(facts)) {
    if (finding.level != Level::kOk) troubles.push_back(finding.check + "/" + finding.subject);
  }
  return troubles;
}

TEST(DoctorChecksTest, AHealthyClusterOnAFitMachine) {
  EXPECT_THAT(Troubles(Healthy()), IsEmpty());
  std::set<std::string> seen;
  for (const Finding& finding : Examine(Healthy())) {
    seen.insert(finding.check);
    EXPECT_FALSE(finding.found.empty()) << finding.check;
    EXPECT_TRUE(finding.advice.empty()) << finding.check;
  }
  EXPECT_EQ(seen.size(), 15u);  // all but file-system, quorum-learner, quorum-node: nothing to say
}

TEST(DoctorChecksTest, NamesAreDifferentAndWithoutFactsNothingIsFound) {
  std::set<std::string> names;
  for (const Check& check : DoctorChecks()) {
    EXPECT_TRUE(names.insert(check.name).second) << check.name;
  }
  EXPECT_THAT(Examine(DoctorFacts()), IsEmpty());
}

TEST(DoctorChecksTest, ATrashThatIsOffIsSuggested) {
  DoctorFacts facts = Healthy();
  facts.cluster->trash_retention_ms = 86'400'000;
  EXPECT_EQ(Only(facts, "trash").found, "keeps deleted topics for 1 d");
  facts.cluster->trash_retention_ms = 0;
  EXPECT_THAT(Troubles(facts), ElementsAre("trash/"));
  EXPECT_THAT(Only(facts, "trash").advice, HasSubstr("config set cluster trash.retention.ms=1d"));
}

TEST(DoctorChecksTest, AclsThatCantMatch) {
  using client::AclEffect, client::AclPattern;
  DoctorFacts facts = Healthy();
  client::Acl acl{"User:eve", client::AclOperation::kRead, client::AclResource::kTopic,
                  "payroll.", AclPattern::kPrefixed,       AclEffect::kAllow,
                  "*"};
  facts.cluster->acls = {acl};
  EXPECT_EQ(Only(facts, "acls").level, Level::kOk);
  acl.principal = "User:svc-*";
  facts.cluster->acls.insert(facts.cluster->acls.end(), 6, acl);
  facts.cluster->acls.push_back({"User:eve", acl.operation, acl.resource, "payroll.*",
                                 AclPattern::kLiteral, AclEffect::kDeny, "*"});
  const std::vector<Finding> found = FindingsOf(facts, "acls");
  ASSERT_EQ(found.size(), 6u);
  EXPECT_EQ(found[0].level, Level::kWarning);
  EXPECT_EQ(found[0].found, "can't match: deny User:eve read on topic \"payroll.*\" (literal)");
  EXPECT_THAT(found[1].advice, HasSubstr("A principal can't be a prefix"));
  EXPECT_EQ(found[5].found, "2 more ACLs can't match");
}

TEST(DoctorChecksTest, OpenFiles) {
  DoctorFacts facts = Healthy();
  facts.machine->open_files.hard = kOpenFilesWanted - 1;
  EXPECT_EQ(Only(facts, "open-files").level, Level::kWarning);
  facts.machine->open_files.hard = kOpenFilesMin - 1;
  EXPECT_EQ(Only(facts, "open-files").level, Level::kFailure);
  EXPECT_THAT(Only(facts, "open-files").advice, HasSubstr("LimitNOFILE"));
}

TEST(DoctorChecksTest, PortsTakenByWhom) {
  DoctorFacts facts = Healthy();
  facts.machine->ports = {{7400, false, Listener{12, "catamarand"}},
                          {7401, false, Listener{13, "nginx"}},
                          {7402, false, Listener{}},
                          {80, false, std::nullopt}};
  const std::vector<Finding> ports = FindingsOf(facts, "port");
  ASSERT_EQ(ports.size(), 4u);
  EXPECT_EQ(ports[0].level, Level::kOk);
  EXPECT_EQ(ports[1].level, Level::kFailure);
  EXPECT_EQ(ports[1].found, "used by nginx (pid 13)");
  EXPECT_THAT(ports[2].found, HasSubstr("another user"));
  EXPECT_EQ(ports[3].level, Level::kFailure);
}

TEST(DoctorChecksTest, DiskSpace) {
  DoctorFacts facts = Healthy();
  facts.machine->disk->free_bytes = int64_t{14} << 30;
  EXPECT_EQ(Only(facts, "disk-space").level, Level::kWarning);
  EXPECT_EQ(Only(facts, "disk-space").found, "14.0 GiB of 100 GiB free (14 %)");
  facts.machine->disk->free_bytes = kFreeBytesMin - 1;
  EXPECT_EQ(Only(facts, "disk-space").level, Level::kFailure);
  facts.machine->disk->trouble = "/data is no directory";
  EXPECT_EQ(Only(facts, "disk-space").level, Level::kFailure);
  EXPECT_THAT(FindingsOf(facts, "disk-sync"), IsEmpty());
}

TEST(DoctorChecksTest, DiskSync) {
  DoctorFacts facts = Healthy();
  facts.machine->disk->sync_p99 = kSyncP99Wanted + milliseconds(1);
  EXPECT_EQ(Only(facts, "disk-sync").level, Level::kWarning);
  facts.machine->disk->sync_p99 = kSyncP99Max + milliseconds(1);
  EXPECT_EQ(Only(facts, "disk-sync").level, Level::kFailure);
  facts.machine->disk->sync_trouble = "no file can be made in it: Permission denied";
  EXPECT_THAT(Only(facts, "disk-sync").found, HasSubstr("Permission denied"));
  for (const char* file_system : {"tmpfs", "nfs", "fuse"}) {
    facts.machine->disk->file_system = file_system;
    EXPECT_EQ(Only(facts, "file-system").level, Level::kWarning);
  }
}

TEST(DoctorChecksTest, NoBrokerAnswers) {
  DoctorFacts facts;
  facts.cluster.emplace();
  facts.cluster->bootstrap = {{"host1:7400", {"Connection refused", {}, {}, {}}}};
  EXPECT_THAT(Troubles(facts), ElementsAre("bootstrap/host1:7400"));
  EXPECT_EQ(Only(facts, "bootstrap").level, Level::kFailure);
}

TEST(DoctorChecksTest, OneOfTheFirstAddressesIsDown) {
  DoctorFacts facts = Healthy();
  facts.cluster->bootstrap[0].answer.trouble = "Connection refused";
  const std::vector<Finding> bootstrap = FindingsOf(facts, "bootstrap");
  ASSERT_EQ(bootstrap.size(), 2u);
  EXPECT_EQ(bootstrap[0].level, Level::kWarning);
  EXPECT_EQ(bootstrap[1].level, Level::kOk);
}

TEST(DoctorChecksTest, AdvertisedNames) {
  DoctorFacts facts = Healthy();
  std::vector<BrokerFacts>& brokers = facts.cluster->brokers;
  brokers[0].resolution = {{}, "Name or service not known"};
  brokers[1].resolution.addresses = {"127.0.0.1", "::1"};
  brokers[2].resolution.addresses = {"0.0.0.0"};
  std::vector<Finding> names = FindingsOf(facts, "advertised-name");
  ASSERT_EQ(names.size(), 3u);
  EXPECT_EQ(names[0].found, "host1:7400: Name or service not known");
  for (const Finding& name : names) EXPECT_EQ(name.level, Level::kFailure) << name.subject;
  // Whoever asks on the broker's own machine may well get its own loopback.
  facts.cluster->from_own_machine = true;
  EXPECT_EQ(FindingsOf(facts, "advertised-name")[1].level, Level::kOk);
  brokers[1].address = "";
  EXPECT_EQ(FindingsOf(facts, "advertised-name")[1].level, Level::kFailure);
}

TEST(DoctorChecksTest, ABrokerIsDown) {
  DoctorFacts facts = Healthy();
  facts.cluster->brokers[1].answer = {"Connection refused", {}, {}, {}};
  facts.cluster->diagnosis[0] = {"broker-state", "broker 2", CheckLevel::kFailure, "fenced"};
  facts.cluster->diagnosis[2].level = CheckLevel::kWarning;
  EXPECT_THAT(Troubles(facts),
              ElementsAre("reachable/broker 2", "broker-state/broker 2", "quorum-voters/"));
  EXPECT_EQ(Only(facts, "identity").found, std::string("2 brokers of cluster ") + kClusterId);
}

TEST(DoctorChecksTest, AnAddressLeadsElsewhere) {
  DoctorFacts facts = Healthy();
  facts.cluster->brokers[0].answer.cluster->answering_broker = BrokerId(3);
  facts.cluster->brokers[1].answer.cluster->cluster_id = "another";
  const std::vector<Finding> identity = FindingsOf(facts, "identity");
  ASSERT_EQ(identity.size(), 2u);
  EXPECT_EQ(identity[0].found, "host1:7400 belongs to broker 3");
  EXPECT_EQ(identity[1].found, "host2:7400 belongs to a broker of cluster another");
  EXPECT_EQ(identity[1].level, Level::kFailure);
}

TEST(DoctorChecksTest, VersionsDiffer) {
  DoctorFacts facts = Healthy();
  facts.cluster->brokers[2].answer.cluster->version = "0.2.0";
  EXPECT_EQ(Only(facts, "version").level, Level::kWarning);
  EXPECT_EQ(Only(facts, "version").found, "0.1.0 (1, 2), 0.2.0 (3)");
}

TEST(DoctorChecksTest, NamesEachGrpcAndItsHoles) {
  DoctorFacts facts = Healthy();
  for (BrokerFacts& broker : facts.cluster->brokers) broker.answer.cluster->grpc_version = "1.83.1";
  EXPECT_EQ(Only(facts, "grpc-version").found, "1.83.1");
  facts.cluster->brokers[1].answer.cluster->grpc_version = "1.51.1";
  facts.cluster->brokers[2].answer.cluster->grpc_version = "";
  EXPECT_EQ(Only(facts, "grpc-version").found,
            "1.51.1 (2), 1.83.1 (1), unknown (3); 1.51 has known holes (SECURITY.md)");
  EXPECT_EQ(Only(facts, "grpc-version").level, Level::kOk);
}

TEST(DoctorChecksTest, NoLeader) {
  DoctorFacts facts = Healthy();
  facts.cluster->diagnosis = {{"quorum-leader", "", CheckLevel::kFailure, "I know none."}};
  facts.cluster->quorum_trouble = "There is no leader.";
  const Finding leader = Only(facts, "quorum-leader");
  EXPECT_EQ(leader.level, Level::kFailure);
  EXPECT_EQ(leader.found, "There is no leader.");
  EXPECT_THAT(leader.advice, HasSubstr("recover-quorum --help"));
  EXPECT_THAT(FindingsOf(facts, "quorum-voters"), IsEmpty());
}

TEST(DoctorChecksTest, WhatNodesSayOfThemselves) {
  DoctorFacts facts = Healthy();
  facts.cluster->brokers[0].answer.quorum->storage_full = true;
  facts.cluster->brokers[1].answer.quorum->removed = true;
  facts.cluster->brokers[2].answer.quorum->failure = "a sync failed";
  facts.cluster->brokers[2].answer.quorum->last_refusal = "another cluster";
  facts.cluster->brokers[2].answer.quorum->founding = "waits for 2@b:7402";
  facts.cluster->diagnosis.push_back({"quorum-node", "", CheckLevel::kWarning, "a change"});
  const std::vector<Finding> nodes = FindingsOf(facts, "quorum-node");
  ASSERT_EQ(nodes.size(), 6u);
  EXPECT_THAT(nodes[0].found, HasSubstr("full"));
  EXPECT_EQ(nodes[4].level, Level::kWarning);
  EXPECT_EQ(nodes[5].level, Level::kWarning);
}

TEST(DoctorChecksTest, TheBrokersResultsStandInTheOrderOfTheChecks) {
  DoctorFacts facts = Healthy();
  facts.cluster->brokers[0].kafka_address = "host1:9092";
  facts.cluster->brokers[0].kafka_trouble = "Connection refused";
  facts.cluster->diagnosis = {{"newer", "x", CheckLevel::kUnknown},
                              {"settings", "", CheckLevel::kWarning},
                              {"partitions", "no leader", CheckLevel::kFailure}};
  EXPECT_THAT(Troubles(facts), ElementsAre("partitions/no leader", "kafka-address/broker 1",
                                           "settings/", "newer/x"));
  facts.cluster->diagnosis.clear();
  facts.cluster->diagnosis_trouble = "no answer";
  EXPECT_EQ(Only(facts, "partitions").level, Level::kFailure);
}

TEST(DoctorReportTest, AWarningIsHealthyAFailureIsNot) {
  DoctorFacts facts = Healthy();
  facts.cluster->brokers[2].answer.cluster->version = "0.2.0";
  std::vector<Finding> findings = Examine(facts);
  EXPECT_TRUE(IsHealthy(findings));
  Report report = DoctorReport(findings);
  EXPECT_THAT(report.table,
              AllOf(HasSubstr("warning: version\n  Finish the upgrade"),
                    HasSubstr("Healthy: 0 failures, 1 warning, "), Not(HasSubstr("failure:"))));
  EXPECT_EQ(report.names, std::vector<std::string>{"version"});
  EXPECT_EQ(*report.document.Find("healthy")->boolean(), true);

  facts.cluster->brokers[0].answer.trouble = "no\x1b answer";
  findings = Examine(facts);
  EXPECT_FALSE(IsHealthy(findings));
  report = DoctorReport(findings);
  EXPECT_THAT(report.table,
              AllOf(HasSubstr("failure: reachable, broker 1\n"),
                    HasSubstr("Unhealthy: 1 failure, 1 warning, "), HasSubstr("no\\x1b answer")));
  EXPECT_EQ(*report.document.Find("failures")->integer(), 1);
  const Value::Array& checks = *report.document.Find("checks")->array();
  EXPECT_EQ(checks.size(), findings.size());
  EXPECT_EQ(*checks[0].Find("level")->string(), "ok");
}

TEST(DoctorReportTest, EachQueueHasItsRow) {
  const Report report = DoctorReport(
      {{"work", "", Level::kWarning, "Queue 'a' is held up. It waits. Queue 'b' is held up.", ""}});
  EXPECT_THAT(report.table, AllOf(HasSubstr("  Queue 'a' is held up. It waits.\nwarning  work"),
                                  HasSubstr("  Queue 'b' is held up.\n"), HasSubstr("1 warning")));
  EXPECT_EQ(report.document.Find("checks")->array()->size(), 1u);
}

TEST(DoctorReportTest, OneCauseIsToldOnce) {
  DoctorFacts facts = Healthy();
  facts.cluster->bootstrap.assign(3, {});
  int port = 0;
  for (AddressFacts& each : facts.cluster->bootstrap) {
    each.address = Cat("h:", ++port);
    each.answer.trouble = Cat("TLS with ", each.address, " failed");
    each.answer.advice = "Set the CA.";
  }
  const std::string table = DoctorReport(Examine(facts)).table;
  EXPECT_EQ(table.find("TLS with"), table.rfind("TLS with"));
  EXPECT_EQ(table.find("Set the CA."), table.rfind("Set the CA."));
  EXPECT_THAT(table, HasSubstr("failure: bootstrap, h:1, h:2, h:3\n  Set the CA."));
}

}  // namespace
}  // namespace catamaran::cli
