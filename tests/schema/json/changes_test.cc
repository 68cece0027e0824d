#include "tests/schema/json/schemas.h"

namespace catamaran::schema {
namespace {

// `wide` can read `narrow`. `rule` is why `narrow` can't read `wide`.
struct Widening {
  std::string narrow, wide, rule;
};

void ExpectWidenings(const std::vector<Widening>& widenings) {
  for (const auto& [narrow, wide, rule] : widenings) {
    EXPECT_EQ(BrokenRules(narrow, wide), "") << narrow << " to " << wide;
    EXPECT_EQ(BrokenRules(wide, narrow), rule) << wide << " to " << narrow;
  }
}

std::string Typed(const std::string& type, const std::string& more = "") {
  return Cat("{'type':'", type, "'", more.empty() ? "" : ",", more, "}");
}
std::string OpenObject(const std::string& properties, const std::string& more = "") {
  return Typed("object", Cat("'properties':{", properties, "}", more.empty() ? "" : ",", more));
}
std::string ClosedObject(const std::string& properties, const std::string& more = "") {
  return OpenObject(properties, Cat("'additionalProperties':false", more.empty() ? "" : ",", more));
}

const std::string kId = "'id':{'type':'integer'}";
const std::string kIdAndName = kId + ",'name':{'type':'string'}";

// Each widening is two everyday changes, of which Confluent's rules allow one.
TEST(JsonSchemaChanges, HaveTheVerdictsOfConfluent) {
  const auto limit = [](const char* type, const char* narrow, const char* wide, const char* rule) {
    return Widening{Typed(type, narrow), Typed(type, wide), rule};
  };
  ExpectWidenings({
      {Typed("integer"), Typed("number"), "TYPE_NARROWED"},
      {Typed("string"), "{'type':['string','null']}", "TYPE_NARROWED"},
      limit("string", "'minLength':3", "'minLength':2", "MIN_LENGTH_INCREASED"),
      limit("string", "'minLength':1", "", "MIN_LENGTH_ADDED"),
      limit("string", "'maxLength':8", "'maxLength':9", "MAX_LENGTH_DECREASED"),
      limit("string", "'maxLength':8", "", "MAX_LENGTH_ADDED"),
      limit("string", "'pattern':'^[A-Z]+$'", "", "PATTERN_ADDED"),
      limit("number", "'minimum':1", "'minimum':0.5", "MINIMUM_INCREASED"),
      limit("number", "'maximum':99", "", "MAXIMUM_ADDED"),
      limit("number", "'exclusiveMinimum':0", "", "EXCLUSIVE_MINIMUM_ADDED"),
      limit("number", "'exclusiveMaximum':5", "'exclusiveMaximum':6",
            "EXCLUSIVE_MAXIMUM_DECREASED"),
      limit("integer", "'multipleOf':10", "'multipleOf':5", "MULTIPLE_OF_EXPANDED"),
      limit("integer", "'multipleOf':2", "", "MULTIPLE_OF_ADDED"),
      limit("string", "'enum':['red','blue']", "'enum':['blue','green','red']",
            "ENUM_ARRAY_NARROWED"),
      limit("array", "'minItems':2", "'minItems':1", "MIN_ITEMS_INCREASED"),
      limit("array", "'maxItems':2", "", "MAX_ITEMS_ADDED"),
      limit("array", "'uniqueItems':true", "", "UNIQUE_ITEMS_ADDED"),
      limit("array", "'items':{'type':'integer'}", "'items':{'type':'number'}", "TYPE_NARROWED"),
      limit("array", "'items':[{},{'type':'null'}]", "'items':[{}]",
            "ITEM_ADDED_TO_OPEN_CONTENT_MODEL"),
      limit("array", "'items':[{}],'additionalItems':false", "'items':[{}]",
            "ADDITIONAL_ITEMS_REMOVED"),
      limit("array", "'items':[{}],'additionalItems':false",
            "'items':[{},{}],'additionalItems':false", "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL"),
      limit("object", "'minProperties':1", "", "MIN_PROPERTIES_ADDED"),
      limit("object", "'maxProperties':3", "'maxProperties':4", "MAX_PROPERTIES_DECREASED"),
      limit("object", "'dependencies':{'card':['address']}", "", "DEPENDENCY_ARRAY_ADDED"),
      {OpenObject(kIdAndName), OpenObject(kId), "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"},
      {OpenObject(kIdAndName, "'required':['name']"), OpenObject(kId),
       "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"},
      {ClosedObject(kId), ClosedObject(kIdAndName), "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"},
      {OpenObject(kId, "'required':['id']"), OpenObject(kId), "REQUIRED_ATTRIBUTE_ADDED"},
      {ClosedObject(kId), OpenObject(kId), "ADDITIONAL_PROPERTIES_REMOVED"},
      {ClosedObject(kId), OpenObject(kId, "'additionalProperties':{'type':'string'}"),
       "ADDITIONAL_PROPERTIES_REMOVED"},
      {"{'oneOf':[{'type':'string'},{'type':'null'}]}",
       "{'oneOf':[{'type':'null'},{'type':'boolean'},{'type':'string'}]}", "SUM_TYPE_NARROWED"},
      {Typed("string"), "{'anyOf':[{'type':'string'},{'type':'integer'}]}", "TYPE_CHANGED"},
  });
  EXPECT_EQ(BrokenRules(Typed("string"), Typed("integer")), "TYPE_CHANGED");
  EXPECT_EQ(BrokenRules("{'pattern':'a'}", "{'pattern':'b'}"), "PATTERN_CHANGED");
  EXPECT_EQ(BrokenRules(ClosedObject(kId), ClosedObject(kIdAndName, "'required':['name']")),
            "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL");
  EXPECT_EQ(BrokenRules(OpenObject(kId), OpenObject(kId + ",'any':{}")), "");
  EXPECT_EQ(BrokenRules("{'title':'A','default':1}", "{'title':'B','description':'b'}"), "");
}

TEST(JsonSchemaChanges, PartiallyOpenObjectsCoverProperties) {
  for (const char* rest : {"'additionalProperties':{'type':'string'}",
                           "'patternProperties':{'^na':{'type':'string'}}"}) {
    const std::string numbered = OpenObject(kId + ",'name':{'type':'integer'}", rest);
    EXPECT_EQ(BrokenRules(OpenObject(kId, rest), OpenObject(kIdAndName, rest)), "");
    EXPECT_EQ(BrokenRules(ClosedObject(kIdAndName), OpenObject(kId, rest)), "");
    EXPECT_EQ(BrokenRules(OpenObject(kId, rest), numbered),
              "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL");
    EXPECT_EQ(BrokenRules(ClosedObject("'name':{'type':'null'}"), OpenObject("", rest)),
              "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL");
  }
  ExpectWidenings(
      {{ClosedObject("", "'patternProperties':{'^a_':{'type':'null'}}"),
        ClosedObject("", "'patternProperties':{'^a_':{'type':'null'},'^b_':{'type':'string'}}"),
        "ADDITIONAL_PROPERTIES_REMOVED"}});
  // "a" matches both patterns.
  EXPECT_EQ(BrokenRules(ClosedObject("", "'patternProperties':{'^a':{}}"),
                        OpenObject("", "'patternProperties':{'^ab?':{'type':'null'},'^b?a':{}}")),
            "PATTERN_PROPERTIES_NARROWED");
}

TEST(JsonSchemaChanges, NumbersAreComparedByValue) {
  ExpectWidenings({
      {"{'type':'number','multipleOf':0.3}", "{'type':'number','multipleOf':0.1}",
       "MULTIPLE_OF_EXPANDED"},
      {"{'maximum':9007199254740992}", "{'maximum':9007199254740993}", "MAXIMUM_DECREASED"},
      {"{'minimum':0,'exclusiveMinimum':true}", "{'minimum':0}", "EXCLUSIVE_MINIMUM_INCREASED"},
      {"{'const':[1.0,{'b':1,'a':2}]}", "{'enum':[[1,{'a':2,'b':1}],[]]}", "ENUM_ARRAY_NARROWED"},
  });
  EXPECT_EQ(BrokenRules(Typed("integer", "'exclusiveMinimum':0"), "{'minimum':1}"), "");
  EXPECT_EQ(BrokenRules(Typed("number", "'exclusiveMinimum':0"), "{'minimum':1}"),
            "MINIMUM_INCREASED");
}

TEST(JsonSchemaChanges, ListedValuesAreTriedOneByOne) {
  EXPECT_EQ(
      BrokenRules("{'enum':['ab','ac']}", Typed("string", "'pattern':'^a[bc]$','maxLength':2")),
      "");
  EXPECT_EQ(BrokenRules("{'enum':['ab','ad']}", "{'pattern':'^a[bc]$'}"), "PATTERN_ADDED");
  EXPECT_EQ(BrokenRules("{'enum':['äö']}", "{'maxLength':2}"), "");
  EXPECT_EQ(BrokenRules("{'enum':[1,true]}", "{'oneOf':[{'const':true},{'const':1}]}"), "");
  // RE2 has no lookahead, and reads the second pattern differently.
  EXPECT_EQ(BrokenRules("{'const':'a'}", "{'pattern':'(?!a)'}"), "PATTERN_ADDED");
  EXPECT_EQ(BrokenRules("{'const':'a'}", "{'pattern':'[[:alpha:]]'}"), "PATTERN_ADDED");
}

TEST(JsonSchemaChanges, AlternativesOfOneOfMustBeToldApart) {
  const auto events = [](const char* keyword, int count, const char* required) {
    return Cat(
        "{'", keyword, "':[",
        Listed(count, [&](int i) { return OpenObject(Cat("'kind':{'const':", i, "}"), required); }),
        "]}");
  };
  const char* kind = "'required':['kind']";
  ExpectWidenings({{events("oneOf", 2, kind), events("oneOf", 3, kind), "SUM_TYPE_NARROWED"}});
  EXPECT_EQ(BrokenRules(events("anyOf", 2, ""), events("anyOf", 3, "")), "");
  EXPECT_EQ(BrokenRules(events("anyOf", 1, ""), events("oneOf", 2, "")),
            "COMBINED_TYPE_SUBSCHEMAS_CHANGED");
  // The writer's own oneOf says that no value matches both patterns.
  EXPECT_EQ(BrokenRules("{'type':'string','oneOf':[{'pattern':'a'},{'pattern':'b'}]}",
                        "{'oneOf':[{'pattern':'b'},{'pattern':'a'},{'type':'null'}]}"),
            "");
}

TEST(JsonSchemaChanges, CombinationsAndConditions) {
  const auto conditional = [](int limit) {
    return Cat("{'if':{'required':['a']},'then':{'maxProperties':", limit, "}}");
  };
  ExpectWidenings({
      {"{'allOf':[{'minimum':1},{'maximum':5}]}", "{'minimum':1,'maximum':6}", "MAXIMUM_DECREASED"},
      {"{'not':{'type':'number'}}", "{'not':{'type':'integer'}}", "NOT_TYPE_EXTENDED"},
      {conditional(2), conditional(3), "CONDITION_CHANGED"},
      {"{'dependentRequired':{'a':['b','c']}}", "{'dependencies':{'a':['b']}}",
       "DEPENDENCY_ARRAY_ADDED"},
      {"{'dependentSchemas':{'a':{'minProperties':3}}}", "{}", "DEPENDENCY_SCHEMA_ADDED"},
      {"{'contains':{'const':1},'maxItems':3}", "{'contains':{'const':1}}", "MAX_ITEMS_ADDED"},
      {"{'contains':{},'minContains':2}", "{}", "KEYWORD_NOT_COMPARABLE"},
      {"{'propertyNames':{'maxLength':2}}", "true", "KEYWORD_NOT_COMPARABLE"},
      {"{'anyOf':[{'properties':{'a':{}}},{}],'unevaluatedProperties':false}", "{}",
       "KEYWORD_NOT_COMPARABLE"},
      {"{'unevaluatedProperties':false}", "{'properties':{'a':{}},'additionalProperties':false}",
       "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"},
  });
}

TEST(JsonSchemaChanges, UnevaluatedPropertiesCloseAnObjectThatExtendsAnother) {
  const auto extending = [](const std::string& base, const std::string& own) {
    return OpenObject(own, Cat("'$ref':'#/$defs/base','$defs':{'base':", OpenObject(base), "},",
                               "'oneOf':[{'required':['id']},{'maxProperties':0}],",
                               "'unevaluatedProperties':false"));
  };
  const char* rule = "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL";
  ExpectWidenings({{extending(kId, ""), extending(kIdAndName, ""), rule},
                   {extending(kId, ""), extending(kId, "'name':{'type':'string'}"), rule}});
  EXPECT_EQ(BrokenRules(extending(kId, ""), ClosedObject(kId)), "");
  // The base evaluates every property, so the keyword closes nothing.
  EXPECT_NE(BrokenRules("{'allOf':[{'additionalProperties':true}],'unevaluatedProperties':false}",
                        "{'additionalProperties':false}"),
            "");
}

TEST(JsonSchemaChanges, RecursionIsFollowed) {
  const auto tree = [](const char* type) {
    return OpenObject(Cat("'children':{'items':{'$ref':'#'}},'value':", Typed(type)));
  };
  ExpectWidenings({{tree("integer"), tree("number"), "TYPE_NARROWED"}});
}

// "a" fits its second alternative. While the first is tried, one definition seems to fit, since it
// leads back to a question that is still open. "b" then asks about that definition again.
TEST(JsonSchemaChanges, AProofFromAWrongAssumptionIsForgotten) {
  const auto schema = [](const char* type, const char* a) {
    return Cat("{'properties':{'a':", a, ",'b':{'$ref':'#/$defs/y'}},'$defs':{",
               "'x':{'properties':{'next':{'$ref':'#/$defs/y'},'z':{'type':'", type, "'}}},",
               "'y':{'properties':{'back':{'$ref':'#/$defs/x'}}}}}");
  };
  EXPECT_EQ(BrokenRules(schema("number", "{'$ref':'#/$defs/y'}"),
                        schema("integer", "{'anyOf':[{'$ref':'#/$defs/y'},{}]}")),
            "TYPE_NARROWED");
  EXPECT_EQ(BrokenRules(schema("number", "{'$ref':'#/$defs/x'}"),
                        schema("integer", "{'anyOf':[{'$ref':'#/$defs/x'},{}]}")),
            "TYPE_NARROWED");
}

TEST(JsonSchemaChanges, LenientWritersSendOnlyWhatTheyName) {
  const auto lenient = [](const std::string& writer, const std::string& reader) {
    return BrokenRules(writer, reader, {.is_lenient = true});
  };
  EXPECT_EQ(lenient(OpenObject(kId), OpenObject(kIdAndName)), "");
  EXPECT_EQ(lenient(OpenObject(kIdAndName), OpenObject(kId)), "");
  EXPECT_EQ(lenient(OpenObject(kId), ClosedObject(kId)), "");
  EXPECT_EQ(lenient(OpenObject(kId), OpenObject(kIdAndName, "'required':['name']")),
            "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL");
  EXPECT_EQ(lenient(OpenObject(kIdAndName), ClosedObject(kId)),
            "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL");
  for (const char* naming :
       {"'required':['name']", "'const':{'name':1}", "'additionalProperties':{'type':'null'}",
        "'if':{'required':['id']},'then':{'properties':{'name':{}}}"}) {
    EXPECT_NE(lenient(OpenObject(kId, naming), OpenObject(kIdAndName)), "") << naming;
  }
}

TEST(JsonSchemaChanges, AnOpenObjectIsExplained) {
  const auto car = [](const std::string& owner) {
    return JsonSchemaOf(
        OpenObject(Cat("'owners':{'items':{'anyOf':[{'type':'null'},", OpenObject(owner), "]}}"),
                   "'title':'Car'"));
  };
  const auto reasons = car(kIdAndName)->WhyCantRead(*car(kId), {});
  ASSERT_EQ(reasons.size(), 1u);
  EXPECT_EQ(reasons[0].path, "Car.owners[].name");
  EXPECT_THAT(reasons[0].problem, HasSubstr("The object is open in the earlier schema"));
  EXPECT_THAT(reasons[0].advice, HasSubstr("catamaran schema settings SUBJECT --lenient"));
  EXPECT_THAT(reasons[0].advice,
              HasSubstr("\"additionalProperties\": false from the first version on"));
}

TEST(JsonSchemaChanges, AdviceIsAboutTheNewerSchema) {
  const auto reader = JsonSchemaOf("{'maxLength':3}"), writer = JsonSchemaOf("{}");
  const Incompatibility reason = reader->WhyCantRead(*writer, {.is_reader_newer = false}).at(0);
  EXPECT_EQ(
      reason.problem,
      "The earlier schema demands \"maxLength\": 3, and the new schema doesn't guarantee that.");
  EXPECT_EQ(reason.advice, "Keep \"maxLength\": 3 in the new schema.");
}

}  // namespace
}  // namespace catamaran::schema
