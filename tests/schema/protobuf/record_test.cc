#include "absl/strings/escaping.h"
#include "schema/protobuf/encoding.h"
#include "tests/schema/protobuf/schemas.h"

namespace catamaran::schema {
namespace {

std::string FromHex(std::string hex) {
  std::erase(hex, ' ');
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2) {
    bytes.push_back(static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16)));
  }
  return bytes;
}

const Schema& Car() {
  static const auto kCar = Parsed(Proto3(R"(package shop;
    import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
    import "google/protobuf/field_mask.proto"; import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
    message Car { string plate_id = 1; repeated sint32 trips = 2; Car towed = 3;
                  repeated float loads = 4; oneof owner { uint64 id = 5; Part firm = 6; }
                  optional bytes key = 1000; }
    message Part { map<int32, Color> colors = 1; message Screw { double size = 1; } }
    message Known { google.protobuf.Any any = 1; google.protobuf.Timestamp time = 2;
                    google.protobuf.Duration span = 3; google.protobuf.Value value = 4;
                    google.protobuf.FieldMask mask = 5; google.protobuf.Int64Value count = 6; }
    enum Color { RED = 0; BLUE = 1; })"));
  return *kCar;
}

std::string JsonOf(const Schema& schema, const std::string& bytes) {
  const auto json = schema.ToJson({std::nullopt, bytes});
  return json.ok() ? *json : std::string(json.status().message());
}

std::string RoundTrip(const Schema& schema, const std::string& json, const char* message = "") {
  const auto bytes = schema.FromJson(json, message);
  if (bytes.ok()) return JsonOf(schema, *bytes);
  EXPECT_EQ(ReasonOf(bytes.status()), Reason::kInvalidRecord);
  return std::string(bytes.status().message());
}

std::string CheckText(const Schema& schema, const std::string& bytes) {
  return std::string(schema.Check({std::nullopt, bytes}).message());
}

TEST(ProtobufRecord, AfterAnImpliedEntryTheContentTellsHowTheWriterCounts) {
  const auto implied = Parsed(Proto3(R"(message Car { map<string, string> tags = 1;
      message Sold { int32 price = 1; } message Scrapped { string why = 1; }
      message Lost { int32 day = 2; } })"));
  const auto declared = Parsed(implied->Serialized());
  const auto names = [&](const char* hex) {
    const std::string bytes = FromHex(hex);
    return Cat(implied->NameOf({std::nullopt, bytes}), " ",
               declared->NameOf({std::nullopt, bytes}));
  };
  EXPECT_EQ(names("04 00 00 0807"), "Car.Sold Car.TagsEntry");
  EXPECT_EQ(names("04 00 02 0807"), "Car.Sold Car.Sold");
  EXPECT_EQ(names("04 00 02 0a00"), "Car.Scrapped Car.Sold");
  EXPECT_EQ(names("04 00 04 1007"), "Car.Lost Car.Scrapped");
  EXPECT_EQ(names("04 00 06 1007"), "Car.Lost Car.Lost");
  EXPECT_EQ(names("04 00 02"), "Car.Sold Car.Sold");  // Both fit, so entries count.
  EXPECT_EQ(names("04 00 08"), " ");
}

TEST(ProtobufRecord, IndexesNameTheMessage) {
  const auto name = [](const char* hex) { return Car().NameOf({std::nullopt, FromHex(hex)}); };
  EXPECT_EQ(name("00"), "shop.Car");
  EXPECT_EQ(name("02 00"), "shop.Car");
  EXPECT_EQ(name("04 02 02"), "shop.Part.Screw");  // The map's entry counts.
  for (const char* hex : {"", "01", "02", "02 06", "02 01", "04 00 00", "feffffff07 00 00"}) {
    EXPECT_THAT(CheckText(Car(), FromHex(hex)), HasSubstr("message indexes")) << hex;
  }
  EXPECT_EQ(*Car().ToJson({FromHex("02 02"), ""}), R"({"colors":{}})");
  EXPECT_EQ(Car().NameOf({"", ""}), "shop.Car");
  EXPECT_EQ(*Car().FromJson("{}", ""), FromHex("00"));
  EXPECT_EQ(*Car().FromJson("{}", "Part.Screw"), FromHex("04 02 02"));
  EXPECT_EQ(*Car().FromJson("{}", "shop.Part"), FromHex("02 02"));
  EXPECT_THAT(RoundTrip(Car(), "{}", "google.protobuf.Any"), HasSubstr("has no message"));
  EXPECT_THAT(RoundTrip(*Parsed(Proto3("")), "{}"), HasSubstr("defines no message"));
}

TEST(ProtobufRecord, CheckNamesTheField) {
  const std::pair<const char*, const char*> cases[] = {
      {"08 01", "Car.plate_id has the wire type VARINT, but its type string needs LEN"},
      {"2a 01 01", "Car.id has the wire type LEN"},
      {"c03e 01", "Car.key has the wire type VARINT"},
      {"1a 03 0a01ff", "Car.towed.plate_id isn't valid UTF-8"},
      {"0a 09 6161616161616161 c3", "Car.plate_id isn't valid UTF-8"},
      {"0a 11 6161616161616161 ff 6161616161616161", "Car.plate_id isn't valid UTF-8"},
      {"0a ffffffffffffffff7f", "Car.plate_id is cut off"},
      {"12 02 01 80", "Car.trips is cut off"},
      {"12 0b 80808080808080808080 01", "Car.trips is cut off"},
      {"22 03 000000", "Car.loads is cut off"},
      {"28 80808080808080808080 01", "Car.id is cut off"},
      {"00", "The message Car is cut off"},
      {"3f", "The message Car is cut off"},
      {"3c", "The message Car is cut off"},
      {"3b 44", "The message Car is cut off"}};
  for (const auto& [hex, problem] : cases) {
    EXPECT_THAT(CheckText(Car(), FromHex(Cat("00", hex))), HasSubstr(problem));
  }
  const auto detail = GetErrorDetail(Car().Check({"", FromHex("1a 02 0801")}));
  EXPECT_EQ(detail->reason, Reason::kInvalidRecord);
  EXPECT_EQ(detail->metadata, (ErrorMetadata{{"field", "Car.towed.plate_id"}}));
  EXPECT_EQ(CheckText(Car(), FromHex("00 3801 3a01ff 3b 3801 3c 3d00000000 0a02c3a9")), "");
}

TEST(ProtobufRecord, RequiredFieldsGroupsAndExtensions) {
  const auto schema =
      Parsed(Proto2(Cat("message M { optional group G = 1 { required bool b = 2; } map<bool, G> m "
                        "= 2; extensions 9; }",
                        "extend M { optional string x = 9; } message Wide {",
                        Repeated("required bool f# = #;", 70), "}")));
  EXPECT_EQ(JsonOf(*schema, FromHex("00 0b 1001 0c 4a0161")),
            R"({"g":{"b":true},"m":{},"[x]":"a"})");
  EXPECT_EQ(*schema->FromJson(R"({"[x]":"a","g":{"b":false}})", ""),
            FromHex("00 0b 1000 0c 4a0161"));
  EXPECT_THAT(CheckText(*schema, FromHex("00 0b 0c")), HasSubstr("M.g.b is required"));
  EXPECT_THAT(CheckText(*schema, FromHex("00 12 00")), HasSubstr("M.m.value is required"));
  const std::string most = Repeated(R"("f#":true,)", 69);
  EXPECT_THAT(RoundTrip(*schema, "{" + most + R"("f70":null})", "Wide"),
              HasSubstr("f70 is required"));
  EXPECT_THAT(RoundTrip(*schema, "{" + most + R"("f70":true})", "Wide"),
              HasSubstr(R"("f70":true)"));
}

TEST(ProtobufRecord, DepthAndSizeAreBounded) {
  std::string bytes;
  for (size_t depth = 1; depth <= kValueDepthMax; ++depth) {
    EXPECT_TRUE(Car().Check({"", bytes}).ok());
    std::string outer;
    protobuf::AppendBytesField(&outer, 3, bytes);
    bytes = outer;
  }
  EXPECT_THAT(CheckText(Car(), '\0' + bytes), HasSubstr("nested more than 100"));
  EXPECT_FALSE(Car().Check({"", std::string(1 << 20, '\x3b')}).ok());
  EXPECT_THAT(RoundTrip(Car(), Repeated(R"({"towed":)", 999) + "{}" + std::string(999, '}')),
              HasSubstr("nested more than 100"));
  const auto wide =
      Parsed(Proto3(Cat("message M { repeated M m = 999;",
                        Repeated("string " + std::string(200, 'f') + "# = #;", 900), "}")));
  EXPECT_THAT(JsonOf(*wide, '\0' + Repeated(FromHex("ba3e00"), 100'000)), HasSubstr("longer than"));
}

TEST(ProtobufJson, PrintsWhatAParserSees) {
  EXPECT_EQ(JsonOf(Car(), FromHex("00")), R"({"plate_id":"","trips":[],"loads":[]})");
  // The last scalar and the last member of a oneof win, lists add up, and messages merge.
  EXPECT_EQ(
      JsonOf(Car(), FromHex("00 1001 0a0161 1a021002 3200 0a0162 12020304 1a030a0163 2807 3801")),
      R"({"plate_id":"b","trips":[-1,-2,2],"towed":{"plate_id":"c","trips":[1],"loads":[]},)"
      R"("loads":[],"id":"7"})");
  EXPECT_EQ(JsonOf(Car(), FromHex("0202 0a0408011000 0a0408011001 0a021009")),
            R"({"colors":{"0":9,"1":"BLUE"}})");
}

TEST(ProtobufJson, TakesEverySpelling) {
  EXPECT_EQ(
      RoundTrip(Car(), R"( {"plateId":"é\n", "trips":["1",2e1,-3.0], "towed":null, "key":"-_8",
                                  "loads":[0.1,"NaN","-Infinity"], "id":18446744073709551615} )"),
      R"({"plate_id":"é\n","trips":[1,20,-3],"loads":[0.1,"NaN","-Infinity"],)"
      R"("id":"18446744073709551615","key":"+/8="})");
}

TEST(ProtobufJson, ErrorsNameTheField) {
  const std::pair<const char*, const char*> cases[] = {
      {"{", "Car isn't valid JSON"},
      {"[]", "Car needs an object"},
      {R"({"towed":{"x":1}})", "Car.towed.x isn't in the schema"},
      {R"({"plate_id":1})", "Car.plate_id needs a string, but has 1"},
      {R"({"plate_id":"","plateId":""})", "Car.plateId is given twice"},
      {R"({"trips":[2147483648]})", "Car.trips needs a value of type sint32"},
      {R"({"trips":[1.5]})", "Car.trips needs"},
      {R"({"trips":1})", "Car.trips needs an array"},
      {R"({"loads":[1e39]})", "Car.loads needs"},
      {R"({"id":-1})", "Car.id needs"},
      {R"({"id":1,"firm":{}})", "Car.firm is given with another field of the oneof owner"},
      {R"({"firm":{"colors":{"1":"GREEN"}}})", "Car.firm.colors.1 needs a value of type Color"},
      {R"({"key":"?"})", "Car.key needs a string in base64"}};
  for (const auto& [json, problem] : cases) EXPECT_THAT(RoundTrip(Car(), json), HasSubstr(problem));
}

TEST(ProtobufJson, ErrorsNameTheOtherMessages) {
  const std::string json = R"({"colors":{}})";
  const absl::Status status = Car().FromJson(json, "").status();
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("first message, Car, was taken. It also has Part, Known. Choose one"));
  EXPECT_EQ(GetErrorDetail(status)->metadata, ErrorMetadata({{"field", "Car.colors"}}));
  const auto has_no_choice = testing::Not(HasSubstr("--value-message"));
  EXPECT_THAT(RoundTrip(Car(), json, "Car"), has_no_choice);
  EXPECT_THAT(RoundTrip(*Parsed(Proto3("message M {}")), json), has_no_choice);
  std::string many;
  for (int i = 100; i < 200; ++i) many += "message M" + std::to_string(i) + " {}";
  EXPECT_THAT(RoundTrip(*Parsed(Proto3(many)), json), HasSubstr("M134 and 65 more."));
}

TEST(ProtobufJson, WellKnownTypes) {
  for (const char* json :
       {R"({"time":"0001-01-01T00:00:00.120Z","span":"-0.000000001s","count":"0"})",
        R"({"time":{"seconds":"0","nanos":-1},"span":{"seconds":"1","nanos":-1}})",
        R"({"value":{"a":[null,1.5,"x",false,{}]},"mask":"plateId,towed.id"})",
        R"({"any":{},"value":null,"mask":{"paths":["Upper"]}})",
        R"({"time":"9999-12-31T23:59:59.999999999Z","span":"-315576000000.000120s","mask":""})",
        R"({"time":{"seconds":"253402300800","nanos":0},"span":{"seconds":"-1","nanos":1}})",
        R"({"mask":{"paths":["a,b"]}})", R"({"mask":{"paths":["","a"]}})",
        R"({"mask":{"paths":["a_1"]}})", R"({"any":{"@type":"x/shop.Part.Screw","size":2}})",
        R"({"any":{"@type":"x/google.protobuf.Duration","value":"3s"}})",
        R"({"any":{"@type":"x/other.Type","value":"CAE="}})"}) {
    EXPECT_EQ(RoundTrip(Car(), json, "Known"), json);
  }
  EXPECT_EQ(RoundTrip(Car(), R"({"time":"1970-01-01T00:00:00+01:00"})", "Known"),
            R"({"time":"1969-12-31T23:00:00Z"})");
  EXPECT_EQ(RoundTrip(Car(), R"({"mask":"plate_id"})", "Known"), R"({"mask":"plateId"})");
  for (const char* json :
       {R"({"time":"infinite-future"})", R"({"time":"0001-01-01T00:00:00+01:00"})",
        R"({"span":"1"})", R"({"span":"--1s"})", R"({"any":{"size":2}})",
        R"({"any":{"@type":"x/Other","size":2}})"}) {
    EXPECT_THAT(RoundTrip(Car(), json, "Known"), HasSubstr(" needs a"));
  }
  EXPECT_EQ(RoundTrip(*Parsed(Proto3("package google.protobuf; message Any {}")), "{}"), "{}");
}

}  // namespace
}  // namespace catamaran::schema
