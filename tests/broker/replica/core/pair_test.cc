// Two replicas: what was deleted never comes back, whoever leads (invariants.md P15, P16), and a
// follower catches up gently.
#include "tests/broker/replica/core/pair.h"

#include <algorithm>
#include <set>
#include <string>

#include "base/error.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

// Until compaction has taken the tombstones, too.
void ForgetDeletions(Pair& pair) {
  for (int i = 0; i < 30; ++i) {
    pair.Write("filler", std::string(200, 'f'));
    pair.Run(5);
  }
}

TEST(ReplicaCompactionTest, ALateFollowerDoesNotBringBackWhatWasDeleted) {
  Pair pair;
  pair.Write("k", "old");
  pair.Write("other", "1");
  pair.Run(5);
  ASSERT_EQ(pair.core(kSecond).log()->end(), Offset(2));
  pair.Connect(false);
  pair.Write("k", std::nullopt);
  ForgetDeletions(pair);
  ASSERT_GE(pair.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(3))
      << "the tombstone is still there";
  ASSERT_EQ(pair.ValuesOf(kSecond).count("k"), 1u);
  pair.Connect(true);
  pair.Run(20);
  EXPECT_EQ(pair.core(kSecond).log()->end(), pair.core(kFirst).log()->end());
  EXPECT_EQ(pair.ValuesOf(kSecond), pair.ValuesOf(kFirst));
  EXPECT_EQ(pair.ValuesOf(kSecond).count("k"), 0u);

  // It goes on from there, and as a leader tells the same.
  pair.Connect(false);
  pair.Write("other", "2");
  pair.Connect(true);
  pair.Run(20);
  pair.Lead(kSecond);
  pair.Write("last", "3");
  pair.Run(20);
  EXPECT_EQ(pair.ValuesOf(kSecond), pair.ValuesOf(kFirst));
  EXPECT_EQ(pair.ValuesOf(kFirst).at("other"), "2");
}

TEST(ReplicaTellTest, AFollowerWithoutReadersLearnsTheHighWatermarkLater) {
  for (const bool readers : {true, false}) {
    Pair pair;
    ReplicaConfig config;
    config.followers_serve_readers = readers;
    pair.Configure(config);
    pair.Admit();
    pair.Produce("k", "v", [](const absl::StatusOr<ProduceOutcome>&) {});
    pair.Run(2, kTellFollowersAfter);
    EXPECT_EQ(pair.core(kSecond).view().high_watermark, Offset(readers ? 1 : 0));
    pair.Run(1, kTellUnreadFollowersAfter);
    EXPECT_EQ(pair.core(kSecond).view().high_watermark, Offset(1));
  }
}

TEST(ReplicaTellTest, TheLeaderDoesNotWakeBeforeItTellsAFollower) {
  Pair pair;
  ReplicaConfig config;
  config.followers_serve_readers = false;
  pair.Configure(config);
  pair.Admit();
  pair.Produce("k", "v", [](const absl::StatusOr<ProduceOutcome>&) {});
  pair.Run(1, milliseconds(1));
  ASSERT_EQ(pair.core(kFirst).view().high_watermark, Offset(1));
  EXPECT_GT(pair.core(kFirst).next_deadline(), pair.now().mono + kTellFollowersAfter);
}

TEST(ReplicaTellTest, PartitionsWrittenAtDifferentTimesTellTheirFollowersTogether) {
  std::set<MonotonicTime> moments;
  for (int later = 0; later < 10; ++later) {
    Pair pair;
    ReplicaConfig config;
    config.followers_serve_readers = false;
    pair.Configure(config);
    pair.Admit();
    pair.Run(later, milliseconds(1));
    pair.Produce("k", "v", [](const absl::StatusOr<ProduceOutcome>&) {});
    pair.Run(1, milliseconds(1));
    moments.insert(pair.core(kFirst).next_deadline());
    EXPECT_LE(pair.core(kFirst).next_deadline(), pair.now().mono + kTellUnreadFollowersAfter);
  }
  EXPECT_LE(moments.size(), 2u);
}

TEST(ReplicaCacheTest, AFollowerWithoutReadersLeavesTheTailCacheToLeaders) {
  for (const bool readers : {true, false}) {
    Pair pair;
    ReplicaConfig config;
    config.followers_serve_readers = readers;
    pair.Configure(config);
    pair.Admit();
    pair.Write("k", "v");
    pair.Run(5);
    const auto is_cached = [&pair](BrokerId id) {
      auto* const log = const_cast<storage::PartitionLog*>(pair.core(id).log());
      return log->PlanRead(Offset(0), 1 << 20, log->end())->in_memory();
    };
    EXPECT_TRUE(is_cached(kFirst));
    EXPECT_EQ(is_cached(kSecond), readers);
    EXPECT_EQ(pair.ValuesOf(kSecond).at("k"), "v");
  }
}

// The shard checks an idle replica less often, and a follower that lags is found by such a check.
TEST(ReplicaIdleTest, OnlyWhileAllAreInSyncAndConnectedAndNothingIsInFlight) {
  Pair pair;
  pair.Configure(ReplicaConfig());
  const auto idle = [&pair] { return pair.core(kFirst).is_idle() + pair.core(kSecond).is_idle(); };
  EXPECT_EQ(idle(), 0);
  pair.Admit();
  EXPECT_EQ(idle(), 2);

  pair.far_apart = true;
  pair.Produce("k", "v", [](const absl::StatusOr<ProduceOutcome>&) {});
  EXPECT_FALSE(pair.core(kFirst).is_idle());
  pair.Run(1);
  EXPECT_FALSE(pair.core(kFirst).is_idle());
  pair.Run(10);
  EXPECT_EQ(idle(), 2);

  pair.Connect(false);
  EXPECT_EQ(idle(), 0);
  pair.Connect(true);
  EXPECT_EQ(idle(), 2);
}

TEST(ReplicaCompactionTest, DeletionsStayWithoutAConfirmedClock) {
  Pair pair;
  pair.ConfirmClock(false);
  pair.Write("k", "old");
  pair.Write("k", std::nullopt);
  ForgetDeletions(pair);
  EXPECT_EQ(pair.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(0));
  pair.ConfirmClock(true);
  ForgetDeletions(pair);
  EXPECT_GE(pair.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(2));
}

TEST(ReplicaCompactionTest, NoStepStartsDuringADelay) {
  Pair pair;
  pair.Write("k", "old");
  pair.core(kFirst).DelayCompaction(kNever);
  pair.Write("k", "new");
  ForgetDeletions(pair);
  EXPECT_FALSE(pair.core(kFirst).log()->compactor().is_compacted());
  EXPECT_TRUE(pair.core(kSecond).log()->compactor().is_compacted());
}

// Who was told to begin anew and never heard of it has to be told again.
TEST(ReplicaCompactionTest, ALostAnswerDoesNotBringBackWhatWasDeleted) {
  Pair pair;
  pair.Write("k", "old");
  pair.Run(5);
  pair.Connect(false);
  pair.Write("k", std::nullopt);
  ForgetDeletions(pair);
  ASSERT_GE(pair.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(2))
      << "the tombstone is still there";
  pair.answers_lost = 1;
  pair.Connect(true);
  ASSERT_EQ(pair.answers_lost, 0);
  pair.Connect(false);
  pair.Connect(true);
  pair.Run(20);
  EXPECT_EQ(pair.ValuesOf(kSecond), pair.ValuesOf(kFirst));
  EXPECT_EQ(pair.ValuesOf(kSecond).count("k"), 0u);
}

// The second has copied a log while it was compacted: it knows of holes up to its end, and still
// has a value and its deletion. Who copies from there and misses the deletion begins anew.
TEST(ReplicaCompactionTest, ADeletionThatIsForgottenBelowAHoleCounts) {
  Pair pair;
  pair.Connect(false);
  pair.StopCompacting(kSecond);
  ReplicaConfig keeps_tombstones = Compacted();
  keeps_tombstones.log.delete_retention_ms = 3'600'000;
  pair.core(kFirst).SetConfig(keeps_tombstones, pair.now());
  pair.Produce("k", "old", nullptr);
  const auto produce = [&pair](int count, const std::string& key) {
    for (int i = 0; i < count; ++i) {
      pair.Produce(key + std::to_string(i % 6), std::string(60'000, 'b'), nullptr);
    }
  };
  produce(6, "big");
  pair.Produce("k", std::nullopt, nullptr);
  produce(12, "twice");
  pair.ConnectForOneMessage();
  ASSERT_EQ(pair.ValuesOf(kSecond).count("k"), 1u);
  pair.Run(50);
  ASSERT_EQ(pair.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(0))
      << "a deletion has gone already";
  pair.Connect(true);
  pair.Run(20);
  ASSERT_GT(pair.core(kSecond).log()->compactor().tombstones_complete_from(), Offset(8))
      << "it has copied no hole";

  pair.Connect(false);
  pair.Wipe(kFirst);
  pair.Lead(kSecond);
  pair.ConnectForOneMessage();
  ASSERT_EQ(pair.ValuesOf(kFirst).count("k"), 1u);
  pair.CompactAll();
  for (int i = 0; i < 10; ++i) {
    pair.Write("filler", std::string(200, 'f'));
    pair.Run(5);
  }
  pair.Connect(true);
  pair.Run(50);
  EXPECT_EQ(pair.core(kFirst).log()->end(), pair.core(kSecond).log()->end());
  EXPECT_TRUE(pair.ValuesOf(kFirst) == pair.ValuesOf(kSecond));
  EXPECT_EQ(pair.ValuesOf(kFirst).count("k"), 0u);
}

TEST(ReplicaCompactionTest, WhatAFollowerHasYetToCopyStaysTold) {
  Pair pair;
  for (int i = 0; i < 40; ++i) {
    pair.Write("k" + std::to_string(i % 5), std::string(100, 'v'));
    pair.Write("k" + std::to_string((i + 2) % 5), std::nullopt);
  }
  // Each run needs something new, and the tombstones go with the one after theirs.
  for (int i = 0; i < 10; ++i) {
    pair.Write("end" + std::to_string(i), std::string(200, 'e'));
    pair.Run(10);
  }
  EXPECT_GT(pair.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(0));
  EXPECT_GT(pair.core(kSecond).log()->compactor().tombstones_complete_from(), Offset(0))
      << "each compacts its own";
  EXPECT_EQ(pair.ValuesOf(kSecond), pair.ValuesOf(kFirst));
}

TEST(ReplicaCompactionTest, AReadThatNobodyWaitsForGivesBackWhatItReserved) {
  Pair pair;
  pair.Connect(false);
  for (int i = 0; i < 12; ++i) pair.Write("k" + std::to_string(i), std::string(1 << 20, 'v'));
  pair.loses_readers = true;
  pair.Connect(true);
  EXPECT_GT(pair.readers_lost, 0);
  EXPECT_EQ(pair.TakeBudget(), Pair::kBudget);
}

// Records that were too old when they came stay for their time, whoever leads.
TEST(ReplicaRetentionTest, RestoredHistoryOutlivesItsLeader) {
  Pair pair;
  ReplicaConfig config;
  config.log.segment_bytes = 300;
  config.log.retention_ms = 60'000;
  pair.Configure(config);
  pair.Admit();
  for (int i = 0; i < 10; ++i) pair.Write("k", std::string(100, 'x'));  // of 1970
  const auto start = [&pair](BrokerId id) { return pair.core(id).log()->log_start(); };
  pair.Run(300);
  EXPECT_EQ(start(kFirst), Offset(0));
  pair.Lead(kSecond, /*both=*/true);
  pair.Run(200);
  EXPECT_EQ(start(kSecond), Offset(0)) << "not a minute since";
  pair.Run(200);
  EXPECT_EQ(start(kSecond), Offset(10));
  EXPECT_EQ(start(kFirst), Offset(10));
}

// A follower with damage waits to be copied anew. But then its leader is lost, and it's the only
// one that may lead: what it has is better than nothing.
TEST(ReplicaDamageTest, TheLastOneInSyncServesWhatItHas) {
  Pair pair;
  for (int i = 0; i < 10; ++i) pair.Write("k" + std::to_string(i), std::string(100, 'v'));
  pair.Run(20);
  ASSERT_TRUE(pair.disk(kSecond).FlipBit("t-0/00000000000000000000.log", 150, 3));
  pair.GiveUp(kSecond);
  pair.Lead(kSecond);
  pair.Write("new", "1");
  EXPECT_TRUE(pair.core(kSecond).log()->health().ok());
}

// Its reader would give up, or go on behind records that are there again in a moment.
TEST(ReplicaDamageTest, AReaderWaitsForWhoMayHaveWhatIsDamaged) {
  Pair pair;
  for (int i = 0; i < 10; ++i) pair.Write("k" + std::to_string(i), std::string(100, 'v'));
  pair.Run(20);
  pair.Restart(kFirst);  // nothing is in memory any more
  pair.Connect(false);
  pair.Lead(kFirst);
  ASSERT_TRUE(pair.disk(kFirst).FlipBit("t-0/00000000000000000000.log", 150, 3));
  pair.Read(kFirst, Offset(0));
  EXPECT_EQ(ReasonOf(pair.read), Reason::kOverloaded) << pair.read;
}

TEST(ReplicaDamageTest, AReaderDoesNotWaitForAFollowerThatNeedsTheSameRecords) {
  Pair pair;
  pair.Connect(false);
  for (int i = 0; i < 10; ++i) pair.Write("k" + std::to_string(i), std::string(100, 'v'));
  pair.Run(20);
  pair.Restart(kFirst);
  pair.Lead(kFirst);
  ASSERT_TRUE(pair.disk(kFirst).FlipBit("t-0/00000000000000000000.log", 150, 3));
  pair.Connect(true);
  pair.Read(kFirst, Offset(0));
  EXPECT_EQ(ReasonOf(pair.read), Reason::kCorruptLog) << pair.read;
}

TEST(ReplicaDamageTest, WhoGivesItsLogUpHasABetterLeader) {
  Pair pair;
  for (int i = 0; i < 10; ++i) pair.Write("k" + std::to_string(i), std::string(100, 'v'));
  pair.Run(20);
  ASSERT_TRUE(pair.disk(kSecond).FlipBit("t-0/00000000000000000000.log", 150, 3));
  pair.GiveUp(kSecond);
  pair.Run(5);
  EXPECT_TRUE(pair.core(kSecond).needs_rebuild());

  // But if its leader is lost before it began anew, the two change their parts.
  pair.Lead(kSecond);
  EXPECT_FALSE(pair.core(kSecond).is_dispensable());
  pair.Connect(false);
  pair.GiveUp(kFirst);
  pair.Run(5);
  ASSERT_EQ(ReasonOf(pair.core(kFirst).log()->health()), Reason::kCorruptLog);
  EXPECT_FALSE(pair.core(kFirst).needs_rebuild()) << "it may have what its leader lacks";
}

// It can't be mended in place, and the other has it: readers are to go there.
TEST(ReplicaDamageTest, AWholeLogIsGivenUpWhereTheOtherIsCompacted) {
  Pair pair;
  pair.StopCompacting(kFirst);
  for (int i = 0; i < 10; ++i) pair.Write("k" + std::to_string(i), std::string(100, 'v'));
  pair.Run(20);
  pair.Admit();
  ASSERT_TRUE(pair.disk(kFirst).FlipBit("t-0/00000000000000000000.log", 150, 3));
  for (int i = 0; i < 20; ++i) {
    pair.core(kFirst).Scrub(pair.now());
    pair.Run(1);
  }
  EXPECT_EQ(ReasonOf(pair.core(kFirst).log()->health()), Reason::kCorruptLog);
  pair.DeleteBefore(Offset(1));
  EXPECT_EQ(ReasonOf(pair.deletion), Reason::kLeaderUnknown) << "the next leader can do that";
}

TEST(ReplicaDamageTest, ALeaderThatNobodyReplacesTriesItsDiskAgain) {
  Pair pair;
  pair.Write("k", "v");
  pair.Run(5);
  pair.disk(kFirst).FailNext(sim::SimDiskOperation::kRead, 1, "t-0/");
  pair.Restart(kFirst);
  pair.Run(5);
  EXPECT_EQ(pair.core(kFirst).phase(), ReplicaPhase::kServing);
}

// Seed 702258: nothing was written afterwards, so the follower never noticed what it lacked.
TEST(ReplicaDamageTest, AFollowerEndsEqualIfItsTruncationMeetsDamage) {
  constexpr uint64_t kMagicPosition = 16;
  Pair pair;
  pair.Configure(ReplicaConfig());
  pair.Write("a", "1");
  const auto second_batch = static_cast<uint64_t>(pair.core(kFirst).log()->stats().size_bytes);
  pair.Write("b", "2");
  pair.Write("c", "3");
  pair.Run(5);
  pair.Connect(false);
  pair.Write("first", "4");
  pair.LeadUncleanly(kSecond);
  ASSERT_TRUE(
      pair.disk(kFirst).FlipBit("t-0/00000000000000000000.log", second_batch + kMagicPosition, 3));
  pair.failures_expected = 1;
  pair.Connect(true);
  pair.Run(30);
  EXPECT_TRUE(pair.core(kFirst).copying());
  EXPECT_EQ(pair.core(kFirst).log()->end(), Offset(3));
  EXPECT_EQ(pair.ValuesOf(kFirst), pair.ValuesOf(kSecond));
}

// Seed 7200000085: those who read from the follower waited for it.
TEST(ReplicaHighWatermarkTest, IsToldWhereNothingIsWritten) {
  Pair pair;
  pair.refusal = absl::OkStatus();  // which shows in the metadata, by Admit()
  pair.SetMinimum(2);
  pair.Produce(
      "a", "1", [](const absl::StatusOr<ProduceOutcome>&) {}, Acks::kLeader);
  pair.Run(20);
  ASSERT_EQ(pair.core(kSecond).log()->end(), Offset(1));
  ASSERT_EQ(pair.core(kFirst).view().high_watermark, Offset(0));
  pair.Admit();
  EXPECT_EQ(pair.core(kFirst).view().high_watermark, Offset(1));
  EXPECT_EQ(pair.core(kSecond).view().high_watermark, Offset(1));
}

// Seed 1000001187: a follower waited for ever for copies of a session that its leader had ended.
TEST(ReplicaSessionTest, AFormerOneOfTheSameNumberEndsAlone) {
  Pair pair;
  pair.Write("a", "1");
  pair.Run(5);
  const uint64_t session = pair.core(kSecond).follow_session();
  ASSERT_NE(session, 0u);
  pair.EndFormerSession(session);
  pair.Write("b", "2");
  pair.Run(5);
  EXPECT_EQ(pair.core(kSecond).log()->end(), Offset(2));
}

// Only the leader of the follower's epoch can say where the logs diverge (P7 in
// docs/invariants.md).
TEST(ReplicaSessionTest, BeginsOnlyInTheLeadersEpoch) {
  Pair pair;
  pair.Lead(kFirst);  // in epoch 2
  uint64_t session = pair.core(kSecond).follow_session();
  const auto is_answered = [&](int32_t epoch) {
    ReplicaCore& leader = pair.core(kFirst);
    const FollowRequest request{++session, LeaderEpoch(epoch), /*partition_epoch=*/2, {}};
    leader.OnFollow(kSecond, 1, request, std::make_shared<ReadBudget>(Pair::kBudget), pair.now());
    const auto messages = leader.TakeOutput().messages;
    return std::any_of(messages.begin(), messages.end(), [](const auto& sent) {
      return std::holds_alternative<FollowAnswer>(sent.message.body);
    });
  };
  EXPECT_FALSE(is_answered(1)) << "a follower of an earlier epoch got a session";
  EXPECT_FALSE(is_answered(3)) << "a follower of a later epoch got a session";
  EXPECT_TRUE(is_answered(2));
}

// Seed 1000000724 (invariants.md P15).
TEST(ReplicaLogStartTest, IsToldOnceAllInSyncHaveIt) {
  Pair pair;
  for (int i = 0; i < 5; ++i) pair.Write("k" + std::to_string(i), "1");
  pair.Run(5);
  ASSERT_EQ(pair.core(kSecond).log()->end(), Offset(5));
  pair.Connect(false);
  pair.Lead(kSecond);
  pair.DeleteBefore(Offset(3));
  ASSERT_TRUE(pair.deletion.ok());
  EXPECT_EQ(*pair.Earliest(), Offset(3));
  pair.Read(kSecond, Offset(1));
  EXPECT_EQ(ReasonOf(pair.read), Reason::kOffsetOutOfRange);

  pair.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(ReasonOf(pair.Earliest().status()), Reason::kLeaderUnknown);
  pair.Read(kSecond, Offset(1));
  EXPECT_EQ(ReasonOf(pair.read), Reason::kLeaderUnknown);
  pair.Read(kSecond, Offset(3));
  EXPECT_TRUE(pair.read.ok());

  pair.Connect(true);
  EXPECT_EQ(pair.core(kFirst).log()->log_start(), Offset(3));
  EXPECT_EQ(*pair.Earliest(), Offset(3));
  pair.Read(kSecond, Offset(1));
  EXPECT_EQ(ReasonOf(pair.read), Reason::kOffsetOutOfRange);
}

// Whoever is told that nothing was done may delete all there is by then.
TEST(ReplicaDeletionTest, OneThatWasBegunIsNotRefused) {
  Pair pair;
  pair.Write("a", "1");
  pair.Run(5);
  pair.Lead(kFirst, /*both=*/true);
  pair.Connect(false);
  pair.DeleteBefore(Offset(1));
  EXPECT_EQ(pair.deletion.code(), absl::StatusCode::kUnknown) << "the other one hasn't yet";
  pair.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(ReasonOf(pair.deletion), Reason::kOutcomeUnknown);
}

// The next leader might keep the batch or truncate it.
TEST(ReplicaProduceTest, ADeposedLeaderAnswersWaitingBatchesAsUnknown) {
  absl::Status answer = absl::UnknownError("not answered");
  Pair pair;
  pair.Admit();
  pair.Connect(false);
  pair.Produce("a", "1", [&](absl::StatusOr<ProduceOutcome> result) { answer = result.status(); });
  pair.Run(1);
  ASSERT_EQ(answer.code(), absl::StatusCode::kUnknown) << "it waits for the follower";
  pair.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(ReasonOf(answer), Reason::kOutcomeUnknown) << answer;
}

// What it copied while the topic was async was never synced there, and retries wait for that.
TEST(ReplicaSyncTest, ANewLeaderSyncsWhatItHolds) {
  Pair pair;
  pair.MakeAsync(true);
  pair.Write("a", "1");
  pair.Run(5);
  ASSERT_EQ(pair.core(kSecond).log()->end(), Offset(1));
  ASSERT_EQ(pair.core(kSecond).log()->synced_end(), Offset(0));
  pair.Connect(false);
  pair.MakeAsync(false);
  pair.Lead(kSecond);
  EXPECT_EQ(pair.core(kSecond).log()->synced_end(), Offset(1));
}

TEST(ReplicaReadersTest, AFollowerThatLosesItsLeaderSendsThemThere) {
  Pair pair;
  pair.Write("a", "1");
  pair.Lead(kFirst, /*both=*/true);
  pair.Read(kSecond, Offset(1), kNever);
  EXPECT_EQ(pair.read.code(), absl::StatusCode::kUnknown) << "it waits";
  pair.Connect(false);
  EXPECT_EQ(ReasonOf(pair.read), Reason::kNotLeader);
}

TEST(ReplicaCatchUpTest, ComesInSmallPieces) {
  Pair pair;
  pair.Connect(false);
  for (int i = 0; i < 60; ++i) pair.Write("k" + std::to_string(i), std::string(50'000, 'v'));
  size_t largest = 0;
  pair.on_copies = [&](size_t bytes) { largest = std::max(largest, bytes); };
  pair.Connect(true);
  pair.Run(20);
  EXPECT_EQ(pair.core(kSecond).log()->end(), pair.core(kFirst).log()->end());
  EXPECT_GT(largest, 50'000u);
  EXPECT_LE(largest, static_cast<size_t>(kCatchUpWindowBytes));
}

// A piece for each way there and back would bring 0.6 MiB a second.
TEST(ReplicaCatchUpTest, TakesNoLongerOverADistance) {
  Pair pair;
  pair.Connect(false);
  for (int i = 0; i < 100; ++i) pair.Write("k" + std::to_string(i), std::string(50'000, 'v'));
  pair.far_apart = true;
  size_t largest = 0;
  pair.on_copies = [&](size_t bytes) { largest = std::max(largest, bytes); };
  pair.Connect(true);
  pair.Run(10);
  EXPECT_EQ(pair.core(kSecond).log()->end(), pair.core(kFirst).log()->end());
  EXPECT_LE(largest, static_cast<size_t>(kCatchUpWindowBytes)) << "in small pieces all the same";
}

// Small pieces alone would keep it out of sync for as long as producers are faster.
TEST(ReplicaCatchUpTest, OutrunsProducers) {
  Pair pair;
  pair.Connect(false);
  for (int i = 0; i < 20; ++i) pair.Write("k" + std::to_string(i), std::string(50'000, 'v'));
  constexpr int kMessages = 60;
  int messages = 0;
  int64_t behind = 0;
  pair.on_copies = [&](size_t) {
    if (++messages > kMessages) return;
    behind = pair.core(kFirst).log()->end() - pair.core(kSecond).log()->end();
    // Five times what a first piece holds.
    for (int i = 0; i < 10; ++i) pair.Produce("more", std::string(50'000, 'v'), nullptr);
  };
  pair.Connect(true);
  EXPECT_GE(messages, kMessages);
  EXPECT_LT(behind, 50);
  EXPECT_EQ(pair.core(kSecond).log()->end(), pair.core(kFirst).log()->end());
}

// The refusal of a proposal that was sent twice, and granted the first time, tells of another
// epoch.
TEST(ReplicaCompactionTest, WhoMayHaveComeIntoSyncCounts) {
  Pair pair;
  pair.Run(5);
  EXPECT_TRUE(pair.core(kFirst).in_sync().unresolved().empty());
  pair.refusal = MakeError(Reason::kVersionMismatch, "the partition has gone on");
  pair.Run(5);
  EXPECT_TRUE(metadata::Holds(pair.core(kFirst).in_sync().unresolved(), kSecond));
}

// An older copy of its disk was put back, or the disk has lost what it had synced: the metadata say
// that it has all, and it mustn't be elected with less.
TEST(ReplicaCopiesTest, AFollowerThatHasForgottenMustNotLead) {
  Pair pair;
  pair.Admit();
  pair.Write("k", "acknowledged by both");
  pair.Run(5);
  pair.Connect(false);
  pair.Wipe(kSecond);
  pair.Admit();
  pair.Connect(true);
  pair.Run(20);
  ASSERT_TRUE(pair.proposal.has_value());
  EXPECT_TRUE(metadata::Holds(pair.proposal->lost, kSecond));
  EXPECT_EQ(pair.core(kSecond).log()->end(), Offset(0)) << "the metadata still count on it";
  pair.Tell(kFirst, /*both=*/false);
  pair.Run(20);
  EXPECT_EQ(pair.ValuesOf(kSecond), pair.ValuesOf(kFirst)) << "now it copies what it lacks";
}

TEST(ReplicaCompactionTest, ARefusedProposalWaitsAsLongAsTheRefusalAsks) {
  Pair pair;
  pair.Run(10);
  ASSERT_TRUE(pair.proposal.has_value());
  EXPECT_LE(pair.core(kFirst).next_deadline(), pair.now().mono + milliseconds(200));
  pair.refusal = MakeError(Reason::kNotEnoughReplicas, "fenced", {{"retry_delay_ms", "5000"}});
  pair.Run(1, seconds(10));
  EXPECT_EQ(pair.core(kFirst).next_deadline(), pair.now().mono + seconds(5));
}

}  // namespace
}  // namespace catamaran::broker
