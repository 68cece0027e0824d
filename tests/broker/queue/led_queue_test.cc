#include <chrono>

#include "base/batch/filter.h"
#include "tests/broker/queue/fixture.h"

namespace catamaran::broker {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr Verdict kAccept = Verdict::kAccept;
constexpr Verdict kRelease = Verdict::kRelease;
constexpr Verdict kReject = Verdict::kReject;
const metadata::ConfigValues kWithDeadLetters = {
    {"errors.deadletterqueue.topic.name", "dead"},
    {"errors.deadletterqueue.copy.record.enable", "true"}};

TEST_F(LedQueueTest, WorkersShareABatchThatIsReadOnce) {
  Write(10);
  EXPECT_EQ(Get(1, 3), "0-2");
  EXPECT_EQ(Get(2, 1, Form::kWholeBatches), "3-9");
  EXPECT_LE(reads_, 2);  // and a look at the end
  EXPECT_EQ(Get(3, 3), "");
  EXPECT_EQ(Settle(2, 0, 2, kAccept), "LOCK_LOST");
  EXPECT_EQ(Settle(1, 0, 2, kAccept), "OK");
  EXPECT_EQ(Inspect().counts.locked, 7);
}

TEST_F(LedQueueTest, OneSlowRecordHoldsUpNoOther) {
  Configure({{"share.partition.max.record.locks", "100"}});
  Write(5'000);
  EXPECT_EQ(Get(1, 1), "0");
  for (int first = 1; first < 4'951; first += 99) {
    ASSERT_EQ(Get(2, 500), Cat(first, "-", first + 98));
    ASSERT_EQ(Settle(2, first, first + 98, kAccept), "OK");
  }
  FailOver();
  EXPECT_EQ(Get(3, 2), "0 4951");
}

TEST_F(LedQueueTest, ALockExpiresUnlessItIsRenewed) {
  Write(2);
  EXPECT_EQ(Get(1, 2), "0-1");
  world_.RunFor(20s);
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kRenew), "OK");
  world_.RunFor(20s);
  EXPECT_EQ(Get(2, 2), "1x2");
  EXPECT_EQ(Settle(1, 0, 1, kAccept), "LOCK_LOST");
  EXPECT_EQ(Inspect().start, Offset(1));
}

TEST_F(LedQueueTest, OnlyAnAcceptOrRejectThatTookEffectCanBeRepeated) {
  Configure(kWithDeadLetters);
  Write(4);
  EXPECT_EQ(Get(1, 3), "0-2");
  EXPECT_EQ(Settle(1, 0, 0, kAccept), "OK");
  EXPECT_EQ(Settle(1, 1, 1, kReject), "OK");
  FailOver();
  EXPECT_EQ(Settle(1, 0, 0, kAccept, std::nullopt, true), "OK");
  EXPECT_EQ(Settle(1, 0, 0, kAccept), "LOCK_LOST");
  EXPECT_EQ(Settle(1, 1, 1, kReject, std::nullopt, true), "OK");
  for (const int64_t offset : {1, 2, 3, 1'000'000}) {
    EXPECT_EQ(Settle(1, offset, offset, kAccept, std::nullopt, true), "LOCK_LOST") << offset;
  }
}

TEST_F(LedQueueTest, BackoffAndCountsSurviveAFailover) {
  Configure({{"share.retry.backoff.ms", "1000,60000"}});
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  EXPECT_EQ(Settle(1, 0, 0, kRelease), "OK");
  EXPECT_EQ(Get(1, 1), "");
  world_.RunFor(1s);
  EXPECT_EQ(Get(1, 1), "0x2");
  EXPECT_EQ(Settle(1, 0, 0, kRelease), "OK");
  FailOver();
  world_.RunFor(50s);
  EXPECT_EQ(Get(1, 1), "");
  world_.RunFor(11s);
  EXPECT_EQ(Get(1, 1), "0x3");
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kReturn), "OK");
  EXPECT_EQ(Get(1, 1), "0x3");
}

TEST_F(LedQueueTest, AClockThatGoesBackPostponesARetryByItsDelayAtMost) {
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  EXPECT_EQ(Settle(1, 0, 0, kRelease, 10s), "OK");
  node_.clock().JumpWall(-24h);
  FailOver();
  EXPECT_EQ(Get(1, 1), "");
  world_.RunFor(10s);
  EXPECT_EQ(Get(1, 1), "0x2");
}

TEST_F(LedQueueTest, DeliveriesShrinkAndTheLastAttemptGoesAlone) {
  Write(8);
  for (const char* expected : {"0-7", "0-7x2", "0-7x3"}) {
    ASSERT_EQ(Get(1, 8), expected);
    ASSERT_EQ(Settle(1, 0, 7, kRelease), "OK");
  }
  EXPECT_EQ(Get(1, 8, Form::kWholeBatches), "0-3x4");
  EXPECT_EQ(Settle(1, 0, 3, kRelease), "OK");
  EXPECT_EQ(Get(1, 8, Form::kWholeBatches), "0x5");
  EXPECT_EQ(Settle(1, 0, 0, kRelease), "OK");
  EXPECT_EQ(Get(1, 8), "1x5");
  EXPECT_EQ(counters_.Get(Counter::kQueueDropped), 1);
}

TEST_F(LedQueueTest, ARecordWaitsUntilTheEarlierOnesOfItsKeyAreStoredAsFinished) {
  Configure({{"share.ordering", "key"}});
  Write({"a", "b", "a", "b", "c"}, {.codec = Codec::kZstd});
  EXPECT_EQ(Get(1, 9), "0-1 4");
  EXPECT_EQ(Settle(1, 1, 1, kRelease, 1h), "OK");
  has_coordinator_ = false;
  const auto accepted = StartSettle(1, 0, 0, kAccept);
  EXPECT_EQ(Get(2, 9), "");
  has_coordinator_ = true;
  EXPECT_EQ(OutcomeIn(accepted), "OK");
  EXPECT_EQ(Get(2, 9), "2");
  FailOver();
  EXPECT_EQ(Get(3, 9, Form::kRecords), "2 4");
}

TEST_F(LedQueueTest, OrderByKeyLooksOnlySoFarAhead) {
  Configure({{"share.ordering", "key"}});
  Write(kWaitingRecordsMax + 1);
  Write({"other"});
  EXPECT_EQ(Get(1, 9), "0");
  EXPECT_THAT(std::string(Acquire(2, 9).delay.message()), HasSubstr("looks no further ahead"));
  EXPECT_EQ(Settle(1, 0, 0, kAccept), "OK");
  EXPECT_EQ(Get(1, 1), "1");
  EXPECT_EQ(Get(1, 9), Cat(kWaitingRecordsMax + 1));
}

TEST_F(LedQueueTest, FinishesAbortedAndCompactedRecordsItself) {
  Configure({{"share.isolation.level", "read_committed"}});
  Write({"a"});
  Write({"b", "c"}, {.producer_id = ProducerId(7),
                     .producer_epoch = ProducerEpoch(0),
                     .base_sequence = Sequence(0),
                     .transactional = true});
  aborted_ = {{ProducerId(7), Offset(1), Offset(3)}};
  end_ += 1'000'000'000'000;
  Write({"d"});
  EXPECT_EQ(Get(1, 9), "0 1000000000003");
  EXPECT_EQ(Settle(1, 0, 0, kAccept), "OK");
  EXPECT_EQ(Inspect().counts.waiting, 0);
}

TEST_F(LedQueueTest, ARecordThatCompactionRemovedWhileItWasLockedIsNotAcquiredAgain) {
  Write({"a", "b", "c", "d"});
  EXPECT_EQ(Get(1, 3), "0-2");
  BatchFilter filter(1 << 20);
  const auto keeps = [](const FilteredRecord& record) { return record.offset != Offset(1); };
  ASSERT_TRUE(filter.Run(batches_[end_].view(), keeps).ok());
  batches_[end_] = Buffer::Copy(filter.batch());
  world_.RunFor(20s);
  EXPECT_EQ(Get(2, 1), "3");
  EXPECT_EQ(Settle(1, 0, 2, kRelease), "OK");
  EXPECT_EQ(Get(2, 9, Form::kWholeBatches), "0x2 2x2");
}

// Before the upgrade is finalized, nothing counts the records that compaction has removed.
struct UnfinalizedQueueTest : LedQueueTest {
  UnfinalizedQueueTest() { limits_.first_feature_level = metadata::kFeatureLevelMin; }
};

TEST_F(UnfinalizedQueueTest, ARepeatedAcceptLastsIfOnlyThisLeaderHasCompactedItsRecord) {
  ASSERT_EQ(image_->feature_level(), metadata::kFeatureLevelMin);
  Write({"a"});
  const Buffer whole = std::exchange(
      batches_[end_], Buffer::Copy(MakeFillerBatch(Offset(0), Offset(1), LeaderEpoch(0))));
  EXPECT_EQ(Get(2, 1), "");
  EXPECT_EQ(Settle(1, 0, 0, kAccept, std::nullopt, true), "OK");
  batches_[end_] = whole;
  FailOver();
  EXPECT_EQ(Get(2, 1), "");
}

TEST_F(LedQueueTest, ADeadRecordGetsItsLetterAndCanBeRedriven) {
  Configure(kWithDeadLetters);
  Write({"a", "b"});
  EXPECT_EQ(Get(1, 2), "0-1");
  EXPECT_EQ(Settle(1, 1, 1, kReject), "OK");
  world_.RunFor(1s);
  ASSERT_EQ(letters_.size(), 1u);
  EXPECT_EQ(letters_[0].record.value, "value of b");
  EXPECT_EQ(letters_[0].record.delivery_count, 1);
  FailOver();
  EXPECT_EQ(Inspect().counts.dead, 1);
  EXPECT_EQ(Inspect(kEndOfOffsets).redriven, 1);
  EXPECT_EQ(Get(2, 2), "0-1");
  EXPECT_EQ(letters_.size(), 1u);
}

TEST_F(LedQueueTest, WithoutItsCoordinatorItStopsDeliveringButKeepsItsLocks) {
  Write(3);
  EXPECT_EQ(Get(1, 1), "0");
  has_coordinator_ = false;
  world_.RunFor(kQueueLease);
  EXPECT_THAT(std::string(Acquire(2, 1).delay.message()), HasSubstr("It's away."));
  EXPECT_EQ(Settle(1, 0, 0, kAccept), "OUTCOME_UNKNOWN");
  has_coordinator_ = true;
  EXPECT_EQ(Settle(1, 0, 0, kAccept, std::nullopt, true), "OK");
  EXPECT_EQ(Get(2, 9), "1-2");
}

TEST_F(LedQueueTest, ANewLeaderWaitsForTheLeaseOfTheOldOne) {
  Write(2);
  EXPECT_EQ(Get(1, 1), "0");
  const MonotonicTime leased = world_.Now();
  FailOver();
  EXPECT_EQ(Get(2, 1), "0");
  EXPECT_GT(world_.Now() - leased, kQueueLease);
}

TEST_F(LedQueueTest, LearnsOfAResetFromAnInspection) {
  Write(3);
  EXPECT_EQ(Get(1, 3), "0-2");
  EXPECT_EQ(Settle(1, 0, 1, kAccept), "OK");
  ASSERT_TRUE(keeper_.Decide(ResetQueueCommand{"q", {{id_, Offset(1)}}}, Now()).ok());
  EXPECT_EQ(Inspect().counts.waiting, 2);
  EXPECT_EQ(Settle(1, 2, 2, kAccept), "LOCK_LOST");
  EXPECT_EQ(Get(2, 3), "1-2");
}

TEST_F(LedQueueTest, DeliversTheRecordsThatHaveReplacedLostOnes) {
  Write(2);
  Write(2);
  EXPECT_EQ(Get(1, 4), "0-3");
  EXPECT_EQ(Settle(1, 0, 3, kAccept), "OK");
  FailOver();
  batches_.erase(end_);
  cut_at_ = end_ = Offset(2);
  Write(5);
  EXPECT_EQ(Get(2, 9), "2-6");
}

TEST_F(LedQueueTest, WorksWithoutRoomForWindows) {
  home_->window_bytes_max = 0;
  Write(3);
  EXPECT_EQ(Get(1, 1), "0");
  world_.RunFor(3s);
  EXPECT_EQ(Get(1, 1, Form::kRecords), "1");
  EXPECT_EQ(home_->window_bytes, 0);
}

TEST_F(LedQueueTest, AMillionDelayedRecordsMeetTheirBound) {
  Configure({{"share.partition.max.record.locks", "10000"}});
  for (int batch = 0; batch < 150; ++batch) Write(1'000);
  end_ = Offset(1'000'000);  // it never reads so far
  int64_t delayed = 0;
  for (AcquireAnswer got; !(got = Acquire(1, 10'000)).partitions.empty();) {
    const AcquiredRange range = got.partitions[0].ranges[0];
    ASSERT_EQ(Settle(1, range.first.value(), range.end.value() - 1, kRelease, 1h), "OK");
    delayed += range.end - range.first;
  }
  EXPECT_GE(delayed, kDelayedRecordsMax);
  EXPECT_LE(delayed, kDelayedRecordsMax + 20'000);
  EXPECT_THAT(std::string(Acquire(1, 1).delay.message()), HasSubstr("begins no new ones"));
  EXPECT_EQ(Inspect().counts.waiting, 1'000'000 - delayed);
}

TEST_F(LedQueueTest, AnAnswerHasEachBatchOnce) {
  Write(kWaitingRecordsMax + 5);
  for (int first = 0; first < 9'990; first += 999) {
    ASSERT_EQ(Get(1, 999), Cat(first, "-", first + 998));
    ASSERT_EQ(Settle(1, first, first + 998, kAccept), "OK");
  }
  const AcquiredPartition got = Acquire(1, 99).partitions.at(0);
  EXPECT_EQ(got.ranges.at(0).end, end_);
  EXPECT_EQ(got.batches.size(), 1u);
}

TEST_F(LedQueueTest, ADyingRecordThatCantBeReadStopsNoDeliveries) {
  Configure(kWithDeadLetters);
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  read_errors_[Offset(0)] = MakeError(Reason::kLeaderUnknown, "It's being repaired.");
  EXPECT_EQ(Settle(1, 0, 0, kReject), "OK");
  Write(1);
  EXPECT_EQ(Get(1, 1), "1");
  EXPECT_EQ(Inspect().dead_letter_error, read_errors_[Offset(0)]);
  read_errors_[Offset(0)] = MakeError(Reason::kCorruptLog, "It's damaged.");
  world_.RunFor(3s);
  ASSERT_EQ(letters_.size(), 1u);
  EXPECT_EQ(letters_[0].omitted, "unreadable");

  read_errors_.clear();
  EXPECT_EQ(Inspect(Offset(1)).redriven, 1);
  EXPECT_EQ(Get(2, 1), "0");
  EXPECT_EQ(Settle(2, 0, 0, kReject), "OK");
  world_.RunFor(3s);
  ASSERT_EQ(letters_.size(), 2u);
  EXPECT_EQ(letters_[1].omitted, "") << "it's repaired";
}

TEST_F(LedQueueTest, OnlyRecordsOfTheNamedTopicsAreCopied) {
  metadata::ConfigValues settings = kWithDeadLetters;
  settings["share.topics"] = "other";
  Configure(settings);
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  EXPECT_EQ(Settle(1, 0, 0, kReject), "OK");
  world_.RunFor(1s);
  ASSERT_EQ(letters_.size(), 1u);
  EXPECT_EQ(letters_[0].omitted, "not in share.topics");
}

TEST_F(LedQueueTest, DeadRecordsMakeRoomInAFullCoordinator) {
  Configure(kWithDeadLetters);
  Write(8);
  EXPECT_EQ(Get(1, 8), "0-7");
  EXPECT_EQ(Settle(1, 0, 6, kReject), "OK");
  world_.RunFor(1s);
  EXPECT_EQ(Inspect().counts.dead, 7);
  is_over_memory_limit_ = true;
  EXPECT_EQ(Settle(1, 7, 7, kAccept), "OK");
  Write(1);
  world_.RunFor(1s);
  EXPECT_EQ(Get(1, 1), "");
  EXPECT_EQ(Inspect().counts.dead, 0);
  is_over_memory_limit_ = false;
  EXPECT_EQ(Inspect().counts.waiting, 1);
  EXPECT_EQ(Get(1, 1), "8");
}

TEST_F(LedQueueTest, DeliversNoDeletedRecordsFromItsMemory) {
  Write(5);
  EXPECT_EQ(Get(1, 1), "0");
  start_ = Offset(4);
  FireWatch();
  world_.RunFor(101ms);
  EXPECT_EQ(Get(1, 9), "4");
}

TEST_F(LedQueueTest, KnowsTheAgeOfARecordThatAWorkerSawFirst) {
  EXPECT_EQ(Inspect().counts.oldest_age_ms, 0);
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  EXPECT_EQ(Settle(1, 0, 0, kRelease, 1h), "OK");
  world_.RunFor(20s);
  EXPECT_EQ(Inspect().counts.oldest_age_ms / 1'000, 20);
  const int reads = reads_;
  world_.RunFor(20s);
  EXPECT_EQ(Inspect().counts.oldest_age_ms / 1'000, 40);
  EXPECT_EQ(reads_, reads);
}

// ---- what went wrong in Kafka ----

TEST_F(LedQueueTest, Kafka19859LockedRecordsCanBeSettledAfterTheirDeletion) {
  Write(5);
  Write(5);
  EXPECT_EQ(Get(1, 3), "0-2");
  start_ = Offset(7);
  FireWatch();
  EXPECT_EQ(Inspect().counts.deleted, 4);
  EXPECT_EQ(Settle(1, 0, 1, kAccept), "OK");
  EXPECT_EQ(Acquire(2, 0, Form::kRecords).partitions.at(0).deleted, 4);
  EXPECT_EQ(Get(2, 9, Form::kRecords), "7-9");
  EXPECT_EQ(Settle(1, 2, 2, kRelease), "OK");
  FailOver();
  EXPECT_EQ(Inspect().counts.deleted, 5);
}

TEST_F(LedQueueTest, Kafka19954LoadsWithItsStartInsideABatch) {
  Write(10);
  EXPECT_EQ(Get(1, 7), "0-6");
  EXPECT_EQ(Settle(1, 0, 3, kAccept), "OK");
  EXPECT_EQ(Settle(1, 5, 5, kRelease), "OK");
  FailOver();
  EXPECT_EQ(Get(2, 1, Form::kWholeBatches), "4 5x2 6-9");
  EXPECT_EQ(Get(3, 9), "");
}

TEST_F(LedQueueTest, Kafka19953AMemberThatLeavesReleasesOnlyItsPartOfABatch) {
  Write(9);
  EXPECT_EQ(Get(1, 3), "0-2");
  EXPECT_EQ(Get(2, 3), "3-5");
  EXPECT_EQ(Get(1, 3), "6-8");
  queue_->Leave(Holder(2), kRelease);
  EXPECT_EQ(Get(3, 9), "3-5x2");
  EXPECT_EQ(Settle(1, 0, 2, kAccept), "OK");
}

TEST_F(LedQueueTest, Kafka19555TheLimitOfLocksHoldsAfterARelease) {
  Configure({{"share.partition.max.record.locks", "4"}});
  Write(10);
  EXPECT_EQ(Get(1, 9, Form::kWholeBatches), "0-3");
  EXPECT_THAT(std::string(Acquire(2, 9).delay.message()), HasSubstr("max.record.locks"));
  EXPECT_EQ(Settle(1, 1, 2, kRelease), "OK");
  EXPECT_EQ(Get(2, 9, Form::kWholeBatches), "1-2x2");
  EXPECT_EQ(Get(2, 9), "");
}

TEST_F(LedQueueTest, Kafka20672ADeadLetterIsWrittenAfterManyFailuresAndAFailover) {
  Configure(kWithDeadLetters);
  takes_letters_ = false;
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  EXPECT_EQ(Settle(1, 0, 0, kReject), "OK");
  world_.RunFor(30s);
  EXPECT_GT(counters_.Get(Counter::kQueueDeadLetterErrors), 20);
  EXPECT_FALSE(Inspect().dead_letter_error.ok());
  FailOver();
  takes_letters_ = true;
  EXPECT_EQ(Get(2, 1), "");
  world_.RunFor(1s);
  ASSERT_EQ(letters_.size(), 1u);
  EXPECT_EQ(letters_[0].reason, "It was rejected.");
}

TEST(DeadLetters, Kafka20771ALetterThatIsTooLargeHasOnlyItsHeaders) {
  DeadLetters dead = {"dead", "q", "jobs", PartitionIndex(2)};
  for (const size_t size : {500, 500, 2'000}) {
    dead.letters.push_back({{.offset = Offset(7),
                             .key = "k",
                             .value = std::string(size, 'v'),
                             .headers = {{"own", "1"}, {"__dlq.errors.offset", "3"}},
                             .delivery_count = 5},
                            "why"});
  }
  std::vector<std::string> shown;
  const std::vector<std::string> batches = *EncodeDeadLetters(dead, 1'200, TimestampMs(1));
  for (const std::string& batch : batches) {
    EXPECT_LE(batch.size(), 1'200u);
    const BatchRecords opened = *BatchRecords::Open(batch, 1 << 20);
    const std::vector<Record> records = *opened.ReadAll();
    for (const Record& record : records) {
      shown.push_back(Cat(record.value.value_or("").size()));
      for (const RecordHeader& header : record.headers) {
        shown.back() += Cat(" ", header.key.substr(header.key.rfind('.') + 1), "=", *header.value);
      }
    }
  }
  const std::string common = " topic=jobs partition=2 offset=7 group=q count=5 message=why ";
  EXPECT_THAT(shown, testing::ElementsAre("500" + common + "own=1", "500" + common + "own=1",
                                          "0" + common + "omitted=too large"));
}

TEST_F(LedQueueTest, Kafka20052TheTopicIsDeletedDuringASettlement) {
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  Run(metadata::DeleteTopicCommand{"jobs", {}});
  EXPECT_EQ(Settle(1, 0, 0, kAccept), "UNKNOWN_TOPIC");
  EXPECT_EQ(Get(1, 1), "UNKNOWN_TOPIC");
}

}  // namespace
}  // namespace catamaran::broker
