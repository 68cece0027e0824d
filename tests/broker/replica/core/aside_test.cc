// Two replicas: committed records are copied aside before a truncation that nothing explains.
#include "storage/aside.h"

#include <algorithm>

#include "gtest/gtest.h"
#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

// Both have offset 0. Only the first has offsets 1 and 2, and has committed them.
void CommitOnTheFirstAlone(Pair& pair) {
  pair.Configure(ReplicaConfig());
  pair.Write("both", "0");
  pair.Run(5);
  pair.Connect(false);
  pair.Write("first", "1");
  pair.Write("first", "2");
  ASSERT_EQ(pair.core(kFirst).view().high_watermark, Offset(3));
  ASSERT_EQ(pair.core(kSecond).log()->end(), Offset(1));
}

void ExpectTruncatedAndKeptAside(Pair& pair) {
  EXPECT_EQ(pair.core(kFirst).log()->end(), Offset(1));
  EXPECT_TRUE(pair.core(kFirst).copying());
  const absl::StatusOr<storage::Aside> aside = storage::ListAside(pair.disk(kFirst));
  ASSERT_TRUE(aside.ok()) << aside.status();
  ASSERT_EQ(aside->logs.size(), 1u) << "the committed records weren't kept aside once";
  EXPECT_EQ(aside->logs[0].start, Offset(1));
  EXPECT_EQ(aside->logs[0].end, Offset(3));
  EXPECT_EQ(pair.kept_as_lost, 1);
}

// P17 in docs/invariants.md.
TEST(ReplicaAsideTest, AFollowerKeepsCommittedRecordsBeforeItTruncatesThem) {
  Pair pair;
  CommitOnTheFirstAlone(pair);
  pair.Lead(kSecond);
  pair.Connect(true);
  ExpectTruncatedAndKeptAside(pair);
}

TEST(ReplicaAsideTest, WhatItCommitsAfterTheCopyIsKeptToo) {
  Pair pair;
  CommitOnTheFirstAlone(pair);
  pair.Lead(kSecond);
  pair.holds_job = kFirst;
  pair.Connect(true);
  pair.Connect(false);
  pair.Lead(kFirst);
  pair.FinishHeldJob();
  pair.Write("first", "3");
  pair.Lead(kSecond);
  pair.Connect(true);
  EXPECT_EQ(pair.core(kFirst).log()->end(), Offset(1));
  const absl::StatusOr<storage::Aside> aside = storage::ListAside(pair.disk(kFirst));
  ASSERT_TRUE(aside.ok()) << aside.status();
  ASSERT_EQ(aside->logs.size(), 2u);
  EXPECT_EQ(std::max(aside->logs[0].end, aside->logs[1].end), Offset(4));
}

TEST(ReplicaAsideTest, NothingIsKeptAfterAnUncleanElection) {
  Pair pair;
  CommitOnTheFirstAlone(pair);
  pair.LeadUncleanly(kSecond);
  pair.Connect(true);
  EXPECT_EQ(pair.core(kFirst).log()->end(), Offset(1));
  const absl::StatusOr<storage::Aside> aside = storage::ListAside(pair.disk(kFirst));
  ASSERT_TRUE(aside.ok()) << aside.status();
  EXPECT_TRUE(aside->empty());
}

TEST(ReplicaAsideTest, AnUncleanElectionBeforeTheRecordsDoesNotExplainTheirLoss) {
  Pair pair;
  pair.LeadUncleanly(kFirst);
  CommitOnTheFirstAlone(pair);
  pair.Lead(kSecond);
  pair.Connect(true);
  ExpectTruncatedAndKeptAside(pair);
}

TEST(ReplicaAsideTest, NothingIsTruncatedUntilTheCopySucceeds) {
  Pair pair;
  CommitOnTheFirstAlone(pair);
  pair.Lead(kSecond);
  pair.disk(kFirst).FailNext(sim::SimDiskOperation::kWrite, 1, storage::kAsideDirectory);
  pair.failures_expected = 1;
  pair.Connect(true);
  EXPECT_EQ(pair.failures_expected, 0);
  EXPECT_EQ(pair.core(kFirst).log()->end(), Offset(3));
  pair.Run(1, kKeepAsideAgainAfter);
  ExpectTruncatedAndKeptAside(pair);
}

}  // namespace
}  // namespace catamaran::broker
