// The requests of Confluent's serializers for Java and of Connect's converters, and schemas from
// older registries.
#include <algorithm>
#include <string>
#include <vector>

#include "base/text.h"
#include "broker/security/scram.h"
#include "broker/service/schemas/drafts.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "metadata/image/schema_rules.h"
#include "schema/wire.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

class ForeignSchemasTest : public testing::Test {
 protected:
  // One file: as people write it, and as Java sends it for a generated class.
  static constexpr char kAsWritten[] = R"(syntax = "proto3"; message Car {
      map<string, string> tags = 1;
      message Sold { int32 price = 1; } message Scrapped { int32 weight = 1; } })";
  static constexpr char kFromJava[] = R"(syntax = "proto3"; message Car {
      repeated .Car.TagsEntry tags = 1;
      message TagsEntry { option map_entry = true; string key = 1; string value = 2; }
      message Sold { int32 price = 1; } message Scrapped { int32 weight = 1; } })";

  void SetUp() override { ASSERT_TRUE(broker_.Start().ok()); }

  static v1::Schema SchemaOf(std::string text) {
    v1::Schema made;
    if (text.starts_with("syntax")) made.set_format(v1::SCHEMA_FORMAT_PROTOBUF);
    std::replace(text.begin(), text.end(), '\'', '"');
    made.set_text(text);
    return made;
  }

  template <class Request, class Response>
  absl::StatusOr<Response> Call(void (SchemaApi::*method)(const CallContext&, Request,
                                                          Reply<Response>),
                                const Request& request) {
    return broker_.Await<Response>([&](auto reply) {
      ((*broker_.node().handlers().schemas).*method)({}, request, std::move(reply));
    });
  }

  // Returns the id, or minus Confluent's code.
  template <class Request, class Response>
  int64_t IdBy(void (SchemaApi::*method)(const CallContext&, Request, Reply<Response>),
               const std::string& subject, const v1::Schema& sent, bool normalize) {
    Request request;
    request.set_subject(subject);
    *request.mutable_schema() = sent;
    request.set_normalize(normalize);
    const absl::StatusOr<Response> response = Call(method, request);
    return response.ok() ? response->schema().id()
                         : -NumberIn(response.status(), metadata::kSchemaCodeKey);
  }
  int64_t Register(const std::string& subject, const v1::Schema& sent, bool normalize = false) {
    return IdBy(&SchemaApi::RegisterSchema, subject, sent, normalize);
  }
  int64_t Find(const std::string& subject, const v1::Schema& sent, bool normalize = false) {
    return IdBy(&SchemaApi::FindSchema, subject, sent, normalize);
  }

  std::string TextOf(int32_t id, bool serialized = false) {
    v1::GetSchemaRequest request;
    request.set_id(id);
    request.set_serialized(serialized);
    return Call(&SchemaApi::GetSchema, request).value().schema().text();
  }

  // The message with an index inside of Car: for Java, which counts those in the text, and for us.
  std::string ReadersOf(int32_t id, int index) {
    const std::string text = TextOf(id);
    size_t at = text.find("message Car");
    for (int i = 0; i <= index; ++i) at = text.find("  message ", at + 1);
    const std::string name = text.substr(at + 10, text.find(" {", at) - at - 10);
    const std::string record = {4, 0, static_cast<char>(2 * index), 8, 7};
    const schema::Source source = {schema::Format::kProtobuf, text, {}, schema::Grammar::kStored};
    return Cat(name, " ", schema::Parse(source).value()->NameOf({std::nullopt, record}));
  }

  // As a broker of version 0.3 registers it.
  void RegisterBeforeUpgrade(const std::string& subject, const std::string& text) {
    const auto fingerprint = [](const std::string& printed) {
      const std::string format(1, static_cast<char>(schema::Format::kProtobuf));
      return Digest(ScramHash::kSha256, Cat(format, printed.size(), ":", printed, "0:0:"));
    };
    const ParsedSchema parsed =
        schema::Parse({schema::Format::kProtobuf, text, {}, schema::Grammar::kOriginal}).value();
    SchemaDraft draft = {.subject = subject};
    draft.schema.format = schema::Format::kProtobuf;
    draft.schema.text = parsed->Text();
    draft.schema.fingerprint = fingerprint(parsed->Text());
    draft.schema.normalized_fingerprint = fingerprint(parsed->NormalizedText());
    draft.schema.guid = std::string(schema::kGuidBytes, 'g');
    draft.basis = metadata::BasisOf(broker_.metadata().image()->schemas(), subject);
    ASSERT_TRUE(broker_.Submit(draft).ok());
  }

  SimBroker broker_{1};
};

TEST_F(ForeignSchemasTest, ReadersCountNestedMessagesAsTheirWriterDid) {
  EXPECT_EQ(Register("cars-value", SchemaOf(kAsWritten)), 1);
  EXPECT_EQ(Find("cars-value", SchemaOf(kFromJava)), -40403);
  EXPECT_EQ(Register("cars-value", SchemaOf(kFromJava)), 2);
  EXPECT_EQ(ReadersOf(2, 1), "Sold Car.Sold");
  EXPECT_EQ(Register("cars-value", SchemaOf(kFromJava), /*normalize=*/true), 3);
  EXPECT_EQ(ReadersOf(3, 0), "Sold Car.Sold");
  EXPECT_EQ(ReadersOf(3, 1), "Scrapped Car.Scrapped");
  EXPECT_EQ(Find("cars-value", SchemaOf(kFromJava)), 2);
  EXPECT_EQ(Find("cars-value", SchemaOf(kFromJava), /*normalize=*/true), 3);
}

TEST_F(ForeignSchemasTest, ALookUpFindsAFileThatSomebodyElseHasRegistered) {
  EXPECT_EQ(Register("written", SchemaOf(kAsWritten)), 1);
  EXPECT_EQ(Register("generated", SchemaOf(kFromJava)), 2);
  v1::Schema from_python = SchemaOf(kAsWritten);
  from_python.set_text(TextOf(1, /*serialized=*/true));
  EXPECT_EQ(Find("written", from_python), 1);
  EXPECT_EQ(Find("written", SchemaOf(kFromJava), /*normalize=*/true), 1);
  EXPECT_EQ(Find("generated", SchemaOf(kAsWritten)), 2);
  EXPECT_EQ(Register("generated", from_python, /*normalize=*/true), 2);
  // This writer leaves the entry out, and readers of that text count it.
  EXPECT_EQ(Find("generated", SchemaOf(kFromJava), /*normalize=*/true), -40403);
}

TEST_F(ForeignSchemasTest, ASchemaWithAMapKeepsItsIdOverTheUpgrade) {
  RegisterBeforeUpgrade("cars-value", kFromJava);
  const std::string before = TextOf(1);
  EXPECT_THAT(before, testing::StartsWith("syntax = \"proto3\";\n\nmessage Car {\n  map<"));
  for (const bool normalize : {false, true}) {
    EXPECT_EQ(Register("cars-value", SchemaOf(kAsWritten), normalize), 1);
    EXPECT_EQ(Find("cars-value", SchemaOf(kFromJava), normalize), 1);
  }
  EXPECT_EQ(Register("cars-value", SchemaOf(kFromJava), /*normalize=*/true), 1);
  EXPECT_EQ(TextOf(1), before);
  EXPECT_EQ(Register("cars-value", SchemaOf(kFromJava)), 1);
  EXPECT_EQ(ReadersOf(1, 1), "Sold Car.Sold");
  for (const char* text : {kAsWritten, kFromJava}) EXPECT_EQ(Register("other", SchemaOf(text)), 1);
  EXPECT_EQ(ReadersOf(1, 1), "Sold Car.Sold");
}

TEST_F(ForeignSchemasTest, AGeneratedClassFindsTheVersionThatHasReferencesOrMetadata) {
  const std::string money = "{'type':'fixed','name':'Money','size':8}";
  const auto order = [](const std::string& type) {
    return SchemaOf(
        Cat("{'type':'record','name':'Order','fields':[{'name':'sum','type':", type, "}]}"));
  };
  EXPECT_EQ(Register("money", SchemaOf(money)), 1);
  v1::Schema curated = order("'Money'");
  v1::SchemaReference& reference = *curated.add_references();
  reference.set_name("Money");
  reference.set_subject("money");
  reference.set_version(1);
  v1::Schema bare = curated;
  curated.set_metadata_json(R"({"properties":{"owner":"shop"}})");
  curated.set_rule_set_json(R"({"domainRules":[]})");
  EXPECT_EQ(Register("orders-value", curated), 2);
  for (const bool normalize : {false, true}) {
    for (const v1::Schema& sent : {order(money), bare}) {
      EXPECT_EQ(Find("orders-value", sent, normalize), 2);
      EXPECT_EQ(Register("orders-value", sent, normalize), 2);
    }
  }
  EXPECT_EQ(Find("orders-value", order("{'type':'fixed','name':'Money','size':4}")), -40403);
  bare.set_metadata_json("{}");
  EXPECT_EQ(Register("orders-value", bare), 3);
}

TEST_F(ForeignSchemasTest, AnInvalidDefaultNeedsAnImportOrTheSetting) {
  v1::Schema flawed = SchemaOf(
      "{'type':'record','name':'R','fields':[{'name':'a','type':'string','default':null}]}");
  const auto set = [&](const char* subject, v1::SchemaMode mode, bool validate_new) {
    v1::UpdateSchemaSettingsRequest request;
    request.set_subject(subject);
    request.mutable_set()->set_mode(mode);
    request.mutable_set()->set_validate_new(validate_new);
    ASSERT_TRUE(Call(&SchemaApi::UpdateSchemaSettings, request).ok());
  };
  EXPECT_EQ(Register("new", flawed), -42201);
  set("lax", v1::SCHEMA_MODE_READWRITE, false);
  EXPECT_EQ(Register("lax", flawed), 1);
  set("old", v1::SCHEMA_MODE_IMPORT, true);
  flawed.set_id(7);
  EXPECT_EQ(Register("old", flawed), 7);
  set("old", v1::SCHEMA_MODE_READWRITE, true);
  flawed.clear_id();
  EXPECT_EQ(Find("old", flawed), 7);
  EXPECT_EQ(Register("old", flawed), 7);
  EXPECT_EQ(Register("new", flawed), -42201);
}

}  // namespace
}  // namespace catamaran::broker
