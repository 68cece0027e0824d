#include "absl/strings/escaping.h"
#include "google/protobuf/descriptor.pb.h"
#include "google/protobuf/text_format.h"
#include "schema/protobuf/built_in.h"
#include "schema/protobuf/well_known.h"
#include "tests/schema/protobuf/schemas.h"

namespace catamaran::schema {
namespace {

using google::protobuf::FileDescriptorProto;

std::string Base64Of(const std::string& text_format) {
  FileDescriptorProto file;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text_format, &file));
  return absl::Base64Escape(file.SerializeAsString());
}

// The names of the messages in the first message, whose positions are message indexes.
std::vector<std::string> NestedNames(const std::string& text) {
  std::string bytes;
  FileDescriptorProto file;
  EXPECT_TRUE(absl::Base64Unescape(Parsed(text)->Serialized(), &bytes) &&
              file.ParseFromString(bytes));
  std::vector<std::string> names;
  for (const auto& type : file.message_type(0).nested_type()) names.push_back(type.name());
  return names;
}

void ExpectFixedPoint(const std::string& text, const Imports& imports = {}) {
  const auto schema = Parsed(text, imports);
  EXPECT_EQ(Parsed(schema->Text(), imports)->Text(), schema->Text());
  EXPECT_EQ(Parsed(schema->Serialized(), imports)->ResolvedText(false),
            schema->ResolvedText(false));
  EXPECT_EQ(Parsed(schema->NormalizedText(), imports)->NormalizedText(), schema->NormalizedText());
}

TEST(ProtobufText, IsOneForTheFileAndWhatClientsMakeOfIt) {
  const std::string expected = R"(syntax = "proto3";
package shop;

message Car {
  optional string plate_id = 1;
  map<string, Part> parts = 3 [json_name = "p"];

  oneof owner {
    int64 person = 2;
  }

  message Part {
  }
}
)";
  const std::string file = Proto3(R"(package shop;  // a comment
    message Car { optional string plate_id = 0x1; oneof owner { int64 person = 2; }
      map<string,Car.Part> parts = 3 [json_name='p']; /* another */ message Part {} })");
  const std::string from_java = Proto3(R"(package shop; message Car {
    optional string plate_id = 1 [json_name = "plateId"];
    repeated .shop.Car.PartsEntry parts = 3 [json_name = "p"];
    oneof owner { int64 person = 2; }
    message PartsEntry { option map_entry = true; string key = 1; .shop.Car.Part value = 2; }
    message Part {} })");
  const std::string from_python = Base64Of(R"(name: "a/car.proto" package: "shop" syntax: "proto3"
    message_type { name: "Car"
      field { name: "plate_id" number: 1 type: TYPE_STRING json_name: "plateId" oneof_index: 1
              proto3_optional: true }
      field { name: "person" number: 2 type: TYPE_INT64 oneof_index: 0 }
      field { name: "parts" number: 3 label: LABEL_REPEATED type: TYPE_MESSAGE json_name: "p"
              type_name: ".shop.Car.PartsEntry" }
      nested_type { name: "PartsEntry" options { map_entry: true }
        field { name: "key" number: 1 type: TYPE_STRING }
        field { name: "value" number: 2 type: TYPE_MESSAGE type_name: ".shop.Car.Part" } }
      nested_type { name: "Part" }
      oneof_decl { name: "owner" } oneof_decl { name: "_plate_id" } })");
  for (const std::string& text : {expected, file, from_java, from_python}) {
    EXPECT_EQ(Parsed(text)->ResolvedText(false), expected);
    EXPECT_EQ(ParsedAs(Grammar::kOriginal, text).value()->Text(), expected);
    EXPECT_EQ(Parsed(text)->Serialized(), Parsed(expected)->Serialized());
  }
  EXPECT_EQ(Parsed(from_python)->Text(), Parsed(from_java)->Text());
}

TEST(ProtobufText, HasTheEntriesOfMapsIfItsSenderHadThemAndAMessageFollows) {
  const auto car = [](const char* before, const char* after) {
    return Proto3(Cat("message Car { ", before, " repeated TagsEntry tags = 1; message TagsEntry {",
                      "option map_entry = true; string key = 1; string value = 2; } ", after, "}"));
  };
  const std::string text = car("", "message Sold {}");
  EXPECT_THAT(Parsed(text)->Text(), HasSubstr("repeated TagsEntry tags = 1;"));
  EXPECT_THAT(Parsed(text)->NormalizedText(), HasSubstr("option map_entry = true;"));
  ExpectFixedPoint(text);
  const std::string implied = Parsed(text)->ResolvedText(false);
  EXPECT_THAT(Parsed(implied)->Text(), testing::StartsWith("// Clients disagree"));
  ExpectFixedPoint(implied);

  const auto harmless = Parsed(car("message Sold {}", ""));
  EXPECT_EQ(harmless->Text(), harmless->ResolvedText(false));
  const Source reordered = {Format::kProtobuf, text, {}, Grammar::kNew, /*entries_last=*/true};
  EXPECT_EQ(ParseProtobuf(reordered).value()->Text(), harmless->Text());
}

TEST(ProtobufText, NamesCanDifferOnlyInUnderscoresAndCase) {
  const std::string text = Proto3(R"(message Row { string id = 1; optional string _id = 2;
      message Part { int32 user_name = 1 [json_name = "u"]; map<int32, bool> username = 2; } })");
  EXPECT_THAT(Parsed(text)->Text(), HasSubstr("  string id = 1;\n  optional string _id = 2;\n"));
  EXPECT_THAT(Parsed(text)->Text(), HasSubstr(R"(int32 user_name = 1 [json_name = "u"];)"));
  ExpectFixedPoint(text);
  const auto row = Parsed(text);
  for (const char* json : {R"({"id":"a","_id":"b"})", R"({"id":"a","Id":"b"})"}) {
    EXPECT_EQ(row->ToJson({std::nullopt, row->FromJson(json, "").value()}).value(),
              R"({"id":"a","_id":"b"})");
  }
  EXPECT_FALSE(ParsedAs(Grammar::kOriginal, text).ok());
  EXPECT_THAT(Refusal(Proto3("message M { int32 a_b = 1; int32 aB = 2; }")), HasSubstr("JSON"));
  EXPECT_THAT(Refusal(Proto3("message M { int32 a = 1; int32 a = 2; }")), HasSubstr("already"));
}

TEST(ProtobufText, ReadsAnyEndOfLinesButNoEmptyFile) {
  for (const char* end : {"\n", "\r\n", "\r"}) {
    const std::string text = Cat("\xef\xbb\xbf// cars", end, Proto3(""), end,
                                 "message Car {} // one", end, "message B {}", end);
    EXPECT_EQ(Parsed(text)->Text(), Parsed(Proto3("message Car {} message B {}"))->Text());
  }
  for (const char* text : {"", " \r\n", "\xef\xbb\xbf", "// nothing\n/* at all */"}) {
    EXPECT_THAT(Refusal(text), HasSubstr("empty"));
    EXPECT_FALSE(ParsedAs(Grammar::kOriginal, text).ok());
    EXPECT_TRUE(ParsedAs(Grammar::kStored, text).ok());
  }
}

TEST(ProtobufText, KeepsAllOfProto2) {
  const std::string text = Proto2(R"(package a.b; option java_package = "x";
    message M { reserved 20 to 30, 9; reserved "old"; extensions 100 to max;
      required string s = 1 [default = "\xff\"é\n"]; optional bytes b = 2 [default = "\0\\"];
      optional double d = 3 [default = -inf]; optional E e = 4 [default = Y];
      repeated int32 p = 5 [packed = true]; repeated group G = 6 { optional float f = 1; }
      oneof o { group H = 7 {} } extend M { optional M self = 101; } }
    enum E { option allow_alias = true; X = 1; Y = -1; Z = 1 [deprecated = true];
      reserved 5 to max; }
    extend M { optional group Extra = 100 {} }
    service S { rpc Get(stream M) returns (M) { option deprecated = true; }
                rpc All(M) returns (stream M); })");
  ExpectFixedPoint(text);
  for (const char* part : {"reserved 20 to 30;", "extensions 100 to max;", "[default = -inf]",
                           "repeated group G = 6 {", "rpc Get(stream M) returns (M) {",
                           "reserved 5 to max;", "Z = 1 [deprecated = true];", "java_package"}) {
    EXPECT_THAT(Parsed(text)->Text(), HasSubstr(part));
  }
}

TEST(ProtobufText, ShortensOnlyNamesThatStillResolve) {
  const std::string text = Proto3(R"(package p; message A {} message string {}
    message B { message A {} message p {} .p.A outer = 1; A inner = 2; .p.string s = 3; })");
  EXPECT_THAT(Parsed(text)->Text(), HasSubstr("  .p.A outer = 1;\n  A inner = 2;\n  .p.string s"));
}

TEST(ProtobufText, CustomOptionsHaveOneSpelling) {
  const auto with = [](const char* options) {
    return Proto3(
        Cat("import 'confluent/meta.proto'; message M { string s = 1 [", options, "]; }"));
  };
  const std::string parts = with(R"((confluent.field_meta).tags = "PII", deprecated = true,
      (confluent.field_meta).params = {key: "b"}, (confluent.field_meta).doc = "",
      (confluent.field_meta).params = {key: "a" value: "1"}, debug_redact = true)");
  const std::string whole = with(R"(deprecated = true, (.confluent.field_meta) = {
      params: [{key: "a", value: "1"}, {key: "b"}], tags: ["PII"] })");
  EXPECT_EQ(Parsed(parts)->Text(), Parsed(whole)->Text());
  EXPECT_THAT(Parsed(whole)->Text(), HasSubstr(R"({ key: "b" }, tags: "PII" }];)"));
  ExpectFixedPoint(whole);
  ExpectFixedPoint(Proto3(R"(package io.confluent; import "confluent/meta.proto";
    import "google/protobuf/descriptor.proto"; option (.confluent.file_meta).doc = "d";
    extend google.protobuf.MessageOptions { repeated double d = 5000; sint32 zero = 5001; }
    message M { option (d) = 1e999; option (d) = -0.0; option (d) = 1.8446744073709552e19;
                option (zero) = 0; })"));
}

TEST(ProtobufText, OnlyConfluentsOptionsNeedNoImport) {
  const std::string body = "message M { int32 i = 1 [(confluent.field_meta).tags = 'PII']; }";
  for (const char* other : {"", "import 'google/protobuf/descriptor.proto';"}) {
    EXPECT_EQ(Parsed(Proto3(other + body))->Text(),
              Parsed(Proto3(Cat(other, "import 'confluent/meta.proto';", body)))->Text());
  }
  EXPECT_FALSE(ParsedAs(Grammar::kOriginal, Proto3(body)).ok());
  EXPECT_THAT(Refusal(Proto3("option (confluent.file_meta).dock = 'd';")), HasSubstr("dock"));
  const std::string unknown = Proto3("message M { option (acme.owner) = 'me'; }");
  EXPECT_THAT(Refusal(unknown), HasSubstr("Import"));
  EXPECT_EQ(ParsedAs(Grammar::kStored, unknown).value()->Text(),
            Parsed(Proto3("message M {}"))->Text());
}

TEST(ProtobufText, NormalizingOrdersAllButMessages) {
  const auto normal = [](const char* body) { return Parsed(Proto3(body))->NormalizedText(); };
  EXPECT_EQ(normal("message M { E b = 2; int32 a = 1; } enum F { Z = 0; } enum E { X = 0; }"),
            normal("enum E { X = 0; } enum F { Z = 0; } message M { int32 a = 1; .E b = 2; }"));
  EXPECT_NE(normal("message B {} message A {}"), normal("message A {} message B {}"));
  const std::string text = Proto2(R"(message M { message Z {} map<int32, Z> y = 9;
    oneof o { group X = 8 {} group W = 7 {} } message V {} map<int32, Z> u = 1; })");
  const std::vector<std::string> order = {"Z", "YEntry", "X", "W", "V", "UEntry"};
  EXPECT_EQ(NestedNames(text), order);
  EXPECT_EQ(NestedNames(Parsed(text)->NormalizedText()), order);
  ExpectFixedPoint(text);
}

TEST(ProtobufImports, ComeByNameInEitherForm) {
  const std::string base = Proto3("package base; message Id { string id = 1; }");
  const std::string middle = Proto3("import public 'base.proto';");
  const std::string root = Proto3("import 'middle.proto'; message M { base.Id id = 1; }");
  const Imports texts = {{"base.proto", base}, {"middle.proto", middle}};
  const Imports serialized = {{"base.proto", Parsed(base)->Serialized()},
                              {"middle.proto", Parsed(middle, texts)->Serialized()}};
  EXPECT_EQ(Parsed(root, texts)->Text(), Parsed(root, serialized)->Text());
  EXPECT_THAT(Refusal(root, {texts[1]}), HasSubstr("imports \"base.proto\", but has no reference"));
  EXPECT_THAT(Refusal(root, {{"middle.proto", root}}), HasSubstr("cycle"));
  EXPECT_THAT(Refusal(root, {{"middle.proto", "?"}}), HasSubstr("The import \"middle.proto\""));
}

TEST(ProtobufImports, KnownFilesNeedNoReferenceButCanHaveOne) {
  const std::pair<std::string, std::string_view> folders[] = {
      {"google/protobuf/",
       "any api descriptor duration empty field_mask source_context struct timestamp type "
       "wrappers"},
      {"google/type/",
       "calendar_period color date datetime dayofweek decimal expr fraction interval latlng "
       "localized_text money month phone_number postal_address quaternion timeofday"},
      {"confluent/", "meta type/decimal type/variant types/decimal"}};
  std::string text = Proto3("message M { confluent.type.Decimal d = 1; google.type.Date e = 2; }");
  Imports supplied;
  for (const auto& [folder, names] : folders) {
    for (std::string_view name : Split(names, ' ')) {
      const std::string path = Cat(folder, name, ".proto");
      text += Cat("import '", path, "';");
      FileDescriptorProto file;
      if (const auto* known = protobuf::WellKnownFile(path)) known->CopyTo(&file);
      // As Python registers it, as a subject of its own.
      const std::string own =
          protobuf::CommonFileText(path).value_or(absl::Base64Escape(file.SerializeAsString()));
      supplied.push_back({path, Parsed(own, supplied)->Text()});
    }
  }
  EXPECT_EQ(Parsed(text)->Text(), Parsed(text, supplied)->Text());
}

TEST(ProtobufErrors, SayWhereAndLogNothing) {
  testing::internal::CaptureStderr();
  EXPECT_THAT(Refusal("message M {\n  optional int32 a = ;\n}"), HasSubstr("line 2, column 22"));
  EXPECT_THAT(Refusal("message M {\n\n optional N a = 1; }"),
              HasSubstr("line 3, column 11: \"N\" is not defined"));
  EXPECT_THAT(Refusal("edition = '2023';"), HasSubstr("Editions"));
  EXPECT_THAT(Refusal(Base64Of("syntax: 'editions'")), HasSubstr("Editions"));
  EXPECT_THAT(Refusal("nonsense"), HasSubstr("neither"));
  EXPECT_THAT(Refusal(Base64Of("message_type { name: 'M' field { name: 'a' number: -1 } }")),
              testing::Not(HasSubstr("line")));
  EXPECT_THAT(Refusal(Base64Of("message_type { name: 'A {} message B' }")), HasSubstr("expressed"));
  Parsed("\xef\xbb\xbfoption java_package = '\\xff'; message lower { optional int32 Up = 1; }")
      ->Serialized();
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST(ProtobufLimits, RefuseWhatIsDeepOrCostly) {
  const std::string meta = "import 'confluent/meta.proto'; option (confluent.file_meta)";
  const std::pair<std::string, const char*> cases[] = {
      {Repeated("message M {", 20'000), "nested more than 64"},
      {meta + " = {" + Repeated("a <", 50'000) + "};", "nested more than 64"},
      {Repeated("message M { ? { {} } }", 10'000), "line 1"},
      {meta + Repeated(".a", 50'000) + " = 1;", "more than 64 parts"},
      {"message " + std::string(100'000, 'M') + " {}", "more than 256 bytes"},
      {"package p" + Repeated(".p", 50'000) + ";", "package name"},
      {Repeated("message " + std::string(200, 'M') + " {", 3) + "}}}", "full name"},
      {Repeated("message M# {}", 5001), "more than 5000 messages"},
      {"message M { reserved " + Repeated("1,", 100'000) + "1; }", "reserved ranges"},
      {"message M {" + Repeated("required bool f# = #;", 1025) + "}", "required fields"},
      {"message M {" + Repeated("optional M f#=#;", 10'000) + "}", "as formatted text"},
      {Cat("import 'google/protobuf/descriptor.proto';",
           "message M { repeated E e = 1; message E { option map_entry = true; } }",
           "extend google.protobuf.FileOptions { optional M m = 5000; } option (m) = { e {} };"),
       "map_entry"}};
  for (const auto& [text, problem] : cases) EXPECT_THAT(Refusal(text), HasSubstr(problem));
}

TEST(ProtobufLimits, AdmitLongChainsOfTypesAndImports) {
  std::string chain = Proto3(
      "import 'google/protobuf/descriptor.proto'; message M0 {}"
      "extend google.protobuf.FileOptions { M4900 m = 5000; } option (m) = {};");
  for (int i = 1; i <= 4900; ++i) chain += Cat("message M", i, " { M", i - 1, " m = 1; }");
  EXPECT_TRUE(Parsed(chain)->WhyCantRead(*Parsed(chain), {}).empty());
  Imports imports = {{"0", Proto3("message M {}")}};
  for (size_t i = 1; i < kDependenciesMax; ++i) {
    imports.push_back({Cat(i), Proto3(Cat("import public '", i - 1, "';"))});
  }
  EXPECT_THAT(Parsed(Proto3("import '999'; message N { M m = 1; }"), imports)->Text(),
              HasSubstr("M m = 1;"));
}

}  // namespace
}  // namespace catamaran::schema
