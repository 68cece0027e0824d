#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "tests/schema/avro/avro_rig.h"

namespace catamaran::schema {
namespace {

using testing::HasSubstr;

std::string Complaint(const absl::Status& status) {
  EXPECT_EQ(ReasonOf(status), Reason::kInvalidRecord) << status;
  return std::string(status.message());
}

// The message, which Check and ToJson must agree on.
std::string Complaint(const Schema& schema, std::string_view bytes) {
  const absl::Status status = schema.Check({.bytes = bytes});
  EXPECT_EQ(schema.ToJson({.bytes = bytes}).status(), status);
  return Complaint(status);
}

std::string ThereAndBack(const Schema& schema, const std::string& json) {
  const absl::StatusOr<std::string> bytes = schema.FromJson(Quotes(json), "");
  if (!bytes.ok()) return Complaint(bytes.status());
  return schema.ToJson({.bytes = *bytes}).value();
}

std::shared_ptr<const Schema> AvroCar() {
  const std::string owner = RecordOf("Owner", FieldOf("name", "'string'"));
  return Avro(RecordOf("fleet.Car", Cat(FieldOf("id", "'long'"), ",",
                                        FieldOf("owners", ArrayOf(owner), "'default':[]"), ",",
                                        FieldOf("note", "['null','string']", "'default':null"))));
}

TEST(AvroValues, EncodesAsTheSpecificationSays) {
  const std::string bytes = Cat(Longs({-65, 1, 2}), "Al", Longs({0, 1, 1}), "x");
  const std::string json = Quotes("{'id':-65,'owners':[{'name':'Al'}],'note':'x'}");
  EXPECT_EQ(AvroCar()->ToJson({.bytes = bytes}).value(), json);
  EXPECT_EQ(AvroCar()->FromJson(json, "").value(), bytes);
  EXPECT_EQ(Avro("'float'")->FromJson("1", "").value(), std::string("\0\0\x80\x3f", 4));
  for (size_t size = 0; size < bytes.size(); ++size) Complaint(*AvroCar(), bytes.substr(0, size));
}

TEST(AvroValues, JsonSurvivesTheRoundTrip) {
  const std::pair<std::string, std::string> cases[] = {
      {ArrayOf("'long'"), "[-9223372036854775808,9007199254740993]"},
      {ArrayOf("'float'"), "[0.1,-0,1e-45,'NaN','-Infinity']"},
      {ArrayOf("'double'"), "[0.1,5e-324,'Infinity']"},
      {"'bytes'", "'\\u0000a\u0080\u00ff'"},
      {MapOf("'null'"), "{'':null,'\\n':null}"},
      {ArrayOf("['null','double','boolean']"), "[null,1.5,'NaN',true]"},
      {ArrayOf("['double','string']"), "[1.5,{'double':'NaN'},'NaN']"},
      {ArrayOf("['int','long','string']"), "[{'int':1},{'long':1},'1']"},
      {ArrayOf(Cat("['null','int',", MapOf("'int'"), "]")), "[{},{'null':1},{'map':{'int':1}},1]"},
      {Cat("['int',", RecordOf("R", FieldOf("int", "'int'")), "]"), "{'R':{'int':1}}"},
      {Cat("[", RecordOf("a.R", ""), ",", RecordOf("a.S", ""), "]"), "{'a.S':{}}"},
  };
  for (const auto& [type, json] : cases) EXPECT_EQ(ThereAndBack(*Avro(type), json), Quotes(json));
}

TEST(AvroValues, TakesOtherSpellings) {
  EXPECT_EQ(ThereAndBack(*AvroCar(), "\xef\xbb\xbf {'note' : {'string':'x'},\n'\\u0069d':1 } "),
            Quotes("{'id':1,'owners':[],'note':'x'}"));
  EXPECT_EQ(ThereAndBack(*Avro(ArrayOf("['int','long','float']")), "[1,4294967296,1e-60]"),
            Quotes("[{'int':1},{'long':4294967296},{'float':0}]"));
  const auto either =
      Avro(Cat("[", RecordOf("R", FieldOf("a", "'int'")), ",", MapOf("'string'"), "]"));
  EXPECT_EQ(ThereAndBack(*either, "{'a':'x'}"), Quotes("{'map':{'a':'x'}}"));
}

TEST(AvroValues, FromJsonNamesTheField) {
  const std::pair<std::string, std::string> cases[] = {
      {"{'id':1", "The value of Car isn't valid JSON."},
      {"[]", "The value of Car is an array, which isn't a valid fleet.Car."},
      {"{}", "Field Car.id is missing, and has no default."},
      {"{'id':1,'id':1}", "Field Car.id is given twice."},
      {"{'id':1.5}", "Field Car.id is 1.5, which isn't a valid long."},
      {"{'id':1,'color':1}", "Field Car.color isn't in the schema."},
      {"{'id':1,'note':7}", "Field Car.note is 7, which fits no branch of [null, string]."},
      {"{'id':1,'owners':[{'name':''},{'name':7}]}",
       "Field Car.owners[1].name is 7, which isn't a valid string."},
  };
  for (const auto& [json, message] : cases) EXPECT_EQ(ThereAndBack(*AvroCar(), json), message);
}

TEST(AvroValues, FromJsonSaysWhatToWrite) {
  const auto symbols = [](int count) {
    return Cat("{'type':'enum','name':'E','symbols':[",
               ListOf(count, [](int i) { return Cat("'S", i, "'"); }), "]}");
  };
  const std::string cases[][3] = {
      {symbols(2), "'s0'", "isn't a valid E. Write one of [S0, S1]."},
      {symbols(1000), "'s0'", "S41, ...]."},
      {"{'type':'int','logicalType':'date'}", "'2026-01-01'", "number of days since 1970-01-01."},
      {"['null',{'type':'long','logicalType':'timestamp-micros'}]", "'2026-01-01T00:00:00Z'",
       "[null, long]. Write the number of microseconds since"},
      {"'string'", "hello", "with double quotes"},
      {"['null','string']", "hello", "with double quotes"},
      {"'bytes'", "1", "isn't a valid string of bytes."},
  };
  for (const auto& [type, json, why] : cases) {
    EXPECT_THAT(ThereAndBack(*Avro(type), json), HasSubstr(why));
  }
}

std::string DecimalOf(int precision, int scale, const std::string& type = "'bytes'") {
  return Cat("{'type':", type, ",'logicalType':'decimal','precision':", precision,
             ",'scale':", scale, "}");
}

TEST(AvroDecimals, AreExactNumbers) {
  const auto bytes = Avro(DecimalOf(4, 2));
  const auto fixed = Avro(DecimalOf(4, 2, "'fixed','name':'F','size':3"));
  for (const char* json : {"12.5", "'12.50'", "12.500", "1.25E+1", "'01250e-2'"}) {
    EXPECT_EQ(bytes->FromJson(Quotes(json), "").value(), "\4\x04\xe2") << json;
  }
  EXPECT_EQ(bytes->FromJson("-1.28", "").value(), "\2\x80");
  EXPECT_EQ(fixed->FromJson("-1.29", "").value(), "\xff\xff\x7f");
  EXPECT_EQ(bytes->ToJson({.bytes = "\6\xff\xff\xff"}).value(), "-0.01");
  EXPECT_EQ(ThereAndBack(*bytes, "-0e9"), "0.00");
  for (int cents = -9999; cents <= 9999; ++cents) {
    const int amount = std::abs(cents);
    const std::string json =
        Cat(cents < 0 ? "-" : "", amount / 100, ".", amount / 10 % 10, amount % 10);
    ASSERT_EQ(ThereAndBack(*bytes, json), json);
    ASSERT_EQ(ThereAndBack(*fixed, json), json);
  }
  const std::string longest = "-" + std::string(300, '9');
  EXPECT_EQ(ThereAndBack(*Avro(DecimalOf(1000, 0)), longest), longest);
}

TEST(AvroDecimals, RefuseWhatTheyCantHold) {
  const auto order =
      Avro(RecordOf("Order", FieldOf("total", Cat("['null',", DecimalOf(4, 2), "]"))));
  const auto total = [&](const char* json) {
    return ThereAndBack(*order, Cat("{'total':", json, "}"));
  };
  EXPECT_EQ(total("0.125"),
            "Field Order.total is 0.125, but can have at most 2 digits after the point.");
  for (const char* json : {"100", "'1e4000000000'"}) {
    EXPECT_THAT(total(json), HasSubstr("at most 2 digits before the point"));
  }
  for (const char* json : {"''", "'-'", "'12,50'", "'1e'", "'NaN'", "{'bytes':{'raw':1}}"}) {
    EXPECT_THAT(total(json), HasSubstr("Order.total isn't a decimal number")) << json;
  }
  EXPECT_THAT(ThereAndBack(*Avro(DecimalOf(3, 0, "'fixed','name':'F','size':1")), "128"),
              HasSubstr("needs more than its 1 bytes"));
}

TEST(AvroDecimals, StayApartFromBytesAndOtherBranches) {
  const std::string decimal = DecimalOf(4, 2);
  const std::pair<std::string, std::string> cases[] = {
      {ArrayOf(decimal), Cat("[{'raw':''},{'raw':'12.50'},{'raw':'", std::string(129, '1'), "'}]")},
      {ArrayOf(Cat("[", decimal, ",'string']")), "[1.00,{'string':'1.00'}]"},
      {ArrayOf(Cat("[", decimal, ",'double']")), "[{'bytes':1.00},{'double':1},{'double':'NaN'}]"},
      {ArrayOf(Cat("[", MapOf("'string'"), ",", decimal, "]")),
       "[{'raw':''},{'bytes':{'raw':''}}]"},
      {DecimalOf(2, 3), "'plain'"},
      {DecimalOf(1000, 301), "'plain'"},
  };
  for (const auto& [type, json] : cases) EXPECT_EQ(ThereAndBack(*Avro(type), json), Quotes(json));
  const auto with_default = Avro(RecordOf("R", FieldOf("d", decimal, "'default':'1'")));
  EXPECT_EQ(ThereAndBack(*with_default, "{}"), Quotes("{'d':0.49}"));
}

TEST(AvroValues, CheckNamesTheField) {
  const std::string bytes = Cat(Longs({1, 2, 0, 1}), "\xff");
  EXPECT_EQ(GetErrorDetail(AvroCar()->Check({.bytes = bytes}))->metadata,
            ErrorMetadata({{"field", "Car.owners[1].name"}}));
  struct Case {
    std::string type, bytes, why;
  };
  const Case cases[] = {
      {"'null'", "xy", "followed by 2 more bytes"},
      {"'boolean'", "\2", "neither 0 nor 1"},
      {"'int'", Longs({int64_t{1} << 31}), "more than 32 bits"},
      {"'long'", std::string(9, '\xff') + "\2", "more than 64 bits"},
      {"'bytes'", Longs({-1}), "length of -1"},
      {"'string'", Longs({1'000'000'000}), "length of 1000000000"},
      {"['null','int']", Longs({2}), "branch index 2"},
      {"{'type':'enum','name':'E','symbols':['A']}", Longs({-1}), "symbol index -1"},
      {MapOf("'int'"), Cat(Longs({1, 1}), "k"), "Field map[k] is cut off"},
      {ArrayOf("'int'"), Longs({-2, 3, 7, 7, 0}), "block of 2 bytes that claims 3"},
  };
  for (const auto& [type, input, why] : cases) {
    EXPECT_THAT(Complaint(*Avro(type), input), HasSubstr(why));
  }
}

TEST(AvroValues, FindsABadByteAtEachPlaceOfAString) {
  const auto schema = Avro("'string'");
  for (int64_t size = 1; size < 50; ++size) {
    for (int64_t at = 1; at <= size; ++at) {
      std::string bytes = Longs({size}) + std::string(size, 'a');
      bytes[at] = '\x80';
      EXPECT_THAT(Complaint(*schema, bytes), HasSubstr("isn't UTF-8"));
    }
  }
}

TEST(AvroValues, NamesTheRecordOfAUnion) {
  const auto schema = Avro("['null','a.Car']", {RecordOf("a.Car", "")});
  EXPECT_EQ(schema->NameOf({.bytes = Longs({1})}), "a.Car");
  for (int64_t index : {-1, 0, 2}) EXPECT_EQ(schema->NameOf({.bytes = Longs({index})}), "");
}

TEST(AvroBounds, RefusesCountsThatNoBytesBack) {
  const std::string empty = RecordOf("R", FieldOf("f", "{'type':'fixed','name':'F','size':0}"));
  for (const std::string& type :
       {ArrayOf("'int'"), ArrayOf("'null'"), ArrayOf(empty), MapOf("'null'")}) {
    for (int64_t count : {int64_t{1'000'000'000}, std::numeric_limits<int64_t>::min()}) {
      EXPECT_THAT(Complaint(*Avro(type), Longs({count, 0})), HasSubstr(" items"));
    }
  }
  const auto nested = Avro(ArrayOf(ArrayOf("'null'")));
  EXPECT_TRUE(nested->Check({.bytes = Longs({2, 50'000, 0, 50'000, 0, 0})}).ok());
  EXPECT_THAT(Complaint(*nested, Longs({2, 50'000, 0, 50'001, 0, 0})),
              HasSubstr("limit of 100000"));
  const std::string nulls = Cat("[[", ListOf(100'001, [](int) { return "null"; }), "]]");
  EXPECT_THAT(ThereAndBack(*nested, nulls), HasSubstr("limit of 100000"));
}

TEST(AvroBounds, SkipsEmptyRecordsAndLimitsTheirJson) {
  const auto schema = Avro("'T60'", Doublings(60, FieldOf("x", "'null'")));
  EXPECT_TRUE(schema->Check({}).ok());
  EXPECT_THAT(Complaint(schema->ToJson({}).status()), HasSubstr("limit of 1048576 bytes"));
}

TEST(AvroBounds, LimitsTheDepthOfValues) {
  const auto list = Avro(RecordOf("L", FieldOf("n", "['null','L']")));
  const std::string deepest = std::string(kValueDepthMax - 1, '\2') + '\0';
  const std::string json = list->ToJson({.bytes = deepest}).value();
  EXPECT_EQ(list->FromJson(json, "").value(), deepest);
  const auto too_deep = HasSubstr("nested more than 100 times");
  EXPECT_THAT(Complaint(*list, '\2' + deepest), too_deep);
  EXPECT_THAT(ThereAndBack(*list, Cat("{'n':", json, "}")), too_deep);
  EXPECT_THAT(Complaint(*Avro(RecordOf("Endless", FieldOf("e", "'Endless'"))), ""), too_deep);
  const std::string brackets = std::string(100'000, '[') + std::string(100'000, ']');
  EXPECT_THAT(ThereAndBack(*list, brackets), HasSubstr("is an array"));
}

TEST(AvroBounds, LimitsTheSearchForBranches) {
  const std::string inner = RecordOf("B", FieldOf("n", "['A','B']"));
  const auto schema = Avro(RecordOf("A", FieldOf("n", Cat("['A',", inner, "]"))));
  std::string json = "7";
  for (int i = 0; i < 90; ++i) json = Cat("{'n':", json, "}");
  EXPECT_THAT(ThereAndBack(*schema, json), HasSubstr("too much work"));
}

}  // namespace
}  // namespace catamaran::schema
