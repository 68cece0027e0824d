// The texts of /api/topics/NAME/records: bodies, lines and parameters.
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http_api/record_lines.h"
#include "broker/front/http_api/record_query.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(RecordLinesTest, AValueIsStoredAsItWasWritten) {
  const auto records = ParseRecordLines(
      "\xEF\xBB\xBF{\"value\": {\"n\": 12345678901234567890.10, \"s\": \"}\\\"\"}}\r\n"
      R"([{"key": 7, "value": "a\n\u0000"}, {"key": "", "value": null}] {"value_base64": "/w=="})");
  ASSERT_EQ(records.value().size(), 4u);
  EXPECT_EQ((*records)[0].record.value(), R"({"n": 12345678901234567890.10, "s": "}\""})");
  EXPECT_FALSE((*records)[0].record.has_key());
  EXPECT_EQ((*records)[1].record.key(), "7");
  EXPECT_EQ((*records)[1].record.value(), std::string("a\n\0", 3));
  EXPECT_TRUE((*records)[2].record.has_key());
  EXPECT_FALSE((*records)[2].record.has_value());
  EXPECT_EQ((*records)[3].record.value(), "\xff");
}

TEST(RecordLinesTest, ARefusalNamesTheRecordAndItsFault) {
  for (const auto& [body, fault] : std::vector<std::pair<std::string, std::string>>{
           {" \n", "has no record"},
           {R"({"value": 1} {"value": )", "Record 2 isn't valid JSON"},
           {"{\"value\": \"\xff\"}", "Record 1 isn't valid JSON"},
           {R"([{"value": 1}, "a"])", "Record 2 isn't an object"},
           {R"({"speed": 1})", "unknown field \"speed\""},
           {"{}", "neither"},
           {R"({"topic": "x"})", "neither"},
           {R"([{"value": 1}, {"value": 2})", "the array has no end"},
           {R"({"value": 1, "headers": [{"value": "b"}]})", "array"},
           {R"({"key": "a", "key_base64": "YQ=="})", "\"key\" twice"},
           {R"({"value_base64": "*"})", "base64"},
           {R"({"value": 1, "partition": 1.5})", "whole number"},
           {R"({"value": 1, "headers": {"key": "a", "value": "b"}})", "outside of an array"},
           {R"({"value": "ab", "value_bytes": 9})", "shortened"}}) {
    EXPECT_THAT(ParseRecordLines(body).status().ToString(), HasSubstr(fault)) << body;
  }
}

TEST(RecordLinesTest, ATimeInSecondsIsStoredWithAWarning) {
  std::string warning;
  const auto records = ParseRecordLines(
      R"({"value": 1, "timestamp_ms": 1700000000000} {"value": 2, "timestamp_ms": 1700000000})",
      false, false, &warning);
  EXPECT_EQ(records.value()[1].record.timestamp_ms(), 1'700'000'000);
  EXPECT_THAT(warning, HasSubstr("Record 2: "));
  EXPECT_THAT(warning, HasSubstr("It looks like seconds: did you mean 1700000000000"));
}

TEST(RecordLinesTest, TextIsCutBetweenCharacters) {
  std::string line;
  AppendRecordLine(&line, {"t", PartitionIndex(1), LeaderEpoch(2)},
                   {Offset(3), TimestampMs(4), "a\xC3\xA9", "\xff\x01\x02", {{"h", std::nullopt}}},
                   2);
  EXPECT_EQ(line,
            R"({"topic":"t","partition":1,"offset":3,"timestamp_ms":4,"key":"a","key_bytes":3,)"
            R"("value_base64":"/wE=","value_bytes":3,"headers":[{"key":"h","value":null}],)"
            R"("leader_epoch":2})");
}

absl::StatusOr<RecordQuery> QueryOfText(const std::string& text) {
  return ParseRecordQuery({.query = text}, TimestampMs(10'000'000));
}

TEST(RecordQueryTest, ReadsTimesAndRanges) {
  EXPECT_THAT(QueryOfText("partition=7,0-2")->partitions, ElementsAre(7, 0, 1, 2));
  EXPECT_THAT(QueryOfText("from=@-1h")->from.values, ElementsAre(6'400'000));
  EXPECT_THAT(QueryOfText("until=@1970-01-01T01:00:05+01:00")->until.values, ElementsAre(5'000));
}

TEST(RecordQueryTest, WarnsOfATimeInSeconds) {
  EXPECT_THAT(QueryOfText("from=@1700000000")->from.values, ElementsAre(1'700'000'000));
  EXPECT_THAT(QueryOfText("from=@1700000000")->warning, HasSubstr("It looks like seconds"));
  EXPECT_THAT(QueryOfText("until=@1700000000")->warning, HasSubstr("`until`"));
  for (const char* text : {"from=1700000000", "from=@1700000000000", "from=@-1h", "key=@5"}) {
    EXPECT_EQ(QueryOfText(text)->warning, "") << text;
  }
}

TEST(RecordQueryTest, NothingIsIgnored) {
  for (const char* text : {"form=start",      "limit=0",
                           "limit=1&limit=2", "from=",
                           "from=1,x",        "from=@then",
                           "partition=2-1",   "partition=0-1000",
                           "partition=1,1",   "follow=yes",
                           "follow&until=5",  "regex=(",
                           "in=keys",         "regex=(.{99}){9}\\pL{9}",
                           "where=a",         "where=a..b=1",
                           "format=xml",      "where=a>=1",
                           "where=a==1",      "where=a!=1",
                           "where=$.a=1",     "newest=5",
                           "format=raw&cut=5"}) {
    EXPECT_EQ(ReasonOf(QueryOfText(text).status()), Reason::kInvalidArgument) << text;
  }
}

TEST(RecordQueryTest, ARecordMustMeetAllConditions) {
  const Record record = {
      .key = "car-1",
      .value = R"( {"a": "]", "trip": {"stops": [3, {"at": "K\u00f6ln"}], "id": 17}})",
      .headers = {{"origin", "depot"}}};
  for (const auto& [text, matches] :
       std::vector<std::pair<std::string, bool>>{{"filter=car", true},
                                                 {"filter=car&in=value,headers", false},
                                                 {"filter=origin&in=headers", true},
                                                 {"filter=DEPOT", false},
                                                 {"regex=(?i)^DEPOT$", true},
                                                 {"filter=\"id\":17", true},
                                                 {"filter=\"id\"  :  17", true},
                                                 {"filter=\"i d\":17", false},
                                                 {"regex=id\":17", true},
                                                 {"header=origin", true},
                                                 {"header=origin=depot", true},
                                                 {"header=origin=dep", false},
                                                 {"key=car", false},
                                                 {"key=car-1&filter=trip", true},
                                                 {"key=car-1&filter=bus", false},
                                                 {"where=trip.id = 17", true},
                                                 {"where=trip.id=1", false},
                                                 {"where=id=17", false},
                                                 {"where=trip.stops.1.at=K%C3%B6ln", true},
                                                 {"where=trip.stops.2=", false}}) {
    EXPECT_EQ(QueryOfText(text)->filter.Accepts(record), matches) << text;
  }
}

}  // namespace
}  // namespace catamaran::broker
