#include "schema/json_tree.h"

#include "tests/schema/json/schemas.h"

namespace catamaran::schema {
namespace {

std::string TreeTextOrError(const std::string& text, size_t depth_max = 3) {
  const absl::StatusOr<Json> tree = ParseJsonTree(Quotes(text), depth_max);
  if (tree.ok()) return tree->dump();
  EXPECT_EQ(ReasonOf(tree.status()), Reason::kInvalidSchema);
  return std::string(tree.status().message());
}

TEST(JsonTree, KeepsOrderAndValues) {
  for (const char* text : {"null", "[]", "{}", "[['a','b']]", "[null]",
                           "{'z':[-1,18446744073709551615,0.5,true],'a':{'z':'ä'}}"}) {
    EXPECT_EQ(TreeTextOrError(text), Quotes(text));
  }
}

TEST(JsonTree, SaysWhatIsWrong) {
  EXPECT_THAT(TreeTextOrError("{\n'a':}"), HasSubstr("line 2, column 5"));
  EXPECT_THAT(TreeTextOrError("{} {}"), HasSubstr("line 1, column 4"));
  EXPECT_THAT(TreeTextOrError("["), HasSubstr("end of input"));
  for (const char* text : {"", " \n"}) EXPECT_THAT(TreeTextOrError(text), HasSubstr("it's empty"));
  for (const char* text : {"\n// a\n{}", "{'a':'//',\n'b':1/* c */}", "{}\n//"}) {
    EXPECT_THAT(TreeTextOrError(text), HasSubstr("no comments. Remove the one in line 2."));
  }
  EXPECT_THAT(TreeTextOrError("1e999"), HasSubstr("overflow"));
  EXPECT_THAT(TreeTextOrError("{'a':1,'\\u0061':2}"), HasSubstr("\"a\" twice"));
  EXPECT_THAT(TreeTextOrError(std::string("1\0", 2)), HasSubstr("null byte"));
  EXPECT_LT(TreeTextOrError("'" + std::string(10'000, 'a')).size(), 400u);
}

TEST(JsonTree, AJsonSchemaCanRepeatAMemberWithAnEqualValue) {
  const std::string text = "{'properties':{'a':{'type':'null'},'b':{},'a':{'type':'null'}}}";
  EXPECT_EQ(JsonSchemaOf(text)->Text(), Quotes("{'properties':{'a':{'type':'null'},'b':{}}}"));
  EXPECT_FALSE(ParseJsonSchema({Format::kJson, Quotes(text), {}, Grammar::kOriginal}).ok());
  EXPECT_FALSE(TryJsonSchema("{'type':'null','type':'string'}").ok());
}

TEST(JsonTree, LimitsTheDepth) {
  EXPECT_EQ(TreeTextOrError("[[[1]]]"), "[[[1]]]");
  EXPECT_THAT(TreeTextOrError("[[[{}]]]"), HasSubstr("nested more than 3 times"));
}

}  // namespace
}  // namespace catamaran::schema
