// What time deletes of a log, and what it doesn't (invariants.md P15).
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/log/partition_log.h"
#include "storage/log/producer_state.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

constexpr int64_t kHour = 3'600'000;
constexpr int64_t kDay = 24 * kHour;

class RetentionTest : public ::testing::Test {
 protected:
  static LogConfig Weekly() {
    LogConfig config;
    config.segment_bytes = 1'000;  // a few batches
    config.index_interval_bytes = 200;
    config.retention_ms = 7 * kDay;
    return config;
  }
  void SetUp() override {
    h_.now = TimestampMs(1'000 * kDay);
    ASSERT_TRUE(h_.Open().ok());
  }
  // Batches that were written so long ago, by what they say.
  void Append(int count, int64_t age_ms) {
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(h_.Append({.timestamp = h_.now - age_ms}).ok());
    }
  }
  void Pass(int64_t ms) {
    h_.now = h_.now + ms;
    // Segments are finished one by one.
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(h_.Maintain().ok());
  }
  Offset start() { return h_.log().log_start(); }

  sim::SimFileSystem disk_{1};
  LogHarness h_{disk_, Weekly()};
};

TEST_F(RetentionTest, NothingGrowsOldWithoutAConfirmedClock) {
  Append(30, 0);
  const BatchSpec last{.timestamp = h_.now, .producer = ProducerId(7)};
  ASSERT_TRUE(h_.Append(last).ok());
  h_.log().SetAging(false);
  Pass(30 * kDay);
  EXPECT_EQ(start(), Offset(0));
  EXPECT_FALSE(h_.log().RetentionStart(h_.now, h_.log().end()).has_value());
  EXPECT_TRUE(h_.Append(last)->duplicate) << "a producer was forgotten";
  // What is deleted for other reasons goes on.
  LogConfig config = Weekly();
  config.retention_bytes = 1'000;
  h_.log().SetConfig(config);
  Pass(0);
  EXPECT_GT(start(), Offset(0));
  ASSERT_TRUE(h_.DeleteRecords(Offset(30)).ok());
  EXPECT_EQ(start(), Offset(30));

  h_.log().SetAging(true);
  Pass(0);
  EXPECT_EQ(start(), Offset(31));
  EXPECT_FALSE(h_.log().producers().KnowsProducer(ProducerId(7)));
}

TEST_F(RetentionTest, AWriteThatBeganWithoutAConfirmedClockGetsNoTimeFromIt) {
  h_.log().SetAging(false);
  const TimestampMs wrong = h_.now - 30 * kDay;
  std::vector<StageRequest> requests;
  requests.push_back({MakeBatch({.timestamp = wrong})});
  StageResult staged = h_.log().Stage(std::move(requests), LeaderEpoch(1), wrong);
  ASSERT_TRUE(staged.job.has_value());
  staged.job->Run();
  h_.log().SetAging(true);
  ASSERT_TRUE(h_.log().FinishWrite(*std::move(staged.job)).ok());
  Pass(0);
  EXPECT_EQ(start(), Offset(0));
  Pass(8 * kDay);
  EXPECT_EQ(start(), Offset(1));
}

// A broker whose clock was a month late stamped all that it did by that. With the right clock,
// after a restart, too, nothing of it is a month old.
TEST_F(RetentionTest, WhatALateClockStampedIsAsYoungAsItWas) {
  const TimestampMs right = h_.now;
  h_.now = right - 30 * kDay;
  h_.log().SetAging(false);
  const BatchSpec spec{.timestamp = right, .producer = ProducerId(7)};
  ASSERT_TRUE(h_.Append(spec).ok());
  ASSERT_TRUE(h_.Close().ok());
  h_.now = right;
  ASSERT_TRUE(h_.Open().ok());
  Pass(kHour);
  EXPECT_TRUE(h_.Append(spec)->duplicate);
  Pass(25 * kHour);
  EXPECT_FALSE(h_.log().producers().KnowsProducer(ProducerId(7)));
}

// Records written now look old to a clock that is a year ahead; they don't stay for a year when
// it's right again.
TEST_F(RetentionTest, WhatAFastClockStampedGoesInTime) {
  const TimestampMs right = h_.now;
  h_.log().SetAging(false);
  h_.now = right + 365 * kDay;
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(h_.Append({.timestamp = right}).ok());
  Pass(0);
  ASSERT_TRUE(h_.Close().ok());
  h_.now = right;
  ASSERT_TRUE(h_.Open().ok());
  Pass(6 * kDay);
  EXPECT_EQ(start(), Offset(0));
  Pass(8 * kDay);
  EXPECT_EQ(start(), Offset(30));
}

// ---- restored history ----

TEST_F(RetentionTest, WhatCameOldCountsFromWhenItCame) {
  Append(30, 30 * kDay);
  Append(30, 0);
  Pass(6 * kDay);
  EXPECT_EQ(start(), Offset(0));
  Pass(kDay + 1);
  EXPECT_EQ(start(), Offset(60));
}

// Of a history that reaches from long ago until now, segments have both.
TEST_F(RetentionTest, OldAndYoungRecordsInOneSegmentStayUntilBothMayGo) {
  for (int i = 0; i < 60; ++i) {
    ASSERT_TRUE(h_.Append({.timestamp = h_.now - (i % 2 == 0 ? 8 : 6) * kDay}).ok());
  }
  Pass(2 * kDay);  // the younger ones are past retention.ms now
  EXPECT_EQ(start(), Offset(0));
  ASSERT_TRUE(h_.Close().ok());
  ASSERT_TRUE(h_.Open().ok());
  Pass(4 * kDay);
  EXPECT_EQ(start(), Offset(0)) << "after a clean stop";
  h_.Drop();
  disk_.Restart();
  ASSERT_TRUE(h_.Open().ok());
  Pass(kDay - 1);
  EXPECT_EQ(start(), Offset(0)) << "after a crash";
  Pass(2);
  EXPECT_GT(start(), Offset(0));
}

TEST_F(RetentionTest, ACrashDuringARestoreLosesNothingOfIt) {
  Append(30, 30 * kDay);
  ASSERT_TRUE(h_.Sync().ok());
  h_.Drop();
  disk_.Restart();
  ASSERT_TRUE(h_.Open().ok());
  Append(30, 20 * kDay);
  Pass(6 * kDay);
  EXPECT_EQ(start(), Offset(0));
}

TEST_F(RetentionTest, ABackfillOfAlmostTheRetentionStaysForAllOfIt) {
  Append(30, 7 * kDay - kHour);
  Pass(7 * kDay);
  EXPECT_EQ(start(), Offset(0));
  Pass(1);
  EXPECT_EQ(start(), Offset(30));
}

TEST_F(RetentionTest, APauseAddsNothingToAnAge) {
  Append(30, 0);
  LogConfig config = Weekly();
  config.paused_ms = 3 * kDay;
  config.paused_until = h_.now + 8 * kDay;
  h_.log().SetConfig(config);
  Pass(8 * kDay);
  Append(30, 0);
  Pass(2 * kDay);
  EXPECT_EQ(start(), Offset(0));
  Pass(1);
  EXPECT_GT(start(), Offset(0));
  Pass(5 * kDay - 1);
  EXPECT_LE(start(), Offset(30));
  Pass(1);
  EXPECT_EQ(start(), Offset(60)) << "they came after the pause";
}

// With retention lifted for the import, and set again afterwards.
TEST_F(RetentionTest, ALowerRetentionTakesNothingThatHasJustCome) {
  LogConfig config = Weekly();
  config.retention_ms = -1;
  h_.log().SetConfig(config);
  Append(30, 30 * kDay);
  Pass(kDay);
  h_.log().SetConfig(Weekly());
  Pass(5 * kDay);
  EXPECT_EQ(start(), Offset(0));
  Pass(2 * kDay);
  EXPECT_EQ(start(), Offset(30));
}

TEST_F(RetentionTest, TheFutureKeepsNothingLonger) {
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(h_.Append({.timestamp = h_.now + (i % 2 == 0 ? 365 : -30) * kDay}).ok());
  }
  Pass(7 * kDay);
  EXPECT_EQ(start(), Offset(0));
  Pass(1);
  EXPECT_EQ(start(), Offset(30));
}

// ---- copies ----

// A partition that moves: if its records counted from now, the log would keep twice its time.
TEST_F(RetentionTest, CopiesKeepTheAgeAndTheSegmentsOfTheirLeader) {
  const auto copy = [&](int offset, std::optional<SegmentDates> dates) {
    std::string batch = MakeBatch({.timestamp = h_.now - 30 * kDay});
    PatchBaseOffset(batch.data(), Offset(offset));
    auto job = h_.log().StageCopies({Buffer::FromString(batch)}, LeaderEpoch(1), h_.now, Offset(2),
                                    /*as_fed=*/false, dates);
    ASSERT_TRUE(job.ok()) << job.status();
    job->Run();
    ASSERT_TRUE(h_.log().FinishWrite(*std::move(job)).ok());
  };
  const SegmentDates older = {h_.now - 13 * kDay, h_.now - 6 * kDay};
  const SegmentDates newer = {h_.now - 6 * kDay, h_.now - kDay};
  h_.log().SetAging(false);  // as on a new broker
  copy(0, older);
  copy(1, newer);
  EXPECT_EQ(h_.log().DatesAt(Offset(0)), older);
  EXPECT_EQ(h_.log().DatesAt(Offset(1)), newer);
  copy(2, std::nullopt);
  EXPECT_EQ(h_.log().DatesAt(Offset(2)), std::nullopt) << "no confirmed clock has dated it";
  h_.log().SetAging(true);
  Pass(kDay);
  EXPECT_EQ(start(), Offset(0));
  Pass(1);
  EXPECT_EQ(start(), Offset(1));
}

TEST_F(RetentionTest, CopiedProducersThatWereIdleForLongAreForgottenSoon) {
  const auto copy = [&](int64_t producer, Offset at, int64_t age_ms) {
    std::string batch = MakeBatch({.timestamp = h_.now - age_ms, .producer = ProducerId(producer)});
    PatchBaseOffset(batch.data(), at);
    auto job = h_.log().StageCopies({Buffer::FromString(batch)}, LeaderEpoch(1), h_.now, Offset(2));
    ASSERT_TRUE(job.ok()) << job.status();
    job->Run();
    ASSERT_TRUE(h_.log().FinishWrite(*std::move(job)).ok());
  };
  copy(1, Offset(0), 3 * kDay);
  copy(2, Offset(1), 20 * kHour);
  copy(3, Offset(2), 3 * kDay);  // just written, with a time of its own
  Pass(kHour);
  EXPECT_FALSE(h_.log().producers().KnowsProducer(ProducerId(1)));
  EXPECT_TRUE(h_.log().producers().KnowsProducer(ProducerId(2)));
  EXPECT_TRUE(h_.log().producers().KnowsProducer(ProducerId(3)));
  Pass(5 * kHour);
  EXPECT_FALSE(h_.log().producers().KnowsProducer(ProducerId(2)));
  EXPECT_TRUE(h_.log().producers().KnowsProducer(ProducerId(3)));
}

// ---- what is told ----

class DeletionReport : public RetentionTest {
 protected:
  std::vector<DeletedSegment> Maintain() {
    std::vector<DeletedSegment> all;
    while (auto job = h_.log().TakeMaintenance(h_.now, h_.log().end())) {
      job->Run();
      const auto& deleted = job->deleted_segments();
      all.insert(all.end(), deleted.begin(), deleted.end());
      EXPECT_TRUE(h_.log().FinishMaintenance(*std::move(job)).ok());
    }
    return all;
  }
  static void ExpectAllOnce(const std::vector<DeletedSegment>& deleted, Offset from, Offset to) {
    for (const DeletedSegment& segment : deleted) {
      EXPECT_EQ(segment.first, from);
      from = segment.last + 1;
    }
    EXPECT_EQ(from, to);
  }
};

TEST_F(DeletionReport, EachSegmentIsToldOnceWithItsAge) {
  Append(30, 0);
  EXPECT_TRUE(Maintain().empty());
  const auto segments = static_cast<size_t>(h_.log().stats().segments);
  ASSERT_GT(segments, 2u);
  h_.now = h_.now + 5 * kDay;
  Append(1, 0);
  h_.now = h_.now + 3 * kDay;
  const auto deleted = Maintain();
  EXPECT_EQ(h_.log().stats().segments, 1) << "the one that takes appends goes by the last of them";
  ExpectAllOnce(deleted, Offset(0), start());
  EXPECT_EQ(deleted[0].reason, DeletionReason::kAge);
  EXPECT_EQ(deleted[0].limit, 7 * kDay);
  EXPECT_EQ(deleted[0].actual, 8 * kDay);
  EXPECT_EQ(deleted[0].counted_from, h_.now - 8 * kDay);
  EXPECT_FALSE(deleted[0].from_arrival);
  h_.now = h_.now + 5 * kDay;
  const Offset rest = start();
  ExpectAllOnce(Maintain(), rest, Offset(31));
  // Its file goes with the next append; that is no news.
  Append(1, 0);
  EXPECT_TRUE(Maintain().empty());
}

TEST_F(DeletionReport, WhatCameOldSaysSo) {
  const TimestampMs came = h_.now;
  Append(30, 30 * kDay);
  EXPECT_TRUE(Maintain().empty());
  h_.now = h_.now + 8 * kDay;
  const auto deleted = Maintain();
  ASSERT_FALSE(deleted.empty());
  EXPECT_EQ(deleted[0].counted_from, came);
  EXPECT_TRUE(deleted[0].from_arrival);
}

TEST_F(DeletionReport, SizeAndRequestsAreTold) {
  Append(30, 0);
  EXPECT_TRUE(Maintain().empty());
  auto job = h_.log().DeleteRecordsBefore(Offset(10), h_.log().end());
  ASSERT_TRUE(job.ok());
  job->Run();
  std::vector<DeletedSegment> deleted = job->deleted_segments();
  ASSERT_TRUE(h_.log().FinishMaintenance(*std::move(job)).ok());
  ASSERT_FALSE(deleted.empty());
  const Offset next = deleted.back().last + 1;
  ExpectAllOnce(deleted, Offset(0), next);
  EXPECT_EQ(deleted[0].reason, DeletionReason::kLogStart);
  EXPECT_TRUE(Maintain().empty()) << "the files go";

  LogConfig config = Weekly();
  config.retention_bytes = 100;
  h_.log().SetConfig(config);
  deleted = Maintain();
  ASSERT_FALSE(deleted.empty());
  ExpectAllOnce(deleted, std::max(next, Offset(10)), start());
  EXPECT_EQ(deleted[0].reason, DeletionReason::kSize);
  EXPECT_EQ(deleted[0].limit, 100);
  EXPECT_GE(deleted[0].actual, 100);
}

TEST_F(RetentionTest, AReadOnlyCopyForgetsProducersWhateverTheClockButNoOpenTransaction) {
  LogHarness h(disk_, {.is_read_only_copy = true}, "many-3");
  ASSERT_TRUE(h.Open().ok());
  h.log().SetAging(false);
  std::string run;
  for (int64_t id = 0; id < 200'000; ++id) {
    BatchBuilder builder({.transactional = id == 0, .base_offset = Offset(id)});
    builder.SetProducer(ProducerId(id), ProducerEpoch(0), Sequence(0));
    builder.Add(h.now, "k", "v");
    std::string batch = builder.Build().value();
    PatchLeaderEpoch(batch.data(), LeaderEpoch(0));
    run += batch;
  }
  WriteJob job = h.log().StageCopies({Buffer::Copy(run)}, LeaderEpoch(0), h.now).value();
  job.Run();
  ASSERT_EQ(h.log().FinishWrite(std::move(job)), absl::OkStatus());
  EXPECT_LE(h.log().stats().producers, kProducersPerPartitionMax / 2);
  EXPECT_TRUE(h.log().producers().KnowsProducer(ProducerId(0)) &&
              h.log().producers().has_open_transactions());
}

TEST_F(RetentionTest, AtTheLimitOfProducersTheIdlestMakesRoom) {
  LogConfig large;
  LogHarness h(disk_, large, "many-3");
  ASSERT_TRUE(h.Open().ok());
  const auto of = [](size_t id) {
    return BatchSpec{.producer = ProducerId(static_cast<int64_t>(id))};
  };
  ASSERT_TRUE(h.Append(of(0)).ok());
  h.now = h.now + 1'000;
  std::vector<std::string> batches;
  for (size_t id = 1; id < kProducersPerPartitionMax; ++id) batches.push_back(MakeBatch(of(id)));
  absl::Status written;
  h.AppendAll(std::move(batches), &written);
  const BatchSpec newcomer = of(kProducersPerPartitionMax);
  EXPECT_EQ(ReasonOf(h.Append(newcomer).status()), Reason::kLimitExceeded) << "all might retry";
  h.now = h.now + kProducerIdleMinMs;
  EXPECT_TRUE(h.Append(newcomer).ok());
  EXPECT_FALSE(h.log().producers().KnowsProducer(ProducerId(0)));
  EXPECT_TRUE(h.Append(of(1))->duplicate);
}

}  // namespace
}  // namespace catamaran::storage
