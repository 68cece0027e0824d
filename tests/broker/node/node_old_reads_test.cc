// Reads of old data yield to writes, and nothing else waits for them.
#include <gtest/gtest.h>

#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

class NodeOldReadsTest : public testing::Test {
 protected:
  static constexpr int kRecords = 24;
  static constexpr int kReaders = 8;
  static constexpr uint64_t kToken = 7;

  // The restart empties the caches, and forgets the writes.
  NodeOldReadsTest() {
    EXPECT_TRUE(broker_.Start().ok());
    EXPECT_TRUE(broker_.CreateTopic("history").ok() && broker_.CreateTopic("live").ok());
    for (int i = 0; i < kRecords; ++i) {
      EXPECT_TRUE(broker_.Produce("history", std::string(900'000, 'x')).ok());
    }
    EXPECT_TRUE(broker_.Stop());
    broker_.Kill();
    EXPECT_TRUE(broker_.Start().ok());
    broker_.node().replicas().SetOldReadsPercent(1);
  }

  TopicPartitionId history() {
    return {broker_.metadata().image()->FindTopic("history")->id, PartitionIndex(0)};
  }
  ReplicaShard& shard() {
    const auto& shards = broker_.node().replicas().shards();
    return *shards[ShardKey("history", PartitionIndex(0)) % shards.size()];
  }
  // Afterwards, old reads have to wait.
  void WriteAndRead() {
    ASSERT_TRUE(broker_.Produce("live", "x").ok());
    ASSERT_EQ(StartReads(0), 0);
    ASSERT_TRUE(AwaitAnswers());
  }
  // Returns how many of them are delayed.
  int64_t StartReads(int64_t offset) {
    const int64_t before = broker_.counters().Get(Counter::kFetchDelayed);
    answers_.clear();
    std::vector<std::pair<TopicPartitionId, ReadCommand>> reads;
    for (int i = 0; i < kReaders; ++i) {
      reads.emplace_back(
          history(), ReadCommand{.offset = Offset(offset), .bytes_max = 1 << 20, .token = kToken});
      reads.back().second.reply = [this](absl::Status status, ReadOutcome outcome) {
        answers_.push_back(status.ok() && outcome.data.bytes == 0 ? absl::CancelledError()
                                                                  : status);
      };
    }
    bool has_started = false;
    shard().Read(std::move(reads), [&] { has_started = true; });
    EXPECT_TRUE(broker_.world.RunUntil([&] { return has_started; }, kOldReadWaitMax));
    return broker_.counters().Get(Counter::kFetchDelayed) - before;
  }
  bool AwaitAnswers(Duration time = 2 * kOldReadWaitMax) {
    return broker_.world.RunUntil([this] { return answers_.size() == kReaders; }, time);
  }

  std::vector<absl::Status> answers_;
  SimBroker broker_{1};
};

TEST_F(NodeOldReadsTest, OnlyOldReadsBesideWritesWait) {
  EXPECT_EQ(StartReads(0), 0);
  ASSERT_TRUE(AwaitAnswers());
  WriteAndRead();
  EXPECT_EQ(StartReads(0), kReaders);
  EXPECT_TRUE(broker_.Fetch("history", kRecords - 2).ok());
  EXPECT_TRUE(answers_.empty()) << "the recent read has waited behind the old ones";
  ASSERT_TRUE(AwaitAnswers());
  EXPECT_EQ(answers_, std::vector<absl::Status>(kReaders));
}

// As those of a fetch that another partition answers at once.
TEST_F(NodeOldReadsTest, ReadsThatAreAlwaysCancelledGetTheirTurn) {
  WriteAndRead();
  int cancelled = 0;
  for (; StartReads(0) > 0 && cancelled < 20; ++cancelled) {
    shard().CancelReads(history(), kToken);
    ASSERT_TRUE(AwaitAnswers() && broker_.Produce("live", "x").ok());
    broker_.world.RunFor(kOldReadWaitMax / 10);
  }
  EXPECT_TRUE(cancelled > 0 && cancelled <= 10) << cancelled;
  ASSERT_TRUE(AwaitAnswers());
  EXPECT_EQ(answers_, std::vector<absl::Status>(kReaders));
}

TEST_F(NodeOldReadsTest, NewMetadataOfThePartitionEndsTheWait) {
  WriteAndRead();
  ASSERT_EQ(StartReads(0), kReaders);
  const int64_t begun = broker_.counters().Get(Counter::kFetchFromDisk);
  const MonotonicTime asked_at = broker_.node_host.clock().Now();
  ASSERT_TRUE(
      broker_
          .Submit(metadata::UpdateTopicConfigCommand{"history", {{"retention.ms", "-1"}}, {}, {}})
          .ok());
  ASSERT_TRUE(broker_.world.RunUntil(
      [&] { return broker_.counters().Get(Counter::kFetchFromDisk) > begun; }, kOldReadWaitMax));
  EXPECT_LT(broker_.node_host.clock().Now() - asked_at, kOldReadWaitMax / 4);
  ASSERT_TRUE(AwaitAnswers());
}

TEST_F(NodeOldReadsTest, TheLogDoesNotOutgrowAWaitingReader) {
  WriteAndRead();
  ASSERT_EQ(StartReads(0), kReaders);
  const int64_t begun = broker_.counters().Get(Counter::kFetchFromDisk);
  ASSERT_TRUE(broker_.Produce("history", "x").ok());
  EXPECT_EQ(broker_.counters().Get(Counter::kFetchFromDisk), begun);
  ASSERT_TRUE(broker_.Produce("history", std::string(512 << 10, 'x')).ok());
  EXPECT_EQ(broker_.counters().Get(Counter::kFetchFromDisk), begun + kReaders);
  ASSERT_TRUE(AwaitAnswers());
}

// Each write is larger than four reads, and the pace alone would allow two reads a second.
TEST_F(NodeOldReadsTest, ManyReadersWithSmallReadsGainOnTheWriter) {
  constexpr int kWrites = 10;
  const std::string value(30'000, 'x');
  ASSERT_TRUE(broker_.DeleteTopic("history", true).ok() && broker_.CreateTopic("history").ok());
  for (int i = 0; i < 700; ++i) ASSERT_TRUE(broker_.Produce("history", value).ok());
  ASSERT_TRUE(broker_.Stop());
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  broker_.node().replicas().SetOldReadsPercent(1);
  std::vector<Offset> places(kReaders, Offset(0));
  const std::function<void(size_t)> read_on = [&](size_t reader) {
    ReadCommand command{.offset = places[reader], .bytes_max = 32 << 10};
    command.reply = [&, reader](const absl::Status& status, const ReadOutcome& outcome) {
      if (!status.ok()) return;
      places[reader] = outcome.data.next_offset;
      read_on(reader);
    };
    shard().Read(history(), std::move(command));
  };
  ASSERT_TRUE(broker_.Produce("live", "x").ok());
  for (size_t reader = 0; reader < kReaders; ++reader) read_on(reader);
  for (int i = 0; i < kWrites; ++i) {
    ASSERT_TRUE(broker_.Produce("history", std::string(5 * value.size(), 'x')).ok());
    broker_.world.RunFor(std::chrono::milliseconds(50));
  }
  EXPECT_GT(broker_.counters().Get(Counter::kFetchDelayed), 0);
  for (const Offset place : places) EXPECT_GE(place, Offset(kWrites * 5 * 3 / 2));
  ASSERT_TRUE(broker_.Stop());
}

TEST_F(NodeOldReadsTest, AStopRefusesTheWaitingOnes) {
  WriteAndRead();
  ASSERT_GT(StartReads(0), 0);
  ASSERT_TRUE(broker_.Stop() && broker_.stopped_clean);
  ASSERT_EQ(answers_.size(), kReaders);
  EXPECT_TRUE(std::any_of(answers_.begin(), answers_.end(), [](const auto& status) {
    return ReasonOf(status) == Reason::kShuttingDown;
  }));
}

}  // namespace
}  // namespace catamaran::broker
