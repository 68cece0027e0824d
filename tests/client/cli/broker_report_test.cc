#include "client/cli/report/broker_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace catamaran::cli {
namespace {

using client::BrokerDetails;
using client::BrokerState;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

BrokerDetails Canned(int32_t id, BrokerState state) {
  BrokerDetails details;
  details.broker.broker_id = BrokerId(id);
  details.broker.address = "host" + std::to_string(id) + ":7400";
  details.broker.rack = "r\x1b[1m";
  details.broker.state = state;
  details.broker.broker_epoch = 40 + id;
  details.broker.listeners = {{"peer", "host:7402"}};
  details.broker.directory_id = DirectoryId{Uuid::FromRandom(1, 2)};
  details.broker.feature_level_min = 1;
  details.broker.feature_level_max = 3;
  details.replica_count = 1'200;
  details.in_sync_replica_count = 1'100;
  details.leader_count = 400;
  details.preferred_leader_count = 500;
  details.movable_leader_count = 390;
  return details;
}

TEST(BrokerReport, AListOfBrokers) {
  BrokerDetails stopped = Canned(2, BrokerState::kFenced);
  stopped.broker.stopped_cleanly = true;
  BrokerDetails controller = Canned(1, BrokerState::kRunning);
  controller.is_controller = true;
  const Report report = BrokerListReport({controller, stopped});
  EXPECT_THAT(report.names, ElementsAre("1", "2"));
  EXPECT_THAT(report.table, HasSubstr("fenced, stopped"));
  EXPECT_THAT(report.table, HasSubstr("controller"));
  EXPECT_THAT(report.table, HasSubstr("1,200"));
  EXPECT_THAT(report.table, Not(HasSubstr("\x1b"))) << "a rack is printed as it's safe";
  EXPECT_THAT(report.table, Not(HasSubstr("DIRECTORY")));
  EXPECT_THAT(report.wide, HasSubstr(Uuid::FromRandom(1, 2).ToString()));
  const Value* brokers = report.document.Find("brokers");
  ASSERT_NE(brokers, nullptr);
  const Value& first = (*brokers->array())[0];
  EXPECT_EQ(*first.Find("broker_epoch")->integer(), 41);
  EXPECT_EQ(*first.Find("movable_leader_count")->integer(), 390);
  EXPECT_EQ(*first.Find("rack")->string(), "r\x1b[1m") << "JSON is exact";
  EXPECT_EQ(*(*first.Find("listeners")->array())[0].Find("name")->string(), "peer");
}

TEST(BrokerReport, OneBroker) {
  BrokerDetails broker = Canned(1, BrokerState::kRunning);
  broker.leaderless_replica_count = 7;
  const Report report = BrokerDescribeReport({broker});
  EXPECT_THAT(report.table, HasSubstr("400, 390 of them can move to other brokers"));
  EXPECT_THAT(report.table, HasSubstr("7 of its partitions have no leader"));
  EXPECT_THAT(report.table, HasSubstr("peer:"));
}

TEST(BrokerReport, ADrain) {
  client::BrokerChange change{true, Canned(2, BrokerState::kDraining)};
  Report report = DrainReport({.draining = true, .dry_run = false}, change);
  EXPECT_THAT(report.table,
              HasSubstr("Broker 2 is draining.\nBroker 2 leads 400 partitions, 390 of"));
  EXPECT_EQ(report.next, "catamaran broker drain 2 --wait");
  EXPECT_EQ(*report.document.Find("outcome")->string(), "draining");
  change.broker.movable_leader_count = 0;
  report = DrainReport({.draining = true, .dry_run = false}, change);
  EXPECT_THAT(report.table, HasSubstr("leads 400 partitions. No other broker can lead them."));
  report = DrainReport({.draining = true, .dry_run = true}, change);
  EXPECT_EQ(report.table, "Would drain broker 2.\n");
  EXPECT_EQ(*report.document.Find("outcome")->string(), "would_drain");
  change.changed = false;
  report = DrainReport({.draining = false, .dry_run = false}, change);
  EXPECT_THAT(report.table, HasSubstr("Broker 2 isn't draining."));
  EXPECT_EQ(*report.document.Find("outcome")->string(), "unchanged");
}

}  // namespace
}  // namespace catamaran::cli
