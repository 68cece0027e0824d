// Whatever passes through as batches, a client gets the same records.
#include "broker/service/consume/ready_records.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/random.h"
#include "broker/front/api/group/consume_answer.h"

namespace catamaran::broker {
namespace {

class ReadyRecordsTest : public testing::Test {
 protected:
  static constexpr ConsumeAmount kPlenty = {1'000'000, 1 << 30};

  // With `aborted`, the batch is the last of its producer.
  void AddBatch(int64_t records, size_t bytes, Codec codec = Codec::kNone, bool aborted = false) {
    const ProducerId producer(read_.next_offset.value());
    BatchBuilderOptions options = {.codec = codec, .base_offset = read_.next_offset};
    options.transactional = aborted;
    BatchBuilder builder(options);
    builder.SetProducer(producer, ProducerEpoch(0), Sequence(0));
    if (aborted) read_.aborted.push_back({producer, read_.next_offset});
    for (; records > 0; --records, read_.next_offset += 1) {
      builder.Add(TimestampMs(1), std::nullopt, std::string(bytes, 'v'));
      if (!aborted) visible_.push_back(read_.next_offset.value());
    }
    std::string run = builder.Build().value();
    if (!read_.batches_runs.empty() && random_.OneIn(2)) {
      run.insert(0, read_.batches_runs.back().view());
      read_.batches_runs.pop_back();
    }
    read_.batches_runs.push_back(Buffer::FromString(std::move(run)));
  }
  ReadyRecords Ready(int64_t from, const PassingRule& rule, int64_t bytes_max = INT32_MAX) const {
    storage::ReadResult read = read_;
    ReadyRecords ready = ReadyRecords::TakePassing(&read, Offset(from), rule).value();
    EXPECT_TRUE(
        ready.Decode(read, {.from = Offset(from), .records_max = INT32_MAX, .bytes_max = bytes_max})
            .ok());
    return ready;
  }
  // As a client sees them, which skips nothing.
  static std::vector<int64_t> OffsetsIn(const ReadyRecords::Part& part) {
    ConsumeAnswer answer{.records = part.wire, .is_batches = part.is_batches};
    answer.message.mutable_records()->set_topic("t");
    v1::ConsumeResponse response;
    EXPECT_TRUE(response.ParseFromString(answer.SerializeAsString()));
    EXPECT_EQ(answer.ByteSizeLong(), response.ByteSizeLong());
    std::vector<int64_t> offsets;
    for (const auto& record : response.records().records()) offsets.push_back(record.offset());
    EXPECT_TRUE(WalkRecords({.batches_runs = {Buffer::Copy(response.records().batches())}},
                            {.records_max = INT32_MAX, .bytes_max = INT32_MAX},
                            [&](const Record& record, LeaderEpoch) {
                              offsets.push_back(record.offset.value());
                            })
                    .ok());
    return offsets;
  }

  Random random_{3};
  storage::ReadResult read_;
  std::vector<int64_t> visible_;
};

TEST_F(ReadyRecordsTest, ThePartsHaveEachRecordUpToTheEndOnce) {
  int passed = 0;
  int cut = 0;
  for (int round = 0; round < 500 && !HasFailure(); ++round) {
    read_ = {};
    visible_.clear();
    AddBatch(3, 10);
    while (!random_.OneIn(8)) {
      AddBatch(random_.Between(1, 6), random_.OneIn(9) ? 20'000 : 10,
               random_.OneIn(5) ? Codec::kZstd : Codec::kNone, /*aborted=*/random_.OneIn(5));
    }
    const int64_t from = random_.Between(0, 2);
    const PassingRule rule = {CodecSet(random_.Below(32)), {random_.Between(4, 9), 100'000}};
    ReadyRecords ready = Ready(from, rule, random_.OneIn(3) ? 200 : INT32_MAX);
    const Offset end = ready.end().offset;
    cut += end < read_.next_offset;
    std::vector<int64_t> sent;
    while (!ready.empty()) {
      const ConsumeAmount credit = {random_.Between(1, 12), random_.Between(1, 200'000)};
      const bool fits = ready.Fits(credit);
      const ReadyRecords::Part part = ready.Take(credit);
      const std::vector<int64_t> offsets = OffsetsIn(part);
      ASSERT_EQ(std::ssize(offsets), part.amount.records);
      ASSERT_LE(part.amount.records, fits ? credit.records : rule.batch_max.records);
      ASSERT_EQ(part.end.offset, ready.empty() ? end : Offset(offsets.back() + 1));
      sent.insert(sent.end(), offsets.begin(), offsets.end());
      passed += part.is_batches;
    }
    std::erase_if(visible_, [&](int64_t offset) { return offset < from || Offset(offset) >= end; });
    ASSERT_FALSE(sent.empty());
    ASSERT_EQ(sent, visible_);
  }
  EXPECT_GT(passed, 100);
  EXPECT_GT(cut, 20);
}

TEST_F(ReadyRecordsTest, OnlyTheRestOfABatchIsDecoded) {
  for (int i = 0; i < 3; ++i) AddBatch(4, 10);
  ReadyRecords ready = Ready(/*from=*/1, {CodecSet(1), kPlenty});
  const ReadyRecords::Part rest = ready.Take(kPlenty);
  EXPECT_FALSE(rest.is_batches);
  EXPECT_EQ(rest.amount.records, 3);
  const ReadyRecords::Part whole = ready.Take(kPlenty);
  EXPECT_TRUE(whole.is_batches);
  EXPECT_EQ(whole.amount.records, 8);
}

TEST_F(ReadyRecordsTest, ABatchOfAnotherCodecOrAboveTheCreditIsDecoded) {
  AddBatch(4, 10, Codec::kZstd);
  const CodecSet zstd = CodecSet().set(static_cast<size_t>(Codec::kZstd));
  EXPECT_TRUE(Ready(0, {zstd, kPlenty}).Take(kPlenty).is_batches);
  EXPECT_FALSE(Ready(0, {~zstd, kPlenty}).Take(kPlenty).is_batches);
  EXPECT_FALSE(Ready(0, {zstd, {3, kPlenty.bytes}}).Take(kPlenty).is_batches);
  EXPECT_FALSE(Ready(0, {zstd, {kPlenty.records, 10}}).Take(kPlenty).is_batches);
}

TEST_F(ReadyRecordsTest, LargeBatchesAreNotCopiedAndMakeMessagesOfOneMebibyte) {
  for (int i = 0; i < 3; ++i) AddBatch(4, 100'000);
  ReadyRecords ready = Ready(0, {CodecSet(1), kPlenty});
  const ReadyRecords::Part part = ready.Take(kPlenty);
  EXPECT_EQ(part.amount.records, 8);
  EXPECT_EQ(part.wire.front().data(), read_.batches_runs.front().data());
}

}  // namespace
}  // namespace catamaran::broker
