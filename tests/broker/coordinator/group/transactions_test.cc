// Offsets in transactions: G13 to G15 of broker/coordinator/group/README.md.
#include <gtest/gtest.h>

#include "absl/algorithm/container.h"
#include "tests/broker/coordinator/group/script.h"

namespace catamaran::broker {
namespace {

class GroupTransactionsTest : public testing::Test {
 protected:
  GroupTransactionsTest() { Begin({}); }

  void Begin(GroupOptions options) {
    script_.emplace(options);
    Do("create t partitions=3");
  }
  // What the coordinator stored and answered.
  std::string All(const std::string& line) { return script_->Run(line); }
  // Only its answers.
  std::string Do(const std::string& line) {
    std::vector<std::string> lines = absl::StrSplit(All(line), '\n', absl::SkipEmpty());
    std::erase_if(lines, [](const std::string& each) { return each.starts_with("  store"); });
    return absl::StrJoin(lines, "; ");
  }

  std::optional<GroupScript> script_;
};

// ---- markers ----

TEST_F(GroupTransactionsTest, OffsetsCountOnlyOnceTheirTransactionCommits) {
  Do("commit t:0@1");
  EXPECT_EQ(All("commit producer=7 number=1 t:0@5 t:1@6"),
            "  store pending t:0 producer=7 5\n"
            "  store pending t:1 producer=7 6\n"
            "commit: ok ok\n");
  EXPECT_EQ(Do("fetch"), "positions: t:0@1");
  Do("restart");
  EXPECT_EQ(Do("pending"), "pending: g 7#1");
  EXPECT_EQ(All("end producer=7 number=1 commit"),
            "  store offset t:0 5\n"
            "  store offset t:1 6\n"
            "  store ended producer=7 1\n"
            "  store pending t:0 producer=7 gone\n"
            "  store pending t:1 producer=7 gone\n"
            "end: had offsets\n");
  Do("commit producer=7 number=2 t:0@9");
  EXPECT_EQ(Do("end producer=7 number=2 abort"), "end: had offsets");
  Do("restart");
  EXPECT_EQ(Do("fetch mark"), "positions: t:0@5 t:1@6");
}

TEST_F(GroupTransactionsTest, ANegativeOffsetRemovesTheCommittedOne) {
  Do("commit t:0@1 t:1@1");
  Do("commit producer=7 number=1 t:0@-1 t:2@-1");
  Do("end producer=7 number=1 commit");
  EXPECT_EQ(Do("fetch mark"), "positions: t:1@1");
}

// KAFKA-17507
TEST_F(GroupTransactionsTest, EachMarkerEndsOnlyItsOwnTransaction) {
  Do("commit producer=7 number=1 t:0@5");
  Do("end producer=7 number=1 commit");
  Do("commit producer=7 number=2 t:0@9");
  EXPECT_EQ(All("end producer=7 number=1 commit"), "  store mark\nend: had none\n");
  EXPECT_EQ(Do("end producer=8 number=2 commit"), "end: had none");
  EXPECT_EQ(Do("pending"), "pending: g 7#2");
  Do("end producer=7 number=2 abort");
  EXPECT_EQ(Do("fetch mark"), "positions: t:0@5");
}

// Tansu 716
TEST_F(GroupTransactionsTest, OffsetsThatAreSentTwiceCommit) {
  EXPECT_EQ(Do("commit producer=7 number=1 connection=1 epoch=-1 t:0@5"), "commit: ok");
  EXPECT_EQ(Do("commit producer=7 number=1 connection=1 epoch=-1 t:0@5"), "commit: ok");
  Do("end producer=7 number=1 commit");
  EXPECT_EQ(Do("fetch mark"), "positions: t:0@5");
}

TEST_F(GroupTransactionsTest, ACommitAfterItsMarkerIsRefused) {
  EXPECT_EQ(Do("end producer=7 number=4 abort"), "end: had none");
  Do("restart");
  EXPECT_EQ(Do("commit producer=7 number=4 t:0@5"), "commit: TRANSACTION_PENDING");
  EXPECT_EQ(Do("describe"), "describe: UNKNOWN_GROUP");
  EXPECT_EQ(Do("commit producer=7 number=5 t:0@5"), "commit: ok");
  Do("end producer=7 number=5 abort");
  EXPECT_EQ(Do("describe"), "describe: UNKNOWN_GROUP");
}

TEST_F(GroupTransactionsTest, ALaterTransactionDropsWhatAnEarlierOneLeft) {
  Do("commit producer=7 number=1 t:0@5");
  Do("commit producer=7 number=3 t:1@6");
  EXPECT_EQ(Do("commit producer=7 number=2 t:0@5"), "commit: TRANSACTION_PENDING");
  EXPECT_EQ(Do("end producer=7 number=2 commit"), "end: had none");
  EXPECT_EQ(Do("fetch mark"), "positions: t:1@-2");
  EXPECT_EQ(Do("end producer=7 number=4 commit"), "end: had none");
  EXPECT_EQ(Do("fetch mark"), "no positions");
}

TEST_F(GroupTransactionsTest, TheOffsetThatArrivedLastWinsInAnyOrderOfMarkers) {
  for (const auto& [first, second] : {std::pair(7, 8), std::pair(8, 7)}) {
    Begin({});
    Do("commit producer=8 number=1 t:0@5");
    Do("commit producer=7 number=1 t:0@9");
    Do("commit producer=8 number=1 t:0@5");  // a copy
    Do("restart");
    Do(absl::StrCat("end number=1 commit producer=", first));
    Do(absl::StrCat("end number=1 commit producer=", second));
    EXPECT_EQ(Do("fetch mark"), "positions: t:0@9") << first;
  }
}

TEST_F(GroupTransactionsTest, ARepeatedMarkerCompletesAnyPartOfItsRecords) {
  constexpr int kRecords = 6;
  for (int lost = 0; lost <= kRecords; ++lost) {
    Begin({});
    Do("commit producer=7 number=1 t:0@5");
    Do("commit producer=8 number=1 t:0@9 t:1@3");
    ASSERT_EQ(absl::c_count(All("end producer=8 number=1 commit"), '\n'), kRecords + 1);
    Do(absl::StrCat("restart lost=", lost));
    Do("end producer=8 number=1 commit");
    Do("end producer=7 number=1 commit");
    EXPECT_EQ(Do("fetch mark"), "positions: t:0@9 t:1@3") << lost;
  }
}

TEST_F(GroupTransactionsTest, AnEndIsRememberedForALimitedTime) {
  Do("end producer=7 number=4 abort");
  Do("wait seconds=600");
  Do("restart");
  EXPECT_EQ(All("wait seconds=899"), "ok\n");
  EXPECT_EQ(All("wait seconds=1"), "  store ended producer=7 gone\n");
  Do("restart");
  EXPECT_EQ(Do("commit producer=7 number=4 t:0@5"), "commit: ok");
}

TEST(RecentProducersTest, ForgetsTheOldestBeyondItsLimit) {
  RecentProducers recent;
  std::vector<GroupLogRecord> records;
  const auto who = [](size_t i) { return ProducerInGroup{"g", ProducerId(static_cast<int>(i))}; };
  MonotonicTime now;
  for (size_t i = kRecentProducersMax + 1; i > 0; --i) {
    recent.End(who(i), TransactionNumber(1), now = now + Duration(1), &records);
  }
  records.clear();
  recent.ForgetOld(now, &records);
  EXPECT_EQ(records.size(), 1u);
  EXPECT_EQ(recent.Ended(who(kRecentProducersMax + 1)), TransactionNumber(0));
  EXPECT_EQ(recent.Ended(who(kRecentProducersMax)), TransactionNumber(1));
}

// ---- Kafka's producers ----

TEST_F(GroupTransactionsTest, ACommitOnAnOldConnectionIsRefused) {
  Do("wait seconds=9");
  EXPECT_EQ(Do("commit producer=7 number=1 connection=5 epoch=-1 t:0@5"), "commit: ok");
  EXPECT_EQ(Do("commit producer=8 number=1 connection=4 epoch=-1 t:1@5"), "commit: ok");
  Do("end producer=7 number=1 commit");
  EXPECT_EQ(Do("commit producer=7 number=2 connection=4 epoch=-1 t:0@1"), "commit: old connection");
  Do("restart");
  EXPECT_EQ(Do("commit producer=7 number=2 connection=9 epoch=-1 t:0@6"), "commit: old connection");
  EXPECT_EQ(Do("commit producer=8 number=1 connection=9 epoch=-1 t:0@6"), "commit: old connection");
  EXPECT_EQ(Do("commit producer=9 number=1 connection=9 epoch=-1 t:0@6"), "commit: ok");
  EXPECT_EQ(Do("commit producer=7 number=2 connection=10 epoch=-1 t:0@6"), "commit: ok");
}

TEST_F(GroupTransactionsTest, AProducerNamesACurrentMemberOrNone) {
  Do("classic-join a");
  ASSERT_EQ(Do("wait seconds=1"), "a: generation 1");
  const std::string commit = "commit producer=7 number=1 connection=1 t:0@5 ";
  EXPECT_EQ(Do(commit + "epoch=-1"), "commit: ok");
  EXPECT_EQ(Do(commit + "epoch=1"), "commit: UNKNOWN_MEMBER");
  EXPECT_EQ(Do(commit + "member=b epoch=1"), "commit: UNKNOWN_MEMBER");
  EXPECT_EQ(Do(commit + "member=a epoch=0"), "commit: FENCED_MEMBER_EPOCH");
  EXPECT_EQ(Do("commit producer=8 number=1 first=0 t:1@5"), "commit: GROUP_NOT_EMPTY");
}

// Redpanda 5543
TEST_F(GroupTransactionsTest, OffsetsBecomeStableAlthoughTheGroupRebalances) {
  Do("classic-join a");
  Do("wait seconds=1");
  EXPECT_EQ(Do("commit producer=7 number=1 connection=1 member=a epoch=1 t:0@5"), "commit: ok");
  Do("classic-join b");
  EXPECT_EQ(Do("fetch t:0,t:1 mark"), "positions: t:0@-2");
  EXPECT_EQ(Do("end producer=7 number=1 commit"), "end: had offsets");
  EXPECT_EQ(Do("fetch t:0,t:1 mark"), "positions: t:0@5");
}

// ---- Transact ----

TEST_F(GroupTransactionsTest, TransactStoresAllOffsetsOrNone) {
  Do("create u partitions=1");
  ASSERT_EQ(Do("join a topics=t"), "a: epoch 2 [t:0 t:1 t:2]");
  const std::string commit = "commit producer=7 number=1 member=a first=-1,-1 t:0@5 ";
  EXPECT_EQ(Do(commit + "epoch=2 u:0@5"), "commit: FENCED_MEMBER_EPOCH");
  EXPECT_EQ(Do(commit + "epoch=1 t:1@5"), "commit: FENCED_MEMBER_EPOCH");
  EXPECT_EQ(Do(commit + "epoch=2 t:3@5"), "commit: UNKNOWN_PARTITION");
  EXPECT_EQ(Do("pending"), "pending: ");
  EXPECT_EQ(Do(commit + "epoch=2 t:1@5"), "commit: ok ok");
}

TEST_F(GroupTransactionsTest, TransactProcessesNoRecordTwice) {
  Do("commit t:0@5");
  EXPECT_EQ(Do("commit producer=7 number=1 first=4 t:0@9"), "commit: VERSION_MISMATCH at 5");
  EXPECT_EQ(Do("commit producer=7 number=1 first=5 t:0@9"), "commit: ok");
  EXPECT_EQ(Do("commit producer=7 number=1 first=5 t:0@9"), "commit: ok");
  EXPECT_EQ(Do("commit producer=8 number=1 first=8 t:0@12"), "commit: TRANSACTION_PENDING");
  EXPECT_EQ(Do("commit producer=8 number=1 first=9 t:0@12"), "commit: ok");
  EXPECT_EQ(Do("commit producer=9 number=1 first=-1 t:0@1"), "commit: ok");
}

TEST_F(GroupTransactionsTest, ALateAcknowledgmentUndoesNoTransaction) {
  Do("join a topics=t");
  const std::string commit = "commit member=a epoch=2 ";
  Do(commit + "producer=7 number=1 first=0 t:0@5");
  Do(commit + "producer=8 number=1 first=5 t:0@9");
  EXPECT_EQ(Do(commit + "sequence=1 t:0@5"), "commit: ok");
  EXPECT_EQ(Do("fetch"), "positions: t:0@5");
  Do("end producer=8 number=1 commit");
  Do("restart");
  EXPECT_EQ(Do(commit + "sequence=2 t:0@5"), "commit: ok");
  EXPECT_EQ(Do("fetch t:0 mark"), "positions: t:0@9");
  Do(commit + "sequence=3 t:0@10");
  EXPECT_EQ(Do("fetch t:0 mark"), "positions: t:0@10");

  // The next owner can go back.
  Do(commit + "producer=7 number=2 first=10 t:0@20");
  Do("end producer=7 number=2 commit");
  Do("leave a");
  ASSERT_EQ(Do("join b topics=t"), "b: epoch 4 [t:0 t:1 t:2]");
  Do("commit member=b epoch=4 sequence=1 t:0@3");
  EXPECT_EQ(Do("fetch t:0 mark"), "positions: t:0@3");
}

// ---- reads ----

TEST_F(GroupTransactionsTest, AReadWaitsForTheTransactionsThatArePending) {
  Do("commit producer=7 number=1 t:0@5");
  Do("commit producer=8 number=1 t:1@5");
  EXPECT_EQ(Do("fetch t:2 wait"), "no positions");
  EXPECT_EQ(Do("fetch wait"), "ok");
  EXPECT_EQ(script_->core().tick_interval(), kTickInterval);
  Do("commit producer=9 number=1 t:0@9");
  EXPECT_EQ(Do("end producer=7 number=1 commit"), "end: had offsets");
  EXPECT_EQ(Do("end producer=8 number=1 abort"), "end: had offsets; positions: t:0@5");
}

TEST_F(GroupTransactionsTest, AReadDoesNotWaitForALongTransaction) {
  Do("commit producer=7 number=1 t:1@5");
  Do("wait seconds=2");
  Do("commit producer=8 number=1 t:0@5 t:2@5");
  EXPECT_EQ(Do("fetch wait"), "ok");
  EXPECT_EQ(Do("wait seconds=1"), "fetch: TRANSACTION_PENDING in 1");
  EXPECT_EQ(Do("fetch wait"), "fetch: TRANSACTION_PENDING in 1");
}

TEST_F(GroupTransactionsTest, OnlySoManyReadsWaitAndEachIsAnswered) {
  Do("commit producer=7 number=1 t:0@5");
  for (size_t i = 0; i < kWaitingFetchesMax; ++i) ASSERT_EQ(Do("fetch wait"), "ok");
  EXPECT_EQ(Do("fetch wait"), "fetch: TRANSACTION_PENDING in 0");
  EXPECT_EQ(absl::c_count(All("restart"), '\n'), int64_t{kWaitingFetchesMax});
}

// ---- what else changes offsets ----

TEST_F(GroupTransactionsTest, AMarkerUndoesNoLaterChange) {
  const std::pair<const char*, const char*> changes[] = {{"commit t:0@2", "positions: t:0@2 t:1@5"},
                                                         {"alter t:0@2", "positions: t:0@2 t:1@5"},
                                                         {"alter remove=t:0", "positions: t:1@5"},
                                                         {"delete-offsets t:0", "positions: t:1@5"},
                                                         {"delete", "no positions"},
                                                         {"drop t", "no positions"}};
  for (const auto& [change, expected] : changes) {
    Begin({});
    Do("commit producer=7 number=1 t:0@5 t:1@5");
    Do(change);
    const std::string pending = Do("pending");
    Do("restart");
    EXPECT_EQ(Do("pending"), pending) << change;
    Do("end producer=7 number=1 commit");
    EXPECT_EQ(Do("fetch mark"), expected) << change;
  }
}

TEST_F(GroupTransactionsTest, AHalfStoredChangeLosesNoPendingOffset) {
  for (const char* change : {"commit t:0@9", "alter t:0@9"}) {
    Begin({});
    Do("commit producer=7 number=1 t:0@5");
    Do(change);
    Do("restart lost=1");
    Do("end producer=7 number=1 commit");
    EXPECT_EQ(Do("fetch mark"), "positions: t:0@5") << change;
  }
}

TEST_F(GroupTransactionsTest, LoadingDropsOffsetsOfDeletedTopics) {
  Do("commit producer=7 number=1 t:0@5");
  Do("drop t");
  EXPECT_EQ(All("restart lost=1"), "  store pending t:0 producer=7 gone\n");
  EXPECT_EQ(Do("describe"), "describe: UNKNOWN_GROUP");
}

// KAFKA-19163
TEST_F(GroupTransactionsTest, AGroupWithOnlyPendingOffsetsDoesNotExpire) {
  Begin({.offsets_retention = std::chrono::minutes(2)});
  Do("commit producer=7 number=1 t:0@5");
  Do("wait seconds=300");
  EXPECT_EQ(Do("end producer=7 number=1 commit"), "end: had offsets");
  Do("wait seconds=119");
  EXPECT_EQ(Do("fetch"), "positions: t:0@5") << "its time counts from the marker";
  Do("wait seconds=61");
  EXPECT_EQ(Do("fetch"), "no positions");
}

TEST_F(GroupTransactionsTest, PendingOffsetsNeedRoomAndMarkersNeedNone) {
  Begin({.position_bytes_max = 2 * PendingBytes({})});
  EXPECT_EQ(Do("commit producer=7 number=1 first=0,0,0 t:0@5 t:1@5 t:2@5"),
            "commit: LIMIT_EXCEEDED");
  EXPECT_EQ(Do("commit producer=7 number=1 t:0@5 t:1@5 t:2@5"), "commit: ok ok LIMIT_EXCEEDED");
  Do("restart");
  EXPECT_EQ(Do("commit t:2@1"), "commit: LIMIT_EXCEEDED");
  EXPECT_EQ(Do("commit producer=7 number=1 t:0@6"), "commit: ok");
  EXPECT_EQ(Do("end producer=7 number=1 commit"), "end: had offsets");
  EXPECT_EQ(Do("commit t:2@1"), "commit: ok");
  EXPECT_EQ(Do("fetch"), "positions: t:0@6 t:1@5 t:2@1");
}

}  // namespace
}  // namespace catamaran::broker
