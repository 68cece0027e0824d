// What readers get of markers, and of open and aborted transactions, at one broker in virtual time.
// tests/cluster/transfers.cc reads through other brokers and from followers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/sim_transactions.h"

namespace catamaran::broker {
namespace {

class IsolationTest : public testing::Test {
 protected:
  using Values = std::vector<std::string>;
  using Listed = std::vector<std::pair<int64_t, int64_t>>;  // producer id and first offset
  static constexpr v1::IsolationLevel kCommitted = v1::ISOLATION_LEVEL_UNSPECIFIED;
  static constexpr v1::IsolationLevel kUncommitted = v1::ISOLATION_LEVEL_READ_UNCOMMITTED;

  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 1).ok());
  }
  void Run(int second_count) { broker_.world.RunFor(std::chrono::seconds(second_count)); }
  void Plain(const std::string& value) { ASSERT_TRUE(broker_.Produce("t", value).ok()); }
  // One transaction: `batches` offsets of records, and one of the marker.
  void WriteAborted(int batches, size_t bytes = 1) {
    for (int i = 0; i < batches; ++i) writers_.Write("a", std::string(bytes, 'x'));
    writers_.Abort("a");
  }

  v1::FetchResponse Fetch(int64_t offset, v1::IsolationLevel level = kCommitted,
                          int64_t bytes_max = 0) {
    v1::FetchRequest request;
    request.set_topic("t");
    request.set_offset(offset);
    request.set_isolation_level(level);
    request.set_max_bytes(bytes_max);
    const auto response = broker_.Await<v1::FetchResponse>(
        [&](auto reply) { broker_.node().fetch_api().Fetch({}, request, std::move(reply)); });
    EXPECT_TRUE(response.ok()) << response.status();
    return response.value_or(v1::FetchResponse());
  }
  // Up to the first answer without records.
  Values FetchAll(int64_t offset, v1::IsolationLevel level = kCommitted, int64_t bytes_max = 0) {
    Values values;
    for (;;) {
      const v1::FetchResponse response = Fetch(offset, level, bytes_max);
      if (response.records().empty()) return values;
      for (const v1::StoredRecord& record : response.records()) values.push_back(record.value());
      offset = response.next_offset();
    }
  }
  static Listed ListedIn(const v1::PartitionData& data) {
    Listed listed;
    for (const v1::AbortedTransaction& aborted : data.aborted_transactions()) {
      listed.emplace_back(aborted.producer_id(), aborted.first_offset());
    }
    return listed;
  }

  // ---- a Consume stream of the group "g" ----
  void Open(v1::IsolationLevel level = kCommitted,
            v1::OffsetReset reset = v1::OFFSET_RESET_EARLIEST) {
    session_ = broker_.node().group_api().Consume({}, stream_);
    v1::ConsumeRequest request;
    request.mutable_open()->set_group("g");
    request.mutable_open()->add_topics("t");
    request.mutable_open()->set_offset_reset(reset);
    request.mutable_open()->set_isolation_level(level);
    request.mutable_open()->set_report_gaps(true);
    session_->OnMessage(request);
    Run(3);
  }
  Values Receive() {
    Values values;
    for (Run(3); !stream_->queue.empty(); Run(1)) {
      v1::ConsumeResponse response;
      EXPECT_TRUE(response.ParseFromString(stream_->Take(*session_).SerializeAsString()));
      EXPECT_FALSE(response.has_gap() || response.has_stopped()) << response.ShortDebugString();
      if (response.has_records()) last_message_ = response.records().message_id();
      for (const auto& record : response.records().records()) values.push_back(record.value());
    }
    return values;
  }
  void Acknowledge(int64_t message) {
    v1::ConsumeRequest request;
    request.mutable_acknowledge()->set_message_id(message);
    session_->OnMessage(request);
    Run(3);
  }

  v1::DescribeGroupResponse::Position Position() {
    v1::DescribeGroupRequest request;
    request.set_group("g");
    const auto group = broker_.Await<v1::DescribeGroupResponse>([&](auto reply) {
      broker_.node().group_api().DescribeGroup({}, request, std::move(reply));
    });
    EXPECT_TRUE(group.ok()) << group.status();
    return group.ok() ? group->positions(0) : v1::DescribeGroupResponse::Position();
  }
  int64_t Committed() { return Position().committed().offset(); }
  v1::DescribeGroupResponse::Position PositionAt(int64_t offset) {
    v1::CommitOffsetsRequest request;
    request.set_group("g");
    request.add_offsets()->set_topic("t");
    request.mutable_offsets(0)->set_offset(offset);
    const auto committed = broker_.Await<v1::CommitOffsetsResponse>([&](auto reply) {
      broker_.node().group_api().CommitOffsets({}, request, std::move(reply));
    });
    EXPECT_TRUE(committed.ok()) << committed.status();
    return Position();
  }

  SimBroker broker_{35};
  SimTransactions writers_{&broker_};
  const std::shared_ptr<TestWriter<ConsumeAnswer>> stream_ =
      std::make_shared<TestWriter<ConsumeAnswer>>();
  std::shared_ptr<StreamSession<v1::ConsumeRequest>> session_;
  int64_t last_message_ = 0;
};

// ---- Fetch ----

TEST_F(IsolationTest, FromAnyOffsetAndInAnySizeAFetchGetsExactlyTheCommittedRecords) {
  enum class Fate { kMarker, kOpen, kAborted, kKept };
  std::vector<Fate> log;
  std::map<std::string, std::vector<size_t>> open;
  Random random(35);
  const auto end = [&](const std::string& id, bool commits) {
    commits ? writers_.Commit(id) : writers_.Abort(id);
    for (size_t offset : open[id]) log[offset] = commits ? Fate::kKept : Fate::kAborted;
    open.erase(id);
    log.push_back(Fate::kMarker);
  };
  while (log.size() < 60) {
    const std::string id = Cat("p", random.Below(3));
    if (random.OneIn(6)) {
      Plain(Cat(log.size()));
      log.push_back(Fate::kKept);
    } else if (open.contains(id) && random.OneIn(2)) {
      end(id, random.OneIn(2));
    } else {
      writers_.Write(id, Cat(log.size()));
      open[id].push_back(log.size());
      log.push_back(Fate::kOpen);
    }
  }
  const auto check = [&] {
    const auto stable =
        static_cast<size_t>(std::find(log.begin(), log.end(), Fate::kOpen) - log.begin());
    for (size_t from = 0; from <= log.size(); ++from) {
      Values committed, all;
      for (size_t offset = from; offset < log.size(); ++offset) {
        if (log[offset] != Fate::kMarker) all.push_back(Cat(offset));
        if (log[offset] == Fate::kKept && offset < stable) committed.push_back(Cat(offset));
      }
      const int64_t bytes_max = std::array{1, 300, 0}[from % 3];
      const auto offset = static_cast<int64_t>(from);
      ASSERT_EQ(FetchAll(offset, kCommitted, bytes_max), committed) << "from " << from;
      ASSERT_EQ(FetchAll(offset, kUncommitted, bytes_max), all) << "from " << from;
    }
  };
  ASSERT_FALSE(open.empty());
  check();
  while (!open.empty()) end(std::string(open.begin()->first), open.size() % 2 == 0);
  broker_.Kill();  // the records then come from the disk
  ASSERT_TRUE(broker_.Start().ok());
  Run(3);
  check();
}

// Redpanda 3036
TEST_F(IsolationTest, AFetchGetsNothingOfATransactionThatIsOpenAtItsOffset) {
  Plain("before");
  writers_.Write("a", "open");
  Plain("behind");
  const v1::FetchResponse held = Fetch(1);
  EXPECT_EQ(held.records_size(), 0);
  EXPECT_EQ(held.next_offset(), 1);
  EXPECT_EQ(held.last_stable_offset(), 1);
  EXPECT_EQ(held.high_watermark(), 3);
  EXPECT_EQ(held.open_transaction().producer_id(), writers_.producer_id("a"));
  EXPECT_EQ(held.open_transaction().first_offset(), 1);
  writers_.Commit("a");
  EXPECT_EQ(FetchAll(1), (Values{"open", "behind"}));
  EXPECT_FALSE(Fetch(1).has_open_transaction());
}

TEST_F(IsolationTest, AFetchPassesAtMost16MiBOfAbortedRecords) {
  WriteAborted(20, 1'000'000);
  Plain("behind");
  const v1::FetchResponse first = Fetch(0);
  EXPECT_EQ(first.records_size(), 0);
  EXPECT_EQ(first.next_offset(), 17);
  EXPECT_EQ(FetchAll(17), Values{"behind"});
}

// ---- BatchService ----

TEST_F(IsolationTest, AFetchThatWaitsForMoreBatchesListsEachAbortedTransactionOnce) {
  writers_.Write("a", "aborted");
  writers_.Write("b", "aborted, and ends later");
  writers_.Write("c", "committed");
  writers_.Abort("a");
  v1::FetchBatchesRequest request;
  request.set_min_bytes(1 << 20);
  request.set_max_wait_ms(10'000);
  request.add_partitions()->mutable_partition()->set_topic_id(broker_.TopicIdOf("t"));
  const auto answer = broker_.Await<FetchAnswer>([&](auto reply) {
    broker_.node().batch_api().FetchBatches({}, request, std::move(reply));
    Run(1);
    writers_.Abort("b");
    writers_.Commit("c");
    WriteAborted(1);
  });
  ASSERT_TRUE(answer.ok()) << answer.status();
  v1::FetchBatchesResponse response;
  ASSERT_TRUE(response.ParseFromString(answer->SerializeAsString()));
  EXPECT_EQ(response.partitions(0).next_offset(), 8);
  const int64_t a = writers_.producer_id("a");
  EXPECT_EQ(ListedIn(response.partitions(0)),
            (Listed{{a, 0}, {writers_.producer_id("b"), 1}, {a, 6}}));
}

TEST_F(IsolationTest, AFetchStreamListsAbortedTransactionsAndCatchesUpAtAnOpenOne) {
  WriteAborted(2);
  writers_.Write("b", "open");
  const auto writer = std::make_shared<TestWriter<v1::FetchStreamResponse>>();
  const auto session = broker_.node().batch_api().FetchStream({}, writer);
  v1::FetchStreamRequest request;
  request.set_add_credit_bytes(1 << 20);
  request.add_positions()->mutable_partition()->set_topic_id(broker_.TopicIdOf("t"));
  request.mutable_positions(0)->set_offset(1);
  session->OnMessage(request);
  Run(1);
  ASSERT_EQ(writer->queue.size(), 1u);
  const v1::FetchStreamResponse response = writer->Take(*session);
  EXPECT_EQ(ListedIn(response.data()), (Listed{{writers_.producer_id("a"), 0}}));
  EXPECT_EQ(response.data().next_offset(), 3);
  EXPECT_TRUE(response.caught_up());
  session->OnClosed();
}

// ---- Consume ----

TEST_F(IsolationTest, ConsumeCommitsPastALongAbortedStretchWithoutAMessage) {
  WriteAborted(8, 500'000);
  Open();
  EXPECT_EQ(Receive(), Values{});
  EXPECT_EQ(Committed(), 9);
  const int64_t reads = broker_.counters().Get(Counter::kFetchRequests);
  writers_.Write("a", "open");
  Run(5);
  EXPECT_LE(broker_.counters().Get(Counter::kFetchRequests), reads + 1) << "it doesn't wait";
  writers_.Commit("a");
  EXPECT_EQ(Receive(), Values{"open"});
}

TEST_F(IsolationTest, ConsumeCommitsPastMarkersOnlyAfterTheRecordsBeforeThem) {
  Open();
  Plain("first");
  EXPECT_EQ(Receive(), Values{"first"});
  const int64_t first = last_message_;
  WriteAborted(1);
  Plain("second");
  EXPECT_EQ(Receive(), Values{"second"});
  WriteAborted(2);
  Run(5);
  EXPECT_EQ(Committed(), 0);
  Acknowledge(first);
  EXPECT_EQ(Committed(), 3);
  Acknowledge(last_message_);
  EXPECT_EQ(Committed(), 7);
}

TEST_F(IsolationTest, ConsumeOfUncommittedRecordsGetsAllButMarkers) {
  WriteAborted(1);
  writers_.Write("a", "open");
  Open(kUncommitted);
  EXPECT_EQ(Receive(), (Values{"x", "open"}));
  Acknowledge(last_message_);
  writers_.Abort("a");
  EXPECT_EQ(Receive(), Values{});
  EXPECT_EQ(Committed(), 4);
}

TEST_F(IsolationTest, AGroupThatStartsAtTheEndGetsAllOfAnOpenTransaction) {
  Plain("old");
  writers_.Write("a", "begun");
  Open(kCommitted, v1::OFFSET_RESET_LATEST);
  writers_.Write("a", "ended");
  writers_.Commit("a");
  EXPECT_EQ(Receive(), (Values{"begun", "ended"}));
}

// ---- lag ----

TEST_F(IsolationTest, MarkersAndAbortedRecordsAloneAreNoLag) {
  writers_.Write("a", "read");
  writers_.Commit("a");
  WriteAborted(5, 100'000);
  const auto position = PositionAt(1);
  EXPECT_EQ(position.log_end_offset(), 8);
  EXPECT_EQ(position.lag_records(), 0);
  EXPECT_EQ(position.lag_ms(), 0);
  EXPECT_FALSE(position.has_open_transaction());
  Plain("unread");
  EXPECT_EQ(Position().lag_records(), 1);
}

TEST_F(IsolationTest, WhatAnOpenTransactionHoldsBackIsLag) {
  WriteAborted(1);
  writers_.Write("a", "open");
  Run(60);
  Plain("behind");
  const auto held = PositionAt(0);
  EXPECT_EQ(held.log_end_offset(), 4);
  EXPECT_EQ(held.lag_records(), 2);
  EXPECT_THAT(held.lag_ms(), testing::AllOf(testing::Ge(60'000), testing::Lt(65'000)));
  EXPECT_EQ(held.open_transaction().producer_id(), writers_.producer_id("a"));
  EXPECT_EQ(held.open_transaction().first_offset(), 2);
  // A group that reads uncommitted records.
  EXPECT_EQ(PositionAt(3).lag_records(), 1);
  EXPECT_EQ(PositionAt(4).lag_records(), 0);
}

}  // namespace
}  // namespace catamaran::broker
