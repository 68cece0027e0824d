// Appends at an expected offset (K1), on one broker in virtual time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "broker/routing/wire_error.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/sim_broker.h"
#include "tests/storage/log_harness.h"

namespace catamaran::broker {
namespace {

class ExpectedOffsetTest : public testing::Test {
 protected:
  void Start() {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 2, {{"max.message.bytes", "2000"}}).ok());
  }

  static v1::ProduceRequest Expecting(int64_t offset, int records = 1) {
    v1::ProduceRequest request;
    request.set_topic("t");
    request.set_partition(0);
    request.set_expected_offset(offset);
    for (int i = 0; i < records; ++i) request.add_records()->set_value(std::string(100, 'v'));
    return request;
  }
  void AddBatch(int32_t partition, int64_t offset, v1::AppendBatchesRequest* request,
                storage::BatchSpec spec = {}) {
    spec.timestamp = broker_.node_host.clock().WallNow();
    auto* const batch = request->add_batches();
    batch->mutable_partition()->set_topic_id(broker_.TopicIdOf("t"));
    batch->mutable_partition()->set_partition(partition);
    batch->set_batch(storage::MakeBatch(spec));
    batch->set_expected_offset(offset);
  }

  template <class Result>
  static std::string Describe(const Result& result) {
    if (result.has_receipt()) {
      const v1::Receipt& receipt = result.receipt();
      return Cat(receipt.duplicate() ? "duplicate at " : "stored at ", receipt.base_offset(),
                 receipt.offset_checked() ? ", checked" : "");
    }
    const auto& metadata = result.error().metadata();
    return Cat(result.error().reason(),
               metadata.contains("log_end") ? " at " + metadata.at("log_end") : "");
  }
  std::string Produce(const v1::ProduceRequest& request) {
    const auto response = broker_.Produce(request);
    return response.ok() ? Describe(response->results(0)) : ReasonNameOf(response.status());
  }
  std::vector<std::string> AppendBatches(const v1::AppendBatchesRequest& request) {
    const auto response = broker_.Await<v1::AppendBatchesResponse>([&](auto reply) {
      broker_.node().batch_api().AppendBatches({}, request, std::move(reply));
    });
    std::vector<std::string> results;
    for (const auto& result : response.value().results()) results.push_back(Describe(result));
    return results;
  }
  int64_t End() { return broker_.Fetch("t", 0).value().next_offset(); }

  SimBroker broker_{1};
};

TEST_F(ExpectedOffsetTest, ProduceStoresAllRecordsThereOrNone) {
  Start();
  EXPECT_EQ(Produce(Expecting(1)), "VERSION_MISMATCH at 0");
  EXPECT_EQ(Produce(Expecting(0, 3)), "stored at 0, checked");
  EXPECT_EQ(Produce(Expecting(0)), "VERSION_MISMATCH at 3");
  EXPECT_EQ(Produce(Expecting(3, 30)), "RECORD_TOO_LARGE");
  v1::ProduceRequest request = Expecting(3);
  request.set_compression(v1::COMPRESSION_ZSTD);  // validated on the pool
  EXPECT_EQ(Produce(request), "stored at 3, checked");
  request.clear_expected_offset();
  EXPECT_EQ(Produce(request), "stored at 4");
}

TEST_F(ExpectedOffsetTest, ARetryGetsItsFirstAnswerAndAConflictUsesNoSequence) {
  Start();
  const auto id = broker_.Await<v1::InitProducerIdResponse>(
      [&](auto reply) { broker_.node().produce_api().InitProducerId({}, {}, std::move(reply)); });
  const auto send = [&](int32_t sequence, int64_t offset) {
    v1::ProduceRequest request = Expecting(offset);
    *request.mutable_producer() = id.value().producer();
    request.set_base_sequence(sequence);
    return Produce(request);
  };
  EXPECT_EQ(send(0, 0), "stored at 0, checked");
  EXPECT_EQ(send(1, 0), "VERSION_MISMATCH at 1");
  EXPECT_EQ(send(1, 1), "stored at 1, checked");
  EXPECT_EQ(send(0, 0), "duplicate at 0, checked");
  EXPECT_EQ(send(0, 2), "duplicate at 0") << "it isn't where this request expects it";
  EXPECT_EQ(End(), 2);
}

TEST_F(ExpectedOffsetTest, ItNeedsAPartitionAnOffsetAnAnswerAndNoTransaction) {
  Start();
  EXPECT_EQ(Produce(Expecting(-1)), "INVALID_ARGUMENT");
  v1::ProduceRequest request = Expecting(0);
  request.clear_partition();
  EXPECT_EQ(Produce(request), "INVALID_ARGUMENT");
  request = Expecting(0);
  request.set_acks(v1::ACKS_NONE);
  EXPECT_EQ(Produce(request), "INVALID_ARGUMENT");

  v1::AppendBatchesRequest append;
  AddBatch(0, 0, &append, {.producer = ProducerId(0), .transactional = true});
  AddBatch(1, -1, &append);
  EXPECT_THAT(AppendBatches(append), testing::ElementsAre("NOT_SUPPORTED", "INVALID_ARGUMENT"));
  append.Clear();
  append.set_acks(v1::ACKS_NONE);
  AddBatch(0, 0, &append);
  EXPECT_THAT(AppendBatches(append), testing::ElementsAre("INVALID_ARGUMENT"));
  EXPECT_EQ(End(), 0);
}

TEST_F(ExpectedOffsetTest, EachBatchOfARequestHasItsOwnCondition) {
  Start();
  v1::AppendBatchesRequest append;
  AddBatch(0, 1, &append);
  AddBatch(1, 0, &append);
  EXPECT_THAT(AppendBatches(append),
              testing::ElementsAre("VERSION_MISMATCH at 0", "stored at 0, checked"));
}

TEST_F(ExpectedOffsetTest, AStreamContinuesAfterAConflict) {
  Start();
  const auto writer = std::make_shared<TestWriter<v1::AppendStreamResponse>>();
  const auto session = broker_.node().batch_api().AppendStream({}, writer);
  writer->Take(*session);  // the credit
  for (const int64_t offset : {0, 0, -1, 1}) {
    v1::AppendStreamRequest request;
    AddBatch(0, offset, request.mutable_append());
    session->OnMessage(request);
  }
  ASSERT_TRUE(
      broker_.world.RunUntil([&] { return writer->queue.size() == 4; }, std::chrono::minutes(1)));
  for (const char* expected : {"stored at 0, checked", "VERSION_MISMATCH at 1", "INVALID_ARGUMENT",
                               "stored at 1, checked"}) {
    EXPECT_EQ(Describe(writer->Take(*session).results(0)), expected);
  }
  EXPECT_FALSE(writer->finished.has_value());
  session->OnClosed();
}

}  // namespace
}  // namespace catamaran::broker
