// Batches above 8 MiB on one broker in virtual time: the limits, and the memory of reads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "broker/service/read.h"
#include "metadata/image/batch_limit.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

using ::testing::HasSubstr;

class LargeBatchesTest : public testing::Test {
 protected:
  using Answer = absl::StatusOr<std::vector<PartitionRead>>;

  void SetUp() override {
    broker_.read_bytes_max = 4 << 20;  // so each shard reads one large batch at a time
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 3, {{"max.message.bytes", "50000000"}}).ok());
  }
  void SetLimit(int64_t bytes) {
    const metadata::UpdateConfigCommand command{.set = {{metadata::kBatchLimitName, Cat(bytes)}}};
    ASSERT_TRUE(broker_.Submit(command).ok());
  }
  // The message of the error. Empty: the record was stored.
  std::string Store(const std::string& value, int32_t partition = 0,
                    v1::Compression compression = v1::COMPRESSION_NONE) {
    v1::ProduceRequest request;
    request.set_topic("t");
    request.set_partition(partition);
    request.set_compression(compression);
    request.add_records()->set_value(value);
    const auto response = broker_.Produce(std::move(request));
    return response.ok() ? response->results(0).error().message()
                         : std::string(response.status().message());
  }
  // The answer comes when the world runs. It holds the memory of its batches.
  std::shared_ptr<std::optional<Answer>> Ask(const std::vector<int32_t>& partitions,
                                             Offset offset = Offset(0)) {
    ReadRequest request;
    const TopicId id = broker_.metadata().image()->FindTopic("t")->id;
    for (const int32_t each : partitions) {
      request.partitions.push_back({.partition = {id, PartitionIndex(each)}, .offset = offset});
    }
    const auto answer = std::make_shared<std::optional<Answer>>();
    Read(broker_.node().context(), {}, std::move(request),
         [answer](Answer given) { *answer = std::move(given); });
    broker_.world.RunFor(std::chrono::seconds(1));
    return answer;
  }
  static size_t BytesOf(const std::optional<Answer>& answer) {
    size_t bytes = 0;
    for (const PartitionRead& each : answer.value().value()) bytes += each.outcome.data.bytes;
    return bytes;
  }

  SimBroker broker_{1};
  const std::string large_ = std::string(10'000'000, 'x');
};

TEST_F(LargeBatchesTest, TheLimitHoldsOnlyForNewBatches) {
  const std::string packed(70 << 20, 'y');
  EXPECT_THAT(Store(large_), HasSubstr("limits.batch_bytes"));
  EXPECT_THAT(Store(packed, 0, v1::COMPRESSION_LZ4), HasSubstr("67108864"));
  SetLimit(10 << 20);
  EXPECT_EQ(Store(large_), "");
  EXPECT_EQ(Store(packed, 0, v1::COMPRESSION_LZ4), "");
  EXPECT_THAT(Store(large_ + large_), HasSubstr("the limit for all topics is 10485760"));
  SetLimit(kUsualBatchBytesMax);
  EXPECT_THAT(Store(large_), HasSubstr("limits.batch_bytes"));
  EXPECT_TRUE(broker_.Fetch("t", 0)->records(0).value() == large_);
  EXPECT_TRUE(broker_.Fetch("t", 1)->records(0).value() == packed);
}

TEST_F(LargeBatchesTest, ARequestLoadsOnlyOneOfThem) {
  SetLimit(10 << 20);
  for (const int32_t partition : {0, 1, 2}) ASSERT_EQ(Store(large_, partition), "");
  const int64_t before = broker_.counters().Get(Counter::kFetchBytes);
  const size_t bytes = BytesOf(*Ask({0, 1, 2}));
  EXPECT_GT(bytes, large_.size());
  EXPECT_EQ(broker_.counters().Get(Counter::kFetchBytes) - before, bytes);
  EXPECT_LT(bytes, 2 * large_.size());
}

TEST_F(LargeBatchesTest, OneComesBesideTheRecordsOfOtherPartitions) {
  SetLimit(20 << 20);
  ASSERT_EQ(Store("small", 0), "");
  ASSERT_EQ(Store(large_ + large_, 1), "");
  ASSERT_EQ(Store("small", 2), "");
  const auto answer = Ask({0, 1, 2});
  for (const PartitionRead& each : answer->value().value()) EXPECT_GT(each.outcome.data.bytes, 0u);
}

TEST_F(LargeBatchesTest, AFetchStreamGetsAllOfThem) {
  SetLimit(10 << 20);
  const auto writer = std::make_shared<TestWriter<v1::FetchStreamResponse>>();
  const auto session = broker_.node().batch_api().FetchStream({}, writer);
  v1::FetchStreamRequest start;
  start.set_add_credit_bytes(100'000'000);
  for (const int32_t partition : {0, 1}) {
    for (int i = 0; i < 2; ++i) ASSERT_EQ(Store(large_, partition), "");
    auto* const position = start.add_positions();
    position->mutable_partition()->set_topic_id(broker_.TopicIdOf("t"));
    position->mutable_partition()->set_partition(partition);
  }
  session->OnMessage(start);
  for (int i = 0; i < 4; ++i) {
    broker_.world.RunFor(std::chrono::seconds(1));
    ASSERT_EQ(writer->queue.size(), 1u) << "one at a time";
    EXPECT_GT(writer->Take(*session).data().batches().size(), large_.size());
  }
  session->OnClosed();
}

TEST_F(LargeBatchesTest, ReadsOfThemWaitForMemoryAndUsualOnesPass) {
  SetLimit(10 << 20);
  ASSERT_EQ(Store(large_), "");
  ASSERT_EQ(Store("small"), "");
  ASSERT_TRUE(broker_.Stop());  // so the small one comes from the disk, too
  ASSERT_TRUE(broker_.Start().ok());
  ASSERT_TRUE(broker_.Fetch("t", 1).ok());
  const auto first = Ask({0});
  const auto second = Ask({0});
  EXPECT_GT(BytesOf(*first), large_.size());
  EXPECT_FALSE(second->has_value());
  EXPECT_GT(BytesOf(*Ask({0}, Offset(1))), 0u);
  first->reset();
  const auto third = Ask({0});
  EXPECT_GT(BytesOf(*second), large_.size());
  broker_.world.RunFor(std::chrono::seconds(10));
  EXPECT_EQ(ReasonOf(third->value()->front().status), Reason::kOverloaded);
}

}  // namespace
}  // namespace catamaran::broker
