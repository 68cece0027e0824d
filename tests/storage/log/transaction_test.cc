// Transactions in one log, case by case (storage/README.md, "Transactions").
#include "gtest/gtest.h"
#include "storage/log/log_impl.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/compaction/compaction_model.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::storage {
namespace {

using Offsets = std::vector<int64_t>;

const ProducerPair kAnn = PairOf(1);
const ProducerPair kBob = PairOf(2);
const std::string kFirstAbortedFile = "topic-3/00000000000000000000.aborted";

class LogTransactionTest : public testing::Test {
 protected:
  LogTransactionTest() { EXPECT_TRUE(h_.Open().ok()); }

  static LogConfig Config() {
    LogConfig config;
    config.segment_bytes = 1'000;
    config.retention_ms = -1;
    return config;
  }
  void Compacts() {
    LogConfig config = Config();
    config.compact = true;
    config.min_cleanable_dirty_ratio = 0;
    config.delete_retention_ms = 0;
    config.producer_expiry_ms = 1'000;
    log().SetConfig(config);
  }
  PartitionLog& log() { return h_.log(); }

  // One write. The answers, such as "3", "duplicate of 3" or "PRODUCER_FENCED", with commas.
  std::string Write(std::vector<StageRequest> requests) {
    absl::Status status;
    std::string answers;
    for (const auto& decision : h_.Stage(std::move(requests), &status)) {
      answers += answers.empty() ? "" : ", ";
      answers += !decision.ok() ? std::string(ReasonName(ReasonOf(decision.status())))
                                : Cat(decision->duplicate ? "duplicate of " : "",
                                      decision->base_offset.value());
    }
    return status.ok() ? answers : std::string(ReasonName(ReasonOf(status)));
  }
  // Appends a record that fills a segment of its own, and finishes the earlier segments.
  absl::Status Seal() {
    EXPECT_TRUE(h_.Append(MakeKeyedBatch({{"seal", std::string(1'000, 's')}})).ok());
    return h_.Maintain();
  }
  void Crash() {
    h_.Drop();
    disk_.Restart(sim::SimCrash::kProcessOnly);
    ASSERT_TRUE(h_.Open().ok());
  }
  int64_t Stable(int64_t high_watermark) {
    return log().LastStable(Offset(high_watermark)).offset.value();
  }
  int64_t Stable() { return Stable(log().end().value()); }
  Offsets Committed() { return ReadCommitted(log(), log().log_start(), Offset(Stable())); }
  std::vector<AbortedTransaction> AbortedIn(int64_t from, int64_t to) {
    return log().PlanRead(Offset(from), 1 << 20, Offset(to), true)->Run()->aborted;
  }
  Offsets Markers() {
    Offsets markers;
    for (const std::string& batch : BatchesOf(h_)) {
      if (ParseMarker(batch)) markers.push_back(ParseBatchHeader(batch)->base_offset.value());
    }
    return markers;
  }

  sim::SimFileSystem disk_{1};
  LogHarness h_{disk_, Config()};
};

// ---- staging ----

// KAFKA-14884
TEST_F(LogTransactionTest, ABatchWhoseTransactionWasAbortedSinceItsPermitIsRejected) {
  EXPECT_EQ(Write({AbortOf(kAnn, 1), DataOf(kAnn, 0, 1)}), "0, TRANSACTION_PENDING");
  EXPECT_EQ(Write({DataOf(kAnn, 0, 1)}), "TRANSACTION_PENDING");
  EXPECT_FALSE(log().producers().has_open_transactions());
  EXPECT_EQ(Write({DataOf(kAnn, 0, 2)}), "1");
}

TEST_F(LogTransactionTest, ABatchWithoutAPermitIsRejected) {
  EXPECT_EQ(Write({{DataOf(kAnn, 0, 1).bytes}}), "TRANSACTION_PENDING");
}

// KAFKA-19446
TEST_F(LogTransactionTest, ALateMarkerLeavesTheNextTransactionOpen) {
  EXPECT_EQ(Write({DataOf(kAnn, 0, 1), CommitOf(kAnn, 1), DataOf(kAnn, 1, 2), CommitOf(kAnn, 1)}),
            "0, 1, 2, duplicate of 1");
  Crash();
  EXPECT_EQ(Write({CommitOf(kAnn, 1)}), "duplicate of 1");
  EXPECT_EQ(log().producers().OpenTransactions(),
            (std::vector<OpenTransaction>{{kAnn, Offset(2)}}));
}

TEST_F(LogTransactionTest, AMarkerOfAnOlderEpochEndsNoTransaction) {
  EXPECT_EQ(Write({DataOf(PairOf(1, 4), 0, 9), AbortOf(PairOf(1, 3), 8)}), "0, duplicate of -1");
  EXPECT_EQ(Stable(), 0);
}

TEST_F(LogTransactionTest, AMarkerRaisesTheEpochAndNeverLowersIt) {
  EXPECT_EQ(Write({DataOf(kAnn, 7, 1), AbortOf(PairOf(1, 1), 1), AbortOf(kAnn, 2)}), "0, 1, 2");
  EXPECT_EQ(Write({DataOf(kAnn, 8, 3)}), "PRODUCER_FENCED");
  EXPECT_EQ(Write({DataOf(PairOf(1, 1), 7, 3)}), "3") << "the old epoch's batches are forgotten";
}

TEST_F(LogTransactionTest, AnOpenTransactionAdmitsOnlyItsOwnBatches) {
  EXPECT_EQ(Write({DataOf(kAnn, 0, 1), DataOf(kAnn, 1, 0), DataOf(PairOf(1, 1), 0, 2)}),
            "0, INVALID_TRANSACTION_STATE, TRANSACTION_PENDING");
  EXPECT_EQ(Write({DataOf(kAnn, 0, 1), DataOf(kAnn, 1, 1)}), "duplicate of 0, 1");
  EXPECT_EQ(Write({CommitOf(kAnn, 1), DataOf(kAnn, 2, 0), DataOf(PairOf(1, 1), 0, 2)}), "2, 3, 4");
}

TEST_F(LogTransactionTest, APermitCanRequireSequenceZero) {
  const auto from_zero = [](StageRequest request) {
    request.transaction.starts_at_zero = true;
    return request;
  };
  EXPECT_EQ(Write({from_zero(DataOf(kAnn, 1, 1))}), "OUT_OF_ORDER_SEQUENCE");
  EXPECT_EQ(Write({AbortOf(kAnn, 1), from_zero(DataOf(kAnn, 1, 2))}), "0, OUT_OF_ORDER_SEQUENCE");
  EXPECT_EQ(Write({from_zero(DataOf(kAnn, 0, 2)), from_zero(DataOf(kAnn, 1, 2))}), "1, 2");
  EXPECT_EQ(Write({AbortOf(kBob, 1), DataOf(kBob, 5, 2)}), "3, 4");
}

TEST_F(LogTransactionTest, AnOrphanIsAbortedOnlyWhereItWasSeen) {
  EXPECT_EQ(Write({DataOf(kAnn, 0, 5), CommitOf(kAnn, 5), DataOf(kAnn, 1, 6)}), "0, 1, 2");
  EXPECT_EQ(Write({OrphanAbortOf(kAnn, Offset(0)), AbortOf(kAnn, 0)}),
            "duplicate of 1, duplicate of 1");
  EXPECT_EQ(Write({OrphanAbortOf(kAnn, Offset(2)), OrphanAbortOf(kAnn, Offset(2))}),
            "3, duplicate of 3");
  EXPECT_EQ(Committed(), Offsets{0});
  EXPECT_EQ(Write({CommitOf(kAnn, 5), AbortOf(kAnn, 6)}), "duplicate of 3, 4");
}

// KAFKA-9749
TEST_F(LogTransactionTest, AMarkerThatWasNotWrittenLeavesNoTrace) {
  Write({DataOf(kAnn, 0, 1)});
  disk_.SetCapacity(disk_.used_bytes());
  EXPECT_EQ(Write({AbortOf(kAnn, 1), DataOf(kBob, 0, 0, "k", 9'000)}), "STORAGE_FULL");
  EXPECT_EQ(Stable(), 0);
  disk_.SetCapacity(sim::kSimDiskCapacityBytesDefault);
  EXPECT_EQ(Write({AbortOf(kAnn, 1)}), "1");
  EXPECT_EQ(AbortedIn(0, 2), (std::vector<AbortedTransaction>{{kAnn.id, Offset(0), Offset(1)}}));
}

// ---- producers ----

// KAFKA-9144
TEST_F(LogTransactionTest, AProducerExpiresFromItsMarkerOn) {
  const int64_t expiry = log().config().producer_expiry_ms;
  const auto known_after = [&](int64_t ms) {
    h_.now = h_.now + ms;
    EXPECT_TRUE(h_.Maintain().ok());
    return log().producers().KnowsProducer(kAnn.id);
  };
  Write({DataOf(kAnn, 0, 1)});
  ASSERT_TRUE(known_after(3 * expiry));
  Write({AbortOf(kAnn, 1)});
  EXPECT_TRUE(known_after(expiry));
  EXPECT_FALSE(known_after(kProducerExpiryCheckMs));
}

TEST(ProducerLimitTest, SparesOpenTransactionsAndLeavesRoomForMarkers) {
  ProducerMap producers;
  ReplayProducerBatch(*ParseBatchHeader(DataOf(PairOf(0), 0, 1).bytes), TimestampMs(0), &producers);
  const auto fill_to = [&producers](size_t count) {
    producers.reserve(count);
    while (producers.size() < count) producers[ProducerId(static_cast<int64_t>(producers.size()))];
  };
  const auto check_marker = [&producers](int64_t id) {
    return ProducerOverlay()
        .Check(producers, Marker{PairOf(id), TransactionNumber(1), false}, {})
        .status();
  };
  fill_to(kProducersPerPartitionMax);
  EXPECT_TRUE(check_marker(1'000'000).ok());
  fill_to(kProducersWithMarkersMax);
  EXPECT_EQ(ReasonOf(check_marker(1'000'000)), Reason::kLimitExceeded);
  EXPECT_TRUE(check_marker(0).ok());
  ForgetIdleProducers(TimestampMs(1), producers.size(), &producers);
  EXPECT_EQ(producers.size(), 1u);
  EXPECT_TRUE(producers.contains(ProducerId(0)));
}

TEST_F(LogTransactionTest, ALogThatStartsWithinATransactionLearnsNumbersAndHidesTheRest) {
  Write({CommitOf(PairOf(2, 3), 7), DataOf(kAnn, 0, 1), DataOf(kAnn, 1, 1), AbortOf(kAnn, 1),
         DataOf(PairOf(2, 4), 0, 8)});
  const std::vector<std::string> rest = BatchesOf(h_, Offset(2));
  const ProducerPage page = log().producers().ProducersPast(kNoProducerId, Offset(2));
  const auto run = [this](MaintenanceJob job) {
    job.Run();
    return log().FinishMaintenance(std::move(job));
  };
  ASSERT_TRUE(run(*log().ResetTo(Offset(2), h_.now, Cause::kElsewhere)).ok());
  EXPECT_FALSE(log().producers().has_open_transactions());
  ASSERT_TRUE(log().producers().LearnProducers(page.producers).ok());
  ASSERT_TRUE(run(log().producers().KeepProducers()).ok());
  Crash();
  EXPECT_EQ(log().producers().DescribeProducers().at(1).producer, PairOf(2, 3));
  EXPECT_EQ(Write({CommitOf(PairOf(2, 3), 7)}), "duplicate of 0");
  ASSERT_TRUE(h_.AppendCopies(rest).ok());
  EXPECT_EQ(Stable(3), 2);
  EXPECT_EQ(Stable(), 4);
  EXPECT_EQ(Committed(), Offsets{});
}

// ---- the last stable offset ----

TEST_F(LogTransactionTest, ATransactionIsStableWhenItsMarkerIsCommitted) {
  Write({DataOf(kBob, 0, 0), DataOf(kAnn, 0, 1), DataOf(kBob, 1, 1), CommitOf(kAnn, 1),
         AbortOf(kBob, 1)});
  for (int start = 0; start < 3; ++start) {
    EXPECT_EQ(log().LastStable(Offset(1)), (StableEnd{Offset(1), kNoProducerId}));
    EXPECT_EQ(log().LastStable(Offset(3)), (StableEnd{Offset(1), kAnn.id}));
    EXPECT_EQ(log().LastStable(Offset(4)), (StableEnd{Offset(2), kBob.id}));
    EXPECT_EQ(log().LastStable(Offset(5)), (StableEnd{Offset(5), kNoProducerId}));
    if (start > 0) {
      EXPECT_TRUE(h_.Close().ok());
    }
    Crash();
  }
}

TEST(TransactionStateTest, HasABoundWithoutAHighWatermarkAndIsNeverTooHigh) {
  TransactionState state;
  Segment segment;
  BatchHeader marker;
  const auto count = static_cast<int64_t>(kEndedTransactionsMax);
  for (int64_t i = 0; i < count; ++i) {
    marker.base_offset = Offset(2 * i + 1);
    state.Apply({TransactionStep::Kind::kCommits, Offset(2 * i)}, marker, &segment);
  }
  std::string stored;
  state.EncodeTo(&stored);
  EXPECT_EQ(stored.size(), 8 + 24 * kEndedTransactionsMax / 2);
  EXPECT_EQ(state.LastStable(Offset(11)).offset, Offset(0));
  EXPECT_EQ(state.LastStable(Offset(2 * count - 1)).offset, Offset(2 * count - 2));
  state.SetHighWatermark(Offset(2 * count));
  EXPECT_TRUE(state.empty());
}

TEST_F(LogTransactionTest, RetentionStopsAtAnOpenTransaction) {
  LogConfig config = Config();
  config.retention_bytes = 0;
  log().SetConfig(config);
  ASSERT_TRUE(Seal().ok());
  Write({DataOf(kAnn, 0, 1)});
  ASSERT_TRUE(Seal().ok() && Seal().ok());
  EXPECT_EQ(log().log_start(), Offset(1));
  Write({CommitOf(kAnn, 1)});
  EXPECT_EQ(log().RetentionStart(h_.now, Offset(4)), std::nullopt);
  EXPECT_EQ(log().RetentionStart(h_.now, Offset(5)), Offset(3));
}

TEST_F(LogTransactionTest, AFollowerCanDeleteATransactionBeforeItHasTheMarker) {
  Write({DataOf(kAnn, 0, 1), DataOf(kBob, 0, 1), DataOf(kBob, 1, 1)});
  ASSERT_TRUE(h_.DeleteRecords(Offset(2)).ok());
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(log().producers().OpenTransactions(),
              (std::vector<OpenTransaction>{{kBob, Offset(1)}}));
    EXPECT_EQ(log().LastStable(Offset(3)), (StableEnd{Offset(2), kBob.id}));
    Crash();
  }
  Write({AbortOf(kBob, 1)});
  EXPECT_EQ(Stable(), 4);
  EXPECT_EQ(Committed(), Offsets{});
}

TEST_F(LogTransactionTest, ALookupByTimeSkipsMarkers) {
  Write({DataOf(kAnn, 0, 1), CommitOf(kAnn, 1)});
  EXPECT_FALSE(log().PlanTimestampLookup(TimestampMs(1'500), log().end())()->has_value());
  ASSERT_TRUE(h_.Append(BatchSpec{.timestamp = TimestampMs(1'600)}).ok());
  EXPECT_EQ((*log().PlanTimestampLookup(TimestampMs(1'500), log().end())())->offset, Offset(2));
}

// ---- the aborted index ----

TEST_F(LogTransactionTest, AReadListsTheAbortedTransactionsThatOverlapIt) {
  Write({DataOf(kAnn, 0, 1), DataOf(kBob, 0, 1), AbortOf(kBob, 1), DataOf(kBob, 1, 2),
         AbortOf(kBob, 2)});
  ASSERT_TRUE(Seal().ok());
  Write({AbortOf(kAnn, 1)});
  const AbortedTransaction ann{kAnn.id, Offset(0), Offset(6)};
  const AbortedTransaction first{kBob.id, Offset(1), Offset(2)};
  const AbortedTransaction second{kBob.id, Offset(3), Offset(4)};
  EXPECT_EQ(AbortedIn(0, 1), (std::vector{ann}));
  EXPECT_EQ(AbortedIn(0, 3), (std::vector{ann, first}));
  EXPECT_EQ(AbortedIn(3, 5), (std::vector{ann, second}));
  EXPECT_EQ(AbortedIn(5, 7), (std::vector{ann}));
  EXPECT_TRUE(h_.Read(Offset(0))->aborted.empty());
}

TEST_F(LogTransactionTest, ADamagedOrMissingIndexIsRebuilt) {
  Write({DataOf(kAnn, 0, 1), DataOf(kBob, 0, 1), AbortOf(kAnn, 1), CommitOf(kBob, 1)});
  ASSERT_TRUE(Seal().ok());
  const std::string intact = *ReadWholeFile(disk_, kFirstAbortedFile, 1'000);
  for (size_t at = 0; at <= intact.size(); ++at) {
    ASSERT_TRUE(at < intact.size() ? disk_.FlipBit(kFirstAbortedFile, at, 0)
                                   : disk_.Remove(kFirstAbortedFile).ok());
    DropCaches();
    ASSERT_EQ(Committed(), (Offsets{1, 4}));
    ASSERT_EQ(*ReadWholeFile(disk_, kFirstAbortedFile, 1'000), intact);
  }
}

TEST_F(LogTransactionTest, AReadFailsIfTheIndexCannotBeRebuilt) {
  Write({DataOf(kAnn, 0, 1), AbortOf(kAnn, 1)});
  ASSERT_TRUE(Seal().ok());
  ASSERT_TRUE(disk_.Remove(kFirstAbortedFile).ok());
  ASSERT_TRUE(disk_.FlipBit("topic-3/00000000000000000000.log", 160, 0));  // in the marker
  DropCaches();
  EXPECT_EQ(ReasonOf(log().PlanRead(Offset(0), 1, Offset(2), true)->Run().status()),
            Reason::kCorruptLog);
}

// KAFKA-7866
TEST_F(LogTransactionTest, AFailedWriteOfTheIndexRepeatsNoOffsetAndShowsNothingAborted) {
  Write({DataOf(kAnn, 0, 1), AbortOf(kAnn, 1)});
  disk_.FailNext(sim::SimDiskOperation::kWrite, 1, kFirstAbortedFile);
  EXPECT_EQ(ReasonOf(Seal()), Reason::kStorageFailed);
  EXPECT_EQ(Committed(), Offsets{2});
  Crash();
  EXPECT_EQ(Write({DataOf(kBob, 0, 0)}), "3");
  ASSERT_TRUE(h_.Maintain().ok());
  EXPECT_EQ(Committed(), (Offsets{2, 3}));
}

TEST_F(LogTransactionTest, ManyAbortedTransactionsBeginANewSegment) {
  log().SetConfig(LogConfig());
  std::vector<std::string> batches;
  const std::string data = DataOf(kAnn, 0, 1).bytes;
  const std::string abort = AbortOf(kAnn, 0).bytes;
  for (int64_t i = 0; i <= static_cast<int64_t>(kAbortedPerSegmentMax); ++i) {
    batches.push_back(Stamped(data, Offset(2 * i)));
    batches.push_back(Stamped(abort, Offset(2 * i + 1)));
  }
  ASSERT_TRUE(h_.AppendCopies(batches).ok());
  ASSERT_TRUE(h_.Maintain().ok());
  EXPECT_EQ(log().stats().segments, 2);
  EXPECT_TRUE(ReadWholeFile(disk_, "topic-3/checkpoint", 1'000).ok()) << "it isn't small";
  EXPECT_EQ(AbortedIn(1'000, 1'004).size(), 2u);
}

// ---- compaction ----

// KAFKA-14055
TEST_F(LogTransactionTest, ARecordWithTheKeyOfAMarkerReplacesNoMarker) {
  Compacts();
  Write({DataOf(kAnn, 0, 1), CommitOf(kAnn, 1), CommitOf(kAnn, 2),
         DataOf(kBob, 0, 0, std::string("\0\0\0\1", 4))});
  ASSERT_TRUE(Seal().ok() && h_.Compact().ok());
  EXPECT_EQ(Markers(), (Offsets{1, 2}));
  EXPECT_EQ(Committed(), (Offsets{0, 3, 4}));
}

TEST_F(LogTransactionTest, CompactionKeepsTheLastMarkerAndDropsIndexEntriesWithTheirRecords) {
  Compacts();
  Write({DataOf(kAnn, 0, 1), AbortOf(kAnn, 1), DataOf(kAnn, 1, 2)});
  ASSERT_TRUE(Seal().ok());
  Write({AbortOf(kAnn, 2), DataOf(kAnn, 2, 3), CommitOf(kAnn, 3), AbortOf(kAnn, 4)});
  for (int run = 0; run < 2; ++run) {
    h_.now = h_.now + 2'000;
    ASSERT_TRUE(Seal().ok() && h_.Compact().ok());
  }
  EXPECT_EQ(Markers(), (Offsets{6, 7}));
  EXPECT_EQ(AbortedIn(0, 3), std::vector<AbortedTransaction>());
  EXPECT_EQ(Committed(), (Offsets{5, 8, 9}));
  ASSERT_TRUE(disk_.Remove("topic-3/checkpoint").ok());
  Crash();
  EXPECT_EQ(Write({DataOf(kAnn, 3, 4)}), "TRANSACTION_PENDING");
}

TEST_F(LogTransactionTest, CompactionTrustsNoDamagedMarker) {
  Compacts();
  Write({DataOf(kAnn, 0, 1)});
  ASSERT_TRUE(Seal().ok() && Seal().ok());
  Write({CommitOf(kAnn, 1)});
  ASSERT_TRUE(disk_.FlipBit("topic-3/00000000000000000003.log", 69, 0));  // now an abort
  EXPECT_EQ(ReasonOf(h_.Compact()), Reason::kCorruptLog);
  EXPECT_EQ(ReadCommitted(log(), Offset(0), Offset(1)), Offsets{0});
}

}  // namespace
}  // namespace catamaran::storage
