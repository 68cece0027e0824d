// What a fetch costs, and that no change leaves it asleep (broker/front/kafka/records/README.md).
#include <gtest/gtest.h>

#include <map>

#include "broker/replica/core/read_watch.h"
#include "broker/replica/core/replica_limits.h"
#include "tests/broker/front/kafka/kafka_fixture.h"
#include "tests/broker/front/kafka/sim_connection.h"
#include "tests/broker/sim_transactions.h"

namespace catamaran::broker::kafka {
namespace {

// A consumer of the topic "t", or of another one after Follow().
class KafkaFetchTest : public KafkaTest {
 protected:
  using Answers = std::map<int32_t, FetchResponse::Partition>;
  static constexpr int32_t kLongWaitMs = 50'000;
  static constexpr Duration kSoon = std::chrono::seconds(5);

  // Opens a session at the start of all partitions.
  void Follow(const std::string& topic, int32_t partitions) {
    topic_ = topic;
    topic_id_ = *Uuid::FromBytes(broker().TopicIdOf(topic));
    for (int32_t i = 0; i < partitions; ++i) moved_[i] = 0;
    Begin({.min_bytes = 1});
    ASSERT_EQ(End().size(), static_cast<size_t>(partitions));
  }
  // Sends `request` with the offsets that have moved, or with all if there is no session.
  void Begin(FetchRequest request = {.max_wait_ms = kLongWaitMs, .min_bytes = 1}) {
    request.session_id = session_;
    request.session_epoch = has_session_ ? epoch_++ : -1;
    request.topics = {{"", topic_id_}};
    for (const auto& [partition, offset] : moved_) {
      request.topics[0].partitions.push_back({.partition = partition,
                                              .fetch_offset = offset,
                                              .last_fetched_epoch = offset == 0 ? -1 : last_epoch_,
                                              .partition_max_bytes = 1 << 20});
    }
    if (has_session_) moved_.clear();
    Send(std::move(request));
    began_ = broker().node_host.clock().Now();
    RunFor(std::chrono::milliseconds(10));
  }
  Answers End() {
    const FetchResponse response = Receive<FetchRequest>();
    EXPECT_EQ(response.error_code, kNone);
    session_ = response.session_id;
    Answers answers;
    for (const auto& topic : response.responses) {
      for (const FetchResponse::Partition& answer : topic.partitions) {
        answers[answer.partition_index] = answer;
        const Buffer batches = JoinParts(answer.records->parts);
        for (std::string_view rest = batches.view(); !rest.empty();) {
          const BatchHeader batch = *ParseBatchHeader(rest);
          int64_t& read = read_[answer.partition_index];
          EXPECT_EQ(batch.base_offset.value(), read);
          moved_[answer.partition_index] = read = batch.next_offset().value();
          last_epoch_ = batch.leader_epoch.value();
          rest.remove_prefix(batch.size_bytes());
        }
      }
    }
    return answers;
  }
  // The answer must not be that of the wait's end.
  Answers EndEarly() {
    Answers answers = End();
    EXPECT_LT(broker().node_host.clock().Now() - began_, kSoon);
    return answers;
  }
  void Write(int32_t partition, size_t bytes = 1) {
    v1::ProduceRequest request;
    request.set_topic(topic_);
    request.set_partition(partition);
    request.add_records()->set_value(std::string(bytes, 'v'));
    ASSERT_TRUE(broker().Produce(std::move(request)).ok());
    ++written_[partition];
  }
  void DenyReading() {
    broker().authorizer.denies = [](const TestAuthorizer::Right& right) {
      return std::get<Operation>(right) == Operation::kRead;
    };
  }
  int64_t Reads() { return broker().counters().Get(Counter::kFetchRequests); }
  int64_t Waiting() { return broker().counters().Get(Gauge::kParkedFetches); }

  bool has_session_ = true;
  std::map<int32_t, int64_t> moved_;    // offsets for the next request
  std::map<int32_t, int64_t> read_;     // the ends of what has come
  std::map<int32_t, int64_t> written_;  // the ends of the logs

 private:
  std::string topic_;
  int32_t session_ = 0;
  int32_t epoch_ = 0;
  int32_t last_epoch_ = -1;
  MonotonicTime began_;
};

TEST_F(KafkaFetchTest, ARecordCostsOneReadHoweverManyPartitionsWait) {
  ASSERT_TRUE(broker().CreateTopic("wide", 500).ok());
  Follow("wide", 500);
  const int64_t before = Reads();
  for (const int32_t partition : {7, 499, 7, 0}) {
    Begin();
    EXPECT_EQ(Waiting(), 500);
    Write(partition);
    EXPECT_EQ(EndEarly().size(), 1u);
    EXPECT_EQ(Waiting(), 0);
  }
  ASSERT_TRUE(broker().CreateTopic("another").ok());
  Begin();
  EXPECT_TRUE(End().empty());
  EXPECT_EQ(read_, written_);
  EXPECT_EQ(Reads() - before, 4);
}

TEST_F(KafkaFetchTest, WithoutASessionQuietPartitionsAreNamedButNotRead) {
  has_session_ = false;
  Follow("t", 2);
  const int64_t before = Reads();
  for (const int32_t partition : {0, 1}) {
    Begin();
    Write(partition);
    const Answers answers = EndEarly();
    EXPECT_EQ(answers.at(0).high_watermark, 1);
    EXPECT_EQ(answers.at(1).high_watermark, partition);
  }
  EXPECT_EQ(Reads() - before, 2);
  moved_.erase(0);
  Begin({});
  EXPECT_EQ(End().size(), 1u);
  DenyReading();
  Begin();
  EXPECT_EQ(EndEarly().at(1).error_code, kTopicAuthorizationFailed);
}

TEST_F(KafkaFetchTest, EveryRecordComesOnceWhateverTheLimitsAndTheTiming) {
  ASSERT_TRUE(broker().CreateTopic("some", 5).ok());
  Follow("some", 5);
  Random random(1);
  const auto write_some = [&] {
    for (uint64_t left = random.Below(3); left > 0; --left) {
      Write(static_cast<int32_t>(random.Below(5)), random.Below(300));
    }
  };
  for (int i = 0; i < 200; ++i) {
    write_some();
    const int32_t min_bytes = random.OneIn(4) ? 500 : 1;
    Begin({.max_wait_ms = kLongWaitMs,
           .min_bytes = min_bytes,
           .max_bytes = random.OneIn(2) ? 600 : 1 << 20});
    write_some();
    if (read_ == written_ || min_bytes > 1) Write(i % 5, 500);
    ASSERT_FALSE(EndEarly().empty()) << i;
    broker().CheckInvariants();
  }
  Begin({.min_bytes = 1 << 20});
  End();
  EXPECT_EQ(read_, written_);
}

TEST_F(KafkaFetchTest, MinBytesAreCollectedAndEachBatchIsReadOnce) {
  Follow("t", 2);
  Begin({.max_wait_ms = kLongWaitMs, .min_bytes = 3'500});
  for (const int32_t partition : {0, 1, 0}) Write(partition, 1'000);
  RunFor(std::chrono::milliseconds(10));
  EXPECT_EQ(Waiting(), 2);
  Write(1, 1'000);
  EndEarly();
  EXPECT_EQ(read_, written_);
  EXPECT_LT(broker().counters().Get(Counter::kFetchBytes), 5'000);
}

TEST_F(KafkaFetchTest, WhatAFullAnswerLeftOutComesNext) {
  Follow("t", 2);
  for (const int32_t partition : {0, 0, 1, 1}) Write(partition);
  for (int i = 0; i < 4; ++i) {
    Begin({.max_wait_ms = kLongWaitMs, .min_bytes = 1, .max_bytes = 1});
    EndEarly();
    EXPECT_EQ(read_[0] + read_[1], i + 1);
  }
}

TEST_F(KafkaFetchTest, PartitionsOfAllShardsTakeTurnsInSmallAnswers) {
  constexpr int32_t kPartitions = 6;
  ASSERT_TRUE(broker().CreateTopic("busy", kPartitions).ok());
  Follow("busy", kPartitions);
  for (int32_t i = 0; i < 20 * kPartitions; ++i) Write(i % kPartitions, 1'000);
  for (int32_t i = 0; i < 3 * kPartitions; ++i) {
    Begin({.max_wait_ms = kLongWaitMs, .min_bytes = 1, .max_bytes = 1});
    EndEarly();
  }
  for (int32_t i = 0; i < kPartitions; ++i) EXPECT_GT(read_[i], 0) << "partition " << i;
}

TEST_F(KafkaFetchTest, AnOffsetThatDoesNotMoveOrMovesBackGetsItsRecordsAgain) {
  Follow("t", 2);
  Write(0);
  const auto read_from_start = [&] {
    read_.clear();
    Begin();
    EndEarly();
    EXPECT_EQ(read_, written_);
  };
  read_from_start();
  moved_.clear();
  read_from_start();
  Begin({});
  EXPECT_TRUE(End().empty());
  moved_[0] = 0;
  read_from_start();
}

TEST_F(KafkaFetchTest, ANewLogStartIsNamed) {
  Follow("t", 2);
  Write(0);
  Begin();
  EndEarly();
  Begin({});
  EXPECT_TRUE(End().empty());
  Ask(DeleteRecordsRequest{{{"t", {{0, 1}}}}});
  Begin({});
  EXPECT_EQ(End().at(0).log_start_offset, 1);
}

TEST_F(KafkaFetchTest, TheEndOfATransactionWakesAReaderOfCommittedRecords) {
  Follow("t", 2);
  SimTransactions writers(&broker());
  writers.Write("a", "aborted");
  Begin({.max_wait_ms = kLongWaitMs, .min_bytes = 1, .isolation_level = 1});
  writers.Write("a", "aborted, too");
  RunFor(std::chrono::milliseconds(10));
  EXPECT_EQ(Waiting(), 2);
  writers.Abort("a");
  EXPECT_EQ(EndEarly().at(0).aborted_transactions->size(), 1u);
  EXPECT_EQ(read_[0], 3);
}

TEST_F(KafkaFetchTest, ADeletedTopicEndsTheWait) {
  Follow("t", 2);
  Begin();
  ASSERT_TRUE(broker().DeleteTopic("t").ok());
  const Answers answers = EndEarly();
  ASSERT_FALSE(answers.empty());
  EXPECT_EQ(answers.begin()->second.error_code, kUnknownTopicId);
}

TEST_F(KafkaFetchTest, AStopEndsTheWait) {
  Follow("t", 2);
  Begin();
  ASSERT_TRUE(broker().Stop());
  const Answers answers = EndEarly();
  ASSERT_FALSE(answers.empty());
  EXPECT_NE(answers.begin()->second.error_code, kNone);
}

TEST_F(KafkaFetchTest, AQuietSessionLearnsThatItsRightHasEnded) {
  Follow("t", 2);
  DenyReading();
  RunFor(std::chrono::seconds(1));
  Begin();
  EXPECT_EQ(EndEarly().at(1).error_code, kTopicAuthorizationFailed);
}

TEST_F(KafkaFetchTest, CollectedRecordsAreWithheldAfterTheRightHasEnded) {
  Follow("t", 2);
  Write(0);
  Begin({.max_wait_ms = 1'000, .min_bytes = 1'000});
  DenyReading();
  EXPECT_EQ(End().at(0).error_code, kTopicAuthorizationFailed);
  EXPECT_TRUE(read_.empty());
}

TEST_F(KafkaFetchTest, DroppedWatchesDoNotCountAgainstTheLimit) {
  struct Watch final : ReadWatch {
    void OnFired() override {}
  };
  const CatalogTopicRef topic = *broker().node().context().catalog->FindByName("t");
  size_t refused = 0;
  // Returns the watches of so many reads.
  const auto read = [&](size_t count) {
    std::vector<std::shared_ptr<ReadWatch>> watches;
    std::vector<ReplicaManager::PartitionCommand> reads;
    while (reads.size() < count) {
      ReadCommand command;
      command.watch = watches.emplace_back(std::make_shared<Watch>());
      command.reply = [&](absl::Status status, ReadOutcome) { refused += status.ok() ? 0u : 1u; };
      reads.push_back({topic.get(), PartitionIndex(0), std::move(command)});
    }
    broker().node().replicas().Read(std::move(reads), [] {});
    RunFor(kSoon);
    return watches;
  };
  Follow("t", 1);  // opens the log, and keeps one watch
  read(kReadWatchesMax);
  EXPECT_EQ(refused, 1u);
  EXPECT_TRUE(read(1).at(0)->is_armed());
}

}  // namespace
}  // namespace catamaran::broker::kafka
