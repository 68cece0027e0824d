#include "schema/json/uri.h"
#include "tests/schema/json/schemas.h"

namespace catamaran::schema {
namespace {

TEST(JsonSchemaParser, PrintsCompactTextsThatAreFixedPoints) {
  const auto schema =
      JsonSchemaOf("{ 'title': '\\u0043ar', 'enum': [2, {'b': 1e2, 'a': 0.10}] }\n");
  EXPECT_EQ(schema->Text(), Quotes("{'title':'Car','enum':[2,{'b':100.0,'a':0.1}]}"));
  EXPECT_EQ(schema->NormalizedText(), Quotes("{'enum':[2,{'a':0.1,'b':100.0}],'title':'Car'}"));
  EXPECT_EQ(JsonSchemaOf(schema->Text())->Text(), schema->Text());
  EXPECT_EQ(JsonSchemaOf(schema->NormalizedText())->Text(), schema->NormalizedText());
  EXPECT_EQ(schema->NameOf({}), "Car");
}

TEST(JsonSchemaParser, SaysWhereAndWhyASchemaIsInvalid) {
  const std::pair<std::string, const char*> cases[] = {
      {"{'type':", "line 1, column 9"},
      {"[]", "# must be a schema"},
      {"{'type':'record'}", "#/type must be null, boolean"},
      {"{'properties':{'a':{'required':true}}}",
       "#/properties/a/required must be an array of strings"},
      {"{'properties':{'a':'string'}}", "#/properties/a must be a schema"},
      {"{'anyOf':[{},{'minLength':-1}]}", "#/anyOf/1/minLength must be an integer of at least 0"},
      {"{'oneOf':[]}", "at least one schema"},
      {"{'multipleOf':0}", "above 0"},
      {"{'dependentRequired':{'a':{}}}", "#/dependentRequired/a must be an array of strings"},
      {"{'$schema':'http://json-schema.org/draft-04/schema#','exclusiveMinimum':1}",
       "true or false"},
      {"{'$schema':'http://json-schema.org/draft-07/schema#','exclusiveMinimum':true}", "a number"},
      {"{'$schema':'https://json-schema.org/draft/2020-12/schema','items':[]}",
       "#/items must be a schema"},
      {"{'$ref':'#/$defs/missing'}", "\"#/$defs/missing\" can't be resolved"},
      {"{'$ref':'#missing'}", "can't be resolved"},
      {"{'$ref':'https://example.com/car.json'}", "Nothing is fetched"},
      {"{'$ref':'#/title','title':'Car'}", "#/title must be a schema"},
      {"{'$ref':'#'}", "cycle"},
      {"{'$defs':{'a':{'not':{'$ref':'#/$defs/b'}},'b':{'anyOf':[{'$ref':'#/$defs/a'}]}}}",
       "cycle"},
      {Cat("{'$id':'", std::string(1025, 'a'), "'}"), "at most 1024 bytes"},
  };
  for (const auto& [text, expected] : cases) {
    const absl::Status status = TryJsonSchema(text).status();
    EXPECT_EQ(ReasonOf(status), Reason::kInvalidSchema) << text;
    EXPECT_THAT(std::string(status.message()), HasSubstr(expected)) << text;
  }
}

void ExpectOnlyStrings(const std::string& text, std::vector<Dependency> dependencies = {}) {
  const auto schema = JsonSchemaOf(text, std::move(dependencies));
  const auto strings = JsonSchemaOf("{'type':'string'}");
  EXPECT_TRUE(schema->WhyCantRead(*strings, {}).empty()) << text;
  EXPECT_TRUE(strings->WhyCantRead(*schema, {}).empty()) << text;
}

TEST(JsonSchemaParser, ResolvesReferencesInOneText) {
  ExpectOnlyStrings(
      "{'$ref':'#/definitions/a~1b~0%20c','definitions':{'a/b~ c':{'type':'string'}}}");
  ExpectOnlyStrings("{'$ref':'#/components/1','components':[{},{'type':'string'}]}");
  ExpectOnlyStrings("{'$ref':'#name','$defs':{'a':{'$anchor':'name','type':'string'}}}");
  ExpectOnlyStrings("{'$ref':'#name','$defs':{'a':{'$id':'#name','type':'string'}}}");
  ExpectOnlyStrings(
      "{'$dynamicRef':'#name','$defs':{'a':{'$dynamicAnchor':'name','type':'string'}}}");
  ExpectOnlyStrings(
      "{'$schema':'http://json-schema.org/draft-04/schema#','$ref':'#name',"
      "'definitions':{'a':{'id':'#name','type':'string'}}}");
  ExpectOnlyStrings(
      "{'$id':'https://example.com/a/b.json','$ref':'../c.json','$defs':{'x':false,"
      "'c':{'$id':'/c.json','$ref':'#/$defs/x','$defs':{'x':{'type':'string'}}}}}");
}

TEST(JsonSchemaParser, ResolvesReferencesToDependencies) {
  const Dependency name{"name.json",
                        "{'$id':'urn:name','type':'string','$defs':{'a':{'$ref':'#'}}}"};
  for (const char* target : {"name.json", "./name.json#", "urn:name", "name.json#/$defs/a"}) {
    ExpectOnlyStrings(Cat("{'$ref':'", target, "'}"), {name});
    ExpectOnlyStrings(Cat("{'$id':'https://example.com/car','$ref':'", target, "'}"), {name});
  }
  ExpectOnlyStrings("{'$ref':'parts/alias'}", {name, {"parts/alias", "{'$ref':'name.json'}"}});
  EXPECT_THAT(TryJsonSchema("{}", {{"a.json", "{'type':1}"}}).status().ToString(),
              HasSubstr("a.json#/type"));
  EXPECT_THAT(TryJsonSchema("{}", {{"a.json", "{"}}).status().ToString(), HasSubstr("\"a.json\""));
}

TEST(JsonSchemaParser, AChangeInADependencyIsAChange) {
  const auto with = [](const char* text) {
    return JsonSchemaOf("{'items':{'$ref':'a'}}", {{"a", text}});
  };
  EXPECT_EQ(with("{'type':'null'}")->WhyCantRead(*with("{}"), {}).at(0).path, "$[]");
}

TEST(JsonSchemaParser, KeywordsBesideAReferenceCountSince2019) {
  const auto schema = [](const char* draft) {
    return Cat("{'$schema':'https://json-schema.org/", draft,
               "/schema','$ref':'#/definitions/a','maxLength':1,'definitions':{'a':{}}}");
  };
  EXPECT_EQ(BrokenRules("{}", schema("draft-07")), "");
  EXPECT_EQ(BrokenRules("{}", schema("draft/2019-09")), "MAX_LENGTH_ADDED");
}

TEST(JsonSchemaParser, ADynamicReferenceIsKnownOnlyIfNothingChanged) {
  const Dependency list{"list", "{'$dynamicAnchor':'item','items':{'$dynamicRef':'#item'}}"};
  const auto with = [&](const char* type) {
    return JsonSchemaOf(
        Cat("{'$ref':'list','$defs':{'a':{'$dynamicAnchor':'item','type':'", type, "'}}}"), {list});
  };
  EXPECT_TRUE(with("null")->WhyCantRead(*with("null"), {}).empty());
  EXPECT_EQ(with("null")->WhyCantRead(*with("string"), {}).at(0).rule, "KEYWORD_NOT_COMPARABLE");
}

TEST(JsonSchemaParser, ResolvesUris) {
  EXPECT_EQ(json::ResolveUri("http://h/a/b", "c/./d"), "http://h/a/c/d");
  EXPECT_EQ(json::ResolveUri("http://h/a/b", "../../c"), "http://h/c");
  EXPECT_EQ(json::ResolveUri("http://h/a/b", "//g/c"), "http://g/c");
  EXPECT_EQ(json::ResolveUri("http://h", "c"), "http://h/c");
  EXPECT_EQ(json::ResolveUri("a/b", "c"), "a/c");
}

}  // namespace
}  // namespace catamaran::schema
