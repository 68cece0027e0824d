#include "tests/schema/protobuf/schemas.h"

namespace catamaran::schema {
namespace {

std::string RulesOf(const std::vector<Incompatibility>& reasons) {
  std::string rules;
  for (const Incompatibility& reason : reasons) {
    EXPECT_TRUE(reason.problem.ends_with('.') && reason.advice.ends_with('.'));
    rules += Cat(rules.empty() ? "" : ", ", reason.rule, " ", reason.path);
  }
  return rules;
}

struct Change {
  const char* older;
  const char* newer;
  const char* rules;  // empty: the newer schema reads the older one's records
};

void ExpectVerdicts(std::string (*syntax)(std::string_view), const std::vector<Change>& changes) {
  const auto car = [&](const char* body) {
    return Parsed(syntax(
        Cat("message Car { ", body, " } message A {} message B {}", "enum Color { RED = 0; }")));
  };
  for (const auto& [older, newer, rules] : changes) {
    EXPECT_EQ(RulesOf(car(newer)->WhyCantRead(*car(older), {})), rules) << older << " => " << newer;
  }
}

// The next two tests follow the list of rules in Confluent's documentation of Protobuf.
TEST(ProtobufCompatibility, EverydayChangesThatAreCompatible) {
  ExpectVerdicts(Proto3, {
                             {"string a = 1;", "string a = 1; int32 b = 2;", ""},
                             {"string a = 1;", "string a = 1; repeated A b = 2;", ""},
                             {"string a = 1; int32 b = 2;", "string a = 1;", ""},
                             {"string a = 1; int32 b = 2;", "string a = 1; reserved 2;", ""},
                             {"string a = 1;", "string b = 1;", ""},
                             {"int32 a = 1;", "int64 a = 1;", ""},
                             {"uint32 a = 1;", "int64 a = 1;", ""},
                             {"bool a = 1;", "uint32 a = 1;", ""},
                             {"sint32 a = 1;", "sint64 a = 1;", ""},
                             {"string a = 1;", "bytes a = 1;", ""},
                             {"bytes a = 1;", "string a = 1;", ""},
                             {"int32 a = 1;", "Color a = 1;", ""},
                             {"Color a = 1;", "int64 a = 1;", ""},
                             {"string a = 1;", "oneof o { string a = 1; int32 b = 2; }", ""},
                             {"string a = 1;", "repeated string a = 1;", ""},
                         });
}

TEST(ProtobufCompatibility, EverydayChangesThatAreNot) {
  const char* scalar = "FIELD_SCALAR_KIND_CHANGED Car.a";
  const char* kind = "FIELD_KIND_CHANGED Car.a";
  const char* label = "FIELD_NUMERIC_LABEL_CHANGED Car.a";
  ExpectVerdicts(Proto3, {
                             {"int32 a = 1;", "string a = 1;", scalar},
                             {"string b = 1;", "bool a = 1;", scalar},
                             {"int32 a = 1;", "sint32 a = 1;", scalar},
                             {"int64 a = 1;", "fixed64 a = 1;", scalar},
                             {"int64 a = 1;", "double a = 1;", scalar},
                             {"float a = 1;", "double a = 1;", scalar},
                             {"fixed32 a = 1;", "fixed64 a = 1;", scalar},
                             {"fixed32 a = 1;", "float a = 1;", scalar},
                             {"string a = 1;", "Color a = 1;", scalar},
                             {"string a = 1;", "A a = 1;", kind},
                             {"A a = 1;", "Color a = 1;", kind},
                             {"repeated string a = 1;", "map<string, string> a = 1;", kind},
                             {"A a = 1;", "B a = 1;", "FIELD_NAMED_TYPE_CHANGED Car.a"},
                             {"repeated int32 a = 1;", "int32 a = 1;", label},
                             {"Color a = 1;", "repeated Color a = 1;", label},
                             {"map<string, int32> a = 1;", "map<string, A> a = 1;",
                              "FIELD_KIND_CHANGED Car.a.value"},
                             {"A a = 1; B b = 2;", "oneof o { A a = 1; B b = 2; }",
                              "MULTIPLE_FIELDS_MOVED_TO_ONEOF Car.o"},
                             {"A a = 1; oneof o { B b = 2; }", "oneof o { A a = 1; B b = 2; }",
                              "FIELD_MOVED_TO_EXISTING_ONEOF Car.o"},
                         });
}

// Confluent's registry accepts these.
TEST(ProtobufCompatibility, ChangesThatAlterValues) {
  const char* number = "FIELD_NUMBER_CHANGED Car.a";
  const char* range = "FIELD_RANGE_CHANGED Car.a";
  ExpectVerdicts(
      Proto3, {
                  {"int64 a = 1;", "int64 a = 2;", number},
                  {"int64 a = 1;", "reserved 1; string a = 2;", number},
                  {"int64 a = 1;", "reserved 1; string b = 2;", ""},
                  {"bool a = 1; bool b = 2;", "bool b = 1; bool a = 2;",
                   "FIELD_NUMBER_CHANGED Car.b, FIELD_NUMBER_CHANGED Car.a"},
                  {"enum E { X = 0; Y = 1; } E a = 1;", "enum E { X = 0; Z = 1; Y = 2; } E a = 1;",
                   "ENUM_NUMBER_CHANGED Car.a"},
                  {"int64 a = 1;", "int32 a = 1;", range},
                  {"int32 a = 1;", "uint64 a = 1;", range},
                  {"uint64 a = 1;", "int64 a = 1;", range},
                  {"uint32 a = 1;", "bool a = 1;", range},
                  {"sint64 a = 1;", "sint32 a = 1;", range},
                  {"fixed32 a = 1;", "sfixed32 a = 1;", range},
                  {"map<int64, A> a = 1;", "map<int32, A> a = 1;", "FIELD_RANGE_CHANGED Car.a.key"},
                  {"repeated A a = 1;", "A a = 1;", "FIELD_LABEL_CHANGED Car.a"},
              });
}

TEST(ProtobufCompatibility, OneofsMapsEnumsAndNestedMessages) {
  ExpectVerdicts(
      Proto3,
      {
          {"int32 a = 1;", "optional int32 a = 1;", ""},
          {"optional int32 a = 1;", "", ""},
          {"oneof o { A a = 1; }", "oneof o { A a = 1; B b = 2; }", ""},
          {"oneof o { A a = 1; B b = 2; }", "oneof p { A a = 1; B b = 2; }", ""},
          {"oneof o { A a = 1; B b = 2; }", "A a = 1; B b = 2;", ""},
          {"oneof o { A a = 1; B b = 2; }", "oneof o { A a = 1; }", "ONEOF_FIELD_REMOVED Car.b"},
          {"oneof o { A a = 1; B b = 2; }", "oneof p { A a = 1; }", "ONEOF_FIELD_REMOVED Car.b"},
          {"oneof o { A a = 1; }", "oneof o { B b = 2; }", "ONEOF_FIELD_REMOVED Car.a"},
          {"oneof o { A a = 1; B b = 2; }", "oneof o { A a = 1; } B b = 2;", ""},
          {"oneof o { A a = 1; B b = 2; }", "oneof p { A a = 1; } oneof o { B b = 2; }", ""},
          {"oneof o { A a = 1; B b = 2; }", "", ""},
          {"oneof o { A a = 1; } oneof p { B b = 2; }", "oneof o { A a = 1; B b = 2; }",
           "FIELD_MOVED_TO_EXISTING_ONEOF Car.o"},
          {"map<int32, A> a = 1;", "map<int64, A> b = 1;", ""},
          {"map<int32, A> a = 1;", "", ""},
          {"enum E { X = 0; Y = 1; } E a = 1;", "enum E { X = 0; Z = 2; } E a = 1;", ""},
          {"message N {} message O {}", "message O {} message P {} message N {}", ""},
          {"message N {}", "", "MESSAGE_REMOVED Car.N"},
          {"message N { N n = 1; bool b = 2; }", "message N { N n = 1; float b = 2; }",
           "FIELD_SCALAR_KIND_CHANGED Car.N.b"},
      });
}

TEST(ProtobufCompatibility, Proto2) {
  ExpectVerdicts(
      Proto2,
      {
          {"", "required A a = 1;", "REQUIRED_FIELD_ADDED Car.a"},
          {"required A a = 1;", "", "REQUIRED_FIELD_REMOVED Car.a"},
          {"optional A a = 1;", "required A a = 1;", "REQUIRED_FIELD_ADDED Car.a"},
          {"required A a = 1;", "optional A a = 1;", ""},
          {"optional group G = 1 {}", "message G {} optional G g = 1;", "FIELD_KIND_CHANGED Car.g"},
          {"extensions 1; extend Car { optional A a = 1; }", "optional bool a = 1;",
           "FIELD_KIND_CHANGED Car.a"},
      });
}

TEST(ProtobufCompatibility, ReachesIntoImports) {
  const auto with = [](std::string_view fields) {
    return Parsed(Proto3("import 'a'; message Car { map<string, p.Owner> owners = 1; }"),
                  {{"a", Proto3(Cat("package p; message Owner { ", fields, " }"))}});
  };
  const auto older = with("string name = 1; message Unused {}");
  EXPECT_EQ(RulesOf(with("string name = 1; int32 age = 2;")->WhyCantRead(*older, {})), "");
  EXPECT_EQ(RulesOf(with("int32 name = 1;")->WhyCantRead(*older, {})),
            "FIELD_SCALAR_KIND_CHANGED Owner.name");
}

TEST(ProtobufCompatibility, TextsAreAboutTheNewerSchemaInBothDirections) {
  const auto older = Parsed(Proto3("package a; message M { sint32 n = 1; }"));
  const auto newer = Parsed(Proto3("package b; message M { string n = 1; } message N {}"));
  const auto backward = newer->WhyCantRead(*older, {});
  const auto forward = older->WhyCantRead(*newer, {.is_reader_newer = false});
  ASSERT_EQ(RulesOf(backward), "PACKAGE_CHANGED package, FIELD_SCALAR_KIND_CHANGED M.n");
  ASSERT_EQ(RulesOf(forward),
            "PACKAGE_CHANGED package, MESSAGE_REMOVED N, FIELD_SCALAR_KIND_CHANGED M.n");
  for (const auto& reasons : {backward, forward}) {
    EXPECT_EQ(reasons[0].advice, "Keep the package a.");
    EXPECT_EQ(reasons.back().problem, "The type changed from sint32 to string.");
    EXPECT_THAT(reasons.back().advice, HasSubstr("Use sint32, or"));
  }
}

TEST(ProtobufCompatibility, ReasonsAreBounded) {
  EXPECT_EQ(Parsed(Proto3(""))->WhyCantRead(*Parsed(Repeated("message M# {}", 99)), {}).size(),
            kIncompatibilitiesMax);
}

}  // namespace
}  // namespace catamaran::schema
