// The lines of an input are a writer's JSON Schema, a reader's, a dependency "other" of both, and a
// record. The whole input is also a payload.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/formats.h"
#include "schema/json_text.h"
#include "schema/wire.h"

namespace catamaran::schema {
namespace {

std::shared_ptr<const Schema> ParseChecked(std::string_view text, std::string_view other) {
  Source source{Format::kJson, std::string(text)};
  if (!other.empty()) source.dependencies.push_back({"other", std::string(other)});
  const auto schema = ParseJsonSchema(source);
  if (!schema.ok()) {
    CATAMARAN_CHECK(ReasonOf(schema.status()) == Reason::kInvalidSchema, "it has the reason");
    CATAMARAN_CHECK(IsUtf8(FromAbsl(schema.status().message())), "the message is UTF-8");
    return nullptr;
  }
  for (const std::string& printed : {(*schema)->Text(), (*schema)->NormalizedText()}) {
    source.text = printed;
    const auto again = ParseJsonSchema(source);
    CATAMARAN_CHECK(again.ok() && (*again)->Text() == printed, "the text is a fixed point");
    CATAMARAN_CHECK((*again)->NormalizedText() == (*schema)->NormalizedText(), "so is its order");
    CATAMARAN_CHECK((*again)->WhyCantRead(**schema, {}).empty(), "a schema reads itself");
  }
  return *schema;
}

void CheckComparison(const Schema& reader, const Schema& writer) {
  for (bool is_lenient : {false, true}) {
    const auto reasons = reader.WhyCantRead(writer, {!is_lenient, is_lenient});
    CATAMARAN_CHECK(reasons.size() <= kIncompatibilitiesMax, "the reasons are limited");
    for (const auto& [path, rule, problem, advice] : reasons) {
      CATAMARAN_CHECK(!rule.empty() && problem.ends_with('.') && advice.ends_with('.') &&
                          IsUtf8(Cat(path, problem, advice)),
                      "a reason has sentences");
    }
  }
}

void CheckJsonRecord(const Payload& payload) {
  static const auto& schema = *new auto(ParseChecked("{}", ""));
  const absl::Status status = schema->Check(payload);
  const absl::StatusOr<std::string> line = schema->ToJson(payload);
  CATAMARAN_CHECK(line.status() == status, "what passes the check can be shown");
  // The other parser skips a byte order mark, and refuses huge numbers and half characters.
  const bool is_comparable = payload.bytes.size() <= kValueDepthMax &&
                             payload.bytes.find_first_of("\xef\\eE") == std::string_view::npos;
  CATAMARAN_CHECK(!is_comparable || status.ok() == IsJson(payload.bytes), "two parsers agree");
  if (!line.ok()) return;
  CATAMARAN_CHECK(IsUtf8(*line) && line->find('\n') == std::string::npos, "it's one line");
  CATAMARAN_CHECK(schema->FromJson(*line, "") == line, "the line is a fixed point");
}

void CheckValidation(const Schema& schema, const Payload& payload) {
  const absl::Status status = schema.Validate(payload);
  CATAMARAN_CHECK(!status.ok() || schema.Check(payload).ok(), "what is valid is JSON");
  CATAMARAN_CHECK(status.ok() || (FromAbsl(status.message()).ends_with('.') &&
                                  IsUtf8(FromAbsl(status.message()))),
                  "an error has sentences");
}

void CheckFraming(std::string_view data, std::string_view header) {
  if (const auto framed = Unframe(data, std::nullopt)) {
    CATAMARAN_CHECK(framed->guid.empty() ? Frame(framed->id, framed->payload.bytes) == data
                                         : GuidBytes(GuidText(framed->guid)) == framed->guid,
                    "no byte is lost");
    CheckJsonRecord(framed->payload);
  }
  const auto framed = Unframe(data, header);
  CATAMARAN_CHECK(!framed || framed->payload.bytes == data, "with a header, the payload is bare");
}

}  // namespace
}  // namespace catamaran::schema

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace catamaran::schema;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  std::vector<std::string_view> lines = catamaran::Split(input, '\n');
  lines.resize(4);
  const auto writer = ParseChecked(lines[0], lines[2]), reader = ParseChecked(lines[1], lines[2]);
  if (writer && reader) {
    CheckComparison(*reader, *writer);
    CheckComparison(*writer, *reader);
  }
  for (std::string_view bytes : {input, lines[0], lines[3]}) CheckJsonRecord({std::nullopt, bytes});
  for (std::string_view bytes : {lines[1], lines[3]}) {
    if (writer) CheckValidation(*writer, {std::nullopt, bytes});
  }
  CheckFraming(lines[3], input);
  return 0;
}
