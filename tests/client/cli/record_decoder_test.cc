#include "client/cli/record/record_decoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace catamaran::cli {
namespace {

// The registry has Avro's "int" under the ids up to known_, and under every GUID.
class RecordDecoderTest : public testing::Test, public Clock {
 protected:
  MonotonicTime Now() const override { return now_; }
  TimestampMs WallNow() const override { return kNoTimestamp; }

  absl::StatusOr<client::SchemaDescription> Fetch(const client::SchemaQuery& query) {
    ++fetches_;
    CATAMARAN_RETURN_IF_ERROR(trouble_);
    if (query.id > known_) return MakeError(Reason::kUnknownSchema, "It doesn't exist.");
    client::SchemaDescription found{{.id = query.guid.empty() ? query.id : 7, .text = text_}};
    if (query.with_uses) found.uses = {{.subject = subject_}};
    return found;
  }

  // The payload is the number 21.
  bool Decodes(int32_t id, std::string_view payload = "*") {
    const std::string value = schema::Frame(id, payload);
    return decoder_.Decode({.topic = "cars", .value = value}).shown_value() == "21";
  }

  MonotonicTime now_;
  std::string text_ = "\"int\"";
  std::string subject_ = "cars-value";  // has all of them
  int32_t known_ = 1;
  absl::Status trouble_;
  int fetches_ = 0;
  std::vector<std::string> notes_;
  RecordDecoder decoder_{[this](const client::SchemaQuery& query) { return Fetch(query); },
                         [this](std::string_view note) { notes_.emplace_back(note); }, this};
};

TEST_F(RecordDecoderTest, OtherDataCostsNoLookUp) {
  EXPECT_EQ(decoder_.Decode({.key = "", .value = "plain text"}).shown_value(), "plain text");
  EXPECT_FALSE(Decodes(0));
  EXPECT_FALSE(Decodes(-1));
  EXPECT_EQ(fetches_, 0);
}

TEST_F(RecordDecoderTest, TheLastHeaderNamesTheSchema) {
  const std::string guid = "\1" + std::string(schema::kGuidBytes, 'g');
  const RecordHeader headers[] = {{schema::kKeyHeader, "stale"}, {schema::kKeyHeader, guid}};
  const RecordView view = decoder_.Decode({.key = "*", .value = "*", .headers = headers});
  ASSERT_EQ(view.shown_key(), "21");
  EXPECT_EQ(view.decoded_key->schema_id, 7);
  EXPECT_EQ(view.shown_value(), "*");
}

TEST_F(RecordDecoderTest, APrefixWithAnIdCountsOnlyIfASubjectFits) {
  text_ = R"({"type": "record", "name": "a.Car", "fields": []})";
  const RecordHeader letter[] = {{"__dlq.errors.topic", "old"}};
  known_ = 0;
  for (const auto& [subject, fits] : std::map<std::string, bool>{{"cars-key", true},
                                                                 {"a.Car", true},
                                                                 {"cars-a.Car", true},
                                                                 {"old-key", true},
                                                                 {"old-a.Car", true},
                                                                 {"cars-value", false},
                                                                 {"old-value", false},
                                                                 {"bikes-key", false},
                                                                 {"bikes-a.Car", false},
                                                                 {"Car", false}}) {
    subject_ = subject;
    const std::string key = schema::Frame(++known_, "");
    EXPECT_EQ(decoder_.Decode({.topic = "cars", .key = key, .headers = letter}).shown_key() == "{}",
              fits)
        << subject;
  }
  EXPECT_THAT(notes_, testing::ElementsAre(testing::HasSubstr("--decode-all")));
}

TEST_F(RecordDecoderTest, AHeaderOrAGuidNeedsNoSubject) {
  subject_ = "bikes-value";
  const std::string id = schema::Frame(1, "");
  const RecordHeader headers[] = {{schema::kValueHeader, id}};
  const std::string key = "\1" + std::string(schema::kGuidBytes, 'g') + "*";
  const RecordView view = decoder_.Decode({.key = key, .value = "*", .headers = headers});
  EXPECT_EQ(view.shown_key(), "21");
  EXPECT_EQ(view.shown_value(), "21");
}

TEST_F(RecordDecoderTest, ASchemaCanJoinASubjectLater) {
  EXPECT_TRUE(Decodes(1));
  subject_ = "bikes-value";
  const std::string value = schema::Frame(1, "*");
  EXPECT_EQ(decoder_.Decode({.topic = "bikes", .value = value}).shown_value(), "21");
  known_ = 2;
  EXPECT_FALSE(Decodes(2));
  subject_ = "cars-value";
  EXPECT_FALSE(Decodes(2));
  now_ = now_ + RecordDecoder::kRetryAfter;
  EXPECT_TRUE(Decodes(2));
  EXPECT_TRUE(Decodes(1));
  EXPECT_EQ(fetches_, 4);
}

TEST_F(RecordDecoderTest, AFailureIsRememberedForAWhileAndNotedOnce) {
  for (int round = 0; round < 3; ++round) {
    EXPECT_TRUE(Decodes(1));
    EXPECT_FALSE(Decodes(1, "* and more"));
    EXPECT_FALSE(Decodes(2));
    EXPECT_FALSE(Decodes(3));
  }
  EXPECT_EQ(fetches_, 3);
  EXPECT_EQ(notes_.size(), 2u);
  known_ = 2;
  now_ = now_ + RecordDecoder::kRetryAfter;
  EXPECT_TRUE(Decodes(2));
}

TEST_F(RecordDecoderTest, KeysThatLookLikeIdsNeitherFloodTheBrokerNorHoldUpValues) {
  for (int32_t id = 2; id < 1000; ++id) decoder_.Decode({.key = schema::Frame(id, "")});
  EXPECT_EQ(fetches_, RecordDecoder::kMissesAtOnce);
  EXPECT_TRUE(Decodes(1));
  now_ = now_ + RecordDecoder::kMissInterval;
  EXPECT_EQ(decoder_.Decode({.key = schema::Frame(1000, "")}).decoded_key, nullptr);
  EXPECT_EQ(fetches_, RecordDecoder::kMissesAtOnce + 2);
}

TEST_F(RecordDecoderTest, ABrokerThatDoesntAnswerIsLeftAloneForAWhile) {
  known_ = 3;
  EXPECT_TRUE(Decodes(1));
  trouble_ = absl::DeadlineExceededError("No answer.");
  EXPECT_FALSE(Decodes(2));
  trouble_ = absl::OkStatus();
  EXPECT_FALSE(Decodes(3));
  EXPECT_TRUE(Decodes(1));
  now_ = now_ + RecordDecoder::kRetryAfter;
  EXPECT_TRUE(Decodes(2));
}

TEST_F(RecordDecoderTest, TheCacheIsBounded) {
  known_ = RecordDecoder::kCachedSchemasMax + 1;
  for (int32_t id = 1; id <= known_; ++id) ASSERT_TRUE(Decodes(id));
  EXPECT_TRUE(Decodes(1));
  EXPECT_EQ(fetches_, known_ + 1);
}

}  // namespace
}  // namespace catamaran::cli
