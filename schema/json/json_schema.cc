#include "base/error.h"
#include "base/text.h"
#include "schema/formats.h"
#include "schema/json/compatibility.h"
#include "schema/json/parser.h"
#include "schema/json/payload.h"

namespace catamaran::schema {
namespace {

absl::StatusOr<std::string> CheckedLine(std::string_view text) {
  if (text.size() > kJsonBytesMax) {
    return MakeError(
        Reason::kInvalidRecord,
        Cat("The JSON has ", text.size(), " bytes, and the limit is ", kJsonBytesMax, "."),
        {{"field", ""}});
  }
  CATAMARAN_RETURN_IF_ERROR(json::CheckPayload(text));
  return json::OnOneLine(text);
}

class JsonSchema final : public Schema {
 public:
  absl::Status Load(const Source& source) { return json::ParseGraph(source, &parsed_); }

  Format format() const override { return Format::kJson; }
  std::string Text() const override { return parsed_.text; }
  std::string NormalizedText() const override { return parsed_.normalized_text; }

  std::vector<Incompatibility> WhyCantRead(const Schema& writer,
                                           const Comparison& comparison) const override {
    return json::Compare(parsed_.graph.front(),
                         static_cast<const JsonSchema&>(writer).parsed_.graph.front(), comparison,
                         parsed_.title.empty() ? std::string_view("$") : parsed_.title);
  }

  absl::Status Check(const Payload& payload) const override {
    return json::CheckPayload(payload.bytes);
  }
  absl::StatusOr<std::string> ToJson(const Payload& payload) const override {
    return CheckedLine(payload.bytes);
  }
  absl::StatusOr<std::string> FromJson(std::string_view text, std::string_view) const override {
    return CheckedLine(text);
  }
  std::string NameOf(const Payload&) const override { return parsed_.title; }

 private:
  json::Parsed parsed_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<const Schema>> ParseJsonSchema(const Source& source) {
  auto schema = std::make_shared<JsonSchema>();
  CATAMARAN_RETURN_IF_ERROR(schema->Load(source));
  return std::shared_ptr<const Schema>(std::move(schema));
}

}  // namespace catamaran::schema
