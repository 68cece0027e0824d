// Every build treats a schema as libprotobuf 3.21 does. Each case is one in which a later library
// would differ.
#include "absl/strings/escaping.h"
#include "google/protobuf/descriptor.pb.h"
#include "tests/schema/protobuf/schemas.h"

namespace catamaran::schema {
namespace {

using testing::Not;

std::string WithOptionTypes(std::string_view body) {
  return Proto2(Cat("import 'google/protobuf/descriptor.proto';", body));
}

std::string DescriptorBytes(const Schema& schema) {
  std::string bytes;
  EXPECT_TRUE(absl::Base64Unescape(schema.Serialized(), &bytes));
  return bytes;
}

// The text has `part`, also after a trip through each form.
void ExpectKept(const std::string& text, const std::string& part) {
  const auto schema = Parsed(text);
  EXPECT_THAT(schema->Text(), HasSubstr(part));
  EXPECT_EQ(Parsed(schema->Text())->Text(), schema->Text());
  EXPECT_EQ(Parsed(schema->Serialized())->Text(), schema->Text());
}

TEST(ProtobufLibraries, TakeWhatLaterOnesRefuse) {
  const std::string long_name(70'000, 'n');
  const std::pair<std::string, std::string> cases[] = {
      {Proto2("enum E { FOO = 0; Foo = 1; E_FOO = 2; }"), "enum E {\n  FOO = 0;\n  Foo = 1;"},
      {Proto3("message M { int32 a = 1 [json_name = 'b']; int32 b = 2; }"), "[json_name = \"b\"]"},
      {Proto3("message M { int32 a = 1 [json_name = '[a]']; }"), "\"[a]\""},
      {Proto3("message M { int32 a = 1 [json_name = '\\0']; }"), "\"\\000\""},
      {Proto3(Cat("message M { int32 a = 1 [json_name = '", long_name, "']; }")), long_name},
      {Proto3(Cat("message M { reserved 'a', '", long_name, "'; }")), long_name},
      {Proto3(Cat("enum E { A = 0; reserved '", long_name, "'; }")), long_name},
      {Proto3("message M { reserved 9 to 5, 20; }"), "reserved 9 to 5;\n  reserved 20;"},
      {Proto3("option php_generic_services = true;"), "option php_generic_services = true;"},
      {Proto2("message M { extensions 1; } extend M { optional M m = 1 [unverified_lazy=true]; }"),
       "[unverified_lazy = true]"},
      {Proto2("message M { repeated group G = 1 { option map_entry = true; } }"), "group G"},
      {Proto2("message M { repeated AEntry a = 1; message AEntry { option map_entry = true;"
              "optional int32 key = 1; optional int32 value = 2; } }"
              "message N { optional group AEntry = 1 {} }"),
       "map<int32, int32> a = 1;"},
      {Proto2("extend M { optional group G = 1 { message N {} } } message M { extensions 1; }"),
       "message N"},
      {Proto3("message M { repeated AEntry a = 1; message AEntry {\n\t/* é */\toption\tmap_entry = "
              "true; int32 key = 1; int32 value = 2; } }"),
       "map<int32, int32> a = 1;"},
      {Proto2("message option {} message M { optional option map_entry = 1; }"), " map_entry = 1"},
      {Proto3("import 'google/protobuf/descriptor.proto'; message option {}"
              "extend google.protobuf.FileOptions { option map_entry = 5000; }"),
       " map_entry = 5000"},
      {Proto2("package google.protobuf; import 'google/protobuf/descriptor.proto';"
              "message FeatureSet {}"),
       "message FeatureSet"}};
  for (const auto& [text, part] : cases) ExpectKept(text, part);
}

TEST(ProtobufLibraries, RefuseWhatLaterOnesTake) {
  const std::string real = "extend google.protobuf.FileOptions { optional double d = 5000; }";
  const std::pair<std::string, const char*> cases[] = {
      {Proto3("message M { int32 a = 19000; }"), "19000 through 19999"},
      {Proto2("message M { extensions 1 to max; } extend M { optional M m = 19999; }"), "19000"},
      {Proto3("message M { map<int32, M> ab = 1; map<int32, M> a_b = 2; }"), "JSON"},
      {Proto3("option java_package = '\\X41';"), "escape sequence"},
      {Proto2("message M { optional double d = 1 [default = 18446744073709551616]; }"), "range"},
      {WithOptionTypes(real + "option (d) = -9223372036854775809;"), "range"},
      {WithOptionTypes(real + "option (d) = -inf;"), "-1e999"},
      {WithOptionTypes(real + "option (d) = inf;"), "type double"},
      {WithOptionTypes(real + "option (d) = nan;"), "type double"},
      {WithOptionTypes("option features.field_presence = IMPLICIT;"), "unknown"},
      {WithOptionTypes("message M { optional google.protobuf.Edition e = 1; }"), "not defined"},
      {WithOptionTypes("extend google.protobuf.FileOptions { optional bool b = 995; }"), "995"},
      {Proto3("import option 'google/protobuf/any.proto';"), "line 1"},
      {Proto3("export message M {}"), "line 1"}};
  for (const auto& [text, problem] : cases) EXPECT_THAT(Refusal(text), HasSubstr(problem)) << text;
  const std::string similar = Proto3("message M { int32 ab = 1; int32 a_b = 2; }");
  EXPECT_THAT(std::string(ParsedAs(Grammar::kOriginal, similar).status().message()),
              HasSubstr("JSON"));
}

TEST(ProtobufLibraries, CheckWhatThePoolDoesNotGet) {
  const std::string long_name(70'000, 'n');
  const std::pair<std::string, const char*> cases[] = {
      {Proto3("message M { reserved 1 to 20, 9 to 5; }"), "Reserved range"},
      {Proto2("message M { extensions 1 to 20; reserved 9 to 5; }"), "Reserved range"},
      {Proto3(Cat("message M { reserved '", long_name, "', '", long_name, "'; }")), "twice"},
      {Proto3("enum E { FOO = 0; Foo = 1; }"), "Foo"},
      {Proto3("message M { M a = 1; M b = 1; }"), "1 of \"b\" has already been used by \"a\""},
      {Proto3("enum E { A = 0; B = 0; }"), "Give it another, or set the option allow_alias."},
      {Proto3("option php_generic_services = 1;"), "type bool"},
      {Proto3("message M { option Map_entry = true; }"), "Map_entry"},
      {Proto2(
           "message M { extensions 1; } extend M { optional bool b = 1 [unverified_lazy=true];}"),
       "unverified_lazy"}};
  for (const auto& [text, problem] : cases) EXPECT_THAT(Refusal(text), HasSubstr(problem));
}

TEST(ProtobufLibraries, ReadTheJsonNamesOfImports) {
  const auto schema =
      Parsed(Proto3("import 'part'; message M { Part part = 1 [json_name = 'p']; }"),
             {{"part", Proto3("message Part { int32 a_b = 1 [json_name = 'x']; }")}});
  EXPECT_EQ(schema->FromJson(R"({"p":{"x":1}})", "").value(), std::string("\0\n\2\x08\1", 5));
  EXPECT_FALSE(schema->FromJson(R"({"p":{"aB":1}})", "").ok());
}

TEST(ProtobufLibraries, SerializeOneDescriptor) {
  const auto schema = Parsed(
      Proto2("option ruby_package = 'r'; option php_generic_services = true; enum E { A = 0; }"));
  const char expected[] =
      "\x0a\007default\x2a\x0a\x0a\001E\x12\x05\x0a\001A\x10\0\x42\x07\xd0\x02\x01\xea\x02\001r";
  EXPECT_EQ(DescriptorBytes(*schema), std::string(expected, sizeof(expected) - 1));
}

TEST(ProtobufLibraries, DropTheNewerOptionsOfADescriptor) {
  const auto plain = Parsed(Proto3("message M { int32 a = 1; }"));
  google::protobuf::FileDescriptorProto file;
  ASSERT_TRUE(file.ParseFromString(DescriptorBytes(*plain)));
  // debug_redact, retention and features
  ASSERT_TRUE(file.mutable_message_type(0)->mutable_field(0)->mutable_options()->ParseFromString(
      "\x80\x01\x01\x88\x01\x02\xaa\x01\x02\x08\x01"));
  EXPECT_EQ(Parsed(absl::Base64Escape(file.SerializeAsString()))->Text(), plain->Text());
}

TEST(ProtobufLibraries, HaveTheSameFieldsInKnownTypes) {
  const auto schema = Parsed(Proto3(R"(import "google/protobuf/api.proto";
    import "google/protobuf/type.proto";
    message M { google.protobuf.Api api = 1; google.protobuf.Type type = 2; })"));
  const std::string json = schema->ToJson({"", "\x0a\x02\x38\x02\x12\x02\x30\x02"}).value();
  EXPECT_THAT(json, HasSubstr(R"("syntax":2)"));
  EXPECT_THAT(json, Not(HasSubstr("edition")));
}

TEST(ProtobufOptions, AreFoundInTheInnermostScopeThatTheFileSees) {
  const Imports imports = {
      {"far", WithOptionTypes("package a; extend google.protobuf.FieldOptions {"
                              "optional string x = 5000; }")},
      {"private", Proto2("import 'far';")},
      {"public", Proto2("import public 'far';")}};
  const std::string body = "package a.b; message M { optional int32 f = 1 [(x) = 's']; }";
  EXPECT_THAT(Parsed(Proto2("import 'public';" + body), imports)->Text(), HasSubstr("(a.x) ="));
  EXPECT_THAT(Refusal(Proto2("import 'private';" + body), imports), HasSubstr("unknown"));
  EXPECT_THAT(Refusal(Proto2("import 'far'; message x {}" + body), imports), HasSubstr("unknown"));
}

TEST(ProtobufOptions, RefuseInvalidValuesWithTheirPlace) {
  const std::string types = WithOptionTypes(R"(
    message O { optional uint32 u = 1; optional string s = 2; repeated O list = 3; }
    message Other { optional int32 f = 1; }
    extend google.protobuf.FileOptions { optional O o = 5000; }
    extend google.protobuf.FieldOptions { optional O of_field = 5000; }
option )");
  const std::pair<const char*, const char*> cases[] = {
      {"(o).u = -1;", "line 6, column 16: Option \"(o).u\" needs a value of type uint32"},
      {"(o).u = 4294967296;", "type uint32"},
      {"(o).s = 1;", "quotes"},
      {"(o) = 1;", "braces"},
      {"(o).list.u = 1;", "single message"},
      {"(o) = { u: 1 }; option (o).u = 2;", "already set"},
      {"(o) = { v: 1 };", "no field named"},
      {"(o) = { [Other.f]: 1 };", "Other.f"},
      {"(of_field) = {};", "not a field or extension of google.protobuf.FileOptions"}};
  for (const auto& [option, problem] : cases) {
    EXPECT_THAT(Refusal(types + option), HasSubstr(problem));
  }
}

TEST(ProtobufOptions, DoNotAbortTheLibrary) {
  const std::string user =
      "extend google.protobuf.MessageOptions { optional O o = 5000; }"
      "message M { option (o) = { a: 1 }; }";
  const std::string weak = "message O { optional int32 a = 1; optional O w = 2 [weak = true]; }";
  EXPECT_THAT(Refusal(WithOptionTypes(weak + user)), HasSubstr("weak field O.w"));
  ExpectKept(WithOptionTypes(user + weak), "[weak = true]");
  ExpectKept(WithOptionTypes(user + R"(message O { optional int32 a = 1; repeated BEntry b = 2;
      message BEntry { option map_entry = true;
                       optional int32 key = 1; optional O value = 2; } })"),
             "map<int32, O> b = 2;");
}

TEST(ProtobufOptions, RefuseGroupsThatAreNestedTooDeeply) {
  std::string text =
      "extend google.protobuf.FileOptions { optional group G0 = 5000 { extensions 1; } }";
  for (int i = 1; i <= 110; ++i) {
    text += Cat("extend G", i - 1, " { optional group G", i, " = 1 { extensions 1; } }");
  }
  text += Cat("option (g0)", Repeated(".(g#)", 59), " = {");
  for (int i = 60; i <= 110; ++i) text += Cat("[g", i, "] {");
  text += Repeated("}", 52) + ";";
  EXPECT_THAT(Refusal(WithOptionTypes(text)), HasSubstr("nested too deeply"));
}

// Version 0.4.0 crashes on the text of each schema that is refused here, and reads the others.
TEST(ProtobufOptions, MustNotReachAMapBeforeItsEntryIsDeclared) {
  const std::string option = "extend google.protobuf.MessageOptions { optional O o = 5000; }";
  const std::string has_map = R"(message P { repeated BEntry b = 1;
    message BEntry { option map_entry = true; optional int32 key = 1; optional int32 value = 2; }
    message N {} })";
  const std::tuple<const char*, const char*, bool> cases[] = {
      {"message O { optional P p = 1; }", "(o) = {}", true},
      {"message O { optional P p = 1; optional int32 a = 2; }", "(o).a = 1", true},
      {"message O { map<int32, P> p = 1; }", "(o) = {}", true},
      {"message O { repeated P p = 1; }", "(o) = { p {} }", true},
      {"message O { extensions 1; } extend O { optional P p = 1; }", "(o) = { [p] {} }", true},
      {"message O { repeated P p = 1; }", "(o) = {}", false},
      {"message O { oneof u { P p = 1; } }", "(o) = {}", false}};
  for (const auto& [type, value, is_refused] : cases) {
    const std::string user = Cat(option, type, "message M { option ", value, "; }");
    const std::string text = WithOptionTypes(user + has_map);
    const auto stored = ParsedAs(Grammar::kStored, text);
    ASSERT_TRUE(stored.ok()) << text;
    for (const std::string& form : {text, (*stored)->Serialized()}) {
      if (is_refused) {
        EXPECT_THAT(Refusal(form), HasSubstr("uses the message P before the entry")) << text;
      } else {
        EXPECT_EQ(Parsed(form)->Text(), (*stored)->Text());
      }
    }
    ExpectKept(WithOptionTypes(has_map + user), "option map_entry = true;");
  }
}

TEST(ProtobufOptions, CanComeFromACopyOfTheirTypesInALargeSchema) {
  const Imports copy = {
      {"o", Proto3("package google.protobuf; message FieldOptions { bool deprecated = 3; }")}};
  const std::string fields = Repeated("bool f# = # [deprecated = true];", 2100);
  Parsed(Proto3(Cat("import 'o'; message N {", fields, "}")), copy);
}

// A later pool would visit 4,900 types for each element, which takes minutes.
TEST(ProtobufOptions, CostLittleIfTheyReachManyTypes) {
  std::string chain = "message M0 {}";
  for (int i = 1; i <= 4900; ++i) chain += Cat("message M", i, " { M", i - 1, " m = 1; }");
  const Imports custom = {
      {"o", Proto3(Cat("import 'google/protobuf/descriptor.proto';", chain,
                       "extend google.protobuf.EnumValueOptions { M4900 o = 5000; }"))}};
  Parsed(Proto3(Cat("import 'o'; enum E { Z = 0;", Repeated("V# = # [(o) = {}];", 7000), "}")),
         custom);
  const Imports standard = {
      {"o", Proto3(Cat("package google.protobuf;", chain,
                       "message FieldOptions { bool deprecated = 3; M4900 m = 30; }"))}};
  const std::string fields = Repeated("bool f# = # [deprecated = true];", 5000);
  EXPECT_THAT(Refusal(Proto3(Cat("import 'o'; message N {", fields, "}")), standard),
              HasSubstr("too many options"));
}

}  // namespace
}  // namespace catamaran::schema
