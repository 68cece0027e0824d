#include "broker/service/consume/encoded_records.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/random.h"
#include "broker/front/api/group/consume_answer.h"

namespace catamaran::broker {
namespace {

// Batches, and their records as protobuf's own messages.
class EncodedRecordsTest : public testing::Test {
 protected:
  void AddBatch(const std::vector<Record>& records, LeaderEpoch epoch, Codec codec = Codec::kNone) {
    BatchBuilder builder({.codec = codec, .base_offset = end_});
    for (const Record& record : records) {
      builder.Add(record.timestamp, record.key, record.value, record.headers);
      v1::StoredRecord& stored = expected_.emplace_back();
      stored.set_offset(end_.value());
      stored.set_timestamp_ms(record.timestamp.value());
      if (record.key.has_value()) stored.set_key(std::string(*record.key));
      if (record.value.has_value()) stored.set_value(std::string(*record.value));
      for (const RecordHeader& header : record.headers) {
        v1::RecordHeader* added = stored.add_headers();
        added->set_key(std::string(header.key));
        if (header.value.has_value()) added->set_value(std::string(*header.value));
      }
      stored.set_leader_epoch(epoch.value());
      end_ += 1;
    }
    std::string batch = builder.Build().value();
    PatchLeaderEpoch(batch.data(), epoch);
    runs_.push_back(Buffer::FromString(std::move(batch)));
  }
  void AddValues(size_t count, size_t bytes, LeaderEpoch epoch) {
    const std::string value(bytes, 'v');
    AddBatch(std::vector<Record>(count, Record{.value = value}), epoch);
  }
  EncodedRecords Encode(Offset from = Offset(0), int64_t bytes_max = INT32_MAX) const {
    return EncodedRecords::From({.batches_runs = runs_, .next_offset = end_},
                                {.from = from, .records_max = INT32_MAX, .bytes_max = bytes_max})
        .value();
  }

  std::vector<Buffer> runs_;
  std::vector<v1::StoredRecord> expected_;
  Offset end_{0};
};

TEST_F(EncodedRecordsTest, AnyPartsAreTheMessagesThatProtobufWouldMake) {
  Random random(7);
  const std::string text(20'000, 'x');
  const auto any_text = [&] {
    const size_t sizes[] = {0, 1, 127, 128, 16'383, 16'384};
    return std::string_view(text).substr(0, sizes[random.Below(std::size(sizes))]);
  };
  const auto any_bytes = [&] { return random.OneIn(4) ? std::nullopt : std::optional(any_text()); };
  for (int batch = 0; batch < 40; ++batch) {
    std::vector<Record> records(static_cast<size_t>(random.Between(1, 9)));
    for (Record& record : records) {
      record.timestamp = TimestampMs(random.OneIn(2) ? random.Between(-1, 1) : 1'700'000'000'000);
      record.key = any_bytes();
      record.value = any_bytes();
      while (random.OneIn(2)) record.headers.push_back({any_text(), any_bytes()});
    }
    AddBatch(records, LeaderEpoch(batch / 3), random.OneIn(3) ? Codec::kZstd : Codec::kNone);
  }
  auto next = expected_.begin();
  for (EncodedRecords records = Encode(); !records.empty();) {
    const EncodedRecords::Part part =
        records.Take(random.Between(1, 20), random.Between(1, 1 << 18));
    ConsumeAnswer answer{.records = {part.wire}};
    answer.message.mutable_records()->set_topic("t");
    v1::ConsumeResponse response = answer.message;
    for (int i = 0; i < part.records; ++i) *response.mutable_records()->add_records() = *next++;
    ASSERT_TRUE(answer.SerializeAsString() == response.SerializeAsString());
    EXPECT_EQ(answer.ByteSizeLong(), response.ByteSizeLong());
    EXPECT_EQ(part.end.offset, Offset(next[-1].offset() + 1));
    EXPECT_EQ(part.end.epoch, LeaderEpoch(next[-1].leader_epoch()));
  }
  EXPECT_TRUE(next == expected_.end());
}

TEST_F(EncodedRecordsTest, APartKeepsEveryLimitUnlessItHasOneRecord) {
  AddValues(/*count=*/40, /*bytes=*/100'000, LeaderEpoch(1));
  EncodedRecords records = Encode();
  EXPECT_EQ(records.Take(3, INT64_MAX).records, 3);
  EXPECT_EQ(records.Take(9, 299'999).payload_bytes, 200'000);
  EXPECT_EQ(records.Take(9, 1).records, 1);
  EXPECT_EQ(records.Take(99, INT64_MAX).records, 10) << "1 MiB";
}

TEST_F(EncodedRecordsTest, AWalkThatIsCutEndsWithTheEpochOfItsLastRecord) {
  AddValues(/*count=*/3, /*bytes=*/1'000, LeaderEpoch(1));
  AddValues(/*count=*/3, /*bytes=*/1'000, LeaderEpoch(2));
  const EncodedRecords::Part part = Encode(Offset(1), /*bytes_max=*/2'500).Take(9, INT64_MAX);
  EXPECT_EQ(part.records, 2);
  EXPECT_EQ(part.end.offset, Offset(3));
  EXPECT_EQ(part.end.epoch, LeaderEpoch(1));
}

TEST_F(EncodedRecordsTest, ABatchThatIsCutShortIsAnError) {
  AddValues(/*count=*/3, /*bytes=*/100, LeaderEpoch(1));
  const Buffer cut = runs_[0].Sub(0, runs_[0].size() - 1);
  EXPECT_EQ(ReasonOf(EncodedRecords::From({.batches_runs = {cut}}, {}).status()),
            Reason::kCorruptBatch);
}

}  // namespace
}  // namespace catamaran::broker
