// Stored batches that would take far more memory decoded than stored, as 0.5.0 or a mirror has
// written them, through the API of one broker in virtual time.
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/leader/window.h"
#include "gmock/gmock.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

class ManyHeadersTest : public testing::Test {
 protected:
  // Stores "a", "b" with too many headers, and "c" in one batch, past the check of new batches.
  void Begin(const std::map<std::string, std::string>& configs = {}) {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 1, configs).ok());
    const ServiceContext& context = broker_.node().context();
    BatchBuilder builder({.codec = Codec::kZstd});
    builder.Add(context.clock->WallNow(), "a", "a");
    builder.Add(context.clock->WallNow(), "b", "b",
                std::vector<RecordHeader>(kDecodedHeadersMax + 1));
    builder.Add(context.clock->WallNow(), "c", "c");
    broker_.world.RunFor(std::chrono::seconds(1));  // until it leads
    const auto stored = broker_.Await<ProduceOutcome>([&](auto reply) {
      context.replicas->Produce(**context.catalog->FindByName("t"), PartitionIndex(0),
                                {.batch = *builder.Build(), .reply = std::move(reply)});
    });
    ASSERT_EQ(stored.status(), absl::OkStatus());
    first_ = stored->appended.base_offset.value();
  }

  SimBroker broker_{3};
  int64_t first_ = 0;  // the offset of "a"
};

TEST_F(ManyHeadersTest, ANewRecordIsRefused) {
  Begin();
  v1::ProduceRequest request;
  request.set_topic("t");
  v1::Record* const record = request.add_records();
  for (int32_t i = 0; i <= kRecordHeadersMax; ++i) record->add_headers();
  const auto answer = broker_.Produce(request);
  EXPECT_THAT(
      answer.ok() ? answer->results(0).error().message() : std::string(answer.status().message()),
      testing::HasSubstr("has 100001 headers, and the limit is 100000"));
}

TEST_F(ManyHeadersTest, AFetchEndsBeforeTheRecordAndFailsAtIt) {
  Begin();
  EXPECT_EQ(broker_.Fetch("t", first_)->next_offset(), first_ + 1);
  EXPECT_EQ(ReasonOf(broker_.Fetch("t", first_ + 1).status()), Reason::kRecordTooLarge);
  EXPECT_EQ(broker_.Fetch("t", first_ + 2)->records(0).value(), "c");
}

TEST_F(ManyHeadersTest, ATableHasItsValue) {
  Begin({{"cleanup.policy", "compact"}});
  for (const char* mode : {"read", "write"}) {
    ASSERT_TRUE(
        broker_.Submit(metadata::UpdateTopicConfigCommand{"t", {{"table", mode}}, {}, {}}).ok());
    broker_.world.RunFor(std::chrono::seconds(1));
    v1::GetKeyRequest request;
    request.set_topic("t");
    request.set_key("b");
    const auto got = broker_.Await<v1::GetKeyResponse>([&](auto reply) {
      broker_.node().handlers().tables->GetKey({}, request, std::move(reply));
    });
    EXPECT_EQ(got.value().entry().value(), "b") << mode;
  }
}

TEST_F(ManyHeadersTest, AQueueWritesADeadLetterAndDeliversTheOthers) {
  Begin();
  QueueApi* const queues = broker_.node().handlers().queues;
  v1::CreateQueueRequest create;
  create.set_queue("q");
  create.add_topics("t");
  ASSERT_TRUE(broker_
                  .Await<v1::CreateQueueResponse>(
                      [&](auto reply) { queues->CreateQueue({}, create, std::move(reply)); })
                  .ok());
  v1::PullRequest pull;
  pull.set_queue("q");
  pull.set_max_records(9);
  pull.set_max_wait_ms(3'000);
  std::string values;
  for (int i = 0; i < 3; ++i) {
    const auto pulled = broker_.Await<v1::PullResponse>(
        [&](auto reply) { queues->Pull({}, pull, std::move(reply)); });
    for (const v1::Delivery& delivery : pulled.value().deliveries())
      values += delivery.record().value();
  }
  EXPECT_EQ(values, "ac");
  const v1::FetchResponse letters = broker_.Fetch("dlq.q", 0).value();
  ASSERT_EQ(letters.records_size(), 1);
  EXPECT_THAT(letters.DebugString(), testing::HasSubstr("more than 524288 headers"));
}

TEST(ManyHeadersWindowTest, AQueueDecodesABatchInParts) {
  constexpr int64_t kRecords = 20;  // which would take 80 MB
  BatchBuilder builder({.codec = Codec::kZstd});
  const std::vector<RecordHeader> headers(kRecordHeadersMax);
  for (int i = 0; i < kRecords; ++i) builder.Add(TimestampMs(0), "k", "v", headers);
  storage::ReadResult data;
  data.batches_runs = {Buffer::FromString(*builder.Build())};
  data.next_offset = Offset(kRecords);
  for (Offset next(0); next < data.next_offset;) {
    LogWindow window(next, data);
    ASSERT_TRUE(window.Decode({}, /*keeps_records=*/true, kBatchBytesLimit).ok());
    EXPECT_LT(window.bytes(), 48 << 20);
    ASSERT_TRUE(window.Covers(next));
    for (; window.Covers(next); next += 1)
      ASSERT_EQ(window.RecordAt(next)->headers.size(), headers.size());
  }
}

}  // namespace
}  // namespace catamaran::broker
