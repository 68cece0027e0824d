// validation_test.py holds the keywords against another validator. These are what it can't judge.
#include "tests/schema/json/schemas.h"

namespace catamaran::schema {
namespace {

// The error's message. Empty: the record is valid.
std::string Verdict(const std::string& schema, const std::string& record) {
  return std::string(JsonSchemaOf(schema)->Validate({std::nullopt, Quotes(record)}).message());
}

bool MatchesPattern(const std::string& pattern, const std::string& text) {
  const std::string verdict = Verdict(Cat("{'pattern':'", pattern, "'}"), Cat("'", text, "'"));
  EXPECT_THAT(verdict, testing::AnyOf("", "The JSON doesn't fit the schema's pattern."));
  return verdict.empty();
}

TEST(JsonValidation, AnErrorNamesTheFieldAndTheKeyword) {
  const std::string order = R"({'required':['id'],'additionalProperties':false,'properties':{
      'id':{'type':['integer','null']},
      'lines':{'items':{'oneOf':[{'type':'null'},
          {'type':'object','properties':{'price':{'exclusiveMinimum':0}}}]}}}})";
  EXPECT_EQ(Verdict(order, "{'id':1.0,'lines':[null,{'price':0.5}]}"), "");
  EXPECT_EQ(Verdict(order, "{}"), "The JSON lacks the required property \"id\".");
  EXPECT_EQ(Verdict(order, "{'id':'7'}"),
            "The field id is a string, and must be null or an integer.");
  EXPECT_EQ(Verdict(order, "{'id':1,'\\u0078':2}"), "The field x isn't allowed by the schema.");
  EXPECT_EQ(Verdict(order, "{'id':1,'lines':[null,[]]}"),
            "The field lines[1] is an array, and must be null or an object.");
  const std::string cheap = Quotes("{'id':1,'lines':[{},null,{'price':0}]}");
  const absl::Status status = JsonSchemaOf(order)->Validate({std::nullopt, cheap});
  EXPECT_EQ(status.message(),
            "The field lines[2].price doesn't fit the schema's exclusiveMinimum.");
  EXPECT_EQ(ReasonOf(status), Reason::kInvalidRecord);
  EXPECT_TRUE(JsonSchemaOf(order)->Check({std::nullopt, cheap}).ok());
  EXPECT_THAT(Verdict(order, "{'id':1"), HasSubstr("isn't valid JSON"));
}

TEST(JsonValidation, ANamedPropertyCantOccurTwice) {
  EXPECT_THAT(Verdict("{'required':['a','b']}", "{'a':1,'\\u0061':1}"),
              HasSubstr("a occurs twice"));
  EXPECT_THAT(Verdict("{'not':{'properties':{'a':{'type':'string'}}}}", "{'a':1,'a':'x'}"),
              HasSubstr("a occurs twice"));
  for (const char* schema :
       {"{'items':{'minProperties':2}}", "{'uniqueItems':true}", "{'not':{'const':[{'a':1}]}}"}) {
    EXPECT_THAT(Verdict(schema, "[{'a':1,'a':1}]"), HasSubstr("[0].a occurs twice"));
  }
  EXPECT_EQ(Verdict("{'required':['a']}", "{'a':1,'b':1,'b':2}"), "");
}

TEST(JsonValidation, NumbersAreDecimalsOrIntegersOf64Bits) {
  for (const auto& [schema, valid, invalid] : std::vector<std::array<std::string, 3>>{
           {"{'multipleOf':0.01}", "19.99", "19.995"},
           {"{'multipleOf':1e-20}", "-3e-19", "1.5e-20"},
           {"{'multipleOf':0.5}", "1e308", "1e-308"},
           {"{'multipleOf':3}", "18446744073709551615", "18446744073709551614"},
           {"{'maximum':9007199254740992}", "9007199254740992", "9007199254740993"},
           {"{'minimum':-9223372036854775808}", "-9223372036854775808", "-9223372036854775809"},
           {"{'minimum':-1e300}", "1e999", "-1e999"},
           {"{'type':'integer'}", "1.5e+1", "15e-1"},
           {"{'type':'integer'}", "-100.0E-2", "9007199254740993.5"},
           {"{'type':'integer'}", "0.0e-999", "1e-999"},
           {"{'enum':[0,[{'a':1,'b':'c'}]]}", "[{'b':'\\u0063','a':10e-1}]", "false"},
           {"{'const':0}", "-0.0", "'0'"},
           {"{'uniqueItems':true}", "[['a','b'],['ab'],1,'1',true]", "[100,1e2]"},
           {"{'maxLength':1}", "'\\ud83d\\udc32'", "'\\ud83d\\n'"},
           {"{'contains':{'const':1},'minContains':0,'maxContains':1}", "[]", "[1,2,1]"}}) {
    EXPECT_EQ(Verdict(schema, valid), "") << schema;
    EXPECT_NE(Verdict(schema, invalid), "") << schema;
  }
}

TEST(JsonValidation, PatternsAreEcmaScripts) {
  for (const auto& [pattern, match, other] : std::vector<std::array<std::string, 3>>{
           {"^a$", "a", "a\\n"},
           {"^.$", "🐲", "\\r"},
           {R"(^\\s+$)", R"(\u00a0\u000b\ufeff )", R"(\u0085)"},
           {R"(^[\\S]$)", "ä", R"(\u2003)"},
           {R"(^[^\\s-x]$)", "a", "-"},
           {R"(^\\d\\w$)", "1_", "١a"},
           {R"(^\\u00e4\\ud83d\\udc32\\u{41}\\cJ$)", "ä🐲A\\n", "ä🐲A"},
           {R"(^[\\ud83d\\u0041]$)", "A", "🐲"},
           {R"(\\B)", "aää", "aäa"},
           {R"(^b|\\B)", "b", "a🐲b"},
           {R"(^[_-\\s]$)", "-", "a"},
           {"^(?!^[-+.]*$)[+-]?[0-9.]*$", "-1.5", "-."},
           {"^(?=.*[)])(?!a|b).(c|d)?", "c)", "b)"},
           {"^[[:alpha:]]$", ":]", "b"},
           {"^(?<y>a[^]|[])$", "a\\n", "a"},
           {R"(^[\\b.]\\/\\p{Letter}$)", "\\b/é", "a/é"}}) {
    EXPECT_TRUE(MatchesPattern(pattern, match)) << pattern;
    EXPECT_FALSE(MatchesPattern(pattern, other)) << pattern;
  }
}

TEST(JsonValidation, WhatCantBeValidatedIsRefusedByName) {
  const std::string patterns = Listed(501, [](int i) { return Cat("{'pattern':'", i, "'}"); });
  for (const auto& [schema, name] : std::vector<std::pair<std::string, std::string>>{
           {"{'items':{'maxlength':3}}", "\"maxlength\" at #/items,"},
           {"{'$schema':'http://json-schema.org/draft-07/schema','prefixItems':[]}", "prefixItems"},
           {"{'anyOf':[{'properties':{'a':{}}}],'unevaluatedProperties':false}",
            "unevaluatedProperties"},
           {"{'contains':{},'unevaluatedItems':false}", "unevaluatedItems"},
           {"{'$dynamicAnchor':'a','items':{'$dynamicRef':'#a'},"
            "'$defs':{'b':{'$id':'b','$dynamicAnchor':'a'}}}",
            "$dynamicRef"},
           {"{'$schema':'http://json-schema.org/draft-07/schema','$ref':'#/definitions/"
            "a','definitions':{'a':{}},'required':[]}",
            "\"required\" at #, beside $ref"},
           {"{'prefixItems':[],'additionalItems':false}", "additionalItems"},
           {"{'pattern':'^(?!a)b|c'}", "lookaround"},
           {Cat("{'pattern':'", Listed(20'000, [](int) { return R"(\\p{L})"; }), "'}"),
            "too large"},
           {"{'pattern':'a(?!b)'}", "a(?!b)"},
           {"{'pattern':'(?<=a)b>'}", "lookaround"},
           {R"({'patternProperties':{'(a)\\1':{}}})", "backreferences"},
           {"{'pattern':'.{1000}'}", "too large"},
           {Cat("{'anyOf':[", patterns, "]}"), "500 different patterns"}}) {
    const absl::Status status = JsonSchemaOf(schema)->CanValidate();
    EXPECT_EQ(ReasonOf(status), Reason::kInvalidSchema) << schema;
    EXPECT_THAT(std::string(status.message()), HasSubstr(name));
    EXPECT_EQ(Verdict(schema, "null"), std::string(status.message()));
  }
  EXPECT_EQ(Verdict("{'format':'email','default':1,'connect.index':0,'x-owner':'a',"
                    "'pattern':'^.{1,255}$','$defs':{'unused':{'nullable':true}}}",
                    "'a'"),
            "");
}

TEST(JsonValidation, ManyAlternativesAndRecursiveUnionsStayWithinTheSteps) {
  const std::string codes = Listed(250, [](int i) { return Cat("{'const':", i, ",'title':'a'}"); });
  EXPECT_EQ(Verdict(Cat("{'items':{'oneOf':[", codes, "]}}"),
                    Cat("[", Listed(150, [](int i) { return Cat(100 + i); }), "]")),
            "");
  const std::string kinds = Listed(4, [](int i) {
    return Cat("{'type':'object','properties':{'left':{'$ref':'#'},'op':{'const':", i, "}}}");
  });
  const std::string term = Cat("{'oneOf':[{'type':'number'},", kinds, "]}");
  std::string valid = "1", invalid = "null";
  for (int depth = 0; depth < 40; ++depth) {
    for (std::string* each : {&valid, &invalid}) *each = Cat("{'left':", *each, ",'op':3}");
  }
  EXPECT_EQ(Verdict(term, valid), "");
  EXPECT_THAT(Verdict(term, invalid),
              HasSubstr(".left is null, and must be a number or an object"));
}

// Without their limits, these would never end or overflow the stack.
TEST(JsonValidation, ARecordHasAtMostFourMillionNamesAndValues) {
  std::string items = "{'a':[0";  // four, with the object and the name
  for (int count = 4; count < 4'000'000; ++count) items += ",0";
  EXPECT_EQ(Verdict("{'type':'object'}", items + "]}"), "");
  EXPECT_THAT(Verdict("{'type':'object'}", items + ",0]}"),
              HasSubstr("at most 4,000,000 names and values"));
}

TEST(JsonValidation, StepsAndDepthAreBounded) {
  const auto chain = [](int length, const std::string& last, bool is_forked) {
    const std::string definitions = Listed(length, [&](int i) {
      const std::string next = Cat("{'$ref':'#/$defs/", i + 1, "'}");
      return Cat("'", i, "':", is_forked ? Cat("{'anyOf':[", next, ",", next, "]}") : next);
    });
    return Cat("'$ref':'#/$defs/0','$defs':{", definitions, ",'", length, "':", last, "}");
  };
  EXPECT_THAT(Verdict(Cat("{", chain(40, "false", true), "}"), "1"), HasSubstr("too many steps"));
  EXPECT_THAT(Verdict(Cat("{'not':{'$id':'a',", chain(40, "false", true), "}}"), "1"),
              HasSubstr("too many steps"));
  const std::string deep = std::string(100, '[') + std::string(100, ']');
  EXPECT_EQ(Verdict(Cat("{", chain(5, "{'items':{'$ref':'#'}}", false), "}"), deep), "");
  EXPECT_THAT(Verdict(Cat("{", chain(120, "{'items':{'$ref':'#'}}", false), "}"), deep),
              HasSubstr("too many steps"));
  const std::string many = Cat("[", Listed(100'000, [](int i) { return Cat(i); }), "]");
  EXPECT_EQ(Verdict("{'uniqueItems':true,'items':{'multipleOf':1}}", many), "");
}

}  // namespace
}  // namespace catamaran::schema
