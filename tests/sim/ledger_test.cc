// The checker of transactions excuses only what its first exception covers
// (transactions/README.md).
#include "tests/sim/transactions/ledger.h"

#include <gtest/gtest.h>

namespace catamaran::sim {
namespace {

TEST(LedgerTest, ALateEndTxnExcusesOnlyTheTransactionThatItCanMeet) {
  World world(1);
  const Plan plan;
  History history(world, plan);
  Coverage coverage;
  Ledger ledger({.world = &world, .history = &history, .coverage = &coverage}, /*cuts=*/nullptr);
  const TopicPlan accounts = {.name = kAccounts, .partitions = kAccountPartitions};
  ledger.OnCreated(accounts, TopicId{Uuid::FromRandom(1, 2)});

  Ledger::Transaction* const met = ledger.Begin("p", "TV1", &world.random());
  met->meets_late_request = true;
  ledger.OnCommitted(met, "a reader got it");
  ledger.OnAborted(met, "its producer aborted it");
  ledger.OnCommitted(met, "a reader got it");
  EXPECT_EQ(history.violation(), "");
  EXPECT_EQ(coverage["transactions: exception for a late EndTxn"], 1u);

  ledger.OnCommitted(ledger.Begin("p", "TV1", &world.random()), "a reader got it");
  EXPECT_EQ(history.violation(), "transaction 1 (TV1 p) is undecided, but a reader got it");
}

}  // namespace
}  // namespace catamaran::sim
