// Without their limits, these tests would overflow the stack or never end.
#include "tests/schema/json/schemas.h"

namespace catamaran::schema {
namespace {

// `link` has an @ wherever a definition refers to the next one.
std::string ChainOf(int length, const std::string& link, const std::string& last) {
  const std::string definitions = Listed(length, [&](int i) {
    std::string text = Cat("'", i, "':");
    for (char c : link)
      text += c == '@' ? Cat("{'$ref':'#/$defs/", i + 1, "'}") : std::string(1, c);
    return text;
  });
  return Cat("{'$ref':'#/$defs/0','$defs':{", definitions, ",'", length, "':{'type':'", last,
             "'}}}");
}

std::string RulesOfWidenedChain(int length, const std::string& link) {
  return BrokenRules(ChainOf(length, link, "integer"), ChainOf(length, link, "number"));
}

TEST(JsonSchemaLimits, DeepAndLargeTextsAreRefused) {
  const auto message = [](const auto& schema) { return std::string(schema.status().message()); };
  EXPECT_THAT(message(TryJsonSchema(std::string(200'000, '['))), HasSubstr("nested more than 64"));
  EXPECT_THAT(message(TryJsonSchema(ChainOf(5000, "@", "null"))), HasSubstr("more than 128"));
  const std::string large = Cat("{'allOf':[", Listed(60'000, [](int) { return "{}"; }), "]}");
  EXPECT_THAT(message(TryJsonSchema(large, {{"a", large}})), HasSubstr("more than 100000"));
}

TEST(JsonSchemaLimits, ALongChainIsComparedOnlyIfItIsUnchanged) {
  const std::string chain = ChainOf(5000, "{'items':@}", "null");
  EXPECT_EQ(BrokenRules(chain, chain), "");
  EXPECT_EQ(RulesOfWidenedChain(100, "{'items':@}"), "");
  EXPECT_EQ(RulesOfWidenedChain(5000, "{'items':@}"), "TOO_COMPLEX");
}

// Two rings without a common divisor pair each definition with each of the other.
TEST(JsonSchemaLimits, RingsOfDifferentLengthsEnd) {
  const auto ring = [](int length) {
    return Cat("{'$ref':'#/$defs/0','$defs':{",
               Listed(length,
                      [&](int i) {
                        return Cat("'", i, "':{'items':{'$ref':'#/$defs/", (i + 1) % length, "'}}");
                      }),
               "}}");
  };
  EXPECT_EQ(BrokenRules(ring(49), ring(50)), "");
  EXPECT_EQ(BrokenRules(ring(4999), ring(5000)), "TOO_COMPLEX");
}

TEST(JsonSchemaLimits, SharedDefinitionsAreComparedOnce) {
  const std::string link = "{'properties':{'a':@,'b':@,'c':@}}";
  EXPECT_EQ(RulesOfWidenedChain(100, link), "");
  EXPECT_THAT(BrokenRules(ChainOf(100, link, "number"), ChainOf(100, link, "integer")),
              HasSubstr("TYPE_NARROWED"));
}

TEST(JsonSchemaLimits, ExponentialSchemasEnd) {
  for (const char* link : {"{'allOf':[@,@]}", "{'anyOf':[@,@]}", "{'oneOf':[@,{'not':@}]}"}) {
    EXPECT_EQ(RulesOfWidenedChain(25, link), "TOO_COMPLEX") << link;
    EXPECT_EQ(BrokenRules(ChainOf(25, link, "null"), ChainOf(25, link, "null")), "") << link;
  }
}

TEST(JsonSchemaLimits, WideSchemasAreWithinTheBudget) {
  const auto object = [](const char* type) {
    return Cat("{'additionalProperties':false,'properties':{",
               Listed(9000, [&](int i) { return Cat("'p", i, "':{'type':'", type, "'}"); }), "}}");
  };
  EXPECT_EQ(BrokenRules(object("integer"), object("number")), "");
  EXPECT_EQ(JsonSchemaOf(object("null"))->WhyCantRead(*JsonSchemaOf(object("string")), {}).size(),
            kIncompatibilitiesMax);

  const auto values = [](int count) {
    return Cat("{'enum':[", Listed(count, [](int i) { return i; }), "]}");
  };
  EXPECT_EQ(BrokenRules(values(40'000), values(40'001)), "");

  const auto events = [](int count) {
    return Cat("{'oneOf':[",
               Listed(count,
                      [](int i) {
                        return Cat(
                            "{'type':'object','required':['id','kind'],'properties':{'id':{'type':'"
                            "string'},'kind':{'const':",
                            i, "}}}");
                      }),
               "]}");
  };
  EXPECT_EQ(BrokenRules(events(300), events(301)), "");
}

}  // namespace
}  // namespace catamaran::schema
