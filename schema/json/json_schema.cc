#include "absl/base/call_once.h"
#include "base/error.h"
#include "base/text.h"
#include "schema/formats.h"
#include "schema/json/compatibility.h"
#include "schema/json/parser.h"
#include "schema/json/payload.h"
#include "schema/json/validation.h"

namespace catamaran::schema {
namespace {

absl::Status CheckJsonSize(std::string_view text) {
  if (text.size() <= kJsonBytesMax) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidRecord,
      Cat("The JSON has ", text.size(), " bytes, and the limit is ", kJsonBytesMax, "."),
      {{"field", ""}});
}

absl::StatusOr<std::string> CheckedLine(std::string_view text) {
  CATAMARAN_RETURN_IF_ERROR(CheckJsonSize(text));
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
  absl::Status Validate(const Payload& payload) const override {
    CATAMARAN_RETURN_IF_ERROR(CanValidate());
    CATAMARAN_RETURN_IF_ERROR(CheckJsonSize(payload.bytes));
    return json::ValidatePayload(*rules_, payload.bytes);
  }
  absl::Status CanValidate() const override {
    absl::call_once(has_rules_, [this] { rules_.emplace(parsed_.graph); });
    return rules_->status();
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
  mutable absl::once_flag has_rules_;  // most schemas never validate a record
  mutable std::optional<json::Rules> rules_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<const Schema>> ParseJsonSchema(const Source& source) {
  auto schema = std::make_shared<JsonSchema>();
  CATAMARAN_RETURN_IF_ERROR(schema->Load(source));
  return std::shared_ptr<const Schema>(std::move(schema));
}

}  // namespace catamaran::schema
