// The producer core against a fake cluster in virtual time: scripted cases, and seeds that check
// the promises (nothing acknowledged is lost, nothing is stored twice, order holds) under faults.
#include "client/core/producer_core.h"

#include <cstdlib>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "client/core/options.h"
#include "client/core/partition_queue.h"
#include "gtest/gtest.h"
#include "tests/client/core/fake_cluster.h"
#include "tests/client/core/producer_fixture.h"

namespace catamaran::client::core {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(ProducerCoreTest, DeliversWithOffsetsInOrder) {
  Start({});
  for (int i = 0; i < 10; ++i) SendValue(absl::StrCat("v", i));
  RunFor(seconds(1));
  EXPECT_EQ(outcomes.delivered[0].size(), 10u);
  EXPECT_EQ(cluster->Values("t", 0), outcomes.delivered[0]);
  EXPECT_EQ(outcomes.offsets["v7"], Offset(7));
  EXPECT_EQ(driver->accumulator.buffered_bytes(), 0u);
  EXPECT_EQ(driver->core.oldest_record(), UINT64_MAX);
}

TEST_F(ProducerCoreTest, ALoneRecordDoesNotWaitForTheLinger) {
  ProducerOptions options;
  options.linger = seconds(30);
  Start(std::move(options));
  SendValue("warm");
  RunFor(seconds(1));
  SendValue("lone");
  RunFor(milliseconds(20));
  EXPECT_EQ(cluster->Values("t", 0).size(), 2u);
}

TEST_F(ProducerCoreTest, ThePartitionsOfABusyBrokerShareRequests) {
  constexpr int kPartitions = 1'000;
  Start({}, 1);
  cluster->CreateTopic("wide", kPartitions);
  SendValue("warm", 0, "wide");
  RunFor(seconds(1));
  size_t requests_max = 0;
  for (int partition = 0; partition < kPartitions; ++partition) {
    SendValue("v", partition, "wide");
    driver->Pump();
    requests_max = std::max(requests_max, driver->core.requests_in_flight());
  }
  EXPECT_EQ(requests_max, size_t{kBusyBrokerRequests});
  RunFor(milliseconds(100));
  EXPECT_EQ(driver->completed, 1 + kPartitions);
  EXPECT_TRUE(outcomes.errors.empty());
}

TEST_F(ProducerCoreTest, LeavesALeaderThatHangsWhenThereIsAnother) {
  Start({}, 3);
  SendValue("a");
  RunFor(seconds(1));
  FakePartition& partition = cluster->Partition("t", 0);
  cluster->Hang(partition.leader.value());
  const int asked = cluster->metadata_requests();
  SendValue("b");
  RunFor(seconds(3));
  EXPECT_EQ(driver->core.stats().batches_retried, 0u) << "a slow leader gets no batch twice";
  EXPECT_LE(cluster->metadata_requests() - asked, 5);
  cluster->MoveLeader(&partition);
  SendValue("c");
  RunFor(seconds(1));
  EXPECT_EQ(outcomes.delivered[0], (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(cluster->Values("t", 0), outcomes.delivered[0]);
}

TEST_F(ProducerCoreTest, WithoutIdempotenceOnlyTheTimeoutEndsARequest) {
  ProducerOptions options;
  options.idempotent = false;
  Start(std::move(options));
  SendValue("a");
  RunFor(seconds(1));
  FakePartition& partition = cluster->Partition("t", 0);
  cluster->Hang(partition.leader.value());
  cluster->MoveLeader(&partition);
  SendValue("b");
  RunFor(TestClient().request_timeout - milliseconds(1));
  EXPECT_TRUE(outcomes.errors.empty());
  RunFor(milliseconds(1));
  EXPECT_EQ(outcomes.unknown, std::set<std::string>{"b"});
}

TEST_F(ProducerCoreTest, UnknownTopicFailsAfterTheWaitAndMayComeLater) {
  Start({});
  SendValue("lost", 0, "nowhere");
  RunFor(milliseconds(500));
  EXPECT_TRUE(outcomes.errors.empty());
  RunFor(seconds(2));
  ASSERT_EQ(outcomes.errors.size(), 1u);
  EXPECT_EQ(ReasonOf(outcomes.errors[0]), Reason::kUnknownTopic);
  cluster->CreateTopic("nowhere", 1);
  SendValue("found", 0, "nowhere");
  RunFor(seconds(2));
  EXPECT_EQ(cluster->Values("nowhere", 0), std::vector<std::string>{"found"});
}

TEST_F(ProducerCoreTest, PartitionBeyondTheTopicIsRefused) {
  Start({});
  SendValue("early", 5);  // accepted: nobody knows the partitions yet
  RunFor(seconds(1));
  ASSERT_EQ(outcomes.errors.size(), 1u);
  EXPECT_EQ(ReasonOf(outcomes.errors[0]), Reason::kUnknownPartition);
  absl::Status status = driver->Send(RecordOf("t", "late", 5), nullptr);
  EXPECT_EQ(ReasonOf(status), Reason::kUnknownPartition);
}

TEST_F(ProducerCoreTest, WithoutABrokerTheRecordIsSurelyNotStored) {
  ProducerOptions options;
  options.delivery_timeout = seconds(10);
  Start(std::move(options));
  cluster->SetDown(0, true);
  cluster->SetDown(1, true);
  SendValue("never");
  RunFor(seconds(9));
  EXPECT_TRUE(outcomes.errors.empty());
  RunFor(seconds(2));
  ASSERT_EQ(outcomes.errors.size(), 1u);
  EXPECT_EQ(ReasonOf(outcomes.errors[0]), Reason::kDeadlineExceeded);
  EXPECT_EQ(outcomes.rejected.size(), 1u);
}

TEST_F(ProducerCoreTest, ABlackHoleMakesTheOutcomeUnknownAndLaterRecordsStillFlow) {
  ProducerOptions options;
  options.delivery_timeout = seconds(10);
  Start(std::move(options));
  SendValue("first");
  RunFor(seconds(1));
  cluster->set_faults({.lose_answer = 1, .black_hole = 1});
  SendValue("who-knows");
  RunFor(seconds(11));
  ASSERT_EQ(outcomes.errors.size(), 1u);
  EXPECT_EQ(ReasonOf(outcomes.errors[0]), Reason::kOutcomeUnknown);
  cluster->set_faults({});
  SendValue("later");
  RunFor(seconds(20));
  EXPECT_EQ(outcomes.delivered[0], (std::vector<std::string>{"first", "later"}));
  EXPECT_EQ(cluster->Values("t", 0), (std::vector<std::string>{"first", "who-knows", "later"}));
}

TEST_F(ProducerCoreTest, ARefusalThatLastsIsWhatTheRecordFailsWith) {
  ProducerOptions options;
  options.delivery_timeout = seconds(10);
  Start(std::move(options));
  SendValue("first");
  RunFor(seconds(1));
  for (Reason refusal : {Reason::kStorageFull, Reason::kNotEnoughReplicas, Reason::kOverloaded}) {
    outcomes = {};
    cluster->set_faults({.refuse = 1, .refusal = refusal});
    SendValue("refused");
    RunFor(seconds(11));
    ASSERT_EQ(outcomes.errors.size(), 1u);
    EXPECT_EQ(ReasonOf(outcomes.errors[0]), refusal) << outcomes.errors[0];
    EXPECT_EQ(outcomes.errors[0].message(),
              "Records for t-0 weren't stored within delivery_timeout: not now");
    EXPECT_EQ(outcomes.rejected.size(), 1u);
  }
  EXPECT_EQ(cluster->Values("t", 0), std::vector<std::string>{"first"});
}

// A refusal after an attempt that nobody answered says nothing about that attempt.
TEST_F(ProducerCoreTest, AnUnknownOutcomeIsToldOnce) {
  for (const Faults& faults : {Faults{.lose_answer = 1, .black_hole = 1}, Faults{.lose_answer = 1},
                               Faults{.unknown = 1}}) {
    outcomes = {};
    loop = VirtualLoop();
    ProducerOptions options;
    options.delivery_timeout = seconds(10);
    Start(std::move(options));
    SendValue("first");
    RunFor(seconds(1));
    cluster->set_faults(faults);
    SendValue("who-knows");
    RunFor(seconds(2));
    Faults refusing = faults;
    refusing.refuse = 1;
    cluster->set_faults(refusing);
    RunFor(seconds(9));
    ASSERT_EQ(outcomes.unknown, std::set<std::string>{"who-knows"});
    const std::string message(outcomes.errors[0].message());
    EXPECT_EQ(message.find("not stored"), message.npos) << message;
    EXPECT_EQ(message.find("been stored"), message.rfind("been stored")) << message;
    EXPECT_NE(message.find("The records for t-0 might have been stored"), message.npos) << message;
  }
}

TEST_F(ProducerCoreTest, ARefusalThatNamesTheLeaderIsFollowedAtOnce) {
  ProducerOptions options;
  Start(std::move(options));
  SendValue("a");
  RunFor(seconds(1));
  // No metadata tells of the move.
  cluster->MoveLeader(&cluster->Partition("t", 0), /*in_metadata=*/false);
  SendValue("b");
  RunFor(milliseconds(25));  // two round trips of at most 10 ms, and no wait
  EXPECT_EQ(outcomes.delivered[0], (std::vector<std::string>{"a", "b"}));
  RunFor(std::chrono::minutes(6));  // metadata is asked for again by its age
  SendValue("c");
  RunFor(milliseconds(15));
  EXPECT_EQ(outcomes.delivered[0], (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(cluster->misdirected(), 1);
}

// What waits longer and longer for a dead leader doesn't wait once another one leads.
TEST_F(ProducerCoreTest, ANewLeaderIsFoundSoonAndSentToAtOnce) {
  Start({});
  SendValue("a");
  RunFor(seconds(1));
  FakePartition& partition = cluster->Partition("t", 0);
  for (int round = 0; round < 10; ++round) {
    const int dead = partition.leader.value();
    cluster->SetDown(dead, true);
    const std::string value = absl::StrCat("b", round);
    SendValue(value);
    RunFor(milliseconds(800));
    cluster->MoveLeader(&partition);
    RunFor(milliseconds(220));  // between two questions lie 200 ms at most by then
    EXPECT_EQ(outcomes.delivered[0].back(), value);
    cluster->SetDown(dead, false);
    RunFor(seconds(5));
  }
}

// The leader dies without a word while it has a batch: what follows it goes to the next leader, and
// is too early there until the first one's time is over.
TEST_F(ProducerCoreTest, WhatIsTooEarlyIsNotSentAgainAndAgain) {
  Start({});
  SendValue("first");
  RunFor(seconds(1));
  cluster->set_faults({.lose_request = 1, .black_hole = 1});
  SendValue("hangs");
  RunFor(milliseconds(100));
  cluster->set_faults({});
  cluster->MoveLeader(&cluster->Partition("t", 0));
  SendValue("next");
  RunFor(seconds(30));
  EXPECT_EQ(outcomes.delivered[0], (std::vector<std::string>{"first", "hangs", "next"}));
  EXPECT_GE(cluster->out_of_order(), 1);
  EXPECT_LE(cluster->out_of_order(), 2);
}

TEST_F(ProducerCoreTest, LostAnswersAreRetriedWithoutDuplicates) {
  Start({});
  cluster->set_faults({.lose_answer = 0.5});
  for (int i = 0; i < 50; ++i) {
    SendValue(absl::StrCat("v", i));
    RunFor(milliseconds(3));
  }
  RunFor(seconds(60));
  EXPECT_EQ(outcomes.delivered[0].size(), 50u);
  EXPECT_EQ(cluster->Values("t", 0), outcomes.delivered[0]);
  EXPECT_GT(cluster->duplicates(), 0);
}

// An id of another broker would fence nothing, and the one that gave the first may be gone.
TEST_F(ProducerCoreTest, ItRaisesItsEpochItself) {
  ProducerOptions options;
  options.delivery_timeout = seconds(3);
  Start(std::move(options));
  for (int i = 0; i < 8; ++i) {
    SendValue("stored" + std::to_string(i));
    RunFor(seconds(1));
    cluster->set_faults({.unknown = 1, .fail_metadata = 0.5});
    SendValue("who-knows" + std::to_string(i));
    RunFor(seconds(4));
    cluster->set_faults({});
  }
  EXPECT_EQ(driver->ids_asked, 1);
  EXPECT_GT(driver->core.identity().epoch.value(), 4);
  EXPECT_GE(outcomes.delivered[0].size(), 8u);
}

TEST_F(ProducerCoreTest, ARefusedBatchLeavesNoGapBehind) {
  Start({});
  SendValue("a");
  RunFor(seconds(1));
  cluster->set_faults({.reject = 1});
  SendValue("bad");
  RunFor(seconds(1));
  cluster->set_faults({});
  SendValue("b");
  RunFor(seconds(1));
  EXPECT_EQ(outcomes.rejected, std::set<std::string>{"bad"});
  EXPECT_EQ(cluster->Values("t", 0), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(cluster->out_of_order(), 0);
}

TEST_F(ProducerCoreTest, ABatchThatIsTooLargeGoesInParts) {
  ProducerOptions options;
  options.linger = milliseconds(10);
  Start(std::move(options));
  SendValue("first");
  RunFor(seconds(1));
  cluster->set_faults({.batch_bytes_max = 150});
  std::vector<std::string> sent = {"first"};
  for (int i = 0; i < 50; ++i) SendValue(sent.emplace_back(absl::StrCat("value-", i)));
  SendValue(std::string(200, 'x'));
  SendValue(sent.emplace_back("last"));
  RunFor(seconds(20));
  EXPECT_EQ(cluster->Values("t", 0), sent);
  EXPECT_EQ(outcomes.delivered[0], sent);
  EXPECT_EQ(outcomes.offsets["value-30"], Offset(31));
  EXPECT_EQ(outcomes.rejected, std::set<std::string>{std::string(200, 'x')});
  EXPECT_EQ(driver->accumulator.buffered_bytes(), 0u);
}

TEST_F(ProducerCoreTest, ATopicMadeAgainStartsItsSequencesAnew) {
  Start({});
  SendValue("old");
  RunFor(seconds(1));
  cluster->DeleteTopic("t");
  cluster->CreateTopic("t", 2);
  SendValue("new");
  RunFor(seconds(10));
  EXPECT_EQ(cluster->Values("t", 0), std::vector<std::string>{"new"});
  EXPECT_EQ(outcomes.delivered[0].size(), 2u);
}

TEST_F(ProducerCoreTest, ATopicThatReturnsTakesNoNewBatchForADuplicate) {
  Start({});
  cluster->CreateTopic("other", 2);
  for (const char* value : {"before", "meanwhile", "after"}) {
    RunFor(ClientOptions().metadata_age_max + seconds(1));
    SendValue(value);
    RunFor(seconds(10));
    cluster->SwapTopics("t", "other");
  }
  EXPECT_EQ(cluster->Values("other", 0), (std::vector<std::string>{"before", "after"}));
  EXPECT_EQ(cluster->Values("t", 0), std::vector<std::string>{"meanwhile"});
}

TEST_F(ProducerCoreTest, OneRecordAboveTheDefaultBufferComesOnTopOfOthers) {
  Start(ProducerOptions());
  const std::string large(kBufferBytesDefault + 1, 'x');
  ASSERT_TRUE(driver->Send(RecordOf("t", "small", 0), nullptr).ok());
  ASSERT_TRUE(driver->Send(RecordOf("t", large, 0), nullptr).ok());
  EXPECT_EQ(ReasonOf(driver->Send(RecordOf("t", large, 0), nullptr)), Reason::kOverloaded);
  RunFor(seconds(30));
  EXPECT_EQ(cluster->Values("t", 0).size(), 2u);
}

TEST_F(ProducerCoreTest, TheBufferIsBoundedAndRoomComesBack) {
  ProducerOptions options;
  options.buffer_bytes_max = 1 << 20;
  Start(std::move(options));
  cluster->SetDown(0, true);
  cluster->SetDown(1, true);
  const std::string value(1000, 'x');
  absl::Status status;
  int accepted = 0;
  while ((status = driver->Send(RecordOf("t", value, 0), nullptr)).ok()) ++accepted;
  EXPECT_EQ(ReasonOf(status), Reason::kOverloaded);
  EXPECT_GT(accepted, 900);
  EXPECT_LE(driver->accumulator.buffered_bytes(), size_t{1} << 20);
  cluster->SetDown(0, false);
  cluster->SetDown(1, false);
  RunFor(seconds(30));
  EXPECT_EQ(driver->completed, accepted);
  EXPECT_TRUE(driver->Send(RecordOf("t", value, 0), nullptr).ok());
}

// One run of random traffic under random faults; then the faults end and everything must settle.
void RunSeed(uint64_t seed) {
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  VirtualLoop loop;
  Random random(seed);
  FakeCluster cluster(&loop, seed * 31 + 1, 3);
  const int partitions = static_cast<int>(random.Between(1, 3));
  cluster.CreateTopic("t", partitions);
  ProducerOptions options;
  options.batch_bytes = 1024;
  options.linger = milliseconds(random.Between(0, 20));
  options.in_flight_per_partition_max = static_cast<int>(random.Between(1, 5));
  options.delivery_timeout = seconds(random.OneIn(2) ? 8 : 120);
  options.idempotent = !random.OneIn(4);
  options.compression = random.OneIn(3) ? Codec::kLz4 : Codec::kNone;
  const bool idempotent = options.idempotent;
  Driver driver(&loop, &cluster, TestClient(), options, seed);
  Outcomes outcomes;
  std::map<int, std::vector<std::string>> sent;

  const double level = random.Unit() * 0.2;
  auto chance = [&] { return random.OneIn(2) ? level * random.Unit() : 0; };
  int total = 0;
  const int rounds = 40;
  for (int round = 0; round < rounds; ++round) {
    Faults faults{.lose_request = chance(),
                  .lose_answer = chance(),
                  .black_hole = chance(),
                  .deliver_late = chance() * 3,
                  .refuse = chance(),
                  .unknown = chance(),
                  .move_leader = chance(),
                  .fail_metadata = chance() * 3};
    if (seed % 3 == 0) faults.reject = chance() / 4;
    if (seed % 4 == 0) faults.batch_bytes_max = static_cast<size_t>(random.Between(120, 1'000));
    cluster.set_faults(round < rounds - 5 ? faults : Faults{});
    for (int64_t n = random.Between(0, 30); n > 0; --n) {
      const int partition = static_cast<int>(random.Below(static_cast<uint64_t>(partitions)));
      const std::string value = absl::StrCat("p", partition, "-", total++);
      ASSERT_TRUE(driver.Send(RecordOf("t", value, partition), Note(&outcomes, value)).ok());
      sent[partition].push_back(value);
      const MonotonicTime until = loop.now() + std::chrono::microseconds(random.Between(0, 3000));
      while (loop.Step(until)) {
      }
    }
    const MonotonicTime until = loop.now() + milliseconds(random.Between(0, 2000));
    while (loop.Step(until)) {
    }
  }
  cluster.set_faults({});
  const MonotonicTime end = loop.now() + seconds(300);
  while (loop.Step(end)) {
  }

  ASSERT_EQ(driver.completed, total) << "every record gets its callback";
  for (int p = 0; p < partitions; ++p) {
    const std::vector<std::string> stored = cluster.Values("t", p);
    std::map<std::string, int> position;
    for (size_t i = 0; i < stored.size(); ++i) {
      ASSERT_TRUE(position.emplace(stored[i], static_cast<int>(i)).second)
          << stored[i] << " is stored twice";
    }
    int last = -1;
    for (const std::string& value : outcomes.delivered[p]) {
      ASSERT_TRUE(position.contains(value)) << value << " was acknowledged and is lost";
      ASSERT_EQ(outcomes.offsets[value], Offset(position[value])) << value;
    }
    for (const std::string& value : sent[p]) {
      if (!position.contains(value)) continue;
      // A record that was given up may come late when nothing fences it (no idempotence).
      if (!idempotent && outcomes.unknown.contains(value)) continue;
      ASSERT_GT(position[value], last) << value << " is out of order";
      last = position[value];
    }
    for (const std::string& value : stored) {
      ASSERT_FALSE(outcomes.rejected.contains(value)) << value << " was rejected and is stored";
    }
  }
  EXPECT_EQ(driver.accumulator.buffered_bytes(), 0u);
}

// Seed 4300000071: what only the last leader had stored is forgotten, so that the next one takes
// any sequence as the first. Of several batches on their way there a later one could come before.
TEST(PartitionQueueTest, AnAnswerOfTheLastLeaderProvesNothing) {
  const MonotonicTime now{std::chrono::hours(1)};
  PartitionQueue::Options options;
  options.delivery_timeout = seconds(60);
  PartitionQueue queue(options, "t", PartitionIndex(0));
  for (int i = 0; i < 5; ++i) {
    SealedBatch sealed;
    sealed.topic = "t";
    sealed.builder.emplace(BatchBuilderOptions());
    sealed.builder->Add(TimestampMs(1), std::nullopt, "v");
    sealed.record_count = 1;
    sealed.opened_at = now;
    queue.Enqueue(std::move(sealed));
  }
  const ProducerIdentity identity{ProducerId(1), ProducerEpoch(0)};
  Random random(1);
  const auto send = [&] { return queue.Send(identity)->batch_id; };
  const auto answer = [&](uint64_t batch) {
    queue.OnResult(batch, AppendResult(), /*redirected=*/false, now, random);
  };
  answer(send());
  const uint64_t second = send();
  const uint64_t third = send();

  queue.OnForgetfulLeader();
  answer(second);
  EXPECT_FALSE(queue.CanSend(now, identity)) << "the third one is still on its way to the old one";
  answer(third);
  ASSERT_TRUE(queue.CanSend(now, identity));
  const uint64_t fourth = send();
  EXPECT_FALSE(queue.CanSend(now, identity));
  answer(fourth);
  EXPECT_TRUE(queue.CanSend(now, identity));
}

TEST(ProducerCoreSeeds, KeepTheirPromises) {
  const char* box = std::getenv("CATAMARAN_CLIENT_SEEDS");
  const uint64_t seeds = box == nullptr ? 150 : std::strtoull(box, nullptr, 10);
  for (uint64_t seed = 1; seed <= seeds && !testing::Test::HasFailure(); ++seed) RunSeed(seed);
}

}  // namespace
}  // namespace catamaran::client::core
