// What a consumer is told of records that it can't read any more, and how it follows partitions
// that are added.
#include "base/error.h"
#include "tests/client/core/consumer_fixture.h"

namespace catamaran::client::core {
namespace {

using std::chrono::seconds;

TEST_F(ConsumerCoreTest, ADeletionThatOvertakesTheReaderIsTold) {
  ConsumerOptions options;
  options.auto_reset = OffsetReset::kEarliest;
  Start(options);
  Store({"a", "b"});
  Assign(0, StartPosition::Earliest());
  EXPECT_EQ(Poll(), (Values{"a", "b"}));
  for (const char* value : {"c", "d", "e"}) Store({value});
  cluster->Partition("t", 0).log_start = Offset(4);
  EXPECT_EQ(Poll(), Values{"e"});
  EXPECT_EQ(gaps, (Gaps{{Name(0), Cause::kDeleted, Offset(2), Offset(4), 2}}));
  EXPECT_EQ(Poll(), Values{});
  EXPECT_EQ(gaps.size(), 1u) << "once";
}

TEST_F(ConsumerCoreTest, WithoutAHandlerAGapIsAnErrorOnceBetweenItsRecords) {
  handles_gaps = false;
  Start({.auto_reset = OffsetReset::kEarliest});
  Store({"a", "b"});
  Assign(0, StartPosition::Earliest());
  RunFor(seconds(1));
  for (const char* value : {"c", "d", "e"}) Store({value});
  cluster->Partition("t", 0).log_start = Offset(4);
  RunFor(seconds(2));
  EXPECT_EQ(Poll(), (Values{"a", "b"}));
  EXPECT_TRUE(error.ok()) << error;
  EXPECT_EQ(core->Progress(Name(0))->position, Offset(2));
  EXPECT_EQ(Poll(), Values{});
  EXPECT_EQ(ReasonOf(error), Reason::kOffsetOutOfRange) << error;
  EXPECT_EQ(NumberIn(error, "position"), 2);
  EXPECT_EQ(NumberIn(error, "resumes_at"), 4);
  EXPECT_EQ(Poll(), Values{"e"});
  EXPECT_TRUE(error.ok()) << error;
}

// Until the user has it, the position stays before the gap: a group must not store what lies
// behind.
TEST_F(ConsumerCoreTest, AGapIsToldWhenEverythingWasDeletedAndIsPassedOnlyThen) {
  ConsumerOptions options;
  options.auto_reset = OffsetReset::kEarliest;
  Start(options);
  Store({"a"});
  Assign(0, StartPosition::Earliest());
  EXPECT_EQ(Poll(), Values{"a"});
  ASSERT_TRUE(core->SetPaused(Name(0), true).ok());
  Store({"b", "c"});
  cluster->Partition("t", 0).log_start = Offset(3);
  ASSERT_TRUE(core->Seek(Name(0), StartPosition::At(Offset(1)), loop.now()).ok());
  Pump();
  RunFor(seconds(2));
  EXPECT_EQ(core->Progress(Name(0))->position, Offset(1));
  ASSERT_TRUE(core->SetPaused(Name(0), false).ok());
  EXPECT_EQ(Poll(), Values{});
  EXPECT_EQ(gaps, (Gaps{{Name(0), Cause::kDeleted, Offset(1), Offset(3), 2}}));
  EXPECT_EQ(core->Progress(Name(0))->position, Offset(3));
}

TEST_F(ConsumerCoreTest, AnErrorWaitsForTheGapBeforeIt) {
  ConsumerOptions options;
  options.auto_reset = OffsetReset::kEarliest;
  Start(options);
  Store({"a"});
  Store({"b"});
  cluster->Partition("t", 0).log_start = Offset(1);
  cluster->Partition("t", 0).log[1].bytes.back() ^= 1;
  Assign(0, StartPosition::At(Offset(0)));
  RunFor(seconds(1));
  PolledBatches batches;
  std::vector<ConsumedRecord> records;
  EXPECT_TRUE(core->Poll(10, &records, &batches).ok());
  EXPECT_EQ(batches.gaps.size(), 1u);
  EXPECT_TRUE(core->ready());
  batches.gaps.clear();
  EXPECT_EQ(ReasonOf(core->Poll(10, &records, &batches)), Reason::kCorruptBatch);
}

// An unclean election: the next leader lacks what was read, and has other records there.
TEST_F(ConsumerCoreTest, ALossOfWhatWasReadIsTold) {
  for (OffsetReset reset : {OffsetReset::kError, OffsetReset::kEarliest, OffsetReset::kLatest}) {
    ConsumerOptions options;
    options.auto_reset = reset;
    Start(options);
    FakePartition& partition = cluster->Partition("t", 0);
    const auto lead = [&](int32_t epoch) {
      partition.epoch = partition.told_epoch = LeaderEpoch(epoch);
    };
    const auto store = [&](const std::string& value) {
      Store({value});
      PatchLeaderEpoch(partition.log.back().bytes.data(), partition.epoch);
    };
    lead(3);
    for (const char* value : {"a", "b", "c", "d"}) store(value);
    Assign(0, StartPosition::Earliest());
    EXPECT_EQ(Poll(seconds(1), 3), (Values{"a", "b", "c"}));
    partition.log.resize(1);
    partition.end = Offset(1);
    lead(4);
    for (const char* value : {"B", "C", "D", "E", "F"}) store(value);
    RunFor(seconds(2));
    Values values;
    for (int i = 0; i < 4 && error.ok(); ++i) {
      for (const std::string& value : Poll()) values.push_back(value);
    }
    if (reset == OffsetReset::kError) {
      EXPECT_EQ(ReasonOf(error), Reason::kOffsetOutOfRange);
      EXPECT_EQ(NumberIn(error, "diverged_at"), 1);
      EXPECT_TRUE(gaps.empty());
    } else {
      // "d" had been fetched, but nobody had seen it.
      EXPECT_EQ(values, (Values{"B", "C", "D", "E", "F"}));
      EXPECT_EQ(gaps, (Gaps{{Name(0), Cause::kLost, Offset(3), Offset(1), 2}}));
    }
  }
}

// And once more before the user has heard of the first loss.
TEST_F(ConsumerCoreTest, TwoLossesBeforeAPollHideNothing) {
  ConsumerOptions options;
  options.auto_reset = OffsetReset::kEarliest;
  Start(options);
  FakePartition& partition = cluster->Partition("t", 0);
  const auto lead = [&](int32_t epoch, size_t keep, const std::vector<std::string>& values) {
    partition.log.resize(keep);
    partition.end = Offset(static_cast<int64_t>(keep));
    partition.epoch = partition.told_epoch = LeaderEpoch(epoch);
    for (const std::string& value : values) {
      Store({value});
      PatchLeaderEpoch(partition.log.back().bytes.data(), partition.epoch);
    }
  };
  lead(3, 0, {"a", "b", "c", "d"});
  Assign(0, StartPosition::Earliest());
  EXPECT_EQ(Poll(), (Values{"a", "b", "c", "d"}));
  lead(4, 1, {"B", "C"});
  RunFor(seconds(2));  // the loss, "B" and "C" are buffered
  lead(5, 2, {"cc", "dd"});
  RunFor(seconds(2));
  Values values;
  for (int i = 0; i < 4; ++i) {
    for (const std::string& value : Poll()) values.push_back(value);
  }
  EXPECT_EQ(values, (Values{"B", "cc", "dd"}));
  ASSERT_FALSE(gaps.empty());
  EXPECT_EQ(gaps.front().resumes_at, Offset(1));
}

// Also where nothing says of which epoch the record before the position was.
TEST_F(ConsumerCoreTest, TwoLossesBehindANamedOffsetHideNothing) {
  ConsumerOptions options;
  options.auto_reset = OffsetReset::kLatest;
  Start(options);
  FakePartition& partition = cluster->Partition("t", 0);
  Store({"a"});
  Assign(0, StartPosition::At(Offset(5)));
  RunFor(seconds(1));
  for (const char* value : {"b", "c"}) Store({value});
  RunFor(seconds(1));  // the loss, "b" and "c" are buffered
  partition.log.resize(2);
  partition.end = Offset(2);
  RunFor(seconds(2));
  Store({"C"});
  Values values;
  for (int i = 0; i < 4; ++i) {
    for (const std::string& value : Poll()) values.push_back(value);
  }
  ASSERT_FALSE(values.empty());
  EXPECT_EQ(values.front(), "b");
  EXPECT_EQ(values.back(), "C");
}

// The broker can't say where the log was cut: of what was written since, nothing is passed over.
TEST_F(ConsumerCoreTest, AResetToTheLatestAfterACutPassesOverNothingNew) {
  ConsumerOptions options;
  options.auto_reset = OffsetReset::kLatest;
  Start(options);
  Store({"a"});
  Assign(0, StartPosition::At(Offset(5)));
  RunFor(seconds(1));
  Store({"b", "c"});
  Values values;
  for (int i = 0; i < 4; ++i) {
    for (const std::string& value : Poll()) values.push_back(value);
  }
  EXPECT_EQ(values, (Values{"b", "c"}));
}

TEST_F(ConsumerCoreTest, TombstonesThatWentBeforeTheyWereReadAreTold) {
  Start();
  FakePartition& partition = cluster->Partition("t", 0);
  const auto store = [&](const std::string& value) {
    Store({value});
    PatchLeaderEpoch(partition.log.back().bytes.data(), LeaderEpoch(0));
  };
  partition.tombstones_from = Offset(1);
  store("a");
  store("b");
  Assign(0, StartPosition::Earliest());
  EXPECT_EQ(Poll(), (Values{"a", "b"}));
  partition.tombstones_from = Offset(2);  // it's past them
  store("c");
  EXPECT_EQ(Poll(), Values{"c"});
  EXPECT_TRUE(gaps.empty()) << "it has read them, or the values that they delete were gone before";
  const PartitionProgress left = *core->Progress(Name(0));
  partition.tombstones_from = Offset(5);
  for (const char* value : {"d", "e", "f"}) store(value);
  EXPECT_EQ(Poll(), (Values{"d", "e", "f"}));
  EXPECT_EQ(gaps, (Gaps{{Name(0), Cause::kTombstones, Offset(3), Offset(3), 2}}));

  // Also to the next reader, which goes on where this one was.
  gaps.clear();
  StartPosition start = StartPosition::At(*left.position, left.position_epoch);
  start.tombstones_from = left.tombstones_from;
  ASSERT_TRUE(core->Seek(Name(0), start, loop.now()).ok());
  Pump();
  EXPECT_EQ(Poll(), (Values{"d", "e", "f"}));
  EXPECT_EQ(gaps.size(), 1u);
  // But to none that has read nothing yet.
  ASSERT_TRUE(core->Seek(Name(0), StartPosition::Earliest(), loop.now()).ok());
  Pump();
  EXPECT_EQ(Poll().size(), 6u);
  EXPECT_EQ(gaps.size(), 1u);
}

TEST_F(ConsumerCoreTest, NewPartitionsAreFollowedFromTheirStart) {
  Start();
  Assign(0, StartPosition::Latest());
  Store({"old"}, 1);
  ASSERT_TRUE(core->FollowNewPartitions("t", 2, loop.now()).ok());
  Pump();
  EXPECT_EQ(Poll(), Values{}) << "partition 1 isn't new";
  cluster->AddPartitions("t", 2);
  Store({"unseen"}, 3);
  EXPECT_EQ(Poll(std::chrono::minutes(6)), Values{"unseen"});
  EXPECT_EQ(core->ProgressOfAll().size(), 3u);
  core->RemoveAssignment(Name(2));
  RunFor(std::chrono::minutes(6));
  EXPECT_EQ(core->ProgressOfAll().size(), 2u) << "it isn't new any more";
  EXPECT_FALSE(core->FollowNewPartitions("t", -1, loop.now()).ok());

  cluster->DeleteTopic("t");
  cluster->CreateTopic("t", 8);
  RunFor(std::chrono::minutes(6));
  EXPECT_EQ(core->ProgressOfAll().size(), 2u) << "another topic";
}

}  // namespace
}  // namespace catamaran::client::core
