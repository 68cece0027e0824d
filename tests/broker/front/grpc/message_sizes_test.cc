// What is known of a message before it's decoded, beside what its decoding takes.
#include "broker/front/api/message_sizes.h"

#include <gtest/gtest.h>

#include <functional>

#include "catamaran/v1/batch_service.pb.h"
#include "catamaran/v1/group_service.pb.h"
#include "catamaran/v1/producer_service.pb.h"
#include "catamaran/v1/topic_service.pb.h"
#include "google/protobuf/io/zero_copy_stream_impl_lite.h"

namespace catamaran::broker {
namespace {

size_t DecodedBytes(const google::protobuf::Descriptor& type, const std::string& bytes) {
  // In pieces, as they come.
  google::protobuf::io::ArrayInputStream in(bytes.data(), static_cast<int>(bytes.size()), 100);
  return MessageSizes(type).DecodedBytes(&in);
}

template <class Message>
void ExpectAbout(const char* what, const std::function<void(Message*)>& fill) {
  Message message;
  fill(&message);
  Message decoded;
  ASSERT_TRUE(decoded.ParseFromString(message.SerializeAsString()));
  const size_t taken = decoded.SpaceUsedLong();
  const size_t known = DecodedBytes(*Message::descriptor(), message.SerializeAsString());
  EXPECT_GE(known, taken - sizeof(Message)) << what;
  EXPECT_LE(known, taken * 5 / 2) << what;
}

TEST(MessageSizesTest, IsAboutWhatDecodingTakes) {
  using v1::ProduceRequest;
  ExpectAbout<ProduceRequest>("empty records", [](ProduceRequest* request) {
    for (int i = 0; i < 1'000; ++i) request->add_records();
  });
  ExpectAbout<ProduceRequest>("small records", [](ProduceRequest* request) {
    for (int i = 0; i < 1'000; ++i) request->add_records()->set_value("value");
  });
  ExpectAbout<ProduceRequest>("headers", [](ProduceRequest* request) {
    v1::Record* record = request->add_records();
    for (int i = 0; i < 1'000; ++i) record->add_headers()->set_key("key");
  });
  ExpectAbout<ProduceRequest>("a large record", [](ProduceRequest* request) {
    request->add_records()->set_value(std::string(100'000, 'v'));
  });
  ExpectAbout<v1::AppendBatchesRequest>("batches", [](v1::AppendBatchesRequest* request) {
    for (int i = 0; i < 1'000; ++i) request->add_batches()->mutable_partition()->set_partition(i);
  });
  ExpectAbout<v1::CommitOffsetsRequest>("offsets", [](v1::CommitOffsetsRequest* request) {
    for (int i = 0; i < 1'000; ++i) request->add_offsets()->set_offset(i);
  });
  ExpectAbout<v1::CreateTopicRequest>("a map", [](v1::CreateTopicRequest* request) {
    for (int i = 0; i < 1'000; ++i) (*request->mutable_configs())[std::to_string(i)] = "value";
  });
}

TEST(MessageSizesTest, CountsWhatADecoderKeepsOfFieldsThatItDoesNotKnow) {
  std::string bytes;
  for (int i = 0; i < 1'000; ++i) bytes.append("\x78\x01", 2);  // field 15: 1
  v1::ProduceRequest decoded;
  ASSERT_TRUE(decoded.ParseFromString(bytes));
  EXPECT_GE(DecodedBytes(*v1::ProduceRequest::descriptor(), bytes),
            decoded.SpaceUsedLong() - sizeof(decoded));
}

TEST(MessageSizesTest, CountsWhatFollowsAnUnknownGroup) {
  // Field 15 as a group with field 4 in it, which isn't a record there; then 1,000 records.
  std::string bytes("\x7b\x22\x01\xff\x7c", 5);
  v1::ProduceRequest request;
  for (int i = 0; i < 1'000; ++i) request.add_records();
  bytes += request.SerializeAsString();
  v1::ProduceRequest decoded;
  ASSERT_TRUE(decoded.ParseFromString(bytes));
  ASSERT_EQ(decoded.records_size(), 1'000);
  EXPECT_GE(DecodedBytes(*v1::ProduceRequest::descriptor(), bytes),
            decoded.SpaceUsedLong() - sizeof(decoded));
}

TEST(MessageSizesTest, EndsWhereTheBytesAreNoMessage) {
  const google::protobuf::Descriptor& type = *v1::ProduceRequest::descriptor();
  EXPECT_EQ(DecodedBytes(type, ""), 0);
  // A text, a record and a packed array that claim more than there is.
  for (const char* bytes : {"\x0a\xff\xff\xff\x7f", "\x22\xff\xff\xff\x7f", "\x22\x05\x0a\x7f"}) {
    EXPECT_LT(DecodedBytes(type, bytes), 1'000) << bytes;
  }
}

}  // namespace
}  // namespace catamaran::broker
