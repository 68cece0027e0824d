// The short way to read a `send` must agree with protobuf's parser wherever it gives an answer.
#include "broker/front/api/producer/produce_message.h"

#include <gtest/gtest.h>

#include <string>

#include "base/random.h"
#include "broker/front/api/batch/fetch_answer.h"
#include "broker/front/api/message_records.h"

namespace catamaran::broker {
namespace {

class ProduceMessageTest : public testing::Test {
 protected:
  std::string AnyText() {
    const size_t sizes[] = {0, 1, 3, 127, 128};
    return std::string(sizes[random_.Below(std::size(sizes))], 'x');
  }
  int64_t AnyNumber() { return random_.Between(-2, 2) * (int64_t{1} << random_.Below(61)); }
  v1::ProduceSessionRequest AnySend() {
    v1::ProduceSessionRequest request;
    v1::ProduceSessionRequest::Send& send = *request.mutable_send();
    send.set_message_id(AnyNumber());
    if (random_.OneIn(2)) send.set_partition(static_cast<int32_t>(AnyNumber()));
    send.set_partition_count(static_cast<int32_t>(AnyNumber()));
    while (!random_.OneIn(3)) {
      v1::Record& record = *send.add_records();
      if (random_.OneIn(2)) record.set_key(AnyText());
      if (random_.OneIn(2)) record.set_value(AnyText());
      if (random_.OneIn(2)) record.set_timestamp_ms(AnyNumber());
      while (random_.OneIn(3)) {
        v1::RecordHeader& header = *record.add_headers();
        header.set_key(AnyText());
        if (random_.OneIn(2)) header.set_value(AnyText());
      }
    }
    return request;
  }

  static std::optional<ProduceMessage> Read(const std::string& bytes, int64_t parts_max = 1'000) {
    return ProduceMessage::ReadUsualSend(Buffer::Copy(bytes), parts_max);
  }
  static void ExpectAsParsed(const ProduceMessage& usual, const std::string& bytes) {
    v1::ProduceSessionRequest parsed;
    ASSERT_TRUE(parsed.ParseFromString(bytes));
    const MessageRecords<> expected(std::move(*parsed.mutable_send()->mutable_records()));
    ASSERT_EQ(usual.message.SerializeAsString(), parsed.SerializeAsString());
    ASSERT_EQ(usual.records->size(), expected.size());
    NewRecord ours, theirs;
    for (int32_t i = 0; i < expected.size(); ++i) {
      usual.records->Get(i, &ours);
      expected.Get(i, &theirs);
      ASSERT_EQ(std::tie(ours.key, ours.value, ours.timestamp),
                std::tie(theirs.key, theirs.value, theirs.timestamp));
      ASSERT_EQ(ours.headers.size(), theirs.headers.size());
      for (size_t h = 0; h < ours.headers.size(); ++h) {
        ASSERT_EQ(ours.headers[h].key, theirs.headers[h].key);
        ASSERT_EQ(ours.headers[h].value, theirs.headers[h].value);
      }
      ASSERT_EQ(usual.records->KeyOf(i), expected.KeyOf(i));
      ASSERT_EQ(usual.records->BytesOf(i), expected.BytesOf(i));
    }
  }

  Random random_{89};
};

TEST_F(ProduceMessageTest, ReadsAllThatGeneratedCodeWrites) {
  for (int i = 0; i < 2'000 && !HasFailure(); ++i) {
    const std::string bytes = AnySend().SerializeAsString();
    const std::optional<ProduceMessage> usual = Read(bytes);
    ASSERT_TRUE(usual.has_value());
    ExpectAsParsed(*usual, bytes);
  }
}

TEST_F(ProduceMessageTest, ReadsChangedBytesAsProtobufDoesOrNotAtAll) {
  int read = 0;
  for (int i = 0; i < 50'000 && !HasFailure(); ++i) {
    std::string bytes = AnySend().SerializeAsString();
    do {
      bytes[random_.Below(bytes.size())] =
          static_cast<char>(random_.Below(256) >> random_.Below(4));
    } while (random_.OneIn(2));
    const std::optional<ProduceMessage> usual = Read(bytes);
    if (!usual.has_value()) continue;
    ++read;
    ExpectAsParsed(*usual, bytes);
  }
  EXPECT_GT(read, 5'000);
  EXPECT_LT(read, 45'000);
}

TEST_F(ProduceMessageTest, KeepsNoValueThatALaterOneReplaces) {
  v1::Record large, small;
  large.set_value(std::string(1'000, 'v'));
  small.set_value("v");
  const auto field = [](uint32_t number, const std::string& bytes) {
    return FieldPrefix(number, bytes.size()) + bytes;
  };
  EXPECT_TRUE(Read(field(2, field(3, large.SerializeAsString()))).has_value());
  EXPECT_FALSE(
      Read(field(2, field(3, large.SerializeAsString() + small.SerializeAsString()))).has_value());
}

TEST_F(ProduceMessageTest, LeavesOtherMessagesAndTooManyPartsToTheParser) {
  v1::ProduceSessionRequest request;
  EXPECT_FALSE(Read(request.SerializeAsString()).has_value());
  request.mutable_open()->set_topic("t");
  EXPECT_FALSE(Read(request.SerializeAsString()).has_value());
  request.mutable_send()->add_records();
  request.mutable_send()->add_records()->add_headers();
  EXPECT_TRUE(Read(request.SerializeAsString(), /*parts_max=*/3).has_value());
  EXPECT_FALSE(Read(request.SerializeAsString(), /*parts_max=*/2).has_value());
}

}  // namespace
}  // namespace catamaran::broker
