// Reads and look-ups below the local start.
#include "base/batch/marker.h"
#include "broker/service/consume/consume_fetch.h"
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

class TierReadsTest : public TieringFixture {
 protected:
  void DelayRequests(Duration by) {
    bucket_.on_send = [by](BrokerId, const HttpCall&) { return by; };
  }
  void Transact(int batches, bool commits) {
    const TransactionNumber number(++transactions_);
    for (int i = 0; i < batches; ++i, sequence_ += 10) {
      Append(NextBatch(0, {.producer_id = ProducerId(7),
                           .producer_epoch = ProducerEpoch(0),
                           .base_sequence = Sequence(sequence_),
                           .transactional = true}),
             0, number);
    }
    Run(10s);
    Append(EncodeMarker({{ProducerId(7), ProducerEpoch(0)}, number, commits}, began_));
  }

  int transactions_ = 0;
  int sequence_ = 0;
};

TEST_F(TierReadsTest, NothingIsOutOfRangeWhileSegmentsLeaveTheDisks) {
  Create({{"local.retention.bytes", "-2"}});
  WriteAndWait(600);
  ASSERT_TRUE(Try(metadata::UpdateTopicConfigCommand{"t", {{"local.retention.bytes", "0"}}}).ok());
  ASSERT_EQ(LocalStart(1), 0);
  int wrong = 0;
  for (int i = 0; LocalStart(1) < 540; ++i) {
    ASSERT_LT(i, 100'000);
    Leader().replicas->Read(**Leader().catalog->FindByName("t"), PartitionIndex(0),
                            {.offset = Offset(i % 540),
                             .bytes_max = 1,
                             .reply = [&wrong](absl::Status status, broker::ReadOutcome outcome) {
                               wrong += !status.ok() || outcome.data.bytes == 0 ||
                                        outcome.view.log_start != Offset(0);
                             }});
    Run(200us);
  }
  Run(10s);
  EXPECT_EQ(wrong, 0);
}

TEST_F(TierReadsTest, AReaderKeepsItsPlaceThroughAMoveThatCopiesOnlyTheLocalPart) {
  Create({}, {1});
  WriteAndWait(400);
  DelayRequests(300ms);
  int fetches = 0;
  EXPECT_EQ(ReadFrom(0, {}, [&] { ++fetches == 3 ? MoveTo({2, 3}) : Run(200ms); }), "0-399");
  EXPECT_EQ(Partition().leader, BrokerId(2));
  EXPECT_EQ(LocalStart(3), 360);
}

TEST_F(TierReadsTest, ATransactionThatWasAbortedAcrossTheLocalStartStaysHidden) {
  Create();
  Transact(1, /*commits=*/false);
  Transact(2, /*commits=*/true);
  Transact(10, /*commits=*/false);
  EXPECT_EQ(State().end(), Offset(32)) << "an open transaction isn't uploaded";
  Transact(1, /*commits=*/true);
  Run(20s);
  ASSERT_EQ(LocalStart(1), 122);
  EXPECT_EQ(ReadFrom(0), "11-30 133-142");
  EXPECT_EQ(ReadFrom(11), "11-30 133-142");
  EXPECT_EQ(ReadFrom(77), "133-142");
}

TEST_F(TierReadsTest, ACommittedReadDownloadsNoMoreThanAPlainOne) {
  Create();
  Write(10);
  Transact(30, /*commits=*/false);
  Run(20s);
  for (const int leader : {2, 3}) {
    LeadAt(leader);
    Run(10s);
    const int64_t before = Downloaded();
    v1::FetchRequest request;
    if (leader == 2) request.set_isolation_level(v1::ISOLATION_LEVEL_READ_UNCOMMITTED);
    EXPECT_EQ(Fetch(0, request).value().records_size(), 10);
    Run(1s);
    EXPECT_EQ((Downloaded() - before) / 10'000, 1);
  }
}

TEST_F(TierReadsTest, AConsumerThatWaitsLessThanADownloadTakesAdvances) {
  Create();
  WriteAndWait(100);
  DelayRequests(2s);
  v1::FetchRequest request;
  request.set_max_wait_ms(500);
  const MonotonicTime before = world_.Now();
  EXPECT_EQ(Fetch(0, request).value().records_size(), 0);
  EXPECT_LT(world_.Now() - before, 600ms);
  EXPECT_EQ(ReadFrom(0, request), "0-99");
}

// Neither their chunks nor their pages fit into the cache together.
TEST_F(TierReadsTest, FiftyColdPartitionsAdvanceBesideAHotOneThatNeverWaits) {
  constexpr int kCold = 50;
  Create({}, {1}, kCold + 1);
  for (int i = 0; i < kCold; ++i) Write(70, i);
  Run(30s);
  ASSERT_EQ(LocalStart(1), 60);
  DelayRequests(1s);
  broker::ReadRequest request{.bytes_min = 1, .wait_max = 500ms};
  for (int i = 0; i <= kCold; ++i) request.partitions.push_back({{Id().topic, PartitionIndex(i)}});
  const int64_t downloaded = Downloaded();
  for (int round = 0; round < 120; ++round) {
    Write(10, kCold);
    const MonotonicTime before = world_.Now();
    const auto reads = Await<std::vector<broker::PartitionRead>>([&](auto done) {
                         Read(Leader(), {}, request, done);
                       }).value();
    EXPECT_LT(world_.Now() - before, 250ms);
    for (size_t i = 0; i < reads.size(); ++i)
      request.partitions[i].offset = reads[i].outcome.data.next_offset;
    Run(300ms);
  }
  for (const auto& each : request.partitions)
    ASSERT_EQ(each.offset.value(), ends_[each.partition.partition.value()]);
  EXPECT_LT(Downloaded() - downloaded, kCold * 100'000);
}

TEST_F(TierReadsTest, EveryTimeIsFoundInEitherTier) {
  Create();
  WriteAndWait(200);
  DeleteBefore(15);
  for (int64_t at = 0; at <= 200; ++at) {
    EXPECT_EQ(Find(began_ + at), at == 200 ? -1 : std::max<int64_t>(at, 15));
  }
  using enum broker::OffsetQuery::Place;
  EXPECT_EQ(Find({}, kLocal), 180);
  EXPECT_EQ(Find({}, kUploaded), 199);
}

TEST_F(TierReadsTest, AReaderLearnsWhereItsEpochHasEnded) {
  Create({{"durability", "async"}});  // which can lose records that were read
  Write(30);
  LeadAt(2);
  WriteAndWait(170);
  v1::FetchRequest request;
  request.set_last_read_epoch(0);
  EXPECT_EQ(Fetch(30, request).status(), absl::OkStatus());
  Set({{"remote.log.copy.disable", "true"}, {"durability", "sync"}});
  Write(20);
  ASSERT_EQ(Cat(LocalStart(2), " ", State().end().value()), "180 200");
  for (const int64_t offset : {75, 180, 190, 200, 210, 999})
    EXPECT_EQ(NumberIn(Fetch(offset, request).status(), "diverged_at"), 30) << offset;
  const auto end = Await<broker::FoundOffset>(
      [&](auto done) { FindEndOfEpoch(Leader(), {}, {Id().topic}, LeaderEpoch(0), done); });
  EXPECT_EQ(end.value().offset, Offset(30));
}

TEST_F(TierReadsTest, AReaderAtTheEndOfAnIdlePartitionNeedsNoBucket) {
  Create({{"local.retention.ms", "1000"}});
  WriteAndWait(30);
  refuses_ = [](const HttpCall&) { return true; };
  MoveTo({1});
  Run(10s);
  MoveTo({1, 2, 3});
  Run(10s);
  LeadAt(2);  // which has never had a record of the first epoch
  Write(10);
  ASSERT_EQ(LocalStart(2), 30);
  v1::FetchRequest request;
  request.set_last_read_epoch(0);
  EXPECT_EQ(ReadFrom(30, request), "30-39");
  const auto end = Await<broker::FoundOffset>(
      [&](auto done) { FindEndOfEpoch(Leader(), {}, {Id().topic}, LeaderEpoch(0), done); });
  EXPECT_EQ(end.value().offset, Offset(30));
  Set({{"local.retention.ms", "-2"}});
  refuses_ = [](const HttpCall&) { return false; };
  EXPECT_EQ(NumberIn(Fetch(35, request).status(), "diverged_at"), 30);
  Run(20s);
  ASSERT_EQ(Cat(LocalStart(2), " ", State().end().value()), "30 40");
  refuses_ = [](const HttpCall&) { return true; };
  EXPECT_EQ(ReadFrom(30, request), "30-39");
}

TEST_F(TierReadsTest, AReaderOfRecordsThatWereGivenUpKeepsItsPlace) {
  Create();
  WriteAndWait(20);
  LeadAt(2);
  WriteAndWait(20);
  v1::FetchRequest request;
  request.set_last_read_epoch(Partition().leader_epoch.value());
  LeadAt(3);
  WriteAndWait(100);
  checker_.Destroy(KeyWith(20));
  is_checked_ = false;
  EXPECT_EQ(Repair(false), "20-39");
  EXPECT_EQ(Repair(true), "20-39 given up");
  const absl::Status loss = Fetch(30, request).status();
  EXPECT_EQ(ReasonOf(loss), Reason::kOffsetOutOfRange);
  EXPECT_EQ(NumberIn(loss, "log_start"), 40);
  EXPECT_EQ(NumberIn(loss, "diverged_at"), -1);
  EXPECT_EQ(Fetch(40, request).status(), absl::OkStatus());
  for (const int id : {1, 3}) {  // a stream's broker needn't lead
    const auto streamed = Await<broker::ConsumeFetched>([&](auto done) {
      FetchForConsume(&At(id).broker_node()->context(), {},
                      {.topic = "t",
                       .topic_id = Id().topic,
                       .partition = Id().partition,
                       .offset = Offset(30),
                       .bytes_max = 1 << 20,
                       .wait_max = 1s},
                      done);
    });
    EXPECT_EQ(NumberIn(streamed.status(), "log_start"), 40) << streamed.status();
  }
}

TEST_F(TierReadsTest, AKafkaFetchIsNeitherSentToAFollowerNorHeldUp) {
  Create();
  WriteAndWait(200);
  DelayRequests(2s);
  const auto preferred = [this](int64_t offset, LeaderEpoch last = kNoLeaderEpoch) {
    const broker::ReadRequest request{.partitions = {{{Id().topic}, Offset(offset), 1 << 20, last}},
                                      .rack = BrokerRack(2),
                                      .needs_records = true,
                                      .follows_redirects = true};
    return Await<std::vector<broker::PartitionRead>>(
               [&](auto done) { Read(Leader(), {}, request, done); })
        .value()[0]
        .preferred;
  };
  const MonotonicTime before = world_.Now();
  EXPECT_EQ(preferred(0), kNoBroker);
  EXPECT_LT(world_.Now() - before, 100ms);
  EXPECT_EQ(preferred(180), BrokerId(2));
  EXPECT_EQ(preferred(180, LeaderEpoch(0)), kNoBroker);
}

TEST_F(TierReadsTest, ALastMarkerIsNoLag) {
  Create({{"local.retention.ms", "1000"}});
  Transact(1, /*commits=*/true);
  Run(20s);
  ASSERT_EQ(LocalStart(1), 11);
  v1::FetchRequest request;
  request.set_max_bytes(1);
  EXPECT_EQ(Fetch(10, request, {.caller = broker::BrokerItself()}).value().records_size(), 0);
}

TEST_F(TierReadsTest, ALagProbeDownloadsNoRecords) {
  Create();
  WriteAndWait(200);
  const int64_t before = Downloaded();
  v1::FetchRequest request;
  request.set_max_bytes(1);
  EXPECT_EQ(
      Fetch(45, request, {.caller = broker::BrokerItself()}).value().records(0).timestamp_ms(),
      began_.value() + 49);
  EXPECT_LT(Downloaded() - before, 5'000);
}

}  // namespace
}  // namespace catamaran::sim
