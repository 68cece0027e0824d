#include "tests/schema/json/schemas.h"

namespace catamaran::schema {
namespace {

absl::Status CheckJsonPayload(const std::string& text) {
  return JsonSchemaOf("{'type':'null'}")->Check({std::nullopt, text});
}

TEST(JsonPayload, AnyJsonPassesWhateverTheSchemaSays) {
  for (const char* text :
       {"0", " -0.5E+7\n", "1e999", "'ä\\u00e4\\\\'", "[ ]", "{'a':[true,false,null],'a':{ }}"}) {
    EXPECT_EQ(CheckJsonPayload(Quotes(text)), absl::OkStatus()) << text;
  }
}

TEST(JsonPayload, OtherTextsAreRefused) {
  for (const char* text : {"",    "01",  "1.",    "-",       "1e",    "+1",     "nul",
                           "NaN", "1 2", "[1,]",  "[1",      "{'a'}", "{a:1}",  "{'a':1,}",
                           "'a",  "'\\", "'\\x'", "'\\u12'", "'\n'",  "'\xff'", "'\xc3\\n'"}) {
    EXPECT_EQ(ReasonOf(CheckJsonPayload(Quotes(text))), Reason::kInvalidRecord) << text;
  }
  EXPECT_FALSE(CheckJsonPayload(std::string("1\0", 2)).ok());
}

TEST(JsonPayload, TheErrorSaysWhere) {
  const absl::Status status = CheckJsonPayload(Quotes("{'cars':[{},{'vin':tru}]}"));
  EXPECT_EQ(status.message(),
            "The data isn't valid JSON: expected a value at byte 19, in the field cars[1].vin.");
  EXPECT_EQ(GetErrorDetail(status)->metadata, (ErrorMetadata{{"field", "cars[1].vin"}}));
}

TEST(JsonPayload, DepthIsLimited) {
  const auto nested = [](size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  EXPECT_TRUE(CheckJsonPayload(nested(kValueDepthMax)).ok());
  for (size_t depth : {kValueDepthMax + 1, size_t{1'000'000}}) {
    EXPECT_THAT(CheckJsonPayload(nested(depth)).ToString(),
                HasSubstr("nested more than 100 times"));
  }
}

TEST(JsonPayload, ConversionsKeepDigitsAndStrings) {
  const auto schema = JsonSchemaOf("{}");
  const std::string text =
      Quotes("{\n 'a b\\' ': [1.50, 123456789012345678901234567890],\t'\\\\' : 1 }\r\n");
  const std::string line = Quotes("{'a b\\' ':[1.50,123456789012345678901234567890],'\\\\':1}");
  EXPECT_EQ(schema->ToJson({std::nullopt, text}).value_or(""), line);
  EXPECT_EQ(schema->FromJson(text, "").value_or(""), line);
  EXPECT_EQ(ReasonOf(schema->ToJson({std::nullopt, "{"}).status()), Reason::kInvalidRecord);
  EXPECT_EQ(ReasonOf(schema->FromJson("{", "").status()), Reason::kInvalidRecord);
}

}  // namespace
}  // namespace catamaran::schema
